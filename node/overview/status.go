// Package overview describes an output for `sluice status`: its files, its read list, and what readers would stumble
// over.
package overview

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/scope"
	"github.com/sluice-engine/sluice/dataset/status"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/compact"
	"github.com/sluice-engine/sluice/plan/input/landing"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/output/guard"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/survey"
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
	spec := model.JobSpec{Input: []string{out}, Out: out, Mode: model.ModeCompact, ReadList: o.ReadList,
		TargetFileSize: o.TargetFileSize, Catalog: o.Catalog}
	// Nothing is committed, so the statements that a commit needs from the user do not matter.
	spec.AssumeSafeWriters, spec.WillRegenerateManifest = true, true
	spec.Normalize()
	compaction, err := compiled.Located(ctx, fsys, spec)
	if err != nil {
		return nil, err
	}
	d, err := output.Existing(ctx, fsys, compaction)
	if err != nil {
		return nil, err
	}
	if d.Kind == output.Table {
		return tableOutput{d}.status(ctx, fsys, &compaction)
	}
	return ofFiles(ctx, fsys, &compaction)
}

func ofFiles(ctx context.Context, fsys vfs.FS, job *compiled.Job) (*status.Output, error) {
	s, places, err := landing.StatusOf(ctx, fsys, job.Out, job.ReadList)
	if err != nil {
		return nil, err
	}
	if s.Description, err = existing.Summarize(ctx, fsys, job.Out); err != nil {
		return nil, err
	}
	if job.Glue != nil {
		s.Glue = &job.Glue.GlueTable
	}
	found, _, err := existing.Selected(ctx, fsys, job)
	switch {
	case errors.Is(err, model.ErrNoFiles) && (s.Version > 0 || s.Claimed || s.Description != nil),
		err == nil && len(found) == 0:
		return s, landing.WarnOfRemoved(ctx, fsys, s, places, nil)
	case errors.Is(err, fs.ErrNotExist):
		return nil, model.Failf(model.ReasonUser, "%s does not exist", job.Out)
	case errors.Is(err, model.ErrNoFiles):
		return nil, model.Failf(model.ReasonUser, "%w", err)
	case err != nil:
		return nil, err
	}
	found, documents := scope.WithoutDocuments(found)
	s.Problems = append(s.Problems, documentProblems(documents)...)
	dirs := map[string]bool{}
	for _, f := range found {
		dirs[path.Dir(f.RelPath)] = true
		s.Files++
		s.Bytes += f.Size
	}
	s.Partitions = int64(len(dirs))
	if err := landing.WarnOfRemoved(ctx, fsys, s, places, dirs); err != nil {
		return nil, err
	}
	s.FileSizes = sizesOf(lists.Of(found, func(f parquet.Found) int64 { return f.Size }))
	var in compact.Inspection
	named, _ := formatsOf(job.Out, found, nil)
	hasFooters := strings.Contains(named, string(model.FormatParquet))
	if hasFooters {
		if in, err = compact.Inspect(ctx, fsys, job, found, s.Description != nil && s.Description.Stored); err != nil {
			return nil, err
		}
	}
	format, ofFormats := formatsOf(job.Out, found, in.Files)
	columns, ofPartitions := partitionProblems(job.Out, found)
	s.Format, s.Problems = format, append(s.Problems, slices.Concat(ofFormats, ofPartitions)...)
	// Jobs leave out files of 0 bytes, so found lacks them.
	all, err := parquet.ListAll(ctx, fsys, job.Input, nil)
	if err != nil {
		return nil, err
	}
	s.Problems = append(s.Problems, emptyProblems(all.Empty)...)
	isFile := len(found) == 1 && found[0].Path == job.Out
	if isFile {
		s.File = new(status.SingleFile)
	}
	if !hasFooters {
		return s, describeRecords(ctx, fsys, s, columns)
	}
	s.Rows, s.Examined = in.Rows, "the footers of all files, and none of their rows"
	s.Problems = append(s.Problems, foreignProblems(in.Files)...)
	s.Problems = append(s.Problems, damageProblems(in.Files)...)
	s.Problems = append(s.Problems, variantProblems(job.Out, in.Files)...)
	s.Problems = append(s.Problems, schemaProblems(job.Out, in.Files, columns, ofPartitions)...)
	s.Compact = changed(in.Partitions)
	if isFile && s.Rows >= 0 { // damage is among the problems
		if s.File, err = describeParquet(fsys, job.Out); err != nil {
			return nil, err
		}
	}
	return s, misreadInDirectory(ctx, fsys, s, in.Files)
}

// changed returns the partitions in which a compaction would rewrite a file.
func changed(partitions []layout.Compaction) []layout.Compaction {
	return slices.DeleteFunc(append([]layout.Compaction{}, partitions...),
		func(p layout.Compaction) bool { return p.Rewrite == 0 })
}

// describeRecords completes the status of CSV, NDJSON, Arrow or Avro files. They have no footers, so it plans a job
// that reads them. columns are those of the directories.
func describeRecords(ctx context.Context, fsys vfs.FS, s *status.Output, columns []string) error {
	s.Rows = -1
	s.Examined = "the names of all files; the columns and their types are from a sample of their beginnings"
	if len(s.Problems) > 0 { // the job would report the same
		s.Examined = "the names of all files"
		return nil
	}
	read := model.JobSpec{Input: []string{s.Out}, NoShuffle: true}
	read.Normalize()
	planned, err := plan.Look(ctx, read, survey.Request{FS: fsys, Purpose: schemas.ForRows})
	if err != nil {
		if reason := model.AsFailure(err, model.ReasonIO).Reason; reason != model.ReasonUser && reason != model.ReasonInput {
			return err
		}
		s.Problems = append(s.Problems,
			status.Problem{Text: "a job cannot read the files without options", Help: err.Error()})
		return nil
	}
	if s.Description != nil && s.Description.Stored {
		return nil
	}
	all := planned.Schema.Columns
	d := description.Description{Format: model.Format(s.Format), Schema: all, Empty: make([]bool, all.NumColumns())}
	s.Description = d.Summary().WithPartitions(columns)
	return nil
}

// StatusOfInput returns whether and when an output has read a file.
func StatusOfInput(ctx context.Context, fsys vfs.FS, out, file string, o StatusOptions) (*landing.InputStatus, error) {
	if file == "" {
		return nil, model.Failf(model.ReasonUser, "--file is empty: name a file of the landing zone")
	}
	job, err := compiled.Located(ctx, fsys, model.JobSpec{Input: []string{file}, Out: out, ReadList: o.ReadList, Catalog: o.Catalog})
	if err != nil {
		return nil, err
	}
	d, err := output.Find(ctx, fsys, job)
	if err = cmp.Or(guard.Paths(&job), err); err != nil {
		return nil, err
	}
	if d.Kind == output.Table {
		return tableOutput{d}.statusOfInput(ctx, fsys, &job)
	}
	return landing.StatusOfInput(ctx, fsys, job.Out, job.ReadList, job.Input[0])
}
