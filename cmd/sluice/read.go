package main

import (
	"context"
	"io"
	"math"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/node/scan"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func (a *app) newRead() *cobra.Command {
	var flags jobFlags
	var limit int64
	c := &cobra.Command{
		Use: "read PATH... [flags]", Short: "Stream a dataset to another program in the Arrow " +
			"format", GroupID: groupJobs,
		Args: cobra.MinimumNArgs(1),
		Long: `Streams the rows of a dataset to standard output in the Arrow IPC format, for another program to read.
To look at rows yourself, use ` + "`sluice head`" + `.

Directories such as day=2024-05-01 become columns. They have the types that Sluice wrote them with; in datasets from
other programs, Sluice infers BIGINT, DATE or text. If a file lacks a column, its rows get nulls there.`,
		Example: "  sluice read mart --select day,amount | python report.py",
		RunE: func(c *cobra.Command, args []string) error {
			if a.screen != nil {
				return usagef("a terminal cannot show an Arrow stream: send it to a program, or look at the rows with `sluice head %s`",
					quote.Word(args[0]))
			}
			if !c.Flags().Changed("limit") {
				limit = math.MaxInt64
			}
			j, err := flags.readingJob(c, args, limit)
			if err != nil {
				return err
			}
			return a.reading(c.Context(), j, func(fsys vfs.FS) error { return a.read(c.Context(), fsys, j, limit) })
		},
	}
	c.Flags().Int64Var(&limit, "limit", 0, "read only the first `N` rows")
	flags.bindReading(c)
	flags.option(c, sectionProcess, "threads", "read with `N` threads (default one per CPU)")
	return c
}

// bindReading defines the flags of a command that reads rows and writes no dataset.
func (j *jobFlags) bindReading(c *cobra.Command) {
	c.Flags().SortFlags = false
	j.bindInput(c)
	j.option(c, sectionInput, "plain_files", plainFilesHelp)
	j.bindInputFormats(c)
	j.option(c, sectionProcess, "memory_limit", memoryLimitHelp)
}

// readingJob returns the checked options of such a command.
func (j *jobFlags) readingJob(c *cobra.Command, paths []string, limit int64) (out job, err error) {
	if limit < 0 {
		return out, usagef("--limit %d: want 0 or more", limit)
	}
	j.given(c.Flags(), &out)
	out.Input = paths
	out.Out = unnamedOut // the checks of the options are those of a job that writes
	out.NoShuffle = true
	if out, err = j.check(c, out); err != nil {
		return out, err
	}
	out.Out = ""
	err = out.settle()
	return out, err
}

// readShare divides the memory limit for the deletes of a table. The rest is for record batches and for reading ahead.
const readShare = 2

// reading calls read with the files of this machine and of object stores.
func (a *app) reading(ctx context.Context, j job, read func(vfs.FS) error) error {
	defer keepAfterClosedPipe()()
	process.TuneCollector(int64(j.MemoryLimit))
	_, err := work.Reading(ctx, a.fs, int64(j.MemoryLimit), read)
	return err
}

func (a *app) read(ctx context.Context, fsys vfs.FS, j job, limit int64) error {
	if limit < math.MaxInt64 {
		j.Limit = max(limit, 1)
	}
	s, err := scan.Open(ctx, fsys, j.JobSpec, j.Threads)
	if err != nil {
		return err
	}
	s.Limit, s.MemoryBytes = limit, int64(j.MemoryLimit)/readShare
	a.stderr.Notes(s.Notes...)
	return a.writeStdout(ctx, func(w io.Writer) error { return s.Write(ctx, w) })
}
