package survey

import (
	"context"
	"path"
	"slices"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/dataset/scope"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
)

// This file checks that a survey which has left out files has lost no rows and no columns.

// pathTest returns a function that reports whether a condition can be true for a row of a file, if the columns with
// some names have the values of its directories.
func pathTest(job *compiled.Job, where string, columns *schema.Schema, names []string) func(relPath string) bool {
	if where == NoRows {
		return func(string) bool { return false }
	}
	test := scope.PathTest{Columns: columns}
	if e, err := filter.Parse(where); err == nil {
		e.ReadTimesAs(job.DateFormat, job.TimestampFormat)
		if e = e.Relaxed(names); e != nil {
			if bound, err := e.Bind(columns); err == nil {
				test.Where = bound
			}
		}
	}
	lastDir, last := "", true
	return func(relPath string) bool {
		if dir := path.Dir(relPath); dir != lastDir {
			lastDir, last = dir, test.MayHold(relPath) && !isFalse(test, relPath)
		}
		return last
	}
}

// isFalse evaluates a condition as a task would, if the directories of a file have all its columns. That also decides
// what a range of values cannot, such as whether the text 02.07.2026 is before a date.
func isFalse(test scope.PathTest, relPath string) bool {
	if test.Where == nil {
		return false
	}
	var values []*vector.Vector
	for _, leaf := range test.Where.Leaves() {
		column := test.Columns.Column(leaf)
		v, err := scope.DirectoryValues(column, []string{relPath})
		if _, _, ok := hive.Value(relPath, column.Name()); !ok || err != nil {
			return false
		}
		values = append(values, v)
	}
	rows, err := test.Where.Select(values, 1, 0, nil)
	return err == nil && len(rows) == 0
}

// correct takes back the files that the condition does not rule out with the types of a survey, and reports whether
// there are any.
func (p *pruning) correct(s *Survey, where string) bool {
	e, err := filter.Parse(where)
	if err != nil { // NoRows, since any other such condition rules out nothing
		return false
	}
	in, columns, before := p.read, s.Schema.Reading(), len(p.ruledOut)
	names := s.ofDirectories(in, e.Columns())
	// A file in the directory of null keeps the empty texts of its own column, and its deletes must not go unnoticed.
	readsNull := lists.Filter(names, func(name string) bool {
		leaf := parquet.LeafIndex(columns, name)
		isText := leaf >= 0 && columns.Column(leaf).PhysicalType() == arrowparquet.Types.ByteArray
		return (isText && in.InFiles(name)) || s.Job.DeleteWhere != ""
	})
	mayHold := pathTest(&s.Job, where, columns, names)
	for _, f := range in.Files {
		isNull := func(name string) bool {
			_, null, _ := hive.Value(f.RelPath, name)
			return null
		}
		if p.ruledOut[f.Path] && (mayHold(f.RelPath) || slices.ContainsFunc(readsNull, isNull)) {
			delete(p.ruledOut, f.Path)
		}
	}
	return len(p.ruledOut) < before
}

// ofDirectories returns those of some columns that have the values of the directories of an input.
func (s *Survey) ofDirectories(in *footers.Input, columns []string) []string {
	// The values of these columns are computed, so they need not be those of the directories.
	computed := model.DirectoryColumns(slices.Concat(s.Schema.TimeParts, s.Schema.Derived))
	return lists.Filter(lists.Without(columns, computed), func(name string) bool {
		_, hasPeriods := textvalue.IsPeriod(in.Metadata.ArrowField(name))
		return in.InPaths(name) && !hasPeriods && !in.Records.HasPeriods(name)
	})
}

// mayLackColumns reports whether there is a sign that the files which were not opened have further columns, or wider
// types, that the job would accept.
func (p *pruning) mayLackColumns(ctx context.Context, r *Request) bool {
	if r.FirstFiles > 0 || p.sampled >= len(p.all) {
		return false
	}
	if len(r.Job.Input) == 1 {
		if markers, ok := readfs.DescribedBy(ctx, r.FS, r.Job.Input[0]); ok {
			encoded, _ := markers.Description() // nil after an error
			d, _ := description.Decode(encoded)
			if d == nil || d.Schema == nil || !hasAllLeaves(p.read, d.Schema) {
				return true
			}
		}
	}
	return (r.Purpose == schemas.ForRows || r.Purpose == schemas.ForComparison) && len(p.read.Kinds) > 1
}

// hasAllLeaves reports whether some file of an input has each leaf of a description, with its type. Text has no exact
// types, so it only must not get a narrower one.
func hasAllLeaves(in *footers.Input, described *schema.Schema) bool {
	found := map[string][]string{}
	for _, k := range in.Kinds {
		for _, leaf := range parquet.Leaves(k.Schema) {
			name := description.Path(leaf)
			found[name] = append(found[name], contract.TypeName(leaf.SchemaNode()))
		}
	}
	return !slices.ContainsFunc(parquet.Leaves(described), func(leaf *schema.Column) bool {
		stored := contract.TypeName(leaf.SchemaNode())
		return !slices.ContainsFunc(found[description.Path(leaf)], func(typ string) bool {
			isNarrower := stored == "string" || (stored == "double" && typ == "bigint")
			return typ == stored || (in.IsText() && !isNarrower)
		})
	})
}
