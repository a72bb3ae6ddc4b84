// Package ordering joins ordered lists of values into the order that they determine together.
package ordering

import "slices"

// Set has different values, and what lists have stated about their order. The zero value is empty.
type Set struct {
	values []string
	index  map[string]int
	next   [][]int // by value: those that directly follow it in some list
	bytes  int
}

// Add adds a value whose place in the order is not known.
func (s *Set) Add(value string) { s.number(value) }

// AddList adds values in ascending order.
func (s *Set) AddList(values []string) {
	last := -1
	for _, v := range values {
		i := s.number(v)
		if last >= 0 && last != i && !slices.Contains(s.next[last], i) {
			s.next[last] = append(s.next[last], i)
		}
		last = i
	}
}

func (s *Set) number(value string) int {
	i, known := s.index[value]
	if known {
		return i
	}
	if s.index == nil {
		s.index = map[string]int{}
	}
	s.index[value] = len(s.values)
	s.values, s.next = append(s.values, value), append(s.next, nil)
	s.bytes += len(value)
	return len(s.values) - 1
}

// Has reports whether a value was added.
func (s *Set) Has(value []byte) bool {
	_, known := s.index[string(value)]
	return known
}

// Values returns the values in the order in which they were first added. The caller must not change them.
func (s *Set) Values() []string { return slices.Clip(s.values) }

// Bytes returns the sum of the lengths of the values.
func (s *Set) Bytes() int { return s.bytes }

// Order returns all values in the only order that agrees with every list. ok is false if lists contradict each other,
// or leave open which of two values is the first.
func (s *Set) Order() (order []string, ok bool) {
	before := make([]int, len(s.values)) // the number of direct predecessors that are not in order yet
	for _, next := range s.next {
		for _, i := range next {
			before[i]++
		}
	}
	var ready []int
	for i, n := range before {
		if n == 0 {
			ready = append(ready, i)
		}
	}
	for len(ready) == 1 {
		first := ready[0]
		order, ready = append(order, s.values[first]), ready[:0]
		for _, i := range s.next[first] {
			before[i]--
			if before[i] == 0 {
				ready = append(ready, i)
			}
		}
	}
	if len(order) < len(s.values) {
		return nil, false
	}
	return order, true
}
