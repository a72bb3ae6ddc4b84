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
		Long: `Shows the events of a job from the journal of the cluster: stages, failed attempts with their reasons, lost executors, repeated map
tasks, and publish steps. Executors write their own log to stderr.`,
	}
	c.Flags().BoolVarP(&follow, "follow", "f", false, "continue until the job has ended")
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
