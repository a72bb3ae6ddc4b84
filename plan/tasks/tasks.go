// Package tasks divides the input into splits, and makes the configuration that all tasks of the job share. It reads
// nothing.
package tasks

import (
	"errors"
	"fmt"
	"strings"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/tasks/memfit"
	"github.com/sluice-engine/sluice/plan/tasks/partitioning"
)

// unlimitedFile is the target size of files that end after a number of rows only.
const unlimitedFile = 1 << 50

// maker has the results of the earlier steps.
type maker struct {
	job          *compiled.Job
	schema       *schemas.Schema
	partitioning partitioning.Result
}

// Make divides the input of a job into splits for a result of Conf. slots is the number of map tasks that can run at a
// time.
func Make(job *compiled.Job, sc *schemas.Schema, p partitioning.Result, conf model.JobConf,
	slots int) (layout.Job, error) {
	m := &maker{job: job, schema: sc, partitioning: p}
	statements, err := sparkSQL(job, sc)
	j := layout.Job{
		Conf: conf, Splits: m.splits(m.packing(slots, conf.Execution)),
		InputFiles: int64(len(sc.Input.Files)), InputRows: sc.Input.Rows, InputBytes: sc.Input.Bytes,
		SparkSQL: statements, Directories: sc.DirectoryColumns(), Demand: m.demand(conf.Partitioning),
	}
	if len(j.Splits) == 0 && len(p.Rule.PartitionBy) == 0 {
		j.Splits = []model.Split{{}} // nothing to read: its task writes a file without rows
	}
	return j, err
}

// Conf returns the configuration that all tasks of a job share, without its identity and its staging directory.
func Conf(job *compiled.Job, sc *schemas.Schema, p partitioning.Result,
	execution model.Execution) (conf model.JobConf, err error) {
	m := &maker{job: job, schema: sc, partitioning: p}
	conf = model.JobConf{
		Out: job.Out, Execution: execution,
		Reading: model.Reading{
			Where: job.Where, Hidden: sc.Hidden, Derived: sc.Derived, Renames: job.Renames(),
			DropsRows: job.Where != "" && job.Replaces == compiled.ReplaceAll && (sc.Input.Table == nil || job.Glue != nil) &&
				listing.ReplacesInput(job),
			SkipBad: job.OnBadFile == model.BadFileSkip && !job.InPlace(), Rewrites: sc.Input.Rewrites(),
		},
		Writing: model.Writing{
			Codec: m.codec(), SortBy: job.SortColumns(), SortOrders: job.SortOrders(job.SortColumns()),
			TargetFileBytes: m.targetFileBytes(), RowGroupBytes: p.RowGroupBytes(job, sc), KeyBytes: p.KeyBytes,
			NoHash:    job.Verify != model.VerifyContent,
			Verbatim:  job.Verify != model.VerifyContent && !m.hasLongGroups(),
			NewOutput: job.AddsFiles() && !sc.Dataset.HasFiles(), ToTable: sc.ToTable(), Recomputed: sc.Recomputed,
			RowRules: sc.Dataset.RowRules(sc.Columns),
		},
	}
	conf.SetSpec(*job.Spec())
	conf.OrderedMins = conf.SortOrders != nil
	if p.Rule.Joins() {
		conf.Execution = model.ExecutionStaged // small partitions are joined by the sizes that map outputs report
	}
	if table := sc.Input.Table; table != nil {
		conf.FromTable = table.Reading
	}
	if job.Format == model.FormatParquet {
		conf.Categories = sc.Categories
	}
	reading := sc.Reading()
	if conf.InputSchema, err = parquet.EncodeSchema(reading, sc.KeyValue); err != nil {
		return conf, fmt.Errorf("schema of the input: %w", err)
	}
	outBytes, err := sc.OutBytes(job)
	if err != nil {
		return conf, err
	}
	if conf.Partitioning, err = p.ForExecution(job, sc, execution); err != nil {
		return conf, err
	}
	if p.OneShuffle && execution != model.ExecutionFused {
		conf.Partitioning = layout.WithSpread(conf.Partitioning, conf.Spec.Buckets, p.Threads)
	}
	if err := errors.Join(m.readAs(&conf, reading), m.writeAs(&conf)); err != nil {
		return conf, err
	}
	if err := m.copyCells(&conf); err != nil {
		return conf, err
	}
	rowBytes := float64(outBytes) / float64(max(sc.Input.Rows, 1))
	if conf.Execution != model.ExecutionFused && conf.SortsRuns() { // reduce tasks decode a piece of each map output
		rowBytes = max(rowBytes, float64(p.KeyBytes))
	}
	conf.PieceRows = memfit.PieceRows(&conf, sc.Input, rowBytes, p.AttemptMemory)
	if job.RowGroupRows > 0 {
		conf.CutForRows(rowBytes)
	}
	return conf, nil
}

// packing returns the rules by which row groups are packed into splits.
func (m *maker) packing(slots int, execution model.Execution) layout.Packing {
	kind := m.partitioning.Rule.Kind
	openCost := int64(m.job.OpenCost)
	if kind != model.PartitionNone && execution != model.ExecutionFused && m.job.PlansSplits() {
		openCost = layout.ShuffleOpenCost(int64(len(m.schema.Input.Files)), m.schema.Input.Bytes)
	}
	keepsOrder := m.job.KeepsOrder() && kind == model.PartitionRoundRobin // a table can have partitions
	// An overwrite in place gives each directory its own rows again.
	keepsOrder = keepsOrder || (kind == model.PartitionValue && listing.ReplacesInput(m.job))
	return layout.Packing{SplitSize: int64(m.job.SplitSize), OpenCost: openCost, Slots: slots,
		Sorted: len(m.job.SortColumns()) > 0, Ordered: m.job.InPlace() || keepsOrder,
		FirstRows: m.partitioning.FirstRows, Large: kind != model.PartitionNone,
		PerFile: m.job.FileName.HasInput()}
}

// targetFileBytes returns the size at which files end.
func (m *maker) targetFileBytes() int64 {
	if m.partitioning.Rule.Kind == model.PartitionShuffled {
		return unlimitedFile
	}
	if name := m.job.FileName; name.FromData() && !strings.Contains(string(name), "{file}") && m.job.PlansFileSize() {
		return model.NamedFileBytes
	}
	return int64(m.job.TargetFileSize)
}

// codec resolves the compression "keep": the codec of the input files, or else of the data set that the job adds files
// to.
func (m *maker) codec() string {
	switch {
	case m.job.Compression != "keep":
		return m.job.Compression
	case len(m.schema.Input.Codecs) == 0 && m.schema.Dataset != nil:
		return m.schema.Dataset.Codecs.Most()
	}
	return m.schema.Input.Codecs.Most()
}
