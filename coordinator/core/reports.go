package core

import (
	"errors"
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
	"github.com/sluice-engine/sluice/scheduler"
)

// launch assigns an attempt to an executor. The journal entry precedes the message, so the journal contains every
// running attempt.
func (c *Core) launch(p scheduler.Launch) {
	task := p.Attempt.Task
	j := c.jobs[task.Job]
	whole := c.wholeMemory(j, p)
	quota := c.sched.Quota(task)
	c.append(Entry{AttemptStarted: &AttemptStarted{Attempt: p.Attempt, On: p.On, Threads: p.Threads, Memory: p.Memory,
		Quota: quota}})
	a := model.Assignment{
		Attempt: p.Attempt,
		Spec:    model.TaskSpec{Task: task, Kind: j.shapes[task.Stage].Kind},
		Conf:    j.confOf(task.Stage),
		Threads: p.Threads,
		Memory:  p.Memory,
		Quota:   quota,
	}
	a.WholeMemory = whole
	if p := j.passOf(task.Stage); p != nil {
		a.Conf.Pass = new(p.Pass)
	}
	if len(j.Planned) > 0 {
		a.Program = j.Planned[task.Stage].Program
	}
	reads := j.shapes[task.Stage].Needs
	for _, n := range reads {
		c.sendSources(c.executors[p.On.Executor], j, n)
		if a.Program != nil {
			a.Reads = append(a.Reads, model.ReadStage{Stage: n, Conf: j.confOf(n)})
		}
	}
	if len(reads) > 0 {
		a.Spec.Range = &j.Stages[task.Stage].Ranges[task.Index]
	} else {
		a.Spec.Split = j.splitOf(task)
	}
	c.send(p.On, message.Assign{Assignment: a, Reads: reads})
}

// reporter returns the executor of a report. It refuses a report from a lost incarnation.
func (c *Core) reporter(on model.Incarnation) *executor {
	x := c.liveExecutor(on)
	if x == nil {
		c.send(on, message.Refused{Why: fmt.Sprintf("incarnation %s is lost: register again", on)})
	}
	return x
}

// mapFinished commits the first output of a map task. An attempt of a lost incarnation may report its output under the
// executor's next incarnation, because the output is still valid.
func (c *Core) mapFinished(e message.MapFinished) {
	x := c.reporter(e.Incarnation)
	if x == nil {
		return
	}
	id := e.Output.Attempt
	a, ok := c.sched.Attempt(id)
	j := c.jobs[id.Task.Job]
	switch {
	case ok && a.Committed:
		return // a repeated report
	case ok && a.On.Executor == x.id && a.TaskDone && planted.Is(planted.DoubleCommit):
	case !ok || a.On.Executor != x.id || a.TaskDone,
		a.State != scheduler.AttemptRunning && a.State != scheduler.AttemptLost:
		c.discard(x, id, map[model.JobID]bool{})
		return
	case j.shapes[id.Task.Stage].Kind != model.TaskMap:
		c.badReport(x, id, a, errors.New("it has a map output, but the task writes files"))
		return
	}
	st := j.Stages[id.Task.Stage]
	if r := st.result(id); r != nil && !r.matchesCopy(x.id, e.Output.Segments, false) {
		c.discard(x, id, map[model.JobID]bool{})
		return
	}
	if err := checkMapOutput(j, &e.Output); err != nil {
		c.badReport(x, id, a, err)
		return
	}
	if st.result(id) == nil && c.refusesSkipped(x, id, a, e.Output.BadFiles) {
		return
	}
	e.Output.Work = validWorkTime(e.Output.Work)
	entry := MapCommitted{On: e.Incarnation, Output: e.Output}
	entry.Output.Buckets, entry.Output.Hot = nil, nil
	n := id.Task.Stage
	// Another attempt of a program can have other rows.
	replacesSizes := j.runsProgram(n) && st.result(id) == nil && j.hasUnplannedReader(n)
	if !st.Tasks[id.Task.Index].Sized || replacesSizes {
		packed, parts := divideSizes(e.Output)
		for i := range parts {
			c.append(Entry{SizesPart: &parts[i]})
		}
		entry.Sizes = packed
		if packed != nil {
			entry.packed = &e.Output
		}
	}
	c.append(Entry{MapCommitted: &entry})
	c.noteDone(j, id.Task)
	c.checkScratch(j)
}

// writeFinished commits the first report of a task whose files are staged. Unlike a map output, it is accepted only
// from the incarnation to which the attempt was assigned: the staged files of a lost incarnation may have been removed.
func (c *Core) writeFinished(e message.WriteFinished) {
	x := c.reporter(e.Incarnation)
	if x == nil {
		return
	}
	id := e.Output.Attempt
	a, ok := c.sched.Attempt(id)
	j := c.jobs[id.Task.Job]
	switch {
	case ok && a.Committed, !ok && j != nil && j.hasCommitted(id):
		return // a repeated report
	case ok && a.On.Executor == x.id && a.TaskDone && planted.Is(planted.DoubleCommit):
	case !ok || a.On != e.Incarnation || a.State != scheduler.AttemptRunning:
		c.discard(x, id, map[model.JobID]bool{})
		return
	case j.shapes[id.Task.Stage].Kind == model.TaskMap:
		c.badReport(x, id, a, errors.New("it has files, but the task is a map task"))
		return
	}
	if o := &e.Output; o.Files < 0 || o.Rows < 0 || o.Bytes < 0 || o.InRows < 0 || len(o.Hot) > model.MaxHotKeys ||
		len(o.Sizes) > 64 {
		c.badReport(x, id, a, fmt.Errorf("negative counts, or more than %d hot keys", model.MaxHotKeys))
		return
	}
	if c.refusesSkipped(x, id, a, e.Output.BadFiles) {
		return
	}
	e.Output.Work = validWorkTime(e.Output.Work)
	c.append(Entry{TaskCommitted: &TaskCommitted{On: e.Incarnation, Output: e.Output}})
	c.noteDone(j, id.Task)
}

// badReport ends a running attempt whose report cannot be used. Without the entry the journal would still contain the
// attempt as running after the executor has discarded it, and the task would never run again.
func (c *Core) badReport(x *executor, id model.AttemptID, a scheduler.Attempt, err error) {
	if a.State != scheduler.AttemptRunning {
		return
	}
	c.append(Entry{AttemptFailed: &AttemptFailure{Attempt: id, Failure: *model.Failf(model.ReasonInternal,
		"the report of attempt %s on executor %s does not add up: %v", id, x.id, err)}})
	c.discard(x, id, map[model.JobID]bool{})
}

// checkMapOutput refuses a report with sizes that reduce planning cannot use.
func checkMapOutput(j *job, o *model.MapOutput) error {
	var rows int64
	buckets := uint64(j.partitioningOf(o.Attempt.Task.Stage).NumBuckets())
	for i, b := range o.Buckets {
		switch {
		case uint64(b.Bucket) >= buckets:
			return fmt.Errorf("bucket %d of %d", b.Bucket, buckets)
		case i > 0 && b.Bucket <= o.Buckets[i-1].Bucket:
			return fmt.Errorf("bucket %d after %d", b.Bucket, o.Buckets[i-1].Bucket)
		case b.Rows <= 0 || b.Bytes < 0:
			return fmt.Errorf("bucket %d with %d rows in %d bytes", b.Bucket, b.Rows, b.Bytes)
		}
		rows += b.Rows
	}
	if rows != o.Rows || o.InRows < 0 || o.Bytes < 0 || o.Elsewhere < 0 {
		return fmt.Errorf("%d rows in buckets, %d in all", rows, o.Rows)
	}
	if slices.ContainsFunc(o.Keys, func(s model.KeySample) bool { return s.Bytes <= 0 }) {
		return errors.New("a sample of the sort keys stands for no bytes")
	}
	for _, v := range o.Hot {
		if uint64(v.Key.Bucket) >= buckets || v.Rows < 0 || v.Bytes < 0 {
			return fmt.Errorf("hot value %s with %d rows in %d bytes", v.Key, v.Rows, v.Bytes)
		}
	}
	return nil
}

func (c *Core) attemptFailed(e message.AttemptFailed) {
	x := c.reporter(e.Incarnation)
	if x == nil {
		return
	}
	a, ok := c.sched.Attempt(e.Attempt)
	if !ok || a.On != e.Incarnation || a.State != scheduler.AttemptRunning {
		return
	}
	f := e.Failure
	if u := c.unreachedBy(e.Attempt, &f); u != nil {
		c.compare(x, e.Attempt, f.Message, u)
		return
	}
	f.Message = truncate(f.Message, maxFailureText)
	if f.Fetch != nil {
		fetch := *f.Fetch
		fetch.Cause = truncate(fetch.Cause, maxFailureText)
		f.Fetch = &fetch
	}
	c.append(Entry{AttemptFailed: &AttemptFailure{Attempt: e.Attempt, Failure: f, OverQuota: e.OverQuota}})
	if f.Reason == model.ReasonFetchFailed && f.Fetch != nil {
		c.fetchFailed(x, e.Attempt, f.Fetch)
	}
	if f.Reason == model.ReasonDiskFull {
		c.failIfNoDiskFits(c.jobs[e.Attempt.Task.Job])
	}
}

// fetchFailed handles a map output that a reader could not read from its recorded holder: another holder replaces it,
// or the output is lost. If the records changed in the meantime (another attempt is the result, or others hold the
// output), nothing happens. A holder whose stream is broken as well is lost at once, because two independent
// observations show its failure.
func (c *Core) fetchFailed(by *executor, reader model.AttemptID, f *model.FetchFailed) {
	source, ok := c.sched.Attempt(f.Attempt)
	if !ok || !source.Committed || f.Attempt.Task.Job != reader.Task.Job {
		return
	}
	holders := c.sched.Holders(f.Attempt)
	if !slices.Contains(holders, f.Holder) {
		return
	}
	why := fmt.Sprintf("attempt %s could not read it from %s: %s", reader, f.Holder, f.Cause)
	if len(holders) > 1 {
		c.append(Entry{OutputDropped: &OutputDropped{Attempt: f.Attempt, On: f.Holder, Why: why}})
	} else {
		c.append(Entry{OutputsLost: &OutputsLost{Attempts: []model.AttemptID{f.Attempt}, Bad: true, Why: why}})
	}
	switch x := c.liveExecutor(f.Holder); {
	case x == nil:
	case x.session != 0:
		c.noteDiscarded(c.jobs[reader.Task.Job], by, f)
	case x.registered:
		c.lose(x, "its stream is broken and its map outputs cannot be read")
	}
}

// loseOutputs records lost outputs; their tasks run again.
func (c *Core) loseOutputs(ids []model.AttemptID, why string) {
	c.appendLost(OutputsLost{Attempts: ids, Why: why})
}

// appendLost records a loss in as many entries as its size requires.
func (c *Core) appendLost(l OutputsLost) {
	idBytes := func(id model.AttemptID) int { return 2*chunkJSON + textJSON(string(id.Task.Job)) }
	for _, list := range divideBySize(l.Attempts, idBytes) {
		part := l
		part.Attempts = list
		c.append(Entry{OutputsLost: &part})
	}
}

// sendForgetJob notifies every executor that a job has ended.
func (c *Core) sendForgetJob(j *job) {
	for _, x := range c.executorList {
		if x.alive {
			c.send(x.incarnation(), message.ForgetJob{Job: j.ID})
		}
	}
}

// result returns the valid map output, or nil.
func (t *taskResult) result() *mapResult {
	if t.Current == 0 {
		return nil
	}
	return &t.Outputs[t.Current-1]
}

// lastReport returns the counts of a map task, or nil if it never reported: those of the valid output or, if that
// output is lost and not needed any more, of the last one. Every attempt of a task reads the same rows.
func (t *taskResult) lastReport() *mapResult {
	if r := t.result(); r != nil || len(t.Outputs) == 0 {
		return r
	}
	return &t.Outputs[len(t.Outputs)-1]
}

// index returns the position of an attempt's output, -1 for none.
func (t *taskResult) index(id model.AttemptID) int {
	return slices.IndexFunc(t.Outputs, func(r mapResult) bool { return r.Output.Attempt == id })
}

// result returns the report of a map attempt, or nil.
func (st *stage) result(id model.AttemptID) *mapResult {
	t := &st.Tasks[id.Task.Index]
	if i := t.index(id); i >= 0 {
		return &t.Outputs[i]
	}
	return nil
}

// hasCommitted reports whether the attempt is the result of a task that writes files, even after all tasks of the job
// have ended.
func (j *job) hasCommitted(id model.AttemptID) bool {
	if s := id.Task.Stage; s < 0 || s >= len(j.Stages) || id.Task.Index < 0 || id.Task.Index >= len(j.Stages[s].Tasks) {
		return false
	}
	w := j.Stages[id.Task.Stage].Tasks[id.Task.Index].Write
	return w != nil && w.Attempt == id
}
