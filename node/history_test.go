package node

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/history"
	"github.com/sluice-engine/sluice/proto/transport"
)

// The first leader cannot write the history, as if it had died between the end of the job and its record.
func TestTheNextLeaderWritesTheRecord(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	place := filepath.Join(t.TempDir(), "history")
	if err := os.WriteFile(place, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	c := newCoordinators(t, 3)
	c.histories = []string{place, place, place}
	for i := range 3 {
		c.start(i)
	}
	origin := transport.Origin{User: "zoë", TraceParent: "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"}
	follower := c.jobs((c.leader() + 1) % 3)
	spec := model.JobSpec{Input: []string{filepath.Join(t.TempDir(), "none")}, Out: filepath.Join(t.TempDir(), "out"),
		N: 1}
	var st model.JobStatus
	await(t, "the end of the job", func() bool {
		id, err := follower.Submit(transport.WithOrigin(t.Context(), origin), spec, "request")
		if err == nil {
			st, err = follower.Get(t.Context(), id)
		}
		if err != nil && !errors.Is(err, transport.ErrUnavailable) {
			t.Fatalf("got %v, want no error, or ErrUnavailable", err)
		}
		return st.State.Terminal()
	})
	if st.User != origin.User || st.TraceParent != origin.TraceParent {
		t.Errorf("the job is from %q in %q", st.User, st.TraceParent)
	}
	c.end(c.leader())
	if err := os.Remove(place); err != nil {
		t.Fatal(err)
	}
	w, err := history.OpenWriter(place, history.DefaultKeep)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	var r *history.Record
	await(t, "the record", func() bool {
		r, err = w.History().Get(t.Context(), st.Job)
		return err == nil
	})
	if r.State != model.JobFailed || r.Failure == nil || r.User != origin.User || !r.Cluster || r.Host == "" {
		t.Errorf("got %+v, want a failed job of a cluster with its failure, user and host", r)
	}
}
