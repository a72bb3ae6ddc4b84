package main

// smallFiles writes the dataset mart, which has two partitions of two small files.
func (s *scene) smallFiles() {
	s.sql(`COPY (SELECT i AS id, (i * 1.25)::DECIMAL(9,2) AS price, '0' || i AS zip, i % 2 AS shop FROM range(4) t(i))
		TO 'mart' (FORMAT parquet, PARTITION_BY shop);
		COPY (SELECT i AS id, NULL::DECIMAL(9,2) AS price, '' AS zip, i % 2 AS shop FROM range(4, 6) t(i))
		TO 'mart' (FORMAT parquet, PARTITION_BY shop, APPEND)`)
}

func (s *scene) wantNumFiles(dir string, want int) {
	s.Helper()
	if files := s.files(dir); len(files) != want {
		s.Errorf("%s has the files %v, want %d", dir, files, want)
	}
}

// newColumn writes the dataset mart, and returns the command that appends rows with a further column.
func (s *scene) newColumn() string {
	s.write("monday.csv", "id,shop\n1,a\n2,b\n")
	s.write("tuesday.csv", "id,shop,zip\n3,b,01067\n")
	s.must("repartition monday.csv --out mart --partition-by shop")
	return "repartition tuesday.csv --out mart --partition-by shop --mode append"
}

func (s *scene) wantNewColumn() {
	s.Helper()
	s.wantData("mart", "id BIGINT, zip VARCHAR, shop VARCHAR", "1|NULL|a", "2|NULL|b", "3|01067|b")
}

var _ = addAdvice(
	advice{"status recommends compact", "would gain from `sluice compact", func(s *scene) {
		s.smallFiles()
		before := s.view("mart")
		s.told("status mart").follow()
		s.wantSame(before, "mart")
		s.wantNumFiles("mart", 2)
	}},
	advice{"unify after a new column", "writes them again with all columns", func(s *scene) {
		s.told(s.newColumn()).follow()
		s.wantNewColumn()
	}},
	advice{"unify in an append", "it is an option of compactions", func(s *scene) {
		job := s.newColumn()
		m := s.told(job + " --unify")
		s.must(job)
		m.followWith("mart")
		s.wantNewColumn()
	}},
)
