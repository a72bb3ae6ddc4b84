package main

import (
	"os"
	"strings"
)

const (
	// Both are rounded down, so the second one does not become the midnight of 1970.
	fineTime, earlyTime = "TIMESTAMP_NS '2024-02-01 10:00:00.123456789'", "make_timestamp_ns(-1)"
	onNanoseconds       = "Spark cannot read the new files"
)

var inMicroseconds = []string{"1|2024-01-01 10:00:00", "2|2024-02-01 10:00:00.123456", "3|1969-12-31 23:59:59.999999"}

// months writes a file in microseconds and one in nanoseconds. column is an expression of their times t.
func (s *scene) months(column string) {
	s.Helper()
	for _, old := range []string{"in", "mart", "delta", "c.db", "db"} {
		s.check(os.RemoveAll(old))
	}
	s.parquet("in/m=1/a.parquet", "SELECT 1 id, "+column+" ts FROM (SELECT TIMESTAMP '2024-01-01 10:00:00' t)")
	s.parquet("in/m=2/a.parquet", "SELECT id, "+column+" ts FROM (VALUES (2, "+fineTime+"), (3, "+earlyTime+")) v(id, t)")
}

// wantMicroseconds checks the times of months, and that no file of a directory has nanoseconds.
func (s *scene) wantMicroseconds(dir, time string) {
	s.Helper()
	s.wantRows("SELECT id, "+time+" FROM "+s.table(dir), inMicroseconds...)
	s.wantRows("SELECT count(*) FROM parquet_schema('"+dir+"/**/*.parquet') WHERE logical_type LIKE '%NanoSeconds%'", "0")
}

func (s *scene) wantSparkToRead(r result) {
	s.Helper()
	if strings.Contains(r.stdout+r.stderr, onNanoseconds) {
		s.Errorf("got a needless note:\n%s%s", r.stdout, r.stderr)
	}
}

var _ = addAdvice(
	advice{"one file in nanoseconds", " stores microseconds, and drops any finer digits", func(s *scene) {
		for column, time := range map[string]string{"t": "ts", "{a: 7, b: [t]}": "ts.b[1]", "MAP {'k': t}": "ts['k']"} {
			for _, job := range []string{
				"repartition in --merge-schema --partition-by m",
				"repartition in --merge-schema --sort-within id --execution staged",
				"query 'select * from t' --input t=in --merge-schema",
			} {
				s.months(column)
				s.wantSparkToRead(s.told(job + " --out mart --mode overwrite").again("--type"))
				s.wantMicroseconds("mart", time)
			}
		}
		for _, ending := range []string{"csv", "jsonl", "arrow"} {
			for column, time := range map[string]string{"t": "ts", "{a: 7, b: [t]}": "ts.b[1]"} {
				if ending == "csv" && column != "t" {
					continue
				}
				s.months(column)
				s.wantSparkToRead(s.must("convert in/m=1 a." + ending + " --mode overwrite"))
				s.wantSparkToRead(s.must("convert in/m=2 b." + ending + " --mode overwrite"))
				s.told("repartition '?." + ending + "' --merge-schema --out mart --mode overwrite").again("--type")
				s.wantMicroseconds("mart", time)
			}
		}
		for _, months := range [][2]string{{"1", "2"}, {"2", "1"}} {
			s.months("t")
			s.wantSparkToRead(s.must("repartition in/m=" + months[0] + " --out mart --mode append"))
			s.told("repartition in/m=" + months[1] + " --out mart --mode append --widen --dry-run").without("--dry-run").
				again("--widen --type")
			s.wantMicroseconds("mart", "ts")
			s.must("repartition in/m=2 --out mart --mode append --key later") // the dataset remembers the option
			s.wantRows("SELECT count(DISTINCT ts), count(*) FROM "+s.table("mart"), "3|5")
		}
		s.months("t")
		for _, job := range []string{
			"repartition in --merge-schema --select id,m",
			"repartition in --merge-schema --type 'ts=timestamp_ntz(9)'",
			"query 'select id, ts::timestamp ts from t' --input t=in --merge-schema",
			"query 'select * from t' --input t=in/m=2",
		} {
			s.wantSparkToRead(s.must(job + " --out mart --mode overwrite"))
		}
		s.must("convert in cut.parquet --merge-schema --type ts=timestamp_ntz:truncate")
		s.must("verify in cut.parquet --type ts=timestamp_ntz:truncate")
		s.must("convert in equal.parquet --merge-schema --type ts=timestamp_ntz:truncate " +
			`--where "ts = '2024-02-01 10:00:00.123456'"`)
		s.wantRows("SELECT id FROM 'equal.parquet'", "2")
		if r := s.try("head in --type id=int:truncate"); !strings.Contains(r.stderr, "only timestamps") {
			s.Errorf("got %q", r.stderr)
		}
	}},
	advice{"a compaction that gives all files nanoseconds", "; to drop the digits below a microsecond", func(s *scene) {
		s.months("t")
		s.told("compact in --unify").follow()
		s.wantMicroseconds("in", "ts")
		s.wantDirs("in", "m=1", "m=2")
	}},
	advice{"one partition in nanoseconds", "Spark cannot read nanoseconds, which", func(s *scene) {
		s.months("t")
		s.must("repartition in/m=1 --out mart/m=1")
		s.told("repartition in/m=2 --out mart/m=2").from("Spark cannot").again("--type")
		s.wantMicroseconds("mart", "ts")
	}},
	advice{"digits below a microsecond", "drop the finer digits with --type ", func(s *scene) {
		for _, input := range []string{"in/m=2", "2.csv", "2.jsonl"} {
			for name, out := range outputKinds {
				s.months("t")
				if input != "in/m=2" {
					s.must("convert in/m=2 " + input + " --mode overwrite")
				}
				s.must("repartition in/m=1 " + out)
				s.told("repartition " + input + " --mode append " + out).again("--type")
				s.wantRows("SELECT id, ts FROM "+s.copyOf(name), inMicroseconds...)
			}
			s.told("convert " + input + " cut.parquet --mode overwrite --type ts=timestamp_ntz").
				without("--type ts=timestamp_ntz").from("drop the").again("--type")
			s.wantRows("SELECT id, ts FROM 'cut.parquet'", inMicroseconds[1:]...)
		}
	}},
)
