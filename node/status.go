package node

import (
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/coordinator/journal"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/membership"
)

// coordinators returns all known coordinators.
func (s *server) coordinators() []model.CoordinatorStatus {
	all := coordinatorStatus(s.log.Servers(), s.members.Coordinators(), s.log.Leader().ID)
	for i := range all {
		if all[i].ID == s.id.server {
			all[i].Memory = s.memory
		}
	}
	return all
}

// coordinatorStatus combines the members of the cluster with the coordinators that gossip reports.
func coordinatorStatus(members []journal.Server, seen []membership.Meta, leader string) []model.CoordinatorStatus {
	var out []model.CoordinatorStatus
	for _, m := range members {
		c := model.CoordinatorStatus{ID: m.ID, Addr: m.Addr, State: model.CoordinatorLost}
		if i := slices.IndexFunc(seen, func(o membership.Meta) bool { return o.ID == m.ID }); i >= 0 {
			c.Addr = seen[i].Addr
			c.Version = seen[i].Version
			c.State = model.CoordinatorFollower
			if m.ID == leader {
				c.State = model.CoordinatorLeader
			}
		}
		out = append(out, c)
	}
	for _, m := range seen {
		if !slices.ContainsFunc(members, func(o journal.Server) bool { return o.ID == m.ID }) {
			out = append(out, model.CoordinatorStatus{ID: m.ID, Addr: m.Addr, Version: m.Version,
				State: model.CoordinatorJoining})
		}
	}
	slices.SortFunc(out, func(a, b model.CoordinatorStatus) int { return strings.Compare(a.ID, b.ID) })
	return out
}
