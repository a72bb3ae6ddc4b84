package write

import (
	"bytes"
	"errors"
	"io"
	"time"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
)

// A row group is pure if all of its rows belong to one partition. If it is also large enough for a row group of the
// output, its pages are copied without making vectors of their values, as one piece.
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
	// Chunk describes the chunk from which a leaf gets its values; nil if there is none. Bounds and Stored apply only if
	// the values are as stored.
	Chunk(leaf int) (info *parquet.LeafInfo, asStored bool)
	// BySluice, Bounds and Stored are described at parquet.File and parquet.LeafReader.
	BySluice() bool
	Bounds(leaf int) parquet.Bounds
	Stored(leaf int, r *parquet.LeafReader, how parquet.Copying, visit func(p *parquet.StoredPage) error) (bool, error)
}

// maybePure reports whether a row group may be pure and has a suitable size.
func (m *mapper) maybePure(g *rowGroup) (bool, error) {
	conf := &m.Conf
	stored, ok := g.Leaves.(storedGroup)
	if !ok || !conf.Verbatim || m.keys.sorts() || m.resumes() || m.hasBands() || conf.Spec.MaxRowsPerFile > 0 {
		return false, nil
	}
	asIs := m.suitsAsItIs(g, stored)
	if conf.CopiedBytes == 0 {
		g.intact.bytes = g.Bytes
		return asIs, nil
	}
	return m.staysIntact(g, stored, asIs)
}

// suitsAsItIs reports whether a row group has the size and the codec of the output, and constant keys. All plans copy
// such row groups, so executors of several releases must agree on them.
func (m *mapper) suitsAsItIs(g *rowGroup, stored storedGroup) bool {
	conf := &m.Conf
	tooSmall := g.Bytes < conf.RowGroupBytes*minStoredThirds/3 && !g.Alone
	tooLarge := g.Bytes > min(conf.RowGroupBytes*maxStoredFactor, conf.TargetFileBytes/storedPerFile)
	if tooSmall || tooLarge || !stored.Mostly(m.encoding.Codec) {
		return false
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
	c, err := u.takePure(u.leaf, b)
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
	c, ok, err := m.copyStored(l, b.group, r)
	m.Meter.Part(resources.Reading, began)
	if !ok && err == nil {
		c, err = m.encodeLeaf(b.group, l, r, crew)
	}
	if !ok && err == nil && m.rules.AnyCut && sink.KeepsPages(&m.Conf) { // the sink has fewer threads for that
		err = block.Revise(l.Column(), m.encoding, &c)
	}
	c.Intact = m.Conf.CopiedBytes > 0
	return c, err
}

// copyStored makes a chunk from the stored pages of a row group. ok is false if they cannot be copied.
func (m *mapper) copyStored(l *leaf, g *rowGroup, r *leafReader) (c block.Chunk, ok bool, err error) {
	stored, ok := g.Leaves.(storedGroup)
	if !ok || (g.intact.encoded != nil && g.intact.encoded[l.input]) {
		return c, false, nil
	}
	info, ok := stored.Chunk(l.input)
	if !ok {
		return c, false, nil
	}
	o := m.encoding
	o.Codec = m.copiedCodec(g, info)
	adopter := block.NewAdopter(l.Column(), o)
	how := parquet.Copying{Codec: o.Codec, MaxPageBytes: m.maxPageBytes(), Trusts: m.TrustsPages || m.Conf.RecordOutput()}
	if o.Codec == page.Codec(info.Codec) {
		how.Take = adopter.Take
	} else if m.Conf.CopiedBytes == 0 {
		return c, false, nil
	}
	ok, err = stored.Stored(l.input, r.stored(), how, adopter.Add)
	c, examined := adopter.Finish(func() parquet.Bounds { return stored.Bounds(l.input) })
	ok = ok && c.Rows == g.Rows && c.CodesFirst()
	if ok && !examined && m.Conf.ToTable != nil { // the counts and bounds of a table's files come from their values
		ok = block.Restate(l.Column(), &c)
	}
	if !ok {
		c.Recycle(m.Buffers)
	}
	return c, ok, err
}

// encodeLeaf makes a chunk of a leaf whose pages cannot be copied.
func (m *mapper) encodeLeaf(g *rowGroup, l *leaf, r *leafReader, crew *parallel.Crew) (c block.Chunk, err error) {
	if r.rd, err = g.Leaves.ReadLeaf(l.input, r.rd); err != nil {
		return c, err
	}
	fits := func(_ int64, s valueSize) bool { return s.widest.Decoded <= batchBytes }
	var open block.Open
	err = block.NewEncoder(l.Column(), m.encoding).Encode(crew, func(s block.Session) error {
		for row := int64(0); ; {
			rows := max(g.rowsWithin(row, DefaultBatchRows, fits), 1)
			row += rows
			v, err := r.rd.Next(int(rows))
			if errors.Is(err, io.EOF) {
				c, err = s.Finish(&open)
				return err
			}
			if err != nil {
				return err
			}
			values, err := s.Rows(v)
			if err == nil {
				err = values.AppendAll(&open)
			}
			if err != nil {
				return err
			}
		}
	})
	return c, err
}
