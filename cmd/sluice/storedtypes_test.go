package main

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// A dataset stores the option --type of a job for times, and later jobs apply it, also to an input without that column.

func TestAStoredTypeAddsNoColumnToTheKeysOfADelete(t *testing.T) {
	for _, format := range []string{"parquet", "delta"} {
		t.Run(format, func(t *testing.T) {
			s := newScene(t, "", "")
			s.write("a.csv", storedOrders)
			s.write("people.csv", "id\n1\n2\n")
			s.must("repartition a.csv --partition-by type --out mart --type ts=timestamp --format " + format)
			s.wantChanges("delete mart --matching people.csv", "", [4]int64{0, 0, 0, 3})
		})
	}
}

func TestAStoredTypeLetsNoUpsertEraseAColumn(t *testing.T) {
	s := newScene(t, "", "")
	s.write("a.csv", storedOrders)
	s.write("b.ndjson", `{"id": 2, "type": "a"}`+"\n")
	s.must("repartition a.csv --partition-by type --out mart --type ts=timestamp")
	const line = "repartition b.ndjson --out mart --mode upsert --unique-by id"
	got := call{env: s.env}.run(t, s.words(line)...)
	if got.code != exitUsage {
		t.Errorf("got the exit code %d, want a refusal of the batch without ts", got.code)
	}
	s.wantSaid(got, "would erase the stored values", true)
	s.wantChanges(line+" --type ts=timestamp", "", [4]int64{0, 1, 0, 0})
}

// A job gives a column another type by reading the old files as input. Their rows still count as stored ones.
func TestAnotherTypeOfAColumnCostsNoStoredRow(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	for mode, c := range map[string]struct {
		counts [4]int64
		first  string
	}{
		"append": {[4]int64{1, 0, 1, 0}, "1,,a"},
		"upsert": {[4]int64{1, 1, 0, 0}, "1,9,b"},
	} {
		for _, input := range []string{"b.csv", "b.parquet", "zone --new --settle 0s"} {
			t.Run(mode+" "+input, func(t *testing.T) {
				s := newScene(t, "", "")
				s.write("a.csv", "id,ts,type\n1,,a\n2,,a\n2,,a\n7,,c\n")
				s.write("b.csv", "id,ts,type\n1,9,b\n3,10,b\n")
				s.write("zone/b.csv", "id,ts,type\n1,9,b\n3,10,b\n")
				s.must("convert b.csv b.parquet")
				s.must("repartition a.csv --out mart --partition-by type")
				options := " --out mart --unique-by id --newest-by ts --mode " + mode
				r := s.wantChanges("repartition "+input+options, "", c.counts)
				if n := r.Changes; n.RewrittenFiles != 2 || n.RowsOut() != 5 {
					t.Errorf("got %+v, want 2 rewritten files and 5 written rows", n)
				}
				s.wantOrders("mart", c.first, "2,,a", "2,,a", "3,10,b", "7,,c")

				s.write("c.csv", "id,ts,type\n3,10.5,b\n8,1,b\n")
				s.must("repartition c.csv --out mart --unique-by id --newest-by ts --mode upsert --widen")
				s.wantOrders("mart", strings.Replace(c.first, "9", "9.0", 1), "2,,a", "2,,a", "3,10.5,b", "7,,c", "8,1.0,b")
			})
		}
	}
}

func TestKeysInTheCalendarOfSpark2AreFound(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	for _, format := range []string{"parquet", "delta"} {
		t.Run(format, func(t *testing.T) {
			s := newScene(t, "", duckdbtest.Program(t).Path)
			const ofSpark2 = " (KV_METADATA {'org.apache.spark.version': '2.4.5'})"
			s.sql("COPY (SELECT unnest([DATE '1400-01-01', '1500-01-01', '2000-01-01']) AS day) TO 'a.parquet'" + ofSpark2)
			s.sql("COPY (SELECT DATE '1400-01-01' AS day) TO 'keys.parquet'" + ofSpark2)
			s.must("repartition a.parquet --out mart --format " + format)
			s.wantChanges("delete mart --matching keys.parquet", "", [4]int64{0, 0, 0, 1})
		})
	}
}
