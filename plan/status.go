package plan

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"

	"github.com/sluice-engine/sluice/dataset/status"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compact"
	"github.com/sluice-engine/sluice/plan/destination"
	"github.com/sluice-engine/sluice/plan/existing"
	"github.com/sluice-engine/sluice/plan/landing"
	"github.com/sluice-engine/sluice/plan/listing"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// StatusOptions are the fields of model.JobSpec that a status depends on. The zero value has their defaults.
type StatusOptions struct {
	ReadList       string
	TargetFileSize model.Size
	Catalog        string
}

// Status describes an output and its read list. It reads the footers of the output, and changes nothing.
func Status(ctx context.Context, fsys vfs.FS, out string, o StatusOptions) (*status.Output, error) {
	// A status names the partitions that this job would rewrite.
	compaction := model.JobSpec{Input: []string{out}, Out: out, Mode: model.ModeCompact, ReadList: o.ReadList,
		TargetFileSize: o.TargetFileSize, Catalog: o.Catalog}
	compaction.Normalize()
	compaction, err := listing.Absolute(compaction)
	if err != nil {
		return nil, err
	}
	d, err := destination.Existing(ctx, fsys, compaction)
	if err != nil {
		return nil, err
	}
	return outputOf(d).status(ctx, fsys, &compaction)
}

func (plainOutput) status(ctx context.Context, fsys vfs.FS, spec *model.JobSpec) (*status.Output, error) {
	s, places, err := landing.StatusOf(ctx, fsys, spec.Out, spec.ReadList)
	if err != nil {
		return nil, err
	}
	if s.Description, err = existing.Summarize(ctx, fsys, spec.Out); err != nil {
		return nil, err
	}
	found, _, err := compact.List(ctx, fsys, spec)
	switch {
	case errors.Is(err, model.ErrNoFiles) && (s.Version > 0 || s.Claimed || s.Description != nil):
		landing.WarnOfRemoved(s, places, nil)
		return s, nil
	case errors.Is(err, model.ErrNoFiles) || errors.Is(err, fs.ErrNotExist):
		return nil, model.Failf(model.ReasonUser,
			"%s has neither data files nor a read list: name the --out of a job that has succeeded", spec.Out)
	case err != nil:
		return nil, err
	}
	dirs := map[string]bool{}
	for _, f := range found {
		dirs[path.Dir(f.RelPath)] = true
		s.Files++
		s.Bytes += f.Size
	}
	s.Partitions = int64(len(dirs))
	landing.WarnOfRemoved(s, places, dirs)
	if !slices.ContainsFunc(found, func(f parquet.Found) bool { _, other := formats.Of(f.Path); return !other }) {
		s.Rows = -1
		return s, nil
	}
	described := s.Description != nil && s.Description.Stored
	rows, partitions, err := compact.Inspect(ctx, fsys, spec, found, described)
	if err != nil {
		return nil, err
	}
	s.Rows = rows
	for _, p := range partitions {
		if p.Rewrite > 0 {
			s.Compact = append(s.Compact, p)
		}
	}
	return s, nil
}

// StatusOfInput returns whether and when an output has read a file.
func StatusOfInput(ctx context.Context, fsys vfs.FS, out, file string, o StatusOptions) (*landing.InputStatus, error) {
	if file == "" {
		return nil, model.Failf(model.ReasonUser, "--file is empty: name a file of the landing zone")
	}
	spec, err := listing.Absolute(model.JobSpec{Input: []string{file}, Out: out, ReadList: o.ReadList, Catalog: o.Catalog})
	if err != nil {
		return nil, err
	}
	d, err := destination.Find(ctx, fsys, spec)
	if err != nil {
		return nil, err
	}
	return outputOf(d).statusOfInput(ctx, fsys, &spec)
}

func (plainOutput) statusOfInput(ctx context.Context, fsys vfs.FS, spec *model.JobSpec) (*landing.InputStatus, error) {
	return landing.StatusOfInput(ctx, fsys, spec.Out, spec.ReadList, spec.Input[0])
}
