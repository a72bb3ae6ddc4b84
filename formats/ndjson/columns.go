package ndjson

import (
	"errors"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textcolumn"
)

// direct converts regular objects block by block and column by column. All others are read one by one, as Next does.
type direct struct {
	block
	columns []*textcolumn.Column // for each column of the schema; nil: the column's builder converts the values
	leaves  []int                // the first leaf of each column
	single  []*arrow.Schema      // the schema of each column alone
	slots   []int                // the number of slots of each leaf before the block
}

// prepare returns false if the objects cannot be read block by block.
func (r *Reader) prepare(to record.Columns) bool {
	if r.objects != nil || r.set.limits.BatchBytes < textcolumn.BlockBytes || len(to.Fields) != len(to.Leaves) {
		return false
	}
	d := &direct{slots: make([]int, len(to.Leaves)), leaves: make([]int, len(r.root.fields)+len(r.cells))}
	for leaf, field := range slices.Backward(to.Fields) {
		d.leaves[field] = leaf
	}
	trees := make([]*nested, len(r.root.fields))
	for i, n := range r.root.fields {
		var c *textcolumn.Column
		if n.append != nil && n.shape != rawJSON && !n.rescue {
			c = textcolumn.New(n.Type, to.Leaves[d.leaves[i]].Leaf, &n.formats)
		}
		if n.copied && !n.rescue {
			c = textcolumn.New(arrow.BinaryTypes.String, to.Leaves[d.leaves[i]].Leaf, &n.formats)
		}
		if n.append == nil && !n.unread && !n.rescue {
			trees[i] = newNested(n, to.Leaves, d.leaves[i], 0, 0)
		}
		if trees[i] != nil {
			d.nested, d.nestedLeaves = trees, append(d.nestedLeaves, trees[i].leaves...)
		}
		n.unparsed = (c == nil || n.copied) && !n.unread
		if c != nil {
			c.Nullable, c.Uncoded = n.Nullable, to.Uncoded
		}
		d.columns = append(d.columns, c)
		d.single = append(d.single, arrow.NewSchema([]arrow.Field{n.Field}, nil))
	}
	d.cells, d.cellsOf = r.cells, make([]int, len(r.root.fields))
	for i, c := range r.cells {
		d.cellsOf[c.of] = i
		column := textcolumn.New(arrow.BinaryTypes.String, to.Leaves[d.leaves[len(d.columns)]].Leaf, &c.formats)
		column.Nullable, column.Uncoded = true, to.Uncoded
		d.columns = append(d.columns, column)
	}
	d.scan.maxNesting = r.maxNesting
	d.scan.nan = r.nan
	d.ignoreExtra = r.set.IgnoreExtra
	r.direct = d
	return true
}

// NextColumns implements record.ColumnReader.
func (r *Reader) NextColumns(to record.Columns) (more, supported bool) {
	if r.direct == nil && !r.prepare(to) {
		return false, false
	}
	return r.Append(to, func(_, rows int) (int, int64, error) { return r.regular(to, rows) }), true
}

// regular appends a block of objects, at most rows. size is 0 if the next line has to be read alone.
func (r *Reader) regular(to record.Columns, rows int) (n int, size int64, err error) {
	d := r.direct
	for i, v := range to.Leaves {
		d.slots[i] = v.NumLevels()
	}
	return d.Append(&textcolumn.Source{
		Records: r, Charset: r.set.charset, LineEnd: '\n',
		Cut:     func(b []byte, owned, rows int) { d.cut(r.root, b, owned, rows, r.set.limits.RecordBytes) },
		Convert: func() int { return r.convert(to) },
		Undo: func() {
			for i, v := range to.Leaves {
				textcolumn.Undo(v, d.slots[i])
			}
		},
	}, to.Leaves, rows)
}

// errIrregular ends the conversion of a block with a value that does not fit.
var errIrregular = errors.New("the value does not fit")

// convert appends the values of the block. It returns the number of objects; if it is less than that of the block, a
// value of the next object does not fit.
func (r *Reader) convert(to record.Columns) int {
	d := r.direct
	for i, n := range r.root.fields {
		fit := d.Rows
		switch {
		case n.unread:
		case d.columns[i] != nil:
			fit = d.columns[i].Append(to.Leaves[d.leaves[i]], &d.Fields, i)
		case len(d.nested) > 0 && d.nested[i] != nil:
			for _, s := range d.nested[i].leaves {
				fit = min(fit, s.appendTo(to.Leaves[s.leaf], &d.block))
			}
		default:
			fit = r.build(to, i)
		}
		if fit < d.Rows {
			return fit
		}
	}
	for i, c := range d.cells {
		if c.unread {
			continue
		}
		column := len(r.root.fields) + i
		if fit := d.columns[column].Append(to.Leaves[d.leaves[column]], &d.json, i); fit < d.Rows {
			return fit
		}
	}
	return d.Rows
}

// build converts a field of all objects of the block with the builder of its column. The result is that of convert.
func (r *Reader) build(to record.Columns, field int) int {
	d := r.direct
	n := r.root.fields[field]
	bad := r.bad
	r.bad = func(*record.BadRecord, []byte) error { return errIrregular }
	defer func() { r.bad = bad }()
	fit := 0
	for ; fit < d.Rows; fit++ {
		f := d.List[fit*d.Width+field]
		if f.Null() { // the object lacks the field
			if !n.Nullable {
				break
			}
			n.build.AppendNull()
			continue
		}
		r.b = d.Bytes(f)
		r.i = 0
		r.cost = 0
		r.path = append(r.path[:0], step{node: n, index: -1})
		if r.value(n) != nil {
			n.repair()
			break
		}
	}
	a := n.build.NewArray()
	defer a.Release()
	if fit < d.Rows {
		return fit
	}
	rec := array.NewRecordBatch(d.single[field], []arrow.Array{a}, int64(a.Len()))
	defer rec.Release()
	if to.Column(rec, field) != nil {
		return 0
	}
	return fit
}

var _ record.ColumnReader = (*Reader)(nil)
