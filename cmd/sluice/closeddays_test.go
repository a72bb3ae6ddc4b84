package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// wantMartIDs checks the ids of the mart.
func (s *scene) wantMartIDs(ids ...string) {
	s.Helper()
	s.wantCSV("mart --select id", ids...)
}

func TestTheOpenDayStaysNew(t *testing.T) {
	testpart.Only(t, "guards")
	const (
		load   = `repartition zone --where "dt < '%s'"`
		query  = `query "select id, n * 2 as n from t where dt < '%s' and n > 0" --input t=zone`
		upsert = " --mode upsert --unique-by id"
	)
	for _, job := range []string{
		load + " --partition-by dt", load + " --format delta" + upsert, load + " --hive-types dt=string",
		`repartition zone --select 'id, dt as day' --where "day < '%s' and n > 0"`, query,
		query + " --format delta --newest-by n" + upsert,
	} {
		s := newScene(t, "", duckdbtest.Program(t).Path)
		night := func(today string) string { return fmt.Sprintf(job, today) + " --out mart --new --settle 1h" }
		s.land("zone/dt=2026-07-02/2.csv", 5, "id,n\n2,1\n")
		s.wantSaid(s.must(night("2026-07-02")), "1 in directories that the condition excludes", true)
		s.land("zone/dt=2026-07-01/1.csv", 5, "id,n\n1,1\n")
		s.land("zone/dt=2026-07-02/3.csv", 5, "id,n\nthree,\"1") // it is not set aside, and stops no upsert
		s.wantSaid(s.must(night("2026-07-02")), "2 files stay new", true)
		s.wantMartIDs("1")
		s.land("zone/dt=2026-07-02/3.csv", 4, "id,n\n3,1\n")
		s.land("zone/dt=2026-07-03/4.csv", 3, "id,n\n4,1\n")
		s.must(night("2026-07-03"))
		s.must(night("2026-07-03"))
		s.wantMartIDs("1", "2", "3")
	}
}

func TestAnExcludedFileHoldsBackNoOther(t *testing.T) {
	s := newScene(t, "", "")
	const job = "repartition zone --out mart --new --settle 1h --mode upsert --unique-by id"
	s.land("zone/land=at/1.csv", 0, "id\n1\n")
	s.land("zone/land=de/1.csv", 5, "id\n2\n")
	s.must(job + ` --where "land = 'de'"`)
	s.wantMartIDs("2")
}

func TestDirectoriesAreComparedInTheTypeOfTheirColumn(t *testing.T) {
	for job, ids := range map[string][]string{
		`--where "h > 10"`:                   {"3"},
		`--where "h > '10'" --type h=string`: {"1", "3"},
	} {
		s := newScene(t, "", "")
		for i, hour := range []string{"9", "10", "11"} {
			s.write("zone/h="+hour+"/1.json", fmt.Sprintf(`{"id":%d}`, i+1))
		}
		const load = "repartition zone --out mart --new --settle 0s "
		s.must(load + job)
		s.wantMartIDs(ids...)
		s.must(load + "--type h=string --widen")
		s.wantMartIDs("1", "2", "3")
	}
}

func TestFromNowLeavesTheOpenDay(t *testing.T) {
	s := newScene(t, "", "")
	const job = "repartition zone --out mart --new --settle 0s"
	s.write("zone/day=1/a.csv", "id\n1\n")
	s.write("zone/day=2/a.csv", "id\n2\n")
	s.must(job + " --from-now --where 'day < 2'")
	s.must(job + " --where 'day < 3'")
	s.wantMartIDs("2")
}

func TestTheOpenDayStaysNewIfNoSingleFileBindsTheQuery(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	const job = `query "select id, a, b from t where day < %d" --input t=zone --out mart --new --settle 0s --merge-schema`
	s.write("zone/day=1/a.json", `{"id":1,"a":1}`)
	s.write("zone/day=1/b.json", `{"id":2,"b":1}`)
	s.write("zone/day=2/a.json", `{"id":3,"a":1}`)
	s.must(fmt.Sprintf(job, 2))
	s.must(fmt.Sprintf(job, 3))
	s.wantMartIDs("1", "2", "3")
}

func TestComputedConditionsExcludeDirectories(t *testing.T) {
	testpart.Only(t, "e2e")
	const query = `query "select id from t where id > 0 and %s" --input t=zone`
	for job, dir := range map[string]string{
		fmt.Sprintf(query, "make_date(y, m::int, d::int) between '2026-01-01' and '2026-07-0N'"): "y=2026/m=07/d=0N",
		fmt.Sprintf(query, "strptime(dt::varchar, '%Y%m%d') <= '2026-07-0N'"):                    "dt=2026070N",
		`repartition zone --date-format dd.MM.yyyy --where "dt <= '2026-07-0N'"`:                 "dt=0N.07.2026",
	} {
		s := newScene(t, "", duckdbtest.Program(t).Path)
		for _, day := range []string{"1", "2", "3"} {
			s.write("zone/"+strings.ReplaceAll(dir, "N", day)+"/a.csv", "id\n"+day+"\n")
		}
		for _, day := range []string{"1", "2"} {
			s.must(strings.ReplaceAll(job, "N", day) + " --out mart --new --settle 0s")
		}
		s.wantMartIDs("1", "2")
	}
}

// Days before and after every run of the tests, so that the clock cannot change their results.
const pastDay, openDay = "2020-07-01", "2999-07-02"

func (s *scene) pastAndOpenDay() {
	s.write("zone/dt="+pastDay+"/a.csv", "id,day\n1,"+pastDay+"\n")
	s.write("zone/dt="+openDay+"/a.csv", "id,day\n2,"+openDay+"\n")
}

func TestTheClockMayExcludeDirectories(t *testing.T) {
	for _, options := range []string{
		`--where "dt < current_date"`, `--where "id > 0 and dt < now() - interval '1 day'" --format delta`,
		`--where "dt < current_date" --hive-types dt=string`, `--select 'id, dt as d' --where "d < current_date"`,
	} {
		s := newScene(t, "", "")
		s.pastAndOpenDay()
		job := "repartition zone --out mart --new --settle 0s "
		s.wantSaid(s.must(job+options), "1 file stays new", true)
		s.must(job + options)
		s.wantMartIDs("1")
		s.must(job + strings.NewReplacer("current_date", "current_date + interval '2000 years'", "- interval '1 day'",
			"+ interval '2000 years'").Replace(options))
		s.wantMartIDs("1", "2")
	}
}

func TestTheClockMayNotDropRowsOfNewFiles(t *testing.T) {
	testpart.Only(t, "gate")
	const query = `query "%s" --input t=zone`
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.pastAndOpenDay()
	for _, job := range []string{
		`repartition zone --where "day < current_date"`,
		`repartition zone --where "dt < current_date or id > 5"`,
		`repartition zone --where "dt < current_date" --prefer file`,
		fmt.Sprintf(query, "select id from t where day < current_date"),
		fmt.Sprintf(query, "select id from t where dt < today() or id > 5"),
		fmt.Sprintf(query, "select id from (select id, day < now() as closed from t) where closed"),
		fmt.Sprintf(query, "with p as (select current_date as d) select id from t join p on day < d"),
		fmt.Sprintf(query, "select id from t where day < (select current_date)"),
	} {
		s.refused(job+" --out mart --new --settle 0s", exitUsage, "the current time", "when you read the output")
	}
	s.write("dotted/dt=01.07.2020/a.csv", "id\n1\n")
	s.refused(`repartition dotted --where "dt < current_date" --out mart --new --settle 0s`, exitUsage, "01.07.2020")
	s.write("zone/stray.csv", "id,day,dt\n3,"+openDay+","+openDay+"\n")
	s.refused(`repartition zone --where "dt < current_date" --merge-schema --out mart --new --settle 0s`, exitUsage,
		"stray.csv")
}

func TestOrdinaryQueriesOnNewFilesMayReadTheClock(t *testing.T) {
	testpart.Only(t, "guards")
	for sql, ids := range map[string][]string{
		"select id, current_date as loaded from t join l using (id) where day > '2021-01-01'":           {"2"},
		"select id from t join l using (id) where day > now() - interval 30 days":                       {"2"},
		"select id from t where id in (select id from l where since < current_date)":                    {"1", "2"},
		"select t.id from t join l on t.id = l.id and day between since and coalesce(until, today())":   {"1"},
		"select t.id from t left join l on t.id = l.id and day < current_date where dt >= '2020-01-01'": {"1", "2"},
	} {
		s := newScene(t, "", duckdbtest.Program(t).Path)
		s.pastAndOpenDay()
		s.write("l.csv", "id,since,until\n1,2019-01-01,\n2,2019-01-01,2019-02-01\n")
		s.must(`query "` + sql + `" --input t=zone --input l=l.csv --out mart --new --settle 0s`)
		s.wantMartIDs(ids...)
	}
}

func TestALookupTableClosesDays(t *testing.T) {
	testpart.Only(t, "e2e")
	for _, sql := range []string{
		"select id from t where id > 0 and dt <= (select max(d) from closed)",
		"select id from t e where e.dt in (select d from closed)",
		"with last as (select max(d) as d from closed) select id from (from t where dt <= (from last))",
		"select id from t where exists (from closed where d = dt)",
		"select id from t join closed on dt = d",
		"select id from t, (select max(d) as d from closed) where dt <= d",
	} {
		s := newScene(t, "", duckdbtest.Program(t).Path)
		s.pastAndOpenDay()
		job := `query "` + sql + `" --input t=zone --input closed=closed.csv --out mart --new --settle 0s`
		s.write("closed.csv", "d\n"+pastDay+"\n")
		s.wantSaid(s.must(job), "1 file stays new", true)
		s.must(job)
		s.wantMartIDs("1")
		s.write("closed.csv", "d\n"+pastDay+"\n"+openDay+"\n")
		s.must(job)
		s.wantMartIDs("1", "2")
	}
}

func TestALaterStageClosesDays(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.pastAndOpenDay()
	for _, night := range []struct {
		last string
		ids  []string
	}{{pastDay, []string{"1"}}, {openDay, []string{"1", "2"}}} {
		s.write("job.yaml", `{new: true, settle: 0s, out: mart, inputs: {t: zone}, stages: [
  {name: renamed, sql: "select id, dt as d from t"},
  {name: closed, sql: "select id from renamed where d <= '`+night.last+`'"}]}`)
		s.must("run -f job.yaml")
		s.wantMartIDs(night.ids...)
	}
}

func TestAConditionOnDirectoriesThatCannotBeDecidedIsRefused(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.pastAndOpenDay()
	s.write("closed.csv", "d\n"+pastDay+"\n")
	const rest = ` <= (select max(d) from closed)" --input t=zone --input closed=closed.csv --out mart --new --settle 0s`
	s.refused(`query "select id from (select id, dt + 1 as next from t) where next - 1`+rest, exitUsage,
		"in the WHERE of the SELECT that reads t")
	s.wantSaid(s.must(`query "select id from t where dt`+rest), "1 file stays new", true)
	s.wantMartIDs("1")
}
