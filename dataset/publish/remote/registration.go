package remote

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/glue"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
)

// This file has what the steps do besides if the output is a table in Glue:
//
//	record   refuses the partitions that the job may not change, and records the new ones
//	commit   creates the table or adds its columns, before the commit point, since another program can prevent that
//	finish   registers the new partitions, removes the old files, and drops the partitions that have none left
//
// So a new partition appears with all its files, and no row is hidden while Glue refuses a call.

// registration is the part of a publish record that concerns Glue.
type registration struct {
	layout.GlueTable
	// New are the directories that become partitions, and Emptied those that lose files and get none.
	New     []string `json:"new,omitempty"`
	Emptied []string `json:"emptied,omitempty"`
	// Retyped are partitions with earlier types, all of whose files the job replaces.
	Retyped []string `json:"retyped,omitempty"`
}

// dirsOf returns the sorted directories of the partitions that have some files.
func dirsOf(t *glue.Table, files []string) []string {
	dirs := map[string]bool{}
	for _, file := range files {
		if dir, _, ok := t.DirOf(file); ok && dir != "" && !commit.IsEmptyFile(file) {
			dirs[dir] = true
		}
	}
	return slices.Sorted(maps.Keys(dirs))
}

func dataAmong(files []layout.OldFile) []string {
	return lists.Of(lists.Filter(files, publish.IsData), func(f layout.OldFile) string { return f.Path })
}

// planRegistration returns what a job has to do in Glue after its commit point; nil for nothing.
func (p place) planRegistration(ctx context.Context, a commit.StepArgs, added []string,
	removed []layout.OldFile) (*registration, error) {
	r := a.Replacement.Registration
	if r == nil {
		return nil, nil
	}
	t, err := glue.Planned(ctx, r, p.url.String())
	if err != nil {
		return nil, err
	}
	written := dirsOf(t, added)
	for _, file := range added {
		if _, _, ok := t.DirOf(file); !ok && !publish.IsMarker(file) && !commit.IsEmptyFile(file) {
			return nil, model.Failf(model.ReasonUser, "readers of table %s would not find the file %s: name its partition "+
				"columns %s, in lower case", t, model.Value(file), strings.Join(t.Statement.PartitionBy, ", "))
		}
	}
	if !t.HasList() {
		return nil, t.CheckNew(written)
	}
	next := &registration{GlueTable: t.GlueTable, Emptied: lists.Without(dirsOf(t, dataAmong(removed)), written)}
	found, err := t.Lookup(ctx, slices.Concat(written, next.Emptied))
	if err != nil {
		return nil, err
	}
	for _, dir := range slices.Sorted(maps.Keys(found)) {
		if found[dir].IsForeign() {
			return nil, t.RefuseChange(found[dir])
		}
	}
	isNew := func(dir string) bool { return found[dir] == nil }
	next.New = lists.Filter(written, isNew)
	filled, err := p.withData(ctx, t, next.New, func(file string) bool { return strings.Contains(file, p.uuid) })
	if err != nil {
		return nil, err
	}
	if dirs := append(filled, lists.Filter(next.Emptied, isNew)...); len(dirs) > 0 {
		return nil, model.Failf(model.ReasonUser, "%s has data files, but is no partition of table %s, so the job would "+
			"bring back or remove rows that the table does not have: add the partition in Glue, or remove these files",
			model.Value(t.Location+"/"+dirs[0]), t)
	}
	if len(r.Columns) > 0 {
		next.Retyped = lists.Filter(written, func(dir string) bool { return !isNew(dir) && found[dir].OtherType != "" })
	}
	if dirs := next.Retyped; len(dirs) > 0 && a.Replacement.Scope == layout.ScopeFiles {
		return nil, model.Failf(model.ReasonUser, "column %q has another type in the partition %s than in table %s, so "+
			"readers would fail on new files there: first convert the old ones with `sluice repartition table:%[3]s "+
			"--out-table %[3]s --catalog %s --mode overwrite`", found[dirs[0]].OtherType, model.Value(dirs[0]), t,
			layout.Quote(t.Catalog))
	}
	if r.ListsAll && a.Replacement.Scope == layout.ScopeWritten { // a value can have another spelling there
		all, err := t.Partitions(ctx)
		if err == nil {
			err = publish.CheckForeign(t, all, a, added)
		}
		if err != nil {
			return nil, err
		}
	}
	return next, t.CheckNew(next.New)
}

// withData returns those directories of some partitions that have a data file for which ignore is false.
func (p place) withData(ctx context.Context, t *glue.Table, dirs []string,
	ignore func(file string) bool) ([]string, error) {
	prefixes := lists.Of(dirs, func(dir string) string { return p.prefix + dir + "/" })
	if len(dirs) > maxTrips*atOnce {
		prefixes = []string{p.prefix}
	}
	objects := make([][]storage.Info, len(prefixes))
	err := parallel.Each(ctx, atOnce, len(prefixes), func(i int) (err error) {
		objects[i], err = p.bucket.List(ctx, prefixes[i])
		return err
	})
	files, _ := p.filesAmong(slices.Concat(objects...))
	filled := lists.Set(dirsOf(t, slices.DeleteFunc(dataAmong(files), ignore)))
	return lists.Filter(dirs, func(dir string) bool { return filled[dir] }), err
}

// listOwn is list without the files that the table of a job lacks, if its plan has left those out.
func (p place) listOwn(ctx context.Context, a commit.StepArgs) ([]layout.OldFile, holdsByPath, error) {
	files, holds, err := p.list(ctx)
	r := a.Replacement.Registration
	if err != nil || r == nil || !r.ListsAll {
		return files, holds, err
	}
	t, err := glue.Planned(ctx, r, p.url.String())
	if err != nil {
		return nil, nil, err
	}
	// A file that another program puts into a new partition is a conflict, too.
	own := lists.Filter(dataAmong(files), func(file string) bool { return strings.Contains(file, p.uuid) })
	all, err := t.Partitions(ctx, dirsOf(t, own)...)
	if err != nil {
		return nil, nil, err
	}
	return publish.OfTable(t, all, files), holds, nil
}

// define creates the table of a job, or adds its new columns.
func (p place) define(ctx context.Context, a commit.StepArgs) error {
	if r := a.Replacement.Registration; r != nil && (r.Creates || r.Adds) {
		return glue.Define(ctx, r, p.url.String())
	}
	return nil
}

// register makes the new directories of a committed job partitions, and returns the table; nil if nothing is to do
// there. isOwn is false if another process ends the job.
func (p place) register(ctx context.Context, r *registration, isOwn bool) (*glue.Table, error) {
	if r == nil || len(r.New)+len(r.Emptied)+len(r.Retyped) == 0 {
		return nil, nil
	}
	t, err := glue.Reopen(ctx, r.GlueTable)
	if err != nil && !errors.Is(err, table.ErrNoTable) && !errors.Is(err, glue.ErrUnsupported) {
		return nil, err
	}
	// Whoever can write a record must not reach another table by it.
	if err != nil || !t.IsAt(p.url.String()) {
		if !isOwn { // the directory would otherwise accept no job again
			return nil, nil
		}
		return nil, model.Failf(model.ReasonUser, "another program has dropped or moved table %s while the job "+
			"published its files in %s", r.GlueTable, p.url)
	}
	if err := t.Register(ctx, r.New); err != nil {
		return nil, err
	}
	return t, t.Retype(ctx, r.Retyped)
}

// dropEmptied drops the partitions that have no data after a job has removed its old files. t is the result of register.
func (p place) dropEmptied(ctx context.Context, t *glue.Table, r *registration) (model.Notes, error) {
	if t == nil {
		return nil, nil
	}
	filled, err := p.withData(ctx, t, r.Emptied, func(string) bool { return false })
	if err != nil {
		return nil, err
	}
	empty := lists.Without(r.Emptied, filled)
	var done []string
	if len(r.New) > 0 {
		done = append(done, "has got "+model.NumberOf(int64(len(r.New)), "new partition"))
	}
	if len(empty) > 0 {
		done = append(done, "has lost "+model.NumberOf(int64(len(empty)), "empty partition"))
	}
	if len(done) == 0 {
		return nil, nil
	}
	return model.Notes{model.CodeTableCommit.Notef("table %s %s", t, strings.Join(done, ", and "))}, t.Drop(ctx, empty)
}

// Registering returns the directories of an output that committed jobs have yet to register in a table.
func Registering(ctx context.Context, b *storage.Bucket, key string, t *glue.Table) (dirs []string, _ error) {
	p := place{bucket: b, prefix: strings.TrimPrefix(strings.TrimSuffix(key, "/")+"/", "/")}
	s, err := published(ctx, b, []string{p.prefix})
	if err != nil {
		return nil, err
	}
	for name := range s {
		job, isCommit := strings.CutPrefix(name, p.control()+commitPrefix)
		if !isCommit {
			continue
		}
		p.job = model.JobID(job)
		r, _, err := p.readRecord(ctx)
		if err != nil {
			return nil, err
		}
		if r != nil && r.Glue != nil && r.Glue.String() == t.String() {
			dirs = append(dirs, r.Glue.New...)
		}
	}
	return dirs, nil
}
