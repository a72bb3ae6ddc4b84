package main

import (
	"fmt"
	"os"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// inEachDivision runs a test with queries that one task runs, and with queries whose tasks read splits.
func inEachDivision(t *testing.T, test func(s *scene, flags string)) {
	for _, flags := range []string{"", " -n 2", " --partition-by id"} {
		t.Run(flags, func(t *testing.T) { test(newScene(t, "", duckdbtest.Program(t).Path), flags) })
	}
}

func TestAQueryChangesNoValueToKeepAType(t *testing.T) {
	testpart.Only(t, "guards")
	inEachDivision(t, func(s *scene, flags string) {
		job := queryNew("select id, zip from t") + flags
		s.write("landing/1.csv", "id,zip\n1,80331\n")
		s.must(job)
		s.write("landing/2.csv", "id,zip\n2,01099\n")
		s.leavesFiles(job, "01099", "--widen --type zip=string")
		s.refused(job+" --type zip=string", exitUsage, "add --widen")
		s.must(job + " --widen --type zip=string")
		s.write("landing/3.csv", "id,zip\n3,7\n")
		s.must(job)
		s.wantInMart("zip", "1|80331", "2|01099", "3|7")
	})
}

func TestAQueryRoundsNoLongNumber(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("landing/1.csv", "id,n\n1,2.5\n")
	s.must(queryNew("from t"))
	s.write("landing/2.csv", "id,n\n2,1234567890123456789\n")
	s.leavesFiles(queryNew("from t"), "1234567890123456789")
	s.wantInMart("n", "1|2.5")
}

func TestAQueryWidensItsFeedAndItsOutput(t *testing.T) {
	testpart.Only(t, "guards")
	inEachDivision(t, func(s *scene, flags string) {
		job := queryNew("select id, n * 2 as twice from t") + flags
		s.write("landing/1.csv", "id,n\n1,2\n")
		s.must(job)
		s.write("landing/2.csv", "id,n\n2,2.25\n")
		s.leavesFiles(job, "use --widen")
		s.wantSaid(s.must(job+" --widen"), "twice becomes DOUBLE", true)
		s.write("landing/3.csv", "id,n\n3,0.25\n")
		s.must(job)
		s.wantInMart("twice", "1|4.0", "2|4.5", "3|0.5")
	})
}

func TestAnAppendOfAQueryFollowsTheContract(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	const job = "query 'from t' --input t=day.csv --out mart --mode append"
	s.write("day.csv", "id,n\n1,\n")
	s.must(job)
	s.write("day.csv", "id,n\n2,7\n")
	s.must(job)
	s.write("day.csv", "id,n\n3,2.5\n")
	s.refused(job, exitFailed, "use --widen")
	s.must(job + " --widen --key third")
	s.must(job + " --widen --key third")
	s.wantData("mart", "id BIGINT, n DOUBLE", "1|NULL", "2|7.0", "3|2.5")
	s.write("day.csv", "id,n,more\n4,1,x\n")
	s.refused(job, exitUsage, `no column "more"`, "--merge-schema")
	s.must(job + " --merge-schema")
}

func TestTheFirstValuesGiveAQueryItsTypes(t *testing.T) {
	testpart.Only(t, "guards")
	inEachDivision(t, func(s *scene, flags string) {
		job := queryNew("select id, n, m * 2 as m, upper(note) as note, year(day) as y, qty from t") + flags
		s.write("landing/0.csv", "id,n,m,note,day\n")
		s.wantSaid(s.must(job), "1 without rows", true)
		s.write("landing/1.csv", "id,n,m,note,day\n1,,,,\n")
		s.refused(queryNew("select qty from t"), exitUsage, `"qty" not found`, "--type COLUMN=TYPE")
		s.wantSaid(s.must(job+" --type qty=int"), "reads null for qty", true)
		s.write("landing/2.csv", "id,n,m,note,day,qty\n2,7,3,a,2026-03-02,1\n")
		s.must(job)
		s.wantRows("select id, typeof(n), n, m, note, y, qty from 'mart/**/*.parquet'",
			"1|BIGINT|NULL|NULL|NULL|NULL|NULL", "2|BIGINT|7|6|A|2026|1")
	})
}

func TestAnOutputThatIsNotRewrittenKeepsTheTypeOfAnEmptyFirstDay(t *testing.T) {
	testpart.Only(t, "guards")
	for _, format := range []string{"delta", "arrow"} {
		s := newScene(t, "", duckdbtest.Program(t).Path)
		job := queryNew("select id, n, m * 2 as m from t") + " --format " + format
		s.write("landing/1.csv", "id,n,m\n1,,\n")
		s.wantSaid(s.must(job), "gets the type string", format == "delta")
		s.write("landing/2.csv", "id,n,m\n2,7,3\n")
		s.must(job)
		s.write("landing/3.csv", "id,n,m\n3,8,0.25\n")
		s.leavesFiles(job, "--widen")
		s.must(job + " --widen")
		r := s.must("query 'from m' --input m=mart --format ndjson")
		s.wantSaid(r, `{"id":2,"n":"7","m":6`, true)
		s.wantSaid(r, `{"id":3,"n":"8","m":0.5}`, true)
	}
}

func TestAFileThatLacksAColumnOfTheQueryIsSetAside(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	job := queryNew("select * exclude (status) from t where status is distinct from 'open'")
	s.write("landing/1.csv", "id,status,n\n1,paid,5\n")
	s.write("landing/2.csv", "id,n\n2,6\n")
	s.write("landing/3.csv", "id,Status\n3,paid\n")
	s.leavesFiles(job, `lacks the column "status" of the query`, "2.csv")
	s.wantInMart("n", "1|5", "3|NULL")
	s.write("landing/4.csv", "id,state,n\n4,open,8\n")
	s.leavesFiles(job+" --merge-schema", "4.csv", `if "state" is its new name`)
	s.write("landing/5.jsonl", `{"id":5}`)
	s.leavesFiles(job+" --exclude '[123].csv'", "4.csv")
	s.wantInMart("n", "1|5", "2|6", "3|NULL", "5|NULL")
}

func TestAQueryThatUpsertsRefusesARenamedColumn(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("in/1.csv", "id,amount\n1,5\n")
	s.write("in/2.csv", "id\n2\n")
	const flags = " as total from t' --input t=in --merge-schema --out mart --mode upsert --unique-by id"
	s.must("query 'select id, amount" + flags)
	s.write("in/3.csv", "id,price\n3,7\n")
	s.refused("query 'select id, amount"+flags, exitUsage, `3.csv lacks the column "amount"`)
	s.must("query 'select id, coalesce(amount, price)" + flags)
	s.wantCSV("mart", "1,5", "2,", "3,7")
}

func TestAQueryReadsDurationsInTheUnitOfItsFeed(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	id := 0
	write := func(unit arrow.TimeUnit, value int64) {
		id++
		fields := []arrow.Field{{Name: "id", Type: arrow.PrimitiveTypes.Int64},
			{Name: "talk", Type: &arrow.DurationType{Unit: unit}}}
		meta := filemeta.OfArrow(fields, []string{"id", "talk"})[0]
		s.check(os.MkdirAll("landing", 0o700))
		s.sql(fmt.Sprintf("COPY (SELECT %d::bigint AS id, %d::bigint AS talk) TO 'landing/%[1]d.parquet' "+
			"(KV_METADATA {'%[3]s': '%[4]s'})", id, value, meta.Key, *meta.Value))
	}
	job := queryNew("select id, talk // 1000 as ms from t")
	write(arrow.Microsecond, 30e6)
	write(arrow.Millisecond, 30e3)
	s.must(job)
	write(arrow.Second, 30)
	s.must(job)
	write(arrow.Nanosecond, 30e9)
	s.must(job)
	s.wantInMart("ms", "1|30000", "2|30000", "3|30000", "4|30000")
}
