package description

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/model"
)

// FormsProperty is the property of a table that has the forms of its text input: model.Forms as JSON.
const FormsProperty = "sluice.text-forms"

// FormsOfTable returns the forms in the properties of a table. ok is false if they cannot be read.
func FormsOfTable(properties map[string]string) (forms model.Forms, ok bool) {
	if text := properties[FormsProperty]; text != "" && json.Unmarshal([]byte(text), &forms) != nil {
		return model.Forms{}, false
	}
	return forms, true
}

// TableProperties returns the properties in which a table stores forms.
func TableProperties(forms model.Forms) (map[string]string, error) {
	text, err := json.Marshal(forms)
	return map[string]string{FormsProperty: string(text)}, err
}

// WrittenForms returns the forms of the dataset's own text files. Of the options in Forms, only the patterns and the
// texts for null apply to writing as well. Booleans in given words are copied from CSV to CSV. All other values are
// in the standard form, or are cells of CSV input, which show their form as they did there.
func (d *Description) WrittenForms() model.Forms {
	given := d.Forms.Given
	given.Decimal = ""
	forms := model.Forms{Given: given}
	copied := map[string][]model.KnownForm{}
	for _, c := range d.Forms.Columns {
		copied[c.Name] = slices.DeleteFunc(slices.Clone(c.Forms),
			func(k model.KnownForm) bool { return k.Basis != model.BasisGiven || k.True == "" })
	}
	withPattern := func(pattern string) []model.KnownForm {
		if pattern == "" {
			return nil
		}
		return []model.KnownForm{{Spelling: model.Spelling{Pattern: pattern}, Basis: model.BasisGiven}}
	}
	for _, n := range unify.Fields(d.Schema) {
		c := model.ColumnForms{Name: n.Name()}
		switch n.LogicalType().(type) {
		case schema.DateLogicalType:
			c.Forms = withPattern(given.DateFormat)
		case schema.TimestampLogicalType:
			c.Forms = withPattern(given.TimestampFormat)
		default:
			c.Forms = copied[c.Name]
		}
		if len(c.Forms) > 0 {
			forms.Columns = append(forms.Columns, c)
		}
	}
	slices.SortFunc(forms.Columns, func(a, b model.ColumnForms) int { return strings.Compare(a.Name, b.Name) })
	return forms
}
