package partition

import (
	"math/bits"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/permutation"
)

// Shuffled gives every row of a directory a place in a random order, and divides the places into buckets of equal size,
// to one row. Several goroutines may use it.
type Shuffled struct {
	rule    *model.Partitioning
	order   *permutation.Order
	rows    uint64
	buckets uint64
	// Of the rule's buckets, it uses the first parts of each of its partitions. These begin with the number first.
	first, parts uint32
}

// NewShuffled returns the order and the buckets of one of the Directories of a partitioning of the kind shuffled, or of
// all rows if it has none.
func NewShuffled(p *model.Partitioning, directory int) *Shuffled {
	d := model.ShuffledDirectory{Rows: p.Rows, Files: p.N, Parts: p.Parts}
	if len(p.Directories) > 0 {
		d = p.Directories[directory]
	}
	rows, parts := uint64(max(d.Rows, 1)), max(min(d.Parts, p.Parts), 1)
	return &Shuffled{rule: p, order: permutation.New(rows, permutation.Seed(p.Seed.Number(), uint64(directory))),
		rows: rows, buckets: uint64(d.Files * parts), first: uint32(d.First), parts: uint32(parts)}
}

// Buckets sets the bucket of each row of a batch, all of whose rows belong to the directory.
func (s *Shuffled) Buckets(src Source, out []uint32) error {
	first := uint64(src.Number)
	if src.Number < 0 || (len(out) > 0 && first+src.distance(len(out)-1) >= s.rows) {
		return ChangedRows(s.rule)
	}
	var numbers [permutation.Batch]uint64
	for from := 0; from < len(out); from += len(numbers) {
		batch := numbers[:min(len(numbers), len(out)-from)]
		for i := range batch {
			batch[i] = first + src.distance(from+i)
		}
		s.order.Places(batch)
		for i, place := range batch {
			out[from+i] = s.ofRule(s.bucket(place))
		}
	}
	return nil
}

// ofRule converts the number of a bucket among those of the directory to its number in the partitioning.
func (s *Shuffled) ofRule(bucket uint32) uint32 {
	stride := uint32(max(s.rule.Parts, 1))
	if s.parts == stride {
		return s.first*stride + bucket
	}
	return (s.first+bucket/s.parts)*stride + bucket%s.parts
}

// ofDirectory is the inverse of ofRule.
func (s *Shuffled) ofDirectory(bucket uint32) uint32 {
	stride := uint32(max(s.rule.Parts, 1))
	return (bucket/stride-s.first)*s.parts + bucket%stride
}

// bucket returns the bucket of a place in the directory: the last one that begins at the place or before it.
func (s *Shuffled) bucket(place uint64) uint32 {
	high, low := bits.Mul64(place+1, s.buckets)
	low, borrow := bits.Sub64(low, 1, 0)
	b, _ := bits.Div64(high-borrow, low, s.rows)
	return uint32(b)
}

// start returns the first place of a bucket.
func (s *Shuffled) start(bucket uint32) uint64 {
	high, low := bits.Mul64(s.rows, uint64(bucket))
	p, _ := bits.Div64(high, low, s.buckets)
	return p
}

// Rows is the number of rows of a bucket that the directory uses.
func (s *Shuffled) Rows(bucket uint32) int64 {
	own := s.ofDirectory(bucket)
	return int64(s.start(own+1) - s.start(own))
}

// Arrange appends the order in which the rows of a bucket are written: indices of its rows, which are given in the
// order of the input. Their number must be that of Rows.
func (s *Shuffled) Arrange(bucket uint32, rows int, out []uint32) ([]uint32, error) {
	first := s.start(s.ofDirectory(bucket))
	if int64(rows) != s.Rows(bucket) {
		return nil, ChangedRows(s.rule)
	}
	var numbers order.Keys // of the rows at the places of the bucket
	places := make([]uint32, rows)
	batch := make([]uint64, permutation.Batch)
	for from := 0; from < rows; from += len(batch) {
		batch = batch[:min(len(batch), rows-from)]
		for i := range batch {
			places[from+i], batch[i] = uint32(from+i), first+uint64(from+i)
		}
		s.order.Numbers(batch)
		for _, number := range batch {
			numbers.AppendNumber(number)
		}
	}
	var sorter order.Sorter
	sorter.Sort(&numbers, places)
	at := len(out)
	out = append(out, make([]uint32, rows)...)
	for row, place := range places {
		out[at+int(place)] = uint32(row)
	}
	return out, nil
}

// ChangedRows returns the error for an input whose rows are not those that the plan has counted.
func ChangedRows(p *model.Partitioning) error {
	return model.Failf(model.ReasonInput,
		"the input does not have the %d rows that were counted when the job was planned: a file has changed; run the job again",
		p.Rows)
}
