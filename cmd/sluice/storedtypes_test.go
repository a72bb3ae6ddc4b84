package main

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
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
	s.wantSaid(got, "would erase its values", true)
	s.wantChanges(line+" --type ts=timestamp", "", [4]int64{0, 1, 0, 0})
}

// A plain append gives a column its type with the first values, and reads the old files as input for that.
func TestTheFirstValuesOfAColumnCostNoStoredRow(t *testing.T) {
	for mode, c := range map[string]struct {
		counts [4]int64
		first  string
	}{
		"append": {[4]int64{1, 0, 1, 0}, "1,,a"},
		"upsert": {[4]int64{1, 1, 0, 0}, "1,9,b"},
	} {
		t.Run(mode, func(t *testing.T) {
			s := newScene(t, "", "")
			s.write("a.csv", "id,ts,type\n1,,a\n2,,a\n")
			s.write("b.csv", "id,ts,type\n1,9,b\n3,10,b\n")
			s.must("convert b.csv b.parquet")
			s.must("repartition a.csv --out mart")
			s.must("repartition a.csv --out typed")
			options := " --unique-by id --mode " + mode

			if got := s.try("repartition b.csv --out mart --newest-by ts" + options); got.code != exitUsage {
				t.Errorf("got the exit code %d, want a refusal to order numbers as texts", got.code)
			}
			s.wantChanges("repartition b.csv --out mart"+options, "", c.counts)
			s.wantOrders("mart", c.first, "2,,a", "3,10,b")

			if got := s.try("repartition b.parquet --out typed" + options); got.code == exitDone {
				t.Errorf("numbers were added to a column of text: %s", got.stdout)
			}
			s.wantOrders("typed", "1,,a", "2,,a")
			s.must("repartition typed --out typed --mode overwrite --type ts=bigint")
			s.wantChanges("repartition b.parquet --out typed"+options, "", c.counts)
			s.wantOrders("typed", c.first, "2,,a", "3,10,b")
		})
	}
}

func TestKeysInTheCalendarOfSpark2AreFound(t *testing.T) {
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
