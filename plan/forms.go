package plan

import (
	"context"
	"errors"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/existing"
	"github.com/sluice-engine/sluice/plan/footers"
	"github.com/sluice-engine/sluice/plan/siblings"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// FormsOfOutput returns the forms of the text that earlier jobs have read: into the dataset or the table to which a job
// adds rows, or else into the dataset of which its output is a partition. The plan of the output reports forms that are
// damaged.
func FormsOfOutput(ctx context.Context, fsys vfs.FS, spec model.JobSpec) (f footers.OutputForms, err error) {
	if _, inCatalog := spec.InCatalog(spec.Out); !inCatalog {
		if spec.Out, err = storage.Absolute(spec.Out); err != nil {
			return f, model.AsFailure(err, model.ReasonUser)
		}
	}
	f.Adds = existing.AddsFiles(&spec)
	if f.Adds {
		ref, isTable, err := locate.Find(ctx, fsys, &spec, spec.Out)
		if err != nil {
			return f, err
		}
		if isTable {
			f.Forms, err = formsOfTable(ctx, fsys, &spec, ref)
			return f, err
		}
		stored, err := existing.ReadStored(ctx, fsys, spec.Out)
		if err != nil {
			return f, err
		}
		if stored.Description != nil {
			f.Forms = stored.Description.Forms
			return f, nil
		}
	}
	if around := siblings.Of(fsys, &spec); around != nil {
		return footers.OutputForms{Forms: around.Forms(ctx)}, nil
	}
	return f, nil
}

// formsOfTable returns the forms that a table stores, which need not exist.
func formsOfTable(ctx context.Context, fsys vfs.FS, spec *model.JobSpec, ref locate.Ref) (f model.Forms, err error) {
	t, err := locate.Open(fsys, spec, ref)
	if err != nil {
		return f, err
	}
	defer func() { err = errors.Join(err, t.Close()) }()
	s, err := t.Read(ctx, table.ReadOptions{NoFiles: true})
	if errors.Is(err, table.ErrNoTable) {
		return f, nil
	}
	if err == nil {
		f, _ = description.FormsOfTable(s.Properties)
	}
	return f, err
}
