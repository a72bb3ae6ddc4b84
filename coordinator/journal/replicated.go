package journal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// ErrNotLeading reports that this server is not, or no longer, the leader. Appended entries may be durable or not; the
// next leader's replay shows which.
var ErrNotLeading = errors.New("this server does not lead the cluster")

// ErrRemoved reports that this server was removed from the cluster.
var ErrRemoved = errors.New("this server is not a member of the cluster any more")

// Server is a server that stores the journal. Its id never changes. The address is host:port. It should have a host
// name if the servers have names, because a restarted machine can get another IP address.
type Server struct {
	ID   string
	Addr string
}

// Timing determines how soon servers notice the loss of the leader. Zero fields stand for the defaults.
type Timing struct {
	// Heartbeat is how long a server waits for a message of the leader before it requests votes. The default is 1 s, or
	// 100 ms for a single server. If it is shorter, a stalled disk or scheduler causes a change of the leader. If it is
	// longer, jobs stop for a longer time after the loss of the leader.
	Heartbeat time.Duration
	// Lease is how long a leader continues without answers from a majority. The default is half of Heartbeat. It must not
	// be longer than Heartbeat.
	Lease time.Duration
}

func (t Timing) withDefaults(servers int) Timing {
	if t.Heartbeat == 0 {
		t.Heartbeat = time.Second
		if servers == 1 {
			t.Heartbeat = 100 * time.Millisecond
		}
	}
	t.Lease = cmp.Or(t.Lease, t.Heartbeat/2)
	return t
}

// ReplicatedConfig is the configuration of a server that stores a copy of the journal.
type ReplicatedConfig struct {
	Dir string // log and snapshots
	ID  string // id of this server, which no other server may ever have had
	// Servers is the expected number of servers. It determines the default timing.
	Servers   int
	Transport raft.Transport // see NewTransport; Close closes it
	Machine   Machine
	Timing    Timing
	// SnapshotBytes is the size of new entries after which a snapshot is taken and old entries are removed. The default
	// is 32 MiB. If it is smaller, snapshots are more frequent. If it is larger, the log takes more disk space, and a
	// restart replays more of it. A large state raises it to twice the size of its snapshot.
	SnapshotBytes int64
	Log           *slog.Logger
}

// Limits of the data on disk: the log since the last snapshot, the entries that are kept after a snapshot so that a
// server that was unavailable for a short time needs no snapshot, and two snapshots.
const (
	defaultSnapshotBytes = 32 << 20
	snapshotEveryEntries = 16 << 10 // commands of any size count as SnapshotBytes
	trailingCommands     = 64
	keptSnapshots        = 2
	cachedCommands       = 64
	// maxAppendCommands limits a message between servers. During a replay, raft has 128 times as many commands in memory.
	maxAppendCommands = 8
)

// Replicated is a journal on one, three or five servers: a raft log in a bbolt file, with snapshots. All servers apply
// the committed entries to their Machine; only the leader appends. Its methods may be called concurrently.
type Replicated struct {
	c     ReplicatedConfig
	raft  *raft.Raft
	store *raftboltdb.BoltStore
	snaps raft.SnapshotStore
	fsm   *fsm

	mu      sync.Mutex    // guards the following fields; not held while waiting
	term    *Term         // leadership of this server; nil for a follower
	changed chan struct{} // closed and replaced when the leader changes

	stop    chan struct{}
	workers sync.WaitGroup
	once    sync.Once
	closed  error
}

// OpenReplicated opens or creates this server's copy. The error is ErrLocked if another process has opened it.
func OpenReplicated(c ReplicatedConfig) (*Replicated, error) {
	store, snaps, err := openStores(c)
	if err != nil {
		return nil, err
	}
	c.SnapshotBytes = cmp.Or(c.SnapshotBytes, defaultSnapshotBytes)
	r := &Replicated{
		c: c, store: store, snaps: snaps, fsm: newFSM(c.Machine, c.SnapshotBytes),
		changed: make(chan struct{}), stop: make(chan struct{}),
	}
	notify := make(chan bool)
	conf := r.raftConfig()
	conf.NotifyCh = notify
	cached, err := raft.NewLogCache(cachedCommands, store)
	if err == nil {
		r.raft, err = raft.NewRaft(conf, r.fsm, cached, store, snaps, c.Transport)
	}
	if err != nil {
		// If a snapshot cannot be read, raft's error has no reason; the machine's error does.
		return nil, errors.Join(fmt.Errorf("journal %s: %w", c.Dir, errors.Join(err, r.fsm.failure())), store.Close())
	}
	leaders := make(chan raft.Observation, 8)
	observer := raft.NewObserver(leaders, false, func(o *raft.Observation) bool {
		_, is := o.Data.(raft.LeaderObservation)
		return is
	})
	r.raft.RegisterObserver(observer)
	r.workers.Go(func() {
		defer r.raft.DeregisterObserver(observer)
		r.watch(notify, leaders)
	})
	r.workers.Go(r.keepSmall)
	return r, nil
}

func openStores(c ReplicatedConfig) (*raftboltdb.BoltStore, raft.SnapshotStore, error) {
	if err := vfs.MkdirAll(vfs.OS, c.Dir); err != nil {
		return nil, nil, fmt.Errorf("journal: %w", err)
	}
	path := filepath.Join(c.Dir, "log.db")
	store, err := raftboltdb.New(raftboltdb.Options{
		Path:        path,
		BoltOptions: &bolt.Options{Timeout: 200 * time.Millisecond, NoFreelistSync: true, FreelistType: bolt.FreelistMapType},
	})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, nil, fmt.Errorf("%s: %w", path, ErrLocked)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("journal %s: %w", path, err)
	}
	snaps, err := raft.NewFileSnapshotStoreWithLogger(c.Dir, keptSnapshots, newLogger(c.Log))
	if err == nil {
		err = removeUnfinished(filepath.Join(c.Dir, "snapshots"))
	}
	if err == nil {
		err = vfs.OS.SyncDir(c.Dir) // the libraries do not sync the names of the log and of the snapshots' directory
	}
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("journal %s: %w", c.Dir, err), store.Close())
	}
	return store, snaps, nil
}

// removeUnfinished removes the snapshots that a killed process was writing, which raft would keep for ever.
func removeUnfinished(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".tmp" {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}
	return err
}

func (r *Replicated) raftConfig() *raft.Config {
	t := r.c.Timing.withDefaults(r.c.Servers)
	conf := raft.DefaultConfig()
	conf.LocalID = raft.ServerID(r.c.ID)
	conf.HeartbeatTimeout = t.Heartbeat
	conf.ElectionTimeout = t.Heartbeat
	conf.LeaderLeaseTimeout = t.Lease
	conf.CommitTimeout = min(conf.CommitTimeout, t.Heartbeat/4)
	conf.MaxAppendEntries = maxAppendCommands
	conf.BatchApplyCh = true
	conf.TrailingLogs = trailingCommands
	conf.SnapshotThreshold = math.MaxUint64 // raft would count entries, whatever a snapshot costs
	conf.NoLegacyTelemetry = true
	conf.Logger = newLogger(r.c.Log)
	return conf
}

// watch converts raft's notifications to terms. Raft waits until each one is received, so none is missed.
func (r *Replicated) watch(notify <-chan bool, leaders <-chan raft.Observation) {
	for {
		select {
		case <-r.stop:
			r.endTerm(nil)
			return
		case leads := <-notify:
			var t *Term
			if leads {
				t = &Term{r: r, number: r.raft.CurrentTerm(), lost: make(chan struct{})}
			}
			r.endTerm(t)
		case <-leaders:
			r.Announce()
		}
	}
}

// endTerm ends this server's current term, if any, and starts the next one, if any.
func (r *Replicated) endTerm(next *Term) {
	r.mu.Lock()
	if r.term != nil {
		close(r.term.lost)
	}
	r.term = next
	r.mu.Unlock()
	r.Announce()
}

// Announce closes Changed, so that waiting goroutines check again.
func (r *Replicated) Announce() {
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.changed)
	r.changed = make(chan struct{})
}

// Changed returns a channel that is closed when the leader changes after the call.
func (r *Replicated) Changed() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed
}

// keepSmall takes a snapshot when the size of new entries reaches the limit. Raft only counts entries, not bytes.
func (r *Replicated) keepSmall() {
	for {
		select {
		case <-r.stop:
			return
		case <-r.fsm.grown:
		}
		if !r.fsm.isLarge() {
			continue // the last snapshot has reset the size
		}
		if err := r.Snapshot(); err != nil {
			r.c.Log.Warn("cannot take a snapshot of the journal", "error", err)
		}
	}
}

// Snapshot writes the machine's state and removes the entries before it.
func (r *Replicated) Snapshot() error {
	err := r.raft.Snapshot().Error()
	if errors.Is(err, raft.ErrNothingNewToSnapshot) || errors.Is(err, raft.ErrRaftShutdown) {
		return nil
	}
	return err
}

// Empty reports whether this server has never been a member of a cluster.
func (r *Replicated) Empty() (bool, error) {
	has, err := raft.HasExistingState(r.store, r.store, r.snaps)
	return !has, err
}

// Bootstrap creates a cluster of these servers, which must include this one. It must be called on one server only and
// once in the life of a cluster. It fails if this server already belongs to a cluster.
func (r *Replicated) Bootstrap(servers []Server) error {
	var conf raft.Configuration
	for _, s := range servers {
		conf.Servers = append(conf.Servers, raft.Server{ID: raft.ServerID(s.ID), Address: raft.ServerAddress(s.Addr)})
	}
	if err := r.raft.BootstrapCluster(conf).Error(); err != nil {
		return fmt.Errorf("creating a cluster: %w", err)
	}
	return nil
}

// Servers returns the members of the cluster that this server knows; none before it joined.
func (r *Replicated) Servers() []Server {
	known := r.raft.GetConfiguration().Configuration().Servers
	return lists.Of(known, func(s raft.Server) Server { return Server{ID: string(s.ID), Addr: string(s.Address)} })
}

// Leader returns the leader that this server knows, or the zero Server.
func (r *Replicated) Leader() Server {
	addr, id := r.raft.LeaderWithID()
	for _, s := range r.Servers() {
		if s.ID == string(id) {
			return s
		}
	}
	return Server{ID: string(id), Addr: string(addr)}
}

// Lead waits until this server is the leader and its machine has applied all durable entries, and returns the new term.
// It returns each term once. The error is that of ctx, ErrRemoved, or the reason why this server cannot continue.
func (r *Replicated) Lead(ctx context.Context) (*Term, error) {
	for {
		changed := r.Changed()
		if t := r.untaken(); t != nil {
			err := r.raft.Barrier(0).Error()
			if err == nil {
				return t, r.fsm.failure()
			}
			if !termEnded(err) {
				return nil, err
			}
			continue
		}
		if r.raft.State() == raft.Shutdown {
			return nil, ErrRemoved
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-r.fsm.failed:
			return nil, r.fsm.failure()
		case <-changed:
		}
	}
}

// untaken returns the current term if Lead has not returned it yet.
func (r *Replicated) untaken() *Term {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := r.term
	if t == nil || t.taken {
		return nil
	}
	t.taken = true
	return t
}

// Failed returns a channel that is closed when this server's machine has refused an entry. Lead then returns the error.
func (r *Replicated) Failed() <-chan struct{} { return r.fsm.failed }

// termErrors are the errors of raft after the end of a term.
var termErrors = []error{
	raft.ErrNotLeader, raft.ErrLeadershipLost, raft.ErrLeadershipTransferInProgress, raft.ErrAbortedByRestore,
	raft.ErrRaftShutdown,
}

func termEnded(err error) bool {
	return slices.ContainsFunc(termErrors, func(e error) bool { return errors.Is(err, e) })
}

// Close transfers the leadership to another server, if possible, and stops.
func (r *Replicated) Close() error {
	r.once.Do(func() {
		if r.raft.State() == raft.Leader && len(r.Servers()) > 1 {
			if err := r.raft.LeadershipTransfer().Error(); err != nil {
				r.c.Log.Debug("cannot transfer the leadership", "error", err)
			}
		}
		r.closed = r.raft.Shutdown().Error()
		// Raft leaves the transport open if it has shut itself down, after its removal from the cluster.
		if t, ok := r.c.Transport.(raft.WithClose); ok {
			r.closed = errors.Join(r.closed, t.Close())
		}
		close(r.stop)
		r.workers.Wait()
		r.closed = errors.Join(r.closed, r.store.Close())
	})
	return r.closed
}
