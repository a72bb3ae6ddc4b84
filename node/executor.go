package node

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-engine/sluice/executor"
	"github.com/sluice-engine/sluice/internal/host"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/membership"
	"github.com/sluice-engine/sluice/node/monitor"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/proto/certs"
	"github.com/sluice-engine/sluice/proto/transport"
	"github.com/sluice-engine/sluice/shuffle/fetch"
	"github.com/sluice-engine/sluice/storage/scratch"
)

// ExecutorOptions of an executor process.
type ExecutorOptions struct {
	Coordinators []string // host:port; one that answers is enough
	Listen       string   // of the block server; host:port, an empty host is loopback
	Advertise    string   // host under which others reach the block server; "" = the address of the listener
	TempDirs     []string // directories for scratch data. Empty: DefaultTempDir
	TempLimit    int64    // bytes to use of each of them; 0 = the free space of its disk
	TempReserve  scratch.Reserve
	// KeepScratch is the time for which the scratch data of executors that died is kept, unless a coordinator reports
	// earlier that no job needs it; 0 is scratch.DefaultKeep.
	KeepScratch time.Duration
	Threads     int
	Slots       int // 0: one for each job, which several of its tasks divide if it has many threads
	Memory      int64
	transport.Protection
	GossipPort int    // port of gossip, TCP and UDP; 0 = any free port
	HTTP       string // host:port for health checks and metrics; "" = none
	ID         string // "" = the host name and a random suffix
	// LeaveTimeout limits the time for an orderly exit after ctx is cancelled; 0: the process stops at once.
	LeaveTimeout time.Duration
	// HostID identifies the host whose files this process can read by path; "" = this host. Tests set it to simulate
	// several hosts.
	HostID string
	// Node is the name of the machine; "" = detected. Copies of a map output are stored on different nodes.
	Node string
	// RemoteBlocks fetches every block over gRPC, even from executors of the same host.
	RemoteBlocks bool
	// DuckDB is the path of the program that runs queries; empty means the one in PATH. Without one, the executor runs
	// none.
	DuckDB string
	// AllowExec permits jobs to run commands on this machine, as the user of this process.
	AllowExec bool
	// NoGossip is for the executors of a Transient.
	NoGossip bool
	Logger   *slog.Logger
	Ready    func(addr string) // called once with the address of the block server; may be nil
	// Created is called once with the directories that this process has created in TempDirs; may be nil.
	Created func(runDirs []string)
}

// ErrClusterEnded stops an executor at once if it is the cause of its context: nobody could take over its work.
var ErrClusterEnded = errors.New("the cluster has ended")

// scratchEvery is the time after which an executor renews the time stamp of its scratch data, so that other processes
// do not remove it, and removes old data of others.
const scratchEvery = time.Hour

// RunExecutor runs an executor until ctx is cancelled, when it exits in an orderly way, or until it fails.
func RunExecutor(ctx context.Context, o ExecutorOptions) (err error) {
	if len(o.Coordinators) == 0 {
		return model.Failf(model.ReasonUser, "--coordinator: give at least one HOST:PORT")
	}
	if err := o.prepareCommands(); err != nil {
		return err
	}
	lis, err := listen(o.Listen, &o.Protection, o.Logger)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeListener(lis)) }()
	space, budget, err := process.OpenScratch(o.TempDirs, o.TempLimit, o.TempReserve, o.KeepScratch, "executor",
		o.Memory, o.Logger)
	if err != nil {
		return model.Failf(model.ReasonUser, "%w", err)
	}
	if o.Created != nil {
		o.Created(space.Dirs())
	}
	return process.UnlessStalled(ctx, space, 0, func() error {
		return errors.Join(runOnScratch(ctx, o, lis, space, budget), space.Close())
	}, func(stall error) error {
		return model.Failf(model.ReasonIO, "the executor ends without removing its temporary files: %w", stall)
	})
}

// runOnScratch is the part of RunExecutor that uses the scratch disks.
func runOnScratch(ctx context.Context, o ExecutorOptions, lis net.Listener, space *scratch.Space,
	budget int64) (err error) {
	process.TuneCollector(budget)
	var others locator
	pool := transport.NewPool(transport.DialOptions{Tokens: o.Tokens, TLS: o.TLS, Peers: []string{certs.Executor},
		Locate: others.locate})
	defer func() { err = errors.Join(err, pool.Close()) }()
	web, err := listenHTTP(o.HTTP, o.Protection)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeListener(web)) }()
	return serveExecutor(ctx, o, lis, web, space, budget, pool, &others)
}

func serveExecutor(ctx context.Context, o ExecutorOptions, lis, web net.Listener, space *scratch.Space, budget int64,
	pool *transport.Pool, others *locator) error {
	hostID := o.HostID
	if hostID == "" {
		var err error
		if hostID, err = transport.HostID(); err != nil {
			return err
		}
	}
	if o.Node == "" {
		o.Node = host.Boot()
	}
	id := model.ExecutorID(o.ID)
	if id == "" {
		id = ExecutorID(o.Advertise)
	}
	protected, err := o.protected(space.Dirs())
	if err != nil {
		return err
	}
	db := &process.DuckDB{Path: o.DuckDB}
	version, err := db.Version(ctx, o.Logger)
	if err != nil {
		return err
	}
	addr, err := advertisedAddr(lis, o.Advertise)
	if err != nil {
		return err
	}
	ip, err := reachableIP(lis, o.Advertise)
	if err != nil {
		return err
	}
	var members *membership.Members
	if !o.NoGossip {
		members, err = startGossip(gossipConfig{lis: lis, port: o.GossipPort, keys: cmp.Or(o.GossipKeys, o.Tokens),
			log:  o.Logger,
			meta: membership.Meta{Role: membership.RoleExecutor, ID: string(id), Addr: addr, IP: ip}})
		if err != nil {
			return err
		}
	}
	others.members.Store(members)
	find := &finder{given: o.Coordinators,
		dial:    transport.DialOptions{Tokens: o.Tokens, TLS: o.TLS, Locate: others.locate},
		members: members, log: o.Logger}
	metrics := monitor.New(nil)
	metrics.Process()
	metrics.Protect(&o.Protection)
	options := serverOptions(o.Protection, o.Logger)
	options.Bulk = true
	srv := transport.NewServer(options)
	health := transport.RegisterHealth(srv)
	buffers := process.LimitedBuffers(o.Threads, budget)
	set := process.OpenTaskStores(budget, o.Threads)
	set.CountThrottled(metrics.Throttled())
	metrics.Resources(space, budget)
	indexes := process.NewIndexes(space, budget)
	var up atomic.Bool
	const idle = 5 * time.Second // longer than the pauses between attempts of a job
	fetches := &fetch.Tracker{Follows: true}
	attempts := process.Attempts{
		Executor: id, Memory: budget, Scratch: space, Stores: set, Buffers: buffers, Idle: idle, HostID: hostID, Pool: pool,
		Indexes: indexes, Remote: o.RemoteBlocks, Protected: &protected, IsSecret: o.IsSecret,
		DuckDB: db, Commands: o.AllowExec, Fetches: fetches, Log: o.Logger, Parts: process.NewPartBuffers(budget),
	}
	ex, err := executor.New(executor.Config{
		ID: id, Scratch: space, HostID: hostID, Node: o.Node, Addr: addr,
		Threads: o.Threads, Slots: max(o.Slots, 1), Memory: process.AttemptMemory(budget), Log: o.Logger,
		Open: find.open, Stalled: space.Stalled, ReportHangs: true, Indexes: indexes, MaxSlots: cmp.Or(o.Slots, o.Threads),
		Run: metrics.Attempts(attempts.Run()), Inspect: attempts.Inspect(inspections),
		Copy: copyOutputs(pool), Fetches: fetches,
		Up: func(connected bool) {
			up.Store(connected)
			health.SetReady(connected)
		},
		DuckDB: version, Commands: o.AllowExec, Protected: protected, MaxReducing: process.MaxReducing(budget),
	})
	if err != nil {
		return errors.Join(err, members.Close())
	}
	find.found = func(cluster string) error {
		if err := space.SetCluster(cluster); err != nil {
			return err
		}
		ex.Adopt(space.Adopt(cluster))
		return nil
	}
	blocks := fetch.NewServer(indexes, id, ex.Segments)
	blocks.Await = space.Await
	blocks.Register(srv)
	transport.RegisterOutputs(srv, space.FS(), ex.Segments)

	// Cancelling ctx asks the executor to leave; cancelling all stops everything.
	all, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	defer context.AfterFunc(ctx, func() { leave(ex, o.LeaveTimeout, context.Cause(ctx), stop) })()
	var wg sync.WaitGroup
	var serveErr, webErr error
	wg.Go(func() {
		defer stop()
		serveErr = srv.Serve(lis)
	})
	wg.Go(func() {
		defer stop()
		webErr = serveHTTP(all, web, o.Protection, up.Load, metrics, nil, o.Logger)
	})
	wg.Go(func() { keepScratch(all, space, o.Logger) })
	wg.Go(func() { follow(all, o.Protection, members, o.Logger) })
	o.Logger.Info("executor is running", "id", id, "blocks", addr, "threads", o.Threads, "slots", max(o.Slots, 1),
		"memory", model.Size(o.Memory).String(), "scratch", strings.Join(space.Dirs(), " "), "duckdb",
		cmp.Or(version, "none"), "exec", o.AllowExec)
	if o.Ready != nil {
		o.Ready(addr)
	}
	err = unlessStopped(all, ex.Run(all))
	srv.Stop()
	stop()
	wg.Wait()
	return errors.Join(err, serveErr, webErr, members.Close(), buffers.Close(), set.Close())
}

// leave makes an executor leave within a timeout. An eighth of the timeout is reserved for stopping the servers and
// removing the scratch data afterwards.
func leave(ex *executor.Executor, timeout time.Duration, cause error, stop func()) {
	if timeout <= 0 || errors.Is(cause, ErrClusterEnded) {
		stop()
		return
	}
	ex.Leave(timeout - timeout/8)
}

// copyOutputs returns the function with which an executor copies map outputs of others.
func copyOutputs(pool *transport.Pool) executor.CopyFunc {
	return func(ctx context.Context, src model.MapSource, sink func(int, bool) (io.WriteCloser, error)) error {
		conn, err := pool.Dial(ctx, src.Addr)
		if err != nil {
			return err
		}
		return transport.ReadOutput(ctx, conn, src.Attempt, src.Segments, sink)
	}
}

// keepScratch renews the time stamp of this process's scratch data, and removes old data of dead processes.
func keepScratch(ctx context.Context, space *scratch.Space, log *slog.Logger) {
	again := time.NewTicker(scratchEvery)
	defer again.Stop()
	for {
		space.Sweep()
		select {
		case <-ctx.Done():
			return
		case <-again.C:
		}
		if err := space.Touch(); err != nil {
			log.Warn("scratch", "error", err)
		}
	}
}

// ExecutorID returns a unique id that begins with the host name, or with advertise if that is not "".
func ExecutorID(advertise string) model.ExecutorID {
	host := advertise
	if host == "" {
		if h, err := os.Hostname(); err == nil {
			host = h
		}
	}
	name := scratch.RandomName()
	return model.ExecutorID(strings.TrimRight(host, ".") + "-" + name[len(name)-6:])
}
