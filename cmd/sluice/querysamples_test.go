package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"

	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// withLateFile writes more files than a sample has. They are equal, except for one that no sample takes.
func (s *scene) withLateFile(pattern, usual, late string) {
	s.Helper()
	for i := range 200 {
		content := usual
		if i == 101 {
			content = late
		}
		s.write(fmt.Sprintf(pattern, 100+i), content)
	}
}

// int96 returns a Parquet file with an id and some times as INT96.
func (s *scene) int96(times ...string) string {
	s.Helper()
	var rows []string
	for i, ts := range times {
		rows = append(rows, fmt.Sprintf(`{"id": %d, "ts": %q}`, i, ts))
	}
	fields := []arrow.Field{{Name: "id", Type: arrow.PrimitiveTypes.Int64},
		{Name: "ts", Type: &arrow.TimestampType{Unit: arrow.Nanosecond, TimeZone: "UTC"}, Nullable: true}}
	return string(s.parquetOfJSON(fields, "["+strings.Join(rows, ",")+"]", "impala",
		pqarrow.WithDeprecatedInt96Timestamps(true)))
}

const wholeTime, nanoTime = "2026-03-02T10:00:00Z", "2026-03-02T10:00:00.123456789Z"

func TestAQueryKeepsNanosecondsOutsideItsSample(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachTask(t, func(s *scene, flags string) {
		s.withLateFile("in/%d.parquet", s.int96(wholeTime), s.int96(wholeTime, nanoTime))
		for i, job := range []string{"'from t where id = 1'", "'select id, max(ts) as ts from t group by id' --unique-by id",
			"'from t' --new --settle 0"} {
			s.must(fmt.Sprintf("query %s --input t=in --out mart%d%s", job, i, flags))
			s.wantCSV(fmt.Sprintf("mart%d --where 'id = 1'", i), "1,"+nanoTime)
		}
		s.wantResult("from t where id = 1", "--input t=in"+flags, "id,ts", "1,"+nanoTime)
		s.withLateFile("in/%d.parquet", s.int96(wholeTime), s.int96(wholeTime, "2026-03-02T10:00:00.123456Z"))
		s.must("query 'from t where id = 1' --input t=in --out coarse" + flags)
		s.wantData("coarse", "id BIGINT, ts "+instant, "1|2026-03-02 10:00:00.123456+00")
	})
}

func TestAQueryRoundsNoKeyOutsideItsSample(t *testing.T) {
	testpart.Only(t, "e2e")
	const a, b = "1700000000.123456788", "1700000000.123456789"
	inEachTask(t, func(s *scene, flags string) {
		s.write("in/1.csv", "k,n\n"+strings.Repeat("1.5,0\n", textinfer.MaxFileBytes/4)+a+",1\n"+b+",1\n")
		in := " --input t=in --unique-by id" + flags
		for i, sql := range []string{"select k as id, n from t", "select k as id, max(n) as n from t group by k"} {
			s.must(fmt.Sprintf("query '%s' --out mart%d%s", sql, i, in))
			s.wantCSV(fmt.Sprint("mart", i), "1.5,0", a+",1", b+",1")
		}
		s.refused("query 'select k as id, n from t order by k desc limit 2' --out top"+in, exitFailed, "k=string")
	})
}

func TestAQueryComparesNoDateOutsideItsSampleByCharacters(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachTask(t, func(s *scene, flags string) {
		file := func(due string) string {
			return string(s.parquetOfJSON([]arrow.Field{{Name: "due", Type: arrow.BinaryTypes.String, Nullable: true}},
				fmt.Sprintf(`[{"due": %q}]`, due), "another"))
		}
		const later = "select due, count(*) as n from t where due > '2025-01-01' group by due"
		in := " --input t=in" + flags
		refused := func(sql, late string) {
			s.Helper()
			s.refused(`query "`+sql+`" --out mart`+in, exitUsage, "column due of t", late, "strptime")
		}
		s.withLateFile("in/%d.parquet", file("2024-01-05"), file("13/06/2026"))
		refused(later, "13/06/2026")
		refused("select max(due) from t", "13/06/2026")
		s.wantResult("select count(*) as n from t where strptime(due, ['%Y-%m-%d', '%d/%m/%Y']) > '2025-01-01'",
			in, "n", "1")
		s.wantResult("select max(due) as d from t", in+" --type due=string", "d", "2024-01-05")

		s.withLateFile("in/%d.parquet", file("2024-01-05"), file("2026-06-13"))
		s.wantResult(later, in, "due,n", "2026-06-13,1")
		s.withLateFile("in/%d.parquet", file("13/06/2026"), file("01/07/2026"))
		s.wantResult("select max(due) as d from t", in, "d", "01/07/2026")
		s.withLateFile("in/%d.parquet", file("13/06/2024"), file("02MAR2026"))
		s.refused(`query "`+later+`"`+in, exitFailed, "02MAR2026")
		s.withLateFile("in/%d.parquet", file("10:00:00"), file("9:05:00"))
		refused("select due from t where due < '09:30:00' group by due", "9:05:00")

		// A date among other texts does not decide their order.
		s.withLateFile("in/%d.parquet", file("open"), file("13/06/2026"))
		s.wantResult("select min(due) as d from t", in, "d", "13/06/2026")
	})
}

func TestAQueryComparesTimesOfDayInTextAsTimes(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachTask(t, func(s *scene, flags string) {
		for _, at := range [][3]string{{"9:05:00", "17:00:00", "17:30:00"}, {"9:05", "17:00", "17:30"},
			{"12:05 AM", "5:00 PM", "10:30:00 pm"}, {"09:05", "17:00", "17:30"}} {
			s.write("in.csv", fmt.Sprintf("id,t\n2,%s\n1,%s\n3,%s\n4,\n", at[1], at[0], at[2]))
			in := "--input r=in.csv" + flags
			s.wantResult("select min(t) as a, max(t) as z from r", in, "a,z", at[0]+","+at[2])
			s.wantResult("select id from r order by t limit 1", in, "id", "1")
			s.wantResult("from r where t >= '17:00:00' and t < '17:00:01'", in, "id,t", "2,"+at[1])
			s.wantResult("from r where t > '17:00:00'", in, "id,t", "3,"+at[2])
			s.wantCSV(`in.csv --where "t > '17:00:00'"`, "3,"+at[2])
		}
		s.write("in.csv", "t\n9:05:00\n17:30:00\n")
		s.must("repartition in.csv --out stored")
		s.wantResult("select max(t) as t from r", "--input r=stored"+flags, "t", "17:30:00")
		s.wantResult("select max(t) as t from r", "--input r=stored --type t=string"+flags, "t", "9:05:00")
		s.refused("query 'select greatest(t, t) from r' --input r=stored"+flags, exitUsage, `"t"::TIME`)
		s.wantResult("select max(t::TIME) = '17:30' as ok from r", "--input r=stored"+flags, "ok", "true")
	})
}

func TestNoDirectoryOrTextDropsNanoseconds(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.write("fine.parquet", s.int96(wholeTime, nanoTime))
	const job = "repartition fine.parquet --partition-by ts --out "
	s.refused(job+"mart", exitUsage, "row 1", "ts=timestamp(9)", "ts=timestamp:truncate")
	s.refused(job+"mart --write-partition-columns --execution staged", exitUsage, "ts=timestamp(9)")
	s.must(job + "mart --type 'ts=timestamp(9)'")
	s.wantDirs("mart", "ts=2026-03-02 10%3A00%3A00", "ts=2026-03-02 10%3A00%3A00.123456789")
	s.must(job + "coarse --type ts=timestamp:truncate")
	s.wantDirs("coarse", "ts=2026-03-02 10%3A00%3A00", "ts=2026-03-02 10%3A00%3A00.123456")
	s.must(job + "whole --where 'id = 0'")
	s.must("repartition fine.parquet --partition-by 'day(ts)' --out days")
	s.wantCSV("fine.parquet --type ts=string", "0,2026-03-02T10:00:00", "1,2026-03-02T10:00:00.123456789")
}

func TestNewRowsJoinTheDirectoryOfAnotherWriter(t *testing.T) {
	testpart.Only(t, "gate")
	for _, c := range [][2]string{{"2026-03-02T10%3A00%3A00", "2026-03-02T10:00:00"}, {"New%20York", "New York"},
		{"2026-03-02%2010%3A00%3A00.000000", "2026-03-02 10:00:00"}} {
		s := newScene(t, "", "")
		dir := "k=" + c[0]
		s.write("mart/"+dir+"/a.parquet", string(s.parquetOfJSON([]arrow.Field{
			{Name: "id", Type: arrow.PrimitiveTypes.Int64, Nullable: true},
			{Name: "v", Type: arrow.PrimitiveTypes.Int64, Nullable: true},
		}, `[{"id": 1, "v": 0}, {"id": 2, "v": 0}]`, "another")))
		for i, job := range []string{"--mode upsert --unique-by id", "--mode upsert --unique-by id --execution staged",
			"--mode upsert --unique-by id --new --settle 0", "--mode append"} {
			s.write(fmt.Sprintf("in%d/a.csv", i), fmt.Sprintf("id,v,k\n1,%d,%s\n", i+1, c[1]))
			s.must(fmt.Sprintf("repartition in%d --out mart --partition-by k %s", i, job))
			s.wantDirs("mart", dir)
		}
		s.wantCSV("mart --select id,v", "1,3", "1,4", "2,0")
	}
}

func TestTheMessagesOfAQueryAreAboutItsValues(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachTask(t, func(s *scene, flags string) {
		s.write("a.csv", "id,ts,price\n1,2026-03-02T23:30:00-05:00,1.50\n")
		s.write("b.csv", "id,ts,price\n2,2026-03-03T23:30:00-05:00,call\n")
		job := "query 'from t' --out mart --format csv --mode append" + flags
		for _, more := range []string{"", "", " --range-by id"} {
			s.wantSaid(s.must(job+" --input t=a.csv"+more), "so far", false)
		}
		r := s.must(job + " --input t=b.csv")
		s.wantSaid(r, "column price has numbers with fractions", true)
		s.wantSaid(r, "column ts has", false)
		for _, more := range []string{"", " --unique-by id"} {
			s.refused(`query "select id, '' as team from t" --input t=a.csv --out teams --partition-by team`+more+flags,
				exitUsage, `sluice: the query's result: partition column "team"`)
		}
	})
}
