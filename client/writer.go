package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/spool"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/embedded"
)

// Writer publishes Arrow record batches as a dataset: partitioned, in files of the target size, in every mode that a
// job has, and either all of them or none.
//
// Write writes batches to Arrow files in the first of Options.TempDirs. Commit runs a job on these files, as `sluice
// repartition` does. Memory therefore does not depend on the number of rows, and the output does not change before
// Commit. The methods may be called concurrently.
type Writer struct {
	o      Options
	spec   JobSpec
	began  time.Time
	schema *arrow.Schema
	spool  *embedded.Spool
	free   chan *spool.Batches // idle files; nil stands for one that does not exist yet

	mu     sync.RWMutex // Write holds it for reading, so that Commit and Abort wait for it
	closed bool

	count sync.Mutex // guards lost
	lost  error      // the first error of a write: rows are missing
}

// ErrWriterClosed is returned by the methods of a Writer after Commit or Abort.
var ErrWriterClosed = errors.New("the writer is closed")

// NewWriter returns a writer of batches with the given schema. spec describes the output; its Input must be empty. Up
// to Options.Threads batches are encoded at a time; without a layout, or with UniqueBy, only one is, so that the rows
// keep their order. The caller must call Commit or Abort.
func NewWriter(schema *arrow.Schema, spec JobSpec, o Options) (*Writer, error) {
	began := time.Now()
	w, err := newWriter(schema, spec, o)
	if err != nil {
		o.unstarted(context.Background(), spec, began, err)
		return nil, err
	}
	w.began = began
	return w, nil
}

func newWriter(schema *arrow.Schema, spec JobSpec, o Options) (*Writer, error) {
	if len(spec.Input) > 0 {
		return nil, &SpecError{Field: "input", Problem: "a writer has no input: remove it, and pass rows to Write"}
	}
	e, err := o.embedded()
	if err != nil {
		return nil, err
	}
	if _, err := o.history(spec); err != nil { // before the rows are written
		return nil, err
	}
	if spec.Deletes() {
		return nil, &SpecError{Field: "mode", Problem: "a writer adds rows: call DeleteMatching with a file of the keys"}
	}
	if ordered := spec.KeepsOrder() && len(spec.SortWithin) == 0; ordered || len(spec.UniqueBy) > 0 {
		e.Threads = 1 // several files would take turns
	}
	w := &Writer{o: o, spec: spec, schema: schema, free: make(chan *spool.Batches, e.Threads)}
	if w.spool, err = embedded.NewSpool(context.Background(), e.TempDirs, &w.spec, e.Logger); err != nil {
		return nil, err
	}
	for range e.Threads {
		w.free <- nil
	}
	return w, nil
}

// Write adds the rows of a batch and does not retain the batch. It blocks while Options.Threads other batches are
// encoded; cancelling ctx ends that, and no row is written. After any other error of the encoding rows may be missing,
// and Commit returns that error.
func (w *Writer) Write(ctx context.Context, batch arrow.RecordBatch) error {
	if !batch.Schema().Equal(w.schema) {
		return model.Failf(ReasonUser, "the schema of the batch differs from the schema of the writer:\n%s\nwant\n%s",
			batch.Schema(), w.schema)
	}
	w.mu.RLock()
	defer w.mu.RUnlock()
	if w.closed {
		return ErrWriterClosed
	}
	var b *spool.Batches
	select {
	case b = <-w.free:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { w.free <- b }()
	var err error
	if b == nil {
		b, err = w.begin()
	}
	if err == nil {
		err = b.Write(batch)
	}
	if err != nil {
		w.count.Lock()
		defer w.count.Unlock()
		w.lost = cmp.Or(w.lost, err)
	}
	return err
}

// begin begins a file; nil if there is an error.
func (w *Writer) begin() (*spool.Batches, error) {
	b, err := w.spool.Batches(w.schema)
	if err != nil {
		return nil, err
	}
	return b, nil
}

// Commit publishes all rows. If it fails, nothing is published and the rows are removed. The exception is a commit that
// ctx interrupts after some tasks have finished: it returns a *Suspended, the rows stay, and Resume continues the job.
func (w *Writer) Commit(ctx context.Context) (*Receipt, error) {
	files, err := w.close()
	if err != nil {
		return nil, err
	}
	r, err := w.commit(ctx, files)
	return r, w.spool.Done(err)
}

func (w *Writer) commit(ctx context.Context, files []*spool.Batches) (*Receipt, error) {
	if len(files) == 0 { // a dataset without rows has one file, which contains the schema
		b, err := w.begin()
		if err != nil {
			return receipt(w.o.unstarted(ctx, w.spec, w.began, err), err)
		}
		files = append(files, b)
	}
	errs := lists.Of(files, (*spool.Batches).Close)
	if w.lost != nil {
		errs = append(errs, fmt.Errorf("rows are missing, nothing was published: %w", w.lost))
	}
	if err := errors.Join(errs...); err != nil {
		return receipt(w.o.unstarted(ctx, w.spec, w.began, err), err)
	}
	o := w.o
	o.Watch = w.spool.Watch(o.Watch)
	return Run(ctx, w.spec, o)
}

// Abort removes all rows that were written. The history gets a cancelled job, or a failed one if Write has failed.
// After Commit it does nothing.
func (w *Writer) Abort() error {
	files, err := w.close()
	if errors.Is(err, ErrWriterClosed) {
		return nil
	}
	w.o.unstarted(context.Background(), w.spec, w.began, cmp.Or(w.lost, context.Canceled))
	return w.spool.Done(errors.Join(append(lists.Of(files, (*spool.Batches).Close), err)...))
}

// close waits for the calls of Write, refuses further ones, and returns the files that were begun.
func (w *Writer) close() (begun []*spool.Batches, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return nil, ErrWriterClosed
	}
	w.closed = true
	for range cap(w.free) {
		if b := <-w.free; b != nil {
			begun = append(begun, b)
		}
	}
	return begun, nil
}
