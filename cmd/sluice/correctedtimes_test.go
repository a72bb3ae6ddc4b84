package main

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestACorrectedTimeGetsItsDay(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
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
