package ndjson

import (
	"slices"

	"github.com/sluice-engine/sluice/formats/text/textcolumn"
	"github.com/sluice-engine/sluice/model"
)

// A schema can have two columns for one field: its value, and at the end its JSON, for a model.CopiedColumn. The JSON
// is null wherever a policy for bad records makes the value null.

// cells is the column with the JSON of another one.
type cells struct {
	*node
	of int // the position of the other column
}

// takeCells removes these columns from the fields of the objects.
func (n *node) takeCells() (all []cells) {
	for _, c := range slices.Backward(n.fields) {
		name, ok := model.CopiedFrom(c.Name)
		of := slices.IndexFunc(n.fields, func(f *node) bool { return f.Name == name })
		if !ok || of < 0 {
			break
		}
		n.fields[of].unread = n.fields[of].unread && c.unread
		n.fields[of].hasCells = true
		n.fields = n.fields[:len(n.fields)-1]
		delete(n.byName, c.stored)
		all = slices.Insert(all, 0, cells{c, of})
	}
	return all
}

// valueAndCell reads a value, and keeps its JSON if it fits.
func (p *parser) valueAndCell(n *node) error {
	if !n.hasCells {
		return p.value(n)
	}
	p.peek()
	from, nulls := p.i, p.nulls
	err := p.value(n)
	if err == nil && p.nulls == nulls && p.b[from] != 'n' {
		n.cell = p.b[from:p.i]
	}
	return err
}

// appendCells appends the JSON that was kept of one object.
func (r *Reader) appendCells() error {
	for _, c := range r.cells {
		of := r.root.fields[c.of]
		if of.cell == nil {
			c.build.AppendNull()
		} else if err := c.append(of.cell); err != nil {
			return err
		}
		of.cell = nil
	}
	return nil
}

// keepCell records the JSON of a column in the object that is being cut.
func (k *block) keepCell(column, from, to int) {
	if k.Text[from] != 'n' {
		k.json.List[k.Rows*len(k.cells)+k.cellsOf[column]] = textcolumn.Plain(from, to)
	}
}

// keepUniformCells records the JSON in objects without escapes and nested values, whose fields show where it is.
func (k *block) keepUniformCells(fields []textcolumn.Field) {
	for ; len(k.cells) > 0 && len(fields) > 0; fields = fields[k.Width:] {
		for _, c := range k.cells {
			k.json.List = append(k.json.List, fields[c.of].WithQuotes())
		}
	}
}
