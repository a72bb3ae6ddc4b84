// Package read is the reduce operator: it fetches a range of partitions from all map outputs and passes their pieces,
// in order, to a sink.
package read

import (
	"context"
	"errors"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/fetch"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
)

// Config describes the input, the output and the resources of one attempt.
type Config struct {
	Conf       model.JobConf
	Attempt    model.AttemptID
	Range      model.ReduceRange
	Sources    []model.MapSource // in order of task index
	Fetch      fetch.Options
	KeepSchema bool   // see sink.Config
	Input      string // see sink.Config
	// Resources limit the attempt. Dir is used if pieces must be merged that do not fit into memory; all files in it are
	// removed. Fewer files than Threads are assembled at the same time if MemoryBytes has no room for a row group and the
	// incoming pieces of each; 0 bytes mean no limit.
	resources.Resources
	// Progress, if set, is called with the totals written so far, by one goroutine at a time.
	Progress func(rows, bytes, files int64)
	// Drained, if set, is called when every piece has been read and all sources are closed, but before the output is
	// complete: a direct task then removes its map output. An error fails the attempt.
	Drained func() error
}

// writers is how many files are assembled at the same time. Each needs memory for one row group of finished pages, and
// the same amount for open pages and pieces.
func (c *Config) writers() int {
	n := int64(max(c.Threads, 1))
	if c.MemoryBytes > 0 && c.Conf.RowGroupBytes > 0 {
		n = min(n, max(c.MemoryBytes/(2*c.Conf.RowGroupBytes), 1))
	}
	return int(n)
}

// Run stages the output files of the range and reports them. If it fails or is cancelled, no staged file is left.
func Run(ctx context.Context, c Config) (model.WriteOutput, error) {
	c.Meter.Enter(resources.Writing)
	if c.MemoryBytes > 0 {
		c.Buffers.Shrink(c.Budget(resources.ReduceBuffers))
	}
	in, _, err := parquet.JobSchema(&c.Conf)
	if err != nil {
		return model.WriteOutput{}, err
	}
	out, _, err := parquet.Project(in, c.Conf.Partitioning.Dropped())
	if err != nil {
		return model.WriteOutput{}, err
	}
	kv, err := filemeta.Output(&c.Conf, out)
	if err != nil {
		return model.WriteOutput{}, err
	}
	c.Conf.Spec.FileName = c.Conf.FileNameOf(c.Attempt.Task.Index, &c.Range)
	w, err := sink.New(sink.Config{
		FS: c.FS, Conf: c.Conf, Schema: out, KeyValue: kv,
		Attempt: c.Attempt, KeepSchema: c.KeepSchema, Threads: c.writers(), Progress: c.Progress, Buffers: c.Buffers,
		TextBytes:   c.Budget(resources.Text),
		MemoryBytes: max(c.WholeBytes, c.MemoryBytes), Input: c.Input,
	})
	if err != nil {
		return model.WriteOutput{}, err
	}
	n, err := c.copy(ctx, w, out)
	if err == nil && c.Drained != nil {
		err = c.Drained()
	}
	if err != nil {
		return model.WriteOutput{}, errors.Join(err, w.Abort())
	}
	res, err := w.Close()
	if err != nil {
		return model.WriteOutput{}, errors.Join(err, w.Abort())
	}
	res.Fetch = n.fetch
	res.Spills, res.SpilledBytes = n.spills, n.spilledBytes
	if c.Range.Slice > 0 {
		res.Values = 0 // the first slice counts the value
	}
	return res, nil
}

// counters describe where the pieces of a range came from, and how many had to wait in files.
type counters struct {
	fetch        model.FetchCounters
	spills       int
	spilledBytes int64
}

// leastInFlight keeps the network busy while a piece is written, also if memory is short.
const leastInFlight = 8 << 20

// copy passes every piece of the range to the sink.
func (c *Config) copy(ctx context.Context, w *sink.Writer, out *schema.Schema) (n counters, err error) {
	defer parallel.Recover(&err)
	o := c.Fetch
	o.Buffers = c.Buffers
	if o.MaxBytesInFlight == 0 && c.MemoryBytes > 0 {
		o.MaxBytesInFlight = max(c.Budget(resources.Fetching), leastInFlight)
	}
	// in a sorted job, the rows of a piece depend on the memory of the attempt that sorted them
	if len(c.Conf.SortBy) == 0 {
		o.PieceRows = c.Conf.PieceRows
	}
	before := c.Meter.Enter(resources.Waiting)
	stream, err := fetch.Open(ctx, o, c.Range, c.Sources)
	c.Meter.Enter(before)
	if err != nil {
		return n, err
	}
	defer func() { err = errors.Join(err, stream.Close()) }()

	r, err := newReader(c, w, stream, out)
	if err != nil {
		return n, err
	}
	defer func() { err = errors.Join(err, r.close()) }()
	err = parallel.EachCrew(ctx, c.Threads, 1, func(_ int, crew *parallel.Crew) error { return r.copy(ctx, crew) })
	r.counters.fetch = stream.Counters()
	return r.counters, err
}
