package sink

import (
	"errors"
	"math"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// dictionaryBytes limits the dictionary of a leaf in one row group.
const dictionaryBytes = 4 << 20

// verbatimPageBytes is the mean page size from which the pages of a chunk are copied without decoding. Smaller pages
// are decoded and encoded again as full pages.
const verbatimPageBytes = block.DefaultPageBytes / 16

// maxRowGroups is the largest number of row groups in a file: their ordinal has 16 bits.
const maxRowGroups = math.MaxInt16

// assembler makes row groups from pieces and files from row groups, one partition at a time. The chunks of a row group
// stay in memory until it closes.
//
// The first piece of a row group is not encoded at once. If it remains the only one, its chunks are written unchanged.
// When another piece arrives, both are encoded together.
type assembler struct {
	w       *Writer
	writing bool // it occupies one of the places for writers
	// resumable reports that another attempt of the task can continue after each file.
	resumable bool
	behind    bool // see Partition.WriteBehind
	// expectedRows estimates all rows of key, and is 0 if they are unknown. rowBytes estimates their size in a file.
	expectedRows int64
	rowBytes     float64

	key       model.PartitionKey
	count     int  // number of finished files of key
	full      bool // the open file is full, unless few rows are left
	keyRows   int64
	keyBytes  int64
	file      *outFile // nil if no file is open
	groupRows int64
	listCodes int64     // of the open row group
	groupSize int64     // estimated encoded size of the open row group
	guess     int64     // the estimate of its encoders, before ratio is applied
	packed    []float64 // compression ratio of each leaf in the last row group; 0 if unknown
	closed    int64     // the part of guess that is in closed pages
	// ratio is the size of the partition's last row group divided by its guess; 0 before the first one. A ratio below 1
	// applies only to the open pages.
	ratio float64
	// open has the part of guess that is in the open page of each leaf, and ratioBytes those from which a ratio below 1
	// was learned.
	open, ratioBytes []int64
	revised          atomic.Int64 // the bytes that block.Revise has saved in the open row group
	first            *Piece       // of the open row group, not encoded yet
	enc              *coders      // of the open row group; nil if nothing is encoded yet
	kept             []Piece      // pieces whose pages the open row group refers to
	crew             *parallel.Crew
}

// coders encode a row group. They keep their buffers, and the writer uses them again. What they have learned about a
// leaf is reset after each row group: which partitions they get depends on timing.
type coders struct{ leaves []coder }

// coder encodes one leaf.
type coder struct {
	enc  *block.Encoder
	open block.Open
}

// decoder decodes a leaf of a piece.
type decoder struct {
	dec     page.Decoder
	batches block.Batches // the values are decoded into them
}

var decoders = sync.Pool{New: func() any { return new(decoder) }}

// coders returns unused coders.
func (w *Writer) coders() *coders {
	if c, ok := w.idle.Get().(*coders); ok {
		return c
	}
	c := &coders{}
	for _, leaf := range w.leaves {
		c.leaves = append(c.leaves, coder{enc: block.NewEncoder(leaf, w.encoding())})
	}
	return c
}

// encoding returns the options for the pages that the writer makes.
func (w *Writer) encoding() block.Options {
	spec := &w.cfg.Conf.Spec
	return block.Options{Codec: w.codec, Level: spec.CompressionLevel, DictionaryBytes: dictionaryBytes,
		Delta: spec.Delta, Buffers: w.cfg.Buffers}
}

// endKey finishes the open file and records the size of the partition.
func (a *assembler) endKey() error {
	if err := a.endFile(); err != nil {
		return err
	}
	if a.keyRows > 0 {
		a.w.recordValue(model.ValueSize{Key: a.key, Rows: a.keyRows, Bytes: a.keyBytes})
	}
	a.count = 0
	a.keyRows = 0
	a.keyBytes = 0
	a.expectedRows = 0
	a.ratio = 0
	clear(a.packed)
	return nil
}

// enter waits for one of the places for writers. A file that is being synced does not occupy a thread, but it takes
// memory, and storage may accept only a limited number of files at the same time.
func (a *assembler) enter() {
	if !a.writing {
		a.w.writers <- struct{}{}
		a.writing = true
	}
}

// leave releases the place while the assembler waits for pieces. Lanes keep theirs: there are no more lanes than
// places.
func (a *assembler) leave() {
	if a.writing {
		<-a.w.writers
		a.writing = false
	}
}

// append adds a piece, and closes the row group if no other cut would be nearer to the target size. A file that has
// reached its size stays open until the next piece, which may be one of the last. kept reports that the assembler owns
// the piece; otherwise the caller must release it.
func (a *assembler) append(p Piece) (kept bool, err error) {
	if p.Rows == 0 {
		return false, nil
	}
	if len(p.Chunks) != len(a.w.leaves) {
		return false, model.Failf(model.ReasonCorruption,
			"map output %s: a piece of partition %s has %d columns, the output %d",
			p.From, a.key, len(p.Chunks), len(a.w.leaves))
	}
	a.expect(p)
	if room := a.roomInFile(); room > 0 && room < p.Rows {
		return false, a.appendDivided(p, []int64{room, p.Rows - room})
	}
	if rows := a.partRows(p); rows != nil {
		return false, a.appendDivided(p, rows)
	}
	return a.appendWhole(p)
}

// appendWhole is append for a piece that is not divided.
func (a *assembler) appendWhole(p Piece) (kept bool, err error) {
	if a.w.records == nil && a.groupRows > 0 && a.w.endsBySize() &&
		(a.lacksMemoryFor(p) || a.endsBefore(a.w.sizeOf(p)) || a.endsBeforeIntact(&p)) {
		a.enter()
		if err := a.endGroup(); err != nil {
			return false, err
		}
		a.full = a.full || len(a.file.footer.groups) == maxRowGroups
	}
	hasTargetSize := a.file != nil && (a.full || a.lacksRoomFor(p.Rows)) && !a.takes(p.Left)
	if hasTargetSize || (a.file != nil && a.tooManyRows(p.Rows)) {
		if err := a.endFile(); err != nil {
			return false, err
		}
	}
	if a.w.records != nil {
		return false, a.appendRecords(p)
	}
	a.enter()
	if a.file == nil {
		if err = a.create(); err != nil {
			return false, err
		}
	}
	if a.packed == nil {
		a.packed = make([]float64, len(a.w.leaves))
	}
	var size int64
	if a.groupRows == 0 && !a.w.encodesAll() {
		a.first = &p
		size = p.Size()
	} else {
		if err := a.encodeFirst(); err != nil {
			return false, err
		}
		if err := a.encode(p); err != nil {
			return false, err
		}
		size = a.estimate(a.groupRows + p.Rows)
	}
	a.groupRows += p.Rows
	a.listCodes += p.ListCodes()
	a.keyRows += p.Rows
	piece := size - a.groupSize
	a.groupSize = size
	endsGroup := size+piece/2 >= a.w.cfg.Conf.RowGroupBytes || a.groupRows+p.Rows/2 >= model.MaxRowGroupRows ||
		a.w.isOrderedGroup(p.Rows, piece) || a.w.standsAlone(a.first) || a.w.staysIntact(a.first)
	endsGroup = endsGroup && a.w.endsBySize()
	rest := p.Left - p.Rows
	a.full = a.ends(a.file.pos+size, piece, rest)
	if !a.full && !endsGroup && !a.hasAllRows() {
		return true, nil
	}
	share := float64(piece) / float64(max(size, 1))
	before := a.file.pos
	if err := a.endGroup(); err != nil {
		return true, err
	}
	// The real size is known now. If the estimate was too high, the file gets another row group.
	piece = int64(share * float64(a.file.pos-before))
	stillFull := a.full && a.ends(a.file.pos, piece, rest)
	a.full = stillFull || len(a.file.footer.groups) == maxRowGroups
	return true, nil
}

// isOrderedGroup reports whether a piece of sorted or shuffled rows ends a row group although it is small. Such pieces
// are cut by their planned size, and sorted rows often take fewer bytes. To join them, one thread for each leaf would
// encode them again. That is done only for very small pieces, or if the job or its table specifies the size.
func (w *Writer) isOrderedGroup(rows, size int64) bool {
	c := &w.cfg.Conf
	isOrdered := len(c.SortBy) > 0 || c.Partitioning.Parts > 0
	if !isOrdered || c.StatesGroupSize() || c.PieceRows <= 0 || w.encodesAll() {
		return false
	}
	return rows*c.PieceBytes()/c.PieceRows >= c.RowGroupBytes/2 && size >= c.RowGroupBytes/4
}

// standsAlone reports whether the only piece of a row group ends it, because it has its planned rows and was only
// compressed better than the input. To join it with the next one, its codes would be decoded and encoded again. That is
// done if the piece is very small, if common dictionaries could save 2 %, or if the size of row groups is the point.
func (w *Writer) standsAlone(p *Piece) bool {
	c := &w.cfg.Conf
	if p == nil || p.Rows != c.PieceRows || c.StatesGroupSize() || c.Partitioning.InPlace() {
		return false
	}
	size, entries := p.Size(), int64(0)
	for i := range p.Chunks {
		if p.Chunks[i].HasDictionary() {
			entries += int64(p.Chunks[i].Pages[0].Size())
		}
	}
	saved := entries - entries*size/max(c.RowGroupBytes, 1)
	return c.PieceBytes() == c.RowGroupBytes && size >= c.RowGroupBytes/3 && entries > 0 && saved <= size/50
}

// KeepsPages reports whether the pages of a job's pieces usually become pages of its output. Map tasks then
// revise them.
func KeepsPages(c *model.JobConf) bool {
	return !c.SortsRuns() && c.Partitioning.MapsPartitions() && !c.Partitioning.TwoLevels && !c.RecordOutput()
}

// encodesAll reports whether only the rows of pieces are used, and not their pages. In a shuffle with two levels, the
// encoding of a piece depends on the memory of the attempts that have made it, and the output must not.
func (w *Writer) encodesAll() bool { return w.cfg.Conf.Partitioning.TwoLevels }

// sizeOf estimates the size of a piece in the output.
func (w *Writer) sizeOf(p Piece) int64 {
	if conf := &w.cfg.Conf; w.encodesAll() && conf.PieceRows > 0 {
		return int64(float64(p.Rows) * float64(conf.PieceBytes()) / float64(conf.PieceRows))
	}
	return p.Size()
}

// endsBefore reports whether the open row group ends before a piece of a known size: because it is nearer to its target
// size without the piece, or because both can then be written unchanged. In the second case the row group can be small,
// but the piece, and the row groups of the file on average, have at least three fifths of the target size.
func (a *assembler) endsBefore(piece int64) bool {
	target := a.w.cfg.Conf.RowGroupBytes
	if a.groupSize+piece/2 >= target {
		return true
	}
	least := target / 5 * 3
	groups := int64(len(a.file.footer.groups)) + 2
	return a.first != nil && piece >= least && a.fileBytes()+piece >= groups*least
}

// encodeFirst encodes the piece that was the only one of its row group until now.
func (a *assembler) encodeFirst() error {
	if a.first == nil {
		return nil
	}
	p := *a.first
	a.first = nil
	if err := a.encode(p); err != nil {
		p.release()
		return err
	}
	return nil
}

// encode appends a piece to the open chunks. It releases the piece as soon as nothing refers to its bytes.
func (a *assembler) encode(p Piece) error {
	if a.enc == nil {
		a.enc = a.w.coders()
	}
	var refers atomic.Bool
	err := a.crew.Each(len(p.Chunks), func(i int) error {
		verbatim, err := a.encodeChunk(p, i)
		if verbatim {
			refers.Store(true)
		}
		return err
	})
	if err != nil {
		return err
	}
	if refers.Load() {
		a.kept = append(a.kept, p)
	} else {
		p.release()
	}
	return nil
}

// verbatim reports whether the pages of a chunk are large enough to be copied without decoding, next to others.
func verbatim(c *block.Chunk) bool {
	return len(c.Pages) > 0 && !c.HasDictionary() && c.UncompressedSize() >= int64(len(c.Pages))*verbatimPageBytes
}

// whole reports whether a chunk that is alone in its row group is written unchanged, with its dictionary. Only chunks
// with small pages are encoded again, and those of earlier versions whose pages have the wrong order. A page of codes
// counts with the size of its values.
func (a *assembler) whole(c *block.Chunk) bool {
	otherCodec := c.Codec != a.w.codec && c.Codec != page.None
	if otherCodec || len(c.Pages) == 0 || !c.CodesFirst() {
		return false
	}
	if c.Codec != a.w.codec && !c.HasDictionary() && c.CompressedSize() < block.DefaultSmallBytes {
		return false // it is uncompressed only because it is small
	}
	pages := c.DataPages()
	size, each := int64(0), int64(1)
	if c.HasDictionary() {
		d := &c.Pages[0]
		each = int64(d.Uncompressed / max(d.Levels, 1))
	}
	for i := range pages {
		if p := &pages[i]; p.Encoding == parquet.Encodings.Plain {
			size += int64(p.Uncompressed)
		} else {
			size += int64(p.Levels) * each
		}
	}
	return len(pages) == 1 || size >= int64(len(pages))*verbatimPageBytes
}

// encodeChunk appends a chunk of a piece to the open chunk of its leaf: its pages unchanged (then taken is true), or
// its values.
func (a *assembler) encodeChunk(p Piece, leaf int) (taken bool, err error) {
	c, to := &p.Chunks[leaf], &a.enc.leaves[leaf]
	err = to.enc.Encode(a.crew, func(s block.Session) (err error) {
		if verbatim(c) && !a.w.encodesAll() {
			if taken, err = s.AppendVerbatim(&to.open, c); taken || err != nil {
				return a.corruption(err, p, leaf)
			}
		}
		return a.encodeValues(s, p, leaf)
	})
	return taken, err
}

// encodeValues decodes a chunk of a piece and appends its values to the open chunk.
func (a *assembler) encodeValues(s block.Session, p Piece, leaf int) error {
	c, to := &p.Chunks[leaf], &a.enc.leaves[leaf]
	d := decoders.Get().(*decoder) //nolint:errcheck // the pool holds nothing else
	defer decoders.Put(d)
	if !a.w.encodesAll() {
		to.enc.Follow(c, a.w.dictionaryMemory())
	}
	step := int(max(decodedRows*c.Rows/max(c.Levels, 1), 1)) // a row of a list has many values
	err := block.DecodeBatches(&d.dec, a.w.leaves[leaf], c, &d.batches, step, func(v *vector.Vector) error {
		rows, err := s.Rows(v)
		if err != nil {
			return err
		}
		return rows.AppendAll(&to.open)
	})
	return a.corruption(err, p, leaf)
}

// decodedRows is how many rows of a piece are encoded again at a time. A piece can have millions of rows in a few
// bytes, and each takes about 17 while it is encoded.
const decodedRows = 128 << 10

// corruption adds the origin of a piece's chunk to an error about its bytes.
func (a *assembler) corruption(err error, p Piece, leaf int) error {
	if errors.Is(err, block.ErrCorrupt) {
		return model.Failf(model.ReasonCorruption, "map output %s: partition %s, column %s: %w",
			p.From, a.key, a.w.leaves[leaf].Path(), err)
	}
	return err
}

// endGroup writes the open row group.
func (a *assembler) endGroup() error {
	if a.groupRows == 0 {
		return nil
	}
	chunks, err := a.chunks()
	if err != nil {
		return err
	}
	for i := range chunks {
		if chunks[i].Rows != a.groupRows {
			return model.Failf(model.ReasonInternal, "partition %s: column %s has %d rows in a row group of %d",
				a.key, a.w.leaves[i].Path(), chunks[i].Rows, a.groupRows)
		}
	}
	if err := a.recode(chunks); err != nil {
		return err
	}
	filters, err := a.filters(chunks)
	if err != nil {
		return err
	}
	if err := a.measure(chunks); err != nil {
		return err
	}
	a.learn(chunks)
	start := a.file.pos
	a.file.queue.collects = a.behind
	if err := a.file.writeGroup(chunks, a.groupRows, filters); err != nil {
		return err
	}
	a.w.wrote(a.groupRows, a.file.pos-start, 0)
	a.learnRatio(a.file.pos - start + a.revised.Swap(0))
	a.groupRows, a.listCodes = 0, 0
	a.groupSize = 0
	a.guess = 0
	a.releaseCoders()
	return a.releaseGroup(chunks, start)
}

// releaseGroup releases the chunks and pieces of the row group at start, when its file has got the bytes.
func (a *assembler) releaseGroup(chunks []block.Chunk, start int64) error {
	pieces, buffers := a.kept, a.w.cfg.Buffers
	if a.first != nil {
		pieces = append(pieces, *a.first)
	}
	a.first, a.kept = nil, nil
	release := func() {
		for _, p := range pieces {
			p.release()
		}
		for i := range chunks {
			chunks[i].Recycle(buffers)
		}
	}
	if !a.behind {
		release()
		return nil
	}
	o, end := a.file, a.file.pos
	return o.writeBehind(a.crew, a.w.cfg.BacklogBytes, func() error { return o.send(start, end) }, release)
}

// learn records the compression ratios of the leaves.
func (a *assembler) learn(chunks []block.Chunk) {
	for i := range chunks {
		a.packed[i] = 0
		if c := &chunks[i]; !c.HasDictionary() && c.UncompressedSize() > 0 {
			a.packed[i] = float64(c.CompressedSize()) / float64(c.UncompressedSize())
		}
	}
}

// chunks returns the chunks of the open row group. They may share pages with its pieces.
func (a *assembler) chunks() ([]block.Chunk, error) {
	chunks := make([]block.Chunk, len(a.w.leaves))
	for i := range chunks {
		if a.first != nil && a.whole(&a.first.Chunks[i]) {
			chunks[i] = a.first.Chunks[i].Borrow()
		} else if a.enc == nil {
			a.enc = a.w.coders()
		}
	}
	return chunks, a.crew.Each(len(chunks), func(i int) (err error) {
		if chunks[i].Rows == 0 {
			if chunks[i], err = a.finishChunk(i); err != nil {
				return err
			}
		}
		before := chunks[i].CompressedSize()
		err = block.Revise(a.w.leaves[i], a.w.encoding(), &chunks[i])
		a.revised.Add(before - chunks[i].CompressedSize())
		if err == nil {
			err = chunks[i].TrimHeaders()
		}
		if a.first != nil {
			return a.corruption(err, *a.first, i)
		}
		return err
	})
}

// finishChunk returns the chunk of a leaf that is encoded here.
func (a *assembler) finishChunk(leaf int) (chunk block.Chunk, err error) {
	if a.first != nil {
		if _, err := a.encodeChunk(*a.first, leaf); err != nil {
			return chunk, err
		}
	}
	c := &a.enc.leaves[leaf]
	err = c.enc.Encode(a.crew, func(s block.Session) (err error) {
		chunk, err = s.Finish(&c.open)
		return err
	})
	return chunk, err
}

// planned returns the size that rows have by the plan, within the possible error off of the estimate guess.
func (w *Writer) planned(rows, guess, off int64) int64 {
	conf := &w.cfg.Conf
	// then the number of rows decides where pieces end, not their size
	if conf.PieceRows <= 0 || conf.Spec.MaxRowsPerFile > 0 || !w.endsBySize() {
		return guess
	}
	size := int64(float64(rows) * float64(conf.PieceBytes()) / float64(conf.PieceRows))
	return min(max(size, guess-off), guess+off)
}

// releaseCoders resets the coders and returns them.
func (a *assembler) releaseCoders() {
	if a.enc == nil {
		return
	}
	for i := range a.enc.leaves {
		c := &a.enc.leaves[i]
		c.enc.Reset(&c.open)
	}
	a.w.idle.Put(a.enc)
	a.enc = nil
}

// create begins the partition's next file.
func (a *assembler) create() (err error) {
	a.file, err = a.w.create(a.w.names.final(a.key, a.count), a.key.Path)
	if err == nil {
		a.file.expected.Store(a.expectedBytes())
	}
	if err == nil && a.resumable {
		a.file.from = a.keyRows + 1
	}
	if err == nil && a.w.table != nil {
		a.file.metrics, err = a.w.table.newFile(a.key)
	}
	return err
}

// endFile writes the open row group and the footer.
func (a *assembler) endFile() error {
	if a.file == nil {
		return nil
	}
	a.enter()
	if err := a.endGroup(); err != nil {
		return err
	}
	reported := a.file.pos // reported by wrote
	if a.file.records == nil {
		reported -= int64(len(magic))
	}
	staged, err := a.file.finish(a.w)
	if err != nil {
		return err
	}
	a.file = nil
	a.full = false
	a.writing = false
	a.count++
	a.keyBytes += staged.Bytes
	a.w.wrote(0, staged.Bytes-reported, 1)
	return nil
}

// releaseAll releases all pieces of the open row group.
func (a *assembler) releaseAll() {
	if a.first != nil {
		a.first.release()
		a.first = nil
	}
	for _, p := range a.kept {
		p.release()
	}
	a.kept = a.kept[:0]
}

// abort removes the open file. No goroutine may use the assembler any more.
func (a *assembler) abort() error {
	a.releaseAll()
	a.releaseCoders()
	if a.file == nil {
		return nil
	}
	err := a.file.abort()
	a.file = nil
	return err
}
