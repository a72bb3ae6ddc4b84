package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-engine/sluice/executor"
	"github.com/sluice-engine/sluice/internal/version"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/membership"
	"github.com/sluice-engine/sluice/proto/transport"
)

// While no coordinator leads, an executor asks again after electionPause, and returns an error after electionPatience.
// An election takes a second or two.
const (
	electionPause    = 100 * time.Millisecond
	electionPatience = 10 * time.Second
)

// askTimeout limits a call to one coordinator: one that is stopped or isolated accepts connections and does not answer.
const askTimeout = 2 * time.Second

// errNewLeader is the cause of the end of a session whose coordinator no longer leads. The coordinator may not know
// that yet.
var errNewLeader = errors.New("another coordinator leads now")

// finder opens sessions with the leader of the cluster. Its methods must not be called concurrently.
type finder struct {
	given   []string // host:port of coordinators
	servers []string // host:port of all coordinators, from the answer of one of them
	dial    transport.DialOptions
	members *membership.Members // nil without gossip
	log     *slog.Logger
	// found is called once, with the id of the cluster, before the first session; it may be nil.
	found func(cluster string) error
}

// open opens a session with the leader. It waits up to electionPatience for an election.
func (f *finder) open(ctx context.Context) (executor.Session, error) {
	patience, cancel := context.WithTimeout(ctx, electionPatience)
	defer cancel()
	for {
		gossip := f.members.Changed()
		s, err := f.try(ctx)
		var none *transport.NotLeader
		if err == nil || !errors.As(err, &none) {
			return s, err
		}
		select {
		case <-patience.Done():
			return nil, err
		case <-gossip:
		case <-time.After(electionPause):
		}
	}
}

// try calls all known coordinators at the same time, because one that has failed answers late or never. It also calls a
// leader that gossip or another coordinator reports meanwhile.
func (f *finder) try(ctx context.Context) (executor.Session, error) {
	asking, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	answers := make(chan answer)
	asked := map[string]bool{}
	waiting := 0
	ask := func(addrs ...string) {
		for _, a := range addrs {
			if a != "" && !asked[a] {
				asked[a] = true
				waiting++
				go func() { answers <- question(asking, a, f.dial) }()
			}
		}
	}
	told := f.members.Changed()
	leader, _ := f.members.Leader()
	ask(leader.Addr)
	ask(f.given...)
	ask(f.servers...)
	var s executor.Session
	var errs []*callFailed
	for waiting > 0 {
		select {
		case <-told:
			told = f.members.Changed()
			if l, ok := f.members.Leader(); ok && l.Term > leader.Term {
				leader = l
				delete(asked, l.Addr) // it was called before it led
				ask(l.Addr)
			}
		case a := <-answers:
			waiting--
			if s != nil {
				if a.conn != nil {
					_ = a.conn.Close() // fails only where it was closed before
				}
				continue
			}
			if a.err == nil && a.conn != nil {
				s, a.err = f.take(ctx, a)
			}
			if s != nil {
				cancel() // the other answers are not needed
				continue
			}
			ask(a.each...)
			ask(a.Leader)
			if a.err != nil {
				errs = append(errs, &callFailed{addr: a.addr, err: a.err})
			}
		}
	}
	if s != nil {
		return s, nil
	}
	return nil, noSession(errs)
}

// callFailed is the error of a call to one coordinator.
type callFailed struct {
	addr string
	err  error
}

func (e *callFailed) Error() string { return e.explain(e.addr).Error() }
func (e *callFailed) Unwrap() error { return e.err }

func (e *callFailed) explain(who string) error {
	return transport.Explain("coordinator "+who, askTimeout, e.err)
}

// unanswered is the error of calling all coordinators. Its text is one line that does not depend on the order of the
// answers.
type unanswered struct {
	text string
	errs []error
}

func (e *unanswered) Error() string   { return e.text }
func (e *unanswered) Unwrap() []error { return e.errs }

// noSession joins the errors of all coordinators. Coordinators that failed in the same way are named together.
func noSession(errs []*callFailed) error {
	slices.SortFunc(errs, func(a, b *callFailed) int { return strings.Compare(a.addr, b.addr) })
	u := &unanswered{}
	same := map[string][]string{} // addresses by error
	for _, e := range errs {
		u.errs = append(u.errs, e)
		same[e.explain("").Error()] = append(same[e.explain("").Error()], e.addr)
	}
	var texts []string
	for _, e := range errs {
		if all := same[e.explain("").Error()]; all[0] == e.addr {
			texts = append(texts, e.explain(strings.Join(all, ", ")).Error())
		}
	}
	u.text = strings.Join(texts, "; ")
	return u
}

// answer is the result of calling one address.
type answer struct {
	transport.Discovery
	addr string
	each []string         // all addresses of a name that has several; the other fields are empty then
	conn *grpc.ClientConn // to the coordinator that answered
	err  error
}

// question calls the coordinator at an address. Each call makes a connection, because an existing one reconnects late
// after its peer restarts.
func question(ctx context.Context, addr string, dial transport.DialOptions) answer {
	a := answer{addr: addr}
	each, err := dial.Resolve(ctx, addr)
	if err == nil && len(each) > 1 {
		a.each = each
		return a
	}
	if err == nil {
		a.conn, err = transport.Dial(each[0], dial)
	}
	if err == nil {
		if a.Discovery, err = transport.Discover(ctx, a.conn); err != nil {
			err = errors.Join(err, a.conn.Close())
			a.conn = nil
		}
	}
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = fmt.Errorf("no answer within %v", askTimeout)
	}
	a.err = err
	return a
}

// take stores the answer of a coordinator, and opens a session if the coordinator leads. Else it closes the connection.
func (f *finder) take(ctx context.Context, a answer) (executor.Session, error) {
	err := f.learn(a)
	if err == nil && a.Term > 0 && a.Number < model.CurrentVersion {
		// Without a session this executor is not ready, so a rollout leaves the old ones working.
		err = fmt.Errorf("it has sluice %s, and this executor has %s: replace the coordinators first", a.Version,
			version.Version)
	}
	if err == nil && a.Term > 0 {
		var s executor.Session
		if s, err = f.session(ctx, a.conn, a.Term); err == nil {
			return s, nil
		}
	}
	if err == nil {
		err = &transport.NotLeader{Leader: a.Leader}
	}
	return nil, errors.Join(err, a.conn.Close())
}

// learn stores the answer of a coordinator, and joins its gossip.
func (f *finder) learn(a answer) error {
	if f.found != nil && a.ClusterID != "" {
		if err := f.found(a.ClusterID); err != nil {
			return err
		}
		f.found = nil
	}
	if len(a.Servers) > 0 {
		f.servers = a.Servers
	}
	if f.members != nil && len(f.members.Coordinators()) == 0 {
		gossip, err := gossipOf(a.GossipAddr, a.addr)
		if err == nil {
			err = f.members.Join(gossip)
		}
		if err != nil {
			// An executor works without gossip, and detects a new leader later.
			f.log.Warn("gossip", "error", err)
		}
	}
	return nil
}

// session opens a session with a leader. The session ends when gossip reports a newer leader, because an isolated
// coordinator does not detect that it has been replaced.
func (f *finder) session(ctx context.Context, conn *grpc.ClientConn, term uint64) (executor.Session, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	s, err := transport.NewSessionDialer(conn).OpenSession(ctx)
	if err != nil {
		cancel(err)
		return nil, err
	}
	g := &guarded{Session: s, conn: conn, cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(g.done)
		for {
			changed := f.members.Changed()
			if l, ok := f.members.Leader(); ok && l.Term > term {
				cancel(errNewLeader)
				return
			}
			select {
			case <-ctx.Done():
				return
			case <-changed:
			}
		}
	}()
	return g, nil
}

// guarded is a session with its connection and the goroutine that watches for a newer leader.
type guarded struct {
	executor.Session
	conn   *grpc.ClientConn
	cancel context.CancelCauseFunc
	done   chan struct{} // closed when the watcher has ended
	once   sync.Once
	err    error
}

// Close implements executor.Session.
func (g *guarded) Close() error {
	err := g.Session.Close()
	g.once.Do(func() {
		g.cancel(context.Canceled)
		<-g.done
		g.err = g.conn.Close()
	})
	return errors.Join(err, g.err)
}
