package main

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/client"
	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/model"
)

func (a *app) newLogs() *cobra.Command {
	var follow bool
	c := &cobra.Command{
		Use: "logs ID [flags]", Short: "Show the events of a job", GroupID: groupCluster, Args: jobArgs,
		Long: `Shows what has happened to a job on a cluster: its stages, failed tasks and their errors, lost
executors, and the steps of its commit. For the log of an executor itself, look at that process's stderr.`,
	}
	c.Flags().BoolVarP(&follow, "follow", "f", false, "keep printing new events until the job ends")
	section(c.Flags(), sectionHere, "follow")
	return a.asking(c, func(ctx context.Context, cluster *client.Cluster, args []string) error {
		return a.logs(ctx, cluster, model.JobID(args[0]), follow)
	})
}

// logs prints each line when it arrives. With -o json it prints one document at the end.
func (a *app) logs(ctx context.Context, c *client.Cluster, id model.JobID, follow bool) error {
	all := []model.LogLine{}
	err := c.Logs(ctx, id, follow, func(l model.LogLine) error {
		if a.output == outputJSON {
			all = append(all, l)
			return nil
		}
		_, err := fmt.Fprintf(a.stdout, "%s  %s\n", l.At.UTC().Format("2006-01-02 15:04:05"), ui.Escaped(l.Text))
		return err
	})
	if err != nil {
		return noJob(id, err)
	}
	if a.output != outputJSON {
		return nil
	}
	return a.print(all, func(io.Writer) error { return nil })
}
