package executor

import (
	"errors"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

// A panic in a session does not end the process. If it concerns the assignment or the report of one attempt, that
// attempt fails. Any other panic ends the incarnation, which the coordinator counts as a death for its running
// attempts. In both cases a task that causes the panic each time fails its job.

// logPanic logs the stack of a recovered panic, and reports whether err is one.
func (e *Executor) logPanic(err error) bool {
	var p *parallel.PanicError
	if !errors.As(err, &p) {
		return false
	}
	e.c.Log.Error("recovered a panic", "panic", p.Value, "stack", string(p.Stack))
	return true
}

// notePanic ends the incarnation if the error of a session is a panic. The next registration reports it.
func (e *Executor) notePanic(err error) {
	if e.logPanic(err) {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.incarnation = 0
		e.panicked = err.Error()
	}
}

// failOnPanic calls f, which handles a message about an attempt. After a panic it reports the attempt as failed, in
// place of any other report.
func (e *Executor) failOnPanic(id model.AttemptID, f func() error) error {
	err := parallel.Call(f)
	if !e.logPanic(err) {
		return err
	}
	failed := message.AttemptFailed{Attempt: id, Failure: *model.Failf(model.ReasonInternal,
		"attempt %s on executor %s: internal error, please report it: %w", id, e.c.ID, err)}
	e.mu.Lock()
	if !e.forgotten[id.Task.Job] {
		e.reports[id] = failed
	}
	e.mu.Unlock()
	e.enqueue(failed)
	return nil
}

// sendMessage sends a message of an incarnation.
func (e *Executor) sendMessage(s Session, on model.Incarnation, m message.ToCoordinator) error {
	send := func() error { return s.Send(message.From(on, m)) }
	switch m := m.(type) {
	case message.MapFinished:
		return e.failOnPanic(m.Output.Attempt, send)
	case message.WriteFinished:
		return e.failOnPanic(m.Output.Attempt, send)
	}
	return send()
}
