// Package source makes the input of a job from the snapshot of a table: its files, and how tasks read them.
package source

import (
	"context"
	"errors"
	"path"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/dataset/table/prune"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/confine"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Options select the rows of an input. They are those of model.JobSpec.
type Options struct {
	Paths                []string // absolute
	Catalog, AsOf, Where string
	WriterTimeZone       string
	// Select has the terms of the job. Where can have the names that they give to columns.
	Select []string
	// Replaced is that of table.ReadOptions.
	Replaced bool
	// Searched is the result of a search around Paths, if the caller has one.
	Searched tableformat.Input
}

// Files are the data files of a table that a job reads.
type Files struct {
	Found   []parquet.Found
	Reading *model.TableReading
	Notes   model.Notes
	// Properties are those of the table.
	Properties map[string]string
	// TimeParts are the values of table.Field.TimePart that its columns have.
	TimeParts []string
}

// Input returns the files of an input that is a table, without those that have no row for Where. It returns nil for any
// other input.
func Input(ctx context.Context, fsys vfs.FS, o Options) (_ *Files, err error) {
	spec := &model.JobSpec{Catalog: o.Catalog, WriterTimeZone: o.WriterTimeZone}
	for _, input := range o.Paths {
		ref, isTable, err := locate.FindInput(ctx, fsys, spec, o.Searched, input)
		switch {
		case err != nil:
			return nil, err
		case isTable && len(o.Paths) > 1:
			return nil, model.Failf(model.ReasonUser, "input %s is a table, which cannot be read together with other "+
				"paths: run a job for each, or combine them with `sluice query` and UNION ALL", input)
		case isTable:
			t, err := locate.Open(fsys, spec, ref)
			if err != nil {
				return nil, err
			}
			files, err := read(ctx, t, o)
			return files, errors.Join(err, t.Close())
		}
	}
	return nil, nil
}

func (o *Options) forReading() (table.ReadOptions, error) {
	options := table.ReadOptions{AsOf: o.AsOf, Replaced: o.Replaced, NoList: true}
	if o.Where != "" {
		where, err := filter.Parse(o.Where)
		if err != nil {
			return options, err
		}
		options.StatsOf, options.Select = where.Columns(), prune.WithRows(where)
		if len(o.Select) > 0 {
			options.StatsOf, options.Select = renamedSelection(where, o.Where, o.Select)
		}
	}
	return options, nil
}

func read(ctx context.Context, t *locate.Opened, o Options) (*Files, error) {
	options, err := o.forReading()
	if err != nil {
		return nil, err
	}
	s, err := t.Read(ctx, options)
	if err != nil {
		return nil, err
	}
	return filesOf(s, options.Select, t.Store.Guard)
}

// Of is Input for a snapshot that the caller has made, and whose locations it has checked.
func Of(s *table.Snapshot, o Options) (*Files, error) {
	options, err := o.forReading()
	if err != nil {
		return nil, err
	}
	return filesOf(s, options.Select, nil)
}

func filesOf(s *table.Snapshot, selector table.Selector, guard *confine.Guard) (*Files, error) {
	chosen, err := Selected(s, selector)
	if err != nil {
		return nil, err
	}
	out := &Files{Found: make([]parquet.Found, len(chosen)), Notes: s.Notes, Properties: s.Properties}
	for _, f := range s.Fields {
		if f.TimePart != "" {
			out.TimeParts = append(out.TimeParts, f.TimePart)
		}
	}
	for i, f := range chosen {
		if err := CheckFormats(s, f); err != nil {
			return nil, err
		}
		if out.Found[i], err = Found(s, f, path.Base(f.Location)); err != nil {
			return nil, err
		}
	}
	if err := CheckAllowed(guard, s, chosen); err != nil {
		return nil, err
	}
	if out.Reading, err = Reading(s, s.AllFields(), chosen); err != nil {
		return nil, err
	}
	return out, nil
}

// CheckFormats returns a failure of ReasonUser if a data file, or one of its delete files, is not Parquet.
func CheckFormats(s *table.Snapshot, f *table.File) error {
	const advice = "Sluice reads only the Parquet files of a table: rewrite it with the program that has written it"
	if f.Format != string(model.FormatParquet) {
		return model.Failf(model.ReasonUser, "the data file %s has the format %s, and %s", f.Location, f.Format, advice)
	}
	for _, i := range f.Deletes {
		if d := &s.Deletes[i]; d.Kind != table.Vector && d.Format != string(model.FormatParquet) {
			return model.Failf(model.ReasonUser, "the delete file %s has the format %s, and %s", d.Location, d.Format, advice)
		}
	}
	return nil
}

// CheckAllowed returns a failure of ReasonUser unless jobs may read some data files and their deletes.
func CheckAllowed(guard *confine.Guard, s *table.Snapshot, files []*table.File) error {
	for _, f := range files {
		if err := guard.CheckInput(f.Location); err != nil {
			return err
		}
	}
	for _, d := range deletesOf(s, files) {
		if d.Location == "" {
			continue
		}
		if err := guard.CheckInput(d.Location); err != nil {
			return err
		}
	}
	return nil
}

// deletesOf returns the deletes that apply to one of some files, each once.
func deletesOf(s *table.Snapshot, files []*table.File) (deletes []*table.Delete) {
	applies := make([]bool, len(s.Deletes))
	for _, f := range files {
		for _, i := range f.Deletes {
			applies[i] = true
		}
	}
	for i := range s.Deletes {
		if applies[i] {
			deletes = append(deletes, &s.Deletes[i])
		}
	}
	return deletes
}
