package losers

import (
	"context"
	"sync"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
)

// Resolve decides all keys.
func (s *Search) Resolve(ctx context.Context) (*Result, error) {
	s.closed = true
	l := s.ledger
	for side, rows := range s.rows {
		for i, n := range rows {
			l.units[side][i].rows = n
		}
	}
	var t tally
	if sum(s.rows[builds]) > 0 {
		var err error
		if t, err = s.resolveInPasses(ctx); err != nil {
			return nil, err
		}
	}
	s.scatters = nil
	r, err := s.result(l, t)
	if err == nil && t.Ties > 0 && s.hashesRows() {
		r.FirstTied, err = s.describeKey(ctx, t.FirstTie)
	}
	if err == nil {
		err = s.tryOtherOrders(ctx, r)
	}
	return r, err
}

// bucketBytes returns the size of the records of each bucket.
func (s *Search) bucketBytes() []int64 {
	sizes := make([]int64, s.hashing.buckets())
	runs := s.allRuns()
	for bucket := range sizes {
		for _, w := range s.scatters {
			sizes[bucket] += w.bytes(slotOf(bucket, builds)) + w.bytes(slotOf(bucket, probes))
		}
		for i := range runs {
			sizes[bucket] += runs[i].start(slotOf(bucket+1, builds)) - runs[i].start(slotOf(bucket, builds))
		}
	}
	return sizes
}

// spillAll moves all records to runs, and releases their memory.
func (s *Search) spillAll(ctx context.Context) error {
	return parallel.Each(ctx, s.o.Threads, len(s.scatters), func(i int) error {
		err := s.scatters[i].spill(ctx, 0)
		s.scatters[i].free = nil
		return err
	})
}

// resolvePass reports the verdicts of all buckets. The error is errNoRoom if records were dropped.
func (s *Search) resolvePass(ctx context.Context) (all tally, err error) {
	l := s.ledger
	var v venue
	inMemory := len(s.allRuns()) == 0
	if bytes := sum(s.bucketBytes()); s.o.asks(ctx, bytes) && (!inMemory || s.store.fits(2*bytes)) {
		v = s.store.venue(ctx, &s.o)
	}
	asked := v.Dir != ""
	if asked || !inMemory {
		if err := s.spillAll(ctx); err != nil {
			return all, err
		}
	}
	if s.store.full.Load() {
		return all, errNoRoom
	}
	runs, sizes := s.allRuns(), s.bucketBytes()
	threads, memory := s.o.Threads, s.o.MemoryBytes/4/int64(s.o.Threads)
	limit := min(loadBytesOf(memory), sum(sizes)/int64(itemsPerThread*threads))
	if asked { // a portion without an answer needs the memory of an inspection here, too
		threads, memory = min(threads, int(s.o.MemoryBytes/v.MemoryBytes)), v.MemoryBytes
		limit = loadBytesOf(memory)
	}
	resolvers := make([]*resolver, threads)
	for i := range resolvers {
		resolvers[i] = newResolver(s.store, s.rule, s.hashing, memory, l.report)
		resolvers[i].held, resolvers[i].times = s.scatters, s.times
		resolvers[i].table.ranking = s.first.ranking()
	}
	local, unpacking := newTurns(resolvers), newTurns(make([]bool, s.o.Threads))
	portions := portionsOf(sizes, limit)
	quota := s.store.quotas(sum(sizes))
	var mu sync.Mutex // guards all
	err = parallel.Each(ctx, s.o.running(asked), len(portions), func(i int) error {
		p := portions[i].in(runs)
		var answer *resolved
		if asked && len(p.Spans) > 0 {
			params := resolveParams{Venue: v, Hashing: s.hashing, Rule: s.rule, Portion: p, Times: s.times,
				Ranking: s.first.ranking()}
			params.Venue.Quota = quota(p.bytes())
			answer = resolveTask.Ask(ctx, s.first.conf, model.Split{Bytes: p.bytes()}, &params)
		}
		unpack := func(bool) error { return unpackVerdicts(ctx, s.store, answer.Verdicts, l.report) }
		var err error
		if answer == nil || unpacking.take(ctx, unpack) != nil { // an error that is not the executor's occurs again
			answer = new(resolved)
			err = local.take(ctx, func(r *resolver) (err error) {
				answer.Tally, err = r.resolve(ctx, p)
				return err
			})
		}
		mu.Lock()
		defer mu.Unlock()
		all.add(answer.Tally)
		return err
	})
	return all, err
}

// result compares the rows that were read, the tally and the verdicts, which were counted independently.
func (s *Search) result(l *ledger, t tally) (*Result, error) {
	var chunks [numSides][]Chunk
	var lost [numSides]int64
	for side := range numSides {
		units, won, n := l.finish(side)
		chunks[side], lost[side] = chunksOf(s.chunks[side], units, won), n
	}
	rows := sum(s.rows[builds])
	if t.Built != rows || t.LostProbes != lost[probes] ||
		(s.rule != Listed && t.Alone+t.Replacing+lost[builds] != rows) {
		return nil, model.Failf(model.ReasonInternal, "the search for equal keys has read %d rows and marked %v, but "+
			"counted %+v", rows, lost, t)
	}
	switch s.rule {
	case Listed:
		return &Result{Stored: chunks[probes], Counts: model.RowChanges{Removed: lost[probes]}, Unmatched: t.Alone}, nil
	case StoredOnly:
		return &Result{Stored: chunks[builds], Counts: model.RowChanges{Removed: lost[builds], Ties: t.Ties},
			Versions: s.versions}, nil
	default:
		return &Result{New: chunks[builds], Stored: chunks[probes], Counts: model.RowChanges{Inserted: t.Alone,
			Replaced: t.Replacing, Superseded: lost[builds] - t.Deleting - t.Unmatched,
			Removed: lost[probes] - t.Replacing, Deleted: t.Deleting, Unmatched: t.Unmatched},
			Overruled: t.Overruled, Missed: s.describeMissed(t.Missed), Versions: s.versions, Tied: t.Ties}, nil
	}
}
