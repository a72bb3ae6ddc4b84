package coordinator

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
	"github.com/sluice-engine/sluice/proto/transport"
)

// faultyBackend serves sessions that panic when they send an assignment, and when they receive Leaving.
type faultyBackend struct {
	backend
	served chan struct{} // closed when the coordinator has got the end of the only session
}

func (b faultyBackend) ServeSession(s transport.CoordinatorSession) error {
	defer close(b.served)
	return b.backend.ServeSession(faultySession{s})
}

type faultySession struct{ transport.CoordinatorSession }

func (s faultySession) Send(m message.ToExecutor) error {
	if _, ok := m.(message.Assign); ok {
		panic("in Send")
	}
	return s.CoordinatorSession.Send(m)
}

func (s faultySession) Recv() (message.ToCoordinator, error) {
	m, err := s.CoordinatorSession.Recv()
	if _, ok := m.(message.Leaving); ok {
		panic("in Recv")
	}
	return m, err
}

func TestAPanicInASessionIsAFailure(t *testing.T) {
	testpart.Only(t, "gate")
	r := start(t, filepath.Join(t.TempDir(), "j.db"), &fakeWork{})
	if err := r.pipe.Close(); err != nil {
		t.Fatal(err)
	}
	served := make(chan struct{})
	r.pipe = transport.NewPipe(faultyBackend{backend{r.co}, served})
	e := r.executor("a", 0, nil, -1)
	if st := r.await(r.submit()); st.State != model.JobFailed || !strings.Contains(st.Failure.Message, "in Send") {
		t.Errorf("got %s: %v, want a failure that names the panic", st.State, st.Failure)
	}
	if err := e.s.Send(message.Leaving{}); err != nil {
		t.Fatal(err)
	}
	<-served
	if got, err := r.co.Executors(t.Context()); err != nil || !strings.Contains(got[0].Why, "in Recv") {
		t.Errorf("got %+v: %v, want an executor that is lost by the panic", got, err)
	}
}
