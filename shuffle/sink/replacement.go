package sink

import (
	"path"
	"slices"
	"sync"

	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// Old describes a file that a Replacement takes the place of.
type Old struct {
	// Path and RelPath are those of model.SplitChunk, and Number is the place of the file in its split.
	Path, RelPath string
	Number        int
	Bytes         int64
	// Schema, KeyValue and Codec are those of the new file. OtherCodec reports that the old file has another codec.
	Schema     *schema.Schema
	KeyValue   metadata.KeyValueMetadata
	Codec      string
	OtherCodec bool
	// Sorting and Bloom are the order that the old file records, and its leaves with Bloom filters.
	Sorting []parquet.SortingColumn
	Bloom   []int
}

// Replacement is a file of a job with model.PartitionFile. The caller decides where its row groups end. One goroutine
// at a time calls its methods; different replacements of a writer may be used at the same time.
type Replacement struct {
	shape
	w    *Writer
	file *outFile // nil after Close and Abort
}

// replacingTasks is added to the number of the task in the names of a table's files. The tasks that write the new rows
// of the same job count from 0, too.
const replacingTasks = 9_000_000

// NewReplacing returns a writer that has only replacements. It does not use Config.Schema.
func NewReplacing(c Config) *Writer {
	w := newWriter(c)
	if own := w.names.own; own != nil {
		own.attempt.Task.Index += replacingTasks
	}
	return w
}

// Replace begins a file. It must be closed or aborted before the writer.
func (w *Writer) Replace(old Old) (_ *Replacement, err error) {
	c := w.cfg
	c.Schema, c.KeyValue = old.Schema, old.KeyValue
	c.Conf.Codec = old.Codec
	r := &Replacement{w: w}
	if r.shape, err = newShape(&c, old.Bloom); err != nil {
		return nil, err
	}
	if r.file, err = w.create(w.names.replacing(&old), directoryOf(old.RelPath)); err != nil {
		return nil, err
	}
	r.file.original = old.Path
	r.file.expected.Store(old.Bytes)
	r.file.footer = footer{common: r.footers, sorted: fileSorting{columns: old.Sorting}}
	if r.table != nil {
		r.file.metrics = r.table.metrics(model.FileMetrics{Partition: directoryOf(old.RelPath), Rewritten: true,
			Original: old.Path})
	}
	return r, nil
}

// replacing is naming.final for a replacement.
func (n naming) replacing(old *Old) string {
	suffix := fileSuffix[old.Codec]
	if n.table {
		n.ending = suffix + ".parquet"
		n.attempt.Task.Index += replacingTasks
		return n.final(model.PartitionKey{Path: directoryOf(old.RelPath)}, old.Number)
	}
	dir, name := path.Split(old.RelPath)
	if old.OtherCodec {
		return dir + model.RewrittenName(name, n.uuid, &suffix)
	}
	return dir + model.RewrittenName(name, n.uuid, nil)
}

// directoryOf returns the PartitionKey.Path that a compaction has for a file.
func directoryOf(relPath string) string {
	if dir := path.Dir(relPath); dir != "." {
		return dir
	}
	return ""
}

// Group is a row group whose chunks are loaded a few at a time, because it can be larger than the memory.
type Group struct {
	Rows int64
	// Sizes has the approximate bytes of each chunk. The chunks in memory have at most MemoryBytes, unless there is only
	// one.
	Sizes       []int64
	MemoryBytes int64
	// Load returns a chunk, which the replacement then owns. It is called for several leaves at the same time.
	Load func(leaf int) (block.Chunk, error)
}

// WriteGroup appends a row group. crew may be nil.
func (r *Replacement) WriteGroup(crew *parallel.Crew, g Group) error {
	o := r.file
	start := o.pos
	if m := o.metrics; m != nil {
		m.report.Splits = append(m.report.Splits, start)
	}
	filters := &groupFilters{byPath: map[string]metadata.BloomFilterBuilder{}}
	for from := 0; from < len(r.leaves); {
		to, size := from+1, g.Sizes[from]
		for ; to < len(r.leaves) && size+g.Sizes[to] <= g.MemoryBytes; to++ {
			size += g.Sizes[to]
		}
		if err := r.writeChunks(crew, &g, from, to, filters); err != nil {
			return err
		}
		from = to
	}
	crew.Enter(r.w.writers)
	defer func() { <-r.w.writers }()
	if err := o.endGroup(start, g.Rows, filters.byPath); err != nil {
		return err
	}
	r.w.wrote(g.Rows, o.pos-start, 0)
	return nil
}

// groupFilters collects the Bloom filters of a row group.
type groupFilters struct {
	mu     sync.Mutex // guards byPath
	byPath map[string]metadata.BloomFilterBuilder
}

// writeChunks writes the chunks of the leaves from to to-1.
func (r *Replacement) writeChunks(crew *parallel.Crew, g *Group, from, to int, filters *groupFilters) error {
	chunks := make([]block.Chunk, to-from)
	defer func() {
		for i := range chunks {
			chunks[i].Recycle(r.w.cfg.Buffers)
		}
	}()
	largest := make([]int, len(chunks)) // a large chunk at the end would leave the other threads idle
	for i := range largest {
		largest[i] = from + i
	}
	slices.SortStableFunc(largest, func(a, b int) int { return int(g.Sizes[b] - g.Sizes[a]) })
	err := crew.Each(len(chunks), func(i int) (err error) {
		leaf := largest[i]
		c := &chunks[leaf-from]
		if *c, err = g.Load(leaf); err != nil {
			return err
		}
		if c.Rows != g.Rows {
			return model.Failf(model.ReasonInternal, "%s: column %s has %d rows in a row group of %d", r.file.final,
				r.leaves[leaf].Path(), c.Rows, g.Rows)
		}
		return r.complete(leaf, c, filters)
	})
	if err != nil {
		return err
	}
	crew.Enter(r.w.writers)
	defer func() { <-r.w.writers }()
	for i := range chunks {
		if err := r.file.writeChunk(&chunks[i]); err != nil {
			return err
		}
	}
	return nil
}

// complete gives a chunk its final form, and adds it to the filters and the metrics.
func (r *Replacement) complete(leaf int, c *block.Chunk, filters *groupFilters) error {
	encoding := r.w.encoding()
	encoding.Codec = r.codec
	if err := block.Revise(r.leaves[leaf], encoding, c); err != nil {
		return err
	}
	if err := c.TrimHeaders(); err != nil {
		return err
	}
	if i := slices.IndexFunc(r.bloom, func(f model.LeafBloom) bool { return f.Leaf == leaf }); i >= 0 {
		filter, err := filterOf(r.bloom[i], r.leaves[leaf], c)
		if err != nil {
			return err
		}
		filters.mu.Lock()
		filters.byPath[r.footers.schema.Column(leaf).Path()] = filter
		filters.mu.Unlock()
	}
	if m := r.file.metrics; m != nil {
		return m.leaves[leaf].add(c)
	}
	return nil
}

// Close finishes the file. After an error the caller must call Abort.
func (r *Replacement) Close(crew *parallel.Crew) error {
	crew.Enter(r.w.writers) // the sync of the file releases the place
	reported := r.file.pos - int64(len(magic))
	staged, err := r.file.finish(r.w)
	if err != nil {
		<-r.w.writers
		return err
	}
	r.file = nil
	r.w.wrote(0, staged.Bytes-reported, 1)
	return nil
}

// Abort removes the file, unless it was closed.
func (r *Replacement) Abort() error {
	file := r.file
	if file == nil {
		return nil
	}
	r.file = nil
	return file.abort()
}
