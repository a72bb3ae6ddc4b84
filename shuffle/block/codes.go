package block

import (
	"bytes"
	"math/bits"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// gatherCodes copies rows of the batch as codes.
func (e *Encoder) gatherCodes(o *Open, rows []uint32) {
	if width := e.dict.codeWidth(); !o.coded || width > o.codeWidth {
		e.widen(o, width)
	}
	if !o.coded {
		o.coded = true
		e.numCoded++
	}
	w := int(o.codeWidth)
	if e.maxRep > 0 {
		e.gatherRepeatedCodes(o, rows)
	} else {
		at, n := len(o.vals), len(rows)
		o.vals = e.roomForCodes(o, n*w)
		dst := o.vals[at : at+n*w+w]
		k := n
		switch {
		case e.batch.def == nil && n >= minNarrowedRows && e.batch.consecutive(rows):
			narrow(dst, e.batch.codes[rows[0]:][:n], w)
		case w == 1:
			k = codes(dst, e.batch.codes, rows, e.batch.def, e.maxDef)
		case w == 2:
			k = codes(numbers[uint16](dst), e.batch.codes, rows, e.batch.def, e.maxDef)
		default:
			k = codes(numbers[uint32](dst), e.batch.codes, rows, e.batch.def, e.maxDef)
		}
		o.vals = o.vals[:at+k*w]
		e.gatherLevels(o, rows, k)
	}
	o.pageRows += len(rows)
}

// minNarrowedRows is the least number of rows that are tested for being consecutive.
const minNarrowedRows = 64

// narrow copies codes that fit into width bytes. It joins eight of them at a time within words.
func narrow(dst []byte, codes []uint32, width int) {
	if width == 4 {
		copy(dst, kernel.Bytes(codes))
		return
	}
	pairs, words := numbers[uint64](kernel.Bytes(codes)), numbers[uint64](dst)
	groups := len(codes) / 8
	if width == 1 {
		for i := range words[:groups] {
			p := (*[4]uint64)(pairs[4*i : 4*i+4])
			low, high := p[0]|p[1]<<16, p[2]|p[3]<<16
			words[i] = uint64(uint32(low|low>>24)) | (high|high>>24)<<32
		}
	} else {
		for i := range groups {
			p, to := (*[4]uint64)(pairs[4*i:4*i+4]), (*[2]uint64)(words[2*i:2*i+2])
			to[0] = uint64(uint32(p[0]|p[0]>>16)) | (p[1]|p[1]>>16)<<32
			to[1] = uint64(uint32(p[2]|p[2]>>16)) | (p[3]|p[3]>>16)<<32
		}
	}
	for i := 8 * groups; i < len(codes); i++ {
		copy(dst[i*width:][:width], kernel.Bytes(codes[i:]))
	}
}

// codes copies the codes of rows that have a value, and returns their number.
func codes[T uint8 | uint16 | uint32](dst []T, src, rows []uint32, def []uint8, maxDef uint8) (k int) {
	if len(def) == 0 {
		kernel.GatherCodes(dst, src, rows)
		return len(rows)
	}
	for _, r := range rows {
		dst[k] = T(src[r])
		if def[r] == maxDef {
			k++
		}
	}
	return k
}

// roomForCodes reserves n more bytes and one more code. All codes of a chunk are in one buffer.
func (e *Encoder) roomForCodes(o *Open, n int) []byte {
	need := len(o.vals) + n + 4
	all := int(e.sole.Rows)*int(o.codeWidth) + 4
	if need > cap(o.vals) && need <= all && all <= reservedGrowth*need && int64(all) <= e.sole.Memory {
		codes := append(e.o.Buffers.Get(all), o.vals...)
		e.o.Buffers.Put(o.vals)
		return codes
	}
	return e.more(o, o.vals, n+4)
}

// A sole chunk with 1/reservedGrowth of its codes gets the memory for all of them, so that they are not moved again.
const reservedGrowth = 16

// widen changes the width of the codes of an open chunk to width bytes.
func (e *Encoder) widen(o *Open, width uint8) {
	if len(o.vals) > 0 {
		wider := e.o.Buffers.Get(o.numValues*int(width) + 4)
		wider = wider[:o.numValues*int(width)]
		switch {
		case width == 2:
			pairs := numbers[uint16](wider)
			for i, c := range o.vals {
				pairs[i] = uint16(c)
			}
		case o.codeWidth == 1:
			kernel.Widen(numbers[uint32](wider), o.vals)
		default:
			kernel.Widen(numbers[uint32](wider), numbers[uint16](o.vals))
		}
		e.o.Buffers.Put(o.vals)
		o.vals = wider
	}
	o.codeWidth = width
}

// dictionaryOverhead is the size of a dictionary in addition to its values: the header of its page, and the width of
// the codes in the data pages.
const dictionaryOverhead = 32

// closeCodes makes pages of the open codes, with a dictionary of the values that the chunk uses, if that is smaller
// than PLAIN pages. Otherwise the open page holds values in PLAIN form afterwards. Only the first pages of a chunk
// get codes; see Chunk.CodesFirst.
func (e *Encoder) closeCodes(o *Open) error {
	if len(o.pages) > 0 {
		return e.uncode(o)
	}
	entries := e.localize(o)
	width := max(1, bits.Len(uint(max(entries-1, 0))))
	coded := len(e.s.values) + (o.numValues*width+7)/8 + dictionaryOverhead
	if !e.exceeds(o, coded) {
		return e.uncode(o)
	}
	codec := e.o.Codec
	if e.coded == store || e.uncompressed {
		codec = page.None
	}
	e.s.aligned = e.alignsCodes(o)
	if e.doubts(o) {
		e.sole.judged = true
		smaller, err := e.codesAreSmaller(o, width)
		if err != nil {
			return err
		}
		if !smaller {
			e.plain = true
			return e.uncode(o)
		}
	}
	if e.s.aligned {
		codec, e.coded = e.o.Codec, compress
	}
	pages, stored, err := e.codedPages(o, codec)
	if err != nil {
		return err
	}
	// The first chunk that is large enough decides whether later ones are compressed.
	if raw := uncompressed(pages); codec != page.None && e.coded == untried && raw >= judgeBytes {
		e.coded = compress
		if float64(stored) > maxStored(codec)*float64(raw) {
			e.coded = store
			if err := e.decompress(pages, codec); err != nil {
				return err
			}
			codec = page.None
		}
	}
	o.codec = codec
	for i := range pages {
		o.size += int64(len(pages[i].Bytes))
		o.long = o.long.take(e.order, &pages[i])
	}
	o.pages = pages
	e.releaseOpen(o)
	return nil
}

// decompress replaces new pages by uncompressed ones. That takes less time than to pack their codes again.
func (e *Encoder) decompress(pages []Page, codec page.Codec) error {
	for i := range pages {
		p := &pages[i]
		h, stored, err := p.open()
		if err == nil {
			e.s.body, err = codec.Decompress(e.s.body[:0], stored, h.Uncompressed)
		}
		if err != nil {
			return err
		}
		e.o.Buffers.Put(p.Bytes)
		if err := e.seal(e.s, p, h.Type, page.None, body{values: e.s.body}); err != nil {
			return err
		}
	}
	return nil
}

func uncompressed(pages []Page) (n int) {
	for i := range pages {
		n += pages[i].Uncompressed
	}
	return n
}

// localize numbers the values that an open chunk uses, in the order of their first use. codesAt then has the codes
// of the chunk, e.s.entries their codes in the shared dictionary, and e.s.values the values. The values are
// read only once, here, because they are far apart in memory. localize returns the number of entries.
func (e *Encoder) localize(o *Open) (entries int) {
	s := e.workspace()
	s.entries = s.entries[:0]
	s.inPlace = int64(o.numValues) == e.seen // no other chunk uses the dictionary
	if s.inPlace {
		s.entries = slices.Grow(s.entries, e.dict.n)
		for c := range e.dict.n {
			s.entries = append(s.entries, uint32(c))
		}
	} else {
		e.pick(o)
	}
	s.values = resized(s.values, len(s.entries)*int(e.dict.bytes())/max(e.dict.n, 1))[:0]
	s.ends = append(resized(s.ends, len(s.entries)+1)[:0], 0)
	if w := e.width; w > 0 {
		s.values = s.values[:w*len(s.entries)]
		kernel.GatherFixed(s.values, e.dict.vals.Data, w, s.entries)
		for i := range s.entries {
			s.ends = append(s.ends, uint32(w*i+w))
		}
		return len(s.entries)
	}
	ahead := fetchSize(e.dict.vals.Data, e.dict.vals.Pos)
	for i, c := range s.entries {
		if ahead > 0 && i%fetched == 0 {
			some := s.entries[i:min(i+fetched, len(s.entries))]
			e.dict.touched = fetch(e.dict.vals.Data, e.dict.vals.Pos, some, ahead)
		}
		s.values = append(s.values, e.dict.entry(c)...)
		s.ends = append(s.ends, uint32(len(s.values)))
	}
	return len(s.entries)
}

// codesAt returns n codes of a chunk after localize. They are valid until the next call.
func (s *workspace) codesAt(o *Open, from, n int) []uint32 {
	if !s.inPlace {
		return s.codes[from:][:n]
	}
	s.widened = resized(s.widened, n)
	o.copyCodes(s.widened, from)
	return s.widened
}

// copyCodes fills dst with the open codes from an index on.
func (o *Open) copyCodes(dst []uint32, from int) {
	switch o.codeWidth {
	case 1:
		kernel.Widen(dst, o.vals[from:][:len(dst)])
	case 2:
		kernel.Widen(dst, numbers[uint16](o.vals)[from:][:len(dst)])
	default:
		copy(dst, numbers[uint32](o.vals)[from:][:len(dst)])
	}
}

// exceeds reports after localize whether the values of the chunk take more than a number of bytes in PLAIN form.
func (e *Encoder) exceeds(o *Open, bytes int) bool {
	if e.width > 0 || e.s.inPlace {
		return e.dict.plainSize(o, bytes) > bytes
	}
	ends := e.s.ends
	for _, c := range e.s.codes {
		bytes -= int(ends[c+1] - ends[c])
		if bytes < 0 {
			return true
		}
	}
	return false
}

// pick selects the entries of a chunk that shares the dictionary with other chunks, and numbers its codes by them.
func (e *Encoder) pick(o *Open) {
	s := e.s
	if len(s.locals) < e.dict.n {
		s.locals = make([]uint32, e.dict.n+e.dict.n/4)
		forget(s.locals)
	}
	n := o.numValues
	s.codes = resized(s.codes, n)
	s.entries = slices.Grow(s.entries, min(n, e.dict.n))
	switch o.codeWidth {
	case 1:
		localize(s, o.vals[:n])
	case 2:
		localize(s, numbers[uint16](o.vals)[:n])
	default:
		localize(s, numbers[uint32](o.vals)[:n])
	}
}

// localRows is the number of codes that localize tries to translate without searching for new ones.
const localRows = 64

func localize[T kernel.Code](s *workspace, codes []T) {
	locals, entries := s.locals, s.entries
	hadNew := true // the codes before had a new one, so these probably have one too
	for from := 0; from < len(codes); from += localRows {
		some := codes[from:min(from+localRows, len(codes))]
		out := s.codes[from:][:len(some)]
		if !hadNew {
			kernel.Gather(out, locals, some)
			if kernel.Max(out) != unknown {
				continue
			}
		}
		before := len(entries)
		for i, c := range some {
			local := locals[c]
			if local == unknown {
				local = uint32(len(entries))
				locals[c], entries = local, append(entries, uint32(c))
			}
			out[i] = local
		}
		hadNew = len(entries) > before
	}
	for _, c := range entries {
		locals[c] = unknown
	}
	s.entries = entries
}

// codedPages makes the dictionary page and the data pages of an open chunk, after localize. Idle threads share the
// data pages.
func (e *Encoder) codedPages(o *Open, codec page.Codec) (pages []Page, stored int, err error) {
	lo, hi, nans := page.MinMax(e.order, e.width, e.s.values)
	e.s.values = e.order.AppendOtherZero(e.s.values)
	p := Page{Dictionary: true, Encoding: parquet.Encodings.Plain, Levels: len(e.s.entries)}
	if e.width > 0 {
		p.Levels = len(e.s.values) / e.width
	}
	if err := e.seal(e.s, &p, page.Dictionary, codec, body{values: e.s.values}); err != nil {
		return nil, 0, err
	}
	pages = append(make([]Page, 0, 2), p) // most chunks have one page of codes
	type start struct{ level, code int }
	starts := make([]start, 0, 1)
	for at := (start{}); at.level < o.levels; {
		to, rows := e.pageEnd(o, at.level)
		present := e.present(o, at.level, to)
		pages = append(pages, Page{Rows: rows, Levels: to - at.level, Nulls: to - at.level - present,
			Encoding: parquet.Encodings.RLEDict, Min: lo, Max: hi})
		starts, at = append(starts, at), start{to, at.code + present}
	}
	if len(starts) == 1 {
		err = e.fillCoded(&pages[1], o, 0, 0, nans > 0, codec)
		return pages, int(storedSize(pages)), err
	}
	data, open := pages[1:], *o
	all := slices.Clone(starts) // only the copies are moved to the heap
	err = e.crew.Each(len(all), func(i int) error {
		own, spare := *e, workspaces.Get().(*workspace) //nolint:errcheck // the pool holds nothing else
		defer workspaces.Put(spare)
		s := *e.s // its dictionary and its codes are only read
		s.swapBuffers(spare)
		own.s = &s
		defer spare.swapBuffers(&s)
		return own.fillCoded(&data[i], &open, all[i].level, all[i].code, nans > 0, codec)
	})
	return pages, int(storedSize(pages)), err
}

// swapBuffers exchanges the buffers to which fillCoded writes.
func (s *workspace) swapBuffers(other *workspace) {
	s.body, other.body = other.body, s.body
	s.stored, other.stored = other.stored, s.stored
	s.marks, other.marks = other.marks, s.marks
	s.widened, other.widened = other.widened, s.widened
}

// fillCoded completes a page that has its counts and the bounds of its chunk. It begins at a level and at a code.
func (e *Encoder) fillCoded(p *Page, o *Open, level, code int, hasNaNs bool, codec page.Codec) error {
	codes := e.s.codesAt(o, code, p.Levels-p.Nulls)
	if len(codes) == 0 {
		p.Min, p.Max = nil, nil
	} else if p.Levels < o.levels && e.order.Known() {
		p.Min, p.Max = e.codedBounds(codes)
	}
	p.NaNs.Counted = e.order.Floating()
	if hasNaNs {
		p.NaNs.Count = e.codedNaNs(codes)
	}
	return e.codedPage(p, o, level, level+p.Levels, codes, codec)
}

// codedPage makes one data page of codes.
func (e *Encoder) codedPage(p *Page, o *Open, from, to int, codes []uint32, codec page.Codec) error {
	b := e.levelRange(e.s.body[:0], &rawPage{def: o.def, rep: o.rep}, from, to, len(codes))
	highest := uint32(max(len(e.s.entries)-1, 0))
	if len(codes) < o.numValues {
		highest = kernel.Max(codes)
	}
	width := max(1, bits.Len32(highest))
	if e.s.aligned {
		width = wholeBytes(width)
	}
	levels := 0
	if codec == page.Zstd {
		levels = len(b)
	}
	b = page.AppendHybrid(append(b, byte(width)), codes, width)
	e.s.body = b[:0]
	return e.seal(e.s, p, page.Data, codec, body{levels: b[:levels], values: b[levels:]})
}

// pageEnd returns the end of the page that begins at level from, and its number of rows.
func (e *Encoder) pageEnd(o *Open, from int) (to, rows int) {
	if e.maxRep == 0 {
		to = min(from+maxPageRows, o.levels) // a multiple of eight, or the end
		return to, to - from
	}
	to = min(from+maxPageRows, o.levels)
	if rest := bytes.IndexByte(o.rep[to:o.levels], 0); rest >= 0 {
		to += rest
	} else {
		to = o.levels
	}
	return to, bytes.Count(o.rep[from:to], []byte{0})
}

// present counts the values at the open levels from to to-1.
func (e *Encoder) present(o *Open, from, to int) (n int) {
	switch {
	case e.maxDef == 0:
		return to - from
	case from == 0 && to == o.levels:
		return o.numValues
	case o.numValues == o.levels:
		return to - from
	case !e.bitLevels:
		return vector.CountPresent(o.def[from:to], e.maxDef)
	}
	for _, b := range o.def[from/8 : (to+7)/8] {
		n += bits.OnesCount8(b)
	}
	return n
}

// codedBounds returns the minimum and the maximum of the values of some codes of the chunk.
func (e *Encoder) codedBounds(codes []uint32) (lo, hi []byte) {
	if e.width == 8 && len(e.s.entries) > len(codes)/2 { // all values take less time than the different ones
		e.s.stored = resized(e.s.stored, 8*len(codes))
		gather(numbers[uint64](e.s.stored), numbers[uint64](e.s.values), codes)
		lo, hi, _ = page.MinMax(e.order, e.width, e.s.stored)
		return lo, hi
	}
	// A store for each code needs no branch. The marks are tested rarely, to see whether all entries have occurred.
	marks := resized(e.s.marks, len(e.s.entries))
	e.s.marks = marks
	clear(marks)
	for some := range slices.Chunk(codes, max(len(marks), 1<<10)) {
		mark(marks, some)
		if bytes.IndexByte(marks, 0) < 0 {
			break
		}
	}
	s := e.s
	switch e.width {
	case 4:
		s.stored = markedNumbers[uint32](s.stored, s.values, marks)
	case 8:
		s.stored = markedNumbers[uint64](s.stored, s.values, marks)
	default:
		s.stored = resized(s.stored, min(len(codes), len(marks))*(len(s.values)/len(marks)+1))[:0]
		for c := 0; c < len(marks); {
			n := kernel.RunLength(marks[c:])
			if marks[c] == 1 {
				s.stored = append(s.stored, s.values[s.ends[c]:s.ends[c+n]]...)
			}
			c += n
		}
	}
	lo, hi, _ = page.MinMax(e.order, e.width, s.stored)
	return lo, hi
}

// mark sets the marks of some codes to 1.
func mark(marks []uint8, codes []uint32) {
	i := 0
	for ; i+8 <= len(codes); i += 8 {
		c := (*[8]uint32)(codes[i : i+8])
		marks[c[0]], marks[c[1]] = 1, 1
		marks[c[2]], marks[c[3]] = 1, 1
		marks[c[4]], marks[c[5]] = 1, 1
		marks[c[6]], marks[c[7]] = 1, 1
	}
	for _, c := range codes[i:] {
		marks[c] = 1
	}
}

// markedNumbers returns the values whose mark is 1, in the memory of buf if it is large enough.
func markedNumbers[T uint32 | uint64](buf, values []byte, marks []uint8) []byte {
	buf = resized(buf, len(values))
	used, n := numbers[T](buf), 0
	for i, v := range numbers[T](values)[:len(marks)] {
		used[n] = v
		n += int(marks[i])
	}
	return buf[:len(kernel.Bytes(used[:n]))]
}

// codedNaNs counts the codes of the chunk whose value is NaN.
func (e *Encoder) codedNaNs(codes []uint32) (n int) {
	for _, c := range codes {
		if e.order.IsNaN(e.s.values[e.s.ends[c]:e.s.ends[c+1]]) {
			n++
		}
	}
	return n
}

// uncode converts open codes to values in PLAIN form, and closes the pages that become full.
func (e *Encoder) uncode(o *Open) error {
	if size := e.dict.plainSize(o, e.o.PageBytes); size+len(o.def)+len(o.rep) <= e.o.PageBytes &&
		o.pageRows <= maxPageRows {
		vals := e.room(o, nil, size) // the levels do not change
		for i := range o.numValues {
			vals = append(vals, e.dict.entry(o.code(i))...)
		}
		e.o.Buffers.Put(o.vals)
		o.vals = vals
		e.uncoded(o)
		return nil
	}
	coded := *o
	o.vals, o.def = nil, nil
	o.rep = nil
	e.releaseOpen(o)

	saved := e.batch
	number := e.batches
	space := e.s
	plain := e.plain
	e.batch = batch{}
	e.s = nil
	e.plain = true
	defer func() {
		e.free()
		e.batch = saved
		e.batches = number
		e.s = space
		e.plain = plain
		for _, b := range [][]byte{coded.vals, coded.def, coded.rep} {
			e.o.Buffers.Put(b)
		}
	}()
	o.rows -= int64(coded.pageRows)
	return e.appendCoded(o, &coded)
}

// appendCoded appends the open codes of a chunk as values, with the rows of one page at a time. A chunk can have
// millions of nulls in a few bytes, and each takes 13 bytes in a batch.
func (e *Encoder) appendCoded(o, coded *Open) error {
	dict := &vector.Dictionary{Values: e.dict.vals, N: e.dict.n}
	if e.dict.n == 0 { // no slot has a value, and all have code 0
		dict.Values.AppendNone()
	}
	v := vector.New(e.leaf)
	k := 0 // codes so far
	for from := 0; from < coded.levels; {
		to, rows := e.pageEnd(coded, from)
		e.levelsOf(v, coded, from, to)
		v.Rows, v.Values.Dict = rows, dict
		v.Values.Codes = slices.Grow(v.Values.Codes, to-from)[:to-from]
		present := v.NumPresent()
		coded.copyCodes(v.Values.Codes[:present], k)
		k += present
		for i := to - from - 1; i >= present; i-- { // the codes move to the slots with a value
			v.Values.Codes[i] = 0
			if v.Def[i] == e.maxDef {
				present--
				v.Values.Codes[i] = v.Values.Codes[present]
			}
		}
		v.Index()
		if err := e.load(v); err != nil {
			return err
		}
		if err := e.appendAll(o); err != nil {
			return err
		}
		from = to
	}
	return nil
}

// levelsOf empties v, and gives it the open levels from to to-1 of a chunk.
func (e *Encoder) levelsOf(v *vector.Vector, o *Open, from, to int) {
	v.Reset()
	switch {
	case e.bitLevels && o.numValues == o.levels:
		v.Def = append(v.Def, 1)
		for len(v.Def) < to-from {
			v.Def = append(v.Def, v.Def[:min(len(v.Def), to-from-len(v.Def))]...)
		}
	case e.bitLevels:
		for i := from; i < to; i++ {
			v.Def = append(v.Def, o.def[i>>3]>>(i&7)&1)
		}
	case e.maxDef > 0:
		v.Def = append(v.Def, o.def[from:to]...)
	}
	if e.maxRep > 0 {
		v.Rep = append(v.Rep, o.rep[from:to]...)
	}
}
