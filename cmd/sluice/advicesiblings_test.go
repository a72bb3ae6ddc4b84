package main

// dayByDay writes the CSV file of a first day to its own directory, and returns the command for the second.
func (s *scene) dayByDay(first, second string) string {
	s.write("monday.csv", first)
	s.write("tuesday.csv", second)
	s.must("repartition monday.csv --no-shuffle --out mart/day=2026-03-02")
	return "repartition tuesday.csv --no-shuffle --out mart/day=2026-03-03"
}

var _ = addAdvice(
	advice{"a wider type than the other days", "converts all partitions", func(s *scene) {
		s.told(s.dayByDay("unit price\n2\n", "unit price\n2.5\n")).follow()
		s.wantData("mart", "unit price DOUBLE, day DATE", "2.0|2026-03-02", "2.5|2026-03-03")
	}},
	advice{"a wider type than a day next to other data", "converts that directory", func(s *scene) {
		s.write("mart/notes.txt", "keep")
		s.told(s.dayByDay("price\n2\n", "price\n2.5\n")).follow()
		s.wantRows("select price from 'mart/day=*/*.parquet'", "2.0", "2.5")
		s.wantRows("select content from read_text('mart/notes.txt')", "keep")
	}},
	advice{"a narrower type than the other days", "converts the output", func(s *scene) {
		s.told(s.dayByDay("price\n2.5\n", "price\n2\n")).follow()
		s.wantRows("select price, typeof(price) from 'mart/day=2026-03-03/*.parquet'", "2.0|DOUBLE")
	}},
	advice{"numbers next to times", "if this input has the same forms", func(s *scene) {
		s.write("a.csv", "id,created\n1,1700000000\n")
		s.write("b.csv", "id,created\n2,1700000001\n")
		s.must("repartition a.csv -n 1 --out mart/day=1 --type created=timestamp:s")
		s.told("repartition b.csv -n 1 --out mart/day=2").follow()
		s.wantRows("select id, epoch_ms(created) from 'mart/*/*.parquet'", "1|1700000000000", "2|1700000001000")
	}},
	advice{"another form than the other days", "writes the output again", func(s *scene) {
		s.told(s.dayByDay("id;price\n1;1.234,5\n", "id,price\n2,1.500\n")).follow()
		s.wantData("mart", "id BIGINT, price DOUBLE, day DATE", "1|1234.5|2026-03-02", "2|1500.0|2026-03-03")
	}},
)
