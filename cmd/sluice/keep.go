package main

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/client"
	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/keep"
	"github.com/sluice-engine/sluice/node/launch"
	"github.com/sluice-engine/sluice/node/series"
	"github.com/sluice-engine/sluice/storage"
)

// keepFlags are the flags of keep that are not those of its jobs.
type keepFlags struct {
	keep.Options
	every   time.Duration
	http    string
	cluster clusterFlags
}

func (a *app) newKeep() *cobra.Command {
	var j jobFlags
	var k keepFlags
	c := &cobra.Command{
		Use: "keep TARGET... [flags]", Short: "Compact many tables and directories automatically", GroupID: groupJobs,
		Args: cobra.ArbitraryArgs,
		Long: `Checks many tables and directories, and runs ` + "`sluice compact`" + ` on those that need it. It does
one round of this work, or repeats it with --every. Start with --dry-run, which prints a health report with the worst
table first.

TARGET is a directory, a Delta table, or a pattern for the tables in --catalog, such as 'table:sales.*'. To leave
a table alone, use --exclude or set its property sluice.keep=false.

Sluice compacts a partition once it has received no new file for an hour (--compact-after), or once it has 50 small
files.

If one table fails, the others are still compacted; without --every, the exit code then tells you of the failure. You
can safely kill the command at any time.

Manual: docs/guides/compact-and-keep.md`,
		Example: `  sluice keep --catalog prod 'table:*' --dry-run
  sluice keep --catalog prod 'table:sales.*' s3://lake/mart --every 15m \
      --expire-snapshots 7d
  sluice keep mart events --max-bytes 50GiB`,
		RunE: func(c *cobra.Command, args []string) error {
			template, err := k.settle(c, &j, args)
			if err != nil {
				return err
			}
			rounds := func(ctx context.Context, on clusterFlags) error {
				return a.withRunner(on, template, func(run series.RunFunc) error {
					return a.keep(ctx, c, &j, &k, template, run)
				})
			}
			switch {
			case k.DryRun:
				return rounds(c.Context(), clusterFlags{})
			case len(k.cluster.launchers) > 0:
				o := launch.Options{Launchers: k.cluster.launchers, Outputs: k.directories()}
				return a.withLaunched(c.Context(), o, j.flags, k.every > 0, rounds)
			}
			return rounds(c.Context(), k.cluster)
		},
	}
	f := c.Flags()
	f.SortFlags = false
	j.option(c, sectionMain, "catalog", catalogHelp+"; used for targets that begin with table:")
	durationVar(f, &k.every, "every", 0,
		"start a round every `TIME`, such as 15m, until you stop the command (default: only one round)")
	j.option(c, sectionMain, "expire_snapshots",
		"expire the table snapshots that were replaced more than `AGE` ago, such as 7d, delete the files that only they use, and clean up old Delta log entries; this cannot be undone")
	j.option(c, sectionMain, "remove_orphans", orphansHelp)
	j.option(c, sectionMain, "cluster_by", reclusterHelp)
	j.option(c, sectionMain, "compact_after",
		"compact a partition once it has received no new file for `TIME` (default "+model.DefaultCompactAfter+")")
	f.StringArrayVar(&k.Exclude, "exclude", nil,
		"skip the tables, directories and subdirectories that match `PATTERN`, such as 'sales.tmp_*'; repeatable")
	f.Var(&k.MaxBytes, "max-bytes", "rewrite at most about `SIZE` in each round, and leave the rest for later rounds")
	durationVar(f, &k.MaxTime, "max-time", 0, "start no more compactions once a round has run for `TIME`")
	f.BoolVar(&k.DryRun, "dry-run", false, "show the state of each table and what a round would do, and change nothing")
	section(f, sectionMain, "every", "exclude", "max-bytes", "max-time", "dry-run")
	k.bindJobs(c, &j)
	durationVar(f, &k.OlderThan, "older-than", keep.DefaultOlderThan,
		"delete the temporary files of crashed compactions once they are older than `AGE`; 0 deletes them now (default 24h)")
	section(f, sectionAdvanced, "older-than")
	j.flags.bind(f)
	k.cluster.bind(c, "",
		"run the compactions on the cluster whose coordinator is at `HOST:PORT`, up to 8 tables at a time; this process still checks the tables (env SLUICE_COORDINATOR)")
	k.cluster.bindLaunch(c)
	j.option(c, sectionHere, "metrics_file",
		"write Prometheus metrics to `FILE` after each round; for node_exporter, end the name in .prom")
	f.StringVar(&k.http, "http", "", "serve health checks and metrics (/metrics) at `HOST:PORT`")
	f.BoolVar(&k.cluster.insecure, "insecure", false, "let other machines connect to --http without a token")
	section(f, sectionHere, "http", "insecure")
	j.flags.bindHistory(c, sectionHere, "each job")
	a.outputFlag(c)
	return c
}

// bindJobs defines the flags that keep passes to its compactions.
func (*keepFlags) bindJobs(c *cobra.Command, j *jobFlags) {
	j.option(c, sectionFiles, "target_file_size",
		fmt.Sprintf("aim for files of about `SIZE` (default: the table's own setting, or %s)",
			model.DefaultTargetFileSize))
	j.option(c, sectionFiles, "verify", verifyOutputHelp,
		valuesOf(model.VerifyRows, model.VerifyContent)...)
	j.option(c, sectionAdvanced, "file_buckets",
		"`HOW`: how to handle files with Hive-style names such as 000002_0: keep (default) treats the number as a bucket, and merges only files of the same bucket; ignore merges them freely",
		valuesOf(model.FileBucketsKeep, model.FileBucketsIgnore)...)
	j.option(c, sectionAdvanced, "on_bad_file",
		"`HOW`: how to handle a damaged file: fail (default) skips its whole partition; skip checks the files first, and compacts the other files of that partition",
		valuesOf(model.BadFileFail, model.BadFileSkip)...)
	j.bindDeltaCommits(c)
	j.option(c, sectionAdvanced, "timeout",
		"fail a compaction that has not started to commit within `TIME`, such as 2h (default: no limit)")
	j.option(c, sectionAdvanced, "pool", "run the compactions in the cluster's scheduling pool `POOL`")
	j.option(c, sectionAdvanced, "max_threads", "let a compaction use at most `N` threads of the cluster")
}

// settle checks the flags, and returns what all jobs have in common.
func (k *keepFlags) settle(c *cobra.Command, j *jobFlags, args []string) (template job, err error) {
	f := c.Flags()
	switch {
	case len(args) == 0:
		return template, usagef("keep: TARGET is missing: give directories, or a pattern such as 'table:sales.*'")
	case f.Changed("every") && k.every < model.MinEvery:
		return template, usagef("--every %v: want at least %v", k.every, model.MinEvery)
	case f.Changed("max-bytes") && k.MaxBytes <= 0:
		return template, usagef("--max-bytes %v: want more than 0", k.MaxBytes)
	case f.Changed("max-time") && k.MaxTime <= 0:
		return template, usagef("--max-time %v: want more than 0", k.MaxTime)
	case k.OlderThan < 0:
		return template, usagef("--older-than %v: want 0 or more", k.OlderThan)
	}
	if err := j.refuseZero(f); err != nil {
		return template, err
	}
	for _, arg := range args {
		target, err := inHome(arg)
		if err != nil {
			return template, usageError{err}
		}
		k.Targets = append(k.Targets, target)
	}
	j.given(f, &template)
	template.temporary = true // the next round plans again
	k.Job, k.OlderThan = template.JobSpec, cmp.Or(k.OlderThan, -1)
	return template, template.settle()
}

// directories returns the absolute paths of the targets that are on a disk.
func (k *keepFlags) directories() (dirs []string) {
	for _, target := range k.Targets {
		_, inCatalog := k.Job.InCatalog(target)
		if path, err := storage.Absolute(target); err == nil && !inCatalog && !storage.IsURL(path) { // keep reports errors
			dirs = append(dirs, path)
		}
	}
	return dirs
}

// withRunner calls do with the function that runs a compaction, in this process or on the cluster, and reports it.
func (a *app) withRunner(on clusterFlags, template job, do func(series.RunFunc) error) error {
	var mu sync.Mutex // guards a, because several jobs run on a cluster at a time
	reported := func(run series.RunFunc) series.RunFunc {
		return func(ctx context.Context, spec model.JobSpec) (model.JobStatus, error) {
			st, err := run(ctx, spec)
			if st.Job != "" && st.State.Terminal() {
				mu.Lock()
				defer mu.Unlock()
				a.reportEnd(&st)
			}
			return st, err
		}
	}
	if on.coordinator == "" {
		if err := a.reportHere(template.historyOptions, model.JobSpec{}); err != nil {
			return err
		}
		return do(reported(func(ctx context.Context, spec model.JobSpec) (model.JobStatus, error) {
			one := template
			one.JobSpec = spec
			st, _, err := a.runEmbedded(ctx, one, arrival{}, ui.ProgressNone)
			return st, err
		}))
	}
	if err := a.reportThere(template.historyOptions, model.JobSpec{}); err != nil {
		return err
	}
	return a.withCluster(on, func(c *client.Cluster) error {
		return do(reported(func(ctx context.Context, spec model.JobSpec) (model.JobStatus, error) {
			mu.Lock()
			id, err := a.startToWait(ctx, c, spec, nil)
			mu.Unlock()
			if err != nil {
				return model.JobStatus{}, err
			}
			return waitOrCancel(ctx, c, id, nil)
		}))
	})
}
