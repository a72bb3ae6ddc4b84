package unify

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// ToTable completes a mapping whose wanted schema is that of a table; to is nil for other outputs. Omitted columns are
// not read, and leaves without a source get their default values where the groups that contain them exist. It must be
// called before the file is read. The error is a *model.Failure of ReasonInput: the file, which has the given name,
// lacks a required column without a default, or its path has a value that is too long.
func (m *Mapping) ToTable(want *schema.Schema, to *model.TableWriting, name string) error {
	if to == nil {
		return nil
	}
	m.omit(want, to.Omitted)
	m.hasDeletes = to.HasDeletes
	for i := range m.leaves {
		l := &m.leaves[i]
		if to.AnyZone && l.nulls && l.from != nil && isTimestamp(l.from) && isTimestamp(l.column) {
			l.ignoreZone()
		}
		if l.lacked == nil || l.constant != nil {
			continue
		}
		at := slices.IndexFunc(to.Defaults, func(d model.LeafDefault) bool { return d.Leaf == i })
		switch {
		case at >= 0 && l.lacked == l.column.SchemaNode() && !l.nullInPath:
			if err := l.setDefault(to.Defaults[at].Value); err != nil {
				return model.Failf(model.ReasonInput, "%s: %w", name, err)
			}
		case to.HasDeletes && l.lacked == want.ColumnRoot(i):
			if l.column.MaxDefinitionLevel() == 0 {
				l.constant = make([]byte, vector.Width(l.column))
			}
		case l.lacked.RepetitionType() == parquet.Repetitions.Required:
			return model.Failf(model.ReasonInput,
				"%s has no values for column %q, but the table requires them: add the column, or make it optional in the table",
				name, l.lacked.Path())
		}
	}
	return m.limitLengths(want, to.Lengths, name)
}

func isTimestamp(c *schema.Column) bool {
	m := momentOf(c.LogicalType(), c.PhysicalType())
	return m.unit > 0 && !m.date && !m.ofDay
}

// ignoreZone lets a leaf take the timestamps of its source, of which only one of the two states that they are in UTC.
func (l *leaf) ignoreZone() {
	if c, ok := promotion(l.from, l.column); ok {
		l.nulls, l.convert, l.fits = false, c.convert, c.fits
	}
}

// omit treats columns as if the file lacked them.
func (m *Mapping) omit(want *schema.Schema, columns []string) {
	for i := 0; len(columns) > 0 && i < want.NumColumns(); i++ {
		if root := want.ColumnRoot(i); slices.Contains(columns, root.Name()) {
			m.listLeaves(want)
			m.leaves[i] = leaf{column: want.Column(i), source: -1, missing: true, lacked: root}
		}
	}
}

func (l *leaf) setDefault(v []byte) error {
	present := uint8(l.column.MaxDefinitionLevel())
	for d := range l.defs {
		if l.defs[d] == l.def {
			l.defs[d] = present
		}
	}
	l.def = present
	return l.setConstant(v)
}
