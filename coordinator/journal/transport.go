package journal

import (
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Streams connects servers. Accept and Close are those of net.Listener. Dial connects to a server by its id; it must
// determine the current address at every call.
type Streams interface {
	net.Listener
	Dial(server string, timeout time.Duration) (net.Conn, error)
}

// Times and numbers of the connections between servers.
const (
	streamTimeout = 5 * time.Second // for one message; a snapshot has more time, depending on its size
	streamsKept   = 3               // idle connections to one server
)

// NewTransport returns a transport for raft that uses streams.
func NewTransport(s Streams, log *slog.Logger) raft.Transport {
	l := newLogger(log)
	network := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		ServerAddressProvider: byID{}, Logger: l, Stream: &layer{Streams: s, closed: make(chan struct{})},
		MaxPool: streamsKept, Timeout: streamTimeout,
		// No pipelining. After a refused request raft 1.8 reads no further answer from a pipeline, and its sender can
		// then wait for ever: the follower gets no more entries, and the server cannot shut down.
		MaxRPCsInFlight: 1,
	})
	return &transport{NetworkTransport: network}
}

// transport is raft's transport with a Close that waits for heartbeats. Raft handles a heartbeat on the goroutine of
// its connection, which its shutdown does not wait for. A heartbeat can store a new term, and raft panics if the log
// has been closed meanwhile.
type transport struct {
	*raft.NetworkTransport

	mu         sync.Mutex // guards closed, and additions to heartbeats
	closed     bool
	heartbeats sync.WaitGroup
}

// SetHeartbeatHandler implements raft.Transport.
func (t *transport) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		if !t.beginHeartbeat() {
			return // the connection ends without an answer
		}
		defer t.heartbeats.Done()
		handle(rpc)
	})
}

func (t *transport) beginHeartbeat() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.closed {
		t.heartbeats.Add(1)
	}
	return !t.closed
}

// Close implements raft.WithClose. When it returns, no heartbeat is handled any more.
func (t *transport) Close() error {
	err := t.NetworkTransport.Close()
	t.mu.Lock()
	t.closed = true
	t.mu.Unlock()
	t.heartbeats.Wait()
	return err
}

// byID makes raft dial servers by their ids. An address in raft's configuration would be wrong after a server has
// moved, and servers that swapped their addresses would be confused.
type byID struct{}

// ServerAddr implements raft.ServerAddressProvider.
func (byID) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	return raft.ServerAddress(id), nil
}

// layer adapts Streams to raft's types.
type layer struct {
	Streams
	once   sync.Once
	closed chan struct{}
}

// Dial implements raft.StreamLayer.
func (l *layer) Dial(id raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	select {
	case <-l.closed:
		return nil, errors.New("the transport is closed")
	default:
	}
	return l.Streams.Dial(string(id), timeout)
}

// Close implements net.Listener.
func (l *layer) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Streams.Close()
}
