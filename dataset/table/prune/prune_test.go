package prune

import (
	"encoding/binary"
	"math"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/table"
)

func int32Value(n int32) table.Value { return binary.LittleEndian.AppendUint32(nil, uint32(n)) }

func doubleValue(f float64) table.Value {
	return binary.LittleEndian.AppendUint64(nil, math.Float64bits(f))
}

// evolved returns a table that had no partitions at first, and then those of kind and day(ts).
func evolved() *table.Snapshot {
	const may1, kindID, tsID, amountID = 19844, 1, 2, 3 // 2024-05-01
	text := table.Type{Kind: table.String}
	in := func(kind, day table.Value) table.Partition {
		return table.Partition{Spec: 1, Values: []table.Value{kind, day}}
	}
	amounts := func(low, high float64, nans int64) []table.Stats {
		return []table.Stats{{ID: amountID, NaNs: nans, Lower: doubleValue(low), Upper: doubleValue(high)}}
	}
	return &table.Snapshot{
		Fields: []table.Field{
			{ID: kindID, Name: "kind", Type: text},
			{ID: tsID, Name: "ts", Type: table.Type{Kind: table.Timestamp}},
			{ID: amountID, Name: "amount", Type: table.Type{Kind: table.Double}},
		},
		Specs: []table.Spec{{ID: 0}, {ID: 1, Fields: []table.PartitionField{
			{Name: "kind", Source: kindID, Transform: "identity", Type: text},
			{Name: "ts_day", Source: tsID, Transform: "day", Type: table.Type{Kind: table.Date}},
		}}},
		Files: []table.File{
			{Location: "old", Rows: 5},
			{Location: "a1", Rows: 5, Partition: in([]byte("a"), int32Value(may1)), Stats: amounts(1, 2, 0)},
			{Location: "b2", Rows: 5, Partition: in([]byte("b"), int32Value(may1+1)), Stats: amounts(3, 4, 0)},
			{Location: "nan", Rows: 5, Partition: in([]byte(""), int32Value(-1)), Stats: amounts(1, 2, -1)},
			{Location: "null", Rows: 5, Partition: in(nil, nil), Stats: amounts(1, 2, 0)},
		},
	}
}

func selected(s *table.Snapshot, selector table.Selector) (files []*table.File, err error) {
	selection, err := selector(s)
	for i := 0; err == nil && i < len(s.Files); i++ {
		if selection.Needs(&s.Files[i]) {
			files = append(files, &s.Files[i])
		}
	}
	return files, err
}

func locations(files []*table.File) string {
	var all []string
	for _, f := range files {
		all = append(all, f.Location)
	}
	return strings.Join(all, " ")
}

func TestFilesWithoutMatchingRowsAreSkipped(t *testing.T) {
	for where, want := range map[string]string{
		"kind = 'a'":                         "old a1",
		"kind <> 'a'":                        "old b2 nan",
		"kind = ''":                          "old nan",
		"kind is null":                       "old null",
		"ts >= '2024-05-01 23:59:59.999999'": "old a1 b2",
		"ts >= '2024-05-02'":                 "old b2",
		"ts < '1969-12-31'":                  "old nan", // old writers put such a time into the next day
		"ts < '1969-12-30'":                  "old",
		"amount < 1.5":                       "old a1 nan null",
		"not amount < 2.5":                   "old b2 nan",
	} {
		expr, err := filter.Parse(where)
		if err != nil {
			t.Fatal(err)
		}
		files, err := selected(evolved(), WithRows(expr))
		if got := locations(files); err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", where, got, err, want)
		}
	}
}

func TestCompactionsSelectPartitions(t *testing.T) {
	for where, want := range map[string]string{
		"kind in ('a', 'c')":                        "old a1",
		"ts_day = '2024-05-02'":                     "old b2",
		"ts_day is null":                            "old null",
		"ts > '2024-05-01 12:00:00' and kind = 'a'": "old a1",
	} {
		files, err := selected(evolved(), InPartitions(where))
		if got := locations(files); err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", where, got, err, want)
		}
	}
	if InPartitions("") != nil {
		t.Error("got a selector, want none without a condition")
	}
	_, err := selected(evolved(), InPartitions("amount > 1"))
	if err == nil || !strings.Contains(err.Error(), "ts_day") {
		t.Errorf("got %v, want a refusal that names the partition columns", err)
	}
}
