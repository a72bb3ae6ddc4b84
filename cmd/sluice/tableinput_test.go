package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/ipc"
	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// changedTable is an Iceberg table with position deletes and equality deletes, whose columns part and state have
// swapped their names since.
type changedTable struct {
	catalog string
	first   string // the snapshot with the rows 0 to 29, before all changes
	// now and then are CSV files with its rows.
	now, then string
}

const changedName = "table:db.events"

func newChangedTable(t *testing.T) changedTable {
	catalog := icebergtest.NewCatalog(t)
	w := catalog.Create(t, "db.events", nil)
	w.PartitionBy(icebergtest.By("p", icebergtest.Part, "identity"))
	w.Append(icebergtest.Rows(0, 30, "old"))
	first := strconv.FormatInt(w.Main(), 10)
	w.Delete(0, 3, 6, 9, 12, 20) // the first five are a whole row group
	w.Upsert(icebergtest.Rows(25, 35, "new"), icebergtest.Rows(1, 3, ""))
	w.Evolve(func(fields []ice.NestedField, _ int) []ice.NestedField {
		fields[0].Type = ice.PrimitiveTypes.Int64
		fields[1].Name, fields[2].Name = fields[2].Name, fields[1].Name
		return fields
	})
	now, then := "id,state,part\n", "id,part,state\n"
	for id := range 35 {
		switch {
		case id >= 25:
			now += fmt.Sprintf("%d,p%d,new\n", id, id%3)
		case !slices.Contains([]int{0, 1, 2, 3, 6, 9, 12, 20}, id):
			now += fmt.Sprintf("%d,p%d,old\n", id, id%3)
		}
		if id < 30 {
			then += fmt.Sprintf("%d,p%d,old\n", id, id%3)
		}
	}
	dir := t.TempDir()
	return changedTable{catalog: catalog.URI, first: first, now: writeFile(t, filepath.Join(dir, "now.csv"), now),
		then: writeFile(t, filepath.Join(dir, "then.csv"), then)}
}

func TestEveryLayoutHasTheRowsOfATable(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	table := newChangedTable(t)
	for _, layout := range []string{
		"--no-shuffle", "--partition-by state", "--range-by id -n 3 --sort-within id", "--shuffle-rows=1",
		"--by id -n 2 --execution staged", "-n 1 --on-bad-file skip --format csv",
	} {
		t.Run(layout, func(t *testing.T) {
			out := filepath.Join(t.TempDir(), "out")
			args := []string{"repartition", changedName, "--catalog", table.catalog, "--out", out, "--output", "json",
				"--temp-dir", t.TempDir()}
			r := decode[model.Receipt](t, must(t, append(args, strings.Fields(layout)...)...))
			if r.RowsOut != 27 || r.Deleted != 13 || r.Filtered != 0 {
				t.Errorf("%d rows, %d deleted, %d filtered; want 27, 13 and 0", r.RowsOut, r.Deleted, r.Filtered)
			}
			must(t, "verify", out, table.now)
		})
	}
}

func TestQueriesAndReadHaveTheRowsOfATable(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	table := newChangedTable(t)
	got := must(t, "query", "select part, count(*) n from t group by all order by all", "--input", "t="+changedName,
		"--catalog", table.catalog, "--format", "csv", "--duckdb", duckdbtest.Program(t).Path, "--temp-dir", t.TempDir())
	if want := "part,n\nnew,10\nold,17\n"; got != want {
		t.Errorf("the result is %q, want %q", got, want)
	}
	for flags, want := range map[string][]string{
		"--where=id<8":                        {"4", "5", "7"},
		"--where=id>32":                       {"33", "34"},
		"--where=id<3 --as-of=" + table.first: {"0", "1", "2"},
		"--where=id>99":                       nil,
	} {
		args := append([]string{"read", changedName, "--catalog", table.catalog, "--select", "id"}, strings.Fields(flags)...)
		stream, err := ipc.NewReader(strings.NewReader(must(t, args...)))
		if err != nil {
			t.Fatal(err)
		}
		var ids []string
		for stream.Next() {
			for i, column := 0, stream.RecordBatch().Column(0); i < column.Len(); i++ {
				ids = append(ids, column.ValueStr(i))
			}
		}
		slices.Sort(ids)
		if stream.Err() != nil || !slices.Equal(ids, want) {
			t.Errorf("%s: ids %v, %v; want %v", flags, ids, stream.Err(), want)
		}
		stream.Release()
	}
}

func TestVerifyComparesTables(t *testing.T) {
	table := newChangedTable(t)
	delta := filepath.Join(t.TempDir(), "delta")
	for _, mode := range []string{"error", "append"} {
		must(t, "repartition", table.now, "--out", delta, "--format", "delta", "--partition-by", "part", "--mode", mode,
			"--temp-dir", t.TempDir())
	}
	for _, c := range []struct {
		args []string
		code int
		says string
	}{
		{[]string{table.now, changedName}, 0, ""},
		{[]string{changedName, table.now, "--select", "id"}, 0, ""},
		{[]string{changedName, table.then, "--as-of", table.first}, 0, ""},
		{[]string{changedName, table.then}, 3, "27 rows in table:db.events but 30 in"},
		{[]string{changedName, changedName, "--as-of", table.first}, 3, "as of " + table.first + " but 27 in"},
		{[]string{delta, table.now, "--as-of", "0"}, 0, ""},
		{[]string{delta, changedName}, 3, "54 rows in"},
		{[]string{table.now, table.then, "--as-of", "0"}, 2, "files have no earlier states"},
		{[]string{"table:db.other", table.now}, 2, "db.other"},
		{[]string{changedName, table.now, "--catalog="}, 2, "--catalog: table:db.events is a table"},
	} {
		r := sluice(t, append([]string{"verify", "--catalog", table.catalog}, c.args...)...)
		if r.code != c.code || !strings.Contains(r.stderr+r.stdout, c.says) {
			t.Errorf("%v: exit code %d\n%s%s\nwant %d and %q", c.args, r.code, r.stdout, r.stderr, c.code, c.says)
		}
	}
}
