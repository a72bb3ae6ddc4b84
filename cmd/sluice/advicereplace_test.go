package main

const loadSecondDay = "repartition day.csv --partition-by day --out mart --mode overwrite --replace-where day=2"

var _ = addAdvice(
	advice{"stray rows of a replaced partition", "these rows out with --where", func(s *scene) {
		s.write("all.csv", "id,day\n1,1\n2,2\n")
		s.write("day.csv", "id,day\n3,2\n4,1\n")
		s.must("repartition all.csv --partition-by day --out mart")
		s.told(loadSecondDay).againWith("--where", "day=2")
		s.must("repartition day.csv --partition-by day --out mart --mode append --where day=1")
		s.wantData("mart", "id BIGINT, day BIGINT", "1|1", "3|2", "4|1")
	}},
	advice{"stray rows of replaced months", "--where needs a range of", func(s *scene) {
		s.write("a.csv", "id,ts\n1,2015-01-31\n2,2015-02-01\n3,2015-03-31\n")
		s.told(`repartition a.csv --partition-by 'month(ts)' --out mart --mode overwrite `+
			`--replace-where "ts_month >= '2015-02-01'"`).againWith("--where", "ts >= '2015-02-01'")
		s.wantData("mart", "id BIGINT, ts DATE, ts_month DATE", "2|2015-02-01|2015-02-01", "3|2015-03-31|2015-03-01")
	}},
)
