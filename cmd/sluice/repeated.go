package main

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/client"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/shell"
)

// start is client.Cluster.Start. If the cluster returns an earlier job, it says so, and records that for the receipt.
func (a *app) start(ctx context.Context, c *client.Cluster, spec model.JobSpec,
	waiting func(error)) (model.JobID, error) {
	s, err := c.Start(ctx, spec, waiting)
	a.started = a.started || err == nil
	a.repeated = s.Earlier
	if s.Earlier != nil {
		a.stderr.Line("sluice: %s", sameJob(s.Earlier).Text)
	}
	return s.Job, err
}

// startToWait is start for a command that waits for the job. It prints the id at once, because the job continues if
// this process dies.
func (a *app) startToWait(ctx context.Context, c *client.Cluster, spec model.JobSpec,
	waiting func(error)) (model.JobID, error) {
	id, err := a.start(ctx, c, spec, waiting)
	if err == nil && a.repeated == nil && !a.launched {
		a.stderr.Line("sluice: submitted job %s", id) // the Python package passes this line on
	}
	return id, err
}

// refillCommand returns the command line with --refill; "" if the user has not typed a job that can have it. The job
// does not have that command: it is planned without the flags of the cluster, and without the origin of rows that
// arrive.
func refillCommand(c *cobra.Command, args []string) string {
	if c.Flags().Lookup("refill") == nil || c.Flags().Changed("confirm-fd") {
		return ""
	}
	end := slices.Index(args, "--")
	if end < 0 {
		end = len(args)
	}
	return shell.Join(slices.Concat([]string{"sluice"}, args[:end], []string{"--refill"}, args[end:])...)
}

// needsRefill reports whether a failure, which may be nil, refuses an append for empty partitions that a.refill loads.
func (a *app) needsRefill(f *model.Failure) bool {
	return a.refill != "" && f != nil && f.HasCode(model.CodeNeedsRefill)
}

// withRefill returns a failure with that command if it needs it.
func (a *app) withRefill(f *model.Failure) *model.Failure {
	if a.needsRefill(f) {
		f = new(*f)
		f.Command = secretsIn(a.args).Replace(a.refill)
	}
	return f
}

// sameJob describes the job that a submission has repeated.
func sameJob(earlier *model.JobStatus) model.Note {
	const same = "job %s has the same output, name and key, so no other job was started"
	switch {
	case earlier.Spec.Every != "":
		return model.CodeNothingToDo.Notef("schedule %s was submitted before, so no other one was started", earlier.Job)
	case earlier.Spec.AppendsOnce():
		return model.CodeNothingToDo.Notef(same+" and nothing is added again", earlier.Job)
	}
	return model.CodeNothingToDo.Warningf(same+": the result is that job's, without later changes of the input",
		earlier.Job)
}

// ofRepetition returns the receipt of this command for the receipt of its job. An append that had succeeded before the
// command began gets the receipt of a job without work, as in one process.
func (a *app) ofRepetition(r model.Receipt) model.Receipt {
	switch earlier := a.repeated; {
	case earlier == nil || earlier.Job != r.Job:
	case earlier.State == model.JobSucceeded && earlier.Spec.AppendsOnce():
		r = model.Receipt{
			Job: r.Job, Name: r.Name, State: r.State, Input: r.Input, Out: r.Out, Partitioning: r.Partitioning, Mode: r.Mode,
			Submitted: r.Submitted, Ended: r.Ended, Verified: r.Verified, Nothing: earlier.Spec.AppendedBefore(),
		}
		r.SetNotes(model.Notes{sameJob(earlier)})
	default:
		r.SetNotes(append(r.AllNotes(), sameJob(earlier)))
	}
	return r
}
