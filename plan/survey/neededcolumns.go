package survey

import (
	"context"
	"slices"

	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// This file shows package contract which columns a job names, and which ones each of its files has.

// LackingError is the failure of a job in which files lack a column that they need. It reads as that of the first one.
type LackingError struct {
	error
	// Files has the failure of each such file, by path.
	Files map[string]error
}

// Unwrap returns the *model.Failure.
func (e *LackingError) Unwrap() error { return e.error }

// checkNeeded refuses the files that lack a column of the condition or the key. stated are the values of the option
// type that the job itself has. fit may be nil.
func (r *Request) checkNeeded(ctx context.Context, own *schemas.Columns, fit *schemas.Fit, stated coltype.List) error {
	job, d := &r.Job, r.Output.Dataset
	if r.Purpose != schemas.ForFiles || r.OneOfMany || r.Table != nil || job.InPlace() {
		return nil
	}
	// The first load of a change feed lacks the marks, and a file of deletes the values.
	n := contract.Needs{MergeSchema: job.AddsColumns() || job.DeleteWhere != "", Known: job.MarkColumns(),
		Replaces: job.Replaces == compiled.ReplacePartitions, Select: job.Select}
	if d != nil {
		n.MergeSchema = n.MergeSchema || existing.OptionsOf(job, d.Description.Forms).MergeSchema || d.Contract().Open
		n.Known = slices.Concat(n.Known, d.KnownNames(), parquet.ColumnNames(d.Schema), d.DirectoryNames())
	}
	var err error
	if n.Columns, err = r.needsOfJob(own, fit, stated); err != nil {
		return err
	}
	lacking := Lacking(own.Input, n)
	if lacking == nil {
		return nil
	}
	if job.From == compiled.AllFiles && len(job.Input) == 1 && existing.IsDescribed(ctx, r.FS, job.Input[0]) {
		return nil // its files are one table, which has accepted their columns
	}
	return lacking
}

// needsOfJob returns the columns of the key and the condition that the files should have.
func (r *Request) needsOfJob(own *schemas.Columns, fit *schemas.Fit,
	stated coltype.List) (needs []contract.Need, _ error) {
	job, d := &r.Job, r.Output.Dataset
	compared, err := job.ComparedColumns()
	if err != nil {
		return nil, err
	}
	key := job.UniqueBy
	if job.UniqueByAll() {
		key = nil
	}
	computed := slices.Concat(own.TimeParts, model.DirectoryColumns(own.TimeParts),
		[]string{model.RescuedColumn, job.FileNameColumn})
	if d != nil {
		computed = append(computed, model.DirectoryColumns(d.Derived)...)
	}
	if fit != nil && fit.Table != nil {
		computed = append(computed, model.DirectoryColumns(fit.Table.Derived)...)
	}
	names := slices.Concat(key, lists.Without(compared, slices.Concat(key, job.MarkColumns())))
	versions := lists.Without(job.NewestBy, names)
	for _, name := range lists.Without(slices.Concat(names, versions), computed) {
		column := own.Column(name)
		if column == nil && d != nil {
			column = d.Column(name)
		}
		if column == nil { // a later step refuses the name
			continue
		}
		need := contract.Need{Column: name, Type: contract.TypeName(column)}
		if slices.Contains(key, name) {
			need.Use = contract.InKey
		} else if slices.Contains(versions, name) {
			need.Use = contract.InOrder
		}
		if need.Use == contract.InKey && d != nil && job.Replaces == compiled.ReplaceNothing {
			need.Type = "" // all its rows would meet one stored row
		} else if slices.Contains(statedColumns(job, d, stated), name) {
			continue
		}
		needs = append(needs, need)
	}
	return needs, nil
}

// Lacking returns the failures of the files that lack needed columns; nil if there are none. The columns of the files
// that have all of them count as known.
func Lacking(in *footers.Input, n contract.Needs) *LackingError {
	if len(n.Columns) == 0 {
		return nil
	}
	headers := in.Headers()
	lacking, seen := map[int]contract.Header{}, map[*string]bool{}
	for i, own := range headers {
		if len(own) == 0 || seen[&own[0]] || in.Files[i].Rewritten {
			continue
		}
		h := contract.Header(slices.Concat(own, hive.Names(in.Files[i].RelPath)))
		if len(n.Lacked(h)) > 0 {
			lacking[i] = h
			continue
		}
		seen[&own[0]] = len(n.Lacked(own)) == 0 // so the other files with this header have them, too
		n.Known = append(slices.Clip(n.Known), lists.Without(h, n.Known)...)
	}
	e := &LackingError{Files: map[string]error{}}
	for i := len(headers) - 1; i >= 0 && len(lacking) > 0; i-- {
		if lacking[i] == nil {
			continue
		}
		if err := n.Check(in.Files[i].Path, lacking[i]); err != nil {
			e.error, e.Files[in.Files[i].Path] = err, err
		}
	}
	if e.error == nil {
		return nil
	}
	return e
}

// LackingAlsoInJSON is Lacking, and also reads JSON files until each has shown the columns.
func (s *Survey) LackingAlsoInJSON(ctx context.Context, fsys vfs.FS, n contract.Needs) (*LackingError, error) {
	in := s.Schema.Input
	if !isJSON(in) || len(n.Columns) == 0 {
		return Lacking(in, n), nil
	}
	needed := lists.Of(n.Columns, func(c contract.Need) string { return c.Column })
	failures := make([]error, len(in.Files))
	err := parallel.Each(ctx, footers.FilesAtOnce, len(in.Files), func(i int) error {
		lacked, own, err := in.Lacked(ctx, footers.Options{FS: fsys, Job: &s.Job}, i, needed)
		if own != nil { // it has rows
			failures[i] = n.Check(in.Files[i].Path,
				slices.Concat(lists.Without(needed, lacked), lists.Filter(hive.Names(in.Files[i].RelPath), n.Known.Has)))
		}
		return err
	})
	e := &LackingError{Files: map[string]error{}}
	for i, failure := range slices.Backward(failures) {
		if failure != nil {
			e.error, e.Files[in.Files[i].Path] = failure, failure
		}
	}
	if err != nil || e.error == nil {
		return nil, err
	}
	return e, nil
}
