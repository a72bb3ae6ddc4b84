package iceberg

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
	"testing"

	ice "github.com/apache/iceberg-go"
	icetable "github.com/apache/iceberg-go/table"
	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

func TestOverwritesConflictWithChangedRows(t *testing.T) {
	for _, c := range []struct {
		name      string
		mode      table.Mode
		act       func(w *world)
		remaining int // data files; 0 for a conflict
	}{
		{"all", table.Overwrite, func(*world) {}, 1},
		{"all, compaction", table.Overwrite, func(w *world) { w.mustCommit(w.compaction()) }, 1},
		{"all, append", table.Overwrite, func(w *world) { w.other.Append(rows(1, 2, "b")) }, 0},
		{"all, delete", table.Overwrite, func(w *world) { w.other.Delete(1) }, 0},
		{"all, rollback", table.Overwrite, func(w *world) {
			w.other.SetRef("main", icetable.BranchRef, *w.other.Metadata().CurrentSnapshot().ParentSnapshotID)
		}, 0},
		{"all, expiry", table.Overwrite, func(w *world) {
			w.other.Append(rows(1, 2, "b"))
			w.mustCommit(w.compaction())
			_, err := w.table.Expire(w.Context(), table.ExpireOptions{Before: w.table.now()})
			w.must(err)
		}, 0},
		{"p0, append to p1", table.OverwritePartitions, func(w *world) { w.other.Append(rows(1, 2, "b")) }, 4},
		{"p0, delete in p1", table.OverwritePartitions, func(w *world) { w.other.Delete(1) }, 3},
		{"p0, append to p0", table.OverwritePartitions, func(w *world) { w.other.Append(rows(3, 4, "b")) }, 0},
		{"p0, key deleted in p0", table.OverwritePartitions, func(w *world) { w.other.Upsert(nil, rows(3, 4, "")) }, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t)
			w.other.PartitionBy(byPart)
			w.other.Append(rows(0, 6, "a"))
			w.other.Delete(0)
			change := w.writing(c.mode, []byte("p0"))
			c.act(w)
			if c.remaining == 0 {
				w.conflicts(change)
				return
			}
			w.mustCommit(change)
			w.has(c.remaining, strings.Count(c.name, "delete in p1"))
			w.other.CheckFiles()
			files := w.read(table.ReadOptions{}).Files
			w.equal("sequence number", files[len(files)-1].Sequence, w.other.Metadata().LastSequenceNumber())
		})
	}
}

func TestPartitionsAreNotReplacedWhileAnotherSpecMayHaveTheirRows(t *testing.T) {
	w := newWorld(t)
	w.other.Append(rows(10, 25, "a"))
	w.other.PartitionBy(icebergtest.By("tens", icebergtest.ID, "truncate[10]"))
	for tens, refused := range map[int64]bool{0: false, 10: true, 20: true, 30: false} {
		_, err := w.commit(w.writing(table.OverwritePartitions, encode(tens, table.Type{Kind: table.Int})))
		if refused {
			w.fails(err, model.ReasonUser, "earlier partition spec 0")
		} else {
			w.must(err)
		}
	}
	w.has(3, 0)
	w.other.CheckFiles()
}

func TestAKeyAddsRowsOnce(t *testing.T) {
	w := newWorld(t)
	first, second := w.writing(table.Append), w.writing(table.Append)
	first.Key, second.Key = "day 1", "day 1"
	w.other.SetProperty(keysProperty, strings.Repeat("old ", maxKeys))
	w.equal("the table has the key", w.read(table.ReadOptions{Key: "day 1"}).HasKey, false)
	another := w.open(w.other.Name)
	w.catalog.OnCommits(meanwhile(func() {
		if _, err := another.Commit(t.Context(), first, &memoryTries{}); err != nil {
			t.Errorf("got %v, want no error", err)
		}
	}))
	w.equal("the second job finds the key", w.mustCommit(second).HasKey, true)
	w.equal("the table has the key", w.read(table.ReadOptions{Key: "day 1"}).HasKey, true)
	w.equal("keys", len(strings.Fields(w.other.Metadata().Properties()[keysProperty])), maxKeys)
	w.has(1, 0)
	w.other.CheckFiles()
}

func TestKeysFollowTheirRows(t *testing.T) {
	w := newWorld(t)
	commit := func(mode table.Mode, key string) int64 {
		c := w.writing(mode)
		c.Key, c.DropsKeys = key, mode == table.Overwrite
		w.equal("a commit finds its key", w.mustCommit(c).HasKey, false)
		return w.other.Main()
	}
	has := func(when string, want ...string) {
		t.Helper()
		lacks := func(key string) bool { return !w.read(table.ReadOptions{Key: key, NoFiles: true}).HasKey }
		w.equal("keys after "+when, slices.DeleteFunc([]string{"a", "b", "c"}, lacks), want)
	}
	first, second := commit(table.Append, "a"), commit(table.Append, "b")
	commit(table.Overwrite, "c")
	has("an overwrite", "c")
	w.other.SetRef("main", icetable.BranchRef, second)
	has("its rollback", "a", "b")
	w.other.SetRef("main", icetable.BranchRef, first)
	has("another rollback", "a")
	commit(table.Append, "c")
	w.expire()
	has("the expiry", "a", "c")
}

func TestTheReadListFollowsTheRows(t *testing.T) {
	w := newWorld(t)
	w.other.Append(rows(0, 3, "a"))
	before := w.other.Main()
	first, second := w.writing(table.Append), w.writing(table.Append)
	first.List, second.List = layout.ListVersion{Number: 1, ID: "a"}, layout.ListVersion{Number: 1, ID: "b"}
	w.mustCommit(first)
	listed := w.other.Main()
	w.conflicts(second, "--new")
	w.other.Commit()
	_, err := w.table.Expire(t.Context(), table.ExpireOptions{Before: w.table.now().Add(-1e12)})
	w.must(err)
	s := w.read(table.ReadOptions{})
	w.equal("the list", []any{s.List, s.ListErr, s.ListNote}, []any{first.List, nil, ""})

	w.other.SetRef("main", icetable.BranchRef, before)
	w.other.Commit()
	_, err = w.table.Expire(t.Context(), table.ExpireOptions{Before: w.table.now()})
	w.must(err)
	w.fails(w.read(table.ReadOptions{}).ListErr, model.ReasonUser, "rolled back", text(listed))

	w.other.ExpireOthers()
	s = w.read(table.ReadOptions{})
	w.equal("error, and has a note", []any{s.ListErr, s.ListNote != ""}, []any{nil, true})
}

// create commits a new table with one file in a partition.
func (w *world) create(name string, d table.Definition, values ...table.Value) {
	w.Helper()
	w.table = w.open(name)
	s, err := w.table.Define(w.Context(), nil, d)
	w.must(err)
	w.equal("the table before its commit", w.catalog.Metadata(name), nil)
	added := []table.NewFile{
		{Location: s.DataDir + "/0.parquet", Partition: table.Partition{Values: values}, Sorted: true},
	}
	w.catalog.OnCommits(func(run execute) answer { run(); return timeout })
	w.mustCommit(&table.Change{ID: uuid.NewString(), Mode: table.Append, Base: s.Base, Added: added})
	w.equal("fields", w.read(table.ReadOptions{}).Fields, s.Fields)
}

func TestPartitionValuesOfAllTypesSurviveManifests(t *testing.T) {
	w := newWorld(t)
	var d table.Definition
	var values []table.Value
	add := func(t table.Type, transform string, v scalar) {
		name := fmt.Sprintf("%d größe.x", len(values))
		d.Fields = append(d.Fields, table.Field{Name: name, Type: t})
		d.PartitionBy = append(d.PartitionBy, table.PartitionBy{Column: name, Transform: transform})
		values = append(values, encode(v, resultType(transform, t)))
	}
	for kind, v := range map[table.Kind]scalar{
		table.Boolean: true, table.Int: int64(math.MinInt32), table.Long: int64(math.MaxInt64), table.Float: -1.5,
		table.Double: math.Inf(1), table.Date: int64(-719_162), table.Time: int64(86_399_999_999),
		table.Timestamp: int64(-1), table.TimestampTZ: int64(253_402_300_799_999_999), table.String: []byte{},
		table.UUID: []byte("0123456789abcdef"), table.Binary: []byte{},
	} {
		add(table.Type{Kind: kind}, "identity", v)
		add(table.Type{Kind: kind}, "identity", nil)
	}
	add(table.Type{Kind: table.Fixed, Length: 2}, "identity", []byte{0xff, 0})
	add(table.Type{Kind: table.Decimal, Precision: 20, Scale: 2}, "identity", big.NewInt(-128))
	add(table.Type{Kind: table.UUID}, "identity", []byte("fedcba9876543210"))
	for _, transform := range []string{"year", "month", "day", "hour", "bucket[4]"} {
		add(table.Type{Kind: table.Timestamp}, transform, int64(-3))
	}
	d.SortBy = []string{d.Fields[0].Name}
	w.create("db.types", d, values...)
	for range 2 {
		s := w.read(table.ReadOptions{})
		w.equal("values", fmt.Sprintf("%#v", s.Files[0].Partition.Values), fmt.Sprintf("%#v", values))
		w.equal("order", s.Order, []table.SortField{{Source: 1, Transform: "identity"}})
		w.mustCommit(w.compaction())
	}
	add(table.Type{Kind: table.Decimal, Precision: 20, Scale: 2}, "truncate[2]", big.NewInt(128))
	_, err := w.open("db.decimals").Define(t.Context(), nil, d)
	w.fails(err, model.ReasonUser, "several fields with decimal values")
}

func TestPartitionValuesSurvivePromotedAndDroppedSources(t *testing.T) {
	w := newWorld(t)
	w.other.PartitionBy(icebergtest.By("id", icebergtest.ID, "identity"), byPart)
	w.other.Append(rows(1, 2, "a"))
	w.other.Evolve(func(fields []ice.NestedField, _ int) []ice.NestedField {
		fields[0].Type = ice.PrimitiveTypes.Int64
		return fields
	})
	w.other.Append(rows(1, 2, "b"))
	w.other.PartitionBy()
	w.other.Evolve(func(fields []ice.NestedField, _ int) []ice.NestedField { return slices.Delete(fields, 1, 2) })
	one := []byte{1, 0, 0, 0, 0, 0, 0, 0}
	w.equal("an old bound", w.read(table.ReadOptions{StatsOf: []string{"id"}}).Files[0].Stats[0].Lower, one)
	w.mustCommit(w.compaction())
	w.has(1, 0)
	w.equal("values", w.read(table.ReadOptions{}).Files[0].Partition.Values, [][]byte{one, []byte("p1")})
}

func TestATableThatAppearsMeanwhileConflicts(t *testing.T) {
	w := newWorld(t)
	w.catalog.Drop(w.other.Name)
	s, err := w.table.Define(t.Context(), nil, table.Definition{
		Fields: []table.Field{{Name: "id", Type: table.Type{Kind: table.Int}}},
	})
	w.must(err)
	w.catalog.OnCommits(meanwhile(func() { w.catalog.Create(t, w.other.Name, nil) }))
	w.conflicts(&table.Change{ID: uuid.NewString(), Mode: table.Append, Base: s.Base}, "created meanwhile")
}

func TestNewColumnsAreCommittedWithTheirRows(t *testing.T) {
	w := newWorld(t)
	w.other.Evolve(func(fields []ice.NestedField, _ int) []ice.NestedField {
		fields[0].Doc = "the key"
		return fields[:2]
	})
	merging := func(name string) *table.Change {
		base := w.read(table.ReadOptions{Mode: table.Append})
		long := table.Field{Name: "element", Type: table.Type{Kind: table.Long}, Required: true}
		list := table.Field{Name: name, Type: table.Type{Kind: table.List}, Required: true, Fields: []table.Field{long}}
		s, err := w.table.Define(t.Context(), base, table.Definition{Fields: append(base.Fields, list)})
		w.must(err)
		c := w.writing(table.Append)
		c.Base = s.Base
		return c
	}
	first, second := merging("a"), merging("b")
	w.mustCommit(first)
	w.conflicts(second, "schema")
	fields := w.other.Metadata().CurrentSchema().Fields()
	w.equal("columns", fields, "[1: id: optional int (the key) 2: part: optional string 4: a: optional list<long>]")
}

func TestNewRowsConflictWithANewRequiredColumn(t *testing.T) {
	w := newWorld(t)
	c := w.writing(table.Append)
	w.other.Evolve(func(fields []ice.NestedField, _ int) []ice.NestedField {
		fields[2].Required = true
		return fields
	})
	w.conflicts(c, "schema")
}
