package delta

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// TestACrashAtEachStep ends a commit with a checkpoint at each operation. Another process continues or resolves it.
func TestACrashAtEachStep(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	for _, continued := range []bool{false, true} {
		for step, fired := int64(0), true; fired; step++ {
			f := newFixture(t, plainProtocol, plainMetadata(`"delta.checkpointInterval":"1"`), addOf("a"), addOf("b"))
			c, stored := f.change(table.Compact), &tries{}
			faults := &vfs.FaultFS{FS: vfs.OS, FailAt: step, Crash: true}
			_, failure := fixtureIn(t, f.root, &table.Store{FS: faults}).Commit(t.Context(), c, stored)
			fired = faults.Fired()
			if continued {
				_, err := f.Commit(t.Context(), c, stored)
				f.must(err)
			}
			_, committed, err := f.Resolve(t.Context(), c, stored)
			f.must(err)
			if (continued || failure == nil) && (!committed || f.newest() != 1) {
				t.Fatalf("step %d: expected one commit, got %v and version %d", step, committed, f.newest())
			}
			if committed {
				f.expectFiles("", "merged0")
			} else {
				f.expectFiles("", "a", "b")
			}
			if left, err := f.store.List(t.Context(), join(f.root, logDir), "."); len(left) > 0 || err != nil {
				t.Fatalf("step %d: expected no temporary file, got %v and %v", step, left, err)
			}
		}
	}
}

func TestAResolvedTryCannotSucceedLater(t *testing.T) {
	f := partitioned(t)
	c, stored := f.change(table.Compact), &tries{}
	stored.before = func() {
		if _, committed, err := f.Resolve(t.Context(), c, stored); committed || err != nil {
			t.Errorf("expected that the change is not committed, got %v and %v", committed, err)
		}
	}
	if _, err := f.Commit(t.Context(), c, stored); err == nil {
		t.Error("expected that the paused commit fails")
	}
	f.expectFiles("", "a", "b", "c")
}

func TestTheFirstVersionIsResolvedByItsCommit(t *testing.T) {
	f := newFixture(t)
	s, err := f.Define(t.Context(), nil, table.Definition{Fields: []table.Field{leaf("id", table.Long)}})
	f.must(err)
	c := &table.Change{ID: uuid.NewString(), Mode: table.Append, Base: s.Base,
		Added: []table.NewFile{{Location: join(f.root, "new")}}}
	stored := &tries{stored: [][]byte{[]byte("0")}}
	if _, _, err := f.Resolve(t.Context(), c, stored); !errors.Is(err, table.ErrUnknown) {
		t.Fatalf("expected no commit while its file is missing, got %v", err)
	}
	f.must(os.WriteFile(c.Added[0].Location, nil, 0o666))
	if _, committed, err := f.Resolve(t.Context(), c, stored); !committed || err != nil {
		t.Fatalf("expected a commit, got %v and %v", committed, err)
	}
	f.expectFiles("", "new")
}

func TestARemovedCommitProvesNothing(t *testing.T) {
	f := newFixture(t, plainProtocol, plainMetadata(`"delta.checkpointInterval":"2"`))
	c, lost := f.change(table.Append), f.change(table.Append)
	stored := &tries{}
	lost.Added[0].Location += "-lost"
	_, err := f.Commit(t.Context(), c, stored)
	f.must(err)
	f.apply(&table.Change{ID: uuid.NewString(), Mode: table.Append, Base: c.Base})
	f.removeCommits(0, 1)
	if _, committed, err := f.Resolve(t.Context(), c, stored); !committed || err != nil {
		t.Errorf("expected that the live file shows the commit, got %v and %v", committed, err)
	}
	if _, _, err := f.Resolve(t.Context(), lost, stored); !errors.Is(err, table.ErrUnknown) {
		t.Errorf("expected an unknown outcome, got %v", err)
	}
	if _, err := f.Commit(t.Context(), lost, stored); err == nil || errors.Is(err, table.ErrConflict) {
		t.Errorf("expected an error that does not permit a new plan, got %v", err)
	}
	if _, err := os.Stat(f.inLog(versionName(1, commitEnding))); err == nil {
		t.Error("expected that no old version is written again")
	}
}

type oneBucket struct{ bucket *storage.Bucket }

func (b oneBucket) Bucket(context.Context, storage.URL) (*storage.Bucket, error) {
	return b.bucket, nil
}

func TestLostAnswersOfABucket(t *testing.T) {
	lost := &storage.Error{Kind: storage.KindOfStatus(500), Err: errors.New("no answer")}
	for name, c := range map[string]struct {
		fault     memstore.Fault
		committed bool
	}{"answer": {memstore.Fault{After: lost}, true}, "request": {memstore.Fault{Before: lost}, false}} {
		t.Run(name, func(t *testing.T) {
			armed := false
			backend := &memstore.Store{Faults: func(r memstore.Request) memstore.Fault {
				if armed && r.Op == storage.OpPut && strings.HasSuffix(r.Key, commitEnding) {
					armed = false
					return c.fault
				}
				return memstore.Fault{}
			}}
			config := storage.Default()
			config.MaxTries = 1
			bucket, err := storage.New("s3", "lake", backend, config, nil)
			if err != nil {
				t.Fatal(err)
			}
			f := fixtureIn(t, "s3://lake/t", &table.Store{FS: vfs.OS, Buckets: oneBucket{bucket}}, plainProtocol,
				plainMetadata(`"delta.checkpointInterval":"1"`), addOf("a"), addOf("b"))
			change, stored := f.change(table.Compact), &tries{before: func() { armed = true }}
			_, failure := f.Commit(t.Context(), change, stored)
			_, committed, err := f.Resolve(t.Context(), change, stored)
			f.must(err)
			if committed != c.committed || (failure == nil) != c.committed {
				t.Fatalf("expected committed=%v, got %v after the error %v", c.committed, committed, failure)
			}
			if committed {
				f.expectFiles("", "merged0")
			} else {
				f.expectFiles("", "a", "b")
			}
		})
	}
}
