package variant

import (
	"bytes"
	"errors"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

var errLevels = errors.New("its shredded columns do not fit together")

// Assembler joins the leaves of a variant column into whole values, which use the stored metadata. It must not be used
// concurrently, or after an error.
type Assembler struct {
	root     *part
	metadata int // a leaf
	def      int // the definition level from which a variant exists

	leaves []*vector.Vector
	next   []int // by leaf: its next slot

	dictionary
	out, scratch []byte
	stack        []member // of the objects and arrays that are not finished
}

// NewAssembler returns the assembler of a node for which parquet.IsVariant is true.
func NewAssembler(n schema.Node) (*Assembler, error) {
	l := layout{root: n}
	root, err := l.part(n)
	if err != nil {
		return nil, err
	}
	return &Assembler{root: root, metadata: l.metadata, def: levelsOf(n).def, next: make([]int, l.numLeaves)}, nil
}

// Each calls visit for each variant in some rows of the leaves, with its levels. The value is nil if the variant or a
// group around it is null. It is valid during the call.
func (a *Assembler) Each(leaves []*vector.Vector, visit func(rep, def int, value []byte) error) error {
	a.leaves = leaves
	defer func() { a.leaves = nil }()
	clear(a.next)
	for range leaves[a.metadata].NumLevels() {
		l := a.peek(a.metadata)
		var value []byte
		if l.def < a.def {
			a.skip(0, len(leaves))
		} else {
			metadata, _ := a.take(a.metadata)
			if err := a.load(metadata); err != nil {
				return err
			}
			a.out = a.out[:0]
			if err := a.appendOrNull(a.root); err != nil {
				return err
			}
			value = a.out
		}
		if err := visit(l.rep, min(l.def, a.def), value); err != nil {
			return err
		}
	}
	for i, v := range leaves {
		if a.next[i] != v.NumLevels() {
			return errLevels
		}
	}
	return nil
}

// peek returns the levels of the next slot of a leaf; zeros after the last one.
func (a *Assembler) peek(leaf int) (l levels) {
	v, i := a.leaves[leaf], a.next[leaf]
	if i < len(v.Def) {
		l.def = int(v.Def[i])
	}
	if i < len(v.Rep) {
		l.rep = int(v.Rep[i])
	}
	return l
}

// take returns the next value of a leaf, and false for null.
func (a *Assembler) take(leaf int) ([]byte, bool) {
	v, i := a.leaves[leaf], a.next[leaf]
	a.next[leaf]++
	if i >= v.NumLevels() {
		return nil, false
	}
	return v.Value(i)
}

// skip passes over a null or an empty list, which has one slot in each of its leaves.
func (a *Assembler) skip(from, to int) {
	for i := from; i < to; i++ {
		a.next[i]++
	}
}

// appendOrNull appends a value that cannot be left out.
func (a *Assembler) appendOrNull(p *part) error {
	start := len(a.out)
	err := a.append(p)
	if len(a.out) == start {
		a.out = append(a.out, typeNull)
	}
	return err
}

// append appends the next value of a part to out, or nothing if it is missing.
func (a *Assembler) append(p *part) error {
	var encoded []byte
	if p.value >= 0 {
		encoded, _ = a.take(p.value)
	}
	switch {
	case p.from == p.to || a.peek(p.from).def < p.def:
		a.skip(p.from, p.to)
		a.out = append(a.out, encoded...)
		return nil
	case p.fields != nil:
		return a.appendObject(p, encoded)
	case len(encoded) > 0:
		return errLevels
	case p.element != nil:
		return a.appendArray(p)
	}
	v, ok := a.take(p.from)
	if !ok {
		return errLevels
	}
	a.out = p.scalar(a.out, v)
	return nil
}

func (a *Assembler) appendArray(p *part) error {
	start, first := len(a.out), len(a.stack)
	more := a.peek(p.from).def > p.def
	if !more {
		a.skip(p.from, p.to)
	}
	for ; more; more = a.peek(p.from).rep == p.rep {
		from := len(a.out)
		if err := a.appendOrNull(p.element); err != nil {
			return err
		}
		a.stack = append(a.stack, member{from: from, to: len(a.out)})
	}
	a.finish(basicArray, start, a.stack[first:])
	a.stack = a.stack[:first]
	return nil
}

// appendObject joins the shredded fields with the object that has the other ones. In a damaged file, that object also
// has keys whose columns are null.
func (a *Assembler) appendObject(p *part, others []byte) error {
	start, first := len(a.out), len(a.stack)
	for _, field := range p.fields {
		from := len(a.out)
		if err := a.append(field); err != nil {
			return err
		}
		if len(a.out) == from {
			continue
		}
		if err := a.findKey(field); err != nil {
			return err
		}
		a.stack = append(a.stack, member{id: field.id, from: from, to: len(a.out)})
	}
	if len(others) > 0 {
		v, err := parse(others)
		if err != nil || v.basic != basicObject {
			return errMalformed
		}
		shredded := len(a.stack)
		if a.stack, err = v.members(a.stack, &a.dictionary); err != nil {
			return err
		}
		for i := shredded; i < len(a.stack); i++ {
			a.stack[i].from += len(a.out)
			a.stack[i].to += len(a.out)
		}
		a.out = append(a.out, v.data...)
	}
	a.finish(basicObject, start, a.sort(a.stack[first:]))
	a.stack = a.stack[:first]
	return nil
}

// finish replaces the members at the end of out, which begin at start, by their object or array.
func (a *Assembler) finish(basic, start int, members []member) {
	a.scratch = appendContainer(a.scratch[:0], basic, members, a.out)
	a.out = append(a.out[:start], a.scratch...)
}

// findKey sets the id of a field. The format requires that the metadata also have the shredded keys.
func (a *Assembler) findKey(field *part) error {
	if field.version == a.version {
		return nil
	}
	field.version = a.version
	field.id = slices.IndexFunc(a.keys, func(key []byte) bool { return bytes.Equal(key, field.key) })
	if field.id < 0 { // releases up to 0.6.0 merged the columns of keys that differ only in case
		field.id = slices.IndexFunc(a.keys, func(key []byte) bool { return bytes.EqualFold(key, field.key) })
	}
	if field.id < 0 {
		return model.Errorf("its metadata lack the key %q", model.Value(field.key))
	}
	return nil
}
