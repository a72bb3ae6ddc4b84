package write

import (
	"context"
	"testing"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/shuffle/input"
)

// statedSizes is a stream whose second leaf states other sizes than it has. It records the rows of its batches.
type statedSizes struct {
	*stream
	sizes parquet.Sizes
	ends  []int64
}

func (s *statedSizes) Load(ctx context.Context, want input.Want) ([]*input.RowGroup, error) {
	groups, err := s.stream.Load(ctx, want)
	for _, g := range groups {
		g.Leaves = statedLeaves{g.Leaves, s}
	}
	return groups, err
}

type statedLeaves struct {
	input.Leaves
	source *statedSizes
}

func (l statedLeaves) Measure(leaf int, limit int64) (parquet.Sizes, error) {
	if leaf == 1 {
		return l.source.sizes, nil
	}
	return input.Measure(l.Leaves, l.source.sizes.Rows, leaf, limit)
}

func (l statedLeaves) ReadLeaf(leaf int, _ input.LeafReader) (input.LeafReader, error) {
	r, err := l.Leaves.ReadLeaf(leaf, nil)
	if leaf == 1 {
		r = recordingReader{r, l.source}
	}
	return r, err
}

type recordingReader struct {
	input.LeafReader
	source *statedSizes
}

func (r recordingReader) Next(maxRows int) (*vector.Vector, error) {
	ends := r.source.ends
	r.source.ends = append(ends, ends[len(ends)-1]+int64(maxRows))
	return r.LeafReader.Next(maxRows)
}

func TestBatchesEndByTheirBytes(t *testing.T) {
	const rows, megabyte = 10_000, 1 << 20
	plain := func(n int64) parquet.Size { return parquet.Size{Decoded: n, Expanded: n} }
	for name, c := range map[string]struct {
		sizes       parquet.Sizes
		mostBatches int
	}{
		"large values":   {parquet.Sizes{Size: plain(1000 * megabyte)}, 600},
		"repeated texts": {parquet.Sizes{Size: parquet.Size{Decoded: 40_000, Expanded: 100 * megabyte}}, 30},
		"rare large values": {parquet.Sizes{Size: plain(100 * megabyte), Steps: []parquet.Step{
			{Rows: 5000}, {Rows: 5100, Size: plain(100 * megabyte)}, {Rows: rows, Size: plain(100 * megabyte)}}}, 60},
	} {
		c.sizes.Rows = rows
		s := &statedSizes{stream: newStream(t, 1, rows), sizes: c.sizes, ends: []int64{0}}
		conf := streamConfig(t, s.stream)
		conf.Source, conf.MemoryBytes = s, 64*megabyte
		if out, err := Run(t.Context(), conf); err != nil || out.Rows != rows {
			t.Fatalf("%s: %d rows, %v", name, out.Rows, err)
		}
		if n := len(s.ends) - 1; n > c.mostBatches {
			t.Errorf("%s: %d batches, want at most %d", name, n, c.mostBatches)
		}
		for i, end := range s.ends[1:] {
			if size := c.sizes.Between(s.ends[i], end); size.Decoded > batchBytes || size.Expanded > 4*megabyte {
				t.Errorf("%s: the rows from %d to %d take %+v", name, s.ends[i], end, size)
			}
		}
	}
}
