package main

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/node/scan"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func (a *app) newRead() *cobra.Command {
	var flags jobFlags
	c := &cobra.Command{
		Use: "read PATH... [flags]", Short: "Write the rows of a dataset to standard output", GroupID: groupJobs,
		Args: cobra.MinimumNArgs(1),
		Long: `Writes the rows of a dataset to standard output as an Arrow IPC stream, for programs: sluice.read of the Python package does it. To look
at rows, use sluice query. Columns of directory names such as day=2024-05-01 have the types with which Sluice wrote them. Datasets of other programs, and of earlier
versions, have types like in DuckDB: BIGINT, DATE or text. A column that a file lacks is null there.

To look at rows, use sluice query.`,
		Example: "  sluice read mart --select day,amount | python report.py",
		RunE: func(c *cobra.Command, args []string) error {
			if a.screen != nil {
				return usagef("a terminal cannot show an Arrow stream: send it to a program, or look at the rows with `sluice query 'from t' --input %s`",
					quote.Word("t="+args[0]))
			}
			var job job
			flags.given(c.Flags(), &job)
			job.Input = args
			job.Out = unnamedOut // the checks of the options are those of a job that writes
			job.NoShuffle = true
			job, err := flags.check(c, job)
			if err != nil {
				return err
			}
			job.Out = ""
			defer keepAfterClosedPipe()()
			return a.read(c.Context(), job)
		},
	}
	c.Flags().SortFlags = false
	flags.bindInput(c)
	c.Flags().Lookup("hive-types").Usage = "`COLUMN=TYPE` for columns that come from directory names (default see above): string, int, bigint, float, double, boolean, date, timestamp or decimal(p,s)"
	flags.option(c, sectionInput, "plain_files",
		"read all files of a table, such as one of Delta or Iceberg, without its log, and so also deleted rows")
	flags.bindInputFormats(c)
	flags.option(c, sectionProcess, "threads", "read with `N` threads (default one per CPU)")
	flags.option(c, sectionProcess, "memory_limit",
		"use at most `SIZE` of memory (default three quarters of the limit of the container, or half of the memory of the machine)")
	return c
}

// readShare divides the memory limit for the deletes of a table. The rest is for record batches and for reading ahead.
const readShare = 2

func (a *app) read(ctx context.Context, j job) error {
	if err := j.settle(); err != nil {
		return err
	}
	process.TuneCollector(int64(j.MemoryLimit))
	_, err := work.Reading(ctx, a.fs, int64(j.MemoryLimit), func(fsys vfs.FS) error {
		s, err := scan.Open(ctx, fsys, j.JobSpec, j.Threads)
		if err != nil {
			return err
		}
		s.MemoryBytes = int64(j.MemoryLimit) / readShare
		for _, note := range s.Notes {
			if _, err := fmt.Fprintf(a.stderr, "note: %s\n", note); err != nil {
				return model.AsFailure(err, model.ReasonIO)
			}
		}
		return a.writeStdout(ctx, func(w io.Writer) error { return s.Write(ctx, w) })
	})
	return err
}
