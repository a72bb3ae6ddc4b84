package keep_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/keep"
	"github.com/sluice-engine/sluice/node/nodetest"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

// localLake is a lake whose tables are on the disk, where another writer can change them.
func localLake(t *testing.T) *lake {
	t.Parallel()
	l := newLake(t, 0)
	l.start, l.catalog.Now = time.Now(), nil
	l.catalog.Warehouse = "file://" + t.TempDir()
	return l
}

// create creates a table with three partitions, and appends to each of them some times.
func (l *lake) create(name string, appends int, properties ...string) *icebergtest.Table {
	set := map[string]string{}
	for pair := range slices.Chunk(properties, 2) {
		set[pair[0]] = pair[1]
	}
	w := l.catalog.Create(l.T, name, set)
	w.PartitionBy(icebergtest.By("part", icebergtest.Part, "identity"))
	for i := range appends {
		w.Append(icebergtest.Rows(3*i, 3*i+3, "new"))
	}
	return w
}

// states runs a round, and returns the state of each table without its namespace.
func (l *lake) states(k *keep.Keeper) (*keep.Round, string) {
	l.Helper()
	r, err := k.Round(l.ctx)
	l.must(err)
	all := lists.Of(r.Tables, func(t keep.Table) string {
		return t.Name[strings.LastIndexAny(t.Name, "./")+1:] + "=" + string(t.State)
	})
	slices.Sort(all)
	return r, strings.Join(all, " ")
}

func (l *lake) expect(k *keep.Keeper, want string) *keep.Round {
	l.Helper()
	r, got := l.states(k)
	if got != want {
		l.Fatalf("got %s, want %s\n%+v", got, want, r.Tables)
	}
	return r
}

// immediate are the options for which all partitions are quiet.
func immediate(targets ...string) keep.Options {
	return keep.Options{Targets: targets, Job: model.JobSpec{CompactAfter: "0s"}}
}

func TestPatternsSelectTables(t *testing.T) {
	l := localLake(t)
	l.catalog.PageSize, l.catalog.Views = 2, []string{"sales.view"}
	for _, name := range []string{"sales.a", "sales.b", "sales.tmp_1", "sales.eu.c", "sales.eu.de.d", "salesforce.e", "hr.f"} {
		l.create(name, 0)
	}
	l.create("sales.out", 0, keep.OptOutProperty, "FALSE")
	for targets, want := range map[string]string{
		"table:sales.*":               "a b c d",
		"table:*":                     "a b c d e f",
		"table:sales*":                "a b c d e",
		"table:sales.eu.? table:hr.f": "c f",
		"table:*.a table:sales.a":     "a",
	} {
		o := immediate(strings.Fields(targets)...)
		o.Exclude = []string{"table:*.tmp_*"}
		l.expect(l.keeper(o, 0), strings.ReplaceAll(want, " ", "=good ")+"=good")
	}
}

func TestAMistakeEndsTheFirstRoundBeforeAnyJob(t *testing.T) {
	l := localLake(t)
	w := l.create("db.events", 2)
	refuses := func(target, word string) {
		t.Helper()
		_, err := l.keeper(immediate("table:db.events", target), time.Minute).Round(l.ctx)
		if err == nil || model.AsFailure(err, model.ReasonIO).Reason != model.ReasonUser ||
			!strings.Contains(err.Error(), word) {
			t.Errorf("%s: got %v, want a refusal with %q", target, err, word)
		}
	}
	refuses("table:bd.*", "matches no table")
	refuses("table:db.evens", "does not exist")
	refuses(t.TempDir()+"/missing", "does not exist")
	files, _ := w.Entries()
	refuses(icebergtest.Local(files[0].DataFile().FilePath()), "is a file")
	refuses("s3://lake/missing", "does not exist")
	l.catalog.SetRelay(func(*http.Request, func() icebergtest.Answer) icebergtest.Answer {
		return icebergtest.Refusal(http.StatusUnauthorized, "who are you")
	})
	refuses("table:db.events", "not authenticated")
	if data, _ := w.Entries(); len(data) != 6 {
		t.Errorf("got %d files, want no change", len(data))
	}
}

func TestOneTableNeverStopsTheOthers(t *testing.T) {
	l := localLake(t)
	l.create("db.good", 2)
	refused := l.create("db.refused", 2, "encryption.key-id", "k")
	damaged, _ := l.create("db.damaged", 2).Entries()
	l.must(os.Truncate(icebergtest.Local(damaged[0].DataFile().FilePath()), 10))
	l.create("db.failing", 2)
	var failing atomic.Bool
	failing.Store(true)
	k := l.keeper(immediate("table:db.*"), time.Minute)
	l.beforeJob = func(spec model.JobSpec) error {
		if failing.Load() && spec.Out == "table:db.failing" {
			return errors.New("the disk is full")
		}
		return nil
	}
	news := func(r *keep.Round) (names []string) {
		for _, t := range r.Tables {
			if t.State.IsFault() && !t.Repeated {
				names = append(names, strings.TrimPrefix(t.Name, "table:db."))
			}
		}
		slices.Sort(names)
		return names
	}
	l.pass(time.Minute)
	r := l.expect(k, "damaged=damaged failing=failed good=done refused=refused")
	if len(news(r)) != 3 || r.Err() == nil || r.Work.FilesSaved != 5 {
		t.Errorf("got %+v, want three new faults, and five merged partitions", r)
	}
	var tries []int
	for minute := 1; minute <= 14; minute++ {
		l.pass(time.Minute)
		if names := news(l.expect(k, "damaged=damaged failing=failed good=good refused=refused")); len(names) > 1 {
			t.Errorf("minute %d: got news about %v", minute, names)
		} else if len(names) == 1 {
			tries = append(tries, minute)
		}
	}
	if !slices.Equal(tries, []int{2, 6, 14}) {
		t.Errorf("got tries in the minutes %v, want a pause that doubles", tries)
	}
	failing.Store(false)
	l.catalog.Drop(refused.Name)
	l.pass(time.Hour)
	l.expect(k, "damaged=damaged failing=done good=good")
}

func TestLimitsLetNoTableWaitForEver(t *testing.T) {
	for name, limit := range map[string]keep.Options{"bytes": {MaxBytes: 1}, "time": {MaxTime: time.Nanosecond}} {
		t.Run(name, func(t *testing.T) {
			l := newLake(t, 10)
			for _, name := range []string{"delta-b", "plain-c", "delta-a"} {
				l.deliver("s3://lake/"+name, 1)
				l.deliver("s3://lake/"+name, 1)
				l.pass(day)
			}
			limit.Targets = []string{"s3://lake/delta-a", "s3://lake/delta-b", "s3://lake/plain-c"}
			for _, want := range []string{"delta-a=due delta-b=done plain-c=due", "delta-a=due delta-b=good plain-c=done",
				"delta-a=done delta-b=good plain-c=good"} {
				k := l.keeper(limit, 0) // as in a CronJob
				l.beforeJob = func(model.JobSpec) error {
					l.pass(time.Second)
					return nil
				}
				if r := l.expect(k, want); strings.Contains(want, "due") != (r.LongestWait > 3600) {
					t.Errorf("%s: got a longest wait of %v s", want, r.LongestWait)
				}
			}
		})
	}
}

func TestALimitOfBytesDividesATable(t *testing.T) {
	l := localLake(t)
	w := l.create("db.events", 2)
	l.pass(time.Minute)
	o := immediate("table:db.events")
	o.MaxBytes = 1
	for i, want := range []string{"due", "due", "done"} {
		l.expect(l.keeper(o, 0), "events="+want)
		if data, _ := w.Entries(); len(data) != 5-i {
			t.Fatalf("got %d files after round %d, want one fewer in each", len(data), i+1)
		}
	}
}

func TestADryRunOnlyReads(t *testing.T) {
	l := newLake(t, 30)
	for i, out := range slices.Sorted(maps.Values(outputs)) {
		for range 2 + i {
			l.deliver(out, 1)
		}
	}
	l.pass(10 * day)
	l.bucket.Faults = func(r memstore.Request) memstore.Fault {
		if r.Op != storage.OpGet && r.Op != storage.OpHead && r.Op != storage.OpList {
			t.Errorf("got %s of %s, want only reads", r.Op, r.Key)
		}
		return memstore.Fault{}
	}
	o := keep.Options{Targets: slices.Collect(maps.Values(outputs)), DryRun: true, Job: model.JobSpec{ExpireSnapshots: "7d"}}
	r := l.expect(l.keeper(o, 0), "delta=due events=due plain=due")
	got := fmt.Sprint(lists.Of(r.Tables, func(t keep.Table) []any {
		return []any{t.Format, t.Files, t.SmallFiles, t.Snapshots, t.Work.FilesSaved, t.Work.SnapshotsExpired}
	}))
	if want := "[[iceberg 4 4 4 3 3] [directory 3 3 0 2 0] [delta 2 2 2 1 0]]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestALaterRoundTakesOneRequestForEachTable(t *testing.T) { checkUnchangedTables(t, 20) }

func checkUnchangedTables(t *testing.T, n int) {
	l := localLake(t)
	l.catalog.PageSize = 300
	for i := range n {
		w := l.catalog.Create(t, fmt.Sprintf("db%d.t%d", i%4, i), nil)
		w.Append(icebergtest.Rows(0, 1, "new"))
	}
	var loads, others atomic.Int64
	l.catalog.SetRelay(func(r *http.Request, execute func() icebergtest.Answer) icebergtest.Answer {
		if strings.Contains(r.URL.Path, "/tables/") {
			loads.Add(1)
		} else if !strings.HasSuffix(r.URL.Path, "/tables") && !strings.HasSuffix(r.URL.Path, "/namespaces") {
			others.Add(1)
		}
		return execute()
	})
	k := l.keeper(keep.Options{Targets: []string{"table:*"}, Job: model.JobSpec{ExpireSnapshots: "7d"}}, time.Minute)
	l.round(k)
	l.must(os.RemoveAll(icebergtest.Local(l.catalog.Warehouse))) // any read of the store would be a fault
	loads.Store(0)
	others.Store(0)
	l.pass(12 * time.Hour)
	if r := l.round(k); len(r.Tables) != n || loads.Load() != int64(n) || others.Load() > 1 {
		t.Errorf("got %d loads and %d other requests for %d tables, want one for each",
			loads.Load(), others.Load(), len(r.Tables))
	}
}

func TestAnUnchangedTableBecomesDueWithTime(t *testing.T) {
	testpart.Only(t, "guards")
	for _, format := range []string{"iceberg", "delta"} {
		l := newLake(t, 60)
		k := l.keeper(keep.Options{Targets: []string{outputs[format]}, Job: model.JobSpec{ExpireSnapshots: "7d"}}, time.Hour)
		l.deliver(outputs[format], 1)
		l.deliver(outputs[format], 1)
		var hours []int
		for hour := range 33 * 24 {
			if r := l.round(k); r.Work.FilesSaved > 0 || r.Work.ExpiredFiles > 1 { // one file is a manifest list
				hours = append(hours, hour)
			}
			l.pass(time.Hour)
		}
		// The read list keeps the snapshot of its last files for 30 days.
		first := map[string]int{"iceberg": 30 * 24, "delta": 7*24 + 1}[format]
		if len(hours) != 2 || hours[0] != 1 || hours[1] < first || hours[1] > first+7 {
			t.Errorf("%s: got work in the hours %v, want it in 1, and soon after %d", format, hours, first)
		}
	}
}

func TestRightSizedFilesWaitSixHoursForTheirDeletes(t *testing.T) {
	l := localLake(t)
	w := l.catalog.Create(t, "db.events", nil)
	w.Append(icebergtest.Rows(0, 7000, "new"))
	data, _ := w.Entries()
	w.SetProperty("write.target-file-size-bytes", fmt.Sprint(data[0].DataFile().FileSizeBytes()))
	for id := range 10 {
		w.DeleteEqual(icebergtest.ID, id)
	}
	k := l.keeper(keep.Options{Targets: []string{"table:db.events"}}, time.Hour)
	l.pass(5 * time.Hour)
	l.expect(k, "events=good")
	l.pass(2 * time.Hour)
	l.expect(k, "events=done")
	if _, deletes := w.Entries(); len(deletes) > 0 {
		t.Errorf("got %d delete files, want none", len(deletes))
	}
}

func TestAStreamOfDeletesCostsOnlyItsPartition(t *testing.T) {
	l := localLake(t)
	w := l.create("db.events", 5)
	var id atomic.Int64
	l.catalog.SetRelay(func(r *http.Request, execute func() icebergtest.Answer) icebergtest.Answer {
		if icebergtest.IsCommit(r) && id.Load() == 0 {
			w.Delete(int(id.Add(3)))
		}
		return execute()
	})
	k := l.keeper(immediate("table:db.events"), 0)
	l.beforeJob = func(model.JobSpec) error {
		id.Store(0)
		return nil
	}
	l.pass(time.Minute)
	l.expect(k, "events=due")
	if data, _ := w.Entries(); len(data) != 7 {
		t.Errorf("got %d files, want the five of the partition with deletes, and one in each other", len(data))
	}
	w.CheckFiles()
}

func TestNamesThatMayBeBucketsAreBuckets(t *testing.T) {
	for option, want := range map[model.FileBuckets]int64{"": 2, model.FileBucketsIgnore: 3} {
		l := newLake(t, 1)
		l.withStore(func(s *table.Store) (err error) {
			for _, name := range []string{"000000_0", "000000_0_copy_1", "000001_0", "000001_0_copy_1"} {
				err = errors.Join(err, s.Create(l.ctx, "s3://lake/hive/"+name, nodetest.SmallFile(t, "parquet")))
			}
			return err
		})
		o := immediate("s3://lake/hive")
		o.Job.FileBuckets = option
		if got := l.round(l.keeper(o, 0)).Work.FilesSaved; got != want {
			t.Errorf("--file-buckets %q: got %d files fewer, want %d", option, got, want)
		}
	}
}

func TestAppendsAndRoundsTouchNoOldFile(t *testing.T) {
	for _, format := range []string{"iceberg", "delta"} {
		t.Run(format, func(t *testing.T) {
			t.Parallel()
			l, out := newLake(t, 30), outputs[format]
			for range 12 {
				l.deliver(out, 1)
				l.pass(day)
			}
			today := "day=" + l.now().Format(time.DateOnly)
			l.deliver(out, 1) // a new partition asks the oldest and the newest one for their encryption key
			var pages atomic.Int32
			l.bucket.Faults = func(r memstore.Request) memstore.Fault {
				// An append asks for one page of these directories, to find the encryption key of its own.
				listsData := r.Op == storage.OpList && strings.HasSuffix(r.Key, "/data/") && pages.Add(1) > 1
				if listsData || (strings.Contains(r.Key, "day=") && !strings.Contains(r.Key, today)) {
					t.Errorf("got %s of %s, want none", r.Op, r.Key)
				}
				return memstore.Fault{}
			}
			l.deliver(out, 1)
			l.pass(2 * time.Hour)
			k := l.keeper(keep.Options{Targets: []string{out}, Job: model.JobSpec{ExpireSnapshots: "7d"}}, 0)
			if r := l.round(k); r.Work.FilesSaved != 1 {
				t.Errorf("got %+v, want one file saved", r.Work)
			}
		})
	}
}

func TestRoundsStayCheapWhereRemovalsAreForbidden(t *testing.T) {
	l, out := newLake(t, 30), outputs["delta"]
	var requests []int
	for range 6 {
		l.bucket.Faults = nil
		l.deliver(out, 1)
		l.deliver(out, 1)
		l.pass(2 * day)
		l.bucket.Faults = func(r memstore.Request) memstore.Fault {
			if r.Op == storage.OpDelete || r.Op == storage.OpDeleteMany {
				return memstore.Fault{Before: &storage.Error{Kind: storage.Denied, Status: 403, Err: errors.New("no right")}}
			}
			return memstore.Fault{}
		}
		l.expect(l.keeper(keep.Options{Targets: []string{out}}, 0), "delta=done")
		before := l.requests()
		r := l.expect(l.keeper(keep.Options{Targets: []string{out}}, 0), "delta=good")
		requests = append(requests, l.requests()-before)
		if notes := r.Tables[0].Notes; len(notes) != 1 || strings.Contains(notes[0], "died") {
			t.Fatalf("got the notes %q, want one about the right", notes)
		}
	}
	if slices.Max(requests) > requests[0]+30 { // the commits after the last checkpoint are read twice
		t.Errorf("idle rounds take %v requests, want no growth", requests)
	}
}

func TestATableWithTwoNamesIsNotExpired(t *testing.T) {
	l := localLake(t)
	w := l.create("db.events", 2, "sluice.keep", "false")
	metadata, err := json.Marshal(w.Metadata())
	l.must(errors.Join(err, l.catalog.Register("db.copy", metadata)))
	w.SetProperty("sluice.keep", "true")
	l.pass(time.Minute)
	o := immediate("table:db.*")
	o.Job.ExpireSnapshots = "1s"
	r := l.expect(l.keeper(o, 0), "events=done")
	if !strings.Contains(fmt.Sprint(r.Tables[0].Notes), "same UUID") || len(w.Metadata().Snapshots()) != 3 {
		t.Errorf("got %+v, want a compaction without an expiry", r.Tables[0])
	}
}
