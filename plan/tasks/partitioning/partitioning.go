// Package partitioning completes the partitioner of a job with what depends on the data, such as the number of
// partitions and the bounds of ranges.
package partitioning

import (
	"context"
	"path"
	"slices"

	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/period"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Result is the result of this step. It is not changed afterwards.
type Result struct {
	// Rule assigns rows to partitions. Tasks get the result of ForExecution.
	Rule model.Partitioning
	// SizedByInput reports that the number of hash partitions follows from the size of the input.
	SizedByInput bool
	// KeyBytes is the mean length of long keys, for which tasks make their batches smaller; 0 if keys are short.
	KeyBytes int64
	// FirstRows has the number of the first row of each row group, by file; nil unless the job shuffles its rows.
	FirstRows [][]int64
	// AttemptMemory is the memory of an attempt, to which package memfit has adapted Rule; 0 if it is not known.
	AttemptMemory int64
	// OneShuffle states that the job is staged and has no queries. Only such a job can have bands, or reduce tasks that
	// sort the parts of a range in memory.
	OneShuffle bool
	// Threads is the number of reduce tasks that can run at a time; 0 if it is not known.
	Threads int
	// Slices states that several tasks may write a partition.
	Slices bool
	// directories is set if the job shuffles the rows of each directory.
	directories *directoryCounts
	// commonestKey is the part of the rows that has the most frequent key of Rule's ranges, if these have parts.
	commonestKey float64
	// uneven has the parts that Rule lacks because of a frequent key.
	uneven unevenParts
	// Notes are lines for the user.
	Notes model.Notes
}

// decider makes a Result.
type decider struct {
	job     *compiled.Job
	schema  *schemas.Schema
	purpose schemas.Purpose
	rows    sample.Reader
	count   Counter
	out     Result
}

// Decide returns the partitioning of a job. It reads a sample of the keys if the job sorts by text or makes ranges, and
// counts the rows if the job shuffles them.
func Decide(ctx context.Context, fsys vfs.FS, job *compiled.Job, purpose schemas.Purpose,
	sc *schemas.Schema, count Counter) (_ Result, err error) {
	d := &decider{job: job, schema: sc, purpose: purpose, count: count,
		rows: sample.Reader{FS: fsys, Job: job, Schema: sc}}
	if d.out.KeyBytes, err = d.measureKeys(ctx); err != nil {
		return Result{}, err
	}
	d.rows.KeyBytes = d.out.KeyBytes
	if d.out.Rule, err = d.rule(ctx); err != nil {
		return Result{}, err
	}
	d.out.SizedByInput = d.sizedByInput(d.out.Rule)
	return d.out, nil
}

func (d *decider) note(format string, a ...any) {
	d.out.Notes = append(d.out.Notes, model.CodePartitioning.Notef(format, a...))
}

// A map task has an open column chunk for each column of each partition value. maxOpenChunks limits them, whatever
// --max-partition-values is, because a chunk takes memory even if it has few rows. Package memfit sets a lower limit
// where executors have less memory. It is part of the plan, because the coordinator must know whether values share
// pages. minValues is the number of values that have partitions of their own on any executor with enough memory.
const (
	maxOpenChunks = 1_000_000
	minValues     = 64
)

// rule completes the partitioner with what depends on the data: the number of ranges and their bounds.
func (d *decider) rule(ctx context.Context) (model.Partitioning, error) {
	p := d.schema.Partitioning(d.job)
	var err error
	if p.InPlace() {
		p.Kind, err = d.keepBuckets()
		return p, err
	}
	if p.Periods, err = d.partitionPeriods(p.PartitionBy); err != nil {
		return p, err
	}
	if p.MaxValues > 0 {
		p.MaxValues = min(p.MaxValues, max(maxOpenChunks/max(d.schema.Columns.NumColumns(), 1), minValues))
	}
	if p.Kind == model.PartitionShuffled {
		err = d.numberRows(ctx, &p)
		return p, err
	}
	if d.sizedByInput(p) {
		bytes, err := d.schema.OutBytes(d.job)
		sorted := len(d.job.SortColumns()) > 0
		p.N = layout.InitialPartitions(bytes, int64(d.job.TargetFileSize), d.schema.Columns.NumColumns(), sorted)
		return p, err
	}
	if p.Kind != model.PartitionRange {
		return p, nil
	}
	return d.ranges(ctx, p)
}

// sizedByInput reports whether the number of hash partitions follows from the size of the input. With directories it
// follows from the size of the largest one, in a later step.
func (d *decider) sizedByInput(p model.Partitioning) bool {
	return p.Joins() && d.job.InitialPartitionNum == 0 && d.purpose == schemas.ForFiles
}

// keepBuckets returns the partitioner of a compaction, which keeps the buckets of a bucketed table.
func (d *decider) keepBuckets() (model.PartitionerKind, error) {
	files := d.schema.Input.RelPaths()
	kind, _ := d.job.FileBuckets.Partitioner(files)
	if kind == model.PartitionDirectory || model.TakesBucket(d.job.FileName) {
		return kind, nil
	}
	if i := slices.IndexFunc(files, func(file string) bool { return model.InSparkBucket(path.Base(file)) }); i >= 0 {
		return "", model.Failf(model.ReasonUser,
			"%s is a file of a bucketed Spark table, and Spark finds the bucket of a file after the last _ of its name, before the first dot: file_name %q has a _ after that; leave it out",
			files[i], d.job.FileName)
	}
	return kind, nil
}

// partitionPeriods returns the frequency of each partition column whose directories are named by periods of pandas;
// nil if there is no such column.
func (d *decider) partitionPeriods(by []string) ([]string, error) {
	columns := d.schema.ArrowColumns()
	if columns == nil || len(by) == 0 {
		return nil, nil
	}
	out := make([]string, len(by))
	anyPeriods := false
	for i, name := range arrowlane.UniqueNames(columns.Schema.Fields()) {
		at := slices.Index(by, name)
		frequency, is := textvalue.IsPeriod(columns.Schema.Field(i))
		if at < 0 || !is {
			continue
		}
		f, ok := period.Parse(frequency)
		if !ok {
			return nil, schemas.UnknownPeriods(name, frequency)
		}
		if d.schema.Dataset != nil {
			if example, old := d.schema.Dataset.PeriodsAsNumbers(name, f); old {
				d.note("partition_by: column %q has periods of pandas, and the directories in %s contain their numbers, such as %d for %s: the new directories do, too; "+
					"a job that writes all rows with --mode overwrite writes texts", name, d.job.Out, example,
					f.Append(nil, example))
				continue
			}
		}
		out[at] = frequency
		anyPeriods = true
	}
	if !anyPeriods {
		return nil, nil
	}
	return out, nil
}
