package plan

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/existing"
	"github.com/sluice-engine/sluice/plan/listing"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/filenames"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// CheckStillEmpty returns a conflict if the job was planned for an output without files and the output has files now.
// The caller holds the claim on the output, so no other job adds files between this check and the end of this job.
func CheckStillEmpty(ctx context.Context, fsys vfs.FS, s *survey.Survey) error {
	if s.Nothing != "" || s.Schema.Dataset.HasFiles() || !existing.AddsFiles(&s.Spec) {
		return nil
	}
	now, err := existing.List(ctx, fsys, s.Spec.Out)
	if err == nil && len(now) > 0 {
		err = model.Failf(model.ReasonConflict,
			"output %s was empty when the job was planned, and has files now, such as %s: run the job again", s.Spec.Out,
			now[0].RelPath)
	}
	return err
}

// Replaces returns the files that the job may remove from its output. old are the files that the output had when it was
// claimed. A compaction removes the files that it has read, and their summaries; so does an append that writes files
// again. A job that overwrites its input must have read all of it: a data file that was added after the job listed its
// input and before it claimed the output would be lost.
func Replaces(s *survey.Survey, old []layout.OldFile) ([]layout.OldFile, error) {
	if s.Spec.Again {
		return replacedAgain(s, old)
	}
	if s.Nothing != "" { // it changes only its read list
		return nil, nil
	}
	if s.Rewrites() {
		if err := checkSameFiles(s, old); err != nil {
			return nil, err
		}
	}
	if s.Spec.Mode == model.ModeCompact || s.Rewrites() {
		overwritten, err := s.Replaced.Files(old)
		overwritten = slices.DeleteFunc(overwritten, func(f layout.OldFile) bool { return commit.IsSummary(f.Path) })
		if len(s.Schema.Dataset.MovedColumns()) > 0 { // the directories that keys have recorded get other names
			overwritten = append(overwritten,
				slices.DeleteFunc(slices.Clone(old), func(f layout.OldFile) bool { return !publish.IsKeyPartitions(f.Path) })...)
		}
		return slices.Concat(readFrom(s.Files(), s.Spec.Out), overwritten, commit.Summaries(old)), err
	}
	return replacedByOverwrite(s, old)
}

// replacedAgain returns the files of the partitions that a job with --again loads again, and those that it writes again
// for a wider type.
func replacedAgain(s *survey.Survey, old []layout.OldFile) ([]layout.OldFile, error) {
	replaced, err := s.ReplacedAgain(old)
	if err != nil || !s.Rewrites() {
		return replaced, err
	}
	return slices.Concat(replaced, readFrom(s.Files(), s.Spec.Out)), checkSameFiles(s, old)
}

// replacedByOverwrite returns the files that an overwrite removes. If the output is also an input, the job removes the
// only copy of its rows, so a file that the job has not read is an error.
func replacedByOverwrite(s *survey.Survey, old []layout.OldFile) ([]layout.OldFile, error) {
	roots := listing.ReplacedInputs(&s.Spec)
	if len(roots) == 0 {
		return old, nil
	}
	read := map[layout.OldFile]bool{}
	for _, f := range readFrom(s.Files(), roots[0]) {
		read[f] = true
	}
	for _, f := range old {
		if c := filenames.Classify(f.Path); c == filenames.Unfinished || c == filenames.Backup {
			return nil, model.Failf(model.ReasonUser,
				"the job replaces all files in its input %s, but does not read %s, which by its name is unfinished or a backup: "+
					"move this file, or choose another --out", s.Spec.Out, f.Path)
		}
		if _, companion := filenames.ValuesOf(f.Path); companion && parquet.Visible(f.Path, f.Size) && !read[f] {
			return nil, model.Failf(model.ReasonUser,
				"the job replaces all files in its input %s, but does not read %s, which by its name has the keys or headers "+
					"of Kafka messages: move this file, or choose another --out", s.Spec.Out, f.Path)
		}
		if parquet.Visible(f.Path, f.Size) && !read[f] {
			return nil, model.Failf(model.ReasonConflict,
				"%s in %s was added or changed while the job was planned, and the job replaces its input: run the job again",
				f.Path, s.Spec.Out)
		}
	}
	if len(s.Spec.Input) > len(roots) || len(s.Spec.Stages) > 0 {
		return old, nil
	}
	// The output keeps its rows, so its read list and its keys stay valid.
	return withoutValidMarkers(&s.Spec, old), nil
}

// withoutValidMarkers returns the files of an output that its own rows replace. The partitions of a key stay valid only
// if the rows stay in their directories, and so do the markers of jobs that had one of these directories as output.
func withoutValidMarkers(spec *model.JobSpec, old []layout.OldFile) []layout.OldFile {
	retyped := slices.Concat(model.TypedColumns(spec.Types), model.TypedColumns(spec.HiveTypes))
	firstRenamed := slices.IndexFunc(spec.PartitionBy, func(by string) bool {
		part, _ := model.ParseTimePart(by)
		return slices.Contains(retyped, cmp.Or(part.Column, by))
	})
	columns := model.DirectoryColumns(spec.PartitionBy)
	staying := columns // whose directories keep their names
	if firstRenamed >= 0 {
		staying = columns[:firstRenamed]
	}
	m := publish.MarkersAmong(lists.Of(old, func(f layout.OldFile) string { return f.Path }))
	valid := lists.Set(m.PartitionMarkersBy(columns))
	return slices.DeleteFunc(old, func(f layout.OldFile) bool {
		switch dir, kind := publish.InnerMarker(f.Path); {
		case publish.IsKeyPartitions(f.Path):
			return valid[f.Path] && firstRenamed < 0
		case kind == publish.InnerList:
			return isPartitionBy(dir, staying)
		case kind == publish.InnerDescription:
			// It keeps the forms of its directory. One above further directories would give jobs there the old types.
			return isPartitionBy(dir, staying) && strings.Count(dir, "/")+1 == len(columns) && spec.Where == ""
		}
		return publish.IsMarker(f.Path)
	})
}

// isPartitionBy reports whether the names of a directory below an output are those of the first of some columns.
func isPartitionBy(dir string, columns []string) bool {
	for i, name := range strings.Split(dir, "/") {
		if column, _, _, ok := hive.ParseDir(name); !ok || i >= len(columns) || column != columns[i] {
			return false
		}
	}
	return true
}

// checkSameFiles returns a conflict if the dataset has got files since its types were read: they can have the old
// types.
func checkSameFiles(s *survey.Survey, old []layout.OldFile) error {
	known := make(map[string]bool, len(s.Schema.Dataset.Files))
	for _, f := range s.Schema.Dataset.Files {
		known[f.RelPath] = true
	}
	for _, f := range old {
		if parquet.Visible(f.Path, f.Size) && !known[f.Path] && !commit.IsSummary(f.Path) && !commit.IsEmptyFile(f.Path) {
			return model.Failf(model.ReasonConflict,
				"%s in %s was added while the job was planned, and can have the old types: run the job again", f.Path, s.Spec.Out)
		}
	}
	return nil
}

// readFrom returns those of the files that a job reads which are in an input directory.
func readFrom(read []layout.File, in string) []layout.OldFile {
	var files []layout.OldFile
	for _, f := range read {
		if listing.IsBelow(in, f.Path) {
			rel := strings.TrimPrefix(f.Path, strings.TrimSuffix(in, "/")+"/")
			files = append(files, layout.OldFile{Path: rel, Size: f.Size, ModTime: f.ModTime, ETag: f.ETag})
		}
	}
	return files
}
