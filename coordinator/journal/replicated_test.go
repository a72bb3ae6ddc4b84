package journal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/goleak"
)

// patience is far above what anything here takes; it only ends a test that hangs.
const patience = 20 * time.Second

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// words is a machine that remembers entries; "!" it refuses.
type words struct{ all []string }

func (w *words) Apply(e []byte) error {
	if string(e) == "!" {
		return errors.New("refused by the machine")
	}
	w.all = append(w.all, string(e))
	return nil
}

func (w *words) Snapshot() (io.WriterTo, error) {
	return bytes.NewBufferString(strings.Join(w.all, " ")), nil
}

func wordsOf(snapshot io.WriterTo) []string { return strings.Fields(fmt.Sprint(snapshot)) }

func (w *words) Restore(b []byte) error {
	if bytes.HasPrefix(b, []byte("!")) {
		return errors.New("refused by the machine")
	}
	w.all = strings.Fields(string(b))
	return nil
}

// group is a few servers in one process. Their machines are looked at through snapshots only.
type group struct {
	t          *testing.T
	dir        string
	open       map[string]*Replicated
	transports map[string]*raft.InmemTransport
	snapshots  int64
}

func newGroup(t *testing.T, ids ...string) *group {
	t.Helper()
	g := &group{t: t, dir: t.TempDir(), open: map[string]*Replicated{}, transports: map[string]*raft.InmemTransport{}}
	t.Cleanup(func() {
		for id := range g.open {
			g.close(id)
		}
	})
	for _, id := range ids {
		g.start(id)
	}
	var all []Server
	for _, id := range ids {
		all = append(all, Server{ID: id, Addr: id})
	}
	if err := g.open[ids[0]].Bootstrap(all); err != nil {
		t.Fatal(err)
	}
	return g
}

func (g *group) config(id string) ReplicatedConfig {
	_, transport := raft.NewInmemTransport(raft.ServerAddress(id))
	g.transports[id] = transport
	return ReplicatedConfig{
		Dir: filepath.Join(g.dir, id), ID: id, Servers: 3, Machine: &words{}, Transport: transport,
		Timing: Timing{Heartbeat: 100 * time.Millisecond}, SnapshotBytes: g.snapshots,
		Log: slog.New(slog.NewTextHandler(io.Discard, nil)),
	}
}

func (g *group) start(id string) *Replicated {
	g.t.Helper()
	r, err := OpenReplicated(g.config(id))
	if err != nil {
		g.t.Fatal(err)
	}
	g.open[id] = r
	for other := range g.open {
		g.connect(id, other)
	}
	return r
}

func (g *group) connect(a, b string) {
	g.transports[a].Connect(raft.ServerAddress(b), g.transports[b])
	g.transports[b].Connect(raft.ServerAddress(a), g.transports[a])
}

// isolate cuts a server off from the others.
func (g *group) isolate(id string) {
	g.transports[id].DisconnectAll()
	for other := range g.open {
		g.transports[other].Disconnect(raft.ServerAddress(id))
	}
}

func (g *group) close(id string) {
	g.t.Helper()
	r := g.open[id]
	delete(g.open, id)
	if err := r.Close(); err != nil {
		g.t.Errorf("closing %s: %v", id, err)
	}
	if err := g.transports[id].Close(); err != nil {
		g.t.Errorf("closing %s: %v", id, err)
	}
	g.isolate(id) // nobody may wait for its answer
}

// lead waits until one of the open servers leads.
func (g *group) lead() (string, *Term) {
	g.t.Helper()
	type won struct {
		id  string
		t   *Term
		err error
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	c := make(chan won, len(g.open))
	for id, r := range g.open {
		go func() {
			t, err := r.Lead(ctx)
			c <- won{id, t, err}
		}()
	}
	first := <-c
	cancel()
	for range len(g.open) - 1 {
		if w := <-c; w.err == nil { // it won while we looked away
			first = w
		}
	}
	if first.err != nil {
		g.t.Fatalf("%s: %v", first.id, first.err)
	}
	return first.id, first.t
}

func appendAll(t *testing.T, term *Term, entries ...string) {
	t.Helper()
	var b [][]byte
	for _, e := range entries {
		b = append(b, []byte(e))
	}
	if err := term.Append(b...); err != nil {
		t.Fatal(err)
	}
}

// append appends unique entries through whoever leads. A leader may lose its term at any time, when the
// disk is slow; then what became durable of them is not appended again.
func (g *group) append(id string, term *Term, entries ...string) (string, *Term) {
	g.t.Helper()
	for {
		var b [][]byte
		for _, e := range entries {
			b = append(b, []byte(e))
		}
		err := term.Append(b...)
		if err == nil {
			return id, term
		}
		if !errors.Is(err, ErrNotLeading) {
			g.t.Fatalf("got %v, want ErrNotLeading", err)
		}
		id, term = g.lead()
		have := replayed(g.t, term)
		entries = slices.DeleteFunc(slices.Clone(entries), func(e string) bool { return slices.Contains(have, e) })
	}
}

func replayed(t *testing.T, term *Term) []string {
	t.Helper()
	var got []string
	if err := term.Replay(func(s io.WriterTo) error { got = wordsOf(s); return nil }, nil); err != nil {
		t.Fatal(err)
	}
	return got
}

// eventually asks until a server's machine holds what it should.
func (g *group) eventually(id string, want []string) {
	g.t.Helper()
	deadline := time.After(patience)
	again := time.NewTicker(5 * time.Millisecond)
	defer again.Stop()
	for {
		b, err := g.open[id].fsm.state()
		if err == nil && slices.Equal(wordsOf(b), want) {
			return
		}
		select {
		case <-deadline:
			g.t.Fatalf("%s holds %q, %v; want %q", id, b, err, want)
		case <-again.C:
		}
	}
}

func TestOneServerKeepsItsEntries(t *testing.T) {
	g := newGroup(t, "a")
	if _, err := OpenReplicated(g.config("a")); !errors.Is(err, ErrLocked) {
		t.Errorf("a second opener got %v, want ErrLocked", err)
	}
	_, term := g.lead()
	appendAll(t, term, "one", "two")
	appendAll(t, term, "three")
	if err := term.Verify(); err != nil {
		t.Errorf("the leader doubts: %v", err)
	}
	if err := term.Append(bytes.Repeat([]byte("x"), MaxEntryBytes+1)); err == nil {
		t.Error("an entry above the limit must be refused")
	}
	g.close("a")
	if err := term.Append([]byte("four")); !errors.Is(err, ErrNotLeading) {
		t.Errorf("Append after Close: %v", err)
	}
	r := g.start("a")
	if empty, err := r.Empty(); empty || err != nil {
		t.Errorf("empty %v, %v", empty, err)
	}
	if err := r.Bootstrap([]Server{{ID: "a", Addr: "a"}}); err == nil {
		t.Error("a cluster began twice")
	}
	_, term = g.lead()
	if got := replayed(t, term); !slices.Equal(got, []string{"one", "two", "three"}) {
		t.Errorf("replayed %q", got)
	}
}

func TestTheNextLeaderHasEverything(t *testing.T) {
	g := newGroup(t, "a", "b", "c")
	var want []string
	for round := range 3 {
		id, term := g.lead()
		if got := replayed(t, term); !slices.Equal(got, want) {
			t.Fatalf("round %d: %s leads with %q, want %q", round, id, got, want)
		}
		for i := range 5 {
			e := fmt.Sprintf("e%d.%d", round, i)
			id, term = g.append(id, term, e, e+"b")
			want = append(want, e, e+"b")
		}
		g.close(id)
		<-term.Lost()
		if err := term.Append([]byte("late")); !errors.Is(err, ErrNotLeading) {
			t.Errorf("the old leader appended: %v", err)
		}
		g.start(id)
		g.eventually(id, want)
	}
}

func TestALeaderThatIsCutOffLosesItsTerm(t *testing.T) {
	g := newGroup(t, "a", "b", "c")
	old, term := g.lead()
	old, term = g.append(old, term, "one")
	g.isolate(old)
	if err := term.Append([]byte("lost")); !errors.Is(err, ErrNotLeading) {
		t.Errorf("appended without a majority: %v", err)
	}
	<-term.Lost()
	if err := term.Verify(); !errors.Is(err, ErrNotLeading) {
		t.Errorf("Verify: %v", err)
	}
	cut := g.open[old]
	delete(g.open, old)
	id, term := g.lead()
	id, _ = g.append(id, term, "two")
	g.open[old] = cut
	for other := range g.open {
		g.connect(old, other)
	}
	g.eventually(old, []string{"one", "two"})
	if l := cut.Leader(); l.ID != id && l.ID == old {
		t.Errorf("it follows %+v, want %s", l, id)
	}
}

func TestTheLogStaysSmall(t *testing.T) {
	g := newGroup(t, "a")
	g.close("a")
	g.snapshots = 256 << 10
	g.start("a")
	_, term := g.lead()
	big := strings.Repeat("x", 20<<10)
	// Each snapshot leaves trailingCommands behind, so this is four times what may stay.
	for range 4 * trailingCommands {
		appendAll(t, term, big)
	}
	if err := g.open["a"].Snapshot(); err != nil {
		t.Fatal(err)
	}
	first, err := g.open["a"].store.FirstIndex()
	if err != nil {
		t.Fatal(err)
	}
	last, err := g.open["a"].store.LastIndex()
	if err != nil || last-first > trailingCommands {
		t.Errorf("the log holds entries %d to %d, %v", first, last, err)
	}
	g.close("a") // ends a snapshot that is being taken
	snaps, err := os.ReadDir(filepath.Join(g.dir, "a", "snapshots"))
	if err != nil || len(snaps) > keptSnapshots {
		t.Errorf("%d snapshots, %v", len(snaps), err)
	}
	unfinished := filepath.Join(g.dir, "a", "snapshots", "1-2-3.tmp")
	if err := os.Mkdir(unfinished, 0o777); err != nil {
		t.Fatal(err)
	}
	g.start("a")
	if _, err := os.Stat(unfinished); err == nil {
		t.Error("an unfinished snapshot is left after a restart")
	}
	_, term = g.lead()
	if got := replayed(t, term); len(got) != 4*trailingCommands {
		t.Errorf("replayed %d entries", len(got))
	}
}

func TestAServerThatWasAwayGetsASnapshot(t *testing.T) {
	g := newGroup(t, "a", "b", "c")
	id, term := g.lead()
	away := map[string]string{"a": "b", "b": "c", "c": "a"}[id]
	g.close(away)
	var want []string
	for i := range 3 * trailingCommands {
		want = append(want, fmt.Sprint("e", i))
		id, term = g.append(id, term, want[i])
	}
	if err := g.open[id].Snapshot(); err != nil {
		t.Fatal(err)
	}
	g.start(away)
	g.eventually(away, want)
}

func TestAnEntryThatIsRefusedStopsTheServer(t *testing.T) {
	g := newGroup(t, "a")
	_, term := g.lead()
	appendAll(t, term, "one")
	err := term.Append([]byte("!"))
	if err == nil || !strings.Contains(err.Error(), "refused by the machine") || !strings.Contains(err.Error(), "entry ") {
		t.Errorf("Append: %v", err)
	}
	<-g.open["a"].Failed()
	if err := g.open["a"].Snapshot(); err == nil {
		t.Error("a snapshot of a broken machine")
	}
	if _, err := g.open["a"].Lead(t.Context()); err == nil {
		t.Error("a broken server leads")
	}
	if err := term.Append([]byte("two")); err == nil {
		t.Error("entries are taken after one was refused")
	}
}

func TestASnapshotThatIsRefusedIsNamed(t *testing.T) {
	g := newGroup(t, "a")
	_, term := g.lead()
	appendAll(t, term, "one")
	g.open["a"].fsm.machine.(*words).all = []string{"!"}
	if err := g.open["a"].Snapshot(); err != nil {
		t.Fatal(err)
	}
	g.close("a")
	_, err := OpenReplicated(g.config("a"))
	if err == nil || !strings.Contains(err.Error(), "refused by the machine") {
		t.Errorf("opened with %v", err)
	}
	g.transports["a"].Close()
}

func TestServersComeAndGo(t *testing.T) {
	g := newGroup(t, "a")
	id, term := g.lead()
	appendAll(t, term, "one")
	for _, other := range []string{"b", "c"} {
		g.start(other)
		if empty, err := g.open[other].Empty(); !empty || err != nil {
			t.Errorf("%s: empty %v, %v", other, empty, err)
		}
	}
	a, c := g.transports["a"], g.transports["c"]
	a.Connect("b:2", g.transports["b"])
	c.Connect("b:2", g.transports["b"])
	defer a.Disconnect("b:2")
	defer c.Disconnect("b:2")
	// Nobody answers at the address from which b has moved. For such an answer Raft would read the server's ID without
	// its lock, while it stores the same ID with the new address, and the race detector would report that.
	for _, s := range []Server{{"c", "c"}, {"b", "b:1"}, {"b", "b:2"}} {
		for term.AddServer(s) != nil {
			id, term = g.lead()
		}
	}
	g.eventually("b", []string{"one"})
	g.eventually("c", []string{"one"})
	for term.RemoveServer("c") != nil {
		id, term = g.lead()
	}
	if got := g.open[id].Servers(); !slices.Equal(got, []Server{{"a", "a"}, {"b", "b:2"}}) {
		t.Errorf("servers %+v", got)
	}
}

func TestSnapshotsCostAShareOfTheLog(t *testing.T) {
	commands, err := encodeCommands([][]byte{bytes.Repeat([]byte("x"), 1000)})
	if err != nil {
		t.Fatal(err)
	}
	f := newFSM(&words{}, 4000)
	const entries = 1000
	var written int64
	for range entries {
		f.Apply(&raft.Log{Data: commands[0]})
		if !f.isLarge() {
			continue
		}
		s, err := f.Snapshot()
		if err == nil {
			err = s.Persist(&raft.DiscardSnapshotSink{})
		}
		if err != nil {
			t.Fatal(err)
		}
		written += f.last.Load()
	}
	// This is the worst case, in which every byte of the log stays in the state.
	if log := int64(entries * len(commands[0])); written < log/3 || written > log*3/2 {
		t.Errorf("%d bytes of snapshots for %d bytes of entries", written, log)
	}
}
