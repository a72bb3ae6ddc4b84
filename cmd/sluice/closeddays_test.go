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
	testpart.Only(t, "gate")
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
