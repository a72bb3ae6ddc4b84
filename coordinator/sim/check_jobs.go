package sim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
)

// Ranks of the states of a job. A job only changes to a state with a higher rank.
const (
	rankSubmitted = iota
	rankRunning
	rankPublishing
	rankStopping
	rankEnded
)

// jobEntry checks an entry about a job or a stage.
func (c *checker) jobEntry(e *core.Entry) {
	switch {
	case e.JobSubmitted != nil:
		c.submitted(e.JobSubmitted)
	case e.JobPlanned != nil:
		j := c.move(e.JobPlanned.Job, rankRunning)
		j.planned = e.JobPlanned
		c.getInLine(e.JobPlanned.Job)
	case e.StageStarted != nil:
		j := c.job(e.StageStarted.Stage.Job)
		if j.rank != rankRunning || e.StageStarted.Stage.Stage != len(j.stages) {
			c.fail(5, "stage %s starts, but the job is not running or has started %d stages", e.StageStarted.Stage,
				len(j.stages))
		}
		j.stages = append(j.stages, *e.StageStarted)
	case e.PassStarted != nil:
		c.passStarted(e.PassStarted)
	case e.JobStopping != nil:
		c.stopping(e.JobStopping)
	case e.PublishMoved != nil:
		c.published(e.PublishMoved)
	case e.JobEnded != nil:
		c.ended(e.JobEnded)
	case e.JobReopened != nil:
		c.reopened(e.JobReopened.Job)
	case e.JobsForgotten != nil:
		for _, id := range e.JobsForgotten.Jobs {
			if c.job(id).ended == nil {
				c.fail(5, "job %s is removed from the state, but has not ended", id)
			}
		}
	}
}

// reopened records that a job continues its publish, because the client submitted it again or its store is back.
func (c *checker) reopened(id model.JobID) {
	j := c.job(id)
	if j.ended == nil || !j.ended.Failure.HasCode(model.CodeUnsettled) {
		c.fail(5, "job %s continues its publish, but had not ended with an unfinished one", id)
	}
	j.rank = rankPublishing
	j.ended = nil
	j.gaveUp = false
}

// move changes the state of a job.
func (c *checker) move(id model.JobID, rank int) *jobState {
	j := c.job(id)
	if rank <= j.rank {
		c.fail(5, "the state of job %s changes back from rank %d to %d", id, j.rank, rank)
	}
	j.rank = rank
	return j
}

func (c *checker) submitted(s *core.JobSubmitted) {
	if c.jobs[s.Job] != nil {
		c.fail(5, "job %s is submitted twice", s.Job)
	}
	for id := range c.jobs {
		if c.w.jobOf(id) == c.w.jobOf(s.Job) {
			c.fail(5, "jobs %s and %s have the same name and key", id, s.Job)
		}
	}
	c.jobs[s.Job] = &jobState{submitted: c.now, failures: map[model.TaskID]int{}}
}

func (c *checker) stopping(s *core.JobStopping) {
	j := c.move(s.Job, rankStopping)
	j.stopping = s
	c.endAll(s.Job, "revoked")
	if s.State == model.JobCancelled {
		if !c.cancelled[s.Job] {
			c.fail(6, "job %s is cancelled, but no user has requested it", s.Job)
		}
		return
	}
	c.mayFail(s.Job, j, s.Failure)
}

// leastDiskFull is the minimum number of attempts that must fail because of full disks before their job fails.
const leastDiskFull = 8

// mayFail checks that a job fails only for a valid reason.
func (c *checker) mayFail(id model.JobID, j *jobState, f *model.Failure) {
	faults := &c.w.result.Faults
	if f.Reason == model.ReasonDiskFull {
		c.foundNoSpace(id)
	}
	switch {
	case c.failsByPlanOrTime(id, j, f):
	case j.mustFail != "":
	case c.failsByOutage(id, f):
	case f.Reason == model.ReasonExecutorLost && c.killedExecutors(id):
	case f.Reason == model.ReasonIO && c.hungEverywhere(id, f):
	case f.Reason == model.ReasonNoExecutors:
		c.noExecutors(id)
	case f.Reason == model.ReasonDiskFull && len(j.diskFull) >= leastDiskFull &&
		c.now.Sub(j.diskFull[0]) >= core.DefaultNoExecutorGrace:
	case f.Reason == model.ReasonDiskFull && c.w.smallDisks() && strings.HasPrefix(f.Message, "the scratch disks"):
		// The outputs of all stages and jobs can take more space than the disks have.
	case c.endsComparison(id, f):
	case f.Reason == model.ReasonFetchFailed && strings.Contains(f.Message, "(bad checksum)"):
		// The output of one task is damaged again and again.
		if faults[BadBlock]+faults[FlippedBit] == 0 || strings.Contains(f.Message, "firewall") {
			c.fail(6, "job %s fails with a wrong cause: %s", id, f.Message)
		}
	case f.Reason == model.ReasonFetchFailed && c.w.numLasting > 0 && strings.Contains(f.Message, " at x"):
		// The message names an address.
	case strings.Contains(f.Message, "cannot be published") && faults[PublishError]+faults[ExpiredFile] > 0:
	case j.planned == nil && faults[PlanError] > 0:
	default:
		c.fail(6, "job %s fails without a task failure that must end it: %s: %s", id, f.Reason, f.Message)
	}
}

// noExecutors checks that there was no executor for the whole grace period, or none that runs the job's queries.
func (c *checker) noExecutors(id model.JobID) {
	for on := range c.joined {
		at, gone := c.lost[on]
		if len(c.w.jobOf(id).stages) > 0 && !c.w.executor(on.Executor).duckDB {
			continue
		}
		if !gone {
			c.fail(10, "job %s fails because there is no executor, but %s is not lost", id, on)
		}
		if gone && c.now.Sub(at) < core.DefaultNoExecutorGrace {
			c.fail(10, "job %s fails because there is no executor, but %s was lost only %v ago", id, on, c.now.Sub(at))
		}
	}
}

func (c *checker) published(p *core.PublishMoved) {
	j := c.job(p.Job)
	switch p.Step {
	case commit.Record, commit.Rename, commit.Check, commit.Commit, commit.Finish:
		if len(j.stages) == 0 {
			c.fail(5, "job %s is published, but no stage has started", p.Job)
		}
		for _, st := range j.stages {
			for i := range st.Tasks {
				if _, ok := c.committed[model.TaskID{Job: p.Job, Stage: st.Stage.Stage, Index: i}]; !ok &&
					st.Kind != model.TaskMap {
					c.fail(2, "job %s is published, but task %d of stage %d has no result", p.Job, i, st.Stage.Stage)
				}
			}
		}
		j.rank = max(j.rank, rankPublishing)
	}
	if p.Step == commit.Undo && !p.Result.Committed && j.stopping == nil {
		c.writeAgain(p.Job, j)
	}
	j.cleaned = j.cleaned || p.Step == commit.Cleanup
	undoFoundCommit := p.Step == commit.Undo && p.Result.Committed
	if p.Step == commit.Commit || undoFoundCommit {
		j.committed = true
		j.stopping = nil
	}
}

// writeAgain removes the results of all reduce and direct tasks, so that they run again. This may only happen after a
// staged file has expired.
func (c *checker) writeAgain(id model.JobID, j *jobState) {
	if len(c.w.jobOf(id).dir.expired) == 0 {
		c.fail(5, "job %s writes its files again, but no staged file has expired", id)
	}
	j.rank = rankRunning
	for _, st := range j.stages {
		for i := range st.Tasks {
			if task := (model.TaskID{Job: id, Stage: st.Stage.Stage, Index: i}); st.Kind != model.TaskMap {
				delete(c.committed, task)
				delete(c.written, task)
			}
		}
	}
}

func (c *checker) ended(e *core.JobEnded) {
	j := c.move(e.Job, rankEnded)
	j.ended, j.endedAt = e, c.w.now
	for _, id := range sortedAttempts(c.attempts) {
		if id.Task.Job == e.Job && c.attempts[id].ended == "" {
			c.fail(4, "job %s has ended, but attempt %s still runs", e.Job, id)
		}
	}
	if (e.State == model.JobSucceeded) != j.committed {
		// If a committed publish cannot be finished, the job fails with this message.
		if sj := c.w.jobOf(e.Job); !j.committed || (sj.publishErrors == 0 && !sj.outages.met) ||
			!strings.Contains(e.Failure.Message, "the new data is committed") {
			c.fail(1, "job %s ends as %s, which contradicts committed=%v", e.Job, e.State, j.committed)
		}
		j.gaveUp = true
	}
	if j.mustFail != "" && e.State == model.JobSucceeded {
		c.fail(6, "job %s succeeds, but should have failed: %s", e.Job, j.mustFail)
	}
	if e.State == model.JobSucceeded {
		c.w.result.Succeeded++
	}
	c.othersSucceed(e)
	c.output(e, j)
}

// output checks the output of an ended job.
func (c *checker) output(e *core.JobEnded, j *jobState) {
	sj := c.w.jobOf(e.Job)
	d := sj.dir
	if e.State != model.JobSucceeded {
		if !j.gaveUp && !e.Failure.HasCode(model.CodeUnsettled) && !slices.Equal(d.view(), d.old) {
			c.fail(1, "job %s ended as %s, but the output has changed to %v", e.Job, e.State, d.view())
		}
		return
	}
	if len(sj.stages) > 0 {
		c.outputOfStages(e.Job, e.Receipt)
		return
	}
	var want, got []int
	read := 0
	for i, rows := range sj.splits {
		if i == sj.goneSplit {
			continue
		}
		read += len(rows)
		for _, r := range sj.masked(rows) {
			want = append(want, r.id)
		}
	}
	for name, rows := range d.files {
		if slices.Contains(d.old, name) {
			c.fail(1, "job %s succeeded, but the old file %s was not removed", e.Job, name)
		}
		got = append(got, rows...)
	}
	slices.Sort(want)
	slices.Sort(got)
	if !slices.Equal(want, got) {
		c.fail(1, "job %s wrote the rows %v, want %v", e.Job, got, want)
	}
	if r := e.Receipt; r == nil || r.RowsIn != int64(read) || r.RowsOut != int64(len(want)) {
		c.fail(1, "job %s has the receipt %+v, want %d rows read and %d written", e.Job, r, read, len(want))
	}
	c.changesOf(sj, e.Receipt)
}

// view checks that readers never see a mixture of old and new files while a job is published.
func (c *checker) view(j *simJob) {
	v := j.dir.view()
	if slices.Equal(v, j.dir.old) {
		return
	}
	if r := j.dir.record; r != nil {
		if add := slices.Sorted(slices.Values(r.add)); !slices.Equal(v, add) {
			c.fail(1, "readers see neither exactly the old files nor exactly the new ones: %v", v)
		}
	}
}

// over reports whether the run can end: all jobs have ended, and enough time has passed to remove their files.
func (c *checker) over() bool {
	if len(c.jobs) < len(c.w.jobs) {
		return false
	}
	for _, j := range c.jobs {
		if j.ended == nil {
			return false
		}
	}
	c.calmedAt = cmp.Or(c.calmedAt, c.w.now)
	// An executor without a session is informed about the end of a job when it registers again.
	if c.w.now-c.calmedAt < 45*time.Second || c.w.mayStillSettle() {
		return false
	}
	c.nothingLeft()
	return true
}

// nothingLeft checks that the files of all jobs were removed and that no resources are in use.
func (c *checker) nothingLeft() {
	for _, x := range c.w.executors {
		if x.down {
			continue
		}
		if len(x.outputs)+len(x.running)+len(x.reports)+len(x.copying) > 0 || x.used != 0 {
			c.fail(9, "all jobs have ended, but executor %s has outputs %v, attempts %v, reports %v and %d bytes of scratch",
				x.id,
				sortedAttempts(x.outputs), sortedAttempts(x.running), sortedAttempts(x.reports), x.used)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(c.jobs)) {
		d, j := c.w.jobOf(id).dir, c.jobs[id]
		// After repeated failures of the cleanup the files remain, until the next job with this output removes them.
		stuck := !j.cleaned && (c.w.jobOf(id).publishErrors > 0 || c.w.storeIsGone())
		c.settled(id)
		if len(d.staged) > 0 && !stuck {
			c.fail(9, "job %s has ended, but these staged files were not removed: %v", id, slices.Sorted(maps.Keys(d.staged)))
		}
		if (d.record != nil || d.commit) && !stuck {
			c.fail(9, "job %s has ended, but its publish record (%v) or commit object (%v) was not removed", id, d.record,
				d.commit)
		}
	}
	if l := c.w.cluster.leader; l != nil {
		for _, x := range l.core.Executors() {
			if x.Running != 0 || x.Outputs != 0 {
				c.fail(4, "all jobs have ended, but the coordinator lists for %s@%d %d attempts and %d outputs", x.Executor,
					x.Incarnation, x.Running, x.Outputs)
			}
		}
	}
}

// unfinished describes the jobs that have not ended.
func (c *checker) unfinished() string {
	var b strings.Builder
	for _, j := range c.w.jobs {
		if state := c.jobs[j.id]; state == nil {
			fmt.Fprintf(&b, "job %d was not accepted; ", j.number)
		} else if state.ended == nil {
			detail := ""
			if l := c.w.cluster.leader; l != nil {
				if st, ok := l.core.Job(j.id); ok {
					detail = fmt.Sprintf("%s (%s) %+v", st.State, st.Detail, st.Stages)
				}
			}
			fmt.Fprintf(&b, "%s: %s; ", j.id, detail)
		}
	}
	return b.String()
}
