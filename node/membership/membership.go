// Package membership finds the live processes and the coordinator by gossip (memberlist).
//
// Gossip alone never declares an executor lost: after an Event the coordinator sends no new tasks to the executor and
// checks its own stream to it.
package membership

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/memberlist"
)

// Role is the kind of a member.
type Role string

// The two kinds of process.
const (
	RoleCoordinator Role = "coordinator"
	RoleExecutor    Role = "executor"
)

// Meta is the information that every member publishes. It must be far smaller than memberlist's limit of 512 bytes,
// above which memberlist panics. Start and Update check the size.
type Meta struct {
	Role Role   `json:"r"`
	ID   string `json:"i"` // the executor's id or the coordinator's server id
	Addr string `json:"a"` // gRPC address, host:port
	// IP is the current address of the process, if Addr has a host name: name servers may return the address of the
	// previous process for some time. It is "" if unknown.
	IP string `json:"p,omitempty"`

	// Fields of a coordinator: its cluster, "" while it belongs to none; the configured number of coordinators; and the
	// term of its leadership while it is the leader.
	Cluster string `json:"c,omitempty"`
	Servers int    `json:"n,omitempty"`
	Term    uint64 `json:"t,omitempty"`
	// Version is the version of its program, truncated to MaxVersion bytes.
	Version string `json:"v,omitempty"`
	// Entries is the newest version of journal entries that it reads; 0 in coordinators that do not publish it.
	Entries int `json:"e,omitempty"`
}

// MaxVersion limits Meta.Version.
const MaxVersion = 40

// Event reports that a member joined, changed its Meta, or is considered dead by gossip. Several processes with the
// same id, because of a restart, are one member: it is dead when the last of them is.
type Event struct {
	Meta Meta
	Gone bool
}

// Config is the configuration of one member.
type Config struct {
	BindAddr  string // IP address for TCP and UDP, the same as for --listen
	BindPort  int    // 0 = any free port
	Advertise string // IP address at which others reach this member; "" stands for BindAddr
	// Tokens are those of the cluster's processes, or the lines of the key file for gossip. The keys for the traffic are
	// derived from them: the first one encrypts, all decrypt. Without tokens the traffic is not encrypted.
	Tokens []string
	Meta   Meta
	Log    *slog.Logger
}

// maxQueued limits the queued events. If there are more, the newest event of a member replaces its older ones.
const maxQueued = 1024

// tcpTimeout limits one exchange with one member. It is also how long Join waits for an unreachable member, and
// therefore how long the end of a process may be delayed.
const tcpTimeout = 2 * time.Second

// updateTimeout limits how long Update waits until the change is sent.
const updateTimeout = time.Second

// leaveTimeout is enough for the four retransmissions of a leave message, one every 200 ms.
const leaveTimeout = time.Second

// Members is this process's view of the cluster. Its methods may be called concurrently. For a process without
// gossip, Changed, Coordinators, Leader and Close accept nil.
type Members struct {
	list *memberlist.Memberlist
	keys *memberlist.Keyring // nil if the traffic is not encrypted
	addr string              // gossip address of this member
	log  *slog.Logger

	mu     sync.Mutex // guards the fields below; never held during I/O or a callback from memberlist
	meta   []byte
	nodes  map[string]Meta // by memberlist's name, which is unique for a process
	queue  []Event
	closed bool
	wake   chan struct{} // capacity 1; receives when the queue may have events
	// changed is closed and replaced with every change. It is nil until Changed is called.
	changed chan struct{}
}

// encode returns the serialized form for gossip.
func (m Meta) encode() ([]byte, error) {
	b, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	if len(b) > memberlist.MetaMaxSize {
		return nil, fmt.Errorf("membership: id %q and address %q are too long", m.ID, m.Addr)
	}
	return b, nil
}

// Start starts this member without contacting others; Join does that.
func Start(c Config) (*Members, error) {
	meta, err := c.Meta.encode()
	if err != nil {
		return nil, err
	}
	m := &Members{meta: meta, log: c.Log, nodes: map[string]Meta{}, wake: make(chan struct{}, 1)}
	cfg := memberlist.DefaultLANConfig()
	// The name is unique for this process: memberlist does not accept a known name with another address, which a
	// restarted container has. It begins with the time, so that the newest process has the greatest name.
	cfg.Name = fmt.Sprintf("%016x-%s", time.Now().UnixNano(), uuid.NewString())
	cfg.BindAddr, cfg.BindPort = c.BindAddr, c.BindPort
	cfg.AdvertiseAddr = c.Advertise
	cfg.AdvertisePort = c.BindPort
	cfg.TCPTimeout = tcpTimeout
	cfg.Delegate, cfg.Events = (*delegate)(m), (*delegate)(m)
	cfg.LogOutput = io.Discard
	if c.Log != nil {
		cfg.LogOutput = nil
		cfg.Logger = log.New(logWriter{c.Log}, "", 0)
	}
	if keys := keysOf(c.Tokens); len(keys) > 0 {
		if cfg.Keyring, err = memberlist.NewKeyring(keys, keys[0]); err != nil {
			return nil, fmt.Errorf("membership: %w", err)
		}
		m.keys = cfg.Keyring
	}
	if m.list, err = memberlist.Create(cfg); err != nil {
		return nil, fmt.Errorf("membership on %s: %w", net.JoinHostPort(c.BindAddr, strconv.Itoa(c.BindPort)), err)
	}
	// The address is read once, before other members know this one: later memberlist writes to the node that LocalNode
	// returns.
	m.addr = m.list.LocalNode().Address()
	return m, nil
}

// keysOf derives the keys for the traffic from tokens.
func keysOf(tokens []string) [][]byte {
	var keys [][]byte
	for _, t := range tokens {
		key := sha256.Sum256([]byte("sluice gossip v1\x00" + t))
		keys = append(keys, key[:])
	}
	return keys
}

// SetTokens replaces the tokens. The member must have been started with tokens, and there must be at least one new
// token.
func (m *Members) SetTokens(tokens []string) error {
	if m.keys == nil {
		return errors.New("membership: this member was started without a token")
	}
	keys := keysOf(tokens)
	for _, k := range keys {
		if err := m.keys.AddKey(k); err != nil {
			return fmt.Errorf("membership: %w", err)
		}
	}
	if err := m.keys.UseKey(keys[0]); err != nil {
		return fmt.Errorf("membership: %w", err)
	}
	for _, old := range slices.Clone(m.keys.GetKeys()) {
		if !slices.ContainsFunc(keys, func(k []byte) bool { return bytes.Equal(k, old) }) {
			if err := m.keys.RemoveKey(old); err != nil {
				return fmt.Errorf("membership: %w", err)
			}
		}
	}
	return nil
}

// Locate returns the addresses, host:port, that the processes at an address report for themselves, the newest process
// first. It returns none if no member has that address.
func (m *Members) Locate(addr string) []string {
	_, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	var names []string
	for name, meta := range m.nodes {
		if meta.Addr == addr && meta.IP != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	slices.Reverse(names)
	var out []string
	for _, name := range names {
		if a := net.JoinHostPort(m.nodes[name].IP, port); !slices.Contains(out, a) {
			out = append(out, a)
		}
	}
	return out
}

// Addr returns the gossip address of this member, host:port.
func (m *Members) Addr() string { return m.addr }

// Join contacts members at host:port. One answer is sufficient.
func (m *Members) Join(addrs ...string) error {
	if _, err := m.list.Join(addrs); err != nil {
		if strings.Contains(err.Error(), "decrypt") {
			return fmt.Errorf("other members at %s have another key for gossip: compare --gossip-key-file or, without it, "+
				"--token-file and --insecure", strings.Join(addrs, ", "))
		}
		return fmt.Errorf("cannot reach other members at %s: %w", strings.Join(addrs, ", "), err)
	}
	return nil
}

// Update changes the information that this member publishes.
func (m *Members) Update(meta Meta) error {
	b, err := meta.encode()
	if err != nil {
		return err
	}
	m.mu.Lock()
	m.meta = b
	m.mu.Unlock()
	// A timeout is not an error: the change is sent together with later messages.
	if err := m.list.UpdateNode(updateTimeout); err != nil && m.log != nil {
		m.log.Debug("publishing a change to other members", "error", err)
	}
	return nil
}

// Coordinators returns the coordinators that gossip considers alive, ordered by id. It includes this process if it is a
// coordinator.
func (m *Members) Coordinators() []Meta {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	newest := map[string]string{} // name by id
	for name, meta := range m.nodes {
		if meta.Role == RoleCoordinator && name > newest[meta.ID] {
			newest[meta.ID] = name
		}
	}
	out := make([]Meta, 0, len(newest))
	for _, name := range newest {
		out = append(out, m.nodes[name])
	}
	slices.SortFunc(out, func(a, b Meta) int { return strings.Compare(a.ID, b.ID) })
	return out
}

// Leader returns the leading coordinator that gossip knows. If several claim to lead, it is the one with the newest
// term.
func (m *Members) Leader() (Meta, bool) {
	var best Meta
	for _, c := range m.Coordinators() {
		if c.Term > best.Term {
			best = c
		}
	}
	return best, best.Term > 0
}

// Events returns the events since the last call. Callers wait on Wake before.
func (m *Members) Events() []Event {
	m.mu.Lock()
	defer m.mu.Unlock()
	q := m.queue
	m.queue = nil
	return q
}

// Wake returns a channel that receives when Events may have a result.
func (m *Members) Wake() <-chan struct{} { return m.wake }

// Close informs other members, leaves the cluster and stops. memberlist does not wait for its goroutines, so later
// callbacks are ignored.
func (m *Members) Close() error {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	m.closed = true
	m.mu.Unlock()
	// A timeout is not an error: the other members detect the end of this process by probing.
	if err := m.list.Leave(leaveTimeout); err != nil && m.log != nil {
		m.log.Debug("informing other members of the end", "error", err)
	}
	return m.list.Shutdown()
}

// note records a change of a member. memberlist calls it with its node lock held, so it only copies and enqueues.
func (m *Members) note(n *memberlist.Node, gone bool) {
	var meta Meta
	if json.Unmarshal(n.Meta, &meta) != nil {
		return // not a member of Sluice
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return
	}
	if gone {
		delete(m.nodes, n.Name)
		for _, other := range m.nodes {
			if other.Role == meta.Role && other.ID == meta.ID {
				return // a newer process with this id is alive
			}
		}
	} else {
		m.nodes[n.Name] = meta
	}
	m.enqueue(Event{Meta: meta, Gone: gone})
}

// Changed returns a channel that is closed when anything changes after the call. Unlike Wake it supports several
// waiting goroutines.
func (m *Members) Changed() <-chan struct{} {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.changed == nil {
		m.changed = make(chan struct{})
	}
	return m.changed
}

// enqueue must be called with mu held.
func (m *Members) enqueue(e Event) {
	if m.changed != nil {
		close(m.changed)
		m.changed = nil
	}
	if len(m.queue) >= maxQueued {
		for i := range m.queue {
			if m.queue[i].Meta.Role == e.Meta.Role && m.queue[i].Meta.ID == e.Meta.ID {
				m.queue[i] = e
				return
			}
		}
		m.queue = m.queue[1:]
	}
	m.queue = append(m.queue, e)
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// delegate implements the callbacks of memberlist.
type delegate Members

func (d *delegate) NodeMeta(int) []byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.meta
}

func (d *delegate) NotifyMsg([]byte)                {}
func (d *delegate) GetBroadcasts(int, int) [][]byte { return nil }
func (d *delegate) LocalState(bool) []byte          { return nil }
func (d *delegate) MergeRemoteState([]byte, bool)   {}
func (d *delegate) NotifyJoin(n *memberlist.Node)   { (*Members)(d).note(n, false) }
func (d *delegate) NotifyUpdate(n *memberlist.Node) { (*Members)(d).note(n, false) }
func (d *delegate) NotifyLeave(n *memberlist.Node)  { (*Members)(d).note(n, true) }

// logWriter forwards memberlist's log lines at debug level.
type logWriter struct{ log *slog.Logger }

func (w logWriter) Write(p []byte) (int, error) {
	w.log.Debug(strings.TrimSpace(string(p)), "from", "memberlist")
	return len(p), nil
}
