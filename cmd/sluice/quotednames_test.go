package main

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model/shell"
)

// twoTimes has a day of May and one of June in a column with the given name.
func twoTimes(name string) string {
	return `id,"` + strings.ReplaceAll(name, `"`, `""`) + "\"\n1,2024-05-17T08:00:00Z\n2,2024-06-18T08:00:00Z\n"
}

func (o anyOutput) wantIDsWhere(where string, want ...string) {
	o.Helper()
	o.must("convert " + o.from + " ids.csv --mode overwrite --select id --sort-within id " + shell.Join("--where", where))
	o.wantFile("ids.csv", "id\n"+strings.Join(want, "\n")+"\n")
}

func TestAQuotedNameInAPartitionFunction(t *testing.T) {
	testpart.Only(t, "e2e")
	for _, c := range []struct{ column, term string }{
		{"bill/StartDate", `month("bill/StartDate")`},
		{"a, b) as (c", "date(`a, b) as (c`)"},
		{"a, (b", `date("a, (b") as "the day, as (in) UTC"`},
		{`"x"`, `month("x")`}, // as in released jobs
		{`"x"`, `date("""x""") as d`},
	} {
		inEachOutput(t, func(o anyOutput) {
			o.write("a.csv", twoTimes(c.column))
			term := " " + shell.Join("--partition-by", c.term)
			o.must("repartition a.csv" + term + o.to)
			o.must("repartition a.csv --mode append" + term + o.to)
			o.must("repartition a.csv --mode overwrite_partitions --where 'id = 1'" + o.to) // by the recorded rule
			o.wantIDsWhere("id > 0", "1", "2", "2")
		})
	}
}

func TestEachOptionAcceptsQuotedNames(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newScene(t, "", "")
	s.write("a.csv", "id,\"a, b\"\n1,7\n2,7\n3,5\n")
	for _, name := range []string{`"a, b"`, "`a, b`"} {
		for _, flag := range []string{"--by", "--range-by", "--cluster-by", "--bloom-filter"} {
			s.must("repartition a.csv --out mart --mode overwrite " + shell.Join(flag, "id, "+name))
		}
		s.must("convert a.csv out.csv --mode overwrite " + shell.Join("--select", name+", id", "--unique-by", name,
			"--sort-within", name+" desc, id", "--type", name+"=decimal(3,1)"))
		s.wantFile("out.csv", "\"a, b\",id\n7.0,2\n5.0,3\n")
	}
	s.write("job.yaml", "input: [a.csv]\nout: parts\npartition_by: ['\"a, b\"']\nunique_by: ['`a, b`']\nnewest_by: ['\"id\"']\n")
	s.must("run -f job.yaml")
	s.must(`convert parts parts.csv --sort-within id --hive-types '"a, b"=decimal(3,1)'`)
	s.wantFile("parts.csv", "id,\"a, b\"\n2,7.0\n3,5.0\n")
	s.must(`compact mart --unique-by 'id, "a, b"'`)
}

func TestAColumnWithTheTypedNameWins(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachOutput(t, func(o anyOutput) {
		o.write("a.csv", "id,ts,date(ts),x,`x`\n1,2024-05-17,a,1,1\n2,2024-05-17,b,1,2\n")
		job := "repartition a.csv --partition-by 'date(ts)' --unique-by '`x`' --type '`x`=string' --mode overwrite_partitions"
		o.must(job + o.to)
		o.must(job + " --where 'id = 1'" + o.to)
		o.wantIDsWhere("\"`x`\" like '%'", "1", "2")
	})
	s := newScene(t, "", "")
	s.write("a.csv", "id,ts,k\n1,2024-05-17,a\n")
	s.must(`repartition a.csv --select '*, k as "date(ts)"' --partition-by 'date(ts)' --out renamed`)
	s.wantDirs("renamed", "date(ts)=a")
}

func TestADateNeedsNoName(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newScene(t, "", "")
	s.write("a.csv", twoTimes("ts"))
	for _, term := range []string{"date(ts)", "to_date(ts)", "ts::date", "CAST(ts AS DATE)", "date_trunc('day', ts)"} {
		s.must("repartition a.csv --out mart --mode append " + shell.Join("--partition-by", term))
	}
	s.wantDirs("mart", "ts_day=2024-05-17", "ts_day=2024-06-18")
}

func TestAnUnknownFunctionIsRefusedWithTheKnownOnes(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachOutput(t, func(o anyOutput) {
		o.write("a.csv", twoTimes("ts"))
		for _, term := range []string{"date_format(ts,'yyyy-MM')", "date_format(ts,'yy') as y,date_format(ts,'MM') as m",
			"substr(ts,1,1)", "cast(ts as string) as s", "ts::varchar", "id % 16", "weeks(ts)", "'eu' as region",
			"date(from_unixtime(id)) as dt", "date_trunc('week', ts) as w", "to_date(ts, 'yyyyMMdd')"} {
			o.refused("repartition a.csv "+shell.Join("--partition-by", term)+o.to, exitUsage, "hour(ts)", "sluice query")
		}
		o.refused(`repartition a.csv --partition-by "to_date(ts, 'yyyyMMdd') as d"`+o.to, exitUsage, "--date-format")
	})
	s := newScene(t, "", "")
	s.write("a.csv", "id,price,price(EUR)\n1,2,3\n")
	s.refused("repartition a.csv --by 'price(EUT)' --out mart", exitUsage, `did you mean "price(EUR)"`)
	s.refused("convert a.csv b.csv --select 'round(id,2) as a, round(price,2) as b'", exitUsage, "sluice query")
}

var _ = addAdvice(
	advice{"a partition column with a comma in its name", "give --partition-by", func(s *scene) {
		s.write("a.csv", twoTimes("a, b"))
		s.must(`repartition a.csv --partition-by 'month("a, b")' --out mart`)
		s.told("repartition a.csv --out mart --mode append --partition-by id").without("--partition-by id").
			again("--partition-by")
		s.wantRows("select count(*) from "+s.table("mart"), "4")
	}},
)
