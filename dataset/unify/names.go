package unify

import (
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"
)

// Spelling is a column whose names in two files differ in case only.
type Spelling struct {
	Taken, Other string // dotted paths; the merged schema has Taken
}

// twins matches the fields of two groups. In lists and maps they are matched by position. Elsewhere they are matched by
// name: first exactly, then regardless of case if only one field is possible.
type twins struct {
	a, b    *schema.GroupNode
	byPlace bool
	exact   bool // names that differ in case do not match
	// foldA and foldB are the fields without an exact counterpart, by name in lower case. They are created when they
	// are first needed.
	foldA, foldB map[string][]int
}

// ofA returns the field of b that matches field i of a, or nil.
func (t *twins) ofA(i int) schema.Node {
	if k := t.match(t.a, t.b, i, true); k >= 0 {
		return t.b.Field(k)
	}
	return nil
}

// ofB returns the field of a that matches field i of b, or nil.
func (t *twins) ofB(i int) schema.Node {
	if k := t.match(t.b, t.a, i, false); k >= 0 {
		return t.a.Field(k)
	}
	return nil
}

func (t *twins) match(from, in *schema.GroupNode, i int, isA bool) int {
	if t.byPlace {
		if i < in.NumFields() {
			return i
		}
		return -1
	}
	name := from.Field(i).Name()
	if k := in.FieldIndexByName(name); k >= 0 || t.exact {
		return k
	}
	if t.foldA == nil {
		t.foldA, t.foldB = folded(t.a, t.b), folded(t.b, t.a)
	}
	mine, other := t.foldA, t.foldB
	if !isA {
		mine, other = other, mine
	}
	key := strings.ToLower(name)
	if len(mine[key]) != 1 || len(other[key]) != 1 {
		return -1
	}
	return other[key][0]
}

// folded returns the fields of g whose exact name other does not have, by name in lower case.
func folded(g, other *schema.GroupNode) map[string][]int {
	out := map[string][]int{}
	for i := range g.NumFields() {
		if name := g.Field(i).Name(); other.FieldIndexByName(name) < 0 {
			key := strings.ToLower(name)
			out[key] = append(out[key], i)
		}
	}
	return out
}

// SameButCase returns the first two fields of a group, at any depth, whose names differ in case only.
func SameButCase(g *schema.GroupNode, prefix string) (a, b string, found bool) {
	seen := make(map[string]string, g.NumFields())
	for i := range g.NumFields() {
		n := g.Field(i)
		key := strings.ToLower(n.Name())
		if first, ok := seen[key]; ok {
			return prefix + first, prefix + n.Name(), true
		}
		seen[key] = n.Name()
		if inner, ok := n.(*schema.GroupNode); ok {
			if a, b, found := SameButCase(inner, prefix+n.Name()+"."); found {
				return a, b, true
			}
		}
	}
	return "", "", false
}

// Distinct returns the columns of a schema whose names differ from that of another one in case only.
func Distinct(sc *schema.Schema) (names []string) {
	root, count := sc.Root(), map[string]int{}
	for i := range root.NumFields() {
		count[strings.ToLower(root.Field(i).Name())]++
	}
	for i := range root.NumFields() {
		if name := root.Field(i).Name(); count[strings.ToLower(name)] > 1 {
			names = append(names, name)
		}
	}
	return names
}

// Respelled returns a schema whose columns and fields have the spellings of their twins in another one. Its leaves stay.
func Respelled(sc, like *schema.Schema) (*schema.Schema, error) {
	fields, changed, err := respelled(sc.Root(), like.Root(), false)
	if err != nil || !changed {
		return sc, err
	}
	return newSchema(sc, fields)
}

func respelled(own, like *schema.GroupNode, byPlace bool) (fields schema.FieldList, changed bool, err error) {
	pairs := &twins{a: own, b: like, byPlace: byPlace}
	for i := range own.NumFields() {
		n, twin := own.Field(i), pairs.ofA(i)
		name := n.Name()
		if twin != nil && !byPlace && twin.Name() != name {
			name, changed = twin.Name(), true
		}
		g, group := n.(*schema.GroupNode)
		if other, groupToo := twin.(*schema.GroupNode); group && groupToo {
			inside, _ := inCollection(g, other)
			inner, innerChanged, err := respelled(g, other, matched(g, other, inside))
			if err != nil {
				return nil, false, err
			}
			changed = changed || innerChanged
			n, err = copyGroup(g, name, g.RepetitionType(), inner)
			if err != nil {
				return nil, false, err
			}
		} else if n, err = Rename(n, name); err != nil {
			return nil, false, err
		}
		fields = append(fields, n)
	}
	return fields, changed, nil
}
