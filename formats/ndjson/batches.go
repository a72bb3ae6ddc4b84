package ndjson

import (
	"context"
	"runtime"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/parallel"
)

// sampleBatchBytes is the size of the records that one goroutine adds to a sample.
const sampleBatchBytes = 128 << 10

// sampleBatches add records to a sample on several goroutines. Their columns are merged in the order of the file.
type sampleBatches struct {
	open    *sampleBatch
	started []*sampleBatch
}

type sampleBatch struct {
	inference
	text []byte
	ends []int
	done parallel.Group
}

// threadsOfEach returns the number of goroutines for the sample of each of some files.
func threadsOfEach(files int) int { return runtime.GOMAXPROCS(0) / max(files, 1) }

// fileInBatches samples a file. It repeats that on one goroutine if the schema could depend on their number.
func (in *inference) fileInBatches(ctx context.Context, src record.Source) error {
	empty := *in
	if err := in.file(ctx, src); err != nil || in.threads < 2 || !in.table.DependsOnDivision() {
		return err
	}
	*in = empty
	in.threads = 1
	return in.file(ctx, src)
}

// addLater is add, but the record may be added as late as by mergeBatches.
func (in *inference) addLater(text []byte, s *source) error {
	// The line of a mistake is needed only while there is no column.
	if in.threads < 2 || in.bytes < sampleBatchBytes/16 || in.table.Empty() {
		return in.add(text, s)
	}
	if in.open == nil {
		b := &sampleBatch{text: make([]byte, 0, sampleBatchBytes+sampleBatchBytes/16)}
		b.scanner = scanner{maxNesting: in.maxNesting, nan: in.nan}
		b.set, b.earlier = in.set, in.earlier
		b.options.Renames = in.options.Renames
		b.table = textinfer.Table{Limit: in.table.Limit}
		in.open = b
	}
	b := in.open
	b.text = append(b.text, text...)
	b.ends = append(b.ends, len(b.text))
	if len(b.text) < sampleBatchBytes {
		return nil
	}
	return in.mergeBatches(in.threads)
}

// mergeBatches starts the open batch, and merges the oldest batches until a number of them is left.
func (in *inference) mergeBatches(left int) (err error) {
	if b := in.open; b != nil {
		b.done.Go(b.addAll)
		in.open, in.started = nil, append(in.started, b)
	}
	for len(in.started) > left {
		b := in.started[0]
		in.started[0], in.started = nil, in.started[1:]
		if failed := b.done.Wait(); err == nil {
			err = failed
		}
		if err == nil {
			err = in.table.Merge(&b.table)
		}
		in.earlier.dates = in.earlier.dates || b.earlier.dates
		in.earlier.timestamps = in.earlier.timestamps || b.earlier.timestamps
	}
	return err
}

func (b *sampleBatch) addAll() error {
	from := 0
	for _, to := range b.ends {
		if err := b.add(b.text[from:to], nil); err != nil {
			return err
		}
		from = to
	}
	return nil
}
