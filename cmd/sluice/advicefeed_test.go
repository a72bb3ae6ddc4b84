package main

import (
	"os"
	"strings"
)

var _ = addAdvice(
	advice{"an empty partition of a key", "only these partitions", func(s *scene) {
		const job = "repartition in.csv --out mart --partition-by day --mode append --key 'day 1'"
		s.write("in.csv", "id,day\n1,a\n2,b\n")
		s.must(job)
		s.check(os.RemoveAll("mart/day=b"))
		refusal := s.told(job)
		refusal.again("--refill")
		s.wantData("mart", "id BIGINT, day VARCHAR", "1|a", "2|b")

		s.check(os.RemoveAll("mart/day=a"))
		if _, f := outcomeOf(s.try(job + " -o json")); f.Command != "sluice "+job+" -o json --refill" {
			s.Errorf("the failure has the command %q", f.Command)
		}
		s.says = "run `sluice"
		s.told(job).follow()
		s.wantData("mart", "id BIGINT, day VARCHAR", "1|a", "2|b")
	}},
	advice{"an empty output with a key", "to load the rows again", func(s *scene) {
		s.write("in.csv", "id\n1\n")
		s.must("repartition in.csv --key a" + appendToMart)
		removeMatches(s.T, "mart/*.parquet")
		s.told("repartition in.csv --key a" + appendToMart).again("--refill")
		s.wantData("mart", "id BIGINT", "1")
	}},
	advice{"dates that were kept as text", "converts the stored text, or", func(s *scene) {
		job := s.twoDays("id,day,seen at\n1,05/12/2024,05/12/2024 10:30\n2,NA,\n",
			"id,day,seen at\n3,05/13/2024,05/13/2024 9:00\n")
		s.told(job).again("--widen")
		s.write("tuesday.csv", "id,day,seen at\n4,06/01/2024,06/01/2024 9:00\n")
		s.must(job)
		s.wantRows(`SELECT id, day + 1, hour("seen at") FROM `+s.table("mart"), "1|2024-05-13|10", "2|NULL|NULL",
			"3|2024-05-14|9", "4|2024-06-02|9")
	}},
	advice{"decimal and double", "no type can store the values of both; convert the column in the input", func(s *scene) {
		s.parquet("a.parquet", "SELECT 1 AS id, 1.5::DECIMAL(4,1) AS price")
		s.parquet("b.parquet", "SELECT 2 AS id, 0.123::DOUBLE AS price")
		s.must("repartition a.parquet" + appendToMart)
		refusal := s.told("repartition b.parquet --widen" + appendToMart)
		if _, advice, _ := strings.Cut(refusal.text, s.says); strings.Contains(advice, "--widen") {
			s.Errorf("a job with --widen gets the advice %s", advice)
		}
		refusal.again("--type")
		s.wantData("mart", "id INTEGER, price VARCHAR", "1|1.5", "2|0.123")
	}},
)
