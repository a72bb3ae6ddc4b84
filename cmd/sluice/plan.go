package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/client"
	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/formats/schemafile"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/embedded"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/plan"
)

func (a *app) newPlan() *cobra.Command {
	var j jobFlags
	var cl clusterFlags
	var exact bool
	var schemaOut string
	c := &cobra.Command{
		Use: "plan (INPUT... --out DIR | -f FILE) [flags]", Short: "Show what a job would do, and change nothing",
		GroupID: groupJobs, Args: cobra.ArbitraryArgs,
		Long: `Predicts how many tasks a job would run, and how many files and bytes it would write. Use it to check a
partitioning before you start a large job. It takes the arguments of ` + "`sluice repartition`" + `, or a job file,
and changes nothing.

Sluice mostly reads file listings and Parquet metadata, so it marks each figure as "exact", "estimate" or "at most".
With --exact, it scans the partition columns and lists every output directory with its row count.

` + partitionersHelp,
		Example: `  sluice plan landing --partition-by type --out mart
  sluice plan landing --by device_id -n 16 --partition-by type --out mart
  sluice plan -f job.yaml -o json`,
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 && j.file == "" {
				return usagef("INPUT is missing: give the files, directories or globs to read, or a job file with -f")
			}
			// A plan needs no output directory.
			if j.file == "" && j.flags.Out+j.flags.OutTable == "" {
				j.flags.Out = unnamedOut
				c.Flags().Lookup("out").Changed = true
			}
			job, err := j.resolve(a, c, args)
			if err != nil {
				return err
			}
			if len(job.Stages) > 0 {
				return a.planQueries(c.Context(), cl, forecast(job))
			}
			return a.plan(c.Context(), cl, forecast(job), exact, schemaOut)
		},
	}
	j.bindFile(c)
	j.bindSpec(c)
	j.flags.bind(c.Flags())
	j.bindExecution(c)
	cl.bind(c, "", "plan for the cluster whose coordinator is at `HOST:PORT` (env SLUICE_COORDINATOR)")
	c.Flags().BoolVar(&exact, "exact", false,
		"scan the partition columns to get the exact row count of every partition")
	c.Flags().StringVar(&schemaOut, "write-schema", "",
		"save the schema of CSV, JSON or Arrow input to `FILE` (.yaml), which you can edit and pass to --schema")
	a.outputFlag(c)
	c.AddCommand(a.newPlanQuery())
	return c
}

// unnamedOut is the output of a plan without --out.
const unnamedOut = "OUT"

// forecast returns the job that `sluice plan` shows. As for a directory, an existing file is no error there.
func forecast(j job) job {
	if j.SingleFile {
		j.Mode = model.ModeOverwrite
	}
	return j
}

func (a *app) plan(ctx context.Context, f clusterFlags, j job, exact bool, schemaOut string) error {
	e, err := a.explain(ctx, f, j, exact)
	if err == nil && schemaOut != "" {
		err = writeSchema(schemaOut, e.Columns)
	}
	if err != nil {
		return err
	}
	return a.printPlan(e, j.Mode)
}

func (a *app) printPlan(e layout.Explanation, m model.Mode) error {
	return a.print(e, func(w io.Writer) error { return ui.Plan(w, e, m) })
}

// planner returns what plans a job without running it.
func (a *app) planner(j job) (work.DryRun, error) {
	if err := j.settle(); err != nil {
		return work.DryRun{}, err
	}
	execution, err := j.execution()
	return work.DryRun{Slots: j.Slots, TempDirs: j.TempDir, TempLimit: int64(j.TempLimit), AnyOutput: !j.DryRun,
		Site: plan.Site{FS: a.fs, Threads: j.Threads,
			Memory: int64(j.MemoryLimit), Execution: execution, DuckDB: (&process.DuckDB{Path: j.DuckDB}).Find}}, err
}

// plannerFor is planner for the cluster that the flags name, if they name one.
func (a *app) plannerFor(ctx context.Context, f clusterFlags, j job) (d work.DryRun,
	coordinators []model.CoordinatorStatus, err error) {
	if d, err = a.planner(j); err != nil || f.coordinator == "" {
		return d, nil, err
	}
	err = a.withCluster(f, func(c *client.Cluster) (err error) {
		if d.Executors, err = c.Executors(ctx); err == nil {
			coordinators, err = c.Coordinators(ctx)
		}
		return err
	})
	d.ClusterThreads, d.SlotMemory = clusterResources(d.Executors)
	d.Machine = largestMachine(d.Executors)
	return d, coordinators, err
}

// explain returns the plan of a job without queries.
func (a *app) explain(ctx context.Context, f clusterFlags, j job, exact bool) (e layout.Explanation, err error) {
	d, coordinators, err := a.plannerFor(ctx, f, j)
	if err != nil {
		return e, err
	}
	d.Exact = exact
	if e, err = embedded.Explain(ctx, d, j.JobSpec); err != nil {
		return e, err
	}
	need := layout.ScratchNeed{Outputs: e.ShuffleBytes, MapTasks: e.Splits.Value, Replicas: j.Replicas,
		ReduceTask: e.Scratch.ReduceTask}
	if text := need.Warning(d.Executors); text != "" && e.Passes == nil {
		e.Warnings = append(e.Warnings, layout.Warning{Code: model.CodeScratch, Text: text})
	}
	e.WarnOfState(coordinators)
	return e, nil
}

// largestMachine returns the executor that can run the most tasks of a job at a time.
func largestMachine(executors []model.ExecutorStatus) (m layout.Machine) {
	for _, e := range executors {
		if e.State == model.ExecutorAlive {
			m = m.Larger(layout.Machine{Threads: e.Threads, Memory: e.Memory})
		}
	}
	return m
}

// clusterResources returns the number of threads of a cluster, and the least memory of a slot.
func clusterResources(executors []model.ExecutorStatus) (threads int, slotMemory int64) {
	for _, e := range executors {
		if e.State != model.ExecutorAlive {
			continue
		}
		threads += e.Threads
		if each := e.Memory / int64(max(e.Slots, 1)); each > 0 {
			slotMemory = min(cmp.Or(slotMemory, each), each)
		}
	}
	return max(threads, 1), slotMemory
}

// writeSchema writes the columns of an input as a schema file.
func writeSchema(path string, columns []layout.InputColumn) error {
	if len(columns) == 0 {
		return usagef("--write-schema: Parquet and Avro files contain their schema; it is only for csv, ndjson and arrow input")
	}
	if ext := filepath.Ext(path); ext != ".yaml" && ext != ".yml" {
		return usagef("--write-schema %s: want a name that ends in .yaml, by which --schema recognizes the file", path)
	}
	fields := make([]arrow.Field, len(columns))
	for i, c := range columns {
		dt, err := sqltype.Parse(c.Type)
		if err != nil {
			return fmt.Errorf("--write-schema: column %q: %w", c.Name, err)
		}
		fields[i] = arrow.Field{Name: c.Name, Type: dt, Nullable: true}
	}
	return os.WriteFile(path, []byte(schemafile.FormatYAML(arrow.NewSchema(fields, nil))), 0o644) //nolint:gosec // as readable as other files
}
