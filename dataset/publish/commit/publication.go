// Package commit decides how the staged files of a job become its output: which publish step is next, when a failed
// step is repeated, when the changes are undone, and how an interrupted publication is recovered.
//
// The package does not access files. The coordinator carries out the steps. Each step can be repeated, and its changes
// are durable before the next step is requested. For a local directory the steps are:
//
//	record   write the publish record: what is added, what is removed
//	rename   refuse files that came meanwhile; objects of a bucket get their names
//	check    rows by the footers; content when asked
//	commit   staged files get their names, fsynced; check the carried files; put the commit object, only if absent
//	finish   old files go, _SUCCESS comes, the record goes, then the commit object
//	cleanup  staging and claim go, and a record or commit object that is left
//
// The record is removed before the commit object. Therefore a record without a commit object belongs to a publication
// before its commit point, which is undone.
//
// Before the commit point the output has the old data and all changes can be undone. After it the output has the new
// data, and the publication can only continue:
//
//	begin ─ record ─ rename ─ check ─ commit ─ finish ─ cleanup ─ succeeded
//	  │       └────────┴────────┴─ undo ┐
//	  └─────────── stop ────────────────┴───────────── cleanup ─ stopped
//
// Staged files in an object store can expire. Then rename fails permanently, its changes are undone, and the
// publication starts again when the files have been written again.
package commit

import (
	"fmt"
	"time"
)

// Event is a fact about a publication.
type Event interface{ event() }

// Begin starts the publication. All tasks are committed at this point.
type Begin struct{}

// Stop ends the publication without output, because the job was cancelled or failed. It is an error after the commit
// point; call TooLate first.
type Stop struct{}

// Done reports that a step succeeded. Committed is set for Undo only: the commit object exists, so nothing was undone.
// After an Undo without Committed, a publication that is not stopped returns to its state before Begin, and the files
// have to be written again.
type Done struct {
	Step      Step
	Committed bool
}

// Failed reports that a step failed. Changes that the step made remain.
type Failed struct {
	Step      Step
	Retryable bool // the same step may succeed later
	// Lost is set by Rename if staged files are missing. Renamed files are removed, and all files are written again.
	Lost bool
	// Unknown is set by Finish if another process ended the publication, and nothing shows whether it was committed. The
	// step is not repeated.
	Unknown bool
	// Refused is set by Finish if waiting does not remove the cause, such as a hold on an old file or a bug. The step is
	// not repeated.
	Refused bool
	// Pending is set by Undo if it is unknown whether a file will still get its name. The publication waits until it is
	// known.
	Pending bool
	// Silent is set by Cleanup if the store does not answer, and the job does not wait for it. The step is not repeated.
	Silent bool
	// Outage is set if the store has not answered. Such failures are counted apart from the others, and are retryable.
	// Patient is set as long as the caller waits for the end of the outage: the step is repeated without a limit then.
	Outage, Patient bool
}

// Restarted reports that the process which carried out the steps has ended: no step is in progress.
type Restarted struct{}

// Tick reports the time.
type Tick struct{}

func (Begin) event()     {}
func (Stop) event()      {}
func (Done) event()      {}
func (Failed) event()    {}
func (Restarted) event() {}
func (Tick) event()      {}

// Verdict is the decision after an event.
type Verdict uint8

// The verdicts.
const (
	Wait      Verdict = iota // a step is in progress, or is repeated at Deadline
	Do                       // carry out Action.Step
	GiveUp                   // a step before the commit point failed permanently: the caller sends Stop
	Succeeded                // published and cleaned up
	Stopped                  // not published, and cleaned up
	// Finish, which follows the commit point, failed too often, was refused, or its outcome is unknown; a record remains
	// for a later recovery
	Stuck
)

// Action is a verdict and the step to which it applies.
type Action struct {
	Verdict Verdict
	Step    Step
}

// Limits on repeating a failed step. The pause doubles from minPause to maxPause.
const (
	maxTries   = 4  // before the commit point, and of Undo and Cleanup
	maxAgain   = 3  // number of times that missing files are written again
	maxForward = 12 // of Finish, which cannot be undone: about four minutes
	minPause   = 250 * time.Millisecond
	maxPause   = 30 * time.Second
)

// Publication is the state of one publication. The zero value has not begun.
//
// The changes that Begin, Stop and Done cause are durable: the caller journals these events and replays them. The
// changes by Failed and Tick are not durable; after Restarted, a step has all its attempts again.
type Publication struct {
	State
	underway Step
	tries    tries // of the next step
	retryAt  time.Time
	again    bool // files are missing: the next step is Undo
}

// tries counts the failures of a step.
type tries struct{ all, outages int }

// add counts a failure, and returns the number of those that count toward the limit. An outage thus does not use up the
// tries for the failures after it.
func (t *tries) add(e Failed) int {
	t.all++
	if !e.Outage {
		return t.all - t.outages
	}
	t.outages++
	if e.Patient {
		return 0
	}
	return t.all
}

// State is the durable part of a publication: the result of Begin, Stop and Done. After a restart, the caller continues
// with a Publication that has this State, and sends Restarted first.
type State struct {
	Begun    bool `json:"begun,omitempty"`
	Stopping bool `json:"stopping,omitempty"`
	Reached  Step `json:"reached,omitempty"`  // last completed step, "" for none; never an Undo that reported Committed
	Rewrites int  `json:"rewrites,omitempty"` // number of times that files were written again
}

// TooLate reports whether the publication cannot be stopped any more, because it has passed its commit point or may be
// passing it.
func (p *Publication) TooLate() bool { return p.underway == Commit || p.Committed() }

// Committed reports whether the commit point is known to have passed.
func (p *Publication) Committed() bool {
	return p.Reached == Commit || p.Reached == Finish || (p.Reached == Cleanup && !p.Stopping)
}

// Underway returns the step that was requested and has no result yet, "" for none.
func (p *Publication) Underway() Step { return p.underway }

// Next returns the next step, "" if the publication has not begun or is complete.
func (p *Publication) Next() Step {
	if !p.Begun && !p.Stopping {
		return ""
	}
	if p.Stopping {
		switch p.Reached {
		case "":
			// Renaming starts only after the record is known to be written, so no file has its name yet.
			return Cleanup
		case Record, Rename, Check:
			return Undo
		}
	}
	if p.again {
		return Undo
	}
	return p.forward()
}

// forward returns the step that follows the last completed one if the publication is not stopped.
func (p *Publication) forward() Step {
	switch p.Reached {
	case "":
		return Record
	case Record:
		return Rename
	case Rename:
		return Check
	case Check:
		return Commit
	case Commit:
		return Finish
	case Finish, Undo:
		return Cleanup
	}
	return ""
}

// Deadline returns when a failed step is repeated.
func (p *Publication) Deadline() (time.Time, bool) {
	return p.retryAt, p.underway == "" && !p.retryAt.IsZero()
}

// Step processes an event and returns the next action. A Done or Failed for a step that is not the next one is an error
// and changes nothing. It is a result from before a restart, or a bug.
func (p *Publication) Step(now time.Time, e Event) (Action, error) {
	switch e := e.(type) {
	case Begin:
		p.Begun = true
	case Stop:
		if p.Committed() {
			return Action{}, fmt.Errorf("publish cannot be stopped at step %q: the commit point is passed", p.Next())
		}
		p.Stopping = true
		p.again = false
		p.tries = tries{}
		p.retryAt = time.Time{}
	case Restarted:
		p.underway = ""
		p.again = false
		p.tries = tries{}
		p.retryAt = time.Time{}
	case Done:
		if err := p.done(e); err != nil {
			return Action{}, err
		}
	case Failed:
		return p.failed(now, e)
	case Tick:
	}
	return p.next(now), nil
}

func (p *Publication) done(e Done) error {
	// If a publication is stopped while a step runs, the result of that step arrives later. During replay it arrives
	// without a request.
	undoesRecord := e.Step == Undo && p.Reached == Record
	late := p.Begun && (e.Step == p.forward() || undoesRecord)
	expected := e.Step == p.underway || e.Step == p.Next() || late
	if e.Step == "" || !expected {
		return fmt.Errorf("publish step %q is done, but the next one is %q", e.Step, p.Next())
	}
	if e.Step == Undo && !e.Committed && !p.Stopping {
		*p = Publication{State: State{Rewrites: p.Rewrites + 1}}
		return nil
	}
	p.underway = ""
	p.again = false
	p.tries = tries{}
	p.retryAt = time.Time{}
	p.Reached = e.Step
	if e.Step == Undo && e.Committed {
		p.Reached = Commit
	}
	if p.Reached == Commit {
		p.Stopping = false
	}
	return nil
}

func (p *Publication) failed(now time.Time, e Failed) (Action, error) {
	if e.Step != p.underway {
		return Action{}, fmt.Errorf("publish step %q failed, but %q is under way", e.Step, p.underway)
	}
	p.underway = ""
	p.retryAt = time.Time{}
	counted := p.tries.add(e)
	if e.Outage { // its reason can be that of the work which it has interrupted
		e.Retryable, e.Unknown, e.Refused = true, false, false
	}
	if p.Stopping && e.Step != Undo && e.Step != Cleanup {
		p.tries = tries{}
		return p.next(now), nil // the publication was stopped while the step ran, so another step is next
	}
	if e.Lost && e.Step == Rename && p.Rewrites < maxAgain {
		p.again = true
		p.tries = tries{}
		return p.next(now), nil
	}
	switch e.Step {
	case Finish:
		if counted >= maxForward || e.Unknown || e.Refused {
			return Action{Verdict: Stuck, Step: Finish}, nil
		}
	case Cleanup, Undo:
		if e.Pending {
			break // without a limit on the time
		}
		if p.again && counted >= maxTries {
			p.again = false
			return Action{Verdict: GiveUp, Step: e.Step}, nil
		}
		if counted >= maxTries || e.Silent {
			// Remaining files are found by the record and the claim. The result of the job does not change.
			return p.skip(e.Step, now), nil
		}
	default:
		if !e.Retryable || counted >= maxTries {
			return Action{Verdict: GiveUp, Step: e.Step}, nil
		}
	}
	p.retryAt = now.Add(min(minPause<<min(p.tries.all-1, 16), maxPause))
	return Action{Verdict: Wait, Step: e.Step}, nil
}

// skip ends a publication whose last steps failed permanently. After a failed Undo the record remains, so that the next
// job with this output, or gc, undoes the changes. Therefore Cleanup must not run.
func (p *Publication) skip(s Step, now time.Time) Action {
	if s == Undo {
		return Action{Verdict: Stuck, Step: Undo}
	}
	p.Reached = Cleanup
	p.retryAt = time.Time{}
	return p.next(now)
}

// next requests the next step unless a step is in progress or has to wait.
func (p *Publication) next(now time.Time) Action {
	if p.underway != "" {
		return Action{Verdict: Wait, Step: p.underway}
	}
	s := p.Next()
	switch {
	case s == "" && p.Reached == Cleanup && p.Stopping:
		return Action{Verdict: Stopped}
	case s == "" && p.Reached == Cleanup:
		return Action{Verdict: Succeeded}
	case s == "" || p.retryAt.After(now):
		return Action{Verdict: Wait, Step: s}
	}
	p.underway = s
	return Action{Verdict: Do, Step: s}
}
