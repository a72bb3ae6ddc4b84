// Package guard refuses the jobs whose paths or options do not fit their output; package loss judges what they replace.
// Each guard decides from the compiled job whether it applies, so its caller needs no case for a verb. A plan calls
// each as soon as its argument is known:
//
//	Paths        the job alone
//	Options      whether the output is a table
//	Listed       all files of the output, under the claim if the job runs
//
// A table has no such listing: ZoneOfTable follows its survey, and its commit finds what others have changed.
// ZoneOfQueries follows the surveys of a job with queries.
package guard

import (
	"context"
	"path"
	"strings"

	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/storage/filenames"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Paths refuses an output that contains an input or is inside one, unless the job is meant to replace that input.
func Paths(job *compiled.Job) error {
	if job.Out == "" { // the job only reads
		return nil
	}
	to := listing.Resolve(job.Out)
	for _, input := range job.Input {
		in := listing.Resolve(input)
		if replacesItself(job, to, in) {
			continue
		}
		if job.FileName.FromData() && (listing.Replaces(input, job.Out) || listing.IsBelow(to, in)) {
			return holdsInput(job, input)
		}
		if job.Replaces == compiled.ReplaceAll && listing.Replaces(input, job.Out) {
			continue
		}
		if in != to && (listing.IsBelow(in, to) || listing.IsBelow(to, in)) {
			return model.Failf(model.ReasonUser,
				"output %s and input %s overlap, because one contains the other: choose an --out outside of the input directory",
				job.Out, input)
		}
		if in == to && job.ReplaceWhere != "" {
			return model.Failf(model.ReasonUser,
				"replace_where: the job cannot read %s, whose partitions it replaces: write the rows to another place first", input)
		}
		if in == to && job.Replaces != compiled.ReplaceAll && !job.InPlace() {
			if !job.NeedsEmpty() { // it is to keep the other rows, which an overwrite with its options can lose
				return model.Failf(model.ReasonUser, "output %s is the input, and the job cannot add rows to what it reads: "+
					"write them to another --out first, and add them from there", job.Out)
			}
			return model.Failf(model.ReasonUser,
				"output %s is the input: choose another --out, or replace the input with --mode overwrite", job.Out)
		}
	}
	return nil
}

// replacesItself reports whether the files of an input are in the directory out, and get their own names again. Such a
// job converts them in place.
func replacesItself(job *compiled.Job, out, input string) bool {
	ending := "." + string(job.Format)
	return job.OverwritesByName() && string(job.FileName) == model.InputPart+ending && len(job.PartitionBy) == 0 &&
		!formats.IsText(job.Format) && path.Dir(input) == out && path.Ext(input) == ending
}

// OwnInputs refuses the queries that may not read their output.
func OwnInputs(job *compiled.Job) error {
	switch {
	case !job.QueriesOutput():
	case job.HasReadList():
		return model.Failf(model.ReasonUser, "--new is refused, because the input %s is the output, so the rows of a file "+
			"would depend on the job that finds it: load the rows first, and run the query without --new", job.OwnInputs[0])
	case job.Removes() && len(job.Exclude) > 0:
		return model.Failf(model.ReasonUser, "exclude: the job replaces files of its input %s, so the rows of those that "+
			"it leaves out would be lost: remove the option, or choose another --out", job.OwnInputs[0])
	case job.Removes() && job.OnBadFile == model.BadFileSkip:
		return model.Failf(model.ReasonUser, "on_bad_file: the job replaces files of its input %s, so those that it "+
			"skips would be lost: remove the option and move them away, or choose another --out", job.OwnInputs[0])
	}
	return nil
}

// NoPattern refuses an output that selects files with wildcards. A directory can have such characters in its name.
func NoPattern(ctx context.Context, fsys vfs.FS, out string) error {
	at := strings.IndexAny(out, filenames.Wildcards+"{")
	if at < 0 {
		return nil
	}
	found, _ := parquet.List(ctx, fsys, []string{out}) // without files it is the name of a new output
	if len(found) == 0 || strings.Contains(found[0].Path, out[at:]) {
		return nil
	}
	return model.Failf(model.ReasonUser, "%s is a pattern, and stored files are changed only in a whole directory or "+
		"table: name the directory of the dataset, without wildcards", out)
}
