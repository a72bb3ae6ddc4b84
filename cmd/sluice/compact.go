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
		Long: `Merges the small files of each partition of a dataset into files of the target size, in place. A partition is a directory,
and in a bucketed table of Spark, Trino, Presto or Athena each bucket in it. The names of Hive, such as 000002_0, do not show
whether a table has buckets: if it has, use --file-buckets keep.

Only these files are rewritten: small files, if at most half as many replace them; files of twice the target size or more;
and files with many small row groups. The output names the reasons. A second run has nothing to do.

In a dataset with a description, which appends store, files are merged although some lack a later column. Otherwise one job
merges files with the same columns, and further jobs follow for the others; the receipt has their sums. --unify also writes
all files again that lack a column, for readers that take the schema of one file for all.

Files are also rewritten if pandas could not read their categories together with those of the others. --unify gives all files
the same categories, with an index of 32 bits.

--unify also examines all files for an order of pages that Spark misreads (docs/operate/upgrades.md). It
rewrites the faulty files whatever their size. In a table, that is its only effect.

--where selects partitions by the columns in the names of their directories, such as day=2024-05-01.

Rows keep their order: files are merged only with their neighbours in the order of modification. If --sort-within names
columns, or if the files of a partition record a sort order for at least half of the rows, the rows are sorted instead. Columns
keep their Bloom filters.

With --unique-by the job merges no files. It reads the keys of all files, or of the partitions of --where, and writes those files again that
have a duplicate. A damaged file then fails the job.

A partition with a damaged file does not change, and the others are compacted; the exit code is 0 and a note names the file.
With --on-bad-file skip only the damaged file stays unchanged.

Other processes may read the dataset and add files meanwhile. Sluice reads either the old files or the new ones; readers that
only list directories can see both for a short time at the end.

DIR can be a Delta table. With --catalog it is the name of an Iceberg table, such as db.events. Files with many deleted rows are
then rewritten, too, with the file size, codec and sort order of the table, in one commit next to other writers. The old files
stay for earlier snapshots until --expire-snapshots removes them.`,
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
			job.showsCompactions = a.output != outputJSON
			return a.runJob(c, &j, cl, job, arrival{}, progress)
		},
	}
	j.option(c, sectionInput, "where",
		"compact only partitions that match `EXPRESSION` on the columns of their directory names")
	j.option(c, sectionInput, "writer_time_zone", "for --where: "+writerTimeZoneHelp)
	j.option(c, sectionInput, "on_bad_file",
		"`HOW` to treat a damaged file: fail (default) leaves its partition unchanged; leave does the same, and reads all files before the job begins; skip reads them, too, and leaves only that file unchanged", valuesOf(model.BadFileFail, model.BadFileLeave, model.BadFileSkip)...)
	j.option(c, sectionMain, "sort_within",
		"sort the rewritten rows of each partition by `COLUMNS`, ascending, nulls first (default the order that the files record)")
	j.option(c, sectionMain, "cluster_by", reclusterHelp)
	j.bindUnique(c, "remove duplicates in place of merging files: keep one row for each value of `COLUMNS`, or with '*' one of equal rows",
		"any one of the rows stays")
	j.option(c, sectionMain, "unify", "also write the files again that lack a column or a field of the dataset, whose categories differ, or that Spark misreads")
	j.option(c, sectionMain, "catalog", catalogHelp+"; DIR is the name of a table in it")
	j.bindExpiry(c, sectionMain, "afterwards")
	j.option(c, sectionMain, "remove_orphans", orphansHelp)
	j.bindDeltaCommits(c)
	j.option(c, sectionAdvanced, "name", inPlaceNameHelp)
	j.bindLimits(c)
	j.bindFiles(c)
	j.flags.bind(c.Flags())
	cl.bind(c, "", inPlaceClusterHelp)
	j.bindExecution(c)
	j.bindDryRun(c)
	j.bindRun(a, c, &progress)
	return c
}

// bindExpiry defines the flags of an expiry. when begins the help.
func (j *jobFlags) bindExpiry(c *cobra.Command, group, when string) {
	j.option(c, group, "expire_snapshots",
		when+" expire the snapshots of the table that were replaced more than `AGE` ago, such as 7d, and remove the files that only they need")
	j.option(c, group, "clean_log",
		"with --expire-snapshots: also remove the commits of a Delta table that are older than its delta.logRetentionDuration, by default 30 days")
}

const reclusterHelp = "store rows with near values of `COLUMNS` in the same file, and also rewrite the files whose " +
	"bounds overlap much; one column means a sort (default a Delta table's CLUSTER BY)"

const orphansHelp = "remove the data and metadata files in a table's directory that no snapshot needs, and that are " +
	"older than `AGE`, such as 3d; it must exceed the longest write"

// The help of flags that compact and delete have in common.
const (
	inPlaceNameHelp    = "`NAME` of the job in lists, receipts and --metrics-file (default the last part of DIR)"
	inPlaceClusterHelp = "`HOST:PORT`: let a cluster do it, and wait (SLUICE_COORDINATOR)"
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

// showCompactions prints what the next job of a compaction does with each partition.
func (a *app) showCompactions(ctx context.Context, j job, dry bool) (*compact.Selection, error) {
	d, err := a.planner(j)
	if err != nil {
		return nil, err
	}
	process.TuneCollector(d.Memory)
	c, err := d.Compaction(ctx, j.JobSpec, !dry)
	if err != nil {
		return nil, err
	}
	return c, a.print(listedCompactions(c), func(w io.Writer) error {
		removes := j.RemoveOrphans != "" || (c.Upkeep != nil && len(c.Upkeep.ExpiredPaths) > 0)
		if err := ui.Compactions(w, c.Partitions, removes); err != nil || c.Upkeep == nil {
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

// foresee prints what a compaction would do, and its notes.
func (a *app) foresee(ctx context.Context, j job) error {
	c, err := a.showCompactions(ctx, j, true)
	if err != nil {
		return err
	}
	a.stderr.Notes(c.Foreseen...)
	return nil
}

// compactHere runs the jobs of a compaction in this process, and prints one receipt.
func (a *app) compactHere(ctx context.Context, j job, from arrival, progress string) error {
	var files []model.FileReceipt
	run := func(ctx context.Context, spec model.JobSpec) (st model.JobStatus, err error) {
		one := j
		one.JobSpec = spec
		if j.showsCompactions {
			if one.compaction, err = a.showCompactions(ctx, one, false); err != nil {
				return st, err
			}
		}
		st, written, err := a.runEmbedded(ctx, one, from, progress)
		files = append(files, written...)
		return st, err
	}
	st, err := series.Run(ctx, j.JobSpec, run, a.reportEnd)
	return a.present(st, err, j.Receipt, files...)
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
	a.stderr.Notes(r.AllNotes()...)
}
