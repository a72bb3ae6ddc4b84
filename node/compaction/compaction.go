// Package compaction runs the jobs that one compaction needs. A job merges the files of one schema, or a limited size
// of a table, and reports how many files it has left. A job with --keep-options is repeated in the same way.
//
// It is internal to Sluice. Programs use package client.
package compaction

import (
	"context"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/report"
)

// RunFunc runs one job to its end, in this process or on a cluster.
type RunFunc func(ctx context.Context, spec model.JobSpec) (model.JobStatus, error)

// Finish runs a compaction, and repeats it while files are left. It calls ended with the last state of each job that
// has ended; ended may add notes.
//
// The result is the state of the last job, whose receipt has the sums of all jobs that succeeded. If the first job does
// not begin, or the end of a job is not known, the result is that of run.
func Finish(ctx context.Context, spec model.JobSpec, run RunFunc,
	ended func(*model.JobStatus)) (model.JobStatus, error) {
	var done []*model.Receipt
	limit, first := spec.TimeLimit(), time.Now()
	for {
		began := time.Now()
		var st model.JobStatus
		err := ctx.Err()
		if err == nil || len(done) == 0 {
			st, err = run(ctx, spec)
		}
		if len(done) > 0 && st.Job == "" && err != nil {
			st, err = report.Unstarted(ctx, spec, began, err), nil
		}
		if st.Job == "" || !st.State.Terminal() {
			return st, err
		}
		ended(&st)
		if err != nil || !continues(done, &st) {
			return withEarlier(done, st, spec.Again), err
		}
		done = append(done, st.Receipt)
		if limit > 0 { // the jobs share the time
			spec.Timeout = max(limit-time.Since(first), time.Millisecond).Round(time.Millisecond).String()
		}
		spec.Key = ""        // a cluster would return the job that has ended
		spec.AsTheyAre = nil // the read list has these files now
	}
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
