package input

import (
	"context"
	"errors"
	"slices"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/output/loss"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// storedRows surveys the output of a job that only removes rows. It opens no more than the description needs, because
// the condition of the job can rule out most files by their directories.
func storedRows(ctx context.Context, r survey.Request, out output.Output) (s *survey.Survey, err error) {
	if out.Kind == output.Table {
		return storedInTable(ctx, r, out)
	}
	s = &survey.Survey{Job: r.Job}
	dir := r.Job.Out
	switch s.Searched, s.Notes, err = output.Searched(ctx, r.FS, &r.Job); {
	case errors.Is(err, model.ErrNoFiles) && exists(ctx, r.FS, dir):
		// A delete of the last rows can be repeated, but a misspelled path must remain an error.
		return &survey.Survey{Job: r.Job}, nil
	case err != nil:
		return nil, err
	}
	if err := loss.OneDataset(ctx, r.FS, &r.Job, s.Searched); err != nil || len(s.Searched) == 0 {
		return s, err
	}
	for _, f := range s.Searched {
		if format, other := formats.Of(f.Path); other {
			return nil, model.Failf(model.ReasonUser, "%s is a %s file, and Sluice removes rows in place only from Parquet "+
				"files: write the rows that you want to keep to a new place with sluice repartition, or move the file out of "+
				"the dataset",
				f.Path, format)
		}
		if f.Path == dir {
			return nil, model.Failf(model.ReasonUser, "%s is a single file, and Sluice removes rows in place only from a "+
				"directory or a table: name its directory if all files there belong to one dataset, or write the rows that you "+
				"want to keep to a new file with sluice convert", dir)
		}
	}
	s.Dataset, err = existing.Look(ctx, r.FS, dir, model.FormatParquet, model.TextOptions{})
	return s, err
}

func storedInTable(ctx context.Context, r survey.Request, out output.Output) (*survey.Survey, error) {
	// With Replaced, a doubt about the stored values is an error: it is one about their keys.
	s, err := out.Snapshot(ctx, r.FS, &r.Job, table.ReadOptions{Mode: r.Job.Operation(), NoFiles: true, Replaced: true,
		DeletesFiles: r.Job.DeletesFiles()})
	if err != nil {
		return nil, err
	}
	columns, err := tableschema.Job(s.Fields)
	if err != nil {
		return nil, err
	}
	forms, _ := description.FormsOfTable(s.Properties) // without them, a file of keys is read like any other
	return &survey.Survey{Job: r.Job, Notes: slices.Concat(s.Notes, s.SettingNotes), Table: &survey.Table{Snapshot: s},
		Dataset: existing.OfTable(out.Ref.Name, columns, forms, nil)}, nil
}

func exists(ctx context.Context, fsys vfs.FS, dir string) bool {
	if !storage.IsURL(dir) {
		_, err := fsys.Stat(dir)
		return err == nil
	}
	old, err := existing.AllFiles(ctx, fsys, dir)
	return err == nil && len(old) > 0
}
