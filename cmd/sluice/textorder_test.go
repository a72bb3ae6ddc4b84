package main

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestAQueryDecidesWhetherTextsAreVersions(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("in.csv", "id,v\n1,3.10\n1,3.9\n")
	s.refused("repartition in.csv --out mart --unique-by id --newest-by v", exitUsage, "'v' || COLUMN")
	s.must(`query "select *, 'v' || v as o from t" --input t=in.csv --out mart --unique-by id --newest-by o`)
	s.wantCSV("mart", "1,3.10,v3.10")
}

func TestEveryVerbKeepsTheNewestText(t *testing.T) {
	testpart.Only(t, "e2e")
	for _, c := range []struct{ older, newer string }{
		{"9:05:00", "10:40:00"}, {"v9", "v10"}, {"1.9.0", "1.10.0"}, {"11:05 AM", "1:05 PM"}, {"12/2025", "01/2026"},
		{"0/16B3748", "0/16B37A0"}, {"0/FFFFFF", "0/1000000"}, {"9:05:00.25", "9:05:00.5"}, {"31DEC2025", "02MAR2026"},
	} {
		s := newScene(t, "", duckdbtest.Program(t).Path)
		const key = " --unique-by id --newest-by v --out "
		const query = "query 'select * from t' --input t=in"
		s.write("in/1.csv", "id,v\n1,"+c.newer+"\n")
		feeds := func() {
			s.must("repartition in --new --settle 0 --mode upsert" + key + "fed")
			s.must("repartition in --new --settle 0 --mode upsert --format delta" + key + "table")
			s.must(query + " --new --settle 0 --mode upsert" + key + "fedquery")
		}
		feeds()
		s.write("in/2.csv", "id,v\n1,"+c.older+"\n")
		feeds()
		s.must("repartition in" + key + "once")
		s.must("convert in one.csv --unique-by id --newest-by v")
		s.must(query + key + "queried")
		s.must("repartition in --out all")
		s.must("compact all --unique-by id --newest-by v")
		for _, out := range []string{"fed", "table", "fedquery", "once", "one.csv", "queried", "all"} {
			s.wantCSV(out, "1,"+c.newer)
		}
	}
}

func TestTwoOrdersOfVersionsAreRefusedOnlyIfTheyKeepOtherRows(t *testing.T) {
	s := newScene(t, "", "")
	const job = " --out mart --mode upsert --unique-by id --newest-by v"
	s.write("1.csv", "id,v\n1,3.9\n1,2.10\n2,3.10\n")
	s.must("repartition 1.csv" + job)
	s.write("2.csv", "id,v\n1,3.10\n")
	s.refused("repartition 2.csv"+job, exitUsage, `column "v"`)
	s.wantCSV("mart --sort-within id", "1,3.9", "2,3.10")
	s.must("repartition 2.csv --out mart --mode append")
	s.refused("compact mart --unique-by id --newest-by v", exitUsage, `column "v"`)
}

func TestEveryVerbComparesADateWithTheDayThatATextSpells(t *testing.T) {
	testpart.Only(t, "gate")
	for _, c := range []struct{ before, after, day string }{
		{"31DEC2024", "02MAR2026", "2025-01-01"},
		{"12/2024", "03/2026", "2025-01-01"},
		{"2026-03-02T23:30:00-05:00", "2026-03-03T00:30:00+02:00", "2026-03-03"},
	} {
		s := newScene(t, "", "")
		s.write("in.csv", "id,day\n1,"+c.before+"\n2,"+c.after+"\n")
		where := ` --where "day >= '` + c.day + `'"`
		for out, options := range map[string]string{"files": "", "table": " --format delta"} {
			s.must("repartition in.csv --type day=string --out " + out + options)
			s.wantCSV(out+where, "2,"+c.after)
		}
		s.must("repartition files --out fed --new --settle 0" + where)
		s.wantCSV("fed", "2,"+c.after)
		for _, out := range []string{"files", "table"} {
			s.must("delete " + out + where)
			s.wantCSV(out, "1,"+c.before)
		}
	}
}

func TestAConditionDoesNotOrderCategoriesByTheAlphabet(t *testing.T) {
	s := newScene(t, "", "")
	sizes := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int8, ValueType: arrow.BinaryTypes.String, Ordered: true}
	fields := []arrow.Field{{Name: "id", Type: arrow.PrimitiveTypes.Int64}, {Name: "size", Type: sizes}}
	const rows = `[{"id":1,"size":"small"},{"id":2,"size":"mid"},{"id":3,"size":"large"},{"id":4,"size":"xl"}]`
	s.write("in/a.parquet", string(s.parquetOfJSON(fields, rows, "pyarrow", pqarrow.WithStoreSchema())))
	s.must("convert in in.arrow")
	for _, job := range []string{
		"repartition in --out mart", "repartition in --out mart --new --settle 0", "convert in out.csv --select id",
		"repartition in --out table --format delta", "head in", "head in.arrow", "convert in.arrow out.parquet", "delete in",
	} {
		s.refused(job+` --where "size < 'mid'"`, exitUsage, "ordered categories", "in ('small')")
	}
	s.refused(`head in --select 'size as s' --where "s < 'mid'"`, exitUsage, "ordered categories")
	s.refused(`repartition in --out mart --mode upsert --unique-by id --delete-where "size < 'mid'"`, exitUsage,
		"ordered categories")
	s.wantCSV(`in --where "size in ('small')"`, "1,small")
	s.wantCSV(`in --where "size >= 'xl'"`, "4,xl")
	s.wantCSV(`in --where "size < text 'mid'"`, "3,large")
	s.wantCSV(`in --where "size < 'mid'" --type size=string`, "3,large")
}

func TestADeleteComparesHoursWithoutAZero(t *testing.T) {
	for _, layout := range []string{"", " --partition-by t"} {
		s := newScene(t, "", "")
		s.write("in.csv", "id,t\n1,9:05:00\n2,14:30:00\n3,18:00:00\n")
		s.must("repartition in.csv --out mart" + layout)
		s.must(`delete mart --where "t > '17:00:00'"`)
		s.wantCSV("mart --select id --sort-within id", "1", "2")
	}
}
