package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// inEachTask runs a test with queries that one task runs, and with divided ones.
func inEachTask(t *testing.T, test func(s *scene, flags string)) {
	for _, flags := range []string{"", " -n 2"} {
		t.Run(flags, func(t *testing.T) { test(newScene(t, "", duckdbtest.Program(t).Path), flags) })
	}
}

// wantResult compares the lines that a query prints, in any order and with the header.
func (s *scene) wantResult(sql, rest string, lines ...string) {
	s.Helper()
	got := s.must(`query "` + sql + `" ` + rest).stdout
	s.wantLines(sql, strings.Split(strings.TrimSpace(got), "\n"), lines)
}

func TestAQueryReadsStoredTextAsText(t *testing.T) {
	testpart.Only(t, "e2e")
	const header = "id,zip,app,ts,amount\n"
	const sql = "select id, zip as code, app, ts, amount * 100 as cents from "
	inEachTask(t, func(s *scene, flags string) {
		s.write("first/monday.csv", header+"1,01099,3.9,soon,1\n2,20095,3.10,2026-03-02T23:30:00-05:00,2\n")
		s.write("landing/tuesday.csv", header+"3,80331,3.20,2026-03-03T23:30:00-05:00,3\n")
		for i, options := range []string{"--mode append", "--mode upsert --unique-by id", "--new --settle 0s",
			"--mode append --format delta", "--mode append --partition-by app", "--mode append --format arrow"} {
			for _, zone := range []string{"first", "landing"} {
				s.must(fmt.Sprintf(`query '%s"%s"' --input %[2]s=%[2]s --out mart%d %s%s`, sql, zone, i, options, flags))
			}
			s.wantResult("select code, app, ts, cents from m where id > 1", fmt.Sprint("--input m=mart", i),
				"code,app,ts,cents", "20095,3.10,2026-03-02T23:30:00-05:00,200", "80331,3.20,2026-03-03T23:30:00-05:00,300")
		}
		// The query can compute with the numbers whose text it passes on.
		s.must("query 'select id, zip as code, app, ts, (app * 10)::bigint as cents from t' --input t=landing --out mart0 " +
			"--mode append" + flags)
		s.wantRows("select code, app from 'mart0/*.parquet' where cents = 32", "80331|3.20")
	})
}

func TestAQueryOrdersNumbersThatItsOutputStoresAsText(t *testing.T) {
	testpart.Only(t, "guards")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("first.csv", "id,price\n1,call\n")
	s.write("second.csv", "id,price\n2,9.50\n3,100.10\n")
	s.must("query 'from t' --input t=first.csv --out mart")
	const into = " --input t=second.csv --out mart --mode append"
	s.must("query 'from t order by price desc limit 1'" + into)
	s.must("query 'select 4 as id, max(price) as price from t'" + into)
	s.must("query 'select 4 + count(*) as id, price from t group by price order by price limit 1'" + into)
	s.write("zips.jsonl", `{"zip":80331}`+"\n"+`{"zip":9000}`+"\n"+`{"zip":900}`+"\n")
	s.must("query 'select 6 as id, min(zip) as price from t where zip > 900.5' --input t=zips.jsonl --out mart " +
		"--mode append")
	s.must("query 'select max(id) as id, price from t where id = 2 group by price'" + into)
	s.wantCSV("mart --sort-within id", "1,call", "2,9.50", "3,100.10", "4,100.10", "5,9.50", "6,9000")
}

func TestAQueryReadsStoredTextInFieldsAndDirectories(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachTask(t, func(s *scene, flags string) {
		job := "query 'from t' --out mart --mode append --partition-by hour" + flags
		s.write("a/hour=unknown/1.jsonl", `{"id":1,"seen":{"at":"never","n":1}}`)
		s.write("b/hour=2026-03-02T10%3A00%3A00/1.jsonl", `{"id":2,"seen":{"at":"2026-03-02T10:00:00+02:00","n":2}}`)
		s.must(job + " --input t=a")
		s.must(job + " --input t=b")
		s.wantInMart("seen.at, seen.n", "1|never|1", "2|2026-03-02T10:00:00+02:00|2")
		s.wantDirs("mart", "hour=unknown", "hour=2026-03-02T10%3A00%3A00")
	})
}

func TestAQueryKeepsTheCellsThatItPassesOn(t *testing.T) {
	testpart.Only(t, "e2e")
	const header, first = "id,ts,price,day,n", "1,2026-03-02T23:30:00-05:00,10.50,31.12.2025,NA"
	const second = "2,2026-03-02T10:30:00+02:00,3.20,01.01.2026,4"
	inEachTask(t, func(s *scene, flags string) {
		s.write("landing/a.csv", header+"\n"+first+"\n"+second+"\n")
		s.write("ids.csv", "id,price\n2,1.10\n")
		in := "--input t=landing" + flags
		s.wantResult("from t", in, header, first, second)
		s.wantResult("from t where price > 5 and ts > '2026-03-03' and day < '2026-01-01' and n is null", in, header, first)
		s.wantResult("select price as p, price * 2 as twice from t order by p limit 1", in, "p,twice", "3.20,6.4")
		s.wantResult("select * exclude (ts, day) replace (n + 1 as n) from t order by 2 limit 1", in,
			"id,price,n", "2,3.20,5")
		s.wantResult("select a.price, i.* from t a join i using (id) where a.price > i.price", in+" --input i=ids.csv",
			"price,id,price_1", "3.20,2,1.10")
		s.wantResult("select max(price) as most, count(n) as n from t", in, "most,n", "10.5,1")
		s.wantResult("select * from (select price from t) where price > 5", in, "price", "10.5")

		job := queryNew("from t where price > 0") + " --format csv" + flags
		s.must(job)
		s.write("landing/b.csv", header+"\n3,2026-03-04T10:30:00+02:00,1.00,13.01.2026,NA\n")
		s.must(job)
		s.write("landing/c.csv", header+"\n4,,2,,5\n")
		s.must(job)
		s.wantText("mart", header, first, second, header, "3,2026-03-04T10:30:00+02:00,1.00,13.01.2026,NA",
			header, "4,,2,,5")

		// The output has the types of the values, also after a job that has staged its result.
		s.must("query 'from t' --input t=mart --out mart --mode overwrite --format csv" + flags)
		s.write("more.csv", header+"\n5,,10,,1\n6,,4,,1\n")
		s.must("repartition more.csv --out mart --mode append --format csv --where 'price > 5'")
		s.wantResult("select count(*) as n from t", "--input t=mart", "n", "5")

		s.write("a.jsonl", `{"id":1,"price":3.20,"ts":"2026-03-02T23:30:00-05:00","v":4}`+"\n"+`{"id":2,"v":"no"}`+"\n")
		s.wantResult("from t where price > 1", "--input t=a.jsonl --format ndjson"+flags,
			`{"id":1,"price":3.20,"ts":"2026-03-02T23:30:00-05:00","v":4}`)
		s.wantResult("select ts, price from t where id = 1", "--input t=a.jsonl"+flags, "ts,price",
			"2026-03-02T23:30:00-05:00,3.2")
	})
}

func TestAQueryComparesDatesInTextAsDates(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachTask(t, func(s *scene, flags string) {
		for i, days := range [][3]string{{"13/06/2024", "07/01/2025", "02/01/2026"}, {"6/13/2024", "7/1/2025", "2/1/2026"},
			{"13.06.2024 10:00", "2025-07-01", "02.01.2026"}, {"13JUN2024", "07JAN2025", "02JAN2026"},
			{"2024/06/13", "2025/01/01", "2026/02/01"}, {"12/2024", "07/2025", "02/2026"}} {
			file := fmt.Sprintf("rents%d.parquet", i)
			s.parquet(file, fmt.Sprintf("from (values ('%s', 4), ('%s', 7), ('%s', 8), (null, 1)) v(due, rent)",
				days[0], days[1], days[2]))
			in := "--input r=" + file + flags
			s.wantResult("from r where due >= '2025-01-01'", in, "due,rent", days[1]+",7", days[2]+",8")
			if i == 0 {
				s.wantResult("select rent from r where due between '2025-01-07' and '2026-01-01'", in, "rent", "7")
				s.wantResult("select max(due), min(due) as a from r", in, "max(due),a", days[2]+","+days[0])
				s.wantResult("select due as d from r order by 1 limit 1", in, "d", days[0])
				s.wantResult("select rent from r where due >= (select max(due) from r)", in, "rent", "8")
				s.refused(`query "select greatest(due, due) from r" `+in, exitUsage, `strptime("due", '%d/%m/%Y')`)
			}
		}
		for day := range 40 {
			s.write(fmt.Sprintf("days/dt=%02d-%02d-2026/a.csv", day%28+1, day/28+1), "n\n1\n")
		}
		s.wantResult("select count(*) as n from d where dt >= '2026-02-01'", "--input d=days"+flags, "n", "12")
		s.must(`query "from d where dt >= '2026-02-01'" --input d=days --out mart --new --settle 0s` + flags)
		s.wantRows("select count(*) from 'mart/*.parquet'", "12")
		s.write("landing/dt=13-01-2026/a.csv", "n\n1\n")
		s.must(`query "from d where dt >= '2026-01-01'" --input d=landing --out early --new --settle 0s` + flags)
		s.wantData("early", "n BIGINT, dt VARCHAR", "1|13-01-2026")
	})
}

func TestAQueryRefusesToOrderOpenDates(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachTask(t, func(s *scene, flags string) {
		s.write("landing/a.csv", "due,rent,note\n06/01/2024,4,12/03/2024 call\n07/01/2025,7,b\n02/01/2026,8,c\n")
		s.must("repartition landing --out rents")
		const sql = `query "from t where due >= '2025-01-01'" `
		for _, rest := range []string{"--input t=landing", "--input t=landing --out mart --new --settle 0s",
			"--input t=rents --out rents --mode overwrite"} {
			s.refused(sql+rest+flags, exitUsage, "column due of t", "--date-format 'd/M/yyyy' (day first)")
		}
		in := "--input t=rents" + flags
		s.refused("query 'select max(due) from t' "+in, exitUsage, "column due of t")
		s.wantResult("select max(due) as d from t", in+" --type due=string", "d", "07/01/2025")
		s.wantResult("select count(*) as n from t where due > '' and due <> '2025-01-01'", in, "n", "3")
		s.wantResult("select rent from t order by note limit 1", in, "rent", "4")
		s.must("query 'from t order by all' " + in)

		s.wantSaid(s.must(sql+in+" --out rents --mode overwrite --date-format M/d/yyyy"), "no effect", false)
		s.wantRows("select due from 'rents/*.parquet'", "07/01/2025", "02/01/2026")
	})
}

func TestNaNMeetsNoConditionThatItsBoundsMeet(t *testing.T) {
	testpart.Only(t, "gate")
	inEachTask(t, func(s *scene, flags string) {
		s.write("t.parquet", string(s.parquetOfJSON([]arrow.Field{{Name: "x", Type: arrow.PrimitiveTypes.Float64}},
			`[{"x": 20}, {"x": "NaN"}]`, "another")))
		s.wantResult("select avg(x) as mean from t where x < 60", "--input t=t.parquet"+flags, "mean", "20.0")
		s.wantResult("select count(*) as n from t where x <> 20", "--input t=t.parquet"+flags, "n", "1")
	})
}

// durations writes a row with the columns id, took and allowed, and a number of seconds in each of the latter.
func (s *scene) durations(path string, id int, took, allowed arrow.TimeUnit, seconds ...int64) {
	s.Helper()
	perSecond := func(u arrow.TimeUnit) int64 { return int64(arrow.Second.Multiplier() / u.Multiplier()) }
	meta := filemeta.OfArrow([]arrow.Field{{Name: "id", Type: arrow.PrimitiveTypes.Int64},
		{Name: "took", Type: &arrow.DurationType{Unit: took}}, {Name: "allowed", Type: &arrow.DurationType{Unit: allowed}}},
		[]string{"id", "took", "allowed"})[0]
	s.check(os.MkdirAll(filepath.Dir(path), 0o700))
	s.sql(fmt.Sprintf("COPY (SELECT %d::bigint AS id, %d::bigint AS took, %d::bigint AS allowed) TO '%s' "+
		"(KV_METADATA {'%s': '%s'})", id, seconds[0]*perSecond(took), seconds[1]*perSecond(allowed), path, meta.Key,
		*meta.Value))
}

func TestTwoUnitsDoNotMeetInAQuery(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachTask(t, func(s *scene, flags string) {
		s.durations("landing/1.parquet", 1, arrow.Millisecond, arrow.Second, 30, 60)
		in := " --input t=landing" + flags
		for _, sql := range []string{"from t where took > allowed", "select took - allowed from t",
			"select sum(took) / sum(allowed) from t", "from t where took > 2 * allowed",
			"select sum(coalesce(took, allowed)) from t", "select a.id from t a join t b on a.took = b.allowed",
			"select took + 0 from t union all select allowed + 0 from t"} {
			s.refused(`query "`+sql+`"`+in, exitUsage, "took of t, which has milliseconds", "allowed * 1000")
		}
		s.refused(queryNew("from t where took > allowed")+flags, exitUsage, "allowed * 1000")
		for _, condition := range []string{"took < allowed * 1000", "took / 1e3 < 2 * allowed", "took > 0 and allowed > 0",
			"to_milliseconds(took) < to_seconds(allowed)"} {
			s.wantResult("select id, {'a': took, 'b': allowed}.b as b from t where "+condition, in, "id,b", "1,60")
		}
	})
}

func TestTwoUnitsDoNotMeetInAnOutput(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachTask(t, func(s *scene, flags string) {
		s.durations("1.parquet", 1, arrow.Nanosecond, arrow.Second, 30, 60)
		s.durations("2.parquet", 2, arrow.Microsecond, arrow.Millisecond, 30, 60)
		const sql = "select id, sum(took) as took, max(allowed) + 0 as allowed from t where allowed < 100 group by id"
		for i, out := range []string{"--out mart0 --mode append", "--out mart1 --mode upsert --unique-by id",
			"--out mart2 --mode append --format delta", "--out mart3/day=2026-03-0N",
			"--out mart4 --mode append --format csv"} {
			for _, day := range []string{"1", "2"} {
				s.must(fmt.Sprintf("query '%s' --input t=%s.parquet %s%s", sql, day, strings.Replace(out, "N", day, 1), flags))
			}
			s.wantResult("select id, took, allowed from m", fmt.Sprint("--input m=mart", i), "id,took,allowed",
				"1,30000000000,60", "2,30000000000,60")
		}

		// A user who has adapted the query keeps its numbers, also after a job without a query.
		const job = "query 'select id, took // %d as a, took // %d as b from t' --input t=%d.parquet " +
			"--out mart --mode append"
		s.must(fmt.Sprintf(job, 1_000_000_000, 1_000_000, 1) + flags)
		s.write("more.csv", "id,a,b\n3,30,30000\n")
		s.must("repartition more.csv --out mart --mode append")
		s.refused(fmt.Sprintf(job, 1_000_000, 1_000_000, 2)+flags, exitUsage, "computed from nanoseconds", "took * 1000")
		s.must(fmt.Sprintf(job, 1_000_000, 1000, 2) + flags)
		s.wantInMart("a, b", "1|30|30000", "2|30|30000", "3|30|30000")

		// Text has no type for the unit of a column that is only passed on.
		s.check(os.RemoveAll("mart"))
		for day := 1; day <= 2; day++ {
			s.must(fmt.Sprintf("query 'select allowed from t' --input t=%d.parquet --out mart --mode append --format csv%s",
				day, flags))
		}
		s.wantText("mart", "allowed", "60", "allowed", "60")
	})
}

func TestAQueryDropsNoNanosecondsOfTimes(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	clock := schema.MustPrimitive(schema.NewPrimitiveNodeLogical("at", parquet.Repetitions.Required,
		schema.NewTimeLogicalType(true, schema.TimeUnitNanos), parquet.Types.Int64, -1, -1))
	var content bytes.Buffer
	w := file.NewParquetWriter(&content, schema.MustGroup(
		schema.NewGroupNode("schema", parquet.Repetitions.Required, schema.FieldList{clock}, -1)))
	group, err := w.AppendRowGroupChecked()
	s.check(err)
	column, err := group.NextColumn()
	s.check(err)
	_, err = column.(*file.Int64ColumnChunkWriter).WriteBatch([]int64{1}, nil, nil)
	s.check(errors.Join(err, column.Close(), group.Close(), w.Close()))
	s.write("t.parquet", content.String())
	s.refused("query 'from t' --input t=t.parquet", exitUsage, "--type at=string")
	s.wantSaid(s.must("query 'from t' --input t=t.parquet --type at=string"), "00:00:00.000000001", true)
	s.wantResult("select count(*) as n from t", "--input t=t.parquet", "n", "1")
}
