package losers

import (
	"context"
	"errors"
)

// tally counts the outcome of some buckets.
type tally struct {
	// Built is the number of the records that build. That of a pass includes the rows that have lost during its scans.
	Built int64 `json:"built"`
	// Alone and Replacing are those of them that win, without and with a stored row of their key.
	Alone     int64 `json:"alone"`
	Replacing int64 `json:"replacing"`
	// Deleting and Unmatched take the place of Replacing and Alone for deletes.
	Deleting  int64 `json:"deleting,omitempty"`
	Unmatched int64 `json:"unmatched,omitempty"`
	// LostProbes is the number of the other records that lose.
	LostProbes int64 `json:"lost_probes"`
	Ties       int64 `json:"ties"`
	// FirstTie is the least winner among the keys of Ties.
	FirstTie rowID `json:"first_tie,omitempty"`

	Overruled Overruled `json:"overruled,omitzero"`
	Missed    missed    `json:"missed,omitzero"`
}

func (t *tally) add(o tally) {
	t.Built += o.Built
	t.Alone += o.Alone
	t.Replacing += o.Replacing
	t.Deleting += o.Deleting
	t.Unmatched += o.Unmatched
	t.LostProbes += o.LostProbes
	t.addTies(o.Ties, o.FirstTie)
	t.Overruled.add(o.Overruled)
	t.Missed.add(o.Missed)
}

// pages visits the records of one side of a bucket. It can be called again.
type pages func(side, visitor) error

// share is a part of a bucket: the keys whose hash has a value in some bits above its lower half.
type share struct {
	bits  int
	value uint64
}

const (
	// maxShareBits ends the division of keys whose hashes are equal.
	maxShareBits = 20
	// verdictBatch is the number of verdicts that are passed on together.
	verdictBatch = 4 << 10
)

var errTableFull = errors.New("the table is full")

// judge decides the rows of buckets. One goroutine at a time uses it.
type judge struct {
	rule       Rule
	hashing    hashing
	tableBytes int64
	times      *chunkTimes // nil if no row can be overruled
	// report receives verdicts: the rows that lose, and with the position maxUnitRows the units of rows that have won. It
	// can receive a verdict several times.
	report func([]rowID) error

	table    table
	share    share
	tally    tally // of the share
	verdicts []rowID
	winners  [1 << 10]rowID // a cache of the units that were reported
}

// decide returns the tally of a share of a bucket. If its keys do not fit, it decides each half of them. The verdicts
// of the first try remain true: a row that has lost against one row cannot be the best.
func (j *judge) decide(ctx context.Context, bucket pages, s share) (all tally, err error) {
	if ctx.Err() != nil {
		return all, context.Cause(ctx)
	}
	j.table.reset()
	j.share, j.tally = s, tally{}
	err = bucket(builds, j.build)
	if errors.Is(err, errTableFull) {
		for half := range uint64(2) {
			t, err := j.decide(ctx, bucket, share{bits: s.bits + 1, value: s.value | half<<s.bits})
			if err != nil {
				return all, err
			}
			all.add(t)
		}
		return all, nil
	}
	if err == nil && j.times != nil && j.tally.Built > int64(len(j.table.entries)) {
		err = bucket(builds, j.countOverruled)
	}
	if err == nil && len(j.table.entries) > 0 {
		err = bucket(probes, j.probe)
	}
	for i := range j.table.entries {
		e := &j.table.entries[i]
		switch mark, stored := e.state.mark(), e.state&isStored != 0; {
		case e.id.side() != builds:
		case mark != noDelete && stored:
			j.tally.Deleting++
			j.lose(e.id)
		case mark != noDelete:
			j.tally.Unmatched++
			j.lose(e.id)
			if mark == partialDelete && e.state&hasRow == 0 {
				j.tally.Missed.add(missed{Rows: 1, Unit: e.id.unit()})
			}
		case stored:
			j.tally.Replacing++
		default:
			j.tally.Alone++
		}
		if e.state&isTied != 0 && e.id.side() == builds {
			j.tally.addTies(1, e.id)
		}
	}
	return j.tally, err
}

func (s share) has(hash uint64) bool { return hash>>32&(1<<s.bits-1) == s.value }

func (j *judge) build(_ int, page []byte) error {
	for len(page) > 0 {
		id, s, key, version, size := nextRecord(page)
		page = page[size:]
		hash := j.hashing.of(key)
		if !j.share.has(hash) {
			continue
		}
		j.tally.Built++
		if s&hasWon != 0 {
			j.win(id)
		}
		switch e, cell := j.table.find(hash, key); {
		case e == nil && j.table.bytes() > j.tableBytes && j.share.bits < maxShareBits:
			return errTableFull
		case e == nil:
			j.table.insert(cell, hash, id, s, key, version)
		case j.rule != Listed:
			j.contest(e, id, s, version)
		}
	}
	return j.flush(verdictBatch)
}

func (j *judge) probe(_ int, page []byte) error {
	for len(page) > 0 {
		id, s, key, version, size := nextRecord(page)
		page = page[size:]
		e, _ := j.table.find(j.hashing.of(key), key)
		if e == nil {
			continue
		}
		e.state |= isStored
		switch {
		case j.rule == Newest:
			j.contest(e, id, s, version)
		case j.rule == Listed:
			j.lose(id)
		case e.id.side() == builds:
			j.lose(e.id)
			e.id = id
			j.win(id)
		default:
			j.win(id)
		}
	}
	return j.flush(verdictBatch)
}

func (j *judge) contest(e *entry, id rowID, s state, version []byte) {
	j.lose(j.table.contest(e, id, s, version))
	j.win(e.id)
}

func (j *judge) lose(id rowID) {
	j.verdicts = append(j.verdicts, id)
	if id.side() == probes {
		j.tally.LostProbes++
	}
}

func (j *judge) win(id rowID) {
	id |= maxUnitRows
	if known := &j.winners[(2*id.unit()+int(id.side()))%len(j.winners)]; *known != id {
		*known = id
		j.verdicts = append(j.verdicts, id)
	}
}

// flush reports the verdicts if there are at least n.
func (j *judge) flush(n int) error {
	if len(j.verdicts) < n {
		return nil
	}
	err := j.report(j.verdicts)
	j.verdicts = j.verdicts[:0]
	return err
}
