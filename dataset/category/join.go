package category

import (
	"math"
	"slices"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/ordering"
)

// maxUnorderedBytes limits a dictionary without an order that every chunk repeats. With more values, each chunk has
// only those that it uses, because a job can write thousands of small files.
const maxUnorderedBytes = 64 << 10

// Unknown is Dictionary.Count if the values are too many, or have not been read.
const Unknown = math.MaxInt

// Join collects the values that a job writes to a leaf. The zero value has none.
type Join struct {
	values    ordering.Set
	unknown   bool
	unordered bool // some file has categories without an order
}

// Add adds the categories and the other values of a file.
func (j *Join) Add(s *Stored) {
	j.unordered = j.unordered || (s.IsCategory && !s.Ordered)
	j.unknown = j.unknown || s.TooMany
	if j.unknown {
		return
	}
	for _, d := range s.Dictionaries {
		if s.Ordered {
			j.values.AddList(d)
			continue
		}
		for _, v := range d {
			j.values.Add(v)
		}
	}
	for _, v := range s.Others {
		j.values.Add(v)
	}
	j.unknown = plainBytes(&j.values) > MaxBytes
}

// AddValue adds the value of a row.
func (j *Join) AddValue(v []byte) {
	if !j.unknown && !j.values.Has(v) {
		j.values.Add(string(v))
		j.unknown = plainBytes(&j.values) > MaxBytes
	}
}

// AddJoin adds the values of another join, without their order.
func (j *Join) AddJoin(other *Join) {
	j.Add(&Stored{Others: other.values.Values(), TooMany: other.unknown})
}

// AddUnknown adds any number of values.
func (j *Join) AddUnknown() { j.unknown = true }

// IsUnknown reports whether further values make no difference.
func (j *Join) IsUnknown() bool { return j.unknown }

func (j *Join) count() int {
	if j.unknown {
		return Unknown
	}
	return len(j.values.Values())
}

// Dictionary describes the dictionaries that a job writes to a leaf.
type Dictionary struct {
	// Values are the entries of each of them; none if each has the values of its own chunk.
	Values []string
	// Count is the largest number of entries, or Unknown.
	Count   int
	Ordered bool
	// Differs states that not all chunks of the dataset have the same dictionary afterwards.
	Differs bool
}

// Bytes returns the size of Values as MaxBytes counts it.
func (d *Dictionary) Bytes() int {
	return lists.Sum(d.Values, func(v string) int { return len(v) + 4 })
}

// Decide returns the dictionary for the values. ordered states that the output should have an order. kept are some
// files with categories that stay in the dataset. Values takes at most room bytes. j cannot be used afterwards.
func (j *Join) Decide(ordered bool, kept []*Stored, room int) Dictionary {
	own := Dictionary{Count: j.count(), Differs: true}
	if j.unknown {
		return own
	}
	values := j.values.Values()
	if ordered {
		for _, s := range kept {
			j.Add(s)
		}
		order, determined := j.values.Order()
		d := Dictionary{Values: order, Count: len(order), Ordered: true}
		if determined && !j.unknown && !j.unordered && d.Bytes() <= room {
			return d
		}
	}
	d := Dictionary{Values: values, Count: own.Count, Differs: len(kept) > 0}
	if common, ok := commonDictionary(kept); ok && containsAll(common, values) {
		d = Dictionary{Values: common, Count: len(common)}
	}
	if d.Bytes() > min(room, maxUnorderedBytes) {
		return own
	}
	return d
}

// commonDictionary returns the dictionary with which all pages of some files are coded.
func commonDictionary(files []*Stored) (values []string, ok bool) {
	first := slices.IndexFunc(files, func(s *Stored) bool { return len(s.Dictionaries) > 0 })
	if first < 0 {
		return nil, false
	}
	values = files[first].Dictionaries[0]
	return values, !slices.ContainsFunc(files, func(s *Stored) bool { return s.Uncoded || !s.Is(values) })
}

func containsAll(all, some []string) bool {
	var j Join
	j.Add(&Stored{Others: all})
	before := j.count()
	j.Add(&Stored{Others: some})
	return j.count() == before
}

// Overflows reports whether readers cannot read the dictionaries with the index that a file states.
func (d *Dictionary) Overflows(c *filemeta.Category) bool { return c.Limit > 0 && d.Count > c.Limit }

// Reorders reports whether readers find a wrong order if they read the dictionaries together with a file.
func (d *Dictionary) Reorders(s *Stored) bool {
	return s.Ordered && s.Enum == nil && (!d.Ordered || !s.Is(d.Values))
}
