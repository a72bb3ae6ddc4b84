package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/coordinator/journal"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/membership"
	"github.com/sluice-engine/sluice/proto/transport"
	"github.com/sluice-engine/sluice/storage/scratch"
)

// The intervals of periodic checks, and the time limit for one answer.
const (
	tendEvery    = 500 * time.Millisecond
	findEvery    = time.Second
	findTimeout  = 2 * time.Second
	changesEvery = 2 * time.Second
)

// watchMembers reports executors that gossip considers dead to the coordinator.
func (s *server) watchMembers(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.members.Wake():
		}
		for _, e := range s.members.Events() {
			if e.Meta.Role == membership.RoleCoordinator {
				s.readers.note(e.Meta, time.Now())
			}
			if e.Gone && e.Meta.Role == membership.RoleExecutor {
				s.front.Suspect(model.ExecutorID(e.Meta.ID))
			}
		}
	}
}

// tend creates a cluster if this server has to, updates the gossip when this server changes, and updates its health.
// After an error the server must stop.
func (s *server) tend(ctx context.Context) error {
	again := time.NewTicker(tendEvery)
	defer again.Stop()
	told := s.meta()
	joined := s.id.joined
	var surplus, waiting time.Time // the beginning of the time in which this server is not needed, or has no leader
	for {
		changed := s.log.Changed()
		gossip := s.members.Changed()
		if err := errors.Join(s.begin(), s.refuseSurplus(&surplus)); err != nil {
			return err
		}
		s.reportWaiting(&waiting)
		if meta := s.meta(); meta != told {
			if err := s.members.Update(meta); err != nil {
				return err
			}
			told = meta
		}
		s.checkHealth()
		select {
		case <-ctx.Done():
			return nil
		case <-s.log.Failed():
			_, err := s.log.Lead(ctx) // returns the reason
			return s.ofDataDir(err)
		case <-joined:
			joined = nil
		case <-changed:
		case <-gossip:
		case <-again.C:
		}
	}
}

// begin creates a cluster if this server has to, and stores the id of the cluster.
func (s *server) begin() error {
	empty, err := s.log.Empty()
	if err != nil {
		return err
	}
	if !empty {
		// This server created the cluster and stopped before it stored the id. A server that others added stores the id
		// first.
		if s.id.clusterID() == "" {
			return s.id.join(scratch.RandomName())
		}
		return nil
	}
	if s.id.clusterID() != "" {
		return nil // others added it; the leader will send the journal
	}
	all := founders(s.id.server, s.o.Servers, s.members.Coordinators())
	if all == nil {
		return nil
	}
	if err := s.log.Bootstrap(all); err != nil {
		return err
	}
	s.o.Logger.Info("created a cluster", "servers", len(all))
	return s.id.join(scratch.RandomName())
}

// checkHealth marks the server as ready while a leader is known: it answers requests itself or forwards them.
func (s *server) checkHealth() {
	known := s.leader() != ""
	s.health.SetReady(known)
	if known {
		s.ready.Do(func() {
			s.o.Logger.Info("coordinator is ready", "leader", s.leader(), "cluster", s.id.clusterID())
			if s.o.Ready != nil {
				s.o.Ready(s.lis.Addr().String())
			}
		})
	}
}

// keepMembers changes the members of the cluster as long as this server leads (see nextChange).
func (s *server) keepMembers(ctx context.Context, term *journal.Term) {
	again := time.NewTicker(changesEvery)
	defer again.Stop()
	for {
		c, any := nextChange(s.id.clusterID(), s.o.Servers, s.log.Servers(), s.members.Coordinators())
		if any {
			if err := s.change(term, c); err != nil {
				s.o.Logger.Warn("the members of the cluster cannot be changed", "error", err)
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-term.Lost():
			return
		case <-again.C:
		}
	}
}

func (s *server) change(term *journal.Term, c change) error {
	if c.remove != "" {
		s.o.Logger.Info("a server is removed from the cluster: a new one has its address", "server", c.remove, "address",
			c.add.Addr)
		if err := term.RemoveServer(c.remove); err != nil {
			return err
		}
	}
	s.o.Logger.Info("a server is added to the cluster", "server", c.add.ID, "address", c.add.Addr)
	return term.AddServer(c.add)
}

// findOthers joins the gossip of the other servers, and repeats that while one of them is missing, because memberlist
// does not contact servers again that it considers dead.
func (s *server) findOthers(ctx context.Context) {
	again := time.NewTicker(findEvery)
	defer again.Stop()
	for {
		if err := s.peers.remember(s.id.server, s.members.Coordinators()); err != nil {
			s.o.Logger.Warn("the addresses of the other coordinators cannot be stored", "error", err)
		}
		if len(s.members.Coordinators()) < max(s.o.Servers, len(s.log.Servers())) {
			targets := append(slices.Clone(s.peers.known), s.o.Join...)
			for _, m := range s.log.Servers() {
				targets = append(targets, m.Addr)
			}
			s.find(ctx, targets)
		}
		select {
		case <-ctx.Done():
			return
		case <-again.C:
		}
	}
}

// find joins the gossip of the servers at the targets. It calls all of them at the same time, so that one that has
// failed does not delay the others.
func (s *server) find(ctx context.Context, targets []string) {
	ctx, cancel := context.WithTimeout(ctx, findTimeout)
	defer cancel()
	addrs, err := transport.Resolve(ctx, targets...)
	if err != nil {
		s.o.Logger.Debug("looking for other coordinators", "error", err)
	}
	var greeting sync.WaitGroup
	var mu sync.Mutex // guards failed
	var failed []*callFailed
	for _, addr := range addrs {
		if addr == s.lis.Addr().String() {
			continue
		}
		greeting.Go(func() {
			if err := s.greet(ctx, addr); err != nil {
				s.o.Logger.Debug("looking for other coordinators", "address", addr, "error", err)
				mu.Lock()
				defer mu.Unlock()
				failed = append(failed, &callFailed{addr: addr, err: err})
			}
		})
	}
	greeting.Wait()
	text := noSession(failed).Error()
	s.greeted.Store(&text)
}

// greet joins the gossip of the server at an address.
func (s *server) greet(ctx context.Context, addr string) error {
	gossip, err := discoverGossip(ctx, addr, transport.DialOptions{Tokens: s.o.Tokens, TLS: s.o.TLS})
	if err != nil || gossip == s.members.Addr() {
		return err
	}
	return s.members.Join(gossip)
}

func discoverGossip(ctx context.Context, addr string, dial transport.DialOptions) (gossip string, err error) {
	conn, err := transport.Dial(addr, dial)
	if err != nil {
		return "", err
	}
	defer func() {
		if cerr := conn.Close(); err == nil {
			err = cerr
		}
	}()
	d, err := transport.Discover(ctx, conn)
	if err != nil {
		return "", err
	}
	return gossipOf(d.GossipAddr, addr)
}

// gossipOf returns a gossip address with the host of the address asked if it has no host itself.
func gossipOf(gossip, asked string) (string, error) {
	if !strings.HasPrefix(gossip, ":") {
		return gossip, nil
	}
	host, _, err := net.SplitHostPort(asked)
	if err != nil {
		return "", fmt.Errorf("gossip at %s: %w", gossip, err)
	}
	return host + gossip, nil
}
