package write

import (
	"bytes"
	"hash/crc32"
	"time"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// A row group is pure if all of its rows belong to one partition. If it is also large enough for a row group of the
// output, its pages are copied without decompressing them, as one piece.
//
// The footer can only suggest that a row group is pure: its bounds may be shortened, and they do not include NaN. So
// the key columns are read to verify it. That is cheap, because they are usually a small part of the columns.

// Copied row groups have minStoredThirds / 3 to maxStoredFactor times the target size, and a file has room for
// storedPerFile of them, so that the file can still end near its own target size. A row group that is a whole partition
// may be smaller.
const (
	minStoredThirds = 2
	maxStoredFactor = 4
	storedPerFile   = 4
)

// storedGroup is a row group whose stored pages can be copied.
type storedGroup interface {
	Stats(leaf int) filter.Stats
	// Mostly reports whether most of the row group is in a codec. Column chunks that the codec would not make smaller
	// are stored uncompressed; they count if any other chunk is in the codec.
	Mostly(codec page.Codec) bool
	// Bounds and Stored are described at parquet.File and parquet.LeafReader. ok is false if the leaf is not stored in
	// the file as the job needs it, or is in another codec. An uncompressed chunk is also accepted. used is its codec.
	Bounds(leaf int) parquet.Bounds
	Stored(leaf int, codec page.Codec, r *parquet.LeafReader, take func(n int) []byte,
		visit func(p *parquet.StoredPage) error) (used page.Codec, ok bool, err error)
}

// maybePure reports whether a row group may be pure and has a suitable size.
func (m *mapper) maybePure(g *rowGroup) bool {
	conf := &m.Conf
	size := g.Bytes
	stored, ok := g.Leaves.(storedGroup)
	if !ok || !conf.Verbatim || m.keys.sorts() || m.resumes() || m.hasBands() || conf.Spec.MaxRowsPerFile > 0 {
		return false
	}
	tooSmall := size < conf.RowGroupBytes*minStoredThirds/3 && !g.Alone
	tooLarge := size > min(conf.RowGroupBytes*maxStoredFactor, conf.TargetFileBytes/storedPerFile)
	if tooSmall || tooLarge {
		return false
	}
	if !stored.Mostly(m.encoding.Codec) {
		return false // its columns would have to be decoded, but pure row groups are not hashed
	}
	for _, leaf := range m.keys.leaves[:m.keys.assigned] {
		if s := stored.Stats(leaf); s.Nulls != 0 || s.Min == nil || !bytes.Equal(s.Min, s.Max) {
			return false
		}
	}
	return m.keys.assigned > 0 || conf.Partitioning.Kind == model.PartitionNone || conf.Partitioning.RowGroups
}

// pure reports whether the batch is a whole row group with the rows of one partition. It then is one piece.
func (b *batch) pure() bool { return b.maybePure && len(b.Groups) == 1 && b.paths == nil }

// wholePartitions marks and returns the batches of a run that seem to be whole partitions. partitionBytes must have
// counted all rows of the run.
func (m *mapper) wholePartitions(r *run) (all []*batch) {
	if m.files == nil {
		return nil
	}
	for _, b := range r.batches {
		b.whole = b.pure() && b.group.Alone && m.partitionRows[b.Groups[0].ID] == int64(b.rows)
		if b.whole {
			all = append(all, b)
		}
	}
	return all
}

// copyPartition writes a batch that seems to be a whole partition. The same goroutine reads and writes it, so that the
// pages are still in the processor's cache, and the next batch can use the same memory.
func (m *mapper) copyPartition(b *batch, crew *parallel.Crew) error {
	p := &block.Piece{Rows: int64(b.rows)}
	for _, l := range m.leaves {
		if l.isPath() {
			continue
		}
		c, err := m.pureChunk(l, b, crew)
		if err != nil {
			m.pages.Recycle(p)
			return err
		}
		p.Chunks = append(p.Chunks, c)
	}
	return m.files.writePartition(b.Groups[0].ID, p)
}

// appendPure adds the rows of a pure batch as a chunk of their own, unless copyPartition writes them.
func (u *leafUnit) appendPure(g pages.Gathering, b *batch) error {
	if b.whole {
		return nil
	}
	c, err := u.pureChunk(u.leaf, b, u.crew)
	if err != nil {
		return err
	}
	return g.AppendChunk(b.Groups[0].ID, c)
}

// pureChunk makes a chunk from one leaf of a pure batch. If possible, it copies the stored pages.
func (m *mapper) pureChunk(l *leaf, b *batch, crew *parallel.Crew) (block.Chunk, error) {
	r := m.readers.get(l.input)
	defer m.readers.put(r)
	began := time.Now()
	c, ok, err := m.copyStored(l, b, r)
	m.Meter.Part(resources.Reading, began)
	if ok || err != nil {
		return c, err
	}
	if err := r.read(b.extent); err != nil {
		return block.Chunk{}, err
	}
	return block.EncodeChunk(l.Column(), m.encoding, crew, r.vec)
}

// copyStored makes a chunk from the stored pages of a row group. ok is false if they cannot be copied.
func (m *mapper) copyStored(l *leaf, b *batch, r *leafReader) (c block.Chunk, ok bool, err error) {
	g, ok := b.group.Leaves.(storedGroup)
	if !ok {
		return c, false, nil
	}
	c = block.Chunk{Rows: int64(b.rows), Final: true}
	rd, ok := r.rd.(*parquet.LeafReader)
	if !ok {
		rd = new(parquet.LeafReader)
		r.rd = rd
	}
	rows := 0
	take := func(n int) []byte {
		b := m.Buffers.Get(n)
		c.Buffers = append(c.Buffers, b)
		return b
	}
	c.Codec, ok, err = g.Stored(l.input, m.encoding.Codec, rd, take, func(p *parquet.StoredPage) error {
		h := &p.Header
		start := len(p.Bytes) - h.Compressed
		body := p.Bytes[start:]
		if !h.HasCRC {
			h.CRC = crc32.ChecksumIEEE(body)
		}
		var head [64]byte
		h.NaNs = p.NaNs
		header := page.AppendHeader(head[:0], h)
		out := block.Page{
			HeaderLen: len(header), Dictionary: h.Type == page.Dictionary, Encoding: h.Encoding, Levels: h.NumValues,
			Rows: p.Rows, Nulls: p.Nulls, Uncompressed: len(header) + h.Uncompressed, Min: p.Min, Max: p.Max, Loose: p.Loose,
			NaNs: p.NaNs,
		}
		if start >= len(header) { // the new header fits in the place of the old one
			out.Bytes, out.Shared = p.Bytes[start-len(header):], true
			copy(out.Bytes, header)
		} else {
			out.Bytes = append(append(m.Buffers.Get(len(header)+len(body)), header...), body...)
		}
		if !out.Dictionary {
			c.Levels += int64(h.NumValues)
			c.Nulls += int64(p.Nulls)
			rows += p.Rows
		}
		c.Pages = append(c.Pages, out)
		return nil
	})
	if err != nil || !ok || rows != b.rows || !c.CodesFirst() {
		c.Recycle(m.Buffers)
		return c, false, err
	}
	if m.Conf.ToTable != nil { // the counts and bounds of a table's files come from their values
		ok = block.Restate(l.Column(), &c)
		if !ok {
			c.Recycle(m.Buffers)
		}
		return c, ok, nil
	}
	if c.Nulls == c.Levels { // some writers state bounds for a list without elements
		return c, true, nil
	}
	all := g.Bounds(l.input)
	c.Min = all.Min
	c.Max = all.Max
	c.Loose = all.Loose
	return c, true, nil
}
