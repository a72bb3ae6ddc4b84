package delta

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
	"github.com/sluice-engine/sluice/storage/stores"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// feed is a table in a bucket whose clock a test moves.
type feed struct {
	*fixture
	bucket *memstore.Store
	time   time.Time
	files  int
}

func newFeed(t *testing.T, properties string, bucket *memstore.Store) *feed {
	f := &feed{bucket: bucket, time: testTime}
	bucket.Now = func() time.Time { return f.time }
	set := stores.New(stores.Options{Config: storage.Default(), Backend: bucket})
	t.Cleanup(func() { f.must(set.Close()) })
	f.fixture = fixtureIn(t, "s3://lake/t", &table.Store{FS: vfs.OS, Buckets: set}, plainProtocol,
		plainMetadata(properties))
	f.reopen()
	return f
}

// reopen makes the table that of a new process.
func (f *feed) reopen() {
	f.Table = Open(f.root, f.store, Options{AssumeSafeWriters: true, Now: f.bucket.Now})
}

// replacing returns a change that replaces all rows by a new file.
func (f *feed) replacing(mode table.Mode) *table.Change {
	f.reopen()
	f.files++
	c := f.change(mode)
	c.Added[0].Location = join(f.root, fmt.Sprint("f", f.files))
	f.write(fmt.Sprint("f", f.files), "abc")
	return c
}

// days commits once a day.
func (f *feed) days(n int, mode table.Mode) {
	for range n {
		f.time = f.time.Add(day)
		f.apply(f.replacing(mode))
	}
}

func (f *feed) expire(o table.ExpireOptions, days int) table.Expiry {
	f.t.Helper()
	f.reopen()
	o.Before = f.time.Add(-time.Duration(days) * day)
	e, err := f.Expire(f.t.Context(), o)
	f.must(err)
	return e
}

func (f *feed) expectOldest(want int64) {
	f.t.Helper()
	l, err := f.list(f.t.Context())
	f.must(err)
	if got := l.commits[0].version; got != want || (want > 0 && l.checkpoints[0].version != want) {
		f.t.Fatalf("expected a log from version %d on, got one from %d on", want, got)
	}
}

func (f *feed) expectDataFiles(want int) {
	f.t.Helper()
	files, err := f.store.List(f.t.Context(), f.root, "f")
	f.must(err)
	if len(files) != want {
		f.t.Fatalf("expected %d data files, got %d", want, len(files))
	}
}

var cleaning = table.ExpireOptions{CleanLog: true}

func TestTheLogIsCleanedBeyondTheLongestRetention(t *testing.T) {
	testpart.Only(t, "guards")
	for _, c := range []struct {
		properties    string
		o             table.ExpireOptions
		days          int
		oldest, files int
	}{
		{"", table.ExpireOptions{}, 0, 0, 9},
		{"", table.ExpireOptions{CleanLog: true, DryRun: true}, 0, 0, 75},
		{"", cleaning, 0, 40, 9},
		{"", cleaning, 50, 20, 52},
		{`"delta.logRetentionDuration":"interval 2 days"`, cleaning, 0, 60, 9},
		{`"delta.deletedFileRetentionDuration":"interval 60 days"`, cleaning, 0, 10, 62},
		{`"delta.enableExpiredLogCleanup":"false"`, cleaning, 0, 0, 9},
	} {
		t.Run(fmt.Sprint(c.properties, c.o.CleanLog, c.days), func(t *testing.T) {
			f := newFeed(t, c.properties, &memstore.Store{})
			f.days(75, table.Overwrite)
			f.expire(c.o, c.days)
			f.expectOldest(int64(c.oldest))
			f.expectDataFiles(c.files)
			f.expectFiles("", "f75")
			if e := f.expire(c.o, c.days); e.Due != c.o.DryRun {
				t.Errorf("expected that a second expiry has nothing to do, got %+v", e)
			}
		})
	}
}

func TestRequestsDoNotGrowWithTheLog(t *testing.T) {
	testpart.Only(t, "keep")
	for _, bucket := range []*memstore.Store{{PageSize: 100}, {Directories: true}} {
		f := newFeed(t, "", bucket)
		var requests []int
		for _, days := range []int{40, 1190} {
			f.days(days, table.Overwrite)
			f.expire(table.ExpireOptions{}, 7)
			before := bucket.Requests()
			for range 10 {
				f.days(1, table.Overwrite)
				f.expire(table.ExpireOptions{}, 7)
			}
			requests = append(requests, bucket.Requests()-before)
		}
		if requests[1] > requests[0]*11/10 {
			t.Errorf("expected as many requests after 1,240 versions as after 40, got %v", requests)
		}
		f.expectDataFiles(9)
		if note := f.read(table.ReadOptions{Mode: table.Compact}).LogNote; !strings.Contains(note, "--clean-log") {
			t.Errorf("expected a note about --clean-log, got %q", note)
		}
	}
}

func TestAnUnusableHintMeansAFullListing(t *testing.T) {
	for _, bucket := range []*memstore.Store{{}, {Directories: true}} {
		f := newFeed(t, "", bucket)
		f.days(25, table.Overwrite)
		for _, hint := range []string{"", "{", `{"version":10}`, `{"version":23}`, `{"version":9000}`, `{"version":-4}`} {
			f.write(logDir+"/"+lastCheckpoint, hint)
			f.reopen()
			f.expectFiles("", "f25")
			f.expectFiles("3", "f3")
		}
	}
}

func TestACommitOutlastsItsFiles(t *testing.T) {
	f := newFeed(t, "", &memstore.Store{})
	f.days(50, table.Overwrite)
	f.bucket.Faults = func(r memstore.Request) (fault memstore.Fault) {
		if r.Op == storage.OpDeleteMany || r.Op == storage.OpDelete {
			fault.Before = &storage.Error{Kind: storage.Denied, Status: 403}
			f.bucket.Faults = nil
		}
		return fault
	}
	if e := f.expire(cleaning, 7); !strings.Contains(fmt.Sprint(e.Notes), "forbids") {
		t.Errorf("expected a note about the store, got %q", e.Notes)
	}
	f.expectOldest(0)
	f.expire(cleaning, 7)
	f.expectOldest(10)
	f.expectDataFiles(9)
}

func TestAWrongCheckpointKeepsTheLog(t *testing.T) {
	f := newFeed(t, "", &memstore.Store{})
	f.days(45, table.Append)
	for _, damage := range []func(){
		func() { f.write(logDir+"/"+versionName(10, checkpointEnding), "PAR1") },
		func() {
			f.writeParquet(versionName(10, checkpointEnding), plainProtocol, plainMetadata(""), addOf("f1"))
		},
	} {
		damage()
		if e := f.expire(cleaning, 7); !strings.Contains(fmt.Sprint(e.Notes), "checkpoint of version 10") {
			t.Errorf("expected a note about the checkpoint, got %q", e.Notes)
		}
		f.expectOldest(0)
	}
}

func TestAnUnfinishedJobKeepsItsVersions(t *testing.T) {
	f := newFeed(t, "", &memstore.Store{})
	f.days(65, table.Append)
	o := cleaning
	o.InUse = func(context.Context) ([]string, error) { return []string{"64", "17"}, nil }
	if e := f.expire(o, 7); !strings.Contains(fmt.Sprint(e.Notes), "sluice gc") {
		t.Errorf("expected a note about the job, got %q", e.Notes)
	}
	f.expectOldest(10)
}

func TestAJobThatSleptAcrossACleaningDoesNotCommit(t *testing.T) {
	f := newFeed(t, "", &memstore.Store{})
	f.days(3, table.Append)
	c := f.replacing(table.Append)
	sleeper := f.Table
	_, err := sleeper.Commit(t.Context(), c, &tries{before: func() {
		f.days(50, table.Append)
		f.expire(cleaning, 7)
	}})
	if !errors.Is(err, table.ErrConflict) {
		t.Errorf("expected a conflict, got %v", err)
	}
	f.expectOldest(20)
}

func TestKeysAndReadListsSurviveTheCleaningOfARestore(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	f := newFeed(t, "", &memstore.Store{})
	for i, key := range []string{"kept", "undone"} {
		c := f.replacing(table.Append)
		c.Key, c.ListBase = key, f.read(table.ReadOptions{}).List
		c.List = layout.ListVersion{Number: int64(i + 1), ID: uuid.NewString()}
		f.apply(c)
	}
	f.commit(`{"commitInfo":{"operation":"RESTORE"}}`, removeOf("f2"))
	for range 2 {
		f.days(45, table.Append)
		f.expire(cleaning, 7)
		if !f.read(table.ReadOptions{Key: "kept"}).HasKey {
			t.Errorf("expected the key from before the restored version")
		}
		_, err := f.Read(t.Context(), table.ReadOptions{Key: "undone"})
		expectRefusal(t, err, "version 3 has restored")
		expectRefusal(t, f.read(table.ReadOptions{}).ListErr, "version 3 has restored")
	}
	f.expectOldest(60)
}

func TestAFileStaysForItsLaterRemove(t *testing.T) {
	f := newFeed(t, "", &memstore.Store{})
	f.days(1, table.Append)
	at := func() string { return fmt.Sprintf(`"deletionTimestamp":%d`, f.time.UnixMilli()) }
	info := func() string { return fmt.Sprintf(`{"commitInfo":{"timestamp":%d}}`, f.time.UnixMilli()) }
	f.commit(info(), removeOf("f1", at()), addOf("f1", vectorOf(1)))
	f.days(20, table.Append)
	f.commit(info(), removeOf("f1", at(), vectorOf(1)))
	f.days(20, table.Append) // their checkpoints lack both tombstones
	f.expire(table.ExpireOptions{}, 30)
	f.expectDataFiles(41)
	f.expire(table.ExpireOptions{}, 10)
	f.expectDataFiles(40)
}

func TestChangeFilesAndSidecarsExpire(t *testing.T) {
	f := newFeed(t, "", &memstore.Store{})
	change := func(name string) {
		f.write("_change_data/"+name, "abc")
		f.commit(fmt.Sprintf(`{"commitInfo":{"timestamp":%d}}`, f.time.UnixMilli()), `{"cdc":{"path":"_change_data/`+name+`"}}`)
	}
	change("old")
	f.writeParquet(sidecarDir+"/unused.parquet", addOf("x"))
	f.writeParquet(sidecarDir+"/used.parquet", removeOf("y", daysAgo(1)))
	f.days(45, table.Append)
	f.write(logDir+"/"+versionName(46, ".checkpoint.80a083e8-7026-4e79-81be-64bd76c43a11.json"),
		strings.Join([]string{plainProtocol, plainMetadata(""), `{"sidecar":{"path":"used.parquet"}}`}, "\n"))
	f.writeParquet(sidecarDir+"/young.parquet", addOf("z"))
	change("new")
	f.expire(cleaning, 7)
	for dir, want := range map[string]string{"_change_data": "[new]", logDir + "/" + sidecarDir: "[used.parquet young.parquet]"} {
		files, err := f.store.List(t.Context(), join(f.root, dir), "")
		if got := fmt.Sprint(lists.Of(files, func(e table.Entry) string { return e.Name })); got != want || err != nil {
			t.Errorf("expected %s in %s, got %s and %v", want, dir, got, err)
		}
	}
}

func TestAnExpiredVersionNamesTheOldestOne(t *testing.T) {
	f := newFeed(t, "", &memstore.Store{})
	f.days(55, table.Overwrite)
	f.expire(cleaning, 7)
	for asOf, oldest := range map[string]string{"5": " 20", "2020-01-01": " 20", "30": " 47", "46": " 47"} {
		_, err := f.Read(t.Context(), table.ReadOptions{AsOf: asOf})
		expectRefusal(t, err, "expired", "is left", " is"+oldest)
	}
	f.expectFiles("47", "f47")
}

func TestAnAgeAtWhichOthersCleanTheLogFirstGetsAWarning(t *testing.T) {
	f := newFixture(t, plainProtocol, plainMetadata(""))
	for age, want := range map[time.Duration]bool{7 * day: false, 28 * day: false, 30 * day: true, 90 * day: true} {
		e, err := f.Expire(t.Context(), table.ExpireOptions{Before: testTime.Add(-age)})
		f.must(err)
		if strings.Contains(fmt.Sprint(e.Notes), "warning: other writers") != want {
			t.Errorf("%v: expected a note to be %v, got %q", age, want, e.Notes)
		}
	}
}

func TestACheckpointMustHaveAllActionsOfItsCommits(t *testing.T) {
	const (
		transaction = `{"txn":{"appId":"stream","version":7,"lastUpdated":1}}`
		domain      = `{"domainMetadata":{"domain":"app","configuration":"{}","removed":false}}`
		retention   = `"delta.setTransactionRetentionDuration":"interval 1 days"`
	)
	for _, c := range []struct{ properties, committed, stored, want string }{
		{"", transaction, transaction, ""},
		{"", domain, domain, ""},
		{retention, transaction, addOf("f"), ""},
		{"", transaction, addOf("f"), "the transaction of stream"},
		{retention, transaction, strings.Replace(transaction, "7", "6", 1), "the transaction of stream"},
		{"", domain, addOf("f"), "the domain app"},
		{"", plainMetadata(`"delta.appendOnly":"true"`), addOf("f"), "the metadata"},
		{"", strings.Replace(plainProtocol, "2", "3", 1), addOf("f"), "the protocol"},
	} {
		f := newFeed(t, c.properties, &memstore.Store{})
		actions := slices.Compact([]string{plainProtocol, plainMetadata(c.properties), addOf("f"), c.stored})
		f.commit(addOf("f"), c.committed)
		f.commit(addOf("g"))
		f.writeParquet(versionName(1, checkpointEnding), actions...)
		f.writeParquet(versionName(2, checkpointEnding), append(actions, addOf("g"))...) // it inherits the fault
		f.time = f.time.Add(40 * day)
		e := f.expire(cleaning, 7)
		if (e.Snapshots == 2) != (c.want == "") || !strings.Contains(fmt.Sprint(e.Notes), c.want) {
			t.Errorf("%s as %s: expected the difference %q, got %+v", c.committed, c.stored, c.want, e)
		}
	}
}

func TestALogThatNoCheckpointEndsGetsANote(t *testing.T) {
	for commits, want := range map[int]bool{3: true, 10: false, 12: true} {
		f := newFeed(t, "", &memstore.Store{})
		f.days(commits, table.Overwrite)
		f.time = f.time.Add(100 * day)
		notes := f.expire(cleaning, 0).Notes
		if slices.ContainsFunc(notes, func(n model.Note) bool { return n.Code == model.CodeRowsRemain }) != want {
			t.Errorf("after %d commits the notes are %v; want one about the statistics: %v", commits, notes, want)
		}
	}
}

func TestAProtectedLogIsWrittenAndNotCleaned(t *testing.T) {
	testpart.Only(t, "gate")
	f := newFeed(t, `"delta.logRetentionDuration":"interval 2 days"`, &memstore.Store{})
	f.days(12, table.Overwrite)
	f.commit(protocolWith("", `"checkpointProtection"`), plainMetadata(
		`"delta.logRetentionDuration":"interval 2 days","delta.requireCheckpointProtectionBeforeVersion":"13"`))
	f.days(32, table.Overwrite)
	e := f.expire(cleaning, 0)
	f.expectOldest(0)
	f.expectDataFiles(9)
	f.expectFiles("", "f44")
	if !strings.Contains(fmt.Sprint(e.Notes), "checkpointProtection") {
		t.Errorf("expected a note that names the feature, got %v", e.Notes)
	}

	for version := range int64(20) { // as Spark does, all at once
		f.must(f.store.Remove(t.Context(), f.inLog(versionName(version, commitEnding)),
			f.inLog(versionName(version, checkpointEnding))))
	}
	f.expire(cleaning, 0)
	f.expectOldest(30)
}
