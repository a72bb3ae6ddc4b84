package footers

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/internal/lists"
)

// namedColumns returns the columns that the options of the job name.
func (r *recordReader) namedColumns() ([]string, error) {
	names, err := columnsWithTypes(r.Job)
	names = slices.Concat(names, r.Job.Select, r.Job.BloomFilter, r.Job.FirstSpacedNames())
	for _, renamed := range r.Job.Renames() {
		names = append(names, renamed.From, renamed.To)
	}
	return names, err
}

// knownColumns returns the columns that the job, its schema or its output names. They decide where the header and the
// rows of a file are, so the columns of neighbours that may be another table do not count.
func (r *recordReader) knownColumns(given *schema.Schema) ([]string, error) {
	names, err := r.namedColumns()
	if given != nil {
		names = append(names, parquet.ColumnNames(given)...)
	}
	if d := r.Dataset; d != nil && d.Schema != nil && !d.LendsOnlyTypes() {
		names = append(names, parquet.ColumnNames(d.Schema)...)
	}
	for _, column := range r.Counterpart.columns() {
		names = append(names, column.Name())
	}
	return names, err
}

// knownNames returns the spellings that text gets for its columns and fields, so that it is read with their types and
// forms.
func (r *recordReader) knownNames(given *schema.Schema) (known record.KnownNames, err error) {
	if given != nil {
		known.Stored = siblingsIn(given.Root(), "")
	}
	if d := r.Dataset; d != nil && d.Schema != nil {
		known.Stored = append(known.Stored, siblingsIn(d.Schema.Root(), "")...)
		known.Stored = append(known.Stored, record.Siblings{Names: d.DirectoryNames()}, record.Siblings{Names: d.Distinct()})
		if unstored := d.Description.Unstored; unstored != nil {
			known.Stored = append(known.Stored, siblingsIn(unstored.Root(), "")...)
		}
	}
	known.Named, err = r.namedColumns()
	return known, err
}

// siblingsIn returns the fields of the structures in a node, at any depth outside of maps.
func siblingsIn(n schema.Node, parent string) (all []record.Siblings) {
	parts := declared.Parts(n)
	if !declared.IsStruct(n) {
		if n.ConvertedType() == schema.ConvertedTypes.List && len(parts) == 1 {
			return siblingsIn(parts[0], parent)
		}
		return nil
	}
	all = append(all, record.Siblings{Parent: parent, Names: lists.Of(parts, schema.Node.Name)})
	for _, part := range parts {
		if part.Type() == schema.Group {
			all = append(all, siblingsIn(part, record.Below(parent, part.Name()))...)
		}
	}
	return all
}
