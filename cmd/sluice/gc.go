package main

import (
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/coordinator"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/keep"
	"github.com/sluice-engine/sluice/node/work"
)

// defaultOlderThan is the default of --older-than.
const defaultOlderThan = keep.DefaultOlderThan

func (a *app) newGC() *cobra.Command {
	s := publish.Sweep{}
	var catalog string
	c := &cobra.Command{
		Use: "gc DIR [flags]", Short: "Clean up after jobs that crashed or were killed",
		GroupID: groupJobs, Args: exactArgs("DIR"),
		Long: `Cleans up after Sluice jobs that crashed or were killed while writing to DIR or below it. DIR is a
directory or a URL. With --catalog, it is the name of an Iceberg or Glue table.

If a job died in the middle of its commit, gc completes or rolls back that commit, so that you have either the old
data or the new data. It also deletes the temporary files of dead jobs once they are older than --older-than. After
that, you can no longer resume these jobs.

It leaves running jobs and all other files alone. It may wait 30 seconds to find out whether a job on another machine
is still alive.`,
		Example: `  sluice gc mart --dry-run
  sluice gc s3://lake/mart --older-than 0
  sluice gc db.events --catalog prod`,
		RunE: func(c *cobra.Command, args []string) error {
			if s.OlderThan < 0 {
				return usagef("--older-than %v: want 0 or more", s.OlderThan)
			}
			s.Job = coordinator.NewJobID(time.Now())
			collect, place := work.Collect, args[0]
			if name, ok := tableOf(place, catalog); ok {
				collect, place = work.CollectTable, name
			} else if err := checkDirectory(place); err != nil {
				return err
			}
			noted := false
			s.Notes = func(note model.Note) {
				noted = true
				a.stderr.Notes(note)
			}
			left, err := collect(c.Context(), a.fs, place, catalog, s)
			if err != nil {
				return err
			}
			return a.print(notNil(left), func(w io.Writer) error {
				if noted && len(left) == 0 { // the note states why no job was found
					return nil
				}
				return ui.Leftovers(w, left, s.DryRun)
			})
		},
	}
	f := c.Flags()
	durationVar(f, &s.OlderThan, "older-than", defaultOlderThan,
		"delete the temporary files of dead jobs once they are older than `AGE`; 0 deletes them now (default 24h)")
	f.BoolVar(&s.DryRun, "dry-run", false, dryRunHelp)
	f.StringVar(&catalog, "catalog", "", catalogHelp)
	section(f, sectionMain, "older-than", "dry-run", "catalog")
	a.outputFlag(c)
	return c
}
