package losers

import (
	"cmp"
	"context"
	"encoding/binary"
	"slices"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

var resolveTask = inspect.Task[resolveParams, resolved]{Name: "resolve_keys", Run: resolveOnExecutor}

const (
	// loadShare divides the memory of a thread: one share is for the records of a portion, and one for the table.
	loadShare = 3
	// maxLoadBytes is large enough for efficient reads.
	maxLoadBytes = 24 << 20
	// sharedReads is the number of runs in a shared area that are read at the same time.
	sharedReads = 8
)

// portion is consecutive buckets, so that it needs one read of each run. A portion of several buckets fits into memory.
type portion struct {
	From  int    `json:"from"`
	To    int    `json:"to"` // the bucket after the last one
	Spans []span `json:"spans"`
}

// span is the part of a run that belongs to a portion.
type span struct {
	File string `json:"file"`
	// Offsets are those of the beginning, of the side probes of the first bucket, and of the end.
	Offsets [3]int64 `json:"offsets"`
}

func (s span) bytes() int64 { return s.Offsets[2] - s.Offsets[0] }

func (p *portion) bytes() int64 { return lists.Sum(p.Spans, span.bytes) }

// portionsOf divides buckets with some sizes into portions of at most limit bytes, or of one bucket. They have no
// spans.
func portionsOf(sizes []int64, limit int64) (all []portion) {
	size := int64(0)
	for bucket, n := range sizes {
		size += n
		if size > limit || bucket == 0 {
			all, size = append(all, portion{From: bucket}), n
		}
		all[len(all)-1].To = bucket + 1
	}
	return all
}

// in returns the portion with its spans in some runs.
func (p portion) in(runs []run) *portion {
	for i := range runs {
		r := &runs[i]
		s := span{File: r.Parcel.File, Offsets: [3]int64{r.start(slotOf(p.From, builds)), r.start(slotOf(p.From, probes)),
			r.start(slotOf(p.To, builds))}}
		if s.bytes() > 0 {
			p.Spans = append(p.Spans, s)
		}
	}
	return &p
}

// resolver decides the buckets of portions. One goroutine at a time uses it.
type resolver struct {
	judge
	store     *store
	held      []*scatter // with the records that are in no run
	loadBytes int64
	reads     int
	loaded    []byte
}

func loadBytesOf(memoryBytes int64) int64 { return min(memoryBytes/loadShare, maxLoadBytes) }

func newResolver(s *store, rule Rule, h hashing, memoryBytes int64, report func([]rowID) error) *resolver {
	return &resolver{store: s, loadBytes: loadBytesOf(memoryBytes), reads: 1,
		judge: judge{rule: rule, hashing: h, tableBytes: min(memoryBytes/loadShare, maxTableBytes), report: report}}
}

// resolve reports the verdicts of a portion.
func (r *resolver) resolve(ctx context.Context, p *portion) (all tally, err error) {
	stored := func(slot int, visit visitor) error { // of a bucket that is too large to be loaded
		which := slot - slotOf(p.From, builds)
		for _, s := range p.Spans {
			if err := r.store.stream(ctx, s.File, s.Offsets[which], s.Offsets[which+1], visit); err != nil {
				return err
			}
		}
		return nil
	}
	if p.To-p.From > 1 || p.bytes() <= r.loadBytes {
		if stored, err = r.load(ctx, p); err != nil {
			return all, err
		}
	}
	for bucket := p.From; bucket < p.To; bucket++ {
		t, err := r.decide(ctx, func(s side, visit visitor) error {
			for _, w := range r.held {
				if err := w.each(slotOf(bucket, s), visit); err != nil {
					return err
				}
			}
			return stored(slotOf(bucket, s), visit)
		}, share{})
		if err != nil {
			return all, err
		}
		all.add(t)
	}
	return all, r.flush(1)
}

// load reads the spans of a portion, and returns a function that visits the pages of a slot.
func (r *resolver) load(ctx context.Context, p *portion) (func(int, visitor) error, error) {
	r.loaded = slices.Grow(r.loaded[:0], int(p.bytes()))[:p.bytes()]
	parts, rest := make([][]byte, len(p.Spans)), r.loaded
	for i, s := range p.Spans {
		parts[i], rest = rest[:s.bytes()], rest[s.bytes():]
	}
	err := parallel.Each(ctx, r.reads, len(parts), func(i int) error {
		return r.store.load(ctx, p.Spans[i].File, p.Spans[i].Offsets[0], parts[i])
	})
	first := slotOf(p.From, builds)
	bySlot := make([][][]byte, slotOf(p.To, builds)-first)
	for i := 0; i < len(parts) && err == nil; i++ {
		err = splitBlocks(p.Spans[i].File, parts[i], func(slot int, page []byte) error {
			bySlot[slot-first] = append(bySlot[slot-first], page)
			return nil
		})
	}
	return func(slot int, visit visitor) error {
		for _, page := range bySlot[slot-first] {
			if err := visit(slot, page); err != nil {
				return err
			}
		}
		return nil
	}, err
}

// resolveParams describe the portion of an inspection.
type resolveParams struct {
	Venue   venue    `json:"venue"`
	Hashing hashing  `json:"hashing"`
	Rule    Rule     `json:"rule"`
	Portion *portion `json:"portion"`

	Times   *chunkTimes `json:"times,omitempty"`
	Ranking ranking     `json:"ranking"`
}

// resolved is the answer for a portion.
type resolved struct {
	Tally tally `json:"tally"`
	// Verdicts has blocks with the differences between consecutive verdicts, as varints.
	Verdicts parcel `json:"verdicts"`
}

func resolveOnExecutor(ctx context.Context, fsys vfs.FS, _ *model.JobConf, _ *model.Split,
	p *resolveParams) (resolved, error) {
	s := p.Venue.store(fsys)
	out := s.pack(ctx, p.Venue.InlineBytes)
	var block []byte
	r := newResolver(s, p.Rule, p.Hashing, p.Venue.MemoryBytes, func(verdicts []rowID) error {
		block = block[:0]
		last := rowID(0)
		for _, id := range verdicts {
			block, last = binary.AppendVarint(block, int64(id-last)), id
		}
		out.add(0, block)
		return out.err
	})
	r.reads, r.times = sharedReads, p.Times
	r.table.ranking = p.Ranking
	t, err := r.resolve(ctx, p.Portion)
	verdicts, closing := out.finish()
	return resolved{Tally: t, Verdicts: verdicts}, cmp.Or(err, closing)
}

// unpackVerdicts reports the verdicts of an executor.
func unpackVerdicts(ctx context.Context, s *store, p parcel, report func([]rowID) error) error {
	var verdicts []rowID
	return s.unpack(ctx, p, func(_ int, block []byte) error {
		verdicts = verdicts[:0]
		for last := rowID(0); len(block) > 0; {
			difference, n := binary.Varint(block)
			if n <= 0 {
				return unreadable(p.File, errDamaged)
			}
			last, block = last+rowID(difference), block[n:]
			verdicts = append(verdicts, last)
		}
		return report(verdicts)
	})
}
