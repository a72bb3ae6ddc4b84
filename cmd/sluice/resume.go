package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/embedded"
)

func (a *app) newResume() *cobra.Command {
	var r resources
	var j jobFlags
	var progress string
	c := &cobra.Command{
		Use: "resume ID [flags]", Short: "Continue a job that was interrupted", GroupID: groupJobs, Args: exactArgs("ID"),
		Long: `Continues a job that crashed or that you stopped with Ctrl-C. To find its ID, run
` + "`sluice gc DIR --dry-run`" + ` on its output. Jobs on a cluster continue by themselves.

Sluice keeps the output files that were complete, and reads the input again for the rest. A job that sorts or writes
to an object store starts over, unless you ran it with --execution staged.

Pass the same --temp-dir as before. The input, the job file and the output must not have changed since.`,
		Example: "  sluice resume 20260102-150405-1a2b3c4d",
		RunE: func(c *cobra.Command, args []string) error {
			id := model.JobID(args[0])
			if !id.Valid() {
				return usagef("%q is not a job id: an interrupted job prints its id, such as 20260102-150405-1a2b3c4d", args[0])
			}
			if err := r.settle(); err != nil {
				return err
			}
			if j.flags.DryRun {
				return a.showResumable(c.Context(), id, r)
			}
			if err := errors.Join(a.checkReceipt(j.flags.Receipt),
				a.reportHere(j.flags.historyOptions, model.JobSpec{})); err != nil {
				return err
			}
			return a.resume(c.Context(), id, r, j.flags.Receipt, j.flags.MetricsFile, progress)
		},
	}
	r.bind(c.Flags())
	c.Flags().StringVar(&j.flags.Receipt, "receipt", "", receiptHelp)
	c.Flags().StringVar(&j.flags.MetricsFile, "metrics-file", "", metricsFileHelp)
	section(c.Flags(), sectionHere, "receipt", "metrics-file")
	j.flags.bindHistory(c, sectionHere, "the job")
	j.bindDryRun(c)
	a.runsJob(c, &j)
	progressFlag(c, &progress)
	a.outputFlag(c)
	return c
}

func (a *app) resume(ctx context.Context, id model.JobID, r resources, receipt, metrics, progress string) error {
	o := embedded.Options{
		TempDirs: r.TempDir, TempLimit: int64(r.TempLimit), TempReserve: r.tempReserve,
		Threads: r.Threads, Slots: r.Slots, Memory: int64(r.MemoryLimit),
		Logger: a.logger(slog.LevelWarn), DuckDB: r.DuckDB,
	}
	writeMetrics, err := a.openMetrics(metrics, &o)
	if err != nil {
		return err
	}
	p, err := a.progress(progress)
	if err != nil {
		return err
	}
	st, err := embedded.Resume(ctx, o, id, func(s model.JobStatus) { p.Update(ui.Of(s)) })
	p.Close()
	a.started = st.Job != ""
	given := st.Name
	if given == filepath.Base(st.Spec.Out) { // the default
		given = ""
	}
	writeMetrics(st, given)
	return a.finish(st, err, receipt)
}

// showResumable prints the job that resume would continue, and returns the error with which it would be refused.
func (a *app) showResumable(ctx context.Context, id model.JobID, r resources) error {
	spec, err := embedded.Resumable(ctx, r.TempDir, id)
	if err != nil {
		return err
	}
	shown := struct {
		Job  model.JobID   `json:"id"`
		Spec model.JobSpec `json:"spec"`
	}{id, spec}
	return a.print(shown, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "job %s would continue, and write to %s (mode %s)\n", id, spec.Out, spec.Mode)
		return err
	})
}
