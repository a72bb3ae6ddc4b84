package survey

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/existing"
	"github.com/sluice-engine/sluice/plan/footers"
	"github.com/sluice-engine/sluice/plan/listing"
	"github.com/sluice-engine/sluice/plan/schemas"
)

// checkBatch refuses an input file of an upsert that lacks a column of the dataset, because its rows would erase the
// stored values. Any job with a key needs the columns of this key. stated are the values of the option type
// that the job itself has.
func checkBatch(ctx context.Context, r *Request, sc *schemas.Schema, stated []string) error {
	if len(r.Spec.UniqueBy) == 0 || sc.Dataset == nil || r.Spec.Mode != model.ModeAppend {
		return nil
	}
	needed, in := neededColumns(&r.Spec, sc, stated), sc.Input
	// The columns of several text files are those that any of them has.
	alone := !in.HasOwnSchemas() && len(in.Files) > 1
	return parallel.Each(ctx, footers.FilesAtOnce, len(in.Files), func(i int) error {
		f, own := &in.Files[i], in.Kinds[in.KindOf[i]].Schema
		if f.Rewritten { // it is a file of the dataset
			return nil
		}
		if alone {
			columns, err := columnsAlone(ctx, r, f)
			if err != nil {
				return err
			}
			if columns != nil {
				own = columns
			}
		}
		lacked, err := lackedColumns(&r.Spec, sc, needed, own, f)
		if err != nil || len(lacked) == 0 {
			return err
		}
		return refuseLacked(&r.Spec, f.Path, lacked, isJSON(in))
	})
}

// neededColumns returns the columns of the dataset that each input file must have. Writers of JSON leave out nulls, so
// a user can state with the option type that a column may be missing there. The option of an earlier job does not
// count.
func neededColumns(spec *model.JobSpec, sc *schemas.Schema, stated []string) []string {
	d, valueless := sc.Dataset, sc.Dataset.EmptyLeaves()
	optional := slices.Concat(model.DirectoryColumns(sc.Derived), model.DirectoryColumns(sc.TimeParts),
		[]string{model.RescuedColumn})
	if isJSON(sc.Input) {
		own := slices.DeleteFunc(spec.GivenTypes(), func(option string) bool {
			return slices.Contains(d.Description.Forms.Types, option) && !slices.Contains(stated, option)
		})
		optional = append(optional, model.TypedColumns(own)...)
	}
	return slices.DeleteFunc(parquet.ColumnNames(d.Schema), func(name string) bool {
		erases := spec.Upserts() && !valueless.All(d.Column(name))
		return slices.Contains(optional, name) || (!erases && !slices.Contains(spec.UniqueBy, name))
	})
}

// columnsAlone returns the columns of one file of records; nil if its beginning does not show them all.
func columnsAlone(ctx context.Context, r *Request, f *layout.File) (*schema.Schema, error) {
	found := parquet.Found{Path: f.Path, RelPath: f.RelPath, Size: f.Size, ModTime: f.ModTime, ETag: f.ETag}
	o := footers.Options{FS: r.FS, Spec: new(r.Spec), Dataset: r.Output.Dataset, DatasetFooters: r.Output.Footers,
		OneOfMany: true}
	in, err := footers.Read(ctx, o, listing.Listing{Files: []parquet.Found{found}})
	if errors.Is(err, model.ErrNoRows) {
		return nil, nil
	}
	if err != nil || !in.ShowsAllColumns() {
		return nil, err
	}
	return in.Kinds[0].Schema, nil
}

// lackedColumns returns the needed columns that the rows of a file with the columns own lack, or else the fields of
// needed columns.
func lackedColumns(spec *model.JobSpec, sc *schemas.Schema, needed []string, own *schema.Schema,
	f *layout.File) (lacked []schema.Node, _ error) {
	d := sc.Dataset
	for _, name := range needed {
		_, _, inPath := hive.Value(f.RelPath, name)
		isName := func(selected string) bool { return strings.EqualFold(selected, name) }
		selected := len(spec.Select) == 0 || slices.ContainsFunc(spec.Select, isName)
		if !selected || (!inPath && parquet.FieldIndex(own.Root(), name) < 0) {
			lacked = append(lacked, d.Column(name))
		}
	}
	if len(lacked) > 0 || !sc.Input.HasOwnSchemas() { // writers of JSON leave out the fields that are null
		return lacked, nil
	}
	m, err := unify.NewMapping(d.Schema, own, "")
	if err != nil {
		return nil, err
	}
	valueless := d.EmptyLeaves()
	for leaf, c := range parquet.Leaves(d.Schema) {
		nested := len(c.ColumnPath()) > 1 && slices.Contains(needed, c.ColumnPath()[0])
		if nested && m.Source(leaf) < 0 && !valueless[c.SchemaNode()] {
			lacked = append(lacked, c.SchemaNode())
		}
	}
	return lacked, nil
}

func refuseLacked(spec *model.JobSpec, file string, lacked []schema.Node, inJSON bool) error {
	var names, types []string
	for _, n := range lacked {
		if slices.Contains(spec.UniqueBy, n.Path()) {
			return model.Failf(model.ReasonUser, "unique_by: %s lacks the column %q of the key: add it", file, n.Path())
		}
		names = append(names, strconv.Quote(n.Path()))
		types = append(types, "--type "+layout.Quote(n.Name()+"="+existing.TypeName(n)))
	}
	advice := "complete the rows"
	if inJSON && len(spec.Select) == 0 {
		advice += ", or state that null is meant with " + strings.Join(types, " ")
	}
	return model.Failf(model.ReasonUser, "the rows of %s lack column %s of %s, and an upsert replaces whole rows, so "+
		"it would erase its values: %s", file, model.NameSome(names), spec.Out, advice)
}

// KeyWarnings returns a warning if the option key of a job names columns. It identifies a job, and is easily taken for
// the key of rows.
func KeyWarnings(spec *model.JobSpec, columns []string) model.Notes {
	isNoColumn := func(name string) bool { return !slices.Contains(columns, strings.TrimSpace(name)) }
	if slices.ContainsFunc(strings.Split(spec.Key, ","), isNoColumn) {
		return nil
	}
	return model.Notes{model.CodeKey.Warningf("--key %s is the name of a column, but --key identifies this job, and a "+
		"later append with the same key adds nothing: the key of the rows is --unique-by %[1]s, with --mode upsert "+
		"to replace stored rows", layout.Quote(spec.Key))}
}
