package compact

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/footers"
	"github.com/sluice-engine/sluice/plan/listing"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// maxComparedBytes limits the files that are read to find out whether an overwrite keeps their records.
const maxComparedBytes = 64 << 20

// noteOtherFormat returns the note for an output whose files are not Parquet, with the command that merges them. It
// returns "" if their format is not known: the plan reports such a file.
func noteOtherFormat(ctx context.Context, fsys vfs.FS, spec *model.JobSpec, found []parquet.Found) string {
	sources := lists.Of(found, func(f parquet.Found) record.Source { return recordfile.Source(fsys, f.Path, f.Size) })
	f, err := formats.Guess(sources[0])
	if err != nil || f == model.FormatParquet {
		return ""
	}
	note := fmt.Sprintf("%s is %s, and %s, so the files are unchanged", found[0].Path, f, notParquet)
	job := model.JobSpec{Input: []string{spec.Out}, Out: "DIR", Format: model.FormatParquet,
		PartitionBy: hive.Names(found[0].RelPath), FileBuckets: spec.FileBuckets}
	job.NoShuffle = len(job.PartitionBy) == 0
	if !footers.IsText(f) {
		return fmt.Sprintf("%s: `%s` converts them", note, commandOf(&job))
	}
	seen, err := formats.Infer(ctx, f, sources, recordfile.NewInput(f, model.TextOptions{}, nil).Options,
		textinfer.Limits{})
	if err != nil {
		job.MergeSchema = true
		if _, err := formats.Infer(ctx, f, sources, formats.Options{JoinByName: true}, textinfer.Limits{}); err != nil {
			return fmt.Sprintf("%s; sluice repartition converts them into another directory, but needs options: %v", note, err)
		}
	} else if o := overwriteOf(job, f, sources[0], seen.Dialects); isHarmless(ctx, fsys, o) {
		return fmt.Sprintf("%s: `%s` merges them", note, commandOf(&o))
	}
	return fmt.Sprintf("%s: `%s` converts them; an overwrite in place may change how their records are written", note,
		commandOf(&job))
}

// overwriteOf returns the job that writes text files again in place, as far as options can keep their dialects.
func overwriteOf(job model.JobSpec, f model.Format, first record.Source, dialects []model.Dialect) model.JobSpec {
	job.Out = job.Input[0]
	job.Mode = model.ModeOverwrite
	job.Format = f
	if codec := textfile.CodecOf(first.Name); codec != "none" {
		job.Compression = codec
	}
	for _, d := range dialects {
		if len(d.Delimiter) == 1 && d.Delimiter[0] >= ' ' { // a message cannot show a control character
			job.CSVDelimiter = d.Delimiter
		}
		job.CSVNoHeader = job.CSVNoHeader || d.NoHeader
		if len(d.Null) == 1 {
			job.CSVNull = d.Null
		}
	}
	return job
}

// commandOf returns the command line of a job that has only the options which this file sets.
func commandOf(job *model.JobSpec) string {
	words := []string{"sluice", "repartition", job.Input[0], "--out", job.Out}
	option := func(flag, value string) {
		if value != "" {
			words = append(words, flag, value)
		}
	}
	flag := func(flag string, set bool) {
		if set {
			words = append(words, flag)
		}
	}
	option("--mode", string(job.Mode))
	option("--format", string(job.Format))
	option("--partition-by", strings.Join(job.PartitionBy, ","))
	flag("--no-shuffle", job.NoShuffle)
	flag("--merge-schema", job.MergeSchema)
	option("--compression", job.Compression)
	option("--csv-delimiter", job.CSVDelimiter)
	flag("--csv-no-header", job.CSVNoHeader)
	option("--csv-null", strings.Join(job.CSVNull, ""))
	return strings.Join(lists.Of(words, layout.Quote), " ")
}

// isHarmless reports whether an overwrite in place only merges files: their readers find the same records afterwards,
// in the same directories, and in files with the same ending.
func isHarmless(ctx context.Context, fsys vfs.FS, job model.JobSpec) bool {
	job.Normalize()
	if job.Validate() != nil || tableformat.OutputOf(&job).Check(ctx, fsys) != nil {
		return false
	}
	l, leftOut, err := listing.List(ctx, fsys, &job, tableformat.InputOf(&job), job.Out)
	if err != nil || len(leftOut) > 0 {
		return false
	}
	if kind, _ := job.FileBuckets.Partitioner(relPaths(l.Files)); kind != model.PartitionDirectory {
		return false
	}
	ending := formats.Ending(job.Format, formats.Options{Compression: job.Compression})
	var bytes int64
	for _, f := range l.Files {
		name := path.Base(f.RelPath)
		keepsEnding := strings.HasSuffix(name, ending) || path.Ext(textfile.TrimEnding(name)) == ""
		keepsDirectory := strings.Count(f.RelPath, "/") == len(job.PartitionBy) &&
			slices.Equal(hive.Names(f.RelPath), job.PartitionBy)
		mayBeBucket := job.FileBuckets == "" && model.MayBeHiveBucket(name)
		if !keepsEnding || !keepsDirectory || mayBeBucket {
			return false
		}
		bytes += f.Size
	}
	return bytes <= maxComparedBytes && keepsRecords(ctx, fsys, job, l)
}
