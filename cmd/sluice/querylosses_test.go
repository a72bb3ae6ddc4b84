package main

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

const upsertOfFeed = " --mode upsert --unique-by id --newest-by ver"

func TestAFedUpsertErasesNoColumnThatAFileLacks(t *testing.T) {
	testpart.Only(t, "guards")
	for _, c := range []struct{ ending, sql, first, second string }{
		{"csv", "from t", "id,ver,city\n1,1,Graz\n", "id,ver,town\n1,2,Linz\n"},
		{"csv", "select id, ver, city from t", "id,ver,city\n1,1,Graz\n", "id,ver\n1,2\n"},
		{"json", "select id, ver, city from t", `{"id":1,"ver":1,"city":"Graz"}`, `{"id":1,"ver":2,"town":"Linz"}`},
	} {
		s := newScene(t, "", duckdbtest.Program(t).Path)
		job := queryNew(c.sql) + upsertOfFeed + " --merge-schema"
		s.write("landing/1."+c.ending, c.first)
		s.must(job)
		s.write("landing/2."+c.ending, c.second)
		s.leavesFiles(job, `lacks the column "city"`, "--type city=string")
		s.wantInMart("city", "1|Graz")
		s.must(job + " --type city=string")
		s.wantInMart("city", "1|NULL")
	}
}

func TestATombstoneNeedsNoOptionThatSkipsUpdates(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	job := queryNew("select id, ver, pay from t where id is not null") + upsertOfFeed
	s.write("landing/1.json", "{\"id\":1,\"ver\":1,\"pay\":1}\nnull\n")
	s.must(job)
	s.write("landing/2.json", "null\n{\"id\":1,\"ver\":2,\"pay\":1.5}\n")
	s.leavesFiles(job, "--widen")
	s.must(job + " --widen")
	s.wantInMart("pay", "1|1.5")
}

func TestAQueryDropsNoRescuedText(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("landing/1.csv", "id,ver,v\n1,1,10\n")
	s.must(queryNew("select id, ver, v from t") + upsertOfFeed)
	s.write("landing/2.csv", "id,ver,v\n1,2,ten\n")
	const rescue = upsertOfFeed + " --on-bad-record rescue"
	s.refused(queryNew("select id, ver, v from t")+rescue, exitUsage, "does not read the column _rescued")
	s.wantInMart("v", "1|10")
	s.must(queryNew("select id, ver, v, _rescued from t") + rescue + " --merge-schema")
	s.wantInMart("v, _rescued", `1|NULL|{"v":"ten"}`)
}

func TestAQueryThatOverwritesItsInput(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("a.csv", "id,k\n1,a\n2,b\n")
	s.must("repartition a.csv --partition-by k --out mart")
	const job = "query 'from t where id > 9' --input t=mart --out mart --mode overwrite"
	s.refused(job+" --on-bad-file skip", exitUsage, "would be lost")
	s.must(job)
	s.wantData("mart", "id BIGINT, k VARCHAR")
	s.must(job)
}

func TestAQueryOnAQuietDayNamesTheColumnWithoutAType(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("a.csv", "id,v\n1,\n")
	const job = "query 'select id, v * 2 as v from t' --input t=a.csv --out mart"
	s.refused(job, exitUsage, "no file has a value for v", "--type")
	s.must(job + " --type v=bigint")
	s.wantInMart("v", "1|NULL")
}
