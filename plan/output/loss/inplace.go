package loss

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/model/shell"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/filenames"
)

// An overwrite in place removes the only copy of its input. The functions in this file report what would not be in the
// output afterwards.

// ownInputs returns the surveys of the inputs that the job replaces as a whole.
func (g *gate) ownInputs() []*survey.Survey {
	return lists.Filter(g.Inputs, func(in *survey.Survey) bool {
		return g.replacesAll() && listing.ReplacesInput(&in.Job)
	})
}

func pathsOf(s *survey.Survey) []string {
	return lists.Of(s.Files(), func(f layout.File) string { return f.Path })
}

// checkPatterns refuses an overwrite in place whose patterns miss a data file of the output.
func (g *gate) checkPatterns(context.Context) error {
	for _, in := range g.ownInputs() {
		root := listing.ReplacedInputs(&in.Job)[0]
		if slices.Contains(in.Job.Input, root) {
			continue
		}
		isRead, isSpared := lists.Set(pathsOf(in)), publish.SparedIn(g.Job.Glue != nil)
		for _, f := range g.Old {
			_, isCompanion := filenames.ValuesOf(f.Path)
			if publish.IsData(f) && !isSpared(f.Path) && !isCompanion && !isRead[root+"/"+f.Path] {
				return model.Failf(model.ReasonUser, "the job replaces all files in %s, but its input does not select %s, "+
					"whose rows would be lost: move this file, change the pattern, or choose another --out", g.Job.Out, f.Path)
			}
		}
	}
	return nil
}

// checkUnread refuses an overwrite in place that removes a file which can have rows, and which it does not read.
func (g *gate) checkUnread(context.Context) error {
	if !g.replacesAll() || (!listing.ReplacesInput(&g.Job) && !g.Job.QueriesOutput()) {
		return nil
	}
	const unread = "the job replaces all files in its input %s, but does not read %s, which by its name %s: " +
		"move this file, or choose another --out"
	for _, f := range g.Replacement.Files {
		if f.Fate != layout.Dropped {
			continue
		}
		_, isCompanion := filenames.ValuesOf(f.Path)
		switch class := filenames.Classify(f.Path); {
		case class == filenames.Unfinished || class == filenames.Backup:
			return model.Failf(model.ReasonUser, unread, g.Job.Out, f.Path, "is unfinished or a backup")
		case !parquet.Visible(f.Path, f.Size):
		case isCompanion:
			return model.Failf(model.ReasonUser, unread, g.Job.Out, f.Path, "has the keys or headers of Kafka messages")
		case len(g.Job.Exclude) > 0 || g.Job.OnBadFile == model.BadFileSkip: // to run the job again would not help
			return model.Failf(model.ReasonUser, "the job replaces all files in its input %s, but leaves out %s, whose rows "+
				"would be lost: move this file, or choose another --out", g.Job.Out, f.Path)
		default:
			return ChangedMeanwhile(g.Job.Out, f.Path, "added or changed")
		}
	}
	return nil
}

// ChangedMeanwhile returns the conflict of an overwrite in place with a program that has changed one of its files.
func ChangedMeanwhile(out, file, how string) error {
	return model.Failf(model.ReasonConflict,
		"%s in %s was %s while the job was planned, and the job replaces its input: run the job again", file, out, how)
}

// checkBuckets refuses an overwrite in place that replaces the files of buckets by others.
func (g *gate) checkBuckets(context.Context) error {
	for _, in := range g.ownInputs() {
		kind, example := in.Job.FileBuckets.Partitioner(pathsOf(in))
		if example != "" && (kind != model.PartitionSparkBucket || in.Job.SparkTable == "") {
			return model.Failf(model.ReasonUser, "the overwrite would dissolve the buckets that the name of %s shows, so %s "+
				"could not read the new files as a bucketed table: if you do not need the buckets, add --file-buckets ignore",
				path.Base(example), existing.BucketReaders(kind)).WithCode(model.CodeBuckets)
		}
	}
	return nil
}

// droppedColumns returns a note if a job replaces a directory that it reads, and drops some of its columns. For a
// single file that is a warning.
func (g *gate) droppedColumns() model.Notes {
	if g.File.Input != "" {
		return lists.Of(unselected(g.Survey, g.File.Path, g.File.Input),
			func(n model.Note) model.Note { return n.Code.Warning(n.Text) })
	}
	if !g.replacesAll() {
		return nil
	}
	return unselected(g.Survey, g.Job.Out, listing.ReplacedInputs(&g.Job)...)
}

// unselected returns a note if a job does not select all columns of the plain files at or below some paths, which
// it replaces by out.
func unselected(s *survey.Survey, out string, roots ...string) model.Notes {
	if len(s.Job.Select) == 0 || s.Schema == nil || s.Schema.Input.Table != nil {
		return nil
	}
	columns := map[string]bool{}
	for _, root := range roots {
		maps.Copy(columns, columnsBelow(s.Schema.Input, root))
	}
	kept := lists.Set(lists.Of(slices.Concat(s.Job.Select, model.DirectoryColumns(s.Job.PartitionBy)), strings.ToLower))
	maps.DeleteFunc(columns, func(name string, _ bool) bool { return kept[strings.ToLower(name)] })
	if len(columns) == 0 {
		return nil
	}
	return model.Notes{model.CodeDataRemoved.Notef(
		"--select drops %s, and the job replaces its input: %s no longer has %s",
		model.NumberOf(int64(len(columns)), "column"), out, model.NameSome(slices.Sorted(maps.Keys(columns))))}
}

// columnsBelow returns the columns of the input files at or below a path, including those of their directories.
func columnsBelow(in *footers.Input, root string) map[string]bool {
	columns, kinds := map[string]bool{}, map[int]bool{}
	for i := range in.Files {
		rel, below := strings.CutPrefix(in.Files[i].Path, strings.TrimSuffix(root, "/")+"/")
		if !below && rel != root {
			continue
		}
		kinds[in.KindOf[i]] = true
		for _, column := range hive.Names(strings.TrimPrefix(rel, root)) {
			columns[column] = true
		}
	}
	for k := range kinds {
		maps.Copy(columns, lists.Set(parquet.ColumnNames(in.Kinds[k].Schema)))
	}
	return columns
}

// flattening returns a warning for an overwrite without a layout if its output has partition directories. In place,
// only --select can have dropped them. An output that cannot be examined gets none, because an overwrite does not
// depend on its content.
func (g *gate) flattening(ctx context.Context) model.Notes {
	isPartitioned := slices.ContainsFunc(g.Old, func(f layout.OldFile) bool { return strings.Contains(f.Path, "=") })
	if !isPartitioned || g.Job.Replaces != compiled.ReplaceAll || g.Given.HasLayout() || len(g.Job.PartitionBy) > 0 ||
		listing.ReplacesInput(&g.Job) {
		return nil
	}
	by, err := existing.PartitionByOfReplaced(ctx, g.fs, g.Job.Out, g.Job.Renames())
	if err != nil || len(by) == 0 {
		return nil
	}
	return model.Notes{model.CodePartitioning.Warningf("the overwrite has no --partition-by, so %s loses its "+
		"partition directories: add --partition-by %s to keep them", g.Job.Out, quote.Word(shell.List(by)))}
}
