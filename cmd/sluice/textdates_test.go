package main

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestTextPartitionsAreComparedWithTheCurrentDate(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	const days = "SELECT age, (current_date - age)::VARCHAR dt, dt AS note FROM unnest([0, 10, 40, 400, NULL]) t(age)"
	s.parquet("days.parquet", days)
	s.parquet("today.parquet", "SELECT 1 age, current_date::VARCHAR dt, dt AS note")
	s.parquet("odd.parquet", "SELECT 2 age, '20200101' dt, dt AS note")
	const old, recent = " 'dt < current_date - 30'", ` "dt > now() - interval '5 days'"`
	for name, out := range outputKinds {
		out += " --partition-by dt"
		s.must("repartition days.parquet " + out)
		s.must("repartition days.parquet --mode append " + out)
		s.wantRows("SELECT DISTINCT age FROM "+s.copyOf(name+" --where"+old), "40", "400")
		s.wantSaid(s.must("compact "+name+" --where"+old), "4 in, 2 out", true)
		s.must("repartition today.parquet --mode overwrite " + out + " --replace-where" + recent)
		s.must("delete " + name + " --where" + old)
		s.wantRows("SELECT age FROM "+s.copyOf(name), "1", "10", "10", "NULL", "NULL")

		s.refused("delete "+name+" --where 'note < current_date'", exitUsage, `"note" is text`)
		s.refused("head "+name+" --where 'note < current_date'", exitUsage, `"note" is text`)
		s.must("repartition odd.parquet --mode append " + out)
		for _, line := range []string{"delete " + name + " --where" + old, "compact " + name + " --where" + old,
			"head " + name + " --where" + old,
			"repartition today.parquet --mode overwrite " + out + " --replace-where" + recent} {
			s.refused(line, exitUsage, `has the text "20200101"`)
		}
	}
}
