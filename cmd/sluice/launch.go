package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os/exec"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node"
	"github.com/sluice-engine/sluice/node/launch"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/storage"
)

// bindLaunch defines --launch. It is neither a key of job files nor a variable, because it runs a program.
func (f *clusterFlags) bindLaunch(c *cobra.Command) {
	c.Flags().StringArrayVar(&f.launchers, "launch", nil,
		"run the job on executors that `COMMAND` starts and that end with the job, such as 'srun -N 8 --no-kill' or "+
			"'ssh HOST'; repeatable. --threads, --memory-limit and --temp-dir then apply to each executor")
	section(c.Flags(), sectionCluster, "launch")
}

// checkLaunch refuses the flags that contradict --launch, and ignores SLUICE_COORDINATOR next to it.
func checkLaunch(flags *pflag.FlagSet) error {
	if !flags.Changed("launch") {
		return nil
	}
	list, ok := flags.Lookup("launch").Value.(pflag.SliceValue)
	coordinator := flags.Lookup("coordinator")
	switch {
	case ok && slices.ContainsFunc(list.GetSlice(), func(l string) bool { return strings.TrimSpace(l) == "" }):
		return usagef("--launch is empty: give a command that starts a program elsewhere, such as 'ssh HOST'")
	case givenByUser(coordinator):
		return usagef("--launch starts a cluster for this job, and --coordinator names one that runs: remove one of them")
	case givenByUser(flags.Lookup("execution")):
		return usagef("--execution applies to a job in one process, and --launch starts a cluster: remove one of them")
	case coordinator != nil:
		return coordinator.Value.Set("")
	}
	return nil
}

// runLaunched runs a job on a cluster of its own.
func (a *app) runLaunched(c *cobra.Command, launchers []string, j job, from arrival, progress string) error {
	ctx := c.Context()
	switch {
	case j.SingleFile:
		return usagef("--single-file is written by one process, and --launch starts a cluster: remove one of them")
	case givenByUser(c.Flags().Lookup("metrics-file")):
		return usagef("--metrics-file counts the work of one process, and --launch starts a cluster: use --receipt FILE")
	}
	if err := cmp.Or(model.RefuseWebOnCluster(&j.JobSpec), j.makeAbsolute()); err != nil {
		return err
	}
	var inputs, outputs []string
	_, _ = j.WithPaths(func(key, path string) (string, error) { // makeAbsolute has reported the errors
		switch {
		case path == stdinInput || storage.IsURL(path):
		case key == "out":
			outputs = append(outputs, path)
		case key == "input" || key == "inputs" || key == "matching":
			inputs = append(inputs, path)
		}
		return path, nil
	})
	plan := j
	plan.Execution, plan.DryRun = string(model.ExecutionStaged), true
	if j.DryRun {
		return a.dryRun(ctx, clusterFlags{}, plan, from)
	}
	// A mistake should not cost the time in a queue. Only the plan knows whether a missing input is one.
	missing := slices.ContainsFunc(inputs, func(path string) bool {
		_, err := a.fs.Stat(path)
		return errors.Is(err, fs.ErrNotExist) && !strings.ContainsAny(path, "*?[{")
	})
	if missing && !j.readsStdin() && !j.IsSchedule() {
		silent := *a
		silent.stdout = io.Discard
		if err := silent.dryRun(ctx, clusterFlags{}, plan, from); err != nil {
			return err
		}
	}
	_, err := j.checked(j.JobSpec)
	if err := cmp.Or(err, a.checkReceipt(j.Receipt)); err != nil {
		return err
	}
	o := launch.Options{Launchers: launchers, Inputs: inputs, Outputs: outputs}
	return a.withLaunched(ctx, o, j, j.Every != "", func(ctx context.Context, f clusterFlags) error {
		return a.runThere(ctx, f, j, from, progress)
	})
}

// withLaunched calls do with the flags of a new cluster, and ends that cluster afterwards. j must have only the
// resources that the user has given. A command that repeats its jobs is stopped when no executor is left.
func (a *app) withLaunched(ctx context.Context, o launch.Options, j job, repeats bool,
	do func(context.Context, clusterFlags) error) (err error) {
	if o.Needs, err = needsOf(j); err != nil {
		return err
	}
	o.Logger, o.LogLevel = a.logger(slog.LevelWarn), a.level(slog.LevelWarn)
	// The Python package passes these lines on.
	o.Waiting = func(why string) { a.stderr.Line("sluice: executors: waiting: %s", ui.Escaped(why)) }
	o.Warn = func(text string) {
		a.stderr.Line("sluice: executors: %s", ui.Escaped(strings.ReplaceAll(text, "\n", "; ")))
	}
	cluster, err := launch.Start(ctx, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	f := clusterFlags{coordinator: cluster.Addr, tls: cluster.TLS}
	a.launched = true
	if !repeats {
		return do(ctx, f)
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	defer context.AfterFunc(cluster.Exhausted, stop)()
	err = do(ctx, f)
	return cmp.Or(context.Cause(cluster.Exhausted), err)
}

// needsOf returns what a job asks of its executors, or the error that each of them would have.
func needsOf(j job) (n launch.Needs, err error) {
	given, checked := j.resources, j.resources
	checked.Threads = cmp.Or(checked.Threads, checked.Slots) // their cores are not known here
	if err := checked.check(); err != nil {
		return n, err
	}
	if len(given.TempDir) > 0 {
		given.TempDir = checked.TempDir
	}
	if len(j.Stages) > 0 {
		db, err := (&process.DuckDB{Path: j.DuckDB}).Find()
		if err == nil {
			n.DuckDB = db.Path
		} else if slices.ContainsFunc(j.Stages, func(s model.StageSpec) bool { return s.SQL != "" }) {
			return n, err
		}
	}
	n.Commands = slices.ContainsFunc(j.Stages, func(s model.StageSpec) bool { return s.Exec != "" })
	given.DuckDB = ""
	n.Resources, err = json.Marshal(given)
	return n, err
}

// newLaunchedExecutor returns the command that launchers start. It has the flags for resources so that their variables
// on its machine count, as in --launch 'ssh big env SLUICE_TEMP_DIR=/nvme'.
func (a *app) newLaunchedExecutor() *cobra.Command {
	var r resources
	c := &cobra.Command{
		Use: launch.Verb, Short: "Run an executor for a command with --launch", Hidden: true,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 { // a second shell has run the script itself, on a machine that was only on the way
				return usagef("the launcher passes its command through two shells: for two hops, use ssh -J")
			}
			return nil
		},
		RunE: func(c *cobra.Command, _ []string) error {
			defer keepAfterClosedPipe()() // the command may be killed
			return launch.Serve(c.Context(), launch.Process{Stdin: a.stdin, Stdout: a.stdout, Getenv: a.getenv, CPUs: cpus,
				Options: r.launched})
		},
	}
	r.bind(c.Flags())
	return c
}

// launched returns the options of an executor with a share of its machine.
func (r *resources) launched(n launch.Needs, s launch.Share) (o node.ExecutorOptions, err error) {
	if err := json.Unmarshal(n.Resources, r); err != nil {
		return o, err
	}
	r.MemoryLimit = cmp.Or(r.MemoryLimit, slices.Min(lists.Of(s.Memory, defaultMemory)))
	r.Threads = cmp.Or(r.Threads, max(defaultThreads(s.CPUs, r.MemoryLimit), r.Slots))
	if err := r.settle(); err != nil {
		return o, err
	}
	if n.DuckDB != "" {
		// A login by ssh lacks the PATH of the user's shell, so the command's program is the better guess.
		if _, err := exec.LookPath(n.DuckDB); err == nil {
			r.DuckDB = cmp.Or(r.DuckDB, n.DuckDB)
		}
		if _, err := (&process.DuckDB{Path: r.DuckDB}).Find(); err != nil {
			return o, err
		}
	}
	o.LeaveTimeout = defaultLeaveTimeout
	r.apply(&o)
	return o, nil
}
