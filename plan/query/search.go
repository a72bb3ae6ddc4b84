package query

import (
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
)

// search collects the columns that a plan compares. Each column of each table is a part of its own. Parts become one
// class if the query compares them, so that a key can consist of classes.
type search struct {
	columns []baseColumn // the part i is columns[i]
	parent  []int        // of each part, in a forest of classes
	sets    [][]int      // parts that one operator compares
}

// baseColumn is a column of a table.
type baseColumn struct {
	table  string
	column int
}

// part returns the part for a column.
func (s *search) part(table string, column int) int {
	c := baseColumn{table, column}
	if i := slices.Index(s.columns, c); i >= 0 {
		return i
	}
	s.columns, s.parent = append(s.columns, c), append(s.parent, len(s.parent))
	return len(s.columns) - 1
}

// find returns the part that represents the class of a part.
func (s *search) find(part int) int {
	if part < 0 || part >= len(s.parent) {
		return part
	}
	for s.parent[part] != part {
		part = s.parent[part]
	}
	return part
}

// equal records that two columns with these tags are compared.
func (s *search) equal(a, b []tag) {
	for _, x := range a {
		for _, y := range b {
			if x.part < firstCTEPart && y.part < firstCTEPart {
				s.parent[s.find(x.part)] = s.find(y.part)
			}
		}
	}
}

// compared records that an operator compares rows by these columns.
func (s *search) compared(columns []column) {
	var set []int
	for _, c := range columns {
		for _, t := range c.tags {
			if t.part < firstCTEPart && t.joinSide == 0 {
				set = append(set, t.part)
			}
		}
	}
	if len(set) > 0 {
		s.sets = append(s.sets, set)
	}
}

// joined records that a join compares these columns.
func (s *search) joined(in []rows, pairs []pair) {
	var compared []column
	for _, e := range pairs {
		l, r := in[0].columns[e.left], in[1].columns[e.right]
		s.equal(l.tags, r.tags)
		compared = append(compared, l)
	}
	s.compared(compared)
}

// class returns the columns of a class by table.
func (s *search) class(rep int) map[string][]int {
	out := map[string][]int{}
	for i, c := range s.columns {
		if s.find(i) == rep {
			out[c.table] = append(out[c.table], c.column)
		}
	}
	return out
}

// maxKeys limits the number of keys that are tried.
const maxKeys = 200

// keys returns sets of classes that could be a key, those with more classes first: what an operator compares, what
// several operators have in common, and single classes.
func (s *search) keys() [][]int {
	var keys [][]int
	add := func(key []int) {
		slices.Sort(key)
		key = slices.Compact(key)
		if len(key) > 0 && len(keys) < maxKeys &&
			!slices.ContainsFunc(keys, func(k []int) bool { return slices.Equal(k, key) }) {
			keys = append(keys, key)
		}
	}
	for _, set := range s.sets {
		add(lists.Of(set, s.find))
	}
	for i := 0; i < len(keys); i++ {
		for _, other := range keys[:i] {
			add(slices.DeleteFunc(slices.Clone(keys[i]), func(c int) bool { return !slices.Contains(other, c) }))
		}
	}
	for _, key := range slices.Clone(keys) {
		for _, class := range key {
			add([]int{class})
		}
	}
	slices.SortStableFunc(keys, func(a, b []int) int { return len(b) - len(a) })
	return keys
}
