package losers

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/storage/vfs"
)

var matchTask = inspect.Task[matchQuestion, matched]{Name: "match_rows", Run: matchOnExecutor}

// matchQuestion is the question for an item.
type matchQuestion struct {
	venue
	// Proven are the paths of the item that are in Rows.Proven.
	Proven []string `json:"proven,omitempty"`
}

// provenIn returns the paths of some chunks that are in Proven.
func (r *Rows) provenIn(chunks []model.SplitChunk) []string {
	paths := lists.Of(chunks, func(c model.SplitChunk) string { return c.Path })
	return slices.DeleteFunc(paths, func(path string) bool { return !r.Proven[path] })
}

// matched is the answer for an item.
type matched struct {
	Rows []int64 `json:"rows"` // of each unit
	// Lost has a block with a Roaring bitmap for each unit that loses rows. The tag is the unit.
	Lost parcel `json:"lost"`
}

// Matches finds the rows for which stored.Conf.Where is true. Their positions are those without this condition. A row
// group is not read if its statistics exclude all rows. Wrong bounds in a footer must not remove rows, so these go
// unread only if constants prove that all match, or if exact bounds confirm stored.Proven.
func Matches(ctx context.Context, o Options, stored Rows) (*Result, error) {
	o = o.withDefaults()
	m, err := newMatcher(o.FS, stored.Conf, o.MemoryBytes/4/int64(o.Threads))
	if err != nil {
		return nil, err
	}
	asked := o.asks(ctx, weight(stored.Chunks...))
	items, err := itemsOf(ctx, &o, stored, asked)
	if err != nil {
		return nil, err
	}
	s := &store{area: o.Area}
	var v venue
	if asked {
		v = s.venue(ctx, &o)
	}
	units := make([]Unit, allUnits(stored.Chunks))
	local := newTurns(make([]bool, o.Threads))
	var size, removed atomic.Int64
	err = parallel.Each(ctx, o.running(asked), len(items), func(i int) error {
		var answer *matched
		proven := stored.provenIn(items[i].Chunks)
		if asked {
			answer = matchTask.Ask(ctx, stored.Conf, items[i].Split, &matchQuestion{venue: v, Proven: proven})
		}
		return local.take(ctx, func(bool) (err error) {
			own, ok := answer.units(ctx, s)
			if !ok {
				own, err = m.match(ctx, items[i].Chunks, proven)
			}
			copy(units[items[i].first:], own)
			for _, u := range own {
				if u.Lost == nil {
					continue
				}
				removed.Add(int64(u.Lost.GetCardinality()))
				if size.Add(int64(u.Lost.GetSizeInBytes())) > o.LossBytes {
					return tooManyLosers(o.LossBytes)
				}
			}
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	return &Result{Stored: chunksOf(stored.Chunks, units, nil), Counts: model.RowChanges{Removed: removed.Load()}}, nil
}

// units returns false if there is no answer, or its bitmaps cannot be read.
func (m *matched) units(ctx context.Context, s *store) ([]Unit, bool) {
	if m == nil {
		return nil, false
	}
	units := make([]Unit, len(m.Rows))
	for i, n := range m.Rows {
		units[i].Rows = n
	}
	err := s.unpack(ctx, m.Lost, func(unit int, data []byte) error {
		units[unit].Lost = roaring.New()
		return units[unit].Lost.UnmarshalBinary(data)
	})
	return units, err == nil
}

// matcher applies a condition. Several goroutines may use it.
type matcher struct {
	fs          vfs.FS
	conf        *model.JobConf // without the condition
	where       *filter.Filter
	memoryBytes int64
}

func newMatcher(fsys vfs.FS, conf *model.JobConf, memoryBytes int64) (*matcher, error) {
	sc, _, err := parquet.DecodeSchema(conf.InputSchema)
	if err != nil {
		return nil, err
	}
	m := &matcher{fs: fsys, conf: new(*conf), memoryBytes: memoryBytes}
	m.conf.Where = ""
	m.where, err = bind(conf.Where, sc, (*filter.Expr).CastTexts, withPatterns(conf))
	return m, err
}

// match returns the units of an item.
func (m *matcher) match(ctx context.Context, chunks []model.SplitChunk, proven []string) ([]Unit, error) {
	units := make([]Unit, allUnits(chunks))
	r := reader{fs: m.fs, conf: m.conf, memoryBytes: m.memoryBytes, leaves: m.where.Leaves(), fetched: m.where.Leaves()}
	r.skips = func(unit int, f files.Footer) bool {
		trusted := f.ConstantStats
		if slices.Contains(proven, f.Path) {
			trusted = f.ExactStats
		}
		if f.Rows() < maxUnitRows && m.where.TakesAll(lists.Of(m.where.Leaves(), trusted)) {
			units[unit].Lost = roaring.New()
			units[unit].Lost.AddRange(0, uint64(f.Rows()))
			return true
		}
		return !m.where.MayTake(lists.Of(m.where.Leaves(), f.Stats))
	}
	var selected []uint32
	r.visit = func(unit int, position int64, vecs []*vector.Vector) (err error) {
		selected, err = m.where.Select(vecs, vecs[0].Rows, uint32(position), slices.Grow(selected[:0], vecs[0].Rows))
		if err != nil || len(selected) == 0 {
			return err
		}
		if units[unit].Lost == nil {
			units[unit].Lost = roaring.New()
		}
		units[unit].Lost.AddMany(selected)
		return nil
	}
	if err := r.read(ctx, chunks); err != nil {
		return nil, err
	}
	for i := range units {
		units[i].Rows = r.rows[i]
		if units[i].Lost != nil {
			units[i].Lost.RunOptimize()
		}
	}
	return units, nil
}

func matchOnExecutor(ctx context.Context, fsys vfs.FS, conf *model.JobConf, item *model.Split,
	v *matchQuestion) (answer matched, err error) {
	m, err := newMatcher(fsys, conf, v.MemoryBytes/2)
	if err != nil {
		return answer, err
	}
	units, err := m.match(ctx, item.Chunks, v.Proven)
	out := v.store(fsys).pack(ctx, v.InlineBytes)
	for i, u := range units {
		answer.Rows = append(answer.Rows, u.Rows)
		if u.Lost != nil && err == nil {
			var data []byte
			data, err = u.Lost.ToBytes()
			out.add(i, data)
		}
	}
	lost, closing := out.finish()
	answer.Lost = lost
	return answer, cmp.Or(err, closing)
}
