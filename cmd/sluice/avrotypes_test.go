package main

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestAnInvalidDecimalOfAvroIsReadAsBytes(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.avro("a.avro", 1, "amount", `{"type":"bytes","logicalType":"decimal","precision":64,"scale":127}`, avroBytes("ab"))
	s.must("repartition a.avro --no-shuffle --out mart")
	s.wantData("mart", "id INTEGER, amount BLOB", "1|ab")
}

func TestATypeMakesTimesOfTheNumbersOfAvro(t *testing.T) {
	testpart.Only(t, "e2e")
	duckDB := duckdbtest.Program(t).Path
	for name, c := range map[string]struct {
		schema, unit string
		value        int64
	}{
		"declared unit": {debeziumMicros, "", mayMillis * 1000},
		"stated unit":   {`"long"`, ":s", mayMillis / 1000},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, "", duckDB)
			s.avro("a.avro", 1, "paid", c.schema, avroLong(c.value))
			s.must("repartition a.avro --partition-by 'day(paid)' --out mart --type paid=timestamp" + c.unit)
			s.wantDirs("mart", "paid_day=2024-05-01")
			s.wantRows("select paid from "+s.table("mart"), "2024-05-01 10:00:00+00")
		})
	}
}
