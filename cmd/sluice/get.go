package main

import (
	"context"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/client"
	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/model"
)

func (a *app) newGet() *cobra.Command {
	newest := func(cluster *client.Cluster, ctx context.Context) ([]model.JobStatus, error) {
		all, err := cluster.Jobs(ctx)
		slices.SortStableFunc(all, func(x, y model.JobStatus) int { return y.Submitted.Compare(x.Submitted) })
		return all, err
	}
	c := &cobra.Command{Use: "get", Short: "List jobs, schedules, executors or coordinators", GroupID: groupCluster}
	return a.group(c, "jobs, schedules, executors or coordinators",
		newList(a, "job", "List the jobs of a cluster, newest first", newest,
			func(w io.Writer, all []model.JobStatus) error { return ui.Jobs(w, all, a.stderr.Now()) }),
		newList(a, "schedule", "List the schedules of a cluster (jobs with --every), newest first", listSchedules,
			func(w io.Writer, all []model.JobStatus) error { return ui.Schedules(w, all, a.stderr.Now()) }),
		newList(a, "executor", "List the executors of a cluster, live ones first", (*client.Cluster).Executors,
			func(w io.Writer, all []model.ExecutorStatus) error { return ui.Executors(w, all, a.stderr.Now()) }),
		newList(a, "coordinator", "List the coordinators of a cluster and their states", (*client.Cluster).Coordinators,
			ui.Coordinators))
}

// newList returns the subcommand of `get` for a kind of things. fetch returns them, and text prints a table.
func newList[T any](a *app, kind, short string, fetch func(*client.Cluster, context.Context) ([]T, error),
	text func(io.Writer, []T) error) *cobra.Command {
	c := &cobra.Command{Use: kind + "s [flags]", Short: short, Args: noArgs, Aliases: []string{kind}}
	return a.asking(c, func(ctx context.Context, cluster *client.Cluster, _ []string) error {
		all, err := fetch(cluster, ctx)
		if err != nil {
			return err
		}
		return a.print(notNil(all), func(w io.Writer) error { return text(w, all) })
	})
}

// asking completes a command that sends a request to a cluster and prints the answer.
func (a *app) asking(c *cobra.Command,
	ask func(ctx context.Context, cluster *client.Cluster, args []string) error) *cobra.Command {
	var cl clusterFlags
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.withCluster(cl, func(cluster *client.Cluster) error { return ask(c.Context(), cluster, args) })
	}
	cl.bindClient(c)
	a.outputFlag(c)
	return c
}

// notNil returns an empty slice for nil, so that JSON has [] and not null.
func notNil[T any](s []T) []T {
	if s == nil {
		return []T{}
	}
	return s
}

func (a *app) newDescribe() *cobra.Command {
	c := &cobra.Command{Use: "describe", Short: "Show the details of a job on a cluster", GroupID: groupCluster}
	return a.group(c, "job", a.newDescribeJob())
}

func (a *app) newDescribeJob() *cobra.Command {
	return a.asking(&cobra.Command{
		Use: "job ID [flags]", Short: "Show the options, the stages and the result of a job", Args: jobArgs,
		Aliases: []string{"schedule"},
		Long: "Shows the options, the stages and the result of a job. If ID is a schedule (a job with --every), " +
			"it also shows the latest runs.",
	}, func(ctx context.Context, cluster *client.Cluster, args []string) error {
		id := model.JobID(args[0])
		st, err := cluster.Job(ctx, id)
		if err != nil {
			return noJob(id, err)
		}
		return a.print(st, func(w io.Writer) error { return ui.Job(w, st, a.stderr.Now()) })
	})
}
