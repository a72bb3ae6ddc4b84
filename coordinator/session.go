package coordinator

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
	"github.com/sluice-engine/sluice/proto/transport"
)

// maxUnsent limits the messages that wait to be sent to one executor. The session of an executor that does not read
// them is ended: it opens a new one, or is lost when its lease expires.
const maxUnsent = 4096

// session is the coordinator's end of one session.
type session struct {
	id   uint64
	stop context.CancelFunc
	wake chan struct{} // capacity 1

	mu          sync.Mutex // guards the fields below
	unsent      []message.ToExecutor
	incarnation model.Incarnation
}

// ServeSession serves one executor until the session or the coordinator ends.
func (co *Coordinator) ServeSession(s transport.CoordinatorSession) error {
	ctx, stop := context.WithCancel(s.Context())
	defer stop()
	ses := &session{stop: stop, wake: make(chan struct{}, 1)}
	co.mu.Lock()
	co.next++
	ses.id = co.next
	co.sessions[ses.id] = ses
	co.mu.Unlock()

	var received sync.WaitGroup
	var broke error
	received.Go(func() {
		defer stop()
		broke = co.receive(s, ses)
		if !errors.Is(broke, io.EOF) {
			co.c.Logger.Debug("a session broke", "peer", s.Peer(), "error", broke)
		}
	})
	err := co.sendAll(ctx, s, ses)
	err = errors.Join(err, s.Close())
	received.Wait()
	co.endSession(ses, co.logPanic(errors.Join(err, broke)))
	if err != nil && !errors.Is(err, context.Canceled) {
		co.c.Logger.Debug("a session ended", "peer", s.Peer(), "error", err)
	}
	return nil
}

// receive passes messages from the executor to the core until the session ends.
func (co *Coordinator) receive(s transport.CoordinatorSession, ses *session) (err error) {
	defer parallel.Recover(&err)
	for {
		m, err := s.Recv()
		if err != nil {
			return err
		}
		if r, ok := m.(message.Register); ok && co.c.Guard != nil {
			co.c.Guard.Protect(r.Protected)
		}
		co.enqueue(core.Received{Session: ses.id, Message: m})
	}
}

// sendAll sends the queued messages to the executor until the session ends.
func (co *Coordinator) sendAll(ctx context.Context, stream transport.CoordinatorSession, s *session) error {
	for {
		s.mu.Lock()
		batch := s.unsent
		s.unsent = nil
		s.mu.Unlock()
		for _, m := range batch {
			if err := co.sendOne(stream, s, m); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.wake:
		}
	}
}

// sendOne sends a message. A panic for an assignment is a failure of that attempt, and the session continues.
func (co *Coordinator) sendOne(stream transport.CoordinatorSession, s *session, m message.ToExecutor) error {
	err := parallel.Call(func() error { return stream.Send(m) })
	assign, ok := m.(message.Assign)
	if !ok || co.logPanic(err) == "" {
		return err
	}
	s.mu.Lock()
	on := s.incarnation
	s.mu.Unlock()
	id := assign.Assignment.Attempt
	co.enqueue(core.Received{Session: s.id, Message: message.AttemptFailed{Incarnation: on, Attempt: id,
		Failure: *model.Failf(model.ReasonInternal, "assigning attempt %s: internal error, please report it: %w", id, err)}})
	return nil
}

// logPanic logs the stack of a panic that was recovered in a session, and returns its text; "" if err is none.
func (co *Coordinator) logPanic(err error) string {
	var p *parallel.PanicError
	if !errors.As(err, &p) {
		return ""
	}
	co.c.Logger.Error("recovered a panic in a session", "panic", p.Value, "stack", string(p.Stack))
	return p.Error()
}

// send queues a message, so that the event loop never waits for an executor.
func (co *Coordinator) send(a core.Send) {
	co.mu.Lock()
	s := co.sessions[a.Session]
	co.mu.Unlock()
	if s == nil {
		return
	}
	if m, ok := a.Message.(message.Assign); ok && co.c.Guard != nil {
		m.Assignment.Access = co.c.Guard.Access()
		a.Message = m
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if r, ok := a.Message.(message.Registered); ok {
		s.incarnation = r.Incarnation
	}
	if len(s.unsent) >= maxUnsent {
		s.stop()
		return
	}
	s.unsent = append(s.unsent, a.Message)
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

func (co *Coordinator) endSession(s *session, panicked string) {
	co.mu.Lock()
	delete(co.sessions, s.id)
	co.mu.Unlock()
	s.mu.Lock()
	i := s.incarnation
	s.mu.Unlock()
	if i.Executor != "" {
		co.enqueue(core.StreamBroken{Incarnation: i, Session: s.id, Panic: panicked})
	}
}

func (co *Coordinator) closeSessions() {
	co.mu.Lock()
	defer co.mu.Unlock()
	for _, s := range co.sessions {
		s.stop()
	}
}
