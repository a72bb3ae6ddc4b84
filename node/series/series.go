// Package series runs the jobs that one command needs. A job of a compaction merges the files of one schema, or a
// limited size of a table, and reports how many files it has left; so does a job with --keep-options. A job that has
// failed can have a successor, too (model.JobSpec.NextOf), unless its coordinator has already run that.
//
// It is internal to Sluice. Programs use package client.
package series

import (
	"context"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/report"
)

// RunFunc runs one job to its end, in this process or on a cluster.
type RunFunc func(ctx context.Context, spec model.JobSpec) (model.JobStatus, error)

// Run runs a job, and those that continue its work. It calls ended, which may be nil and may add notes, with the last
// state of each job that has ended and is not run again.
//
// The result is the state of the last job, whose receipt has the sums of all jobs that succeeded. If the first job does
// not begin, or the end of a job is not known, the result is that of run.
func Run(ctx context.Context, spec model.JobSpec, run RunFunc,
	ended func(*model.JobStatus)) (model.JobStatus, error) {
	var done []*model.Receipt
	limit, first := spec.TimeLimit(), time.Now()
	for try := spec; ; {
		began := time.Now()
		var st model.JobStatus
		err := ctx.Err()
		if err == nil || len(done) == 0 {
			st, err = run(ctx, try)
		}
		if next, again := spec.NextOf(try, st); again && err == nil && ctx.Err() == nil && isLeftToClient(try, st) {
			try = next
			continue
		}
		if len(done) > 0 && st.Job == "" && err != nil {
			st, err = report.Unstarted(ctx, spec, began, err), nil
		}
		if st.Job == "" || !st.State.Terminal() {
			return st, err
		}
		if ended != nil {
			ended(&st)
		}
		if err != nil || spec.IsSchedule() || !continues(done, &st) {
			return withEarlier(done, st, &spec), err
		}
		done = append(done, st.Receipt)
		if limit > 0 { // the jobs share the time
			spec.Timeout = max(limit-time.Since(first), time.Millisecond).Round(time.Millisecond).String()
		}
		spec.Key = ""        // a cluster would return the job that has ended
		spec.AsTheyAre = nil // the read list has these files now
		try = spec
	}
}

// isLeftToClient reports whether a failed job has ended with the options with which it was submitted. Its coordinator
// has then run no successor, as in a cluster with one of the first releases.
func isLeftToClient(spec model.JobSpec, end model.JobStatus) bool {
	spec.Normalize()
	return !spec.IsSchedule() && end.Spec.OnBadFile == spec.OnBadFile && len(end.Spec.Types) == len(spec.Types) &&
		end.Spec.Replans == spec.Replans
}

// continues reports whether another job follows. The number of files that are left must fall: otherwise other writers
// add files as fast as they are merged, and the compaction would not end.
func continues(done []*model.Receipt, last *model.JobStatus) bool {
	if last.State != model.JobSucceeded || last.Receipt == nil {
		return false
	}
	left := FilesLeft(last.Receipt)
	return left > 0 && (len(done) == 0 || left < FilesLeft(done[len(done)-1]))
}

// FilesLeft returns the number of files that a job has left. Coordinators of 0.4.0 report it only for tables.
func FilesLeft(r *model.Receipt) int64 {
	if r.Table != nil {
		return r.Table.LaterFiles
	}
	return r.LaterFiles
}
