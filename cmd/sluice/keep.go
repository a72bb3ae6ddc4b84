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
	"github.com/sluice-engine/sluice/node/series"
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
		Use: "keep TARGET... [flags]", Short: "Keep tables and directories compacted", GroupID: groupJobs,
		Args: cobra.ArbitraryArgs,
		Long: `Examines tables and directories, and runs ` + "`sluice compact`" + ` on those that are due, the one that has waited longest first.

TARGET is a directory or a URL with plain files or a Delta table, or a pattern for Iceberg tables in --catalog, such as
'table:sales.*'; there * also matches nested namespaces. A table with the property sluice.keep=false is left out.

A partition that has got no file for --compact-after is compacted. In a busy one, neighbours of similar size are merged once it has
50 small files and delete files. --expire-snapshots applies to the tables, and also cleans the logs of Delta.

A table that is refused or fails does not stop the others; without --every the exit code is then not 0. Nothing is stored, so the
command can be killed at any time, and can run twice at once.

--dry-run is a health report, with the worst table first. It needs only the right to read.`,
		Example: `  sluice keep --catalog prod 'table:*' --dry-run
  sluice keep --catalog prod 'table:sales.*' s3://lake/mart --every 15m \
      --expire-snapshots 7d
  sluice keep mart events --max-bytes 50GiB`,
		RunE: func(c *cobra.Command, args []string) error {
			template, err := k.settle(c, &j, args)
			if err != nil {
				return err
			}
			return a.withRunner(&k, template, func(run series.RunFunc) error {
				return a.keep(c, &j, &k, template, run)
			})
		},
	}
	f := c.Flags()
	f.SortFlags = false
	j.option(c, sectionMain, "catalog", catalogHelp+"; it applies to the targets that begin with table:")
	f.DurationVar(&k.every, "every", 0, "begin a round at intervals of `TIME`, such as 15m, until a signal arrives (default one round)")
	j.option(c, sectionMain, "expire_snapshots",
		"expire the snapshots of tables that were replaced more than `AGE` ago, such as 7d, remove the files that only they need, and clean the logs of Delta")
	j.option(c, sectionMain, "remove_orphans", orphansHelp)
	j.option(c, sectionMain, "cluster_by", reclusterHelp)
	j.option(c, sectionMain, "compact_after",
		"compact a partition when it has got no file for `TIME` (default "+model.DefaultCompactAfter+")")
	f.StringArrayVar(&k.Exclude, "exclude", nil, "leave out the tables, directories and subdirectories that match `PATTERN`, such as 'sales.tmp_*'; repeatable")
	f.Var(&k.MaxBytes, "max-bytes", "start no further partition when a round would rewrite more than `SIZE`")
	f.DurationVar(&k.MaxTime, "max-time", 0, "start no further job when a round has taken `TIME`")
	f.BoolVar(&k.DryRun, "dry-run", false, "show the state of each table and what a round would do, and change nothing")
	section(f, sectionMain, "every", "exclude", "max-bytes", "max-time", "dry-run")
	k.bindJobs(c, &j)
	f.DurationVar(&k.OlderThan, "older-than", keep.DefaultOlderThan,
		"remove the files of a compaction that died before it published after `AGE`, as sluice gc does; 0 removes them now (default 24h)")
	section(f, sectionAdvanced, "older-than")
	j.flags.bind(f)
	k.cluster.bind(c, "", "run the compactions on the cluster of the coordinator at `HOST:PORT`, for up to 8 tables at a time; this process still examines the tables (SLUICE_COORDINATOR)")
	j.option(c, sectionHere, "metrics_file", "write metrics to `FILE` after each round; node_exporter collects files whose names end in .prom")
	f.StringVar(&k.http, "http", "", "serve health checks and metrics (/metrics) at `HOST:PORT`")
	f.BoolVar(&k.cluster.insecure, "insecure", false, "let --http listen on other interfaces than loopback without a token")
	section(f, sectionHere, "http", "insecure")
	j.flags.bindHistory(c, sectionHere, "each job")
	a.outputFlag(c)
	return c
}

// bindJobs defines the flags that keep passes to its compactions.
func (*keepFlags) bindJobs(c *cobra.Command, j *jobFlags) {
	j.option(c, sectionFiles, "target_file_size",
		fmt.Sprintf("start a new file at about `SIZE` (default that of each table, or %s)", model.DefaultTargetFileSize))
	j.option(c, sectionFiles, "verify", "`HOW` to check new files: rows (default), or content",
		valuesOf(model.VerifyRows, model.VerifyContent)...)
	j.option(c, sectionAdvanced, "file_buckets",
		"`HOW` to treat the numbers in file names such as 000002_0: keep (default) merges only files of one bucket, ignore states that they are no buckets",
		valuesOf(model.FileBucketsKeep, model.FileBucketsIgnore)...)
	j.option(c, sectionAdvanced, "on_bad_file",
		"`HOW` to treat a damaged file: fail (default) leaves its partition unchanged; skip reads all files before each job, and leaves only that file", valuesOf(model.BadFileFail, model.BadFileSkip)...)
	j.bindDeltaCommits(c)
	j.option(c, sectionAdvanced, "timeout", "fail a compaction that has not begun to commit `TIME` after its start, such as 2h (default no limit)")
	j.option(c, sectionAdvanced, "pool", "run the compactions in `POOL` of the cluster")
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

// withRunner calls do with the function that runs a compaction, in this process or on the cluster, and reports it.
func (a *app) withRunner(k *keepFlags, template job, do func(series.RunFunc) error) error {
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
	if k.cluster.coordinator == "" || k.DryRun {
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
	return a.withCluster(k.cluster, func(c *client.Cluster) error {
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
