package main

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/dataset/verify"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/compare"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func (a *app) newVerify() *cobra.Command {
	var flags jobFlags
	var progress string
	c := &cobra.Command{
		Use: "verify A B [flags]", Short: "Check that two datasets contain the same rows", GroupID: groupJobs,
		Args: exactArgs("A", "B"),
		Long: `Checks that two datasets contain the same rows, for example the input and the output of a job. A and B can
each be a file, a directory or a table, in any format. The order of the rows and their division into files do not
matter. If the datasets differ, verify shows in which columns, and exits with code 3.

To check a job, name its input first, and repeat the options with which it read the input. Sluice reads A with these
options, and B as the job wrote it.`,
		Example: `  sluice verify landing mart
  sluice verify sales.csv sales.parquet --decimal , --date-format dd.MM.yyyy
  sluice verify landing mart --select '*, ts as time' --where 'amount > 0'
  sluice verify table:db.events table:db.events --catalog prod --as-of audited`,
		RunE: func(c *cobra.Command, args []string) error {
			// Unlike a job, verify accepts a catalog that it does not need, and 0 for the default number of threads.
			if !slices.ContainsFunc(args, func(path string) bool { return strings.HasPrefix(path, model.TablePrefix) }) {
				flags.flags.Catalog = ""
			}
			c.Flags().Lookup("threads").Changed = flags.flags.Threads != 0
			j, err := flags.readingJob(c, args, 0)
			if err != nil {
				return err
			}
			j.Input, j.Out = j.Input[:1], j.Input[1]
			j.InputFormat, j.CSVDelimiter = flags.flags.InputFormat, flags.flags.CSVDelimiter // the tabs of tsv are only for A
			return a.verify(c.Context(), j, progress)
		},
	}
	flags.bindReading(c)
	flags.option(c, sectionText, "csv_out_delimiter",
		"split the CSV fields of B at `CHAR` (default: the same as --csv-delimiter)")
	flags.option(c, sectionProcess, "threads", "read with `N` threads (default one per CPU)")
	f := c.Flags()
	f.Lookup("select").Usage = "compare only `COLUMNS`; 'a as b' compares column a of A with column b of B, and '* exclude (a, b)' ignores columns"
	f.Lookup("where").Usage = "compare the rows of A that match `EXPRESSION` with all rows of B"
	f.Lookup("as-of").Usage += "; if A and B are the same table, B is its current state"
	f.Lookup("hive-types").Usage = "give a column from the directory names of A a type, as `COLUMN=TYPE` (default its type in B)"
	progressFlag(c, &progress)
	a.outputFlag(c)
	return c
}

func (a *app) verify(ctx context.Context, j job, progress string) error {
	p, err := a.progress(progress)
	if err != nil {
		return err
	}
	opt := verify.Options{Threads: j.Threads}
	opt.Progress = func(done, total int64) {
		p.Update(ui.Snapshot{What: "verify", State: "reading", Lanes: []ui.Lane{{Name: "read", Rows: done, RowsGoal: total}}})
	}
	var r *verify.Result
	err = a.reading(ctx, j, func(fsys vfs.FS) (err error) {
		r, err = compare.Run(ctx, fsys, j.JobSpec, opt)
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
