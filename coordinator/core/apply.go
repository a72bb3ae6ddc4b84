package core

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/scheduler"
)

// ErrVersion reports that another version of the core wrote the journal, usually a newer one.
var ErrVersion = errors.New("journal entry of another version")

func (e *Entry) checkVersion() error {
	if e.Version < oldestVersion || e.Version > Version {
		return fmt.Errorf("%w: it has version %d, this sluice knows versions %d to %d; start the version of sluice that wrote it, or a later one",
			ErrVersion, e.Version, oldestVersion, Version)
	}
	return nil
}

// Apply applies one durable entry: during a replay the entries of the journal in order, otherwise the entries that
// Handle creates. Only Apply changes the durable state. An error means that this core did not write the journal; the
// core must not be used after it.
func (c *Core) Apply(e Entry) error {
	if err := e.checkVersion(); err != nil {
		return err
	}
	c.version = max(c.version, e.Version)
	if e.Now.After(c.now) {
		c.now = e.Now.UTC()
	}
	f, kind, err := e.fact()
	if err != nil {
		return err
	}
	var j *job
	if id := f.subject(); id != "" && e.JobSubmitted == nil && e.JobReopened == nil {
		j = c.jobs[id]
		if j == nil || j.State.Terminal() {
			return fmt.Errorf("journal entry %s: no job %s, or it has ended", kind, id)
		}
	}
	if j != nil {
		c.markChanged(j)
	}
	if err := f.apply(c, j, e.Now); err != nil {
		return fmt.Errorf("journal entry %s: %w", kind, err)
	}
	return nil
}

// fact returns the fact of an entry, and its JSON key.
func (e *Entry) fact() (f fact, kind string, err error) {
	n := 0
	fields := reflect.ValueOf(e).Elem()
	for i := range fields.NumField() {
		if one, ok := reflect.TypeAssert[fact](fields.Field(i)); ok && !fields.Field(i).IsNil() {
			n++
			f = one
			kind, _, _ = strings.Cut(fields.Type().Field(i).Tag.Get("json"), ",")
		}
	}
	if n != 1 {
		return nil, "", fmt.Errorf("journal entry with %d facts: want exactly one of those that version %d knows", n, Version)
	}
	return f, kind, nil
}

// Kind returns the JSON key of the entry's fact, "" for an entry without exactly one.
func (e *Entry) Kind() string {
	_, kind, _ := e.fact()
	return kind
}

func (s *JobSubmitted) apply(c *Core, _ *job, now time.Time) error {
	if c.jobs[s.Job] != nil {
		return fmt.Errorf("job %s was submitted twice", s.Job)
	}
	j := &job{ID: s.Job, UUID: s.UUID, Request: s.Request, User: s.User, Spec: s.Spec, State: model.JobPlanning,
		Submitted: now, Continues: s.Continues, TraceParent: s.TraceParent, Named: s.Named, Result: s.Result}
	if before := c.jobs[s.Continues]; before != nil {
		before.followUp = j
	}
	if err := c.runBegan(j, s.RunOf); err != nil {
		return err
	}
	if n := len(c.jobList); n > 0 {
		j.Seq = c.jobList[n-1].Seq + 1
	}
	c.jobs[s.Job] = j
	c.jobList = append(c.jobList, j)
	c.active = append(c.active, j)
	c.markChanged(j)
	return nil
}

func (p *PlanPart) apply(c *Core, j *job, _ time.Time) error {
	if p.Seq == 0 {
		j.Parts = planParts{}
	}
	if p.Record != nil {
		j.Plan = *p.Record
	}
	if err := checkSeq("the plan", &j.Parts.Seq, p.Seq); err != nil {
		return err
	}
	j.Parts.add(p)
	c.packParts(&j.Parts, false)
	return nil
}

func (p *JobPlanned) apply(c *Core, j *job, now time.Time) error {
	if j.State != model.JobPlanning {
		return fmt.Errorf("job %s is %s already", j.ID, j.State)
	}
	j.Parts.takePacked()
	numOfInput := j.Parts.Splits.len() - p.Change.numSplits()
	if numOfInput < 0 || numOfInput > j.Parts.Splits.len() {
		return fmt.Errorf("job %s rewrites %d splits of %d", j.ID, p.Change.numSplits(), j.Parts.Splits.len())
	}
	j.Planner = p.Planner
	j.Conf, j.Filters = p.Conf, p.Filters
	j.Pattern = p.Pattern
	j.Options, j.Staging = p.Options, p.Staging
	j.setOptions()
	j.Conf.InputSchema = j.Parts.Schema
	j.Planned, j.Change = p.Stages, p.Change
	if len(j.Planned) == 0 {
		j.Parts.fuse(j.Conf, numOfInput)
	}
	j.outlines = extendOutlines(j.Parts.outlines, &j.Parts.Splits.longList, j.Parts.Splits.len())
	c.packParts(&j.Parts, true)
	j.Splits = j.Parts.Splits.longList
	j.Old, j.Watched = j.Parts.Old.longList, j.Parts.Watched.longList
	j.Parts = planParts{}
	j.InFiles = p.InputFiles
	j.InRows = p.InputRows
	j.InBytes = p.InputBytes
	j.Skipped = p.Skipped
	j.Notes, j.Details = p.Notes, p.NoteDetails
	j.Warnings = p.Warnings
	j.Plan = PlanRecord{}
	j.Spark = p.Spark
	j.Later = p.Later
	j.Replacement, j.Directories = p.Replacement, p.Directories
	j.Profile.Plan = p.Figures
	j.List, j.Landing = p.List, p.Landing
	j.KeyMarker = p.KeyMarker
	j.Description = p.Description
	j.Published.Store, j.requests.ofWork = p.Store, model.StoreUse{}
	j.Passes = newPasses(p)
	j.shapes = j.plannedShapes()
	j.State, j.Running = model.JobRunning, now
	return c.sched.Apply(now, scheduler.JobStarted{
		Job: j.ID, Shapes: j.shapes, Pool: j.Spec.Pool, Replicas: j.Spec.Replicas, Demand: p.Demand, Scratch: p.Scratch,
		Collected: p.Collected,
		Limits:    scheduler.Limits{Threads: j.Spec.MaxThreads, Memory: int64(j.Spec.MaxMemory), Scratch: p.Quotas},
	})
}

// startingStage returns the stage that starts next. It adds the stage when its first entry arrives.
func (j *job) startingStage(id model.StageID) (*stage, error) {
	n := j.fixedStages()
	if id.Stage != n || n >= len(j.shapes) {
		return nil, fmt.Errorf("stage %s out of turn: %d of %d have started", id, n, len(j.shapes))
	}
	if n == len(j.Stages) {
		j.Stages = append(j.Stages, &stage{Kind: j.shapes[n].Kind})
	}
	return j.Stages[n], nil
}

func (p *ReducePart) apply(_ *Core, j *job, _ time.Time) error {
	st, err := j.startingStage(p.Stage)
	if err != nil {
		return err
	}
	if p.Seq == 0 {
		st.Ranges = nil
	}
	if err := checkSeq("the ranges of stage "+p.Stage.String(), &st.Seq, p.Seq); err != nil {
		return err
	}
	st.Ranges = append(st.Ranges, p.Ranges...)
	return nil
}

func (s *StageStarted) apply(c *Core, j *job, now time.Time) error {
	st, err := j.startingStage(s.Stage)
	if err != nil {
		return err
	}
	started := scheduler.StageStarted{Stage: s.Stage}
	if len(j.shapes[s.Stage.Stage].Needs) > 0 {
		for _, r := range st.Ranges {
			started.Weights = append(started.Weights, r.Bytes)
			started.Collected = append(started.Collected, r.Collected)
		}
	} else {
		splits := j.splitTasks(s.Stage.Stage)
		for i := range splits {
			weight := splits[i].Bytes
			if p := j.passOf(s.Stage.Stage); p != nil { // the scheduler expects a task to write about its weight
				weight = int64(p.Share*float64(weight)) + 1
			}
			started.Weights = append(started.Weights, weight)
			if len(j.Planned) > 0 {
				st.Expected += splits[i].Rows
			}
		}
		started.Hosts = splitHosts(splits)
	}
	if n := len(started.Weights); n != s.Tasks || st.Kind != s.Kind {
		return fmt.Errorf("stage %s has %d %s tasks, its parts have %d %s tasks", s.Stage, s.Tasks, s.Kind, n, st.Kind)
	}
	for _, n := range j.shapes[s.Stage.Stage].Needs {
		j.notePartitions(n)
	}
	st.Profile.Started = now
	st.Fixed = true
	j.lostInARow = 0
	st.Tasks = make([]taskResult, s.Tasks)
	j.dropSizes(s.Stage.Stage)
	if err := c.sched.Apply(now, started); err != nil {
		return err
	}
	c.noteFinished(j, s.Stage.Stage, now)
	return c.publishWhenDone(j, now)
}

func (a *AttemptStarted) apply(c *Core, j *job, now time.Time) error {
	c.recordIncarnation(a.On)
	if j.Started.IsZero() {
		j.Started = now
	}
	if err := c.sched.Apply(now, scheduler.AttemptStarted(*a)); err != nil {
		return err
	}
	n := a.Attempt.Task.Stage
	p := &j.Stages[n].Profile
	if p.Attempts == 0 && n > 0 && j.passOf(n) != nil && j.Stages[n].Kind == model.TaskMap {
		p.Started = now // other jobs can run between two passes, and their time would distort the pace of this one
	}
	p.Attempts++
	p.MostRunning = max(p.MostRunning, c.sched.Counts(j.stageID(n)).Running)
	return nil
}

func (f *AttemptFailure) apply(c *Core, j *job, now time.Time) error {
	j.requests.unrecorded.Add(j.progress[f.Attempt].Store)
	delete(j.progress, f.Attempt)
	if !f.OverQuota {
		j.noteFailure(now, &f.Failure)
	}
	if a, runs := c.sched.Timed(f.Attempt); runs {
		j.failedTask = new(taskStatus(a, now))
	}
	return c.sched.Apply(now, scheduler.AttemptFailed(*f))
}

func (p *SizesPart) apply(_ *Core, j *job, _ time.Time) error {
	if p.Seq == 0 {
		j.SizePart = sizeParts{Attempt: p.Attempt}
	}
	if p.Attempt != j.SizePart.Attempt {
		return fmt.Errorf("part %d of the sizes of %s follows those of %s", p.Seq, p.Attempt, j.SizePart.Attempt)
	}
	if err := checkSeq("the sizes of "+p.Attempt.String(), &j.SizePart.Seq, p.Seq); err != nil {
		return err
	}
	if err := j.SizePart.Sizes.add(p.Packed); err != nil {
		return fmt.Errorf("the sizes of %s: %w", p.Attempt, err)
	}
	return nil
}

func (m *MapCommitted) apply(c *Core, j *job, now time.Time) error {
	j.fullDisks = fullDisks{}
	j.lastFailed = ""
	id := m.Output.Attempt
	replaced := c.sched.Replaces(id)
	// An output that the stage already contains was offered again by an executor, and is counted only once.
	if _, known := c.sched.Attempt(id); known && j.Stages[id.Task.Stage].result(id) == nil {
		o := &m.Output
		j.requests.ofTasks.Add(o.Store)
		c.noteAttemptStats(j, id, attemptStats{o.InRows, o.InBytes, o.Spills, o.SpilledBytes, o.Work}, now)
	}
	if err := c.sched.Apply(now, scheduler.Committed{Attempt: id, On: m.On, Bytes: m.Output.Bytes}); err != nil {
		return err
	}
	c.recordIncarnation(m.On)
	delete(j.progress, id)
	for _, n := range replaced {
		j.discardResults(n)
	}
	st := j.Stages[id.Task.Stage]
	t := &st.Tasks[id.Task.Index]
	if j.runsProgram(id.Task.Stage) && t.index(id) < 0 {
		*t = taskResult{} // other attempts cannot be its result any more
	}
	if !t.Sized {
		if err := j.addSizes(m); err != nil {
			return fmt.Errorf("the sizes of %s: %w", id, err)
		}
	}
	j.SizePart = sizeParts{}
	st.sourcesChanged = true
	if t.Current == 0 {
		st.Rows += m.Output.InRows
		st.Bytes += m.Output.InBytes
		st.Scratch += m.Output.Bytes
	}
	kept := m.Output
	kept.Buckets = nil
	kept.Hot = nil
	kept.Segments = nil
	kept.Work = model.WorkTime{} // the profile has the sum
	if t.index(id) < 0 {
		t.Outputs = append(t.Outputs, mapResult{Output: kept})
	}
	t.Current = t.index(id) + 1
	t.result().addCopy(m.On, m.Output.Segments)
	c.noteFinished(j, id.Task.Stage, now)
	return nil
}

// addSizes adds the sizes of a map output to those of its stage or, if its rows vary, stores them with the task.
func (j *job) addSizes(m *MapCommitted) error {
	id := m.Output.Attempt
	st := j.Stages[id.Task.Stage]
	t := &st.Tasks[id.Task.Index]
	t.Sized = true
	sum := &st.Sizes
	varies := j.rowsCanVary(id.Task.Stage)
	if varies {
		sum = &sizes{}
	}
	if j.SizePart.Attempt == id {
		sum.Add(j.SizePart.Sizes.Buckets(), j.SizePart.Sizes.Hot())
	}
	if m.packed != nil {
		sum.Add(m.packed.Buckets, m.packed.Hot)
	} else if err := sum.add(m.Sizes); err != nil {
		return err
	}
	if varies && j.hasUnplannedReader(id.Task.Stage) {
		t.Sizes = packSizes(sum.Buckets(), sum.Hot())
	}
	return nil
}

func (h *OutputHeld) apply(c *Core, j *job, now time.Time) error {
	if err := c.sched.Apply(now, scheduler.OutputHeld{Attempt: h.Attempt, On: h.On}); err != nil {
		return err
	}
	c.recordIncarnation(h.On)
	st := j.Stages[h.Attempt.Task.Stage]
	st.result(h.Attempt).addCopy(h.On, h.Segments)
	st.sourcesChanged = true
	return nil
}

func (d *OutputDropped) apply(c *Core, j *job, now time.Time) error {
	if err := c.sched.Apply(now, scheduler.OutputDropped{Attempt: d.Attempt, On: d.On, Bad: !d.Released}); err != nil {
		return err
	}
	st := j.Stages[d.Attempt.Task.Stage]
	st.result(d.Attempt).markBad(d.On.Executor)
	if d.Released {
		st.result(d.Attempt).markReleased(d.On.Executor)
	}
	st.sourcesChanged = true
	return nil
}

func (t *TaskCommitted) apply(c *Core, j *job, now time.Time) error {
	j.fullDisks = fullDisks{}
	j.lastFailed = ""
	j.lostInARow = 0
	o := t.Output
	id := o.Attempt
	e := attemptStats{o.Rows, o.Bytes, o.Spills, o.SpilledBytes, o.Work}
	if _, known := c.sched.Attempt(id); known {
		if n := id.Task.Stage; j.Stages[n].Kind == model.TaskDirect || j.runsProgram(n) {
			e.rows, e.bytes = o.InRows, o.InBytes
		}
		c.noteAttemptStats(j, id, e, now)
	}
	j.requests.ofTasks.Add(o.Store)
	o.Work = model.WorkTime{} // the profile has the sum
	if err := c.sched.Apply(now, scheduler.Committed{Attempt: id, On: t.On}); err != nil {
		return err
	}
	c.recordIncarnation(t.On)
	delete(j.progress, id)
	st := j.Stages[id.Task.Stage]
	st.Tasks[id.Task.Index].Write = &o
	st.Rows += e.rows
	st.Bytes += e.bytes
	st.Files += o.Files
	c.noteFinished(j, id.Task.Stage, now)
	return c.publishWhenDone(j, now)
}

// publishWhenDone starts the publish when the last task is committed and the numbers of rows agree. If they differ the
// job stays running, and advance fails it.
func (c *Core) publishWhenDone(j *job, now time.Time) error {
	n := len(j.Stages)
	if n < len(j.shapes) || !j.Stages[n-1].Fixed || j.hasLaterPass() {
		return nil
	}
	for i, st := range j.Stages {
		if k := c.sched.Counts(j.stageID(i)); st.Kind != model.TaskMap && k.Done < k.Tasks {
			return nil
		}
	}
	if j.rowsMismatch() != "" {
		return nil
	}
	c.countTasks(j)
	if err := c.sched.Apply(now, scheduler.JobParked{Job: j.ID}); err != nil {
		return err
	}
	j.State = model.JobPublishing
	next, err := j.Pub.Step(now, commit.Begin{})
	j.pubAction = next
	return err
}

// countTasks stores the scheduler's counts of a job whose tasks have ended.
func (c *Core) countTasks(j *job) {
	j.Retries = 0
	for n, st := range j.Stages {
		if !j.isPast(n) {
			c.countStage(j, n)
		}
		j.Retries += st.Retries
	}
	j.requests.unrecorded.Add(j.requestsOfAttempts())
	j.progress = nil
}

// countStage stores the scheduler's counts of a stage whose tasks have ended.
func (c *Core) countStage(j *job, n int) {
	st := j.Stages[n]
	st.Counts, st.Retries = c.sched.Counts(j.stageID(n)), c.sched.Retries(j.stageID(n))
	if st.Fixed && st.Counts.Tasks > 0 {
		st.Counts.Running = 0
		st.Profile.Seconds = c.sched.TaskSeconds(j.stageID(n))
		j.notePartitions(n)
	}
}

func (l *OutputsLost) apply(c *Core, j *job, now time.Time) error {
	holders := lists.Of(l.Attempts, c.sched.Holders)
	if err := c.sched.Apply(now, scheduler.OutputsLost{Attempts: l.Attempts, Bad: l.Bad}); err != nil {
		return err
	}
	for i, id := range l.Attempts {
		st := c.jobs[id.Task.Job].Stages[id.Task.Stage]
		t := &st.Tasks[id.Task.Index]
		if r := t.result(); r != nil {
			for _, h := range holders[i] {
				if l.Released {
					r.markReleased(h.Executor)
				} else if l.Bad {
					r.markBad(h.Executor)
				}
			}
			st.Rows -= r.Output.InRows
			st.Bytes -= r.Output.InBytes
			st.Scratch -= r.Output.Bytes
		}
		t.Current = 0
		st.sourcesChanged = true
		if l.Released && !j.rewrites(j.fixedStages()-1) {
			j.warn(model.CodeScratch.Warning(noteGaveWay))
		}
	}
	return nil
}

func (r *ExecutorRegistered) apply(c *Core, _ *job, now time.Time) error {
	on := r.Incarnation
	if x := c.executors[on.Executor]; x != nil {
		wasLost := on.Number == x.number && !x.alive
		if on.Number < x.number || wasLost {
			return fmt.Errorf("executor %s registered: it is %s, alive=%v", on, x.incarnation(), x.alive)
		}
	}
	c.recordIncarnation(on)
	return c.sched.Apply(now, scheduler.ExecutorKnown{On: on})
}

func (l *ExecutorLost) apply(c *Core, _ *job, now time.Time) error {
	on := l.Incarnation
	c.recordIncarnation(on)
	x := c.executors[on.Executor]
	if x.number == on.Number {
		x.alive, x.why = false, l.Why
		x.lastLoss = l.Why
		x.hangs = nil
	}
	if l.Evicted != nil {
		c.noteEviction(l.Evicted, now)
	}
	c.recordLost(x)
	c.addressesChanged()
	return c.noteLoss(on.Executor, func() error {
		return c.sched.Apply(now, scheduler.ExecutorLost{On: on, Among: l.Among})
	})
}

// recordLost appends an executor to Core.lost, and removes the oldest lost executors beyond the limit.
func (c *Core) recordLost(lost *executor) {
	kept := c.lost[:0]
	for _, id := range c.lost {
		if x := c.executors[id]; x != lost && x != nil && !x.alive {
			kept = append(kept, id)
		}
	}
	c.lost = append(kept, lost.id)
	for len(c.lost) > maxLostExecutors {
		x := c.executors[c.lost[0]]
		c.lost = c.lost[1:]
		delete(c.executors, x.id)
		c.executorList = slices.DeleteFunc(c.executorList, func(o *executor) bool { return o == x })
	}
}

func (m *PublishMoved) apply(c *Core, j *job, now time.Time) error {
	j.requests.ofWork = model.StoreUse{} // the result has them
	if m.Step == commit.Undo && !m.Result.Committed && j.Stopping == nil {
		return c.writeAgain(j, now, m.Result.Store)
	}
	next, err := j.Pub.Step(now, commit.Done{Step: m.Step, Committed: m.Result.Committed})
	if err != nil {
		return err
	}
	j.pubAction = next
	switch m.Step {
	case commit.Record:
		j.Published.Record, j.Published.Removed = m.Result.Record, m.Result.Removed
	case commit.Check:
		j.Published.Files = m.Result.Files
		j.Published.Rows = m.Result.Rows
		j.Published.Bytes = m.Result.Bytes
		j.Published.ByContent = m.Result.ByContent
		j.Published.Evidence = m.Result.Evidence
	}
	if m.Result.Removal != nil {
		j.Published.Removed, j.Published.Removal = m.Result.Removed, m.Result.Removal
	}
	j.Published.Store.Add(m.Result.Store)
	j.takeTableResult(m.Result)
	if j.Pub.Committed() {
		j.Stopping = nil // the undo found that the publish was committed
		return c.sched.Apply(now, scheduler.JobEnded{Job: j.ID})
	}
	return nil
}

// writeAgain returns a job to the state before its files were written, because staged files were lost before the
// publish.
func (c *Core) writeAgain(j *job, now time.Time, store model.StoreUse) (err error) {
	if j.pubAction, err = j.Pub.Step(now, commit.Done{Step: commit.Undo}); err != nil {
		return err
	}
	j.Published.Store.Add(store)
	j.Published = commit.StepResult{Store: j.Published.Store}
	j.State = model.JobRunning
	for _, st := range j.Stages {
		if st.Kind == model.TaskMap {
			continue
		}
		st.Rows = 0
		st.Bytes = 0
		st.Files = 0
		st.Profile.Finished = time.Time{}
		for i := range st.Tasks {
			st.Tasks[i].Write = nil
		}
	}
	return c.sched.Apply(now, scheduler.FilesLost{Job: j.ID})
}

func (s *JobStopping) apply(c *Core, j *job, now time.Time) error {
	c.countTasks(j)
	if err := c.sched.Apply(now, scheduler.JobEnded{Job: j.ID}); err != nil {
		return err
	}
	next, err := j.Pub.Step(now, commit.Stop{})
	if err != nil {
		return err
	}
	j.Stopping = &JobStopping{Job: s.Job, State: s.State, Failure: s.Failure}
	j.pubAction = next
	j.Profile.Failed = s.Failed
	if s.Slowest != nil {
		j.Profile.Slowest = s.Slowest
	}
	return nil
}

func (d *JobEnded) apply(c *Core, j *job, now time.Time) error {
	if !d.State.Terminal() {
		return fmt.Errorf("job %s ended as %q", j.ID, d.State)
	}
	if len(j.Stages) > 0 || j.Final == nil { // a reopened job has no Stages: its Final remains valid
		j.Final = c.stageStatuses(j)
	}
	j.Unsettled = unsettledOf(j)
	if d.Outage {
		j.keepLateStep()
	}
	j.outage = outage{}
	j.Undoing = nil
	j.State = d.State
	j.Ended = now
	j.Receipt = d.Receipt
	j.Repeated = d.Repeated
	j.Failure = d.Failure
	j.Stopping = nil
	j.Splits, j.Old = longList[model.Split]{}, longList[layout.OldFile]{}
	j.Replacement, j.Watched = nil, longList[layout.OldFile]{}
	j.Change, j.outlines = nil, nil
	j.Conf = model.JobConf{}
	j.Planned = nil
	j.List, j.Landing = nil, nil
	j.Description = nil
	j.Options, j.Staging, j.Result = nil, nil, nil
	j.Stages, j.Passes = nil, nil
	j.fetches = fetches{}
	j.Parts = planParts{}
	j.Plan, j.Warnings = PlanRecord{}, nil
	j.SizePart = sizeParts{}
	j.pubAction = commit.Action{}
	j.Pub = commit.Publication{}
	j.unusedConf = model.JobConf{}
	j.Published = commit.StepResult{}
	c.active = slices.DeleteFunc(c.active, func(o *job) bool { return o == j })
	if j.followUp != nil {
		c.takeResult(j)
	}
	c.noteSuccess(j, d.Receipt)
	c.runEnded(j, d.Receipt)
	j.EndedBytes = jsonBytes(j.Spec) + jsonBytes(j.Receipt) + jsonBytes(j.Failure)
	c.endedBytes += j.EndedBytes
	c.forgetBeyondLimits()
	return nil
}
