package widen

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/internal/brief"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
)

// addOldFiles returns the input of the job followed by the files of the dataset that have an old type.
func (w *widening) addOldFiles(fitted *schema.Schema) (*footers.Input, *schemas.Rewritten, error) {
	var more footers.Input
	numbers := map[int]int{}        // the index in more.Kinds of each kind of the dataset that is written again
	for i, f := range w.old.Files { // in their order, so that the metadata are the same in every run
		k := &w.old.Kinds[w.old.KindOf[i]]
		if k.FirstFile == i && (k.Renamed || w.hasOldType(fitted, k.Schema)) {
			if err := w.checkUnits(fitted, k); err != nil {
				return nil, nil, err
			}
			numbers[w.old.KindOf[i]] = len(more.Kinds)
			more.Kinds = append(more.Kinds, *k)
			w.Dataset = w.Dataset.With(filemeta.Existing{Name: f.RelPath, Schema: k.Schema, KeyValue: k.KeyValue})
		}
	}
	for i, f := range w.old.Files {
		number, rewritten := numbers[w.old.KindOf[i]]
		if !rewritten {
			continue
		}
		f.RelPath = w.Dataset.Moved(f.RelPath)
		if err := w.keepsDirectory(fitted, more.Kinds[number].Schema, f.RelPath); err != nil {
			return nil, nil, err
		}
		f.Rewritten = true
		f.RelPath = w.withTimeParts(f.RelPath)
		more.Files = append(more.Files, f)
		more.KindOf = append(more.KindOf, number)
		more.MinValues = append(more.MinValues, w.old.MinValues[i])
	}
	if err := more.CheckBounds(w.Job, slices.Sorted(maps.Values(numbers)), fitted, unify.CannotWiden); err != nil {
		return nil, nil, err
	}
	w.keepOddFiles(more.Files)
	return w.own.Input.Append(&more), &schemas.Rewritten{Metadata: w.old.Metadata,
		Kinds: slices.Sorted(maps.Keys(numbers)), Added: parquet.ColumnNames(w.own.ToAdd.Schema),
		Changes: w.describeChanges(fitted, more.Kinds)}, nil
}

// checkUnits refuses to convert numbers in files of the dataset to times if their unit is not known.
func (w *widening) checkUnits(fitted *schema.Schema, k *footers.Kind) error {
	if len(w.Job.Asked().Converted(k.Schema)) == 0 {
		return nil
	}
	err := schemas.CheckGiven(w.Job, fitted, w.old, k)
	if errors.As(err, new(*footers.TypeError)) {
		return &GivenTypeError{err}
	}
	return err
}

// describeChanges returns a text for each column or field that gets another type, first for those whose values become
// text. kinds are those that are written again.
func (w *widening) describeChanges(fitted *schema.Schema, kinds []footers.Kind) (changes []string) {
	var printed []string
	for _, column := range slices.Sorted(maps.Keys(w.oldTypes)) {
		if w.named[column] {
			changes = append(changes, fmt.Sprintf("the union in column %s gets a field with the name of each branch", column))
			continue
		}
		now, filled := fitted.Root().Field(parquet.FieldIndex(fitted.Root(), column)), hasValues(kinds, column)
		for _, d := range declared.Differences(now, w.oldTypes[column], describeLeaves) {
			change := fmt.Sprintf("column %s becomes %s instead of %s", d.Path, brief.Type(d.A), brief.Type(d.B))
			switch {
			case !filled:
				changes = append(changes, fmt.Sprintf("column %s has had no value so far, and becomes %s", d.Path, brief.Type(d.A)))
			case strings.Count(d.A, "STRING") > strings.Count(d.B, "STRING"):
				printed = append(printed, change)
			default:
				changes = append(changes, change)
			}
		}
	}
	if len(printed) > 0 {
		printed[0] += " (old values are printed in Sluice's form, which can differ from their original text)"
	}
	changes = append(printed, changes...)
	for _, f := range w.Dataset.MovedColumns() {
		changes = append(changes, fmt.Sprintf("the directories of column %s become %s, and were text", f.Name,
			sqltype.Name(f.Type)))
	}
	return append(changes, w.recoded.Changes...)
}

// hasValues reports whether some kinds have a value in a column.
func hasValues(kinds []footers.Kind, column string) bool {
	return slices.ContainsFunc(kinds, func(k footers.Kind) bool {
		for leaf := range k.Values {
			if !k.Values[leaf].Empty && strings.EqualFold(k.Schema.ColumnRoot(leaf).Name(), column) {
				return true
			}
		}
		return false
	})
}

// maxChanges is the room that the note has for the changes of types.
const maxChanges = 180

// Note returns the note about the files of an input that are written again, and the columns that get another type.
func Note(job *compiled.Job, r *schemas.Rewritten, in *footers.Input) string {
	numFiles, size := 0, int64(0)
	for _, f := range in.Files {
		if f.Rewritten {
			numFiles++
			size += f.Size
		}
	}
	changes := brief.Clauses(maxChanges, r.Changes)
	if numFiles == 0 { // the job replaces all partitions
		return changes
	}
	verb := "are"
	if numFiles == 1 {
		verb = "is"
	}
	return fmt.Sprintf("%s of %s with %s %s written again, because %s", model.NumberOf(int64(numFiles), "file"), job.Out,
		model.Size(size), verb, changes)
}

// withTimeParts adds the parts of times to the path of a file of the dataset, under the names that they have in the
// job. A file that lacks the time itself, because of --select, gets them from there.
func (w *widening) withTimeParts(relPath string) string {
	for _, name := range w.own.TimeParts {
		if text, null, ok := hive.Value(relPath, model.DirectoryColumn(name)); ok && !null {
			relPath = hive.With(relPath, name, text)
		}
	}
	return relPath
}

// describeLeaves returns the type of a column with the types in it, such as LIST<INT64>.
func describeLeaves(n schema.Node) string {
	group, nested := n.(*schema.GroupNode)
	if !nested {
		return parquet.Describe(n)
	}
	inner := make([]string, group.NumFields())
	for i := range inner {
		inner[i] = describeLeaves(group.Field(i))
	}
	if n.RepetitionType() == arrowparquet.Repetitions.Repeated { // the entries of a list or a map
		return strings.Join(inner, ", ")
	}
	return parquet.Describe(n) + "<" + strings.Join(inner, ", ") + ">"
}

// hasOldType reports whether files with a schema have another type for one of the wider columns, or a
// column whose categories change.
func (w *widening) hasOldType(fitted, file *schema.Schema) bool {
	if len(w.Dataset.MovedColumns()) > 0 { // every file has it in its path
		return true
	}
	for column := range w.oldTypes {
		k := parquet.FieldIndex(file.Root(), column)
		if k >= 0 && parquet.CompareNodes(fitted.Root().Field(parquet.FieldIndex(fitted.Root(), column)),
			file.Root().Field(k)) != nil {
			return true
		}
	}
	return slices.ContainsFunc(w.recoded.Columns, func(c string) bool { return parquet.FieldIndex(file.Root(), c) >= 0 })
}

// keepsDirectory returns an error if the rows of a file would get into another directory than that of the file.
func (w *widening) keepsDirectory(fitted, file *schema.Schema, relPath string) error {
	for _, column := range hive.Names(relPath) {
		partitions := slices.Contains(model.DirectoryColumns(w.Job.PartitionBy), column)
		if !partitions && parquet.FieldIndex(file.Root(), column) < 0 {
			return model.Failf(model.ReasonUser,
				"widen: column %q would be lost: %s has it only in its path, and this job does not partition by it: "+
					"give all files the same directories first, with --mode overwrite --merge-schema", column, relPath)
		}
	}
	for _, column := range w.Job.PartitionBy {
		leaf := parquet.LeafIndex(fitted, column)
		if _, part := model.ParseTimePart(column); part || leaf < 0 || parquet.FieldIndex(file.Root(), column) >= 0 {
			continue
		}
		text, null, ok := hive.Value(relPath, column)
		if null {
			continue
		}
		l, err := spark.NewLeaf(fitted.Column(leaf))
		if err != nil {
			return err
		}
		var again []byte
		value, err := l.ParseString([]byte{}, text)
		if err == nil {
			again, err = l.AppendString(nil, value)
		}
		if !ok || err != nil || string(again) != text {
			return model.Failf(model.ReasonUser,
				"widen: the rows of %s would get into another directory, because column %q is %s in this job: convert it "+
					"in the input to fit the names of the directories, or make it text with --type %s",
				relPath, column, parquet.Describe(fitted.Column(leaf).SchemaNode()), quote.Word(coltype.Text(column, "string")))
		}
	}
	return nil
}
