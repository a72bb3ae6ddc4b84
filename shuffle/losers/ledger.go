package losers

import (
	"math/bits"
	"slices"
	"sync"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/sluice-engine/sluice/model"
)

// ledger records the rows that lose. Its methods report and reportBits may be called concurrently.
type ledger struct {
	limit int64

	mu    sync.Mutex // guards the following fields
	units [numSides][]losses
	bytes int64
}

// losses are the lost positions of a unit. They arrive in no order, in which a Roaring bitmap is slow to change. So
// they are a list at first, and plain bits as soon as the list could become larger than these.
type losses struct {
	rows int64
	list []uint32
	bits []uint64
	won  bool
}

func tooManyLosers(limit int64) error {
	return model.Failf(model.ReasonUser, "the positions of the rows that the job leaves out need more than %s of memory: "+
		"divide the job, or give a larger --memory-limit (on a cluster, to the coordinators)", model.Size(limit))
}

func (l *ledger) report(verdicts []rowID) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range verdicts {
		u, at := &l.units[id.side()][id.unit()], id.position()
		switch {
		case at == maxUnitRows:
			u.won = true
		case u.bits != nil:
			u.bits[at/64] |= 1 << (at % 64)
		default:
			l.bytes -= u.bytes()
			u.add(at)
			l.bytes += u.bytes()
		}
	}
	return l.check()
}

// reportBits records losses of a unit that builds. It does not keep the words.
func (l *ledger) reportBits(unit int, rows int64, words []uint64) error {
	lost := 0
	for _, word := range words {
		lost += bits.OnesCount64(word)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	u := &l.units[builds][unit]
	l.bytes -= u.bytes()
	if u.rows = rows; u.bits == nil && int64(len(u.list)+lost) > rows/64 {
		u.useBits()
	}
	for i, word := range words {
		if u.bits != nil && word != 0 {
			u.bits[i] |= word
			continue
		}
		for ; word != 0; word &= word - 1 {
			u.add(uint32(64*i + bits.TrailingZeros64(word)))
		}
	}
	l.bytes += u.bytes()
	return l.check()
}

func (l *ledger) check() error {
	if l.bytes > l.limit {
		return tooManyLosers(l.limit)
	}
	return nil
}

func (u *losses) bytes() int64 { return 4*int64(cap(u.list)) + 8*int64(len(u.bits)) }

// add adds a position to the list.
func (u *losses) add(at uint32) {
	u.list = append(u.list, at)
	if int64(len(u.list)) > u.rows/64 {
		u.useBits()
	}
}

// useBits replaces the list.
func (u *losses) useBits() {
	u.bits = make([]uint64, (u.rows+63)/64)
	for _, at := range u.list {
		u.bits[at/64] |= 1 << (at % 64)
	}
	u.list = nil
}

// finish returns the units of a side, whether each has a row that has won, and the number of lost rows.
func (l *ledger) finish(s side) (units []Unit, won []bool, lost int64) {
	for i := range l.units[s] {
		u := &l.units[s][i]
		unit := Unit{Rows: u.rows}
		if u.bits != nil {
			unit.Lost = roaring.FromDense(u.bits, true)
		} else if u.list != nil {
			slices.Sort(u.list)
			unit.Lost = roaring.BitmapOf(u.list...)
		}
		if unit.Lost != nil {
			unit.Lost.RunOptimize()
			lost += int64(unit.Lost.GetCardinality())
		}
		u.list, u.bits = nil, nil
		units, won = append(units, unit), append(won, u.won)
	}
	return units, won, lost
}
