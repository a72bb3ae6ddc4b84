package main

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/node/series"
	"github.com/sluice-engine/sluice/plan/input/compact"
)

func (a *app) newCompact() *cobra.Command {
	var j jobFlags
	var cl clusterFlags
	var progress string
	c := &cobra.Command{
		Use: "compact DIR [flags]", Short: "Merge the small files of a dataset or a table", GroupID: groupJobs,
		Args: exactArgs("DIR"),
		Long: `Merges the small Parquet files of each partition into files of the target size, in place. It also
splits files of twice that size, and rewrites files with many tiny row groups. Sorted files stay sorted. Use --dry-run
to see which files would change, and why.

DIR is a directory or a Delta table. With --catalog, it is the name of an Iceberg or Glue table, such as db.events. Other
programs can keep adding files while the command runs.

In a plain directory, Sluice deletes the old files, so a query that runs at that moment can fail or see rows twice. A
table keeps its old files until you pass --expire-snapshots.

If a file is damaged, Sluice names it, skips its partition, compacts the others, and exits with code 5.

Files whose names are data, such as ACME.parquet or 2026-03-01.parquet, stay unless you add --drop-file-names. So do
Hive's 000002_0, whose numbers can be buckets, unless you add --file-buckets keep or ignore. The exit code is then 5.

Manual: docs/guides/compact-and-keep.md`,
		Example: `  sluice compact mart --dry-run
  sluice compact mart --target-file-size 256MiB
  sluice compact mart --where "day >= '2024-05-01' and type <> 'appOpen'"
  sluice compact mart --unique-by id --newest-by ts
  sluice compact db.events --catalog prod --expire-snapshots 7d`,
		RunE: func(c *cobra.Command, args []string) error {
			job, err := j.inPlace(c, args[0], model.ModeCompact)
			if err != nil {
				return err
			}
			if cl.coordinator != "" && job.DryRun && job.mergesFiles() {
				return usagef("--dry-run reads the files in this process: remove --coordinator")
			}
			job.showsCompactions = job.mergesFiles() && a.output != outputJSON
			return a.runJob(c, &j, cl, job, arrival{}, progress)
		},
	}
	j.option(c, sectionInput, "where",
		"compact only the partitions that match `EXPRESSION`, such as \"day >= '2024-05-01'\"; it can use only partition columns")
	j.option(c, sectionInput, "writer_time_zone", "for --where: "+writerTimeZoneHelp)
	j.option(c, sectionInput, "on_bad_file",
		"`HOW`: how to handle a damaged file: fail (default) skips its whole partition; leave does the same, but checks the files before the job starts; skip checks them too, and compacts the other files of that partition",
		valuesOf(model.BadFileFail, model.BadFileLeave, model.BadFileSkip)...)
	j.option(c, sectionMain, "sort_within",
		"sort the merged files by `COLUMNS`, such as 'ts desc'; files that need no merging are not sorted (default: keep the existing sort order)")
	j.option(c, sectionMain, "cluster_by", reclusterHelp)
	j.bindUnique(c,
		"remove duplicate rows instead of merging files: keep one row for each value of `COLUMNS`; '*' compares whole rows",
		"an arbitrary row is kept")
	j.option(c, sectionInput, "date_format",
		"for --newest-by: the `PATTERN` of dates that are stored as text, such as d/M/yyyy")
	j.option(c, sectionInput, "timestamp_format",
		"for --newest-by: the `PATTERN` of timestamps that are stored as text, such as 'd/M/yyyy H:mm'")
	j.option(c, sectionMain, "unify",
		"give all files of a plain directory the same schema: add missing columns as nulls, widen types and align pandas categories. Also rewrites files from older versions of Sluice that Spark misreads")
	j.option(c, sectionMain, "drop_file_names",
		"also merge files whose names are data, such as ACME.parquet or 2026-03-01.parquet; their names are lost")
	j.option(c, sectionMain, "catalog", catalogHelp+"; DIR is then a table name")
	j.bindExpiry(c, sectionMain, "afterwards")
	j.option(c, sectionMain, "remove_orphans", orphansHelp)
	j.bindDeltaCommits(c)
	j.option(c, sectionAdvanced, "name", inPlaceNameHelp)
	j.bindLimits(c)
	j.bindFiles(c)
	j.flags.bind(c.Flags())
	cl.bind(c, "", inPlaceClusterHelp)
	cl.bindLaunch(c)
	j.bindExecution(c)
	j.bindDryRun(c)
	j.bindRun(a, c, &progress)
	return c
}

// bindExpiry defines the flags of an expiry. when begins the help.
func (j *jobFlags) bindExpiry(c *cobra.Command, group, when string) {
	j.option(c, group, "expire_snapshots",
		when+" expire the table snapshots that were replaced more than `AGE` ago, such as 7d, and delete the files that only they use; this cannot be undone")
	j.option(c, group, "clean_log",
		"with --expire-snapshots: also delete Delta log entries older than the table's delta.logRetentionDuration (30 days by default)")
}

const reclusterHelp = "store rows with similar values of `COLUMNS` in the same files (Z-order), so that queries can skip files; this also rewrites large files that are poorly clustered (default: a Delta table's CLUSTER BY columns)"

const orphansHelp = "delete files in the table's directory that no snapshot uses and that are older than `AGE`, such as 3d; choose an age above your longest write, or you can delete files that a writer has yet to commit"

// The help of flags that compact and delete have in common.
const (
	inPlaceNameHelp    = "`NAME` of the job in job lists, receipts and metrics (default: the last part of DIR)"
	inPlaceClusterHelp = "run the job on the cluster whose coordinator is at `HOST:PORT`, and wait for it (env SLUICE_COORDINATOR)"
)

// mergesFiles reports whether the job is a compaction that selects files by their sizes. One with --unique-by is
// planned and shown as other jobs are.
func (j *job) mergesFiles() bool { return j.Mode == model.ModeCompact && !j.ChangesRows() }

// inPlace returns the job that compacts a dataset or removes rows from it.
func (j *jobFlags) inPlace(c *cobra.Command, dir string, mode model.Mode) (job, error) {
	if name, ok := tableOf(dir, j.flags.Catalog); ok {
		dir = model.TablePrefix + name
	} else if err := checkDirectory(dir); err != nil {
		return job{}, err
	}
	out := job{JobSpec: model.JobSpec{Input: []string{dir}, Out: dir, Mode: mode}}
	j.given(c.Flags(), &out)
	return j.check(c, out)
}

// showCompactions prints what the next job of a compaction does with each partition. A dry run shows all jobs that the
// command would run.
func (a *app) showCompactions(ctx context.Context, j job) (c *compact.Selection, err error) {
	d, err := a.planner(j)
	if err != nil {
		return nil, err
	}
	process.TuneCollector(d.Memory)
	switch {
	case !j.DryRun:
		c, err = d.Compaction(ctx, j.JobSpec, nil)
	case j.submitted:
		c, err = d.Compaction(ctx, j.JobSpec, compact.Merged{})
	default:
		c, err = series.Foresee(ctx, d, j.JobSpec)
	}
	if err != nil {
		return nil, err
	}
	defer a.stderr.Notes(c.Foreseen...)
	return c, a.print(listedCompactions(c), func(w io.Writer) error {
		if err := ui.Compactions(w, c.Partitions); err != nil || c.Upkeep == nil {
			return err
		}
		return ui.TableLocation(w, c.Upkeep.Location)
	})
}

// listedCompactions returns the JSON of a dry run. Programs expect a list of partitions, so the first one carries what
// concerns the whole table. A table without partitions gets one if it would lose files.
func listedCompactions(c *compact.Selection) any {
	if c.Upkeep == nil || len(c.Partitions)+len(c.Upkeep.ExpiredPaths)+len(c.Upkeep.OrphanPaths) == 0 {
		return c.Partitions
	}
	type partition struct {
		layout.Compaction
		Table *compact.Upkeep `json:"table,omitempty"`
	}
	listed := lists.Of(c.Partitions, func(p layout.Compaction) partition { return partition{Compaction: p} })
	if len(listed) == 0 {
		listed = []partition{{Compaction: layout.Compaction{Dir: ".", Why: "no files"}}}
	}
	listed[0].Table = c.Upkeep
	return listed
}

// warnUncompacted names the damaged files of a compaction on stderr, because a program may read the receipt.
func (a *app) warnUncompacted(r model.Receipt) {
	if r.Mode != model.ModeCompact {
		return
	}
	if r.State != model.JobSucceeded {
		if r.Failure != nil && r.Failure.Reason == model.ReasonInput && !r.Failure.HasCode(model.CodeCannotHold) {
			a.stderr.Line("sluice: a file is damaged, and the job has changed nothing: use --on-bad-file leave to compact the partitions without damaged files, or --on-bad-file skip to compact all")
		}
		return
	}
	for _, f := range r.BadFiles {
		a.stderr.Line("sluice: skipped: %s", f.Error)
	}
	if a.oneStream && a.output != outputJSON { // the receipt follows there, with the same notes
		return
	}
	waiting := (&model.JobStatus{State: r.State, Receipt: &r}).FilesWait() // the command ends with this error
	a.stderr.Notes(lists.Filter(r.AllNotes(), func(n model.Note) bool { return waiting == nil || waiting.Error() != n.Text })...)
}
