package transport

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"testing"

	"google.golang.org/grpc"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/fetch"
	"github.com/sluice-engine/sluice/shuffle/store"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// All that has arrived on the sockets, and was not returned yet, is in the memory of the reader.
func TestAFetchFromManyHoldersKeepsItsBudget(t *testing.T) {
	const holders, budget = 40, 4 << 20
	piece := bytes.Repeat([]byte("a piece "), 256<<10)
	w, err := store.NewWriter(vfs.OS, t.TempDir(), model.AttemptID{Task: model.TaskID{Job: "j"}}, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Append(model.PartitionKey{}, piece, 1, nil); err != nil {
		t.Fatal(err)
	}
	seg, err := w.Seal()
	if err != nil {
		t.Fatal(err)
	}
	held := func(model.AttemptID) ([]model.Segment, bool) { return []model.Segment{seg}, true }
	addr := serve(t, ServerOptions{}, func(s *grpc.Server) { fetch.NewServer(vfs.OS, "", held).Register(s) })
	sources := make([]model.MapSource, holders)
	for i := range sources {
		sources[i] = model.MapSource{Attempt: model.AttemptID{Task: model.TaskID{Job: "j", Index: i}}, Addr: addr,
			Holder: model.Incarnation{Executor: model.ExecutorID(fmt.Sprint("e", i))}, HostID: "other"}
	}
	pool := NewPool(DialOptions{})
	defer pool.Close()
	o := fetch.Options{FS: vfs.OS, Dial: pool.DialWindow, MaxBytesInFlight: budget}
	s, err := fetch.Open(t.Context(), o, model.ReduceRange{Hi: 1}, sources)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for i := range holders {
		if item, err := s.Next(t.Context()); err != nil || item.Source != i || !bytes.Equal(item.Data, piece) {
			t.Fatalf("piece %d has %d bytes of source %d: %v", i, len(item.Data), item.Source, err)
		}
		if ahead := pool.Received(addr).Load() - s.Counters().RemoteBytes; ahead > budget {
			t.Fatalf("%d bytes are in memory after piece %d, want at most %d", ahead, i, budget)
		}
	}
	if _, err := s.Next(t.Context()); !errors.Is(err, io.EOF) {
		t.Errorf("got %v at the end", err)
	}
}
