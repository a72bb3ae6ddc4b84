package input

import (
	"context"
	"slices"

	"github.com/sluice-engine/sluice/dataset/table/source"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// found is what a job reads: a table, or the files at some paths.
type found struct {
	// ofTable has the data files of a table; nil for any other input.
	ofTable *listing.Listing
	// paths is the argument of listing.List for any other input.
	paths tableformat.Input
}

// list returns the files of the input, and adds the notes about them to the request. dir is the directory of an output
// of plain files, or "".
func (in found) list(ctx context.Context, r *survey.Request, dir string) (files listing.Listing, err error) {
	if in.ofTable != nil {
		return *in.ofTable, nil
	}
	files, r.Notes, err = listing.List(ctx, r.FS, &r.Job, in.paths, dir)
	return files, err
}

// findInput decides whether the input of a job is a table, and then completes the request. The search that keeps the
// files of tables out of a listing also finds a table at a path, so plain files need no request for that.
func findInput(ctx context.Context, r *survey.Request) (in found, err error) {
	job := &r.Job
	inGlue, err := directoryInGlue(ctx, r)
	if inGlue != nil {
		in.ofTable, err = listDirectory(ctx, r, inGlue)
	}
	if inGlue != nil || err != nil {
		return in, err
	}
	in.paths = tableformat.InputOf(job.Spec())
	if r.Searched != nil {
		in.paths = *r.Searched
	}
	inCatalog := readsCatalog(job)
	if !inCatalog {
		if in.paths, err = in.paths.Examine(ctx, r.FS); err != nil {
			return in, err
		}
	}
	var files *source.Files
	if inCatalog || in.paths.MayBeTable() {
		o := source.Options{Paths: job.Input, Catalog: job.Catalog, AsOf: job.AsOf, Where: job.Where,
			WriterTimeZone: job.WriterTimeZone, Replaced: job.Replaces == compiled.ReplaceAll && listing.ReplacesInput(job),
			Searched: in.paths, Select: job.Select}
		if files, err = source.Input(ctx, r.FS, o); err != nil {
			return in, err
		}
	}
	if files == nil {
		// A query refuses the option if none of its inputs is a table.
		if job.AsOf != "" && (r.Purpose == schemas.ForFiles || r.Purpose == schemas.ForRows) {
			err = NoTableAsOf()
		}
		return in, err
	}
	if err := refuseFileOptions(job, r.Purpose); err != nil {
		return in, err
	}
	r.Table, r.TableParts = files.Reading, files.TimeParts
	r.TableProperties = files.Properties
	r.Notes = append(r.Notes, files.Notes...)
	in.ofTable = &listing.Listing{Files: files.Found}
	return in, nil
}

// readsCatalog reports whether an input of a job is a table in its catalog.
func readsCatalog(job *compiled.Job) bool {
	return slices.ContainsFunc(job.Input, func(path string) bool {
		_, ok := job.InCatalog(path)
		return ok
	})
}

// NoTableAsOf returns the failure of a job that selects the state of a table, and reads none.
func NoTableAsOf() error {
	return model.Failf(model.ReasonUser, "as_of: no input is a table, and plain files have no earlier versions: "+
		"remove this option")
}

// refuseFileOptions returns an error for an option that selects files or reads their paths, in a job that reads a
// table. The options of a query are also for its other inputs.
func refuseFileOptions(job *compiled.Job, purpose schemas.Purpose) error {
	own := purpose != schemas.ForQuery
	for _, o := range []struct {
		flag string
		set  bool
	}{
		{"--new", job.From == compiled.NewFiles}, {"--file-name-column", job.FileNameColumn != ""},
		{"--exclude", own && len(job.Exclude) > 0}, {"--base", own && job.Base != ""},
		{"--hive-types", own && len(job.HiveTypes) > 0}, {"--schema", own && job.Schema != ""},
		{"--plain-files", own && job.PlainFiles},
	} {
		if o.set {
			return model.Failf(model.ReasonUser, "input %s is a table, whose metadata determine its files and columns: remove %s",
				job.Input[0], o.flag)
		}
	}
	return nil
}

// searchEarly searches for the tables around the input of a job while its output is resolved, if both are in buckets.
// It returns nil otherwise, and after an error: a job that finds its key in a table does not need its input.
func searchEarly(ctx context.Context, fsys vfs.FS, job *compiled.Job) *tableformat.Input {
	isLocal := func(path string) bool { return !storage.IsURL(path) }
	if job.InPlace() || isLocal(job.Out) || slices.ContainsFunc(job.Input, isLocal) {
		return nil
	}
	in, err := tableformat.InputOf(job.Spec()).Examine(ctx, fsys)
	if err != nil {
		return nil
	}
	return &in
}
