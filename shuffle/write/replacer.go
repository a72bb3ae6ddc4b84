package write

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
)

// replacer is the destination of the rows of one file that is written again. They are the only partition of its mapper.
//
// A row group that loses rows is one piece of the page store. Its dictionaries and statistics are made of the remaining
// values, so they contain nothing of the lost ones. The pages of another row group are copied when its turn has come,
// and its values are decoded only for the hash.
//
// The sink needs each column chunk in memory as a whole. A row group with too large a chunk is divided.
type replacer struct {
	*attempt
	m          *mapper
	old        *files.Old
	file       *sink.Replacement
	readers    *readers
	categories map[int]keptCategory // by leaf

	keepsCodec bool
	open       *rowGroup // of the rows in the page store
	spills     int
}

// onlyPartition is the id of the partition of a replacer.
const onlyPartition = 0

func (r *rewrite) newReplacer(c Config, crew *parallel.Crew, old *files.Old, number int) (*replacer, error) {
	conf := &c.Conf
	d := &replacer{old: old, readers: r.readers}
	use := parquet.CodecUse{}
	use.Add(old.File.File, old.Chunk.Path)
	conf.Codec = use.Most()
	if asked := conf.Spec.Compression; asked != "" && asked != "keep" {
		conf.Codec = asked
	}
	conf.InputSchema = old.Schema
	conf.Partitioning = model.Partitioning{Kind: model.PartitionNone}
	conf.PieceRows = math.MaxInt64 / 2 // pieces end with their row groups
	conf.Verbatim, conf.CopiedBytes = false, 0
	var err error
	if d.attempt, err = newAttempt(c, pages.Fused); err != nil {
		return nil, err
	}
	d.crew, d.replacer = crew, d
	d.keepsCodec = use[d.encoding.Codec.Parquet()] > 0
	if d.m, err = newMapper(d.attempt, nil); err != nil {
		return nil, err
	}
	if conf.FromTable == nil {
		d.categories = keptCategories(old.File.File)
	}
	sorting, bloom := d.layout()
	d.file, err = r.w.Replace(sink.Old{Path: old.Chunk.Path, RelPath: old.Chunk.RelPath, Number: number, Schema: d.out,
		KeyValue: d.keyValue, Codec: conf.Codec, OtherCodec: !d.keepsCodec, Sorting: sorting, Bloom: bloom,
		Bytes: old.Chunk.FileSize})
	return d, err
}

// layout returns the order and the leaves with Bloom filters of the old file, as leaves of the new one. The columns of
// a table can have changed since the file was written.
func (d *replacer) layout() (sorting []parquet.SortingColumn, bloom []int) {
	f := d.old.File
	converted, unchanged := map[int]int{}, map[int]int{} // by stored leaf
	for leaf := range d.out.NumColumns() {
		converted[f.Source(leaf)] = leaf
		if source, ok := f.AsStored(leaf); ok {
			unchanged[source] = leaf
		}
	}
	for _, column := range f.Sorting() {
		leaf, ok := unchanged[column.Leaf]
		if !ok {
			break
		}
		sorting = append(sorting, parquet.SortingColumn{Leaf: leaf, SortOrder: column.SortOrder})
	}
	for _, source := range f.BloomLeaves() {
		if leaf, ok := converted[source]; ok {
			bloom = append(bloom, leaf)
		}
	}
	return sorting, bloom
}

// chunkLimit is the size of the largest chunk that is loaded.
func (d *replacer) chunkLimit() int64 { return d.Budget(resources.Pages) }

// copies reports whether the pages of a row group are copied.
func (d *replacer) copies(g *rowGroup) bool {
	if _, untouched := g.Leaves.(storedGroup); !untouched || !d.keepsCodec || d.Conf.Spec.CompressionLevel != 0 {
		return false
	}
	for _, leaf := range d.old.File.RowGroup(g.Index).Leaves {
		if leaf.Compressed > d.chunkLimit() {
			return false
		}
	}
	return true
}

// gatherReplacing appends the rows of the row groups that are not copied, each as a piece.
func (u *leafUnit) gatherReplacing(ctx context.Context, g pages.Gathering) error {
	return u.each(ctx, func(*batch) error { return nil }, func(b *batch, d *decoded) error {
		if b.group.copied {
			return nil
		}
		if err := g.AppendAll(onlyPartition, d.vec); err != nil || !b.last() {
			return err
		}
		return g.Cut(onlyPartition)
	})
}

// writeRun writes the row groups that end in a run, before they are released.
func (d *replacer) writeRun(r *run) error {
	d.open = r.last().group
	for _, b := range r.batches {
		var err error
		switch {
		case !b.last():
		case b.group.copied:
			err = d.writeCopy(b.group)
		default:
			err = d.writePiece(b.group)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// writePiece writes the first piece of the page store, which has rows of g.
func (d *replacer) writePiece(g *rowGroup) error {
	if err := d.pages.Settle(); err != nil {
		return err
	}
	p := d.pages.Partition(onlyPartition)
	load := func(leaf int) (block.Chunk, error) {
		c, err := p.LoadChunk(0, leaf)
		if err != nil {
			return c, err
		}
		return d.withCategories(g, leaf, c)
	}
	if err := d.write(sink.Group{Rows: p.PieceRows(0), Sizes: p.ChunkSizes(0), Load: load}); err != nil {
		return err
	}
	p.Drop(1)
	return nil
}

// writeCopy writes a row group that loses no row.
func (d *replacer) writeCopy(g *rowGroup) error {
	stored := d.old.File.RowGroup(g.Index).Leaves
	sizes := make([]int64, len(d.m.leaves))
	for leaf := range sizes {
		for _, source := range d.old.File.Sources(leaf) {
			sizes[leaf] += stored[source].Compressed
		}
	}
	return d.write(sink.Group{Rows: g.Rows, Sizes: sizes, Load: func(leaf int) (block.Chunk, error) {
		l := d.m.leaves[leaf]
		r := d.m.readers.get(l.input)
		defer d.m.readers.put(r)
		c, ok, err := d.m.copyStored(l, g, r)
		if ok || err != nil {
			c.OwnCategories = d.categories[leaf].Pandas && !stored[leaf].AllDict
			return c, err
		}
		if c, err = d.m.encodeLeaf(g, l, r, d.crew); err != nil {
			return c, err
		}
		return d.withCategories(g, leaf, c)
	}})
}

func (d *replacer) write(g sink.Group) error {
	defer d.Meter.Part(resources.Writing, time.Now())
	g.MemoryBytes = d.Budget(resources.Finishing)
	return d.file.WriteGroup(d.crew, g)
}

// freeMemory moves the pages of the open row group to files if it is large, and ends it if that is not sufficient.
func (d *replacer) freeMemory(ctx context.Context) error {
	defer d.shrink()
	p := d.pages.Partition(onlyPartition)
	small := d.pages.Bytes() <= d.Budget(resources.Overlapping) && d.pages.FileBytes() == 0
	if small || p.Rows() == 0 {
		return nil
	}
	if err := d.pages.Settle(); err != nil {
		return err
	}
	if d.pages.Bytes() > d.Budget(resources.Pages) {
		d.spills++
		if err := d.pages.CloseFrom(ctx, earlyPageBytes); err != nil {
			return err
		}
		if err := d.pages.PageOut(ctx); err != nil {
			return err
		}
	}
	if p.Memory() <= d.Budget(resources.Pages) && p.WidestOpen() <= d.chunkLimit() {
		return nil
	}
	if err := d.pages.Close(ctx, []uint32{onlyPartition}); err != nil {
		return err
	}
	return d.writePiece(d.open)
}

func (d *replacer) finish(context.Context) error {
	if err := d.pages.RemoveFiles(); err != nil {
		return err
	}
	return d.file.Close(d.crew)
}

func (d *replacer) abort(context.Context) error {
	return errors.Join(d.file.Abort(), d.pages.RemoveFiles())
}
