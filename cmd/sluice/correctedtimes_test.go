package main

import (
	"os"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestACorrectedTimeGetsItsDay(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	const job = "repartition --out mart "
	for name, c := range map[string]struct{ format, rule, job string }{
		"upsert of Delta":    {"delta", "date(ts) as ts_day", job + "in/a.parquet --mode upsert --unique-by id"},
		"overwrite of Delta": {"delta", "day(ts)", job + "a.csv --mode overwrite --partition-by 'day(ts)'"},
		"query to Delta":     {"delta", "day(ts)", "query 'from t' --input t=a.csv --out mart --mode overwrite_partitions"},
		"upsert":             {"parquet", "date(ts) as ts_day", job + "in --new --settle 0 --mode upsert --unique-by id"},
		"condition":          {"parquet", "day(ts)", job + "a.csv --mode overwrite_partitions --where 'id > 0' --verify content"},
		"directories":        {"parquet", "day(ts)", job + "days --mode overwrite_partitions"},
		"by the column":      {"parquet", "day(ts)", job + "days --mode overwrite_partitions --partition-by ts_day"},
		"query":              {"parquet", "day(ts)", "query 'from t' --input t=a.csv --out mart --mode overwrite_partitions --partition-by ts_day"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTableScene(t)
			s.write("a.csv", "id,ts_day,ts\n1,2024-05-01,2024-05-01 10:00:00\n2,2024-05-01,2024-05-02 23:30:00\n")
			s.parquet("in/a.parquet", "SELECT id, ts, ts_day FROM 'a.csv'")
			s.parquet("days/ts_day=2024-05-01/a.parquet", "SELECT id, ts FROM 'a.csv'")
			s.must(job + "1.csv --format " + c.format + " --partition-by '" + c.rule + "'")
			s.wantSaid(s.must(c.job+" -o json"), "1 value of ts_day in the input differed", true)
			if c.format == "delta" {
				s.wantDelta("mart", firstOfMay, secondOfMay)
			} else {
				s.wantRows("FROM "+s.table("mart"), firstOfMay, secondOfMay)
			}
		})
	}
}

func TestAFormerPartitionColumnFollowsItsTime(t *testing.T) {
	s := newTableScene(t)
	s.must("repartition 1.csv --out mart --partition-by 'day(ts)'")
	s.must("repartition mart --out mart --mode overwrite -n 1")
	s.write("a.csv", "id,ts,ts_day\n2,2024-05-02 23:30:00,2024-05-01\n")
	s.must("repartition a.csv --out mart --mode append")
	s.wantRows("FROM "+s.table("mart"), firstOfMay, secondOfMay)
}

func TestBoundsOfTimesAreNoBoundsOfMonths(t *testing.T) {
	s := newTableScene(t)
	s.must("repartition 1.csv --out lake --format delta --partition-by 'month(ts) as m'")
	s.parquet("a.parquet", "SELECT i id, TIMESTAMP '2024-11-01' + to_months(i::INT) ts, month(ts) m FROM range(3) r(i)")
	s.must("repartition a.parquet --out lake --mode overwrite --where 'm = 12'")
	s.wantDelta("lake", "1|2024-12-01 00:00:00|12")
}

func TestANamedPartitionColumnKeepsItsValuesOrStopsTheJob(t *testing.T) {
	testpart.Only(t, "slow")
	const job, rule = "repartition --out mart ", " --partition-by 'date(ts) as dt'"
	const query = "query 'from t' --input t=a.csv --out mart --mode "
	for name, line := range map[string]string{
		"append": job + "a.csv --mode append", "with the rule": job + "in/a.parquet --mode append" + rule,
		"by the column":            job + "a.csv --mode append --partition-by dt",
		"feed":                     job + "in --new --settle 0 --moved-from none",
		"upsert":                   job + "in --mode upsert --unique-by id",
		"stream":                   job + "--input-command 'cat a.arrow' --mode append",
		"directories":              job + "days --mode overwrite_partitions",
		"condition":                job + `in --mode append --where "dt = '2024-05-01'"`,
		"condition on directories": job + `days --mode append --where "dt = '2024-05-01'"`,
		"query":                    query + "append",
	} {
		for _, format := range []string{"parquet", "delta"} {
			if format == "parquet" && (name == "query" || name == "by the column") { // the plan refuses any dt
				continue
			}
			t.Run(name+" to "+format, func(t *testing.T) {
				s := newTableScene(t)
				land := func(dt string) {
					s.check(os.RemoveAll("days"))
					s.write("a.csv", "id,ts,dt\n2,2024-05-02 23:30:00,"+dt+"\n")
					s.parquet("in/a.parquet", "FROM 'a.csv'")
					s.parquet("days/dt="+dt+"/a.parquet", "SELECT id, ts FROM 'a.csv'")
					s.must("convert in/a.parquet a.arrow --mode overwrite")
				}
				s.parquet("first/1.parquet", "FROM '1.csv'")
				s.must(job + "first --new --settle 0 --format " + format + rule)
				before := s.files("mart")
				land("2024-05-01")
				s.refused(line, exitUsage, `"2024-05-01" in column dt`, "date(ts) as dt, which is 2024-05-02")
				s.wantLines("mart", s.files("mart"), before)
				land("2024-05-02")
				s.must(strings.Replace(line, "2024-05-01", "2024-05-02", 1))
				s.wantRows("FROM "+s.table("mart"), firstOfMay, secondOfMay)
			})
		}
	}
}

func TestTheWaysOnForOtherValuesOfAComputedColumn(t *testing.T) {
	testpart.Only(t, "guards")
	for _, format := range []string{"parquet", "delta"} {
		s := newTableScene(t)
		const rule = " --partition-by 'date(ts) as dt'"
		s.write("a.csv", "id,ts,dt\n2,2024-05-02 23:30:00,2024-05-01\n")
		s.refused("repartition a.csv --out first --format "+format+rule, exitUsage, "--select")
		for _, out := range []string{"dropped", "kept", "queried", "stated", "number"} {
			s.must("repartition 1.csv --out " + out + " --format " + format + rule)
		}
		s.told("repartition a.csv --mode append --out dropped").again("--select '* exclude")
		s.wantRows("FROM "+s.table("dropped"), firstOfMay, secondOfMay)
		s.told("repartition a.csv --mode append --out kept").again("--select '*, dt")
		s.wantAnswer("select dt, input_dt from t where id = 2", "--input t=kept", "2024-05-02,2024-05-01")
		const ofItself = ` replace (ts + interval 1 day as ts) from t" --input t=queried --mode overwrite --out queried`
		s.must("query 'from t' --input t=queried --mode overwrite --out queried")
		s.told(`query "select *` + ofItself).again("--select '* exclude")
		s.wantAnswer("select dt from t", "--input t=queried", "2024-05-02")
		s.told(`query "select *` + ofItself).again("--select '*, dt")
		s.wantAnswer("select dt, input_dt from t", "--input t=queried", "2024-05-03,2024-05-02")
		if format == "delta" {
			s.told("query 'from t' --input t=a.csv --mode append --out queried").again("--select '* exclude")
			s.wantAnswer("select dt from t where id = 2", "--input t=queried", "2024-05-02")
		}

		// Each day of a job that states its rule replaces the directories of the input.
		s.parquet("days/dt=2024-05-01/a.parquet", "SELECT id, ts FROM 'a.csv'")
		s.must("repartition days --mode append --out stated" + rule)
		s.wantRows("FROM "+s.table("stated"), firstOfMay, secondOfMay)

		s.parquet("number.parquet", "SELECT id, ts, 20240501 AS dt FROM 'a.csv'")
		if r := s.try("repartition number.parquet --mode append --out number"); r.code == exitDone {
			t.Errorf("%s: the number was replaced", format)
		}
	}
}

func TestAnOverwriteInPlaceKeepsTheDatesOfAnotherWriter(t *testing.T) {
	s := newTableScene(t)
	const job = "repartition mart --out mart --mode overwrite"
	s.must("repartition 1.csv 2.csv --out mart --partition-by 'date(ts) as dt'")
	s.must(job)
	s.wantRows("FROM "+s.table("mart"), firstOfMay, secondOfMay)
	s.parquet("mart/dt=2024-05-03/part-0.parquet", "FROM '2.csv'")
	s.told(job).again("--select '* exclude")
	s.wantRows("FROM "+s.table("mart"), firstOfMay, secondOfMay, secondOfMay)
}

func TestAMonthAgreesWithItsRuleDespiteAZero(t *testing.T) {
	s := newTableScene(t)
	s.must("repartition 1.csv --out mart --partition-by 'month(ts) as m'")
	s.write("a.csv", "id,ts,m\n2,2024-05-02 23:30:00,05\n")
	s.must("repartition a.csv --out mart --mode append")
	s.wantRows("SELECT id, m FROM "+s.table("mart"), "1|5", "2|5")
}
