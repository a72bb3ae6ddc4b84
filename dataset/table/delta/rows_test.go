package delta

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/prune"
	"github.com/sluice-engine/sluice/model/layout"
)

// changingRows returns a change of the current version. Unless it is an append, it writes the file a again as "kept".
// Unless it is a delete, it watches the file b, and adds the file "new" in the partition of the values.
func (f *fixture) changingRows(mode table.Mode, keys string, values ...table.Value) *table.Change {
	f.t.Helper()
	s := f.read(table.ReadOptions{Mode: mode})
	c := &table.Change{ID: uuid.NewString(), Mode: mode, Base: s.Base}
	if mode != table.DeleteRows {
		c.Keys = &layout.KeyRange{Where: keys}
		c.Added = []table.NewFile{{Location: join(f.root, "new"), Bytes: 1, Rows: 3,
			Partition: table.Partition{Values: values}}}
	}
	for _, file := range s.Files {
		read := table.Removed{Location: file.Location, Token: file.Token, Partition: file.Partition.Key}
		switch name, _ := below(f.root, file.Location); {
		case name == "a" && mode != table.Append:
			c.Removed = append(c.Removed, read)
			c.Added = append(c.Added, table.NewFile{Location: join(f.root, "kept"), Bytes: 1, Rows: 5,
				Partition: file.Partition, Rewritten: true})
		case name == "b" && mode != table.DeleteRows:
			c.Watched = append(c.Watched, read)
		}
	}
	return c
}

// withBounds returns the statistics of an add. The bounds are JSON.
func withBounds(name, lower, upper string, nulls int) string {
	return `"stats":` + quoted(fmt.Sprintf(
		`{"numRecords":10,"minValues":{%[1]q:%s},"maxValues":{%[1]q:%[3]s},"nullCount":{%[1]q:%[4]d}}`,
		name, lower, upper, nulls))
}

func TestChangesOfRowsAndOtherWriters(t *testing.T) {
	one, two := inPartition(`"1"`), inPartition(`"2"`)
	inside, outside := withBounds("id", "0", "10", 0), withBounds("id", "21", "30", 0)
	modes := []table.Mode{table.DeleteRows, table.Upsert, table.Append}
	for name, c := range map[string]struct {
		actions []string
		files   [3]string // after each mode; "" for a conflict
	}{
		"append of a key":           {[]string{addOf("d", one, inside)}, [3]string{"kept b c d"}},
		"append without statistics": {[]string{addOf("d", one)}, [3]string{"kept b c d"}},
		"append of other keys": {[]string{addOf("d", one, outside)},
			[3]string{"kept b c d", "kept b c d new", "a b c d new"}},
		"append elsewhere": {[]string{addOf("d", two, inside)},
			[3]string{"kept b c d", "kept b c d new", "a b c d new"}},
		"vector of the removed file": {[]string{removeOf("a", one), addOf("a", one, outside, vectorOf(1))},
			[3]string{"", "", "a-1 b c new"}},
		"vector of the watched file": {[]string{removeOf("b", one), addOf("b", one, outside, vectorOf(1))},
			[3]string{"kept b-1 c"}},
		"removal of the watched file": {[]string{removeOf("b")}, [3]string{"kept c"}},
		"removal elsewhere":           {[]string{removeOf("c")}, [3]string{"kept b", "kept b new", "a b new"}},
		"compaction of the removed file": {[]string{removeOf("a", one, rearranged), addOf("d", one, rearranged)},
			[3]string{"", "", "b c d new"}},
		"compaction of the watched file": {[]string{removeOf("b", one, rearranged), addOf("d", one, rearranged)},
			[3]string{"kept c d"}},
		"protocol": {[]string{protocolWith("", "")}, [3]string{}},
		"property": {[]string{metadataOf(`"k"`, `"delta.appendOnly":"true"`, column("id", "long"), column("k", "integer"))},
			[3]string{}},
	} {
		for i, mode := range modes {
			for _, moment := range []string{"before the commit", "during its try"} {
				t.Run(fmt.Sprint(name, " ", mode, " ", moment), func(t *testing.T) {
					f := partitioned(t)
					change := f.changingRows(mode, "k = 1 and id between 10 and 20", integerValue(table.Int, 1))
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

func (f *fixture) expectConflict(c *table.Change) {
	f.t.Helper()
	if _, err := f.Commit(f.t.Context(), c, &tries{}); !errors.Is(err, table.ErrConflict) {
		f.t.Errorf("expected a conflict, got %v", err)
	}
}

func TestAnyNewRowConflictsWithUnknownKeys(t *testing.T) {
	f := partitioned(t)
	c := f.changingRows(table.Upsert, "", nil)
	f.commit(addOf("d", inPartition(`"7"`), withBounds("id", "0", "0", 0)))
	f.expectConflict(c)
}

func TestAChangeOfRowsNeedsTheVectorsThatItHasApplied(t *testing.T) {
	f := partitioned(t)
	for _, spoil := range []func(*table.Change){
		func(c *table.Change) { c.Removed[0].Token = "other" },
		func(c *table.Change) { c.Watched[0].Token = "other" },
		func(c *table.Change) { c.Watched[0].Location += "x" },
	} {
		c := f.changingRows(table.Upsert, "", nil)
		spoil(c)
		f.expectConflict(c)
	}
}

func TestACompactionDoesNotBringDeletedRowsBack(t *testing.T) {
	f := partitioned(t)
	compaction := f.change(table.Compact)
	f.apply(f.changingRows(table.DeleteRows, ""))
	if r := f.apply(compaction); !slices.Equal(r.Left, []string{`{"k":"1"}`}) {
		t.Errorf("expected that the partition of the delete is left, got %+v", r)
	}
	f.expectFiles("", "kept", "merged1", "merged2")
}

func TestTheCommitsOfChangedRows(t *testing.T) {
	for mode, want := range map[table.Mode]string{
		table.DeleteRows: "DELETE false true; mark 24; -a true; +kept true 20",
		table.Upsert:     "MERGE false false; mark 27; -a true; +new true 20; +kept true 23",
		table.Append:     "WRITE false true; mark 22; +new true 20",
	} {
		f := newFixture(t, protocolWith(`"deletionVectors"`, `"deletionVectors","rowTracking","domainMetadata"`),
			plainMetadata(`"delta.enableRowTracking":"true","`+rowIDProperty+`":"i","`+rowVersionProperty+`":"v"`),
			`{"domainMetadata":{"domain":"delta.rowTracking","configuration":"{\"rowIdHighWaterMark\":19}"}}`,
			addOf("a", `"baseRowId":0`, vectorOf(2), withBounds("id", "4711", "4712", 0)), addOf("b", `"baseRowId":10`))
		c := f.changingRows(mode, "id = 4711")
		c.List = layout.ListVersion{Number: 1, ID: "ffffffff-8816-431a-aaf6-d3fe2512ff61"}
		stored := &tries{}
		r, err := f.Commit(t.Context(), c, stored)
		f.must(err)
		var got []string
		for _, a := range f.actionsOf(1) {
			switch info := a.info(); {
			case a.CommitInfo != nil:
				got = append(got, fmt.Sprint(info.Operation, " ", info.BlindAppend, " ",
					info.Tags["delta.rowTracking.preserved"]))
			case a.Domain != nil:
				got = append(got, "mark "+strings.TrimSuffix(
					strings.TrimPrefix(a.Domain.Configuration, `{"rowIdHighWaterMark":`), "}"))
			case a.Remove != nil:
				got = append(got, fmt.Sprint("-", a.Remove.Path, " ", *a.Remove.DataChange && a.Remove.Vector != nil))
			case a.Add != nil:
				got = append(got, fmt.Sprint("+", a.Add.Path, " ", *a.Add.DataChange, *a.Add.BaseRowID))
			}
		}
		if got := strings.Join(got, "; "); got != want {
			t.Errorf("%s: expected %s, got %s", mode, want, got)
		}
		text, err := f.store.Read(t.Context(), f.inLog(versionName(1, commitEnding)))
		f.must(err)
		if strings.Contains(strings.ReplaceAll(string(text), c.ID, ""), "4711") {
			t.Errorf("%s: expected no value of a key, got %s", mode, text)
		}
		again, committed, err := f.Resolve(t.Context(), c, stored)
		f.must(err)
		if !committed || again.Files != r.Files || r.DeleteFiles != int64(len(c.Removed)) ||
			f.read(table.ReadOptions{}).List != c.List {
			t.Errorf("%s: expected a commit with the read list, got %+v and then %+v", mode, r, again)
		}
	}
}

func TestTablesThatRefuseChangesOfRows(t *testing.T) {
	generated := metadataOf("", "", column("id", "long", `"delta.generationExpression":"1"`))
	tracking := protocolWith("", `"rowTracking","domainMetadata"`)
	for _, c := range []struct{ protocol, metadata, ofDelete, ofUpsert string }{
		{plainProtocol, plainMetadata(`"delta.appendOnly":"true"`), "appendOnly", "appendOnly"},
		{plainProtocol, plainMetadata(`"delta.constraints.positive":"id > 0"`), "", "constraint"},
		{plainProtocol, generated, "", "generated column"},
		{tracking, plainMetadata(`"delta.enableRowTracking":"true"`), rowIDProperty, rowIDProperty},
		{protocolWith("", `"clustering","domainMetadata"`), plainMetadata(""), "", ""},
	} {
		f := newFixture(t, c.protocol, c.metadata)
		for mode, want := range map[table.Mode]string{table.DeleteRows: c.ofDelete, table.Upsert: c.ofUpsert} {
			if _, err := f.Read(t.Context(), table.ReadOptions{Mode: mode}); want == "" {
				f.must(err)
			} else {
				expectRefusal(t, err, want)
			}
		}
	}
}

func TestAChangeFeedPermitsOnlyWholeFiles(t *testing.T) {
	f := newFixture(t, `{"protocol":{"minReaderVersion":1,"minWriterVersion":4}}`,
		plainMetadata(`"delta.enableChangeDataFeed":"true"`), addOf("a"), addOf("b"))
	if !f.read(table.ReadOptions{Mode: table.DeleteRows}).ChangeFeed ||
		partitioned(t).read(table.ReadOptions{}).ChangeFeed {
		t.Error("expected a change feed only with the property")
	}
	c := f.changingRows(table.DeleteRows, "")
	_, err := f.Commit(t.Context(), c, &tries{})
	expectRefusal(t, err, changeFeedProperty)
	c.Added = nil
	f.apply(c)
	f.expectFiles("", "b")
}

func TestADeleteNeedsTheZoneOfSpark(t *testing.T) {
	f := hourlyTable(t, "timestamp")
	f.commit(f.dataFileOf(spark, "a", "2026-01-02 03:00:00"))
	for _, o := range []table.ReadOptions{{Mode: table.DeleteRows}, {Mode: table.Append, Replaced: true}} {
		_, err := f.Read(t.Context(), o)
		expectRefusal(t, err, "--writer-time-zone")
	}
	f.useZone("Europe/Berlin")
	f.apply(f.changingRows(table.DeleteRows, ""))
	f.useZone("")
	_, err := f.Read(t.Context(), table.ReadOptions{Mode: table.Upsert}) // the new file has the time of Spark, too
	expectRefusal(t, err, "kept")
}

func TestShortenedBoundsExcludeNoRow(t *testing.T) {
	const at = `"2026-01-02T03:04:05.006Z"`
	for _, c := range []struct {
		kind, lower, upper string
		nulls              int
		in, out            string // conditions for which the file is needed, and not
	}{
		{"string", `"abc"`, `"abc"`, 0, "c = 'abcz'", "c = 'abd'"},
		{"string", `"abc"`, `"abc"`, 0, "c <> 'abc'", "c < 'abc'"},
		{"string", `"abc"`, `"abc\u007f"`, 0, "c like 'abc\u00fc%'", "c like 'b%'"},
		{"timestamp", at, at, 0, "c = '2026-01-02 03:04:05.006999'", "c > '2026-01-02 03:04:05.007'"},
		{"double", "1", "2", 0, "c > 5", "c < 1"}, // NaN is above all numbers
		{"double", "0", "0", 0, "c = -0.0", "c is null"},
		{"long", "1", "2", 1, "c is null", "c = 3"},
		{"long", "null", "null", 10, "c is null", "c is not null"},
	} {
		f := newFixture(t, plainProtocol, metadataOf("", "", column("c", c.kind)),
			addOf("a", withBounds("c", c.lower, c.upper, c.nulls)))
		s := f.read(table.ReadOptions{StatsOf: []string{"c"}})
		for where, want := range map[string]bool{c.in: true, c.out: false} {
			_, selection, err := prune.Keys(s, &layout.KeyRange{Where: where})
			f.must(err)
			if got := selection.Needs(&s.Files[0]); got != want {
				t.Errorf("%s from %s to %s: expected %v, got %v", where, c.lower, c.upper, want, got)
			}
		}
	}
}
