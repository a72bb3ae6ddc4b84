package parquet

import (
	"errors"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/inputerr"
)

// The sizes in a footer say little about the memory of rows. A dictionary stores a repeated text once, a list of equal
// numbers takes a few bytes, and a few rows can have most of the bytes. So a chunk is measured in up to three ways,
// each only if the cheaper one leaves a doubt: by its footer, by the header of its dictionary, and page by page.

const (
	// shortBytes is the length up to which a value outside of a list does not count as expanded.
	shortBytes = 8
	// longBytes is the length from which texts are worth a look at their dictionary.
	longBytes = 32
	// smallBytes is the size up to which a chunk is not worth that look, if each value were the whole dictionary.
	smallBytes = 1 << 20
	// lengthBytes is the size of a code, and of the length before a text. levelBytes is the size of a slot's levels.
	lengthBytes = 4
	levelBytes  = 2
	// maxMeasured limits each figure, so that sums do not overflow whatever a damaged footer states.
	maxMeasured = 1 << 44
	// measuredSlots is how many codes are decoded at a time, and stepBytes is the size from which they form a step.
	measuredSlots = 16 << 10
	stepBytes     = 256 << 10
	// unmeasuredLimits is how many times the limit a page of texts may have without being decompressed for their sizes.
	// A caller's limit is that of a batch, and a run has room for four.
	unmeasuredLimits = 4
)

// FooterSize estimates the size of a column chunk by its footer.
func (f *File) FooterSize(rg, leaf int) Size {
	info := &f.groups[rg].Leaves[leaf]
	return f.sizeWith(rg, leaf, int64(len(info.Min)+len(info.Max))/2)
}

// sizeWith returns the size of a chunk if the texts of its dictionary have a mean length. It prefers the exact figure
// that newer writers state.
func (f *File) sizeWith(rg, leaf int, length int64) Size {
	info, column := &f.groups[rg].Leaves[leaf], f.meta.schema.Column(leaf)
	slots := min(info.NumValues, maxMeasured)
	present := max(slots-max(info.NullCount, 0), 0)
	width := int64(vector.Width(column))
	values := float64(present) * float64(width)
	switch stated := f.meta.groups[rg].chunks[leaf].unencoded; {
	case width > 0:
	case stated > 0:
		values = float64(stated)
	case info.HasDict:
		values = float64(present) * float64(length)
	}
	s := Size{Decoded: min(info.Uncompressed, maxMeasured)}
	isList := column.MaxRepetitionLevel() > 0
	if isList {
		s.Decoded = max(s.Decoded, slots*(levelBytes+lengthBytes))
		values += float64(slots * levelBytes)
	}
	if isList || values > float64(present*shortBytes) {
		s.Expanded = int64(min(values, maxMeasured))
	}
	s.Expanded = max(s.Expanded, s.Decoded)
	if !info.HasDict {
		s.Decoded = s.Expanded
	}
	return s
}

// Measure returns the sizes of a column chunk. Texts and lists that take more than limit bytes are measured page by
// page. Damaged pages give an estimate and no error, because the reader of the chunk reports them.
func (f *File) Measure(rg, leaf int, limit int64) (Sizes, error) {
	s := Sizes{Rows: f.groups[rg].Rows, Size: f.FooterSize(rg, leaf)}
	column := f.meta.schema.Column(leaf)
	isText, isList := vector.Width(column) == 0, column.MaxRepetitionLevel() > 0
	if (!isText && !isList) || s.Rows == 0 {
		return s, nil
	}
	var err error
	if isText && f.hidesLengths(rg, leaf) {
		var length int64
		if length, err = f.meanEntry(rg, leaf); err == nil {
			s.Size = f.sizeWith(rg, leaf, length)
		}
	}
	if err == nil && s.Expanded > limit {
		var exact Sizes
		exact, err = f.measurePages(rg, leaf, limit)
		// The headers of pages do not show how far texts grow whose common prefixes are stored once.
		hasPrefixes := !f.groups[rg].Leaves[leaf].HasDict && 2*exact.Decoded < s.Decoded
		if err == nil && !hasPrefixes && exact.Rows == s.Rows {
			s = exact
		}
	}
	if _, unread := errors.AsType[*inputerr.ReadError](err); unread {
		return s, inputFailure(f.where(rg, leaf), err)
	}
	return s, nil
}

// hidesLengths reports whether the dictionary of a chunk of texts is worth a look: its bounds are missing, or may be
// shortened. A remote file is not asked, because waiting for it would delay the requests for later row groups.
func (f *File) hidesLengths(rg, leaf int) bool {
	info := &f.groups[rg].Leaves[leaf]
	areShort := info.Max != nil && max(len(info.Min), len(info.Max)) < longBytes
	isSmall := float64(info.Uncompressed)*float64(info.NumValues) <= smallBytes
	isStated := f.meta.groups[rg].chunks[leaf].unencoded > 0
	return info.HasDict && !areShort && !isSmall && !isStated && !f.Remote()
}

// meanEntry returns the mean length of the texts in the dictionary of a chunk.
func (f *File) meanEntry(rg, leaf int) (int64, error) {
	var s pageSource
	if err := s.openHeaders(f, rg, leaf); err != nil {
		return 0, err
	}
	h, _, err := s.peek()
	if err != nil || h.Type != page.Dictionary {
		return 0, err
	}
	return int64(h.Uncompressed/max(h.NumValues, 1) - lengthBytes), nil
}

// measurePages returns the steps of a chunk of texts or lists. Of lists it reads the levels. Of texts it reads only the
// headers, unless a dictionary has long texts: then it decodes their codes, which takes comparatively little time. It
// also decompresses the pages that are far larger than the limit, because long texts can lie together within them.
func (f *File) measurePages(rg, leaf int, limit int64) (sizes Sizes, err error) {
	defer inputerr.RecoverInto(&err, "measuring the column")
	var s pageSource
	if err := s.openHeaders(f, rg, leaf); err != nil {
		return sizes, err
	}
	d := page.Decoder{Quirks: f.meta.quirks}
	d.Reset(s.leaf, page.Codec(f.groups[rg].Leaves[leaf].Codec))
	entry := int64(0) // mean size
	for s.left() > 0 {
		h, n, err := s.peek()
		if err != nil {
			return sizes, err
		}
		if h.Type == page.Dictionary {
			entry = int64(h.Uncompressed / max(h.NumValues, 1))
		}
		isData := h.Type != page.Dictionary
		if s.leaf.MaxRepetitionLevel() > 0 {
			slot := slotSize(&h, int64(vector.Width(s.leaf)), entry)
			slots := int(stepBytes/slot.Expanded) + 1
			if _, err := d.Repetitions(&h, s.storedBody(&h, n), slots, sizes.listAdder(slot)); err != nil {
				return sizes, err
			}
			s.skipPage(&h, n)
			continue
		}
		hasCodes := isData && h.HasCodes()
		if entry >= longBytes && (hasCodes || h.Type == page.Dictionary) {
			if err := sizes.addCodes(&s, &d); err != nil {
				return sizes, err
			}
			continue
		}
		if d.IsLarge(&h) && int64(h.Uncompressed)/unmeasuredLimits > limit {
			if err := sizes.addLengths(&d, &h, s.storedBody(&h, n)); err != nil {
				return sizes, err
			}
			s.skipPage(&h, n)
			continue
		}
		s.skipPage(&h, n)
		rows, size := int64(h.NumValues), int64(h.Uncompressed)
		switch {
		case hasCodes:
			sizes.add(rows, Size{size, max(size, rows*entry)})
		case isData:
			sizes.add(rows, Size{size, size})
		}
	}
	return sizes, nil
}

// slotSize returns the mean size of a slot in a page of lists. width is that of the values, and entry the mean size in
// the dictionary.
func slotSize(h *page.Header, width, entry int64) Size {
	switch {
	case h.HasCodes():
		return Size{levelBytes + lengthBytes, levelBytes + max(entry, lengthBytes)}
	case width == 0:
		width = int64(h.Uncompressed/max(h.NumValues, 1)) + 1
	}
	size := levelBytes + max(width, lengthBytes)
	return Size{size, size}
}

// listAdder returns a function that adds a step for the repetition levels of some slots.
func (s *Sizes) listAdder(slot Size) func(rep []uint8) {
	return func(rep []uint8) {
		rows, slots := int64(countRows(rep)), int64(len(rep))
		if rows == 0 && len(s.Steps) > 0 { // the last row continues, so its step is replaced
			s.Steps = s.Steps[:len(s.Steps)-1]
		}
		s.add(rows, Size{slots * slot.Decoded, slots * slot.Expanded})
	}
}

// addLengths adds the steps of a large page of texts.
func (s *Sizes) addLengths(d *page.Decoder, h *page.Header, stored page.Stored) error {
	var rows, size int64
	left := h.NumValues
	return d.Lengths(h, stored, func(bytes int) {
		rows, size = rows+1, size+int64(bytes)
		left--
		if size >= stepBytes || left == 0 {
			s.add(rows, Size{size, size})
			rows, size = 0, 0
		}
	})
}

// addCodes decodes the next page, which is a dictionary or has codes, and adds the steps of its rows.
func (s *Sizes) addCodes(src *pageSource, d *page.Decoder) error {
	h, body, err := src.next()
	if err != nil {
		return err
	}
	if h.Type == page.Dictionary {
		return d.Dictionary(&h, body)
	}
	v := vector.New(src.leaf)
	for err = d.Begin(&h, body, v, measuredSlots); err == nil; err = d.More(v, measuredSlots) {
		rows, size := int64(0), int64(0)
		for i := range v.NumLevels() {
			rows++
			size += lengthBytes
			if v.Present(i) {
				size += int64(len(v.Values.At(i)))
			}
			if size >= stepBytes || i == v.NumLevels()-1 {
				s.add(rows, Size{rows * lengthBytes, size})
				rows, size = 0, 0
			}
		}
		if d.Left() == 0 {
			break
		}
		v.Reset()
	}
	return err
}
