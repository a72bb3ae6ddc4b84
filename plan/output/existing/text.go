package existing

import (
	"slices"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/csv"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// CSV and NDJSON files have no types. The description has those with which they were written. For files that it does
// not cover, the data set has the types that readers infer from the values.

// JoinText returns the columns of two sets of text files. A column is text if no other type can store its values.
func JoinText(a, b unify.Input) (unify.Input, error) {
	both, conflicts, err := description.Join(a, b)
	if err != nil || len(conflicts) == 0 {
		return both, err
	}
	for _, n := range unify.Fields(both.Schema) {
		in := func(c *parquet.Mismatch) bool { return description.Contains(n.Name(), c.Column) }
		if kindOf(n) == "" || !slices.ContainsFunc(conflicts, in) {
			continue
		}
		text, err := hive.Node(n.Name(), "string")
		if err != nil {
			return both, err
		}
		if both.Schema, err = unify.Replace(both.Schema, n.Name(), text); err != nil {
			return both, err
		}
	}
	return both, nil
}

// JoinJSON is JoinText for the files of an NDJSON dataset and those of a job. A column whose values differ in kind gets
// the type json, because later jobs would make text of all values of a column with the type string.
func JoinJSON(stored, job unify.Input) (unify.Input, error) {
	both, err := JoinText(stored, job)
	if err != nil {
		return both, err
	}
	for _, n := range unify.Fields(both.Schema) {
		i, k := parquet.FieldIndex(stored.Schema.Root(), n.Name()), parquet.FieldIndex(job.Schema.Root(), n.Name())
		if i < 0 || k < 0 || !declared.IsText(n) {
			continue
		}
		old, own := stored.Schema.Root().Field(i), job.Schema.Root().Field(k)
		if declared.IsText(old) || (declared.IsText(own) && !isJSON(old)) {
			continue
		}
		raw, err := schema.NewPrimitiveNodeLogical(n.Name(), arrowparquet.Repetitions.Optional, schema.JSONLogicalType{},
			arrowparquet.Types.ByteArray, -1, -1)
		if err != nil {
			return both, err
		}
		if both.Schema, err = unify.Replace(both.Schema, n.Name(), raw); err != nil {
			return both, err
		}
	}
	return both, nil
}

func isJSON(n schema.Node) bool { return n.LogicalType().Equals(schema.JSONLogicalType{}) }

// kindOf returns the kind of a column, "" for structures and lists.
func kindOf(n schema.Node) hive.Kind {
	p, ok := n.(*schema.PrimitiveNode)
	if !ok {
		return ""
	}
	switch t := n.LogicalType().(type) {
	case schema.TimestampLogicalType:
		return hive.KindTimestamp
	case schema.DateLogicalType:
		return hive.KindDate
	case schema.DecimalLogicalType:
		if t.Scale() == 0 {
			return hive.KindWhole
		}
		return hive.KindFraction
	case schema.TemporalLogicalType:
		return hive.KindText
	}
	switch p.PhysicalType() {
	case arrowparquet.Types.Boolean:
		return hive.KindBoolean
	case arrowparquet.Types.Int32, arrowparquet.Types.Int64:
		return hive.KindWhole
	case arrowparquet.Types.Float, arrowparquet.Types.Double:
		return hive.KindFraction
	case arrowparquet.Types.Int96:
		return hive.KindTimestamp
	}
	return hive.KindText
}

// staysKind reports whether readers still infer the kind k for a column after it gets values of the kind o.
func staysKind(k, o hive.Kind) bool { return k == "" || k.Join(o) == k }

// NotesOnTypes returns notes about the columns of a text data set that get values of another kind. job is the schema of
// the new rows, and blank are its columns without a known value.
func (d *DataSet) NotesOnTypes(job *schema.Schema, blank []string) model.Notes {
	if !d.Text() {
		return nil
	}
	var notes model.Notes
	for _, old := range unify.Fields(d.Schema) {
		k := job.Root().FieldIndexByName(old.Name())
		if k < 0 || slices.Contains(d.blank, old.Name()) || slices.Contains(blank, old.Name()) {
			continue
		}
		if a, b := kindOf(old), kindOf(job.Root().Field(k)); !staysKind(a, b) {
			notes = append(notes,
				model.CodeColumnType.Notef(
					"column %s has %s in %s so far, and %s in the new rows: %s files have no types, so that readers which infer %s can fail; correct the input, or state the type of the column when you read the files",
					old.Name(), a, d.Dir, b, d.Format, a))
		}
	}
	return notes
}

// readOptions returns the options with which the text files of an output are read: its first lines are headers.
func readOptions(text model.TextOptions) formats.Options {
	o := formats.TextOptions(text)
	o.CSV = o.CSV.ForWriting()
	o.CSV.Delimiter = text.OutDelimiter()
	o.CSV.Header = true
	o.CSV.Trim = csv.TrimNone
	o.NDJSON.Rows = model.JSONRowsNone
	return o
}
