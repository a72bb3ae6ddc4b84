package core

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// runPubAction carries out the last decision of a job's publication.
func (c *Core) runPubAction(j *job) {
	for j.pubAction.Verdict != commit.Wait && !j.planning && !c.awaitsWriter(j) {
		next := j.pubAction
		j.pubAction = commit.Action{}
		switch next.Verdict {
		case commit.Do:
			c.markChanged(j)
			c.emit(PublishStep{Job: j.ID, Step: next.Step, Args: c.publishArgs(j), Brief: c.isBrief(j, next.Step)})
		case commit.GiveUp:
			f := *j.pubFailure
			if f.Reason == model.ReasonFilesLost && j.Planner < Version { // staged in a layout that can only be undone
				c.stopForNewPlan(j)
				break
			}
			j.outage.gaveUp = isOutage(&f)
			c.stop(j, model.JobFailed, c.stepFailure(j, next.Step, f))
		case commit.Succeeded:
			if j.Staging != nil {
				c.afterCleanup(j)
			} else {
				c.end(j, model.JobSucceeded, nil)
			}
		case commit.Stopped:
			c.afterCleanup(j)
		case commit.Stuck:
			c.endStuck(j, next.Step)
		}
	}
}

// stepFailure returns the failure of a job that gives up a step, whose last try has failed with f.
func (c *Core) stepFailure(j *job, s commit.Step, f model.Failure) *model.Failure {
	what := "the new files cannot be published"
	if isOutage(&f) { // the reason can be that of a check, or state that the outcome is unknown until the undo
		what = fmt.Sprintf("the step %s has failed %s", s, c.describeWait(j.outage.since))
		f = model.Failure{Reason: model.ReasonIO, Message: f.Message}
	}
	// A table can accept a commit whose answer has failed, and a panic can follow the commit point. Only the undo shows
	// that.
	unanswered := j.Conf.ToTable != nil && f.Reason.Retryable()
	mayBeCommitted := s == commit.Commit && (unanswered || f.Reason == model.ReasonInternal)
	switch {
	case f.Reason != model.ReasonUnknownOutcome && !mayBeCommitted:
		f.Message = fmt.Sprintf("%s%s: %s", what, unchangedText, f.Message)
	case j.outage.gaveUp:
		f.Message = fmt.Sprintf("%s: %s", what, f.Message)
	}
	return &model.Failure{Reason: f.Reason, Message: f.Message, Stale: f.Stale, Command: f.Command, Values: f.Values}
}

// isBrief reports whether a step need not wait for a store. A job that has exceeded its time, or has already waited for
// an outage, would otherwise end many minutes later. Its cleanup removes only files that no reader sees.
func (c *Core) isBrief(j *job, s commit.Step) bool {
	if s != commit.Cleanup || j.Stopping == nil || j.Stopping.Failure == nil || !strings.Contains(j.Conf.Out, "://") {
		return false
	}
	reason := j.Stopping.Failure.Reason
	return reason == model.ReasonTimeout || (reason == model.ReasonIO && !c.cfg.OneProcess)
}

// The words with which the failure of a job anticipates the success of its undo.
const (
	untouchedText = ", the output is untouched" // in the journals of releases up to 0.5.0
	unchangedText = ", and the output is unchanged"
)

// describeFailedUndo returns why a job has stopped, and what its undo has left, whose last try has failed with f.
func (j *job) describeFailedUndo(f *model.Failure) string {
	const unknown = "it is not known whether the new data is committed"
	mayBeCommitted := (f.Reason == model.ReasonInternal || isOutage(f)) && j.Pub.Reached == commit.Check
	sameCause := j.outage.gaveUp && isOutage(f) // the caller names it
	why := strings.NewReplacer(untouchedText, "", unchangedText, "").Replace(j.Stopping.Failure.Message)
	switch {
	case sameCause && mayBeCommitted:
		return unknown
	case sameCause:
		return "the publish could be neither finished nor undone"
	case mayBeCommitted:
		return why + "; and " + unknown
	}
	return why + "; and the files with final names could not be removed again"
}

// endStuck ends a job whose publish can be neither finished nor undone for now. Its record stays in the output: the
// next job that writes there finishes or undoes the publish.
func (c *Core) endStuck(j *job, s commit.Step) {
	f := j.pubFailure
	if j.Staging != nil {
		c.end(j, model.JobFailed, model.Failf(model.ReasonIO, "the query's result cannot be stored%s: %s", unchangedText,
			f.Message))
		return
	}
	if f.Reason == model.ReasonUnknownOutcome && !c.endsInOutage(j) {
		c.end(j, model.JobFailed, &model.Failure{Reason: f.Reason, Message: f.Message})
		return
	}
	text := "the new data is committed, but the old files could not be removed"
	rest := "removes what is left of the old files"
	if s == commit.Undo {
		text = j.describeFailedUndo(f)
	} else if j.Replacement != nil && j.Replacement.Registration != nil {
		text, rest = "the new data is committed, but Glue is not up to date", "finishes the job"
	}
	// To repeat the job is no advice: a committed append would add its rows twice.
	command := "sluice gc " + layout.Quote(j.Conf.Out)
	advice := "repair that, and run `" + command + "`, which undoes the job unless it is committed"
	if j.Conf.ToTable != nil {
		command = ""
		advice = "repair that, and run `sluice gc` on the table, which finds out whether the job is committed, and ends it"
	} else if s == commit.Finish {
		advice = "repair that, and `" + command + "` " + rest
	}
	reason := f.Reason
	if isOutage(f) || (s == commit.Finish && reason == model.ReasonUser) { // that would state that nothing has changed
		reason = model.ReasonIO
	}
	switch {
	case c.endsInOutage(j):
		command, advice = "", "the coordinator keeps trying"
	case isOutage(f) && command == "":
		advice = "when it is back, run `sluice gc` on the table"
	case isOutage(f):
		advice = "when it is back, run `" + command + "`"
	}
	message := fmt.Sprintf("%s: %s: %s", text, f.Message, advice)
	c.end(j, model.JobFailed, &model.Failure{Reason: reason, Code: model.CodeUnsettled, Message: message,
		Command: command, Values: f.Values})
}

// end gives a job its final state and its receipt.
func (c *Core) end(j *job, state model.JobState, f *model.Failure) {
	r := j.makeReceipt(c.now, state, f)
	if j.Result != nil {
		c.addQueries(j, r)
		f = r.Failure
	}
	if j.Receipt != nil { // the job was reopened: only its earlier receipt has the sums of its stages
		again := *j.Receipt
		again.State = state
		again.Failure = f
		again.Ended = c.now
		again.FilesGone, again.Removed = r.FilesGone, r.Removed
		again.Table = r.Table
		if again.Changes == nil && r.Changes != nil { // the undo has found the commit
			again.Changes = r.Changes
			again.SetNotes(r.AllNotes())
		}
		r = &again
	}
	first := c.firstOfChain(j)
	r.Job, r.Submitted = first.ID, first.Submitted
	forgotten := j.Stopping != nil // a stopped job was already removed from the executors
	c.append(Entry{JobEnded: &JobEnded{Job: j.ID, State: state, Failure: f, Receipt: r, Repeated: j.Repeated,
		Outage: c.endsInOutage(j)}})
	if !forgotten {
		c.sendForgetJob(j)
	}
	c.endPredecessor(j)
}

// replacement returns that of the plan, with its files.
func (j *job) replacement() layout.Replacement {
	if j.Replacement == nil {
		overwrites := j.Spec.Mode == model.ModeOverwrite || j.Spec.Mode == model.ModeOverwritePartitions
		if j.Spec.ChangesRows() && !overwrites { // it has no plan, or was reopened
			return layout.Replacement{ChangesRows: j.Spec.Mode.Removes()}
		}
		return olderReplacement(&j.Spec, j.Conf.Rewrites, j.Old.all())
	}
	r := *j.Replacement
	r.Files, r.Watched = j.Old.all(), j.Watched.all()
	return r
}

// withoutFiles returns a replacement for the journal, which stores its files in parts.
func withoutFiles(r layout.Replacement) *layout.Replacement {
	r.Files, r.Watched = nil, nil
	return &r
}

// publishArgs returns the input of a publish step.
func (c *Core) publishArgs(j *job) commit.StepArgs {
	args := commit.StepArgs{
		Conf: j.Conf, Replacement: j.replacement(), Verify: j.Spec.Verify, Record: j.Published.Record,
		KeyMarker: j.KeyMarker, Directories: j.Directories, Description: j.Description,
	}
	if args.Conf.Job == "" {
		args.Conf = j.unusedConf
	}
	if args.Conf.Job == "" { // it was not planned
		args.Conf.Job = j.ID
		args.Conf.UUID = j.UUID
		args.Conf.Out = j.Spec.Out
	}
	args.Manifests, args.Repeated = j.manifests(), j.Retries > 0 || j.hasOverflowed()
	args.MayHaveRecord = j.Pub.Begun && j.Pub.Stopping && j.Pub.Reached == ""
	j.expectResult(&args)
	args.List = j.List
	args.Submitted = j.Submitted
	if j.KeyMarker != "" && len(j.Stages) > 0 && !j.supersedes() {
		if read, written, _, _ := j.rows(); read+written == 0 {
			args.KeyMarker = "" // the export may have been empty by mistake, so a repetition must be able to add its rows
		}
	}
	return args
}

// manifests returns the manifests of the committed attempts that wrote files, in task order.
func (j *job) manifests() []model.ManifestRef {
	all := j.Undoing
	for _, st := range j.Stages {
		for i := range st.Tasks {
			if w := st.Tasks[i].Write; w != nil && w.Files > 0 {
				all = append(all, w.Manifest)
			}
		}
	}
	return all
}

func (e PublishDone) handle(c *Core) {
	if e.Late && !c.endLateStep(e.Job, e.Step, nil) {
		return
	}
	j := c.publishing(e.Job, e.Step)
	if j == nil {
		return
	}
	j.pubFailure, j.outage = nil, outage{}
	c.append(Entry{PublishMoved: &PublishMoved{Job: j.ID, Step: e.Step, Result: e.Result}})
}

func (e PublishFailed) handle(c *Core) {
	if e.Late && !c.endLateStep(e.Job, e.Step, &e.Failure) {
		return
	}
	j := c.publishing(e.Job, e.Step)
	if j == nil {
		return
	}
	f := e.Failure
	f.Message = truncate(f.Message, maxFailureText)
	lost := f.Reason == model.ReasonFilesLost
	if lost && j.inPasses() { // all passes would have to run again, which is what a new plan does
		lost, f.Stale = false, true
	}
	j.pubFailure = &f
	next, err := j.Pub.Step(c.now, commit.Failed{
		Step: e.Step, Retryable: f.Reason.Retryable(), Lost: lost,
		Pending: f.Reason == model.ReasonPending,
		Unknown: f.Reason == model.ReasonUnknownOutcome,
		Refused: f.Reason == model.ReasonUser || f.Reason == model.ReasonInternal,
		Silent:  e.Silent,
		Outage:  isOutage(&f), Patient: isOutage(&f) && c.outlasts(j, &f, e.Worked) && j.isPatient(),
	})
	if err != nil {
		return // an answer to a step that was not asked for
	}
	c.markChanged(j)
	j.pubAction = next
}

// takeTableResult keeps what a step reports about the table of the job.
func (j *job) takeTableResult(r commit.StepResult) {
	if r.Table == nil {
		j.Published.Notes = model.ShortNotes(slices.Concat(j.Published.Notes, r.Notes))
		return
	}
	j.Published.Table = r.Table
	j.Published.Removed = r.Removed
	j.Published.Nothing = r.Nothing
	j.Published.Notes = model.ShortNotes(r.Notes)
}

// publishing returns the job if it waits for that step.
func (c *Core) publishing(id model.JobID, step commit.Step) *job {
	j := c.jobs[id]
	if j == nil || j.State.Terminal() || j.Pub.Underway() != step {
		return nil
	}
	return j
}

// retryPublish repeats a failed step if its pause has ended.
func (c *Core) retryPublish(j *job) {
	if at, waits := j.Pub.Deadline(); !waits || at.After(c.now) || j.State.Terminal() {
		return
	}
	j.stepPublish(c, commit.Tick{})
}

// restartPublish asks for the next step after a restart.
func (c *Core) restartPublish(j *job) { j.stepPublish(c, commit.Restarted{}) }

func (j *job) stepPublish(c *Core, e commit.Event) {
	next, err := j.Pub.Step(c.now, e)
	if err != nil {
		panic(fmt.Sprintf("core: %T cannot be refused: %v", e, err))
	}
	j.pubAction = next
}
