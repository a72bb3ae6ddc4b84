package avro

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/internal/decimal"
	"github.com/sluice-engine/sluice/model"
)

// kind is what the decoder does for a node.
type kind uint8

const (
	kindRecord     kind = iota // decodes all children
	kindUnion                  // reads the number of a child, and decodes that
	kindItems                  // an array or a map: decodes all children for each item
	kindAbsent                 // reads nothing, and appends a slot without a value to its leaves
	kindBoolean                // the other kinds append a value to one leaf
	kindNumber                 // an int or a long, in the width of the leaf
	kindRaw                    // size bytes unchanged, for a leaf of that width
	kindWidened                // a float as a double
	kindBytes                  // bytes or fixed
	kindString                 // UTF-8
	kindEnum                   // the symbol with a number
	kindDecimal                // bytes or fixed as a number of the leaf's width
	kindEmptyGroup             // a record without fields
)

// node describes how a value is decoded.
type node struct {
	kind kind
	// def is the definition level of the slots that the node itself appends: of a value, of a null, or of an empty list.
	def      uint8
	rep      uint8 // the repetition level of the second and later items
	repeated bool  // the leaf has repetition levels
	// leaf is the first leaf below the node, and end the one after the last.
	leaf, end int
	children  []*node
	size      int64 // of a value; -1 if its length precedes it
	min, max  int64 // of numbers, and of decimals of up to 8 bytes
	// least and greatest are the bounds of longer decimals.
	least, greatest []byte
	// outside describes a value that is not within the bounds.
	outside   string
	symbols   [][]byte
	itemBytes uint64 // memory of an item in the vectors, without the bytes of its strings
	path      string
}

// Items can take far more memory in vectors than in the file: a null is one byte or none, and a slot in all its leaves.
const (
	// itemsFactor limits that memory for one record, as a multiple of the largest record.
	itemsFactor = 16
	// maxItemBytes keeps the slots and bytes of a batch within the limits of a vector.
	maxItemBytes = 1 << 30
)

// decoder appends the values of records to vectors.
type decoder struct {
	cursor
	leaves       []*vector.Vector
	column       string // where err occurred
	itemBytes    uint64 // of the present record
	maxItemBytes uint64
}

// refusal is the error of a value that is encoded correctly, and that its column cannot store.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

// explain returns the error with advice.
func (d *decoder) explain() error {
	if errors.As(d.err, new(refusal)) {
		return d.err
	}
	return damage{d.err}
}

func (d *decoder) setLeaves(to []*vector.Vector) {
	d.leaves = to
	for _, v := range to {
		v.Values.Begin()
	}
}

// value decodes one value. rep is the repetition level of its first slot in each leaf.
func (d *decoder) value(n *node, rep uint8) {
	if n.kind == kindUnion {
		branch := d.long()
		if uint64(branch) >= uint64(len(n.children)) {
			d.fail(fmt.Errorf("a union of %d types has the branch %d", len(n.children), branch))
			d.blame(n)
			return
		}
		n = n.children[branch] // never a union
	}
	switch n.kind {
	case kindRecord:
		for _, c := range n.children {
			d.value(c, rep)
		}
	case kindItems:
		d.items(n, rep)
	case kindAbsent:
		d.absent(n, rep)
	default:
		v := d.leaves[n.leaf]
		v.Def = append(v.Def, n.def)
		if n.repeated {
			v.Rep = append(v.Rep, rep)
		}
		d.leaf(n, &v.Values)
	}
	if d.err != nil {
		d.blame(n)
	}
}

// blame records the innermost node in which the first error occurred.
func (d *decoder) blame(n *node) {
	if d.column == "" {
		d.column = n.path
	}
}

func (d *decoder) items(n *node, rep uint8) {
	count := d.count()
	if count == 0 {
		d.absent(n, rep)
	}
	for ; count > 0; count = d.count() {
		if count > (d.maxItemBytes-d.itemBytes)/n.itemBytes {
			d.fail(refusal{fmt.Errorf(
				"it is damaged, or its %d items take more than %d bytes of memory: raise --max-record-size",
				count, d.maxItemBytes)})
			return
		}
		d.itemBytes += count * n.itemBytes
		for ; count > 0 && d.err == nil; count-- {
			for _, c := range n.children {
				d.value(c, rep)
			}
			rep = n.rep
		}
	}
}

func (d *decoder) absent(n *node, rep uint8) {
	for _, v := range d.leaves[n.leaf:n.end] {
		v.Def = append(v.Def, n.def)
		if v.Leaf.MaxRepetitionLevel() > 0 {
			v.Rep = append(v.Rep, rep)
		}
		v.Values.AppendNone()
	}
}

// emptyGroup is the text of a record without fields, for which Parquet has no type. JSON objects without fields have
// the same text.
var emptyGroup = []byte("{}")

// leaf appends one value.
func (d *decoder) leaf(n *node, to *vector.Values) {
	switch n.kind {
	case kindNumber:
		d.number(n, to, d.long())
	case kindString:
		b := d.take(d.long())
		if !utf8.Valid(b) {
			d.fail(model.Errorf("the string %q is not UTF-8", model.Value(record.Shorten(b))))
		}
		to.Append(b)
	case kindRaw:
		to.Data = append(to.Data, d.take(n.size)...)
	case kindBoolean:
		b := d.take(1)
		if len(b) == 1 && b[0] > 1 {
			d.fail(fmt.Errorf("a boolean has the value %d", b[0]))
		}
		to.Data = append(to.Data, b...)
	case kindEnum:
		i := d.long()
		if uint64(i) >= uint64(len(n.symbols)) {
			d.fail(fmt.Errorf("an enum of %d symbols has the number %d", len(n.symbols), i))
			return
		}
		to.Append(n.symbols[i])
	case kindBytes:
		to.Append(d.sized(n))
	case kindDecimal:
		d.decimal(n, to, d.sized(n))
	case kindWidened:
		if b := d.take(4); d.err == nil {
			wide := float64(math.Float32frombits(binary.LittleEndian.Uint32(b)))
			to.Data = binary.LittleEndian.AppendUint64(to.Data, math.Float64bits(wide))
		}
	case kindEmptyGroup:
		to.Append(emptyGroup)
	}
}

// sized reads a value of the type bytes or fixed.
func (d *decoder) sized(n *node) []byte {
	if n.size < 0 {
		return d.take(d.long())
	}
	return d.take(n.size)
}

func (d *decoder) number(n *node, to *vector.Values, v int64) {
	if v < n.min || v > n.max {
		d.fail(refusal{model.Errorf("%s %s", model.Value(fmt.Sprint("the number ", v)), n.outside)})
	}
	if to.Width == 4 {
		to.Data = binary.LittleEndian.AppendUint32(to.Data, uint32(v))
		return
	}
	to.Data = binary.LittleEndian.AppendUint64(to.Data, uint64(v))
}

// decimal appends a big-endian number in two's complement.
func (d *decoder) decimal(n *node, to *vector.Values, b []byte) {
	b = decimal.Shortest(b)
	if len(b) > to.Width {
		d.fail(refusal{fmt.Errorf("a number %s", n.outside)})
		return
	}
	if n.greatest == nil {
		d.number(n, to, decimal.Int64(b))
		return
	}
	at := len(to.Data)
	to.Data = decimal.AppendFixed(to.Data, b, to.Width)
	negative := to.Data[at] >= 0x80
	above := !negative && bytes.Compare(to.Data[at:], n.greatest) > 0
	below := negative && bytes.Compare(to.Data[at:], n.least) < 0
	if above || below {
		d.fail(refusal{fmt.Errorf("a number %s", n.outside)})
	}
}
