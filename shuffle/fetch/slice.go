package fetch

import (
	"errors"
	"io"
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/store"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// rowRange is a range of rows of one partition in one map output, numbered over all its segments.
type rowRange struct{ from, to int64 }

// picker selects the pieces of a range in the segments of one map output, which it gets in order.
type picker struct {
	rg   model.ReduceRange
	task model.TaskID // of the map output
	rows *rowRange    // for a slice: the pieces whose first row is in this range
	seen int64        // rows of the sliced partition in earlier segments
}

func (p *picker) from(r *store.Reader) []store.Entry {
	all := r.Select(p.rg)
	if p.rg.ByKeys() {
		keys := p.rg.KeysOf(p.task)
		return slices.DeleteFunc(slices.Clone(all),
			func(e store.Entry) bool { return e.Span != nil && !keys.Touches(e.Span.Min, e.Span.Max) })
	}
	if p.rows == nil {
		return all
	}
	own := 0 // the shared partition comes before the partition itself
	for own < len(all) && all[own].Key != *p.rg.Only {
		own++
	}
	from, to := len(all), len(all)
	for i := own; i < len(all); i++ {
		if p.seen >= p.rows.from {
			from = min(from, i)
		}
		if p.seen >= p.rows.to {
			to = min(to, i)
		}
		p.seen += all[i].Rows
	}
	from = min(from, to)
	if own == 0 {
		return all[from:to]
	}
	return append(slices.Clone(all[:own]), all[from:to]...)
}

// count records the size of one partition in a source. It returns no pieces.
func (m *merged) count(fsys vfs.FS, key model.PartitionKey, src requested) error {
	sum := sourceTotals{source: src.index}
	for _, seg := range src.Segments {
		r, err := store.OpenRange(fsys, seg, model.ReduceRange{Only: &key})
		if err != nil {
			return err
		}
		for _, e := range r.Partition(key) {
			sum.add(e.Rows, e.Length)
		}
		if err := r.Close(); err != nil {
			return err
		}
	}
	m.totals = append(m.totals, sum)
	return nil
}

// choose counts the rows of a partition that is read alone. For a slice it determines which rows of each source belong
// to it: the rows of the partition are numbered through all map outputs in order, and divided evenly, each time at the
// nearest cut that every attempt of the map task makes. So all tasks that read slices get the same result, also if
// outputs were lost and written again in between.
func (s *stream) choose() error {
	rg := s.want.rg
	if rg.Only == nil || rg.ByKeys() {
		return nil
	}
	if err := s.begin(true); err != nil {
		return err
	}
	if _, err := s.merge(s.ctx); !errors.Is(err, io.EOF) {
		return err
	}
	total := int64(0)
	for _, t := range s.got {
		total += t.rows
	}
	s.rows = total
	if rg.Slices < 2 {
		return nil
	}
	s.rows = 0
	from, to := total*int64(rg.Slice)/int64(rg.Slices), total*int64(rg.Slice+1)/int64(rg.Slices)
	for i, t := range s.got {
		rows := &rowRange{from: nearestCut(from, t.rows, s.o.PieceRows), to: nearestCut(to, t.rows, s.o.PieceRows)}
		s.sources[i].rows = rows
		s.rows += rows.to - rows.from
		from, to = from-t.rows, to-t.rows
	}
	return nil
}

// nearestCut rounds the number of a row to a multiple of pieceRows, or to the end of n rows. Without pieceRows, all n
// rows belong to the slice that contains the first one.
func nearestCut(row, n, pieceRows int64) int64 {
	row = min(max(row, 0), n)
	switch {
	case row == 0 || row == n:
		return row
	case pieceRows < 1:
		return n
	}
	return min((row+pieceRows/2)/pieceRows*pieceRows, n)
}
