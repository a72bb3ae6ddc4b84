package sample

import (
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/packed"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// LargeBytes is the size of the row groups, with all their columns, above which executors answer a question.
const LargeBytes = 256 << 20

// ConfFunc returns the configuration with which executors read the rows of a schema.
type ConfFunc func(*compiled.Job, *schemas.Schema) (model.JobConf, error)

type confKey struct{}

// WithConf returns a context in which the executors of a cluster answer large questions. The function belongs to a
// later step of the plan, which this package cannot import.
func WithConf(ctx context.Context, f ConfFunc) context.Context {
	return context.WithValue(ctx, confKey{}, f)
}

// Group is a row group about which a question is asked. It has the same batches in every process.
type Group struct {
	Drawn
	Columns *schema.Schema
	// EachBatch is Reader.EachBatch for this row group.
	EachBatch func(leaves []int, do func(*Batch) error) error
}

// Question computes results of the type T from a row group and parameters of the type P. Package packed must accept
// both types, and package node must list the question.
type Question[P, T any] struct {
	inspect.Series[asked[P]]
	compute func(g *Group, params *P, emit func(*T) error) error
}

// asked is what an executor needs besides the configuration of the job.
type asked[P any] struct {
	params       P
	groups       []Drawn
	keyBytes     int64
	smallBatches bool
}

// NewQuestion returns a question. compute calls emit for each result, which it may change afterwards. It can end with
// ErrEnough.
func NewQuestion[P, T any](name string, compute func(g *Group, params *P, emit func(*T) error) error) *Question[P, T] {
	q := &Question[P, T]{compute: compute}
	q.Name, q.Open = name, q.open
	return q
}

// Each answers the question for some row groups, on a number of goroutines. It passes the results of groups[i] to the
// function that receiver(i) returns, in their order. It continues after damaged files that the job leaves out.
func (q *Question[P, T]) Each(ctx context.Context, r *Reader, goroutines int, groups []Drawn, params P,
	receiver func(i int) func(*T) error) error {
	answers := q.ask(ctx, r, groups, params)
	defer answers.Stop()
	return parallel.Each(ctx, goroutines, len(groups), func(i int) (err error) {
		answer, done := answers.Take(i)
		defer done()
		receive := receiver(i)
		if results := packed.Unpack[[][]byte](answer); results != nil {
			err = receiveAll(*results, receive)
		} else {
			err = q.compute(r.group(ctx, groups[i]), &params, receive)
		}
		if errors.Is(err, ErrEnough) || r.Skips(err) {
			return nil
		}
		return err
	})
}

func receiveAll[T any](results [][]byte, receive func(*T) error) error {
	for _, b := range results {
		result := packed.Unpack[T](b)
		if result == nil {
			return model.Failf(model.ReasonInternal, "an executor has sent a sample that this coordinator cannot read: "+
				"run the same build of Sluice on all machines")
		}
		if err := receive(result); err != nil {
			return err
		}
	}
	return nil
}

// group returns a row group that this process reads.
func (r *Reader) group(ctx context.Context, d Drawn) *Group {
	return &Group{Drawn: d, Columns: r.Schema.Columns, EachBatch: func(leaves []int, do func(*Batch) error) error {
		return r.EachBatch(ctx, d.RowGroup, leaves, func(_ int, b *Batch) error { return do(b) })
	}}
}

// ask returns the answers of executors; nil if they are not worth a request.
func (q *Question[P, T]) ask(ctx context.Context, r *Reader, groups []Drawn, params P) *inspect.Answers {
	files := r.Schema.Input.Files
	bytes := lists.Sum(groups, func(g Drawn) int64 { return files[g.File].RowGroups[g.Index].Bytes })
	isLarge := bytes > LargeBytes || len(groups) >= footers.ManyFiles
	confOf, hasConf := ctx.Value(confKey{}).(ConfFunc)
	if !isLarge || !inspect.OnCluster(ctx) || !hasConf || r.WithDeleted {
		return nil
	}
	conf, err := confOf(r.Job, r.Schema)
	if err != nil {
		return nil // the error occurs again when the tasks are made
	}
	chunk := func(g Drawn) model.SplitChunk { return files[g.File].Chunk([]int{g.Index}) }
	return q.Start(ctx, inspect.Request[asked[P]]{Conf: conf, NumChunks: len(groups),
		Part: func(from, to int) ([]model.SplitChunk, *asked[P]) {
			return lists.Of(groups[from:to], chunk),
				&asked[P]{params: params, groups: groups[from:to], keyBytes: r.KeyBytes, smallBatches: r.SmallBatches}
		}})
}

// open implements inspect.Series.Open.
func (q *Question[P, T]) open(ctx context.Context, fsys vfs.FS, conf *model.JobConf, chunks []model.SplitChunk,
	a *asked[P]) inspect.Reader {
	rows, failure := newTaskReader(conf, Reader{FS: fsys, KeyBytes: a.keyBytes, SmallBatches: a.smallBatches})
	return func(i int) ([]byte, error) {
		if failure != nil {
			return nil, failure
		}
		var results [][]byte
		var unread error // compute may ignore it, but the coordinator may be able to read the file
		room := inspect.MaxAnswerBytes
		g := &Group{Drawn: a.groups[i], Columns: rows.columns, EachBatch: func(leaves []int, do func(*Batch) error) error {
			err := rows.eachBatch(ctx, chunks[i], leaves, do)
			if !errors.Is(err, ErrEnough) {
				unread = cmp.Or(unread, err)
			}
			return err
		}}
		err := q.compute(g, &a.params, func(result *T) error {
			b, err := packed.Pack(result)
			room -= len(b)
			if room < 0 {
				return io.ErrShortBuffer
			}
			results = append(results, b)
			return err
		})
		if err = cmp.Or(unread, err); err != nil && !errors.Is(err, ErrEnough) {
			return nil, err
		}
		return packed.Pack(&results)
	}
}
