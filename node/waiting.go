package node

import (
	"fmt"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/membership"
)

// surplusAfter is how long a cluster must be complete before a coordinator that it does not need ends: a member whose
// disk was lost is replaced meanwhile.
const surplusAfter = 15 * time.Second

// waitingEvery is how often a coordinator reports that it waits for a leader.
const waitingEvery = 10 * time.Second

// refuseSurplus returns an error when the cluster has had all its coordinators for a while without this one. since
// belongs to the caller.
func (s *server) refuseSurplus(since *time.Time) error {
	others := surplusTo(s.id.server, s.o.Servers, s.members.Coordinators())
	if others == nil {
		*since = time.Time{}
		return nil
	}
	if since.IsZero() {
		*since = time.Now()
	}
	if time.Since(*since) < surplusAfter {
		return nil
	}
	return model.Failf(model.ReasonUser,
		"the cluster already has its %d coordinators (%s), and coordinator %s at %s is one too many: do not start it, or start all coordinators with a larger --servers",
		s.o.Servers, strings.Join(others, ", "), s.id.server, s.addr)
}

// surplusTo returns the coordinators of a complete cluster that does not need this one; nil if it belongs to the
// cluster, or if the cluster is not complete.
func surplusTo(self string, servers int, seen []membership.Meta) []string {
	var members, first []string
	for i, m := range seen {
		text := fmt.Sprintf("%s at %s", m.ID, m.Addr)
		switch {
		case m.ID == self && m.Cluster != "":
			return nil
		case m.ID == self:
			// Neither list contains this one: among the first by id it leaves a place free there.
		case m.Cluster != "":
			members = append(members, text)
		case i < servers:
			first = append(first, text)
		}
	}
	switch {
	case len(members) >= servers:
		return members
	case len(members) == 0 && len(first) == servers: // too many were started: the first by id begin the cluster
		return first
	}
	return nil
}

// reportWaiting logs which coordinators are missing while no leader is known. last belongs to the caller.
func (s *server) reportWaiting(last *time.Time) {
	if s.leader() != "" {
		*last = time.Time{}
		return
	}
	if last.IsZero() {
		*last = time.Now()
	}
	if time.Since(*last) < waitingEvery {
		return
	}
	*last = time.Now()
	seen := lists.Of(s.members.Coordinators(), func(m membership.Meta) string { return m.Addr })
	args := []any{"wanted", s.o.Servers, "reached", strings.Join(seen, " "), "join", strings.Join(s.o.Join, " ")}
	if text := s.greeted.Load(); text != nil && *text != "" {
		args = append(args, "error", *text)
	}
	s.o.Logger.Info("waiting for coordinators: more than half of them must reach each other", args...)
}
