package fetch

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// network is a cluster whose connections are in memory, so that tests can use the clock of testing/synctest.
type network struct {
	*cluster
	tracker *Tracker
	links   map[string]*link // by address
	lookup  atomic.Int64     // nanoseconds that a server takes to find a map output
}

// link is the way to one block server. Its faults may be changed at any time.
type link struct {
	client   *grpc.ClientConn
	received atomic.Int64
	down     atomic.Bool  // connections are reset and refused
	mute     atomic.Bool  // no byte arrives
	rate     atomic.Int64 // bytes per second; 0 is no limit
	cutAfter atomic.Int64 // bytes after which each connection is reset; 0 is never
	// refuse, if set, is called for each request. Its error is the answer; otherwise done is called after the answer.
	refuse func() (done func(), err error)
}

// long has more bytes on each holder than the buffers between a server and its reader.
var long = shape{maps: 4, holders: 2, segments: 2, buckets: 6, values: 2, pieces: 2,
	size: func(r *rand.Rand) int { return 1 + r.IntN(60_000) }}

// spare is the address of an executor that holds no output at first.
const spare = "holder-9"

func newNetwork(t *testing.T, sh shape) *network {
	n := &network{cluster: newCluster(t, sh, 31), tracker: new(Tracker), links: map[string]*link{}}
	n.listen(spare)
	for i := range n.sources {
		src := &n.sources[i]
		src.Content = model.ContentOf(src.Segments)
		if n.links[src.Addr] == nil {
			n.listen(src.Addr)
		}
	}
	return n
}

func (n *network) listen(addr string) {
	l := new(link)
	lis := bufconn.Listen(32 << 10)
	srv := grpc.NewServer(grpc.WaitForHandlers(true), grpc.StreamInterceptor(l.intercept))
	NewServer(vfs.OS, "", func(a model.AttemptID) ([]model.Segment, bool) {
		<-time.After(time.Duration(n.lookup.Load()))
		n.mu.Lock()
		defer n.mu.Unlock()
		segments, ok := n.held[a]
		return segments, ok
	}).Register(srv)
	var serving sync.WaitGroup
	serving.Go(func() { _ = srv.Serve(lis) }) // it ends with Stop
	var err error
	l.client, err = grpc.NewClient("passthrough:///"+addr, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithInitialWindowSize(64<<10), grpc.WithInitialConnWindowSize(16<<20),
		grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: time.Hour,
			Backoff: backoff.Config{BaseDelay: 100 * time.Millisecond, MaxDelay: 100 * time.Millisecond}}),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			if l.down.Load() {
				return nil, errors.New("connection refused")
			}
			conn, err := lis.DialContext(ctx)
			return &faultyConn{Conn: conn, link: l, closed: make(chan struct{})}, err
		}))
	if err != nil {
		n.t.Fatal(err)
	}
	n.links[addr] = l
	n.t.Cleanup(func() {
		if err := l.client.Close(); err != nil {
			n.t.Error(err)
		}
		srv.Stop()
		serving.Wait()
	})
}

func (l *link) intercept(srv any, ss grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	if l.refuse != nil {
		done, err := l.refuse()
		if err != nil {
			return err
		}
		defer done()
	}
	return next(srv, ss)
}

// faultyConn is the reader's end of a link.
type faultyConn struct {
	net.Conn
	link   *link
	read   int64
	closed chan struct{}
	once   sync.Once
}

func (c *faultyConn) Read(b []byte) (int, error) {
	l := c.link
	n, err := c.Conn.Read(b[:min(len(b), 4<<10)])
	for l.mute.Load() && c.pause(time.Second) {
	}
	if rate := l.rate.Load(); rate > 0 {
		c.pause(time.Second * time.Duration(n) / time.Duration(rate))
	}
	c.read += int64(n)
	if limit := l.cutAfter.Load(); l.down.Load() || (limit > 0 && c.read > limit) {
		return 0, errors.New("connection reset")
	}
	l.received.Add(int64(n))
	return n, err
}

// pause reports whether the connection is still open after d.
func (c *faultyConn) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-c.closed:
		return false
	}
}

func (c *faultyConn) Close() error {
	c.once.Do(func() { close(c.closed) })
	return c.Conn.Close()
}

// options have the default deadlines. Nothing is read ahead.
func (n *network) options() Options {
	return Options{FS: vfs.OS, HostID: testHost, Remote: true, PieceRows: 1, MaxBytesInFlight: 1, Tracker: n.tracker,
		Dial: func(_ context.Context, addr string, _ int) (grpc.ClientConnInterface, error) {
			return n.links[addr].client, nil
		},
		Received: func(addr string) *atomic.Int64 { return &n.links[addr].received }}
}

// moved returns the sources with those of one address at the spare executor, after change was applied to them.
func (n *network) moved(addr string, change func(*model.MapSource)) []model.MapSource {
	n.mu.Lock()
	defer n.mu.Unlock()
	var all []model.MapSource
	for _, src := range n.sources {
		if src.Addr == addr {
			src.Addr, src.Holder = spare, model.Incarnation{Executor: "e9", Number: 1}
			change(&src)
			if src.Segments != nil {
				n.held[src.Attempt] = src.Segments
			}
		}
		all = append(all, src)
	}
	return all
}

func aCopy(*model.MapSource) {}

func madeAgain(src *model.MapSource) { src.Attempt.Number += 5 }

// announce sends locations as a coordinator does.
func (n *network) announce(sources []model.MapSource) {
	m := message.Sources{Stage: sources[0].Attempt.Task.StageID(), Tasks: len(sources), Reset: true}
	for i, src := range sources {
		m.Holders = append(m.Holders, message.SourceHolder{Incarnation: src.Holder, Addr: src.Addr, HostID: src.HostID})
		m.Outputs = append(m.Outputs,
			message.SourceOutput{Task: i, Number: src.Attempt.Number, Holder: i, Segments: src.Segments, Content: src.Content})
	}
	if err := n.tracker.Take(m); err != nil {
		n.t.Error(err)
	}
}

// reading is a stream that a goroutine reads.
type reading struct {
	done chan struct{}
	got  []Item
	err  error
	took time.Duration
}

// read begins to read a range. before, if set, is called before each piece with the number of the earlier ones.
func (n *network) read(o Options, rg model.ReduceRange, before func(int)) *reading {
	r, began := &reading{done: make(chan struct{})}, time.Now()
	if o.Buffers == nil {
		o.Buffers = new(memory.Buffers)
		n.t.Cleanup(func() {
			<-r.done
			if used := o.Buffers.InUse(); used != 0 {
				n.t.Errorf("%d bytes of buffers were not released", used)
			}
			if err := o.Buffers.Close(); err != nil {
				n.t.Error(err)
			}
		})
	}
	ctx, cancel := context.WithTimeout(n.t.Context(), time.Hour)
	go func() {
		defer close(r.done)
		defer cancel()
		r.err = r.run(ctx, o, rg, n.sources, before)
		r.took = time.Since(began)
	}()
	return r
}

func (r *reading) run(ctx context.Context, o Options, rg model.ReduceRange, sources []model.MapSource,
	before func(int)) error {
	s, err := Open(ctx, o, rg, sources)
	if err != nil {
		return err
	}
	for {
		if before != nil {
			before(len(r.got))
		}
		i, err := s.Next(ctx)
		if errors.Is(err, io.EOF) {
			return s.Close()
		}
		if err != nil {
			return errors.Join(err, s.Close())
		}
		data := i.Data
		i.Data = append([]byte(nil), data...)
		o.Buffers.Put(data)
		r.got = append(r.got, i)
	}
}

// wantAll waits for a stream, which must return all pieces of its range.
func (n *network) wantAll(r *reading, rg model.ReduceRange) {
	n.t.Helper()
	<-r.done
	if r.err != nil {
		n.t.Fatalf("want all pieces, got %d and %v", len(r.got), r.err)
	}
	compare(n.t, r.got, n.expect(rg))
}

// observe takes a report every second, as heartbeats do, and returns those about one executor.
func (n *network) observe(holder model.ExecutorID, d time.Duration) []message.Fetching {
	reports := make([]message.Fetching, d/time.Second)
	for i := range reports {
		<-time.After(time.Second)
		for _, f := range n.tracker.Report() {
			if f.Holder.Executor == holder {
				reports[i] = f
			}
		}
	}
	return reports
}

// last returns the last report of observe.
func (n *network) last(holder model.ExecutorID, d time.Duration) message.Fetching {
	reports := n.observe(holder, d)
	return reports[len(reports)-1]
}
