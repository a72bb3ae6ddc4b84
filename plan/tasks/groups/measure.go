package groups

import (
	"bytes"
	"context"
	"math"
	"slices"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/measure"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// A sample has the input bytes of sampleGroups row groups of the output, within the other limits.
const (
	sampleGroups   = 2
	maxSampleBytes = 32 << 20
	maxSampleFiles = 1024
)

// measurer completes the chunks of the partitions that may be divided.
type measurer struct {
	Options
	fs     vfs.FS
	conf   *model.JobConf
	large  []partition
	byPath map[[2]string]*layout.File // Files, by Path and RelPath; nil until one is needed
}

// askEach has executors read each chunk, and reports whether all have an answer. The coordinator does not read the
// others: a shuffle needs no answers.
func askEach[T any](ctx context.Context, m *measurer, kind inspect.Kind[T], set func(*chunk, T)) bool {
	chunks := slices.Concat(m.large...)
	items := lists.Of(chunks, func(c *chunk) model.Split { return inspect.Item(c.SplitChunk) })
	for i, answer := range kind.Ask(inspect.Require(ctx), m.conf, items) {
		if answer == nil {
			return false
		}
		set(chunks[i], *answer)
	}
	return true
}

// countRows subtracts the deleted rows.
func (m *measurer) countRows(ctx context.Context) bool {
	return askEach(ctx, m, measure.Rows, func(c *chunk, counts []int64) {
		c.rows = lists.Sum(counts, func(n int64) int64 { return n })
	})
}

// findSpans orders the chunks of each partition by their keys. Statistics do not suffice for that: they omit NaN, and
// describe single columns.
func (m *measurer) findSpans(ctx context.Context) bool {
	ok := askEach(ctx, m, measure.Keys, func(c *chunk, s order.Span) { c.span = s })
	for _, p := range m.large {
		slices.SortStableFunc(p, func(a, b *chunk) int { return bytes.Compare(a.span.Min, b.span.Min) })
	}
	return ok
}

// estimateSizes sets the sizes of the chunks in the output. A section shrinks like its sample or that of the next one,
// whichever shrinks more, because an estimate that is too low does no harm.
func (m *measurer) estimateSizes(ctx context.Context) {
	var sections []partition
	var isLast []bool // of its partition
	for _, p := range m.large {
		from := 0
		for _, to := range layout.EvenRuns(lists.Of(p, inputBytes), layout.SliceBytes(m.conf.TargetFileBytes)) {
			sections, isLast = append(sections, p[from:to]), append(isLast, to == len(p))
			from = to
		}
	}
	ratios := m.ratios(ctx, sections, min(sampleGroups*m.conf.RowGroupBytes, m.conf.TargetFileBytes, maxSampleBytes))
	for i, s := range sections {
		ratio := ratios[i]
		if !isLast[i] {
			ratio = min(ratio, ratios[i+1])
		}
		if !m.conf.Partitioning.InPlace() {
			ratio = min(ratio, 1) // a merge may copy pages that are smaller than its own
		}
		for _, c := range s {
			c.size = int64(ratio * float64(c.Bytes) * float64(c.rows) / float64(c.Rows))
		}
	}
}

// ratios returns the factor by which the size of the first bytes of each section changes. It is 0 if they cannot be
// read: the task then reports the file, and the section is not divided.
func (m *measurer) ratios(ctx context.Context, sections []partition, sampleBytes int64) []float64 {
	items, rowBytes := make([]model.Split, len(sections)), make([]float64, len(sections))
	for i, s := range sections {
		items[i], rowBytes[i] = sampleOf(s, sampleBytes)
	}
	ratios, answers := make([]float64, len(items)), measure.RowBytes.Ask(ctx, m.conf, items)
	threads := max(m.Readers/max(len(items), 1), 1)
	_ = parallel.Each(ctx, max(m.Readers, 1), len(items), func(i int) error { // the caller checks ctx
		if answers[i] != nil {
			ratios[i] = *answers[i] / rowBytes[i]
		} else if own, err := measure.RowBytesOn(ctx, threads, m.fs, m.conf, &items[i]); err == nil {
			ratios[i] = own / rowBytes[i]
		}
		return nil
	})
	return ratios
}

// sampleOf returns the rows in the first bytes of a section, and their mean size in the input.
func sampleOf(p partition, want int64) (item model.Split, rowBytes float64) {
	for _, c := range p[:min(len(p), maxSampleFiles)] {
		if item.Bytes >= want {
			break
		}
		item.Chunks = append(item.Chunks, c.SplitChunk)
		share := min(float64(want-item.Bytes)/float64(max(c.Bytes, 1)), 1)
		item.Rows += int64(math.Ceil(share * float64(c.Rows)))
		item.Bytes = min(item.Bytes+max(c.Bytes, 1), want)
	}
	rowBytes = float64(item.Bytes) / float64(item.Rows)
	item.Rows = min(item.Rows, model.MaxRowGroupRows)
	return item, rowBytes
}
