package iceberg

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	icetable "github.com/apache/iceberg-go/table"
	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const day = 24 * time.Hour

// later moves the clock of Sluice ahead.
func (w *world) later(d time.Duration) { w.table.now = func() time.Time { return time.Now().Add(d) } }

func TestTheAgeOfASnapshotBeginsWhenItIsReplaced(t *testing.T) {
	at := func(days int64) int64 { return days * day.Milliseconds() }
	m := &metadata{snapshots: map[int64]*snapshot{}}
	for id, days := range map[int64]int64{1: 1, 2: 2, 3: 3, 4: 20} {
		m.snapshots[id] = &snapshot{SnapshotID: id, ParentSnapshotID: new(id - 1), TimestampMs: at(days)}
	}
	// On day 10 the table is rolled back to 1, and on day 15 forward to 3 again.
	log := fmt.Sprintf(`[{"snapshot-id":1,"timestamp-ms":%d},{"snapshot-id":2,"timestamp-ms":%d},`+
		`{"snapshot-id":3,"timestamp-ms":%d},{"snapshot-id":1,"timestamp-ms":%d},{"snapshot-id":3,"timestamp-ms":%d},`+
		`{"snapshot-id":4,"timestamp-ms":%d}]`, at(1), at(2), at(3), at(10), at(15), at(20))
	if err := json.Unmarshal([]byte(log), &m.SnapshotLog); err != nil {
		t.Fatal(err)
	}
	m.main, m.Refs = m.snapshots[4], map[string]reference{mainBranch: {SnapshotID: 4, Type: branchRef}}
	for days, want := range map[int64]string{2: "[]", 3: "[2]", 14: "[2]", 15: "[1 2]", 19: "[1 2]", 20: "[1 2 3]"} {
		end := m.ending(time.UnixMilli(at(days)), time.UnixMilli(at(21)))
		if got := fmt.Sprint(lists.Of(end.snapshots, idOf)); got != want {
			t.Errorf("before day %d: got %s, want %s", days, got, want)
		}
	}
}

func TestTagsAndBranchesEndByTheirAge(t *testing.T) {
	w := newWorld(t, "history.expire.max-ref-age-ms", fmt.Sprint((20 * day).Milliseconds()))
	ids := w.history(nil)
	w.other.Update(icetable.NewSetSnapshotRefUpdate("weekly", ids[1], icetable.TagRef, (7*day).Milliseconds(), 0, 0),
		icetable.NewSetSnapshotRefUpdate("yearly", ids[2], icetable.TagRef, (365*day).Milliseconds(), 0, 0))
	w.other.SetRef("trial", icetable.BranchRef, ids[3])
	w.equal("references", w.expire().References, []string(nil))
	w.keeps(ids, 1, 2, 3, 5)
	w.later(8 * day)
	planned, err := w.table.Expire(t.Context(), table.ExpireOptions{Before: w.table.now(), DryRun: true})
	w.must(err)
	w.keeps(ids, 1, 2, 3, 5)
	w.equal("the dry run", planned.References, []string{"weekly"})
	w.equal("the expiry", w.expire(), planned)
	w.later(400 * day)
	w.equal("references", w.expire().References, []string{"trial", "yearly"})
	w.keeps(ids, 5)
}

func TestAFeedKeepsSnapshotsFor30DaysAndThenContinues(t *testing.T) {
	w := newWorld(t)
	c := w.writing(table.Append)
	c.List = layout.ListVersion{Number: 1, ID: uuid.NewString()}
	w.mustCommit(c)
	w.history(nil)
	w.equal("expired snapshots", w.expire().Snapshots, 0)
	w.later(streamRetention)
	w.equal("expired snapshots", w.expire().Snapshots, 6)
	w.later(0)
	s := w.read(table.ReadOptions{Mode: table.Append})
	w.must(s.ListErr)
	next := w.writing(table.Append)
	next.List, next.ListBase = layout.ListVersion{Number: 2, ID: uuid.NewString()}, s.List
	w.mustCommit(next)
}

func TestEachUpdateRemovesOneSnapshot(t *testing.T) {
	w := newWorld(t)
	ids := w.history(nil)
	w.catalog.SetRelay(func(r *http.Request, run execute) answer {
		var commit struct {
			Updates []struct {
				IDs []int64 `json:"snapshot-ids"`
			}
		}
		_ = json.NewDecoder(r.Body).Decode(&commit) // other requests have no body
		for _, u := range commit.Updates {
			if len(u.IDs) > 1 {
				return icebergtest.Refusal(http.StatusBadRequest, "one id")
			}
		}
		return run()
	})
	w.expire()
	w.keeps(ids, 5)
}

// dyingFS fails all removals after some, as if the process had been killed.
type dyingFS struct {
	vfs.FS
	left atomic.Int64
}

func (d *dyingFS) Remove(name string) error {
	if d.left.Add(-1) < 0 {
		return errCrash
	}
	return d.FS.Remove(name)
}

func TestTheNextExpiryFinishesAnInterruptedOne(t *testing.T) {
	for _, removals := range []int64{0, 3, 6, 9, 15} {
		t.Run(fmt.Sprint(removals), func(t *testing.T) {
			w := newWorld(t)
			ids := w.history(nil)
			w.mustCommit(w.compaction())
			dying := &dyingFS{FS: vfs.OS}
			dying.left.Store(removals)
			w.table.store.FS = dying
			if _, err := w.table.Expire(t.Context(), table.ExpireOptions{Before: time.Now()}); !errors.Is(err, errCrash) {
				t.Fatalf("got %v, want the crash", err)
			}
			w.table = w.open(w.other.Name)
			w.equal("due", w.expire().Due, true)
			w.keeps(ids, -1)
			w.equal("a third expiry", w.expire(), table.Expiry{})
		})
	}
}

// An empty record is that of an expiry which was killed before its write, or which is about to write.
func TestAnEmptyRecordStaysForADay(t *testing.T) {
	w := newWorld(t)
	ids := w.history(nil)
	record := filepath.Join(w.other.Dir, storage.ControlDir, expiryPrefix+uuid.NewString())
	w.must(os.MkdirAll(filepath.Dir(record), 0o755))
	w.must(os.WriteFile(record, nil, 0o644))
	w.equal("expired snapshots", w.expire().Snapshots, 5)
	w.equal("a second expiry", w.expire(), table.Expiry{})
	w.must(os.Chtimes(record, time.Time{}, time.Now().Add(-expiryLifetime-time.Minute)))
	w.equal("an expiry after a day", w.expire(), table.Expiry{Due: true})
	_, err := os.Stat(record)
	w.equal("the record is removed", errors.Is(err, os.ErrNotExist), true)
	w.keeps(ids, 5)
}

func TestARecordRemovesNothingThatTheTableNeeds(t *testing.T) {
	w := newWorld(t)
	ids := w.history(nil)
	w.catalog.OnCommits(func(execute) answer { return icebergtest.Refusal(http.StatusForbidden, "no") })
	_, err := w.table.Expire(t.Context(), table.ExpireOptions{Before: time.Now()})
	w.fails(err, model.ReasonUser, "403")
	w.other.SetRef("audited", icetable.TagRef, ids[0])
	w.other.SetRef("main", icetable.BranchRef, ids[2])
	w.later(2 * expiryLifetime)
	w.expire()
	w.keeps(ids, 0, 2)
}

func TestAnExpiredSnapshotNamesTheOldestOne(t *testing.T) {
	w := newWorld(t)
	ids := w.history(nil)
	w.expire()
	for _, asOf := range []string{text(ids[0]), "2020-01-01"} {
		_, err := w.table.Read(t.Context(), table.ReadOptions{AsOf: asOf})
		w.fails(err, model.ReasonUser, "expired", text(ids[5]))
	}
}
