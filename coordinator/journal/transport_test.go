package journal

import (
	"log/slog"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// pipes are the streams of a server that dials itself.
type pipes struct {
	accepted chan net.Conn
	closed   chan struct{}
}

func (p pipes) Addr() net.Addr { return &net.UnixAddr{Name: "a"} }

func (p pipes) Close() error {
	close(p.closed)
	return nil
}

func (p pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.accepted:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p pipes) Dial(string, time.Duration) (net.Conn, error) {
	near, far := net.Pipe()
	p.accepted <- far
	return near, nil
}

// The log is closed after the transport, and a heartbeat can write to it.
func TestClosingTheTransportWaitsForHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		streams := pipes{accepted: make(chan net.Conn), closed: make(chan struct{})}
		network := NewTransport(streams, slog.New(slog.DiscardHandler))
		if _, ok := network.(raft.WithPreVote); !ok {
			t.Error("the transport has no pre-votes")
		}
		began := make(chan struct{})
		stored := make(chan struct{})
		network.SetHeartbeatHandler(func(raft.RPC) {
			close(began)
			<-stored
		})
		go func() {
			heartbeat := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{Addr: []byte("a")}, Term: 2}
			if err := network.AppendEntries("a", "a", heartbeat, &raft.AppendEntriesResponse{}); err == nil {
				t.Error("the heartbeat has an answer, although its handler gave none")
			}
		}()
		<-began

		closed := make(chan error, 1)
		go func() { closed <- network.(raft.WithClose).Close() }()
		synctest.Wait()
		if len(closed) > 0 {
			t.Error("Close has returned during a heartbeat")
		}
		close(stored)
		if err := <-closed; err != nil {
			t.Error(err)
		}
	})
}
