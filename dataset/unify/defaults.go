package unify

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/model"
)

// SetDefaults gives the leaves that the file lacks their default values, where the groups that contain them exist. It
// must be called before a file is read with the schema of a table. The error is a *model.Failure of ReasonInput: the
// file, which has the given name, lacks a required column without a default.
func (m *Mapping) SetDefaults(name string, defaults []model.LeafDefault) error {
	for i := range m.leaves {
		l := &m.leaves[i]
		if l.lacked == nil || l.constant != nil {
			continue
		}
		at := slices.IndexFunc(defaults, func(d model.LeafDefault) bool { return d.Leaf == i })
		switch {
		case at >= 0 && l.lacked == l.column.SchemaNode() && !l.nullInPath:
			if err := l.setDefault(defaults[at].Value); err != nil {
				return model.Failf(model.ReasonInput, "%s: %w", name, err)
			}
		case l.lacked.RepetitionType() == parquet.Repetitions.Required:
			return model.Failf(model.ReasonInput,
				"%s has no values for column %q, but the table requires them: add the column, or make it optional in the table",
				name, l.lacked.Path())
		}
	}
	return nil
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
