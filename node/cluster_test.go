package node

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/coordinator/journal"
	"github.com/sluice-engine/sluice/internal/loopback"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/nodetest"
	"github.com/sluice-engine/sluice/proto/certs"
	"github.com/sluice-engine/sluice/proto/transport"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// patience is far above what anything here takes; it only ends a test that hangs.
const patience = 60 * time.Second

// await asks again and again until the condition holds.
func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	end := time.After(patience)
	again := time.NewTicker(10 * time.Millisecond)
	defer again.Stop()
	for !holds() {
		select {
		case <-end:
			t.Fatalf("waited in vain for %s", what)
		case <-again.C:
		}
	}
}

// coordinators is a cluster of coordinators in this process, over real sockets, each with its own data
// directory and a port that it keeps.
type coordinators struct {
	t     *testing.T
	dirs  []string
	ports []string
	stop  []context.CancelFunc
	ended []chan error
	// executorTimeout is CoordinatorOptions.ExecutorTimeout.
	executorTimeout time.Duration
	tls             *certs.Store // nil: without TLS
	histories       []string     // by coordinator; nil: none
}

func newCoordinators(t *testing.T, n int) *coordinators {
	t.Helper()
	c := &coordinators{t: t, stop: make([]context.CancelFunc, n), ended: make([]chan error, n)}
	for range n {
		c.ports = append(c.ports, loopback.Address(t))
		c.dirs = append(c.dirs, filepath.Join(t.TempDir(), "data"))
	}
	t.Cleanup(func() {
		var wg sync.WaitGroup
		for i := range c.stop {
			wg.Go(func() { c.end(i) })
		}
		wg.Wait()
	})
	return c
}

func (c *coordinators) start(i int) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	c.stop[i], c.ended[i] = cancel, ended
	join := slices.Delete(slices.Clone(c.ports), i, i+1)
	history := ""
	if c.histories != nil {
		history = c.histories[i]
	}
	go func() {
		ended <- RunCoordinator(ctx, CoordinatorOptions{
			Listen: c.ports[i], DataDir: c.dirs[i], Servers: len(c.ports), Join: join,
			Protection: transport.Protection{Tokens: transport.NewTokens(token), TLS: c.tls},
			Timing:     journal.Timing{Heartbeat: 300 * time.Millisecond}, Logger: nodetest.Quiet(),
			ExecutorTimeout: c.executorTimeout, History: history,
			KeepJobs: 100 * 365 * 24 * time.Hour, // the jobs in the samples of releases get older every day
		})
	}()
}

// end stops a coordinator; one that does not run it leaves alone.
func (c *coordinators) end(i int) {
	if c.stop[i] == nil {
		return
	}
	c.stop[i]()
	c.stop[i] = nil
	if err := <-c.ended[i]; err != nil {
		c.t.Errorf("coordinator %d ended with %v", i, err)
	}
}

// ask asks one coordinator what it knows.
func (c *coordinators) ask(i int) (transport.Discovery, error) {
	conn, err := transport.Dial(c.ports[i], transport.DialOptions{Tokens: transport.NewTokens(token), TLS: c.tls})
	if err != nil {
		return transport.Discovery{}, err
	}
	defer func() { _ = conn.Close() }()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	return transport.Discover(ctx, conn)
}

// leader waits until one of those that run leads, and all of them know it.
func (c *coordinators) leader() (leader int) {
	c.t.Helper()
	await(c.t, "a leader that all know", func() bool {
		leader = -1
		for i := range c.ports {
			if c.stop[i] == nil {
				continue
			}
			if d, err := c.ask(i); err == nil && d.Term > 0 {
				leader = i
			}
		}
		if leader < 0 {
			return false
		}
		for i := range c.ports {
			if c.stop[i] == nil {
				continue
			}
			if d, err := c.ask(i); err != nil || d.Leader != c.ports[leader] {
				return false
			}
		}
		return true
	})
	return leader
}

// jobs is a client that talks to one coordinator.
func (c *coordinators) jobs(i int) *transport.JobsClient {
	c.t.Helper()
	return c.jobsOf(c.ports[i])
}

// jobsOf is a client that talks to the first coordinator that answers.
func (c *coordinators) jobsOf(addrs ...string) *transport.JobsClient {
	c.t.Helper()
	conn, err := transport.Dial(strings.Join(addrs, ","),
		transport.DialOptions{Tokens: transport.NewTokens(token), TLS: c.tls})
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = conn.Close() })
	return transport.NewJobsClient(conn)
}

// submit submits a job by way of one coordinator, again as long as no coordinator leads: on a busy machine a leader may
// change at any time. The job needs a key.
func (c *coordinators) submit(i int, spec model.JobSpec) (id model.JobID) {
	c.t.Helper()
	jobs := c.jobs(i)
	await(c.t, "somebody to take the job", func() (taken bool) {
		var err error
		id, err = jobs.Submit(c.t.Context(), spec, "")
		if err != nil && !errors.Is(err, transport.ErrUnavailable) {
			c.t.Fatalf("got %v, want no error, or ErrUnavailable", err)
		}
		return err == nil
	})
	return id
}

func TestNobodyBeginsAloneAndALeaderIsReplaced(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	c := newCoordinators(t, 3)
	c.start(0)
	c.start(1)
	await(t, "two that answer", func() bool {
		_, a := c.ask(0)
		_, b := c.ask(1)
		return errors.Join(a, b) == nil
	})
	for i := range 2 {
		if d, err := c.ask(i); err != nil || d.ClusterID != "" || d.Leader != "" {
			t.Errorf("coordinator %d of two of three: %+v, %v", i, d, err)
		}
	}
	var none *transport.NotLeader
	if _, err := c.jobs(0).List(t.Context()); !errors.As(err, &none) {
		t.Errorf("jobs of a cluster that is not there: %v", err)
	}
	c.start(2)
	first := c.leader()
	d, err := c.ask(first)
	if err != nil || len(d.ClusterID) < minID || len(d.Servers) != 3 {
		t.Errorf("discovered %+v, %v", d, err)
	}
	follower := (first + 1) % 3
	out := filepath.Join(t.TempDir(), "mart")
	spec := model.JobSpec{Name: "n", Key: "k", Input: []string{nodetest.Landing(t)}, Out: out,
		PartitionBy: []string{"type"}}
	id := c.submit(follower, spec)
	c.end(first)
	second := c.leader()
	if second == first {
		t.Fatalf("%d leads, which was stopped", first)
	}
	if again := c.submit(second, spec); again != id {
		t.Errorf("the next leader took %s for another job: %s", id, again)
	}
	c.start(first)
	c.leader()
	await(t, "an answer of the one that was away", func() bool {
		st, err := c.jobs(first).Get(t.Context(), id)
		return err == nil && st.Job == id
	})
}

func TestAJobWaitsForExecutorsAsLongAsToldTo(t *testing.T) {
	c := newCoordinators(t, 1)
	c.executorTimeout = time.Second
	c.start(0)
	c.leader()
	id := c.submit(0, model.JobSpec{Key: "k", Input: []string{nodetest.Landing(t)},
		Out: filepath.Join(t.TempDir(), "mart"), PartitionBy: []string{"type"}})
	var st model.JobStatus
	await(t, "the end of the job", func() bool {
		var err error
		st, err = c.jobs(0).Get(t.Context(), id)
		return err == nil && st.State.Terminal()
	})
	if st.Failure == nil || !strings.Contains(st.Failure.Message, "no executor for 1s") {
		t.Errorf("got %+v, want a failure for lack of executors", st.Failure)
	}
}

func TestAServerWhoseDiskIsLostIsReplaced(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	c := newCoordinators(t, 3)
	for i := range 3 {
		c.start(i)
	}
	lost := (c.leader() + 1) % 3
	before, err := openIdentity(vfs.OS, c.dirs[lost])
	if err != nil {
		t.Fatal(err)
	}
	c.end(lost)
	if err := os.RemoveAll(c.dirs[lost]); err != nil {
		t.Fatal(err)
	}
	c.start(lost)
	await(t, "the new server in the old cluster", func() bool {
		d, err := c.ask(lost)
		return err == nil && d.ClusterID == before.clusterID()
	})
	// It counts: with it and without another one there still is a leader.
	c.end((lost + 1) % 3)
	c.leader()
	after, err := openIdentity(vfs.OS, c.dirs[lost])
	if err != nil || after.server == before.server {
		t.Errorf("server %s is %s again, %v", before.server, after.server, err)
	}
}

func TestADataDirectoryBelongsToOneCluster(t *testing.T) {
	id, err := openIdentity(vfs.OS, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(id.join("cluster-1"), id.join("cluster-1")); err != nil {
		t.Fatal(err)
	}
	if err := id.join("cluster-2"); err == nil || !strings.Contains(err.Error(), "belongs to cluster cluster-1") {
		t.Errorf("joined another cluster: %v", err)
	}
	again, err := openIdentity(vfs.OS, id.dir)
	if err != nil || again.clusterID() != "cluster-1" || again.server != id.server {
		t.Errorf("remembered %+v, %v", again, err)
	}
	if err := os.WriteFile(filepath.Join(id.dir, serverFile), []byte("x"), 0o666); err != nil {
		t.Fatal(err)
	}
	if _, err := openIdentity(vfs.OS, id.dir); err == nil {
		t.Error("a damaged id is taken")
	}
}

func TestAnEarlierJournalIsRefused(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, oldJournal), nil, 0o666); err != nil {
		t.Fatal(err)
	}
	if _, err := openIdentity(vfs.OS, dir); err == nil || !strings.Contains(err.Error(), "earlier version") {
		t.Errorf("got %v, want an error that names the earlier version", err)
	}
}

// A leader that changes in the middle of a job costs no finished map output.
func TestJobGoesOnUnderTheNextLeader(t *testing.T) {
	c := newCoordinators(t, 3)
	for i := range 3 {
		c.start(i)
	}
	first := c.leader()
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	for range 2 {
		temp := filepath.Join(t.TempDir(), "temp")
		wg.Go(func() {
			if err := RunExecutor(ctx,
				ExecutorOptions{Coordinators: []string{c.ports[first]}, Listen: "127.0.0.1:0", TempDirs: []string{temp},
					Threads: 1, Slots: 1, Memory: 256 << 20, Protection: transport.Protection{Tokens: transport.NewTokens(token)},
					Logger: nodetest.Quiet()}); err != nil {
				t.Error(err)
			}
		})
	}
	out := filepath.Join(t.TempDir(), "mart")
	asked := c.jobsOf(c.ports...) // any of them may lead by the time when the leader is stopped
	id := c.submit((first+1)%3,
		model.JobSpec{Key: "k", Input: []string{nodetest.Landing(t)}, Out: out, PartitionBy: []string{"type"},
			SplitSize: 64 << 10})
	var last model.JobStatus
	ended := false
	await(t, "the end of the job", func() bool {
		err := asked.Watch(t.Context(), id, func(s model.JobStatus) error {
			last = s
			if !ended && len(s.Stages) > 0 && s.Stages[0].Done > 1 {
				ended = true
				c.end(c.leader())
			}
			return nil
		})
		if err != nil && !errors.Is(err, transport.ErrUnavailable) {
			t.Fatalf("got %v, want no error, or ErrUnavailable", err)
		}
		return last.State.Terminal()
	})
	nodetest.Outcome(t, last, out)
	if !ended {
		t.Error("the leader was not stopped: the job was too quick for this test")
	}
	if last.Stages[0].Lost > 0 || last.Stages[0].Failed > 0 {
		t.Errorf("work was done again: %+v", last.Stages)
	}
}
