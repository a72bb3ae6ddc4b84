package delta

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model/layout"
)

// partitioned returns a table with the files a and b in the partition 1, and c in the partition 2.
func partitioned(t *testing.T) *fixture {
	return newFixture(t, plainProtocol, metadataOf(`"k"`, "", column("id", "long"), column("k", "integer")),
		addOf("a", inPartition(`"1"`)), addOf("b", inPartition(`"01"`)), addOf("c", inPartition(`"2"`)))
}

func TestACompactionRepeatsTheLog(t *testing.T) {
	f := newFixture(t, plainProtocol, metadataOf(`"k"`, "", column("id", "long"), column("k", "timestamp")),
		addOf("k=\u00fc/a", inPartition(`"2026-01-02 03:04:05"`), vectorOf(3)),
		addOf("k=%c3%bc/b", inPartition(`"2026-01-02 03:04:05"`)))
	c := f.change(table.Compact)
	c.Added[0].Location = join(f.root, "k=\u00fc %3A/merged")
	if r := f.apply(c); r.Snapshot != "1" || r.Files != 2 || r.DeleteFiles != 1 {
		t.Errorf("expected version 1 without two files and a vector, got %+v", r)
	}
	var got []string
	actions := f.actionsOf(1)
	for _, a := range actions[1:] {
		file := a.file()
		got = append(got, fmt.Sprint(file.Path, " ", file.Vector != nil, file.changesData(), " ", file.Partition.get("k")))
	}
	want := "k=\u00fc/a true false 2026-01-02 03:04:05, k=%c3%bc/b false false 2026-01-02 03:04:05, " +
		"k=%C3%BC%20%253A/merged false false 2026-01-02 03:04:05"
	if info := actions[0].info(); strings.Join(got, ", ") != want || info.Operation != "OPTIMIZE" || info.TxnID != c.ID {
		t.Errorf("expected OPTIMIZE with the id of the change and %s, got %+v and %q", want, info, got)
	}
	f.expectFiles("", "k=\u00fc %3A/merged")
}

func TestACompactionThatLosesRowsIsRefused(t *testing.T) {
	f := partitioned(t)
	c := f.change(table.Compact)
	c.Added[0].Rows--
	c.Added[1].Rows++
	_, err := f.Commit(t.Context(), c, &tries{})
	expectRefusal(t, err, "number of rows")
	f.expectFiles("", "a", "b", "c")
}

func TestCommitsOfOtherWriters(t *testing.T) {
	one, two := inPartition(`"1"`), inPartition(`"2"`)
	modes := []table.Mode{table.Compact, table.Append, table.Overwrite, table.OverwritePartitions}
	const merged = "merged0 merged1 merged2"
	for name, c := range map[string]struct {
		actions []string
		files   [4]string // after each mode; "" for a conflict
	}{
		"append":           {[]string{addOf("d", one)}, [4]string{merged + " d", "a b c d new", "", ""}},
		"append elsewhere": {[]string{addOf("d", two)}, [4]string{merged + " d", "a b c d new", "", "c d new"}},
		"vector": {[]string{removeOf("a", one), addOf("a", one, vectorOf(1))},
			[4]string{"a-1 merged1 merged2", "a-1 b c new", "", ""}},
		"bare remove":      {[]string{removeOf("b")}, [4]string{"merged0 merged2", "a c new", "", ""}},
		"remove elsewhere": {[]string{removeOf("c", two)}, [4]string{"merged0 merged1", "a b new", "", "new"}},
		"compaction": {[]string{removeOf("a", one, rearranged), addOf("d", one, rearranged)},
			[4]string{"d merged1 merged2", "b c d new", "new", "c new"}},
		"all partitions": {[]string{removeOf("a", one), removeOf("b", one), removeOf("c", two)},
			[4]string{"", "new", "", ""}},
		"same protocol": {[]string{plainProtocol}, [4]string{merged, "a b c new", "new", "c new"}},
		"protocol":      {[]string{protocolWith("", "")}, [4]string{}},
		"schema":        {[]string{metadataOf(`"k"`, "", column("key", "long"), column("k", "integer"))}, [4]string{}},
	} {
		for i, mode := range modes {
			for _, moment := range []string{"before the commit", "during its try"} {
				t.Run(fmt.Sprint(name, " ", mode, " ", moment), func(t *testing.T) {
					f := partitioned(t)
					change := f.change(mode, integerValue(table.Int, 1))
					stored := &tries{}
					if moment == "during its try" {
						stored.before = func() { f.commit(c.actions...) }
					} else {
						f.commit(c.actions...)
					}
					_, err := f.Commit(t.Context(), change, stored)
					if c.files[i] != "" {
						f.must(err)
						f.expectFiles("", strings.Fields(c.files[i])...)
					} else if !errors.Is(err, table.ErrConflict) || f.newest() != 1 {
						t.Fatalf("expected a conflict and no commit, got %v and version %d", err, f.newest())
					}
				})
			}
		}
	}
}

func TestAReplacedTableIsAConflict(t *testing.T) {
	f := partitioned(t)
	c := f.change(table.Append, nil)
	c.Base.Table = "earlier"
	if _, err := f.Commit(t.Context(), c, &tries{}); !errors.Is(err, table.ErrConflict) {
		t.Errorf("expected a conflict, got %v", err)
	}
}

func TestRowIDsAndTimesFollowOtherCommits(t *testing.T) {
	mark := func(n int) string {
		return fmt.Sprintf(`{"domainMetadata":{"domain":"delta.rowTracking","configuration":"{\"rowIdHighWaterMark\":%d}","removed":false}}`, n)
	}
	f := newFixture(t, protocolWith("", `"rowTracking","domainMetadata","inCommitTimestamp"`),
		plainMetadata(`"delta.enableRowTracking":"true","delta.enableInCommitTimestamps":"true","`+rowIDProperty+`":"i","`+
			rowVersionProperty+`":"v"`), mark(19), addOf("a", `"baseRowId":0`), addOf("b", `"baseRowId":10`))
	later := testTime.UnixMilli() + 5000
	_, err := f.Commit(t.Context(), f.change(table.Compact), &tries{before: func() {
		f.commit(fmt.Sprintf(`{"commitInfo":{"inCommitTimestamp":%d}}`, later), mark(29), addOf("c", `"baseRowId":20`))
	}})
	f.must(err)
	actions := f.actionsOf(2)
	info, merged := actions[0].info(), actions[4].Add
	got := fmt.Sprint(*info.InCommitTimestamp-later, info.Tags, actions[1].Domain.Configuration,
		*actions[3].Remove.BaseRowID,
		*merged.BaseRowID, *merged.CommitVersion)
	if want := `1 map[delta.rowTracking.preserved:true]{"rowIdHighWaterMark":49}10 30 2`; got != want {
		t.Errorf("expected %s, got %s", want, got)
	}
}

func TestAKeyIsCommittedOnce(t *testing.T) {
	f := newFixture(t, plainProtocol, plainMetadata(""))
	first, second := f.change(table.Append), f.change(table.Append)
	first.Key, second.Key = "day", "day"
	r, err := f.Commit(t.Context(), second, &tries{before: func() { f.apply(first) }})
	f.must(err)
	if !r.HasKey || f.newest() != 1 || !f.read(table.ReadOptions{Key: "day"}).HasKey {
		t.Errorf("expected one commit with the key, got %+v and version %d", r, f.newest())
	}
	if r := f.apply(first); r.HasKey || r.Snapshot != "1" {
		t.Errorf("expected that a repeated change finds its own commit, got %+v", r)
	}
}

const restore = `{"commitInfo":{"operation":"RESTORE","operationParameters":{"version":null}}}`

func TestAKeyFollowsItsRows(t *testing.T) {
	f := newFixture(t, plainProtocol, plainMetadata(""))
	commit := func(mode table.Mode, file, key string, drops bool) {
		c := f.change(mode)
		c.Added[0].Location = join(f.root, file)
		c.Key, c.DropsKeys = key, drops
		f.apply(c)
		if got := f.read(table.ReadOptions{Key: "day"}).HasKey; got == drops {
			t.Fatalf("expected that the table has the key unless %s drops it, got %v", file, got)
		}
	}
	expectRestored := func(want string) {
		_, err := f.Read(t.Context(), table.ReadOptions{Key: "day"})
		expectRefusal(t, err, want, "another --key")
	}
	commit(table.Append, "a", "day", false)
	commit(table.Overwrite, "sorted", "", false)
	commit(table.Overwrite, "other", "", true)
	f.commit(restore, removeOf("other"), addOf("a"))
	expectRestored("version 4 has restored")
	f.commit(restore, removeOf("a"), addOf("other"))
	commit(table.Append, "b", "day", false)
	f.commit(restore, removeOf("b"))
	expectRestored("version 7 has restored")
	again := f.change(table.Append)
	again.Key = "again"
	f.apply(again)
	f.expectFiles("", "other", "new")
}

func TestTheVersionOfTheReadList(t *testing.T) {
	f := newFixture(t, plainProtocol, plainMetadata(""))
	f.commit(plainMetadata(`"sluice.read-list":"true"`))
	expectRefusal(t, f.read(table.ReadOptions{}).ListErr, "txn")

	c, overtaken := f.change(table.Append), f.change(table.Append)
	c.List = layout.ListVersion{Number: 1, ID: "ffffffff-8816-431a-aaf6-d3fe2512ff61"}
	overtaken.List = layout.ListVersion{Number: 1, ID: uuid.NewString()}
	f.apply(c)
	if _, err := f.Commit(t.Context(), overtaken, &tries{}); !errors.Is(err, table.ErrConflict) {
		t.Errorf("expected a conflict with the other version of the list, got %v", err)
	}
	expectList := func() {
		t.Helper()
		if s := f.read(table.ReadOptions{}); s.List != c.List || s.ListErr != nil {
			t.Fatalf("expected the list %v, got %v and %v", c.List, s.List, s.ListErr)
		}
	}
	expectList()
	f.commit(removeOf("new", rearranged), addOf("merged", rearranged))
	f.commit(addOf("other"))
	f.commit(restore, removeOf("other"))
	expectList()
	f.commit(restore, removeOf("merged"))
	f.commit(addOf("more"))
	expectRefusal(t, f.read(table.ReadOptions{}).ListErr, "version 6 has restored")
	f.commit(restore, removeOf("more"), addOf("new"))
	expectList()
}

func (f *fixture) defineAndCommit(base *table.Snapshot, d table.Definition) *table.Snapshot {
	f.t.Helper()
	s, err := f.Define(f.t.Context(), base, d)
	f.must(err)
	f.apply(&table.Change{ID: uuid.NewString(), Mode: table.Append, Base: s.Base})
	return f.read(table.ReadOptions{})
}

func leaf(name string, kind table.Kind) table.Field {
	return table.Field{Name: name, Type: table.Type{Kind: kind}}
}

func TestANewTableHasTheLowestProtocol(t *testing.T) {
	f := newFixture(t)
	list := leaf("tags", table.List)
	list.Fields = []table.Field{leaf("element", table.Short)}
	s := f.defineAndCommit(nil, table.Definition{Fields: []table.Field{leaf("day", table.Date), list},
		PartitionBy: []table.PartitionBy{{Column: "day", Transform: "identity"}}})
	s = f.defineAndCommit(s, table.Definition{Fields: append(s.Fields, leaf("at", table.Timestamp))})
	got, err := json.Marshal([]any{f.actionsOf(0)[1].Protocol, f.actionsOf(1)[1].Protocol})
	f.must(err)
	want := `[{"minReaderVersion":1,"minWriterVersion":2},{"minReaderVersion":3,"minWriterVersion":7,` +
		`"readerFeatures":["timestampNtz"],"writerFeatures":["appendOnly","invariants","timestampNtz"]}]`
	if string(got) != want {
		t.Errorf("expected the protocols %s, got %s", want, got)
	}
	want = structOf(column("day", "date"), column("tags", `{"type":"array","elementType":"short","containsNull":true}`),
		column("at", "timestamp_ntz"))
	if got := f.actionsOf(1)[2].Metadata.Schema; got != want || s.Specs[0].Fields[0].Name != "day" {
		t.Errorf("expected the partition column day and the schema %s, got %v and %s", want, s.Specs, got)
	}
	zoneless := newFixture(t)
	zoneless.defineAndCommit(nil, table.Definition{Fields: []table.Field{leaf("at", table.Timestamp)}})
	if got := zoneless.actionsOf(0)[1].Protocol.WriterFeatures; len(got) != 1 || got[0] != timestampNtz {
		t.Errorf("expected only the feature %s in a new table, got %v", timestampNtz, got)
	}
	for want, field := range map[string]table.Field{"case": leaf("DAY", table.Int), "uuid": leaf("u", table.UUID)} {
		_, err := f.Define(t.Context(), s, table.Definition{Fields: append(s.Fields, field)})
		expectRefusal(t, err, want)
	}
}

func TestANewColumnGetsAnUnusedID(t *testing.T) {
	old := column("id", "long", `"comment":"kept"`, `"delta.columnMapping.id":1`, `"delta.columnMapping.physicalName":"c"`)
	f := newFixture(t, `{"protocol":{"minReaderVersion":2,"minWriterVersion":5}}`,
		metadataOf("", `"delta.columnMapping.mode":"id","delta.columnMapping.maxColumnId":"7"`, old))
	s := f.read(table.ReadOptions{})
	s = f.defineAndCommit(s, table.Definition{Fields: append(s.Fields, leaf("note", table.String))})
	added := s.Fields[1]
	if added.ID != 8 || !strings.HasPrefix(added.Physical, "col-") || s.Properties[maxIDProperty] != "8" || !s.ByID {
		t.Errorf("expected the id 8 and a physical name, got %+v and %v", added, s.Properties)
	}
	if got := f.actionsOf(1)[1].Metadata.Schema; !strings.Contains(got, old) {
		t.Errorf("expected the unchanged column %s, got %s", old, got)
	}
}

func TestAConflictCostsOnlyItsPartition(t *testing.T) {
	f := newFixture(t, plainProtocol, metadataOf(`"k"`, "", column("id", "long"), column("k", "string")),
		addOf("a1", inPartition(`"a"`)), addOf("a2", inPartition(`"a"`)), addOf("b1", inPartition(`"b"`)),
		addOf("b2", inPartition(`"b"`)), addOf("c1", inPartition(`"c"`)), addOf("c2", inPartition(`"c"`)))
	c := f.change(table.Compact)
	f.commit(removeOf("a1"))
	stored := &tries{before: func() { f.commit(removeOf("c2")) }}
	for range 2 { // the second process finds the commit of the first
		r, err := f.Commit(t.Context(), c, stored)
		f.must(err)
		if r.Files != 2 || !slices.Equal(r.Left, []string{`{"k":"a"}`, `{"k":"c"}`}) {
			t.Errorf("expected that only the partition b is committed, got %+v", r)
		}
	}
	f.expectFiles("", "a2", "merged1", "c1")
}
