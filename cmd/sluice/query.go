package main

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/formats/text/charset"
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
	f.StringArrayVar(&q.inputs, "input", nil,
		"`NAME=PATH`: make a file or dataset available as the table NAME, such as orders=lake/orders; repeatable")
	q.option(c, sectionMain, "out", "save the result in `DIR`; - prints all rows (default: print the result)")
	q.bindOutTable(c)
	q.bindSingleFile(c)
	q.option(c, sectionMain, "partition_by",
		"write a Hive-style directory (column=value) for each value of `COLUMNS` in the result")
	q.option(c, sectionMain, "sort_within", sortWithinHelp)
	q.option(c, sectionMain, "write_partition_columns", partitionColumnsHelp)
	q.option(c, sectionMain, "mode",
		"`MODE`: what to do if the output already has data: error (default), append, upsert (insert or replace rows by --unique-by), overwrite (replace all old data), overwrite_partitions (replace every partition that gets a new row) or ignore (do nothing)",
		valuesOf(model.ModeError, model.ModeAppend, model.ModeUpsert, model.ModeOverwrite, model.ModeOverwritePartitions,
			model.ModeIgnore)...)
	q.bindResult(c)
	q.option(c, sectionAdvanced, "replace_where", replaceWhereHelp)
	q.option(c, sectionMain, "widen",
		"if a column of the result needs a wider type than the existing output has (such as double for bigint, or your --type), rewrite the old files; with --new, also accept such input files")
	q.option(c, sectionAdvanced, "by",
		"split the input among tasks by `COLUMNS`, which must be keys that the query joins or groups by; with --exec, rows with the same value go to the same task (default: chosen from the query)")
	q.option(c, sectionAdvanced, "n",
		"run the query in `N` tasks (default: depends on the size of the input); with --shuffle-rows, write N files in each directory instead")
	f.StringSliceVar(&q.whole, "whole", nil, "broadcast these small `TABLES` to every task instead of splitting them")
	f.StringVar(&q.command, "exec", "",
		"run the shell `COMMAND` in each task instead of SQL; it reads and writes Arrow IPC streams on stdin and stdout")
	f.StringSliceVar(&q.columns, "columns", nil,
		"the `COLUMNS` that the --exec command returns, such as 'id bigint, score double'")
	section(f, sectionAdvanced, "whole", "exec", "columns")
	q.option(c, sectionInput, "merge_schema", "accept input files with different schemas, and new columns in the output")
	q.option(c, sectionInput, "hive_types", hiveTypesHelp)
	q.bindFileNameColumn(c)
	q.bindTables(c)
	q.option(c, sectionInput, "plain_files", plainFilesHelp)
	q.option(c, sectionInput, "on_bad_file",
		"`HOW`: how to handle a damaged input file: fail (default) stops the job; skip leaves the file out and reports it. With --new, skip gives exit code 0 although files are set aside",
		valuesOf(model.BadFileFail, model.BadFileSkip)...)
	q.bindLanding(c)
	f.Lookup("new").Usage = "read only the files of the first --input that have not been loaded into this output yet, and append or upsert the result; the other inputs are read whole. The query must treat each row of that input alone"
	f.Lookup("as-they-are").Usage = "with --from-now: mark only the file `PATH` as loaded, also if it has changed. Can be a directory; repeatable"
	for _, refused := range []string{"again", "allow-loss", "keep-options"} { // they get a reason instead of a suggestion
		f.Lookup(refused).Hidden = true
	}
	q.bindSchedule(c)
	q.bindFiles(c)
	q.bindFormats(c)
	f.Lookup("format").Usage = "`FORMAT` of the result: csv, tsv, parquet, ndjson (or json), json-array or arrow (default: parquet with --out DIR, csv in a pipe, and a table in a terminal)"
	q.flags.bind(f)
	q.bindShare(c)
	q.bindExecution(c)
}

// bindResult defines the flags for which Sluice stages the result, and those that an overwrite of an input can need.
func (q *queryFlags) bindResult(c *cobra.Command) {
	q.bindUnique(c,
		"keep one row of the result for each value of `COLUMNS`; '*' compares whole rows. An append skips keys that the output already has, while --mode upsert replaces their rows",
		"the job fails if the rows differ")
	q.option(c, sectionFiles, "delete_where",
		"with --mode upsert: rows of the result that meet `CONDITION` are deletes, such as \"op = 'd'\". If such a row wins its key, the key has no row afterwards")
	q.option(c, sectionFiles, "select",
		"write only `COLUMNS` of the result; '* exclude (op)' drops a column that only --delete-where needs")
	q.option(c, sectionFiles, "range_by",
		"range-partition the result by `COLUMNS`; add --sort-within with the same columns to sort the whole output")
	q.option(c, sectionFiles, "cluster_by", clusterByHelp)
	q.option(c, sectionFiles, "shuffle_rows",
		"write the rows of each directory in random order, into -n files; the same `SEED`, such as 42, gives the same order only if the query has an ORDER BY without ties")
	q.option(c, sectionFiles, "file_name",
		"name the output files by `PATTERN`, such as data-{file}.parquet; {task} and {file} are counters, and appends also need {uuid}. {value}.csv writes one file per --partition-by value")
	q.option(c, sectionAdvanced, "drop_directory_names", dropDirectoryNamesHelp)
	q.option(c, sectionAdvanced, "drop_file_names", dropFileNamesHelp)
	q.bindPrefer(c)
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
		if err == nil {
			text, err = charset.Text(text)
		}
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
	if out.New || out.FromNow {
		out.NewInput, _, _ = strings.Cut(q.inputs[0], "=")
	}
	result := "result"
	for out.Inputs[result] != nil {
		result += "_"
	}
	out.Stages = []model.StageSpec{{Name: result, SQL: strings.TrimRight(strings.TrimSpace(sql), "; \n"), By: out.By,
		Whole: q.whole, Exec: q.command, Columns: q.columns}}
	out.By = nil
	if out.ShuffleRows == "" { // otherwise -n counts the files, as in repartition
		out.Stages[0].N, out.N = out.N, 0
	}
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

const queryText = `The query is a single SELECT statement in DuckDB's SQL, and DuckDB must be installed. If it
runs out of memory, Sluice splits the data by the query's join or GROUP BY keys, and runs DuckDB on each part. You get
the same answer as from DuckDB on the whole data.

Manual: docs/guides/queries.md`

func (a *app) newQuery() *cobra.Command {
	var q queryFlags
	var cl clusterFlags
	var progress string
	c := &cobra.Command{
		Use: "query SQL --input NAME=PATH... [--out DIR] [flags]", Short: "Run a SQL query, and print or save the " +
			"result",
		GroupID: groupJobs, Args: cobra.ArbitraryArgs,
		Long: `Runs a SQL query on your files and tables, on this machine or, with --launch or --coordinator, on a
cluster. Name each table with --input. Pass - as SQL to read the query from standard input.

A terminal shows the first 40 rows of the result, or all of them with --out -. A pipe gets all rows as CSV, or in
another --format. With --out DIR, the result is saved as a dataset. If the query fails, no rows are printed or saved.
With --new, the query loads a landing zone: it reads only the new files of the first --input, and appends the result.
With --mode upsert, the result replaces stored rows by their key. To update a dataset, name it as --input and as --out.

` + queryText,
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
				return a.planQueries(c.Context(), clusterFlags{}, job)
			}
			if to != nil {
				defer keepAfterClosedPipe()()
				return a.runRows(c.Context(), job, arrival{}, to, progress)
			}
			return a.runJob(c, &q.jobFlags, cl, job, arrival{}, progress)
		},
	}
	q.bind(c)
	cl.bind(c, "",
		"run the query on the cluster whose coordinator is at `HOST:PORT`, and wait for it (env SLUICE_COORDINATOR)")
	cl.bindLaunch(c)
	q.bindDryRun(c)
	q.bindRun(a, c, &progress)
	return c
}

func (a *app) newPlanQuery() *cobra.Command {
	var q queryFlags
	var cl clusterFlags
	c := &cobra.Command{
		Use: "query SQL --input NAME=PATH... [flags]", Short: "Explain how a query would run, without running it",
		Args: cobra.ArbitraryArgs,
		Long: `Explains how ` + "`sluice query`" + ` would run a query, without running it: its stages, the tables
that each stage reads, and the keys by which Sluice splits the rows.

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
			return a.planQueries(c.Context(), cl, forecast(job))
		},
	}
	q.bind(c)
	cl.bind(c, "", "plan for the cluster whose coordinator is at `HOST:PORT` (env SLUICE_COORDINATOR)")
	a.outputFlag(c)
	return c
}

// planQueries shows the stages of a job with programs.
func (a *app) planQueries(ctx context.Context, cl clusterFlags, j job) error {
	d, _, err := a.plannerFor(ctx, cl, j)
	if err != nil {
		return err
	}
	e, err := embedded.ExplainQueries(ctx, d, j.JobSpec)
	if err != nil {
		return err
	}
	e.Need.Replicas = j.Replicas
	warned := slices.ContainsFunc(e.NoteDetails, func(n model.Note) bool { return n.Code == model.CodeScratch })
	if text := e.Need.Warning(d.Executors); text != "" && !warned {
		e.AddNotes(model.CodeScratch.Warning(text))
	}
	if j.Out == stdoutOut {
		e.Out, e.Partitioning = j.Out, embedded.OneFile
	}
	return a.print(e, func(w io.Writer) error { return ui.Queries(w, e) })
}
