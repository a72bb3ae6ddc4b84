package main

import "testing"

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
