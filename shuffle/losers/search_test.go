package losers

import (
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/vfs"
)

var byID = Key{By: []string{"id"}}

func wantFailure(t *testing.T, err error, reason model.Reason, texts ...string) {
	t.Helper()
	var f *model.Failure
	if !errors.As(err, &f) || f.Reason != reason {
		t.Fatalf("got %v, want a failure of reason %s", err, reason)
	}
	for _, text := range texts {
		if !strings.Contains(err.Error(), text) {
			t.Errorf("%q lacks %q", err, text)
		}
	}
}

func TestStoredRowGroupsOutsideOfTheKeysAreNotRead(t *testing.T) {
	stored := writeRows(t, false, ids(0, 100), ids(100, 250), ids(250, 300))
	damage(stored, 1)
	o := Options{FS: vfs.OS}
	got, condition, err := search(t.Context(), o, byID, Newest, writeRows(t, false, ids(5, 6), ids(299, 301)), stored)
	if err != nil || got.Stored[0].Units[1].Rows != 150 || got.Counts != (model.RowChanges{Inserted: 1, Replaced: 2}) {
		t.Fatalf("got %+v, %v", got, err)
	}
	if want := `"id" in ('299', '300', '5')`; condition != want {
		t.Errorf("got %s, want %s", condition, want)
	}
	_, _, err = search(t.Context(), o, byID, Listed, writeRows(t, false, ids(120, 121)), stored)
	wantFailure(t, err, model.ReasonInput, stored.Chunks[0].Path)

	got, _, err = search(t.Context(), o, byID, Listed, Rows{}, stored)
	if err != nil || got.Stored[0].Units[1].Rows != 150 || got.Stored[0].Decides {
		t.Errorf("without keys: got %+v, %v", got, err)
	}
}

func TestOnlyExactBoundsProveThatAllRowsMatch(t *testing.T) {
	long := strings.Repeat("x", 300)
	for _, c := range []struct {
		where  string
		rows   []row
		unread bool
		lost   int64
	}{
		{"id < 100", ids(0, 100), true, 100},
		{"id >= 100", ids(0, 100), true, 0},
		{"day = 7", ids(0, 100), true, 100},
		{"id < 99", ids(0, 100), false, 0},
		{"id < 100", append(ids(0, 100), row{}), false, 0},
		{"score < 2", append(ids(0, 100), row{2: math.NaN()}), false, 0},
		{"name > 'a'", []row{{1: long}, {1: long + "y"}}, false, 0},
	} {
		r := writeRows(t, false, c.rows)
		day := arrow.Field{Name: "day", Type: arrow.PrimitiveTypes.Int64, Nullable: true}
		r.Conf = writeGroups(t, must(testSchema.AddField(4, day)), 0, false, nil).Conf
		r.Conf.Where, r.Chunks[0].RelPath = c.where, "day=7/rows.parquet"
		r.Proven = map[string]bool{r.Chunks[0].Path: true}
		damage(r, 0)
		got, err := Matches(t.Context(), Options{FS: vfs.OS}, r)
		if !c.unread {
			wantFailure(t, err, model.ReasonInput, r.Chunks[0].Path)
		} else if err != nil || got.Counts.Removed != c.lost || got.Stored[0].Units[0].Rows != 100 {
			t.Errorf("%s: got %+v, %v", c.where, got, err)
		}
	}
}

func TestAFooterAloneRemovesNoRows(t *testing.T) {
	r := writeRows(t, false, ids(0, 100))
	day := arrow.Field{Name: "day", Type: arrow.PrimitiveTypes.Int64, Nullable: true}
	r.Conf = writeGroups(t, must(testSchema.AddField(4, day)), 0, false, nil).Conf
	r.Chunks[0].RelPath = "day=7/rows.parquet"
	damage(r, 0)
	for _, r.Conf.Where = range []string{"id < 100", "tag is null", "day = 7 and id < 100"} {
		_, err := Matches(t.Context(), Options{FS: vfs.OS}, r)
		wantFailure(t, err, model.ReasonInput, r.Chunks[0].Path)
	}
	r.Conf.Where = "day = 7"
	if got, err := Matches(t.Context(), Options{FS: vfs.OS}, r); err != nil || got.Counts.Removed != 100 {
		t.Errorf("by its partition: got %+v, %v", got, err)
	}
}

func TestASkippedFileHasNoRows(t *testing.T) {
	r, bad := writeRows(t, false, ids(0, 10)), writeRows(t, false, ids(0, 100), ids(100, 200))
	damage(bad, 1)
	r.Conf.SkipBad, r.Chunks = true, append(r.Chunks, bad.Chunks...)
	got, _, err := search(t.Context(), Options{FS: vfs.OS, Threads: 2}, byID, Newest, r, Rows{})
	if err != nil || got.New[1].Units[0].Rows != 0 || got.Counts != (model.RowChanges{Inserted: 10}) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestTheFirstNullKeyIsRefusedWithItsRow(t *testing.T) {
	r := writeRows(t, false, ids(0, 100), append(ids(100, 102), row{1: ""}), []row{{}})
	key := Key{By: []string{"id", "name"}, EmptyIsNull: []string{"name"}}
	o := Options{FS: vfs.OS, Threads: 2, Area: areaIn(vfs.OS, t.TempDir(), true), localBytes: 1}
	for _, ctx := range []context.Context{t.Context(), inspect.With(t.Context(), newExecutors(vfs.OS, 0).run)} {
		for _, rule := range []Rule{Newest, Listed, StoredOnly} {
			_, _, err := search(ctx, o, key, rule, r, r)
			wantFailure(t, err, model.ReasonUser, r.Chunks[0].Path+": row 103: ", keyFlag(rule))
		}
	}
	got, _, err := search(t.Context(), o, key, Newest, writeRows(t, false, ids(0, 1)), r)
	if err != nil || got.Counts != (model.RowChanges{Replaced: 1}) {
		t.Errorf("stored rows without a key: got %+v, %v", got, err)
	}
}

func TestColumnsThatCannotBeComparedAreRefused(t *testing.T) {
	r := writeGroups(t, arrow.NewSchema([]arrow.Field{{Name: "id", Type: arrow.BinaryTypes.String},
		{Name: "list", Type: arrow.ListOf(arrow.PrimitiveTypes.Int64)}}, nil), 0, false, nil)
	o := Options{FS: vfs.OS}
	_, _, err := search(t.Context(), o, Key{By: []string{"list"}}, Listed, r, Rows{})
	wantFailure(t, err, model.ReasonUser, "--matching", `"list" is nested`)
	_, _, err = search(t.Context(), o, Key{By: []string{"id"}, NewestBy: []string{"list"}}, Newest, r, Rows{})
	wantFailure(t, err, model.ReasonUser, "--newest-by", `"list" is nested`)
	_, _, err = search(t.Context(), o, Key{By: []string{"absent"}}, Newest, r, Rows{})
	wantFailure(t, err, model.ReasonUser, "--unique-by", "absent")
	_, _, err = search(t.Context(), o, byID, Newest, writeRows(t, false, ids(0, 1)), r)
	wantFailure(t, err, model.ReasonUser, `"id"`, "--type")
}

func TestFaultsOfTheAreaAreReported(t *testing.T) {
	r := writeRows(t, false, ids(0, 5000))
	o := Options{FS: vfs.OS, MemoryBytes: 32 << 10}
	_, _, err := search(t.Context(), o, byID, Newest, r, Rows{})
	wantFailure(t, err, model.ReasonUser, "--memory-limit")

	space := must(scratch.Open(scratch.Config{FS: vfs.OS, Kind: "test",
		Dirs: []scratch.Dir{{Path: t.TempDir(), Limit: 1 << 10}}}))
	defer space.Close()
	o.Area = areaIn(space.FS(), space.Dirs()[0], false)
	many := writeRows(t, false, ids(0, 100_000))
	_, _, err = search(t.Context(), o, byID, Newest, many, Rows{})
	wantFailure(t, err, model.ReasonDiskFull, "--temp-dir")
	if space.Used() != 0 {
		t.Errorf("%d bytes are left", space.Used())
	}
	_, _, err = search(t.Context(), Options{FS: vfs.OS, MemoryBytes: o.MemoryBytes, Area: o.Area, ScratchBytes: 1},
		byID, Newest, many, Rows{})
	wantFailure(t, err, model.ReasonUser, "--unique-by", "--max-scratch")

	dir := t.TempDir()
	o.Area = areaIn(vfs.OS, dir, false)
	s := Begin(o, byID, Newest)
	defer s.Close()
	must(0, s.AddNew(t.Context(), r))
	file := filepath.Join(dir, must(os.ReadDir(dir))[0].Name())
	content := must(os.ReadFile(file))
	content[headerBytes+12]++
	must(0, os.WriteFile(file, content, 0o666))
	_, err = s.Resolve(t.Context())
	wantFailure(t, err, model.ReasonCorruption, filepath.Base(file))
}

func TestLosersAboveTheBudgetAreRefused(t *testing.T) {
	sc := arrow.NewSchema(testSchema.Fields()[:1], nil)
	r := writeGroups(t, sc, 1, true, func(_ int, b *array.RecordBuilder) {
		for i := range int64(60_000) {
			b.Field(0).(*array.Int64Builder).Append(i % 2)
		}
	})
	o := Options{FS: vfs.OS, MemoryBytes: 8 << 10, Area: areaIn(vfs.OS, t.TempDir(), false)}
	_, _, err := search(t.Context(), o, byID, Newest, r, Rows{})
	wantFailure(t, err, model.ReasonUser, "positions", "--memory-limit")
	r.Conf.Where = "id = 1"
	_, err = Matches(t.Context(), o, r)
	wantFailure(t, err, model.ReasonUser, "positions", "--memory-limit")

	o.LossBytes = 16 << 10
	if got, err := Matches(t.Context(), o, r); err != nil || got.Counts.Removed != 30_000 ||
		got.BitmapBytes() != len(must(got.Stored[0].Units[0].Lost.ToBytes())) {
		t.Errorf("a condition with more memory for the positions: %+v, %v", got, err)
	}
	r.Conf.Where = ""
	if _, _, err := search(t.Context(), o, byID, Newest, r, Rows{}); err != nil {
		t.Errorf("a key with more memory for the positions: %v", err)
	}
}

func TestATableStaysWithinItsMemory(t *testing.T) {
	h := hashing{}
	w := newScatter(nil, h, 1<<20)
	for i := range 10_000 {
		must(0, w.add(t.Context(), 0, firstRowOf(builds, 0)+rowID(i), hasRow,
			[]byte{byte(i % 250), byte(i / 250 % 20)}, nil))
	}
	j := judge{hashing: h, tableBytes: 8 << 10, report: func([]rowID) error { return nil }}
	got := must(j.decide(t.Context(), func(s side, visit visitor) error { return w.each(int(s), visit) }, share{}))
	if got.Built != 10_000 || got.Alone != 5000 || cap(j.table.entries)*entryBytes > 16<<10 {
		t.Errorf("got %+v with %d entries", got, cap(j.table.entries))
	}
}

// oneBucket returns the same bucket for all URLs.
type oneBucket struct{ bucket *storage.Bucket }

func (b oneBucket) Bucket(context.Context, storage.URL) (*storage.Bucket, error) {
	return b.bucket, nil
}

// noRows fails the test if the coordinator opens a file with rows.
type noRows struct {
	vfs.FS
	t *testing.T
}

func (f noRows) Open(name string) (vfs.File, error) {
	f.t.Errorf("the coordinator has opened %s", name)
	return f.FS.Open(name)
}

func TestExecutorsSearchInABucket(t *testing.T) {
	bucket := must(storage.New(storage.S3, "lake", &memstore.Store{}, storage.Default(), nil))
	fsys := readfs.New(t.Context(), vfs.OS, oneBucket{bucket})
	e := newExecutors(fsys, 0)
	o := Options{FS: noRows{vfs.OS, t}, MemoryBytes: 256 << 10, localBytes: 1, inlineBytes: 1,
		Area: areaIn(fsys, "s3://lake/_sluice-rows-1.tmp", true)}
	got, _, err := search(inspect.With(t.Context(), e.run), o, byID, Newest, writeRows(t, false, ids(0, 9000)),
		writeRows(t, false, ids(8000, 12_000)))
	if err != nil || got.Counts != (model.RowChanges{Inserted: 8000, Replaced: 1000}) {
		t.Fatalf("got %+v, %v", got, err)
	}
	if answered := e.answered[scanTask.Name].Load() + e.answered[resolveTask.Name].Load(); answered < 4 ||
		answered != e.asked.Load() {
		t.Errorf("%d of %d inspections have an answer", answered, e.asked.Load())
	}
}

func TestASmallSearchNeedsNeitherExecutorsNorAnArea(t *testing.T) {
	e := newExecutors(vfs.OS, 0)
	o := Options{FS: vfs.OS, Area: func(context.Context) (Place, error) {
		t.Error("the area was created")
		return Place{}, nil
	}}
	r := writeRows(t, false, ids(0, 1000))
	if _, _, err := search(inspect.With(t.Context(), e.run), o, byID, Newest, r, r); err != nil || e.asked.Load() > 0 {
		t.Errorf("%d inspections, %v", e.asked.Load(), err)
	}
}
