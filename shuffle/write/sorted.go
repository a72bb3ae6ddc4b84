package write

import (
	"context"
	"math"
	"sync"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// sorter sorts the rows of a run by their sort keys within each partition. In shared partitions it sorts them by their
// paths first.
//
// The watermark is a lower bound of the keys of the rows that were not read yet. Rows with keys above it wait for the
// next run. So the rows of a partition are appended in order, from run to run, and input that is nearly sorted needs no
// merge. If most rows of a run would have to wait, all are appended at once: then the pieces of a partition overlap
// and are merged later.
type sorter struct {
	keyer  *order.Keyer // nil in a job that does not sort
	sorts  sync.Pool    // *order.Sorter
	shared bool         // rows can be in shared partitions
	final  bool         // pieces that do not overlap usually become row groups of the output

	// These describe the current run.
	partitions []model.PartitionKey // by id
	slicedRows func(rows int, overlaps bool) int64

	// Waiting rows of earlier runs, in the order of their partitions and keys.
	ids  []uint32
	keys order.Keys
	// lastFinalKey has for each partition the last key that was not above the watermark. No smaller key may follow.
	lastFinalKey [][]byte

	// All rows of a run, beginning with those that have waited.
	all       []uint32   // partition of each row
	allKey    order.Keys // sort key of each row
	sharedKey order.Keys // key of each row in a shared partition; empty for other rows
	order     []uint32   // indices of the rows, grouped by partition
	starts    []uint32   // by partition: where its rows begin in order
}

// byKeys reports whether the rows of a partition are sorted by the keys of the job.
func (s *sorter) byKeys(id int) bool {
	return s.keyer != nil && s.partitions[id].Path != model.BandPath
}

// slicedRows returns the function that limits the pieces of a partition with some rows of a run, so that the tasks
// which write its slices fetch little else. Runs that follow each other in order have narrow ranges of keys anyway.
func (m *mapper) slicedRows(r *run) func(rows int, overlaps bool) int64 {
	cuts, isAlone := layout.CutsByKeys(&m.Conf), m.inRows == 0 && r.watermark == nil
	runRows := r.rows + int64(len(m.sorter.ids))
	return func(rows int, overlaps bool) int64 {
		if !cuts || (!overlaps && !isAlone) {
			return math.MaxInt64
		}
		return layout.SlicedRows(&m.Conf, int64(rows), runRows, r.bytes/int64(len(m.leaves)))
	}
}

// ready reports whether at least half of the rows of a run need not wait. A nil watermark is above all keys.
func (s *sorter) ready(batches []*batch, watermark []byte) bool {
	if s.keyer == nil || watermark == nil {
		return true
	}
	// A growing run is tested again and again, so a sample decides the clear cases.
	const stride, leastSample = 251, 1024
	if ready, rows := s.countReady(batches, watermark, stride); rows >= leastSample && 4*ready < rows {
		return false
	}
	ready, rows := s.countReady(batches, watermark, 1)
	return 2*ready >= rows
}

// countReady counts rows at equal distances, and those of them that are not above the watermark.
func (s *sorter) countReady(batches []*batch, watermark []byte, stride int) (ready, rows int) {
	at := 0
	for _, section := range s.sections(batches) {
		for ; at < section.To; at += stride {
			rows++
			if section.Keys.CompareKey(uint32(at), watermark) <= 0 {
				ready++
			}
		}
		at -= section.To
	}
	return ready, rows
}

// sections returns the sort keys of all rows of a run.
func (s *sorter) sections(batches []*batch) []order.Section {
	all := []order.Section{s.keys.All()}
	for _, b := range batches {
		all = append(all, b.sortKeys.All())
	}
	return all
}

// collect joins the partitions and keys of all rows.
func (s *sorter) collect(crew *parallel.Crew, batches []*batch) error {
	firsts := []int{len(s.ids)}
	for i, b := range batches {
		firsts = append(firsts, firsts[i]+b.rows)
	}
	rows := firsts[len(batches)]
	if cap(s.all) < rows {
		s.all = make([]uint32, rows, rows+rows/16)
	}
	s.all = s.all[:rows]
	copy(s.all, s.ids)
	err := crew.Each(len(batches), func(i int) error {
		copy(s.all[firsts[i]:firsts[i+1]], batches[i].ids)
		return nil
	})
	if err == nil && s.keyer != nil {
		err = s.allKey.Join(crew, s.sections(batches))
	}
	s.sharedKey.Reset()
	if s.shared {
		s.sharedKey.AppendEmpty(len(s.ids))
	}
	for _, b := range batches {
		switch {
		case !s.shared:
		case b.paths == nil:
			s.sharedKey.AppendEmpty(b.rows)
		default:
			s.sharedKey.AppendAll(&b.sharedKeys)
		}
	}
	return err
}

// arrange determines the order of the rows of a run. parts has one element for every partition. Pieces have at most
// pieceRows rows, or mergedRows if they will be merged. done has the number of rows to leave out, which are in files of
// an earlier attempt, for each partition; it is empty if there are no such files, and always in a job that sorts.
func (s *sorter) arrange(ctx context.Context, crew *parallel.Crew, batches []*batch, parts []pages.Order,
	watermark []byte, pieceRows, mergedRows int64, done []int64) (*pages.Sorted, error) {
	early := !s.ready(batches, watermark)
	if err := s.collect(crew, batches); err != nil {
		return nil, err
	}
	if err := s.sortAll(ctx, crew, parts); err != nil {
		return nil, err
	}
	for len(s.lastFinalKey) < len(parts) {
		s.lastFinalKey = append(s.lastFinalKey, nil)
	}
	r := &pages.Sorted{Rows: s.order[:0]} // rows only move towards the beginning
	for id := range parts {
		rows := s.order[s.starts[id]:s.starts[id+1]]
		if len(rows) == 0 {
			continue
		}
		n := len(rows)
		p := &parts[id]
		if p.Shared() {
			appendGroup(r, rows, pages.SortedGroup{ID: uint32(id), Cuts: p.Add(&s.sharedKey, rows, mergedRows), Shared: true})
			continue
		}
		if !s.byKeys(id) {
			if len(done) > 0 {
				left := min(done[id], int64(n))
				done[id] -= left
				rows = rows[left:]
			}
			if len(rows) == 0 {
				continue
			}
			appendGroup(r, rows, pages.SortedGroup{ID: uint32(id), Unsorted: true})
			continue
		}
		if watermark != nil {
			n = s.allKey.UpTo(rows, watermark)
		}
		if lastFinalKey := s.lastFinalKey[id]; lastFinalKey != nil && s.allKey.CompareKey(rows[0], lastFinalKey) < 0 {
			return nil, s.wrongMinimum(rows[0], batches)
		}
		if n > 0 {
			s.lastFinalKey[id] = s.allKey.AppendKey(s.lastFinalKey[id][:0], rows[n-1])
		}
		if early && n < len(rows) {
			n = len(rows)
			p.SetOverlaps()
		}
		r.Wait = append(r.Wait, rows[n:]...)
		if n == 0 {
			continue
		}
		maxRows := pieceRows
		if p.Overlaps() {
			maxRows = mergedRows
		}
		cuts := p.Add(&s.allKey, rows[:n], min(maxRows, s.slicedRows(n, p.Overlaps())))
		if watermark == nil {
			cuts = p.End(cuts, n)
		}
		appendGroup(r, rows[:n], pages.SortedGroup{ID: uint32(id), Cuts: cuts, Final: s.final && !p.Overlaps()})
	}
	s.keep(r.Wait)
	return r, nil
}

// sortAll sorts the rows of every partition by their keys. Threads without a partition help with large ones.
func (s *sorter) sortAll(ctx context.Context, crew *parallel.Crew, parts []pages.Order) (err error) {
	if s.order, s.starts, err = partition.GroupWith(crew, s.all, len(parts), s.order, s.starts); err != nil {
		return err
	}
	bounds := []int{0} // unit of work i sorts the partitions from bounds[i] to bounds[i+1]-1
	begun := s.starts[0]
	for id := range parts {
		if end := s.starts[id+1]; end-begun >= minSortUnitRows || id == len(parts)-1 {
			bounds = append(bounds, id+1)
			begun = end
		}
	}
	return crew.Units(ctx, len(bounds)-1, func(i int) error {
		sort, ok := s.sorts.Get().(*order.Sorter)
		if !ok {
			sort = new(order.Sorter)
		}
		defer s.sorts.Put(sort)
		for id := bounds[i]; id < bounds[i+1]; id++ {
			switch rows := s.order[s.starts[id]:s.starts[id+1]]; {
			case parts[id].Shared():
				sort.SortWith(crew, &s.sharedKey, rows)
			case s.byKeys(id):
				sort.SortWith(crew, &s.allKey, rows)
			}
		}
		return nil
	})
}

// minSortUnitRows is the least number of rows in a unit of work, because each has a fixed cost.
const minSortUnitRows = 8 << 10

// appendGroup appends the rows of a partition.
func appendGroup(r *pages.Sorted, rows []uint32, g pages.SortedGroup) {
	r.Rows = append(r.Rows, rows...)
	g.End = len(r.Rows)
	r.Groups = append(r.Groups, g)
}

// keep stores the rows that wait.
func (s *sorter) keep(rows []uint32) {
	s.keys.Reset()
	s.keys.Take(&s.allKey, rows)
	s.ids = s.ids[:0]
	for _, row := range rows {
		s.ids = append(s.ids, s.all[row])
	}
}

// wrongMinimum returns an error that names the file of a row whose key is below an earlier watermark.
func (s *sorter) wrongMinimum(row uint32, batches []*batch) error {
	at := int(row) - len(s.ids)
	for _, b := range batches {
		if at < b.rows {
			return model.Failf(model.ReasonInput,
				"%s: row group %d: a value in the column to sort by is below the minimum that the footer of the file states: the statistics of the file are wrong, write it again",
				b.group.Path, b.group.Index)
		}
		at -= b.rows
	}
	return model.Failf(model.ReasonInternal, "a row of an earlier run has a sort key below the watermark")
}
