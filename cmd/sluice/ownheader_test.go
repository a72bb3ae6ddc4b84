package main

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestADatasetWithoutAHeaderKeepsItsFirstRows(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	for _, rows := range []string{"anna,bonn\nbob,rome\n", "carl,oslo\n"} {
		s.write("in.csv", rows)
		s.must("repartition in.csv --out words --format csv --csv-no-header --mode append")
		s.must("repartition in.csv --out named --format csv --csv-no-header --csv-header --mode append")
		for _, job := range []string{"head words", "convert words o.parquet", "query 'from w' --input w=words",
			"repartition words --out o --format csv --merge-schema", "repartition words --out o --new --settle 0s"} {
			s.refused(job, exitUsage, "add --csv-no-header")
		}
	}
	rows := []string{"anna,bonn", "bob,rome", "carl,oslo"}
	s.wantAnswer("from w order by all", "--input w=words --csv-no-header --csv-header", rows...)
	s.wantAnswer("from w order by all", "--input w=named", rows...)
	s.must("repartition named --select '_c0 as name' --out renamed")
}

func TestADirectoryThatDoesNotFitItsTypeIsNamed(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("in/day=20240501/a.csv", "id\n1\n")
	s.refused("convert in o.parquet --type day=date --date-format yyyyMMdd", exitFailed, "day=20240501/a.csv", "in a query")
	s.wantAnswer("select strptime(day::varchar, '%Y%m%d')::date d from x", "--input x=in", "2024-05-01")
}
