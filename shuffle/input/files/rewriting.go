package files

import (
	"context"
	"errors"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/contenthash"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// Rewriting opens the files of a split with model.PartitionFile, each as a source of its own. The sources share the
// masks and the deletes of a table. Several goroutines may call Open.
type Rewriting struct {
	c     Config
	masks *maskFile
	table *opener // nil for plain files
}

// Old is a file that is written again. Its source has one row group for each stored one that keeps a row.
type Old struct {
	*Source
	Chunk *model.SplitChunk
	// Schema is the model.JobConf.InputSchema of the source. That of a plain file has its own columns and metadata.
	Schema []byte
	// File is the file as the source reads it. It is open until the source has released all row groups.
	File *unify.File
}

// NewRewriting returns the files of a split. It must be closed after all of them.
func NewRewriting(ctx context.Context, c Config) (*Rewriting, error) {
	masks, err := newMaskFile(c.FS, c.Conf, c.Split.Chunks)
	if err != nil {
		return nil, err
	}
	r := &Rewriting{c: c, masks: masks}
	if c.Conf.FromTable == nil {
		return r, nil
	}
	if r.table, err = newOpener(&c); err != nil {
		return nil, err
	}
	return r, r.table.deletes.Begin(ctx)
}

// Len returns the number of files.
func (r *Rewriting) Len() int { return len(r.c.Split.Chunks) }

// Open opens file i. The caller must close its source.
func (r *Rewriting) Open(ctx context.Context, i int) (_ *Old, err error) {
	p := &part{SplitChunk: r.c.Split.Chunks[i]}
	o := &opener{fs: r.c.FS, uncached: r.c.Uncached} // it only counts the deleted rows
	f, err := r.open(ctx, o, i, p)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, f.Close())
		}
	}()
	if p.Rows != f.NumRows() {
		return nil, model.Failf(model.ReasonInternal, "%s has %d rows, and the plan writes it again with %d of them",
			p.Path, f.NumRows(), p.Rows)
	}
	old := &Old{Chunk: &r.c.Split.Chunks[i], Schema: r.c.Conf.InputSchema, File: f.File}
	if r.table == nil {
		sc, err := rewrittenSchema(f.File.File)
		if err != nil {
			return nil, err
		}
		if old.Schema, err = parquet.EncodeSchema(sc, filemeta.WithFewerRows(f.KeyValue())); err != nil {
			return nil, model.Failf(model.ReasonInput, "%s cannot be written again: %w", p.Path, err)
		}
	}
	hasher, err := r.hasher(old.Schema)
	if err != nil {
		return nil, err
	}
	old.Source = &Source{
		threads: 1, maxSteps: 1, maxOpen: 1, opener: o, parts: []part{*p}, needed: 1, admitted: 1,
		aheadBytes: resources.Loaded.Of(r.c.MemoryBytes) / int64(max(r.c.Threads, 1)), remote: p.ETag != "",
		changed: make(chan struct{}, 1), masks: masking{file: r.masks, shared: true, hasher: hasher},
		open: []*openFile{{part: p, file: f, opened: true, unread: p.Rows, nextCost: p.groupBytes()}},
	}
	return old, nil
}

// open opens the file of a part.
func (r *Rewriting) open(ctx context.Context, o *opener, i int, p *part) (*parquetFile, error) {
	c := &p.SplitChunk
	if r.table != nil {
		f, err := r.table.openParquet(c, true)
		if err != nil {
			return nil, err
		}
		if err := r.table.deletes.Apply(ctx, i, f.File); err != nil {
			return nil, errors.Join(err, f.Close())
		}
		f.deleted, f.hashesLost = &o.deleted, r.c.Conf.HashesLost
		return f, nil
	}
	stored, err := openPlanned(r.c.FS, c, true)
	if err != nil {
		return nil, err
	}
	sc, err := rewrittenSchema(stored)
	if err != nil {
		return nil, errors.Join(err, stored.Close())
	}
	as, err := unify.NewFile(stored, sc, "")
	if err != nil {
		return nil, errors.Join(err, stored.Close())
	}
	return &parquetFile{File: as, chunk: c, rowGroups: c.RowGroups, uncached: o.uncached, deleted: &o.deleted,
		hashesLost: r.c.Conf.HashesLost}, nil
}

// rewrittenSchema returns the schema with which a plain file is written again: its own, with damaged variants repaired.
// The file keeps its metadata, so nothing changes if they describe its leaves.
func rewrittenSchema(f *parquet.File) (*schema.Schema, error) {
	if !unify.HasDamagedVariant(f.Schema()) || filemeta.DescribesLeaves(f.KeyValue()) {
		return f.Schema(), nil
	}
	return unify.SettleVariants(f.Schema(), nil)
}

// hasher returns the hasher for the lost rows of a file; nil if the job needs none.
func (r *Rewriting) hasher(encoded []byte) (*lostHasher, error) {
	if !r.c.Conf.HashesLost {
		return nil, nil
	}
	conf := model.JobConf{InputSchema: encoded}
	conf.Hidden = r.c.Conf.Hidden
	sc, _, err := parquet.JobSchema(&conf)
	if err != nil {
		return nil, err
	}
	h, err := contenthash.New(nil, parquet.Leaves(sc))
	return &lostHasher{Hasher: h, leaves: sc.NumColumns(), threads: max(r.c.Threads, 1)}, err
}

// LostHash returns the hash of the rows that the masks have left out, with model.Reading.HashesLost. It is called after
// all rows were read.
func (o *Old) LostHash() (model.ContentHash, error) {
	if o.masks.hasher == nil {
		return model.ContentHash{}, nil
	}
	sum := o.masks.hasher.Sum()
	if sum.Rows != o.masks.left {
		return sum, model.Failf(model.ReasonInternal, "%s: %d of %d removed rows were hashed", o.Chunk.Path, sum.Rows,
			o.masks.left)
	}
	return sum, nil
}

// Close releases the masks.
func (r *Rewriting) Close() error { return r.masks.close() }
