package main

const appendToMart = " --out mart --no-shuffle --mode append"

// twoDays writes the CSV file of a first day to the dataset mart, and returns the command that appends the second.
func (s *scene) twoDays(first, second string) string {
	s.write("monday.csv", first)
	s.write("tuesday.csv", second)
	s.must("repartition monday.csv" + appendToMart)
	return "repartition tuesday.csv" + appendToMart
}

var _ = addAdvice(
	advice{"a fraction after whole numbers", "use --widen, which gives the column a type", func(s *scene) {
		s.told(s.twoDays("id,price\n1,2\n", "id,price\n2,2.5\n")).again("--widen")
		s.wantData("mart", "id BIGINT, price DOUBLE", "1|2.0", "2|2.5")
	}},
	advice{"text after numbers", "make the values text with --widen", func(s *scene) {
		s.told(s.twoDays("id,zip code\n1,10115\n", "id,zip code\n2,SW1A\n")).again("--widen")
		s.wantData("mart", "id BIGINT, zip code VARCHAR", "1|10115", "2|SW1A")
	}},
)
