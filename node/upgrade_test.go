package node

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/coordinator/journal"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/membership"
)

func TestOnlyKnownMembersThatAreNotLostCountAsOlder(t *testing.T) {
	members := []journal.Server{{ID: "a", Addr: "a:1"}, {ID: "c", Addr: "c:1"}, {ID: "b", Addr: "b:1"}}
	var r readers
	now := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	check := func(want ...string) {
		t.Helper()
		if got := r.older(members, now); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	r.note(membership.Meta{ID: "a", Entries: model.CurrentVersion}, now)
	r.note(membership.Meta{ID: "d"}, now) // not a member
	check()
	r.note(membership.Meta{ID: "b", Entries: model.CurrentVersion - 1}, now)
	r.note(membership.Meta{ID: "c"}, now) // the first release publishes nothing
	check("b:1", "c:1")
	now = now.Add(lostAfter - time.Second)
	r.note(membership.Meta{ID: "c", Entries: model.CurrentVersion}, now)
	check("b:1")
	now = now.Add(time.Second)
	check()
}
