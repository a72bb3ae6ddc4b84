package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/embedded"
	"github.com/sluice-engine/sluice/node/report"
)

// A command can fail before a coordinator has accepted its job: by a wrong option, a program that fails to deliver the
// rows, or a cluster that does not answer. Its receipt and its record are written here, for all commands and causes.
// Otherwise the receipt of the last run would remain, and the history would show no failure.

// runsJob states that a command runs the job of its flags and waits for its end.
func (a *app) runsJob(c *cobra.Command, j *jobFlags) { a.jobCommands[c] = j }

// reportUnstarted reports the job of a command that has ended with err, unless the job has started. Its own errors are
// warnings.
func (a *app) reportUnstarted(ctx context.Context, c *cobra.Command, began time.Time, err error) {
	flags := a.jobCommands[c]
	if flags == nil || err == nil || a.started {
		return
	}
	a.readRemainingFlags(c)
	j, ok := flags.described(c)
	if !ok || j.DryRun {
		return
	}
	onCluster := c.Name() == "submit" || valueOf(c, "coordinator") != "" || c.Flags().Changed("launch")
	prepare := a.reportHere
	if onCluster {
		prepare = a.reportThere
	}
	if prepare(j.historyOptions, j.JobSpec) != nil { // the command's error names it, or will in the next run
		a.history.Place = ""
	}
	absolute := j
	if absolute.makeAbsolute() == nil { // else the paths are recorded as they were given
		j = absolute
	}
	st := report.Unstarted(ctx, j.JobSpec, began, a.failureOf(c, err))
	a.reportEnd(&st)
	if path, err := localPath("--receipt", j.Receipt); err == nil && path != "" && a.checkReceipt(path) == nil {
		if err := a.replaceReceipt(path, *st.Receipt); err != nil {
			a.stderr.Line("sluice: %v", err)
		}
	}
	if path, err := localPath("--metrics-file", j.MetricsFile); err == nil && !onCluster {
		a.countUnstarted(path, st)
	}
	if a.output == outputJSON && !errors.As(err, new(usageError)) {
		if err := ui.JSON(a.stdout, st.Receipt); err != nil {
			a.stderr.Line("sluice: the receipt cannot be printed: %v", err)
		}
	}
}

// readRemainingFlags sets the flags that were not read because of an error in the command line or the environment.
func (a *app) readRemainingFlags(c *cobra.Command) {
	f := c.Flags()
	set := func(flag *pflag.Flag, value string) error {
		if !flag.Changed && value != "" {
			_ = f.Set(flag.Name, value) // an invalid value remains unset
		}
		return nil
	}
	if a.unparsed {
		f.ParseErrorsAllowlist.UnknownFlags = true
		if _, args, err := c.Root().Find(commentsFirst(a.args)); err == nil {
			_ = f.ParseAll(args, set) // the flags before the error are enough
		}
	}
	f.VisitAll(func(flag *pflag.Flag) {
		if name, ok := envFlags[flag.Name]; ok {
			_ = set(flag, strings.TrimSpace(a.getenv(name)))
		}
	})
}

// valueOf returns the value of a flag, or "" if the command has no such flag or it was not set.
func valueOf(c *cobra.Command, name string) string {
	if f := c.Flags().Lookup(name); f != nil && f.Changed {
		return f.Value.String()
	}
	return ""
}

// described returns the job of a command as far as it is known. ok is false if the command would not have waited for a
// job, or names no input: then a flag may have taken the input as its value, as in --history $EMPTY landing.
func (j *jobFlags) described(c *cobra.Command) (out job, ok bool) {
	out = j.known
	j.given(c.Flags(), &out)
	args := c.Flags().Args()
	switch c.Name() {
	case "repartition":
		out.Input = args
		if len(args) == 0 && valueOf(c, "input-command") != "" {
			out.Input = []string{stdinInput}
		}
		return out, len(out.Input) > 0
	case "convert": // known is empty until the arguments are divided
		return out, len(out.Input) > 0
	case "compact", "delete":
		if len(args) == 0 {
			return out, false
		}
		out.Input, out.Out = args, args[0]
		if name, ok := tableOf(out.Out, out.Catalog); ok {
			out.Out = model.TablePrefix + name
			out.Input = []string{out.Out}
		}
		out.Mode = model.Mode(c.Name())
	case "query":
		if len(out.Stages) == 0 {
			out.Stages = []model.StageSpec{{Name: "result", SQL: strings.Join(args, " "), Exec: valueOf(c, "exec")}}
		}
		out.By, out.N = nil, 0 // those of its stage
		return out, len(args) > 0 || out.Stages[0].Exec != ""
	case "resume":
		out.Name = "resume " + strings.Join(args, " ")
		return out, len(args) > 0
	case "submit":
		return out, j.file != "" && (valueOf(c, "wait") == "true" || valueOf(c, "watch") == "true")
	case "run":
		return out, j.file != ""
	}
	return out, true
}

// failureOf returns the error of a command as it is printed, with the reason that its exit code stands for.
func (a *app) failureOf(c *cobra.Command, err error) error {
	reason := model.ReasonIO
	switch a.exitCode(err) {
	case exitInterrupted:
		return context.Canceled
	case exitUsage:
		reason = model.ReasonUser
	}
	f := a.withRefill(model.AsFailure(err, reason))
	return &model.Failure{Reason: f.Reason, Message: asTyped(c.Flags(), f.Message), Busy: f.Busy, Code: f.Code,
		Command: f.Command, Values: f.Values}
}

// replaceReceipt writes a receipt unless the file has other content. The command line may be wrong, so that the path
// is that of an input.
func (a *app) replaceReceipt(path string, r model.Receipt) error {
	st, err := a.fs.Stat(path)
	isEmpty := err == nil && st.Size() == 0
	if errors.Is(err, fs.ErrNotExist) || isEmpty || a.isReceipt(path) {
		return a.writeReceipt(path, r, nil)
	}
	return cmp.Or(err, usagef("--receipt %s contains no receipt, and was not replaced", path))
}

// isReceipt reports whether a file begins like a receipt, which may list a million files.
func (a *app) isReceipt(path string) bool {
	f, err := a.fs.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // it was only read
	var first struct{ Job, State string }
	return json.NewDecoder(f).Decode(&first) == nil && model.JobState(first.State).Terminal()
}

// countUnstarted adds the job to the file of --metrics-file.
func (a *app) countUnstarted(path string, st model.JobStatus) {
	var o embedded.Options
	write, err := a.openMetrics(path, &o)
	if err == nil && o.Metrics != nil { // else the command's error names the file, or will in the next run
		o.Metrics.Jobs().Unstarted(st.State)
		write(st, "")
	}
}
