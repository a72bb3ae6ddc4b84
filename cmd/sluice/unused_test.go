package main

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestOptionsForReadingTextNeedText(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.parquet("in.parquet", "SELECT 'Köln' city, 1.125::DOUBLE AS share")
	s.write("in.csv", "city;share\nGraz;2,5\n")
	const toCSV = "convert in.parquet out.csv --mode overwrite "
	s.wantWarning(toCSV+"--encoding cp1252", "--encoding has no effect.*--csv-bom", true)
	s.wantWarning(toCSV+"--decimal ,", "--decimal has no effect", true)
	s.wantWarning(toCSV+"--csv-delimiter ';' --csv-null NA", "", false)
	s.wantRows("FROM read_csv('out.csv', delim = ';')", "Köln|1.125")
	s.wantWarning("convert in.parquet out.parquet --csv-delimiter ';'", "--csv-delimiter has no effect", true)

	const query = "query 'FROM a' --input a=in.parquet --out result --mode overwrite --decimal ,"
	s.wantWarning(query, "--decimal has no effect", true)
	s.wantWarning("query 'FROM a UNION ALL FROM b' --input a=in.parquet --input b=in.csv --out both --decimal ,", "", false)

	// The dataset stores the option, which the second job has not been given.
	s.wantWarning("repartition in.csv --out mart --mode append --decimal ,", "", false)
	s.wantWarning("repartition in.parquet --out mart --mode append", "", false)
}
