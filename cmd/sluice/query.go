package main

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/embedded"
)

// queryFlags are the flags of a query. Its key and number of tasks have the flags --by and -n, which select the layout
// of the output in other commands.
type queryFlags struct {
	jobFlags
	inputs  []string // name=path
	whole   []string
	command string
	columns []string // of the result of the command
}

func (q *queryFlags) bind(c *cobra.Command) {
	f := c.Flags()
	f.SortFlags = false
	f.StringArrayVar(&q.inputs, "input", nil, "read the dataset `NAME=PATH`, and make it the table NAME; may be repeated")
	q.option(c, sectionMain, "out", "write the result to `DIR`; - and the default are standard output")
	q.bindOutTable(c)
	q.bindSingleFile(c)
	q.option(c, sectionMain, "partition_by", "make a directory name=value for each value of `COLUMNS` of the result")
	q.option(c, sectionMain, "sort_within", "sort the rows of each partition by `COLUMNS`: ascending with nulls first, or as 'ts desc' descending with nulls last")
	q.option(c, sectionMain, "write_partition_columns",
		"keep the columns of --partition-by in the files, too: for readers of single files; pandas and pyarrow then need partitioning=None. Delta refuses it, and Iceberg always keeps them")
	q.option(c, sectionMain, "mode",
		"`MODE` for an output that is not empty: error (default), append, overwrite, overwrite_partitions or ignore",
		valuesOf(model.ModeError, model.ModeAppend, model.ModeOverwrite, model.ModeOverwritePartitions, model.ModeIgnore)...)
	q.option(c, sectionAdvanced, "replace_where", replaceWhereHelp)
	q.option(c, sectionAdvanced, "by",
		"divide the tables by `COLUMNS`, which the query compares or groups by (default found in the query)")
	q.option(c, sectionAdvanced, "n", "run the query in `N` tasks (default by the size of the tables)")
	f.StringSliceVar(&q.whole, "whole", nil, "send the small `TABLES` to every task")
	f.StringVar(&q.command, "exec", "",
		"run `COMMAND` in place of a query: it reads and writes Arrow streams (docs/guides/queries.md)")
	f.StringSliceVar(&q.columns, "columns", nil,
		"`COLUMNS` of the result of --exec with their types, such as 'id bigint, score double'")
	section(f, sectionAdvanced, "whole", "exec", "columns")
	q.option(c, sectionInput, "merge_schema", "accept input files with different schemas")
	q.option(c, sectionInput, "hive_types", "`COLUMN=TYPE` for columns that come from directory names")
	q.bindFileNameColumn(c)
	q.bindTables(c)
	q.option(c, sectionInput, "plain_files",
		"read all files of a table, such as one of Delta or Iceberg, without its log, and so also deleted rows")
	q.bindFiles(c)
	q.bindFormats(c)
	f.Lookup("format").Usage = "`FORMAT` of the result: csv (default for standard output; a terminal shows a table), parquet (default for --out), ndjson, json-array or arrow, which is a stream in a pipe"
	q.flags.bind(f)
	q.bindShare(c)
	q.bindExecution(c)
}

// job returns the job of a query.
func (q *queryFlags) job(a *app, c *cobra.Command, args []string) (job, error) {
	if q.command != "" && len(args) > 0 {
		return job{}, usagef("give either a query or --exec, not both")
	}
	if q.command == "" && len(q.columns) > 0 {
		return job{}, usagef("--columns: only the result of --exec needs them, a query has its own")
	}
	if q.command != "" {
		if len(q.columns) == 0 {
			return job{}, usagef(
				"--columns: name the columns of the result of --exec with their types, such as --columns 'id bigint, score double'")
		}
		args = []string{""}
	}
	if len(args) != 1 {
		return job{}, usagef(
			"want one query in quotes, such as 'select city, count(*) from orders group by city'; got %d arguments", len(args))
	}
	sql := args[0]
	if sql == "-" {
		text, err := a.readFileOrStdin("-")
		if err != nil {
			return job{}, usagef("the query on standard input: %w", err)
		}
		sql = string(text)
	}
	var out job
	q.given(c.Flags(), &out)
	out.Input, out.Inputs = nil, map[string]model.InputPaths{}
	if len(q.inputs) == 0 {
		return job{}, usagef("--input: name the datasets that the query reads, such as --input orders=lake/orders")
	}
	for _, in := range q.inputs {
		name, path, ok := strings.Cut(in, "=")
		if !ok || name == "" || path == "" {
			return job{}, usagef("--input %s: want NAME=PATH, such as orders=lake/orders", in)
		}
		out.Inputs[name] = append(out.Inputs[name], path)
	}
	result := "result"
	for out.Inputs[result] != nil {
		result += "_"
	}
	out.Stages = []model.StageSpec{{Name: result, SQL: strings.TrimRight(strings.TrimSpace(sql), "; \n"), By: out.By,
		N:     out.N,
		Whole: q.whole, Exec: q.command, Columns: q.columns}}
	out.By, out.N = nil, 0
	return q.check(c, out)
}

// commentsFirst returns the arguments of the command line such that a query that begins with a comment is not taken for
// a flag: it begins with a space then. The names of flags contain none.
func commentsFirst(args []string) []string {
	verb := slices.Index(args, "query")
	if verb < 0 {
		return args
	}
	out := slices.Clone(args)
	for i, arg := range out[verb:] {
		name, _, _ := strings.Cut(arg, "=")
		noFlagName := strings.ContainsAny(name, " \t\r\n") || (name == "--" && arg != name)
		if strings.HasPrefix(arg, "--") && noFlagName {
			out[verb+i] = " " + arg
		}
	}
	return out
}

const queryText = `The query is one SELECT statement for DuckDB, which must be installed (--duckdb). Its answer is that of DuckDB on the whole
data, or the query is refused with the reason. Tables that fit into memory are read by one DuckDB process. Larger ones are divided by
a key that Sluice finds in the query: the columns that it groups by, or joins on. Then each task reads the rows of some keys.`

func (a *app) newQuery() *cobra.Command {
	var q queryFlags
	var cl clusterFlags
	var progress string
	c := &cobra.Command{
		Use: "query SQL --input NAME=PATH... [--out DIR] [flags]", Short: "Print or write the result of a query",
		GroupID: groupJobs, Args: cobra.ArbitraryArgs,
		Long: `Runs a query on datasets, and prints its rows: the first 40 as a table in a terminal, all as CSV with a header in a pipe, or in the
format of --format. --out - prints all rows in a terminal, too. Nothing is printed if the query fails. With --out DIR it publishes the result as files of the target size, when all of them are complete. SQL can be -, for
standard input.

` + queryText + `

The query runs in this process, or on a cluster with --coordinator.`,
		Example: `  sluice query 'select city, count(*) as orders from orders group by city' \
      --input orders=lake/orders
  sluice query 'select e.*, d.model from events e join devices d
      using (device_id)' \
      --input events=lake/events --input devices=lake/devices \
      --partition-by type --out events_with_model`,
		RunE: func(c *cobra.Command, args []string) error {
			to, err := q.rowsOut(a, c, cl.coordinator)
			if err != nil {
				return err
			}
			job, err := q.job(a, c, args)
			if err != nil {
				return err
			}
			if to != nil && job.DryRun {
				return a.planQueries(c.Context(), job)
			}
			if to != nil {
				defer keepAfterClosedPipe()()
				return a.runRows(c.Context(), job, arrival{}, to, progress)
			}
			return a.runJob(c, &q.jobFlags, cl, job, arrival{}, progress)
		},
	}
	q.bind(c)
	cl.bind(c, "", "run the query on the cluster of the coordinator at `HOST:PORT`, and wait (SLUICE_COORDINATOR)")
	q.bindDryRun(c)
	q.bindRun(a, c, &progress)
	return c
}

func (a *app) newPlanQuery() *cobra.Command {
	var q queryFlags
	c := &cobra.Command{
		Use: "query SQL --input NAME=PATH... [flags]", Short: "Show the stages of a query, and run nothing",
		Args: cobra.ArbitraryArgs,
		Long: `Shows how ` + "`sluice query`" + ` would run a query: the stages with the tables that they read, the keys by which rows are divided, and
the reasons.

` + queryText,
		Example: `  sluice plan query 'select city, count(*) from orders group by city' \
      --input orders=lake/orders`,
		RunE: func(c *cobra.Command, args []string) error {
			if q.flags.Out+q.flags.OutTable == "" || q.flags.Out == stdoutOut {
				if err := c.Flags().Set("out", unnamedOut); err != nil {
					return err
				}
			}
			job, err := q.job(a, c, args)
			if err != nil {
				return err
			}
			return a.planQueries(c.Context(), forecast(job))
		},
	}
	q.bind(c)
	a.outputFlag(c)
	return c
}

// planQueries shows the stages of a job with programs.
func (a *app) planQueries(ctx context.Context, j job) error {
	d, err := a.planner(j)
	if err != nil {
		return err
	}
	spec, effects, err := embedded.ForPlan(ctx, j.JobSpec)
	if err != nil {
		return err
	}
	e, err := d.Queries(ctx, spec)
	if err != nil {
		return err
	}
	if j.SingleFile || j.Out == stdoutOut {
		e.Out, e.Partitioning = j.Out, oneFile
		e.Removed = effects.Removed
		e.AddNotes(effects.Notes...)
	}
	return a.print(e, func(w io.Writer) error { return ui.Queries(w, e) })
}
