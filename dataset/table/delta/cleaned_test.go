package delta

import (
	"errors"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// commitAndClean commits until the table has a checkpoint of version 2, and removes the commits before it.
func (f *fixture) commitAndClean() {
	for f.newest() < 2 {
		f.apply(&table.Change{ID: uuid.NewString(), Mode: table.Append, Base: f.read(table.ReadOptions{}).Base})
	}
	f.removeCommits(0, 1)
}

func TestACommitBeforeACheckpointIsNoSuccess(t *testing.T) {
	f := newFixture(t, plainProtocol, plainMetadata(`"delta.checkpointInterval":"2"`))
	c, stored := f.change(table.Append), &tries{before: f.commitAndClean}
	for range 2 { // the second process finds the file of the first
		if r, err := f.Commit(t.Context(), c, stored); err == nil {
			t.Errorf("expected an error, got version %s", r.Snapshot)
		}
	}
	if _, committed, err := f.Resolve(t.Context(), c, stored); committed || !errors.Is(err, table.ErrUnknown) {
		t.Errorf("expected an unknown outcome, got %v and %v", committed, err)
	}
	f.expectFiles("")
}

func TestTheOldestCommitOfACleanedLogCounts(t *testing.T) {
	f := newFixture(t, plainProtocol, plainMetadata(`"delta.checkpointInterval":"2"`))
	c, stored := f.change(table.Append), &tries{}
	_, err := f.Commit(t.Context(), c, stored)
	f.must(err)
	f.apply(&table.Change{ID: uuid.NewString(), Mode: table.Append, Base: c.Base})
	f.removeCommits(0, 0)
	if r, err := f.Commit(t.Context(), c, stored); err != nil || r.Snapshot != "1" {
		t.Errorf("expected version 1, got %q and %v", r.Snapshot, err)
	}
}

// cleaningFS calls clean before a commit is opened for the first time.
type cleaningFS struct {
	vfs.FS
	clean func()
}

func (c *cleaningFS) Open(name string) (vfs.File, error) {
	if clean := c.clean; clean != nil && strings.HasSuffix(name, commitEnding) {
		c.clean = nil
		clean()
	}
	return c.FS.Open(name)
}

func TestALogThatIsCleanedMeanwhileIsNotDamaged(t *testing.T) {
	pair := func() (cleaned *fixture, c *table.Change) {
		f := newFixture(t, plainProtocol, plainMetadata(`"delta.checkpointInterval":"2"`))
		return fixtureIn(t, f.root, &table.Store{FS: &cleaningFS{vfs.OS, f.commitAndClean}}), f.change(table.Append)
	}
	f, _ := pair()
	if got := f.read(table.ReadOptions{}).Base.Snapshot; got != "2" {
		t.Errorf("expected version 2, got %s", got)
	}
	f, c := pair()
	if _, err := f.Commit(t.Context(), c, &tries{}); !errors.Is(err, table.ErrConflict) {
		t.Errorf("expected a conflict, got %v", err)
	}
}
