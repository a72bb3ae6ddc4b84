package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-engine/sluice/coordinator"
	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/coordinator/journal"
	"github.com/sluice-engine/sluice/internal/version"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/history"
	"github.com/sluice-engine/sluice/node/membership"
	"github.com/sluice-engine/sluice/node/monitor"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/node/report"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/proto/transport"
	"github.com/sluice-engine/sluice/storage/confine"
	"github.com/sluice-engine/sluice/storage/stores"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// DefaultDataDir returns the default directory for the journal of a coordinator. It is always below /var/tmp, because
// the journal must survive a restart of the machine.
func DefaultDataDir() string {
	return fmt.Sprintf("/var/tmp/sluice-%d/coordinator", os.Getuid())
}

// CoordinatorOptions of a coordinator process.
type CoordinatorOptions struct {
	Listen    string // host:port; an empty host is loopback
	Advertise string // host under which others reach this one; "" = the host of Listen, or the host name
	DataDir   string // contains the journal and the ids of the server and its cluster
	// Servers is the number of coordinators in the cluster: 1, 3 or 5; 0 = 1. Join are the addresses (host:port) of
	// others.
	Servers int
	Join    []string
	transport.Protection
	// GossipPort is the port of gossip, TCP and UDP; 0 = any free port.
	GossipPort int
	// ExecutorTimeout is how long a job waits for executors or a store; 0 is the core's default, which grows with the
	// age of the job.
	ExecutorTimeout time.Duration
	// KeepJobs is how long an ended job is stored; 0 is the core's default.
	KeepJobs time.Duration
	// Memory is the limit of the process in bytes; 0 = that of its container.
	Memory int64
	// HTTP is the host:port for health checks, metrics and the page; "" = none. HTTPHosts are further names under which
	// browsers may call it.
	HTTP      string
	HTTPHosts []string
	Allow     []string // prefixes of the paths that jobs may use; empty = all, and only members may submit
	DuckDB    string   // path of the program that binds the queries of jobs; empty = the one in PATH
	// History is the directory or URL to which the leader adds a record of each ended job; "" = none. HistoryKeep is
	// how long records are kept; 0 = history.DefaultKeep.
	History     string
	HistoryKeep time.Duration
	Timing      journal.Timing
	Logger      *slog.Logger
	// Listening is called once when the process listens, Ready once when a leader is known, both with the address of the
	// listener. They may be nil.
	Listening, Ready func(addr string)
}

// server is one coordinator process.
type server struct {
	o       CoordinatorOptions
	memory  int64 // the bytes that limit the size of jobs
	lis     net.Listener
	addr    string // host:port under which others reach it
	peers   *peers
	ip      string // the current IP address for addr
	locator locator
	readers readers
	dial    transport.DialOptions
	guard   *confine.Guard
	id      *identity
	members *membership.Members
	links   *transport.Links
	log     *journal.Replicated
	pool    *transport.Pool
	front   *coordinator.Front
	health  *transport.Health
	web     net.Listener // of o.HTTP, or nil
	jobs    *monitor.Jobs
	refused func(int64)           // counts throttled requests
	history *history.History      // of o.History, or nil
	records coordinator.History   // writes that history
	ended   func(model.JobStatus) // sends the trace of a job; nil without a receiver
	elected func()                // counts that this server has become the leader
	ready   sync.Once
	stopped time.Time // see core.Config.Stopped; owned by leadTerms
	// greeted is the text of the errors of the last search for the other coordinators.
	greeted atomic.Pointer[string]
}

// RunCoordinator runs a coordinator until ctx is cancelled or an error occurs that it cannot recover from.
func RunCoordinator(ctx context.Context, o CoordinatorOptions) (err error) {
	o.Servers = max(o.Servers, 1)
	if o.Servers > 1 && len(o.Join) == 0 {
		return model.Failf(model.ReasonUser, "--servers %d: give the address of another coordinator with --join HOST:PORT",
			o.Servers)
	}
	lis, err := listen(o.Listen, &o.Protection, o.Logger)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeListener(lis)) }()
	web, err := listenHTTP(o.HTTP, o.Protection)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeListener(web)) }()
	s := &server{o: o, lis: lis, web: web}
	s.o.Memory, s.memory = settleMemory(o.Memory)
	s.dial = transport.DialOptions{Tokens: o.Tokens, TLS: o.TLS, Locate: s.locator.locate}
	if s.ip, err = reachableIP(lis, o.Advertise); err != nil {
		return err
	}
	if s.id, err = openIdentity(vfs.OS, o.DataDir); err != nil {
		return err
	}
	if s.peers, err = openPeers(vfs.OS, o.DataDir); err != nil {
		return err
	}
	if s.addr, err = serverAddr(lis, o.Listen, o.Advertise); err != nil {
		return err
	}
	if o.History != "" {
		var w *history.Writer
		if w, err = history.OpenWriter(o.History, cmp.Or(o.HistoryKeep, history.DefaultKeep)); err != nil {
			return model.Failf(model.ReasonUser, "--history %w", err)
		}
		defer func() { err = errors.Join(err, w.Close()) }()
		s.history, s.records = w.History(), report.Cluster{Writer: w}
	}
	if s.guard, err = o.guard(); err != nil {
		return err
	}
	defer s.sendTraces()()
	s.pool = transport.NewPool(s.dial)
	defer func() { err = errors.Join(err, s.pool.Close()) }()
	return s.open(ctx)
}

// serverAddr returns the address under which others reach a coordinator. It prefers a name to an IP address, which may
// change with a restart.
func serverAddr(lis net.Listener, listen, advertise string) (string, error) {
	if advertise == "" {
		host, _, err := net.SplitHostPort(listen)
		if err != nil {
			return "", err
		}
		ip := net.ParseIP(host)
		switch {
		case ip == nil && host != "":
			advertise = host
		case ip != nil && ip.IsUnspecified():
			if advertise, err = os.Hostname(); err != nil {
				return "", err
			}
		}
	}
	return advertisedAddr(lis, advertise)
}

// open opens the journal and joins the gossip.
func (s *server) open(ctx context.Context) (err error) {
	s.members, err = startGossip(gossipConfig{lis: s.lis, port: s.o.GossipPort, keys: cmp.Or(s.o.GossipKeys, s.o.Tokens),
		log:  s.o.Logger,
		meta: s.meta()})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.members.Close()) }()
	s.locator.members.Store(s.members)
	s.links = transport.NewLinks(transport.LinkOptions{
		Self: s.id.server, Addr: s.addr, Cluster: s.id.clusterID, Join: s.id.join, Where: s.where,
		Dial: s.dial,
	})
	machine := coordinator.NewMachine(s.coreConfig())
	s.front = coordinator.NewFront(coordinator.FrontConfig{
		Discovery: s.discovery, Coordinators: s.coordinators, Leader: s.leader, Dial: s.pool.Dial, Lines: machine.Lines,
	})
	streams := journal.NewTransport(s.links, s.o.Logger)
	s.log, err = journal.OpenReplicated(journal.ReplicatedConfig{
		Dir: filepath.Join(s.o.DataDir, "journal"), ID: s.id.server, Servers: s.o.Servers,
		Transport: streams, Machine: machine, Timing: s.o.Timing, Log: s.o.Logger,
	})
	if err != nil {
		return errors.Join(fmt.Errorf("--data-dir %s: %w", s.o.DataDir, err), s.links.Close())
	}
	return s.serve(ctx)
}

// serve runs all parts of the process until ctx is cancelled or one of them fails.
func (s *server) serve(ctx context.Context) error {
	metrics := monitor.New(nil)
	metrics.Process()
	metrics.Protect(&s.o.Protection)
	options := serverOptions(s.o.Protection, s.o.Logger)
	options.Unconfined = len(s.o.Allow) == 0
	srv := transport.NewServer(options)
	transport.RegisterSessions(srv, s.front)
	transport.RegisterJobs(srv, s.front)
	transport.RegisterLinks(srv, s.links)
	s.health = transport.RegisterHealth(srv)

	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var wg, tending sync.WaitGroup
	var serveErr, tendErr, webErr error
	wg.Go(func() {
		defer stop()
		if err := srv.Serve(s.lis); !errors.Is(err, grpc.ErrServerStopped) {
			serveErr = err
		}
	})
	s.jobs, s.refused = metrics.Jobs(), metrics.Throttled()
	s.elected = metrics.Cluster(s.watched())
	wg.Go(func() {
		defer stop()
		webErr = serveHTTP(ctx, s.web, s.o.Protection, func() bool { return s.leader() != "" }, metrics, s.page(),
			s.o.Logger)
	})
	wg.Go(func() { s.watchMembers(ctx) })
	wg.Go(func() { s.findOthers(ctx) })
	wg.Go(func() { follow(ctx, s.o.Protection, s.members, s.o.Logger) })
	tending.Go(func() {
		defer stop()
		tendErr = s.tend(ctx)
	})
	s.o.Logger.Info("coordinator is running", "listen", s.lis.Addr().String(), "address", s.addr, "server", s.id.server,
		"gossip", s.members.Addr(), "version", version.Version)
	if s.o.Listening != nil {
		s.o.Listening(s.lis.Addr().String())
	}
	err := s.leadTerms(ctx)
	stop()
	tending.Wait()
	s.health.SetReady(false)
	// The journal is closed first: it transfers the leadership to another server, which needs the streams.
	err = errors.Join(err, s.log.Close())
	srv.Stop()
	wg.Wait()
	return errors.Join(err, serveErr, tendErr, webErr)
}

// leadTerms runs a coordinator whenever this server leads.
func (s *server) leadTerms(ctx context.Context) error {
	s.stopped = s.lastStop()
	defer s.noteStop()
	for {
		term, err := s.log.Lead(ctx)
		if err == nil {
			err = s.leadTerm(ctx, term)
		}
		if !errors.Is(err, coordinator.ErrLost) {
			return s.ofDataDir(unlessStopped(ctx, err))
		}
		s.stopped = time.Now()
		s.o.Logger.Info("this coordinator no longer leads", "server", s.id.server)
	}
}

// ofDataDir adds the flag --data-dir to an error of the journal.
func (s *server) ofDataDir(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("--data-dir %s: %w", s.o.DataDir, err)
}

// unlessStopped returns nil for an error that the cancellation of ctx caused.
func unlessStopped(ctx context.Context, err error) error {
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// coreConfig returns the configuration for the replicated state and for the leading coordinator, whose limits must be
// the same.
func (s *server) coreConfig() core.Config {
	return core.Config{NoExecutorGrace: s.o.ExecutorTimeout, KeepJobs: s.o.KeepJobs, PlanMemory: planMemory(s.o.Memory),
		Memory: s.memory, Stopped: s.stopped}
}

// coordinatorMemory limits the memory for reading footers from object stores.
const coordinatorMemory = 1 << 30

// newWork returns what plans and publishes the jobs of a cluster. The caller closes its stores.
func (s *server) newWork() *work.Work {
	set := stores.New(process.CoordinatorStores(min(s.o.Memory, coordinatorMemory)))
	return work.New(work.Config{
		Site: plan.Site{FS: vfs.OS, Stores: set, Guard: s.guard, Threads: runtime.GOMAXPROCS(0),
			Execution: model.ExecutionStaged, DuckDB: (&process.DuckDB{Path: s.o.DuckDB}).Find, Cluster: true},
		LossBytes: planMemory(s.memory),
	})
}

func (s *server) leadTerm(ctx context.Context, term *journal.Term) (err error) {
	files := s.newWork()
	defer func() { err = errors.Join(err, files.Stores.Close()) }()
	files.Stores.CountThrottled(s.refused)
	s.learnVersions(ctx)
	co, err := coordinator.New(coordinator.Config{
		Core: s.coreConfig(), Log: term, Work: files, Logger: s.o.Logger, Older: s.older, Observe: s.jobs.Observe,
		History: s.records, Ended: s.ended, LacksKey: files.LacksKey, Guard: s.guard,
	})
	if err != nil {
		return err
	}
	s.o.Logger.Info("this coordinator leads", "server", s.id.server, "term", term.Number(), "cluster", s.id.clusterID())
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var members sync.WaitGroup
	members.Go(func() { s.keepMembers(ctx, term) })
	defer members.Wait()
	s.elected()
	s.front.Lead(co, term.Number())
	defer s.front.Follow()
	s.log.Announce() // tend updates the gossip
	err = co.Run(ctx)
	stop()
	return err
}

// discovery returns what a process needs to join the cluster.
func (s *server) discovery() transport.Discovery {
	d := transport.Discovery{ClusterID: s.id.clusterID(), GossipAddr: s.members.Addr(), Version: version.Version,
		Number: model.CurrentVersion}
	for _, m := range s.log.Servers() {
		if addr, err := s.where(m.ID); err == nil {
			d.Servers = append(d.Servers, addr)
		}
	}
	return d
}

// leader returns the address of the leading coordinator, or "" while none is known. That is also the case on a server
// that has been elected and whose coordinator does not answer yet.
func (s *server) leader() string {
	if s.front.Term() > 0 {
		return s.addr
	}
	l := s.log.Leader()
	if l.ID == "" || l.ID == s.id.server {
		return ""
	}
	addr, err := s.where(l.ID)
	if err != nil {
		return ""
	}
	return addr
}

// where returns the current address of a server: from its gossip, or else from the list of members.
func (s *server) where(id string) (string, error) {
	for _, m := range s.members.Coordinators() {
		if m.ID == id {
			return m.Addr, nil
		}
	}
	for _, m := range s.log.Servers() {
		if m.ID == id {
			return m.Addr, nil
		}
	}
	return "", fmt.Errorf("the address of server %s is not known", id)
}

// meta returns the information about this server for the gossip.
func (s *server) meta() membership.Meta {
	m := membership.Meta{
		Role: membership.RoleCoordinator, ID: s.id.server, Addr: s.addr, IP: s.ip, Cluster: s.id.clusterID(),
		Servers: s.o.Servers,
		Version: version.Version[:min(len(version.Version), membership.MaxVersion)], Entries: core.Version,
	}
	if s.front != nil {
		m.Term = s.front.Term()
	}
	return m
}
