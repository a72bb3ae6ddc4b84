package schemas

import (
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/nearest"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
)

// This file finds the columns that mark the deletes of an upsert.

// findMarks returns the columns of the option delete_where; none if the input lacks all of them, as a first load does.
func (b *builder) findMarks() ([]string, error) {
	all, marks := b.out.Schema, b.Job.MarkColumns()
	if len(marks) == 0 {
		return nil, nil
	}
	b.out.marked = slices.ContainsFunc(marks, func(name string) bool {
		return parquet.FieldIndex(all.Root(), name) >= 0 && !b.out.Lacks(name)
	})
	if b.out.marked {
		marks, err := b.checkCondition(spelledAs(b.Job, all), all)
		return marks, compiled.OfDeleteWhere(err)
	}
	if b.Dataset == nil || !slices.ContainsFunc(marks, b.Dataset.Knows) {
		hint := "that is right for a first load, but check the name"
		if near, ok := nearest.Of(marks[0], parquet.ColumnNames(all)); ok {
			hint = fmt.Sprintf("did you mean %q?", near)
		}
		b.warn(model.CodeUnusedOption, "delete_where: the input has no column %q, so none of its rows is a delete: %s",
			marks[0], hint)
		b.out.misspelled = misspelledMark(marks, lists.Without(parquet.ColumnNames(all), b.out.lacking))
	}
	return nil, nil
}

// Misspelling is a name in an option, and the column that it probably stands for.
type Misspelling struct{ Name, Near string }

// minMisspelled is the length from which a similar name is unlikely to be chance: op is near to ip and to open.
const minMisspelled = 5

// misspelledMark returns the first of some unknown marks that resembles a column; nil if none does.
func misspelledMark(marks, columns []string) *Misspelling {
	for _, name := range marks {
		if near, ok := nearest.Of(name, columns); ok && utf8.RuneCountInString(name) >= minMisspelled {
			return &Misspelling{Name: name, Near: near}
		}
	}
	return nil
}

// feedColumns returns the columns of the dataset that the job needs, and that a file of deletes may lack.
func (b *builder) feedColumns() []string {
	if b.Job.DeleteWhere == "" || b.Dataset == nil {
		return nil
	}
	names := slices.Concat(b.Job.MarkColumns(), b.Job.PartitionBy, b.Job.SortColumns(), b.Job.BloomFilter)
	for _, by := range b.Job.PartitionBy {
		if part, ok := model.ParseTimePart(by); ok {
			names = append(names, part.Column)
		}
	}
	return lists.Filter(names, b.Dataset.Knows)
}

// spelledAs returns the condition for deletes with the names that its columns have in a schema. AWS DMS writes Op, and
// a catalog may have made that op.
func spelledAs(job *compiled.Job, sc *schema.Schema) string {
	names := map[string]string{}
	for _, name := range job.MarkColumns() {
		if i := parquet.FieldIndex(sc.Root(), name); i >= 0 {
			names[name] = sc.Root().Field(i).Name()
		}
	}
	return filter.Rename(job.DeleteWhere, names)
}

// DeleteWhere returns the condition for deletes with the names of Reading; "" if the input has no deletes.
func (s *Schema) DeleteWhere(job *compiled.Job) string {
	if !s.marked {
		return ""
	}
	return spelledAs(job, s.Reading())
}

// DeleteFilter returns DeleteWhere for the leaves of Reading; nil if the input has no deletes.
func (s *Schema) DeleteFilter(job *compiled.Job) (marks *filter.Filter, _ error) {
	if !s.marked {
		return nil, nil
	}
	e, err := filter.Parse(s.DeleteWhere(job))
	if err == nil {
		marks, err = e.Bind(s.Reading())
	}
	return marks, compiled.OfDeleteWhere(err)
}
