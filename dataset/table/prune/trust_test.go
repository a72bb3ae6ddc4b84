package prune

import (
	"testing"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/table"
)

const ownFile = "part-00000-455c7da0-b886-41db-8246-9a7d989f376b.c000.parquet"

// ledger returns a table whose files have the same statistics, except that one has its bounds of n swapped.
func ledger() *table.Snapshot {
	stats := func(least, greatest int32) []table.Stats {
		return []table.Stats{
			{ID: 1, Lower: []byte{2}, Upper: []byte{3}},
			{ID: 2, Lower: int32Value(least), Upper: int32Value(greatest)},
			{ID: 3, Lower: int32Value(1), Upper: int32Value(2)},
		}
	}
	return &table.Snapshot{
		Fields: []table.Field{
			{ID: 1, Name: "amount", Type: table.Type{Kind: table.Decimal, Precision: 38}},
			{ID: 2, Name: "n", Type: table.Type{Kind: table.Int}},
			{ID: 3, Name: "day", Type: table.Type{Kind: table.Date}},
		},
		Specs: []table.Spec{{}},
		Files: []table.File{{Location: "added", Rows: 5, Stats: stats(4, -1)}, {Location: ownFile, Rows: 5, Stats: stats(1, 4)}},
	}
}

func TestDoubtfulBoundsExcludeNoFile(t *testing.T) {
	for _, where := range []string{"amount < 0", "n < 0"} {
		expr, err := filter.Parse(where)
		if err != nil {
			t.Fatal(err)
		}
		files, err := selected(ledger(), WithRows(expr))
		if got := locations(files); err != nil || got != "added" {
			t.Errorf("%s: got %q, %v; want the added file", where, got, err)
		}
	}
}

func TestOnlyPartitionsAndTimesProveThatAllRowsMatch(t *testing.T) {
	for _, c := range []struct {
		s     *table.Snapshot
		where string
		want  bool
	}{
		{ledger(), "day < '1970-02-01'", true},
		{ledger(), "day < '1970-01-03'", false},
		{ledger(), "day < '1970-02-01' and n > 0", false},
		{ledger(), "amount > 0", false},
		{evolved(), "kind = 'a' and ts < '2024-05-02'", true},
	} {
		expr, err := filter.Parse(c.where)
		if err != nil {
			t.Fatal(err)
		}
		if allMatch, err := AllMatch(c.s, expr); err != nil || allMatch(&c.s.Files[1]) != c.want {
			t.Errorf("%s: got %v, want a proof: %t", c.where, err, c.want)
		}
	}
}
