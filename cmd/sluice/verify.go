package main

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/dataset/verify"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func (a *app) newVerify() *cobra.Command {
	var r resources
	var progress string
	var o verify.Options
	c := &cobra.Command{
		Use: "verify A B [flags]", Short: "Compare two datasets by content", GroupID: groupJobs, Args: exactArgs("A", "B"),
		Long: `Compares two datasets, each a directory, a file or a table: the number of rows, a hash of each column, and a hash of whole rows.
The order of rows and their division into files do not matter. Directories such as type=appOpen are read as a column. The exit
code is 3 if the datasets differ.

Files of one dataset may have different columns: one that a file lacks is null there, as with --merge-schema. Columns of two types,
such as INT32 and INT64, are compared by value. --select compares some columns only.

Text is read with the types of the other dataset, and in the forms that this has stored, such as the pattern of --date-format. A
column of --file-name-column is compared with the paths of the files.

A column also differs if equal values have different meanings: numbers in one dataset and durations in the other, or another
calendar or coordinate reference system. Columns that store the same meaning in another type, such as another time zone, are
listed and do not change the exit code.`,
		Example: `  sluice verify landing mart
  sluice verify table:db.events table:db.events --catalog prod --as-of audited`,
		RunE: func(c *cobra.Command, args []string) error {
			if err := r.settle(); err != nil {
				return err
			}
			if p := o.Prefer; p != "" && p != model.PreferPath && p != model.PreferFile {
				return usagef("--prefer %q: want path or file", p)
			}
			if err := checkTables(&model.JobSpec{Input: args}); err != nil && o.Catalog == "" {
				return usagef("--%w", err)
			}
			o.Threads = r.Threads
			return a.verify(c.Context(), args[0], args[1], o, progress)
		},
	}
	f := c.Flags()
	f.IntVar(&r.Threads, "threads", 0, "read with `N` threads (default one per CPU)")
	section(f, sectionProcess, "threads")
	f.BoolVar(&o.PlainFiles, "plain-files", false,
		"read all files of a table, such as one of Delta or Iceberg, without its log, and so also deleted rows")
	f.StringSliceVar(&o.Select, "select", nil, "compare only `COLUMNS`, such as those of a job with --select")
	f.StringVar((*string)(&o.Prefer), "prefer", "",
		"read a column that is both in a file and in the name of its directory from `WHERE`: path (default) or file")
	complete(c, "prefer", string(model.PreferPath), string(model.PreferFile))
	f.StringVar(&o.Catalog, "catalog", "", catalogHelp+"; table:db.events is a table in it")
	f.StringVar(&o.AsOf, "as-of", "", asOfHelp+"; if A and B are the same table, B is its current state")
	f.StringVar(&o.WriterTimeZone, "writer-time-zone", "", writerTimeZoneHelp)
	section(f, sectionInput, "plain-files", "select", "prefer", "catalog", "as-of", "writer-time-zone")
	progressFlag(c, &progress)
	a.outputFlag(c)
	return c
}

// verifyMemory limits the bytes that are read ahead from object stores.
const verifyMemory = 1 << 30

func (a *app) verify(ctx context.Context, left, right string, opt verify.Options, progress string) error {
	p, err := a.progress(progress)
	if err != nil {
		return err
	}
	opt.Progress = func(done, total int64) {
		p.Update(ui.Snapshot{What: "verify", State: "reading", Lanes: []ui.Lane{{Name: "read", Rows: done, RowsGoal: total}}})
	}
	var r *verify.Result
	_, err = work.Reading(ctx, a.fs, verifyMemory, func(fsys vfs.FS) (err error) {
		r, err = verify.Compare(ctx, fsys, left, right, opt)
		return err
	})
	p.Close()
	if err != nil {
		return err
	}
	r.OnlyA = notNil(r.OnlyA)
	r.OnlyB = notNil(r.OnlyB)
	r.Differ = notNil(r.Differ)
	if err := a.print(r, func(w io.Writer) error { return ui.Verify(w, r) }); err != nil {
		return err
	}
	if !r.Equal {
		return differsError{r.Summary()}
	}
	return nil
}
