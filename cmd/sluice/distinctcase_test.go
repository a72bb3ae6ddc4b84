package main

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// Once a file has had both t and T, a T never stands in for t. Otherwise it does.
func TestAColumnInAnotherCaseStaysApartInLaterFiles(t *testing.T) {
	testpart.Only(t, "e2e")
	for _, c := range []struct{ name, first, last string }{
		{"two columns", `{"id":1,"t":1,"T":901}`, ","}, {"one column", `{"id":1,"t":1}`, ",902"},
	} {
		for _, ending := range []string{".jsonl", ".csv", ".parquet"} {
			t.Run(c.name+ending, func(t *testing.T) {
				s := newScene(t, "", duckdbtest.Program(t).Path)
				for _, day := range [][2]string{{"1", c.first}, {"2", `{"id":2,"T":902}`}, {"3", `{"id":3,"T":902}`}} {
					file := "in/" + day[0] + ending
					s.write("source.jsonl", day[1]+"\n")
					s.must("convert source.jsonl " + file)
					s.must("query 'select id, t from x' --input x=in --new --settle 0s --out query")
					s.must("repartition in --select id,t --new --settle 0s --out feed")
					s.must("repartition " + file + " --select id,t --mode append --out append")
					s.must("repartition " + file + " --select id,t --mode append --format delta --out delta")
					s.must("repartition " + file + " --select id,t --mode upsert --unique-by id --out upsert")
				}
				s.must("repartition in --select id,t --merge-schema --out once")
				s.must("query 'select id, t from x' --input x=in --merge-schema --out onequery")
				for _, out := range []string{"query", "feed", "append", "delta", "upsert", "once", "onequery"} {
					s.wantAnswer("select id, t from "+out+"_ order by id", "--input "+out+"_="+out, "1,1", "2"+c.last, "3"+c.last)
				}
			})
		}
	}
}

func TestAConditionNeverTakesAColumnForOneInAnotherCase(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("1.csv", "id,t,T\n1,1,901\n")
	s.write("2.csv", "id,T\n2,1\n")
	s.must("convert 1.csv in/1.parquet")
	s.must("convert 2.csv in/2.parquet")
	s.must("convert in one.csv --merge-schema --select id --where 't = 1'")
	s.wantFile("one.csv", "id\n1\n")
	s.must("convert in null.csv --merge-schema --select id --where 't is null'")
	s.wantFile("null.csv", "id\n2\n")
	s.wantAnswer("select id from x where t = 1", "--input x=in --merge-schema", "1")
	s.wantAnswer("select id from x where t is null", "--input x=in --merge-schema", "2")

	s.must("repartition 1.csv --select id,t --out o")
	s.refused("repartition 2.csv --out o --mode append", exitUsage, `"T"`)
}
