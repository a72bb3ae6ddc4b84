package transport

import (
	"context"
	"errors"
	"io"
	"testing"

	"google.golang.org/grpc"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/fetch"
	"github.com/sluice-engine/sluice/shuffle/store"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// The block service works over the servers and connections of this package, and requires the token.
func TestBlocksOverOurConnections(t *testing.T) {
	attempt := model.AttemptID{Task: model.TaskID{Job: "job-1"}}
	w, err := store.NewWriter(vfs.OS, t.TempDir(), attempt, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Append(model.PartitionKey{Path: "type=a"}, []byte("a piece"), 3, nil); err != nil {
		t.Fatal(err)
	}
	seg, err := w.Seal()
	if err != nil {
		t.Fatal(err)
	}
	addr := serve(t, ServerOptions{Tokens: NewTokens(testToken)}, func(s *grpc.Server) {
		fetch.NewServer(vfs.OS, "e1", func(a model.AttemptID) ([]model.Segment, bool) {
			return []model.Segment{seg}, a == attempt
		}).Register(s)
	})
	sources := []model.MapSource{{Attempt: attempt, Addr: addr, Segments: []model.Segment{seg}}}
	read := func(token string) (string, error) {
		pool := NewPool(DialOptions{Tokens: NewTokens(token)})
		s, err := fetch.Open(t.Context(), fetch.Options{FS: vfs.OS, Dial: pool.DialWindow}, model.ReduceRange{Hi: 1},
			sources)
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := errors.Join(s.Close(), pool.Close()); err != nil {
				t.Error(err)
			}
		}()
		var got string
		for {
			i, err := s.Next(t.Context())
			if errors.Is(err, io.EOF) {
				return got, nil
			}
			if err != nil {
				return got, err
			}
			got += string(i.Data)
		}
	}
	if got, err := read(testToken); got != "a piece" || err != nil {
		t.Errorf("with the token: %q, %v", got, err)
	}
	for _, token := range []string{"", "another-token-of-some-length"} {
		var f *model.Failure
		if got, err := read(token); got != "" || !errors.As(err, &f) || f.Reason != model.ReasonUser {
			t.Errorf("token %q: %q, %v", token, got, err)
		}
	}
}

// The address belonged to the executor e1 when the connection was made, and belongs to e2 now.
func TestMovedExecutor(t *testing.T) {
	attempt := model.AttemptID{Task: model.TaskID{Job: "j"}}
	w, err := store.NewWriter(vfs.OS, t.TempDir(), attempt, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Append(model.PartitionKey{}, []byte("a piece"), 3, nil); err != nil {
		t.Fatal(err)
	}
	seg, err := w.Seal()
	if err != nil {
		t.Fatal(err)
	}
	var addrs []string
	for _, id := range []model.ExecutorID{"e1", "e2"} {
		addrs = append(addrs, serve(t, ServerOptions{Tokens: NewTokens(testToken)}, func(s *grpc.Server) {
			fetch.NewServer(vfs.OS, id,
				func(model.AttemptID) ([]model.Segment, bool) { return []model.Segment{seg}, id == "e2" }).Register(s)
		}))
	}
	pool := NewPool(DialOptions{Tokens: NewTokens(testToken)})
	defer pool.Close()
	forgotten := 0
	o := fetch.Options{
		FS: vfs.OS, Dial: func(ctx context.Context, _ string, _ int) (grpc.ClientConnInterface, error) {
			return pool.Dial(ctx, addrs[forgotten])
		},
		Forget: func(conn grpc.ClientConnInterface) {
			pool.Forget(conn)
			forgotten++
		},
	}
	s, err := fetch.Open(t.Context(), o, model.ReduceRange{Hi: 1},
		[]model.MapSource{{Attempt: attempt, Addr: "host:1", Holder: model.Incarnation{Executor: "e2"},
			Segments: []model.Segment{seg}}})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	i, err := s.Next(t.Context())
	if err != nil || string(i.Data) != "a piece" || forgotten != 1 {
		t.Errorf("got %v, %v; forgotten %d", i, err, forgotten)
	}
	if n := pool.Received(addrs[1]).Load(); n < int64(len(i.Data)) || pool.Received("host:2").Load() != 0 {
		t.Errorf("counted %d bytes, want at least those of the piece, and only for its address", n)
	}
}
