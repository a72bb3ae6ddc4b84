package survey

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
	"github.com/sluice-engine/sluice/model/shell"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
)

// Lacked has the columns of the output that input files of an upsert lack in whole or in part, by their names.
type Lacked map[string]*LackedColumn

// LackedColumn has the paths of the missing fields or of the whole column, and those of the files that lack any.
type LackedColumn struct {
	Fields []string
	Files  map[string]bool
	// Stated is false if the job permits that only because the column marks deletes.
	Stated bool
}

func (l Lacked) add(file string, field schema.Node, stated []string) {
	name := declared.Top(field).Name()
	if l[name] == nil {
		l[name] = &LackedColumn{Files: map[string]bool{}, Stated: slices.Contains(stated, name)}
	}
	c := l[name]
	c.Files[file] = true
	c.Fields = lists.AppendNew(c.Fields, field.Path())
}

func (l Lacked) notes() model.Notes {
	var fields []string
	for _, c := range l {
		fields = append(fields, c.Fields...)
	}
	if len(fields) == 0 {
		return nil
	}
	slices.Sort(fields)
	return model.Notes{model.CodeColumnsDiffer.Notef("input files lack %s, which --type, --schema or "+
		"--delete-where permits: the rows that they replace lose these values", model.NameSome(fields))}
}

// checkBatch refuses an input file of an upsert that lacks a column of the dataset, because its rows would erase the
// stored values. It returns the columns for which the job permits that. Any job with a key needs the columns of
// this key. stated are the values of the option type that the job itself has.
func checkBatch(ctx context.Context, r *Request, s *Survey, stated coltype.List) (Lacked, error) {
	if err := s.checkValues(ctx, r); err != nil { // it has the better advice for a renamed column
		return nil, err
	}
	sc := s.Schema
	if len(r.Job.UniqueBy) == 0 || sc.Dataset.Own() == nil || r.Job.Replaces != compiled.ReplaceNothing {
		return nil, nil
	}
	needed, files := neededColumns(&r.Job, sc), sc.Input.Files
	lacked := make([][]schema.Node, len(files))
	err := parallel.Each(ctx, footers.FilesAtOnce, len(files), func(i int) (err error) {
		if files[i].Rewritten { // it is a file of the dataset
			return nil
		}
		if lacked[i], err = lackedColumns(ctx, r, sc, needed, i); err == nil {
			lacked[i], err = withoutValueless(ctx, r, sc.Dataset, lacked[i])
		}
		if err == nil {
			lacked[i], err = s.unlessDeletes(ctx, i, lacked[i])
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	typed := permittedColumns(&r.Job, sc, stated)
	permitted := slices.Concat(typed, storedMarks(&r.Job, sc.Dataset))
	isPermitted := func(n schema.Node) bool { return slices.Contains(permitted, declared.Top(n).Name()) }
	erased := Lacked{}
	for i := range lacked {
		for _, n := range lacked[i] {
			erased.add(files[i].Path, n, typed)
		}
		if refused := slices.DeleteFunc(lacked[i], isPermitted); len(refused) > 0 {
			return nil, RefuseLacked(&r.Job, files[i].Path, refused)
		}
	}
	if len(erased) == 0 || r.Job.Rule != compiled.NewestWins {
		return nil, nil
	}
	return erased, nil
}

// neededColumns returns the columns of the dataset that each input file should have.
func neededColumns(job *compiled.Job, sc *schemas.Schema) []string {
	d := sc.Dataset
	computed := slices.Concat(model.DirectoryColumns(sc.Derived), model.DirectoryColumns(sc.TimeParts),
		[]string{model.RescuedColumn})
	inDirectories := slices.DeleteFunc(d.DirectoryNames(), func(name string) bool {
		return d.Column(name) != nil || !slices.Contains(job.PartitionBy, name)
	})
	erases := job.Rule == compiled.NewestWins && (d.HasFiles() || d.IsTable() || job.DeleteWhere != "")
	return slices.DeleteFunc(slices.Concat(parquet.ColumnNames(d.Schema), inDirectories), func(name string) bool {
		return slices.Contains(computed, name) || (!erases && !slices.Contains(job.UniqueBy, name))
	})
}

// permittedColumns returns the columns that a file may lack, because the job states their types. A part of the
// key may be missing only in JSON, whose writers leave out nulls.
func permittedColumns(job *compiled.Job, sc *schemas.Schema, stated coltype.List) []string {
	names := statedColumns(job, sc.Dataset, stated)
	if !isJSON(sc.Input) {
		return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(job.UniqueBy, name) })
	}
	if job.Schema != "" && len(job.Select) == 0 {
		names = append(names, parquet.ColumnNames(sc.Input.Kinds[0].Schema)...)
	}
	return names
}

// statedColumns returns the columns whose types the job states. The option of an earlier job does not count. d may be
// nil.
func statedColumns(job *compiled.Job, d *existing.DataSet, stated coltype.List) []string {
	return job.GivenTypes().Where(func(o coltype.Option) bool {
		return stated.Has(o) || d == nil || !slices.Contains(d.Description.Forms.Types, o.String())
	}).Columns()
}

// storedMarks returns the columns of the dataset that mark deletes. A first load lacks them.
func storedMarks(job *compiled.Job, d *existing.DataSet) (names []string) {
	for _, name := range job.MarkColumns() {
		if n := d.Column(name); n != nil && !slices.Contains(job.UniqueBy, n.Name()) {
			names = append(names, n.Name())
		}
	}
	return names
}

// lackedColumns returns the needed columns, and the fields of such columns, that the rows of file i lack.
func lackedColumns(ctx context.Context, r *Request, sc *schemas.Schema, needed []string,
	i int) (lacked []schema.Node, _ error) {
	d, in := sc.Dataset, sc.Input
	inFile := slices.DeleteFunc(slices.Clone(needed), func(name string) bool {
		_, _, inPath := hive.Value(in.Files[i].RelPath, name)
		return inPath
	})
	o := footers.Options{FS: r.FS, Job: &r.Job, Dataset: r.Output.Dataset, DatasetFooters: r.Output.Footers}
	missing, own, err := in.Lacked(ctx, o, i, inFile)
	if err != nil || own == nil {
		return nil, err
	}
	var present []string
	for _, name := range needed {
		isName := func(selected string) bool { return strings.EqualFold(selected, name) }
		selected := len(r.Job.Select) == 0 || slices.ContainsFunc(r.Job.Select, isName)
		unread := slices.Contains(inFile, name) && !unify.Has(own, r.Job.Renames(), name)
		if selected && !unread && !slices.Contains(missing, name) {
			present = append(present, name)
			continue
		}
		n := d.Column(name)
		if n == nil { // it is in the names of directories
			n = sc.Columns.Root().Field(sc.Columns.Root().FieldIndexByName(name))
		}
		lacked = append(lacked, n)
	}
	if in.IsText() { // writers of JSON leave out the fields that are null
		return lacked, nil
	}
	fields, err := lackedFields(d.Schema, own, r.Job.Renames(), present)
	return append(lacked, fields...), err
}

// lackedFields returns the nested leaves of some stored columns that the schema of a file lacks. The type null, which
// pandas gives to a column or a list without values, stands for all fields.
func lackedFields(stored, own *schema.Schema, renames model.Renames,
	columns []string) (lacked []schema.Node, _ error) {
	m, err := unify.NewInputMapping(stored, own, renames, "")
	if err != nil {
		return nil, err
	}
	nulls := slices.DeleteFunc(parquet.Leaves(own), func(c *schema.Column) bool {
		_, isNull := c.LogicalType().(schema.NullLogicalType)
		return !isNull
	})
	for leaf, c := range parquet.Leaves(stored) {
		nested := len(c.ColumnPath()) > 1 && slices.Contains(columns, c.ColumnPath()[0])
		covers := func(null *schema.Column) bool {
			return strings.HasPrefix(description.Path(c)+".", description.Path(null)+".")
		}
		if nested && m.Source(leaf) < 0 && !slices.ContainsFunc(nulls, covers) {
			lacked = append(lacked, c.SchemaNode())
		}
	}
	return lacked, nil
}

// withoutValueless removes the columns in which there is no value to erase, except those of the key. The description
// only suggests them: it does not know the values that followed the sample of a large file.
func withoutValueless(ctx context.Context, r *Request, d *existing.DataSet,
	columns []schema.Node) ([]schema.Node, error) {
	if r.Output.Footers == nil || len(columns) == 0 || !slices.ContainsFunc(columns, d.EmptyLeaves().All) {
		return columns, nil
	}
	valueless, err := r.Output.Footers.Valueless(ctx, d, d.Schema)
	return slices.DeleteFunc(columns, func(n schema.Node) bool {
		return valueless.All(n) && !slices.Contains(r.Job.UniqueBy, n.Path())
	}), err
}

// RefuseLacked returns the error for a file of an upsert that lacks some columns or fields of the output.
func RefuseLacked(job *compiled.Job, file string, lacked []schema.Node) error {
	var names, types []string
	for _, n := range lacked {
		if slices.Contains(job.UniqueBy, n.Path()) {
			return model.Failf(model.ReasonUser, "unique_by: %s lacks the column %q of the key: add it", file, n.Path())
		}
		column := declared.Top(n)
		names = append(names, strconv.Quote(n.Path()))
		types = append(types, shell.Join("--type", coltype.Text(column.Name(), contract.TypeName(column))))
	}
	advice := "add the column, or confirm null with " + strings.Join(slices.Compact(types), " ")
	if n := lacked[0]; n == declared.Top(n) {
		advice = contract.AdviseUnknownName(n.Name(), job.Select) + advice
	}
	if job.IsStaged {
		advice = "add the column to the query, as NULL if you want that"
	}
	return model.Failf(model.ReasonUser, "the rows of %s lack column %s of %s, and an upsert replaces whole rows, so "+
		"it would erase the stored values: %s", file, model.NameSome(names), job.Out, advice)
}
