package totable

import (
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
)

// noteTypes adds notes about the columns whose types in the table the user may not expect. fit has the schema of s.
func (t *target) noteTypes(o schemas.Options, fit *schemas.Fit, s *table.Snapshot, own *schemas.Columns) error {
	if o.OneOfMany { // its notes are not shown
		return nil
	}
	rows, err := unify.NewMapping(fit.Schema, own.Schema, "")
	if err != nil {
		return err
	}
	valueless, err := t.notesOnValueless(o.Job, fit.Schema, s, own)
	if err != nil {
		return err
	}
	changes := groups{columns: map[string][]string{}}
	for leaf, f := range table.Leaves(s.Fields) {
		if rows.Source(leaf) < 0 || f.Type.Kind == table.Variant {
			continue
		}
		if from := own.Schema.Column(rows.Source(leaf)); t.changes(from, fit.Schema.Column(leaf)) {
			changes.add(describe(from)+" becomes "+tableschema.TypeName(f.Type, t.Format), description.Path(from))
		}
	}
	losses := own.Input.Metadata.Losses()
	if records := own.Input.Records; records != nil && records.Arrow != nil {
		losses = filemeta.LossesOf(records.Arrow.Schema.Fields())
	}
	for _, l := range losses {
		if has(own.Schema, l.Path[0]) {
			changes.add(l.Change, strings.Join(l.Path, "."))
		}
	}
	fit.Notes = append(fit.Notes, valueless...)
	for _, change := range changes.keys {
		fit.Notes = append(fit.Notes, model.CodeColumnType.Notef("column %s changes its type in table %s: %s",
			model.NameSome(lists.Of(changes.columns[change], strconv.Quote)), t.Name, change))
	}
	return nil
}

// changes reports whether a leaf gets another type because the format lacks its own. to is the leaf of the table.
// Values that only get the wider type of an existing column are no surprise, as in a directory.
func (t *target) changes(leaf, to *schema.Column) bool {
	if filemeta.IsNull(leaf.SchemaNode()) || parquet.Describe(leaf.SchemaNode()) == parquet.Describe(to.SchemaNode()) {
		return false
	}
	f, err := tableschema.FieldOf(leaf.SchemaNode(), t.Format)
	if err != nil { // the values are converted to the type of an existing column
		return true
	}
	stored, err := tableschema.Job([]table.Field{f})
	return err == nil && parquet.Describe(stored.Root().Field(0)) != parquet.Describe(leaf.SchemaNode())
}

// describe returns the type of a leaf for a note.
func describe(leaf *schema.Column) string {
	name := parquet.Describe(leaf.SchemaNode())
	if integer, ok := leaf.LogicalType().(schema.IntLogicalType); ok && !integer.IsSigned() {
		return "the unsigned type " + name
	}
	return name
}

// groups has the columns to which each of some texts applies, so that they share a note.
type groups struct {
	keys    []string // in the order of their first use
	columns map[string][]string
}

func (g *groups) add(key, column string) {
	if g.columns[key] == nil {
		g.keys = append(g.keys, key)
	}
	g.columns[key] = lists.AppendNew(g.columns[key], column)
}
