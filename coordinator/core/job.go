package core

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/scheduler"
)

// job is the state of a job. Its exported fields are durable: only Apply changes them, and a snapshot contains them
// under their JSON names, which therefore never change. Large fields (splits, outputs) are removed when the job ends.
type job struct {
	ID        model.JobID    `json:"job"`
	Seq       int            `json:"seq"` // order in which jobs were submitted
	UUID      string         `json:"uuid"`
	Request   string         `json:"request,omitempty"` // identifies the submission; see Submit
	User      string         `json:"user,omitempty"`    // the user who submitted the job
	Spec      model.JobSpec  `json:"spec"`
	Named     bool           `json:"named,omitempty"` // see Submit
	State     model.JobState `json:"state"`
	Stopping  *JobStopping   `json:"stopping,omitempty"` // the state in which the job will end; State changes only then
	Submitted time.Time      `json:"submitted"`
	Running   time.Time      `json:"running,omitzero"` // since when tasks may run
	Started   time.Time      `json:"started,omitzero"` // when the first attempt started
	Ended     time.Time      `json:"ended,omitzero"`

	Plan     PlanRecord `json:"plan,omitzero"`      // until the plan is complete
	Warnings []string   `json:"warnings,omitempty"` // of the plan and of release.go

	Planner  int                      `json:"planner,omitempty"` // that of JobPlanned
	Parts    planParts                `json:"parts,omitzero"`    // of a plan that is not complete
	Conf     model.JobConf            `json:"conf"`
	Planned  []model.Stage            `json:"planned,omitempty"` // of a job with programs; see stages.go
	Splits   longList[model.Split]    `json:"splits,omitzero"`   // of the tasks that read input
	Old      longList[layout.OldFile] `json:"old,omitzero"`      // the files that the job replaces
	InFiles  int64                    `json:"in_files,omitempty"`
	InRows   int64                    `json:"in_rows,omitempty"`
	InBytes  int64                    `json:"in_bytes,omitempty"`
	Skipped  []model.BadFile          `json:"skipped,omitempty"`      // files that planning left out
	Notes    []string                 `json:"notes,omitempty"`        // of planning, for the receipt
	Details  model.Notes              `json:"note_details,omitempty"` // the same notes with their codes
	Spark    []string                 `json:"spark_sql,omitempty"`    // statements for the receipt
	Later    int64                    `json:"files_left,omitempty"`   // of a compaction, for the receipt
	Filters  []string                 `json:"filters,omitempty"`      // those of JobPlanned
	Pattern  model.FileName           `json:"file_name,omitempty"`    // that of JobPlanned
	Stages   []*stage                 `json:"stages,omitempty"`
	Passes   *passes                  `json:"passes,omitempty"`   // nil if the job cannot have several; see passes.go
	SizePart sizeParts                `json:"size_part,omitzero"` // of a map output that is not complete

	Replacement *layout.Replacement      `json:"replacement,omitempty"` // see JobPlanned
	Watched     longList[layout.OldFile] `json:"watched,omitzero"`      // of Replacement
	Change      *PlannedChange           `json:"change,omitempty"`      // see rewrite.go
	Directories []layout.DirectoryColumn `json:"directories,omitempty"` // see plan.Job

	// List and Landing are set for a job that reads only new files; see layout.Job.
	List    *layout.ListChange    `json:"list,omitempty"`
	Landing *model.LandingReceipt `json:"landing,omitempty"`
	// KeyMarker is set for an append that stores its key in the output. It is kept when the job ends.
	KeyMarker string `json:"key_marker,omitempty"`
	// Repeated is set for an append whose plan has found its key in the output.
	Repeated bool `json:"repeated,omitempty"`

	Description *layout.DescriptionChange `json:"description,omitempty"` // see plan.Job

	Pub        commit.Publication  `json:"pub,omitzero"`
	Published  commit.StepResult   `json:"published,omitzero"` // sums over the results of the steps
	Receipt    *model.Receipt      `json:"receipt,omitempty"`
	Failure    *model.Failure      `json:"failure,omitempty"`
	Final      []model.StageStatus `json:"final"`                 // the stages of an ended job
	Retries    int                 `json:"retries,omitempty"`     // set when its tasks have ended
	EndedBytes int                 `json:"ended_bytes,omitempty"` // approximate memory of an ended job
	// Unsettled is set for an ended job whose publish is neither finished nor undone.
	Unsettled *unsettled          `json:"unsettled,omitempty"`
	Undoing   []model.ManifestRef `json:"undoing,omitempty"`   // the manifests of a reopened job
	Uncleaned []uncleaned         `json:"uncleaned,omitempty"` // of the ended job and its follow-ups; see settle.go
	// Continues is the failed job whose work this job continues; see followup.go.
	Continues model.JobID `json:"continues,omitempty"`
	RunOf     model.JobID `json:"run_of,omitempty"` // the schedule that has started it; see schedule.go
	// Staging is set for a job that stages the result of its queries, and Result for the one that writes it to the
	// output; see result.go. Options are those of layout.Job.
	Staging *layout.StagedResult `json:"staging,omitempty"`
	Result  *layout.StagedResult `json:"result,omitempty"`
	Options *model.JobSpec       `json:"options,omitempty"`
	// TraceParent and Profile are only reported: no decision depends on them.
	TraceParent string  `json:"traceparent,omitempty"`
	Profile     profile `json:"profile,omitzero"`

	Evictions evictions `json:"evictions,omitzero"`

	shapes          []scheduler.Shape // derived from Conf, Planned and Change
	outlines        []outline         // of the first Splits
	followUp        *job              // the job that continues this one
	planning        bool              // the plan is in line, or PlanJob has no answer yet
	turn            turn              // valid while planning is set
	inspections     int               // the number of those without an answer
	whyNothing      string            // why the plan has nothing to do
	unusedConf      model.JobConf     // of a plan that arrived after the job was stopped; Cleanup needs its directories
	pubAction       commit.Action     // decision of the publication that is not carried out yet
	pubFailure      *model.Failure    // of the last publish step, if that has failed
	outage          outage
	late            lateStep
	progress        map[model.AttemptID]model.Progress
	furthest        float64 // the most progress that a status has had, in the first job of a chain
	requests        requestSums
	fullDisks       fullDisks
	deferred        bool              // it waits for scratch space, as far as its watchers know
	lastFailed      string            // message of the newest failed attempt since a task was done
	failedTask      *model.TaskStatus // of the newest failed attempt
	changed         bool              // it is in Core.changed
	noProgramsSince time.Time         // since when no executor runs a program of the job; zero while one does
	upgrade         upgradeWait
	lostInARow      int // map outputs, since a stage has started or a task has written files
	fetches         fetches
}

// sizeParts collects the SizesPart entries of a map output. Seq counts them.
type sizeParts struct {
	Attempt model.AttemptID `json:"attempt,omitzero"`
	Seq     int             `json:"seq,omitempty"`
	Sizes   sizes           `json:"packed"`
}

// stage is the core's state of a stage; the scheduler has its own state of the tasks. As in job, exported fields are
// durable.
type stage struct {
	Kind   model.TaskKind      `json:"kind"`
	Ranges []model.ReduceRange `json:"ranges,omitempty"` // of a reduce stage
	Seq    int                 `json:"seq,omitempty"`    // counts the parts of Ranges while they arrive
	Fixed  bool                `json:"fixed,omitempty"`  // StageStarted was applied
	Tasks  []taskResult        `json:"tasks,omitempty"`
	Sizes  sizes               `json:"sizes"` // of a map stage whose rows do not vary
	// Sums over the committed results. Scratch has the bytes of the map outputs, copies not counted.
	Rows    int64 `json:"rows,omitempty"`
	Bytes   int64 `json:"bytes,omitempty"`
	Files   int64 `json:"files,omitempty"`
	Scratch int64 `json:"scratch,omitempty"`
	// Expected is the number of rows in the splits of a stage, in a job with programs.
	Expected int64            `json:"expected,omitempty"`
	Counts   scheduler.Counts `json:"counts,omitzero"`   // set when the tasks have ended
	Retries  int              `json:"retries,omitempty"` // set with Counts
	// Ended takes the place of Tasks when a pass has ended, unless they have files for the output. It has their sums.
	Ended   *model.MapOutput `json:"ended,omitempty"`
	Profile stageProfile     `json:"profile,omitzero"`

	// The locations of its outputs for readers; see sources.go.
	sourcesChanged bool
	sourcesPushed  bool // the running readers have them
	sources        []storedSource
	sourceLog      []int // tasks whose source changed, in the order in which it did
	allSources     *allSources
}

// taskResult holds what a task's committed attempts reported.
type taskResult struct {
	Sized bool `json:"s,omitempty"` // its sizes are in stage.Sizes, or in Sizes
	// Sizes are the packed sizes of the last result of a task whose rows vary, until all stages that read it are planned.
	Sizes []byte `json:"z,omitempty"`
	// Outputs are all map outputs that were ever the task's result, including lost ones: an executor can register again
	// and still have them. Current is the number of the valid output, from 1; 0 for none.
	Outputs []mapResult        `json:"o,omitempty"`
	Current int                `json:"c,omitempty"`
	Write   *model.WriteOutput `json:"w,omitempty"`
}

// mapResult is the output of one attempt, with the executors that have or had it.
type mapResult struct {
	Output model.MapOutput `json:"o"` // without Buckets, Hot and Segments
	Copies []heldCopy      `json:"c"` // one for each executor
}

// heldCopy is a map output on an executor. It is kept when the incarnation is lost, because the executor can return
// with it. A bad copy could not be read there and is refused until the output was copied again.
type heldCopy struct {
	On       model.Incarnation `json:"on"`
	Segments []model.Segment   `json:"s"`
	Bad      bool              `json:"bad,omitempty"`
	Released bool              `json:"released,omitempty"` // it is Bad because the executor has to remove it
}

// addCopy records that an executor has the output.
func (r *mapResult) addCopy(on model.Incarnation, segments []model.Segment) {
	if c := r.copy(on.Executor); c != nil {
		*c = heldCopy{On: on, Segments: segments}
		return
	}
	r.Copies = append(r.Copies, heldCopy{On: on, Segments: segments})
}

// markBad records that an executor's copy cannot be read.
func (r *mapResult) markBad(id model.ExecutorID) {
	if c := r.copy(id); c != nil {
		c.Bad = true
	}
}

func (r *mapResult) copy(id model.ExecutorID) *heldCopy {
	for i := range r.Copies {
		if r.Copies[i].On.Executor == id {
			return &r.Copies[i]
		}
	}
	return nil
}

// matchesCopy reports whether an output that an executor offers is a valid copy of this one: it has the same bytes, and
// it is not marked as bad on this executor, unless it was just copied again (fresh).
func (r *mapResult) matchesCopy(id model.ExecutorID, segments []model.Segment, fresh bool) bool {
	if c := r.copy(id); c != nil && c.Bad && !fresh {
		return false
	}
	return len(r.Copies) > 0 && sameSegments(r.Copies[0].Segments, segments)
}

// segmentsAt returns the files of the output on an executor.
func (r *mapResult) segmentsAt(id model.ExecutorID) []model.Segment {
	if c := r.copy(id); c != nil {
		return c.Segments
	}
	return nil
}

func (j *job) stageID(n int) model.StageID { return model.StageID{Job: j.ID, Stage: n} }

// fixedStages returns the number of stages that have started.
func (j *job) fixedStages() int {
	n := len(j.Stages)
	if n > 0 && !j.Stages[n-1].Fixed {
		n--
	}
	return n
}

// live reports whether tasks of the job may run.
func (j *job) live() bool { return j.State == model.JobRunning && j.Stopping == nil }

func (e Submit) handle(c *Core) {
	if e.Spec.IsSchedule() {
		c.submitSchedule(e)
		return
	}
	earlier, refused := c.repeatedJob(e)
	if refused != nil {
		c.emit(SubmitRefused{Asked: e.Job, Failure: refused})
		return
	}
	if earlier != nil {
		c.emit(Submitted{Asked: e.Job, Job: c.firstOfChain(earlier).ID})
		c.continuePublish(earlier)
		return
	}
	var tooLong *model.Failure
	if size := specBytes(e.Spec); size > partBytes {
		tooLong = model.Failf(model.ReasonUser, "the job names %d inputs in %s: name directories or globs instead",
			len(e.Spec.Input), model.Size(size))
		if len(e.Spec.Stages) > 0 {
			tooLong = model.Failf(model.ReasonUser, "the inputs and queries of the job take %s: the limit is %s",
				model.Size(size), model.Size(partBytes))
		}
		e.Spec = model.JobSpec{Name: truncate(e.Spec.Name, maxFailureText), Out: truncate(e.Spec.Out, maxFailureText)}
	}
	c.append(Entry{JobSubmitted: &JobSubmitted{Job: e.Job, UUID: e.UUID, Request: e.Request, User: e.User,
		TraceParent: e.TraceParent, Spec: e.Spec, Named: e.Named}})
	c.emit(Submitted{Asked: e.Job, Job: e.Job})
	j := c.jobs[e.Job]
	if tooLong != nil {
		c.stop(j, model.JobFailed, tooLong)
		return
	}
	c.askPlan(j)
}

func (e Planned) handle(c *Core) {
	j := c.jobs[e.Job]
	if j == nil || !j.planning {
		return
	}
	j.planning, j.outage = false, outage{}
	if j.Stopping != nil {
		j.unusedConf = e.Plan.Conf
		return
	}
	if e.Plan.Nothing != "" {
		j.whyNothing, j.Repeated = e.Plan.Nothing, e.Plan.Repeated
		j.setNotes(model.ShortNotes(e.Plan.Notes))
		j.Landing = e.Plan.Landing
		j.Published.Table = e.Plan.Table
		if change := e.Plan.Change; change != nil {
			j.Change = &PlannedChange{Change: layout.Change{Rows: change.Rows}}
		}
		if j.RunOf != "" {
			c.skipRun(j)
			return
		}
		c.end(j, model.JobSucceeded, nil)
		return
	}
	prepared := e.Prepared(false).prepared
	e.Plan = prepared.plan
	parts, err := prepared.parts, prepared.err
	var warnings model.Notes
	if err == nil {
		warnings, err = c.admit(&e.Plan, parts)
	}
	if err != nil {
		j.unusedConf = e.Plan.Conf
		c.stop(j, model.JobFailed, model.AsFailure(err, model.ReasonUser))
		return
	}
	for i := range parts {
		c.append(Entry{PlanPart: &parts[i]})
	}
	conf := e.Plan.Conf
	conf.InputSchema = nil
	warnings = append(warnings, c.scratchWarnings(j, &e.Plan)...)
	notes := model.ShortNotes(slices.Concat(warnings, e.Plan.Notes))
	var scratchKind layout.Kind
	if e.Plan.Rereads {
		scratchKind = e.Plan.ScratchBytes().Kind
	}
	c.append(Entry{JobPlanned: &JobPlanned{
		Job: j.ID, Planner: Version, Conf: conf, Stages: e.Plan.Stages,
		InputFiles: e.Plan.InputFiles, InputRows: e.Plan.InputRows, InputBytes: e.Plan.InputBytes,
		Skipped: model.ShortBadFiles(e.Plan.Skipped, model.MaxBadFiles),
		Notes:   notes.Lines(),
		Spark:   e.Plan.SparkSQL,
		Later:   e.Plan.LaterFiles,
		Filters: plannedFilters(&j.Spec, &conf),
		Pattern: plannedPattern(&j.Spec, &conf),
		Store:   e.Plan.Store,
		Demand:  e.Plan.Demand,
		Scratch: e.Plan.ScratchBytes().Value,
		Figures: e.Plan.Figures,
		List:    e.Plan.List,
		Landing: e.Plan.Landing,

		Collected:   e.Plan.Collected.Value,
		Rereads:     e.Plan.Rereads,
		ScratchKind: scratchKind,
		Quotas:      c.quotas(j, &e.Plan),
		KeyMarker:   e.Plan.KeyMarker,
		Replacement: withoutFiles(e.Plan.Replacement),
		Change:      prepared.change,
		Directories: e.Plan.Directories,
		Description: e.Plan.Description,
		Options:     e.Plan.Options,
		Staging:     e.Plan.Staging,
		Warnings:    warnings.Texts(),
		NoteDetails: notes,
	}})
	c.advance(j)
}

func (e PlanFailed) handle(c *Core) {
	j := c.jobs[e.Job]
	if j == nil || !j.planning {
		return
	}
	j.planning = false
	if j.Stopping == nil {
		c.planFailed(j, e)
	}
}

func (e Cancel) handle(c *Core) {
	if s := c.schedule(e.Job); s != nil {
		c.cancelSchedule(s, e)
		return
	}
	j := c.jobs[e.Job]
	if j != nil {
		j = j.workingJob()
	}
	if j != nil && j.Stopping != nil {
		if spec, ok := c.followUpSpec(j); ok {
			// The follow-up is cancelled below. Otherwise it would begin after the cleanup.
			j = c.submitFollowUp(j, spec, nil)
		}
	} else if j != nil && j.Staging != nil && j.followUp == nil && j.Pub.TooLate() {
		j = c.submitFollowUp(j, j.Spec, j.Staging) // only the staged result is being committed
	}
	answer := CancelAnswer{Job: e.Job, Accepted: true}
	switch {
	case j == nil:
		answer.Accepted, answer.Why = false, fmt.Sprintf("there is no job %s", e.Job)
	case j.State.Terminal():
		answer.Accepted, answer.Why = false, fmt.Sprintf("the job has ended: it %s", map[model.JobState]string{
			model.JobSucceeded: "succeeded", model.JobFailed: "failed", model.JobCancelled: "was cancelled"}[j.State])
	case j.Stopping != nil:
		// The job ends without output in any case.
	case j.Pub.TooLate():
		answer.Accepted, answer.Why = false, "too late: the output is being committed"
	default:
		why := "cancelled"
		if e.Reason != "" {
			why += ": " + e.Reason
		}
		c.stop(j, model.JobCancelled, &model.Failure{Reason: model.ReasonKilled, Message: why})
		c.stopPlan(j)
	}
	c.emit(answer)
}

// stop ends a job's tasks. The publish is undone and Cleanup runs before the job has its final state.
func (c *Core) stop(j *job, state model.JobState, f *model.Failure) { c.stopForTask(nil, j, state, f) }

// stopForTask is like stop, and also records the task whose failure stops the job. failed may be nil.
func (c *Core) stopForTask(failed *model.TaskStatus, j *job, state model.JobState, f *model.Failure) {
	if f != nil {
		f = &model.Failure{Reason: f.Reason, Message: truncate(f.Message, maxFailureText), Fetch: f.Fetch, Type: f.Type,
			Busy: f.Busy, Stale: f.Stale, Code: f.Code, Command: f.Command, Values: f.Values}
	}
	c.append(Entry{JobStopping: &JobStopping{Job: j.ID, State: state, Failure: f, Slowest: c.slowestWithRunning(j),
		Failed: failed}})
	c.sendForgetJob(j)
}

func (c *Core) failJob(p scheduler.FailJob) {
	j := c.jobs[p.Job]
	f := p.Failure
	if f.Reason.Retryable() {
		f.Message = fmt.Sprintf("task %s failed %d times, the last time on executor %s: %s",
			p.Task, p.Failures, p.On.Executor, f.Message)
	} else if !c.cfg.OneProcess {
		f.Message = onExecutor(p.On.Executor, f.Message)
	}
	if f.Unreached == model.UnreachedRefused {
		j.replanIfChanged(p.Task, &f)
	}
	failed := j.failedTask
	if failed == nil || failed.Stage != p.Task.Stage || failed.Task != p.Task.Index { // a snapshot lacks failedTask
		failed = &model.TaskStatus{Stage: p.Task.Stage, Task: p.Task.Index, Executor: p.On.Executor,
			Attempts: max(p.Failures, 1)}
	}
	c.stopForTask(failed, j, model.JobFailed, &f)
}

// advance starts the next stage. If the last stage is done and the job is not publishing, the numbers of rows differ
// and the job fails.
func (c *Core) advance(j *job) {
	if !j.live() {
		return
	}
	n := j.fixedStages()
	if f := c.advancePasses(j, n); f != nil {
		c.stop(j, model.JobFailed, f)
		return
	}
	if n == len(j.shapes) {
		c.stop(j, model.JobFailed, model.Failf(model.ReasonVerification,
			"rows do not add up, nothing was published: %s", j.rowsMismatch()))
		return
	}
	started := &StageStarted{Stage: j.stageID(n), Kind: j.shapes[n].Kind}
	if needs := j.shapes[n].Needs; len(needs) == 0 {
		started.Tasks = len(j.splitTasks(n))
	} else {
		in := c.reduceInput(j, n)
		ranges := layout.Reduce(in)
		if !j.runsProgram(n) { // the space of a program is counted like a map output
			layout.SetCollected(ranges, in.Buckets, new(j.confOf(needs[0])))
		}
		p, conf := j.partitioningOf(needs[0]), j.confOf(n)
		isAlone := j.Passes == nil || (j.Passes.current().Number == 0 && !j.hasLaterPass())
		if len(ranges) == 0 && isAlone && (conf.KeepsSchema(&p) || j.runsProgram(n)) { // it writes a file without rows
			ranges = []model.ReduceRange{{Hi: uint32(p.NumBuckets())}}
		}
		started.Tasks = len(ranges)
		for _, p := range divideRanges(started.Stage, ranges) {
			c.append(Entry{ReducePart: &p})
		}
	}
	c.append(Entry{StageStarted: started})
}

// sharesValues reports whether map outputs can have rows of one value both in the value's own partition and in a shared
// one. Which rows those are depends on the threads and the memory of the attempt. Such a value cannot be divided among
// tasks, because the tasks can read the outputs of different attempts.
func (j *job) sharesValues(needs []int) bool {
	for _, n := range needs {
		p := j.partitioningOf(n)
		if p.OwnSlices || p.Band > 0 { // the plan has decided it for all attempts
			continue
		}
		limit := int64(p.MaxValues)
		for i := range j.Stages[n].Tasks {
			if t := &j.Stages[n].Tasks[i]; limit > 0 && t.Current > 0 && t.result().Output.Values >= limit {
				return true
			}
		}
	}
	return false
}

// reduceInput adds up the outputs of the stages that stage n reads. A stage with a program needs all rows of a bucket
// in one task, and one with several inputs all rows of a value.
func (c *Core) reduceInput(j *job, n int) layout.ReduceInput {
	needs := j.shapes[n].Needs
	conf := j.confOf(needs[0])
	var sizes layout.Sizes
	for _, n := range needs {
		of := j.sizesOf(n)
		sizes.Add(of.Buckets(), of.Hot())
	}
	if j.runsProgram(n) { // an attempt uses all threads of a slot, and the start of a program takes time
		return layout.ReduceInput{NumBuckets: conf.Partitioning.NumBuckets(), Buckets: sizes.Buckets(),
			TargetFileBytes: conf.TargetFileBytes, MaxTaskBytes: j.Planned[n].TaskBytes,
			Threads: c.sched.Slots(j.shapes[n].Program)}
	}
	in := layout.ReduceInputOf(&conf, &sizes, c.sched.Threads())
	in.Slices = in.Slices && len(needs) == 1 && !j.sharesValues(needs)
	in.Even = j.hasLaterPass()
	if p := j.passOf(n); p != nil {
		in.Divided = p.DividesPartition()
	}
	in.Keys = j.Stages[needs[0]].keySamples()
	return in
}
