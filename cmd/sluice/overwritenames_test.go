package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

const splitByLand = " --partition-by land --file-name {value}.csv --out lands"

func (s *scene) twoExports() {
	s.write("monday.csv", "id,land\n1,DE\n2,FR\n")
	s.write("tuesday.csv", "id,land\n3,DE\n4,IT\n")
}

func TestAnOverwriteReplacesTheFilesThatFitThePattern(t *testing.T) {
	testpart.Only(t, "guards")
	s := newSettingsScene(t, 1)
	s.twoExports()
	s.must("repartition monday.csv" + splitByLand)
	query := func(input string) string {
		s.write("job.yaml", "inputs: {t: "+input+"}\nstages: [{name: all_rows, sql: from t}]\n")
		return "run -f job.yaml --mode overwrite" + splitByLand
	}
	others := []string{"lands/README.md", "lands/_mine.csv", "lands/DE.csv.gz", "lands/totals.jsonl"}
	for _, more := range []string{"lands/notes.txt", "lands/old/DE.csv"} { // a directory prevents the exchange
		others = append(others, more)
		for _, name := range others {
			s.write(name, "mine")
		}
		s.wantSaid(s.refused("repartition tuesday.csv"+splitByLand, exitConflict, "--mode overwrite"), "append", false)
		for _, options := range []string{" --dry-run", ""} {
			s.wantRows("FROM 'lands/[A-Z]*.csv'", "1|DE", "2|FR")
			r := s.must("repartition tuesday.csv --mode overwrite" + splitByLand + options)
			s.wantSaid(r, `files that fit "{value}.csv": DE.csv, FR.csv`, true)
		}
		s.wantRows("FROM 'lands/[A-Z]*.csv'", "3|DE", "4|IT")
		s.must(query("monday.csv"))
		s.wantRows("FROM 'lands/[A-Z]*.csv'", "1|DE", "2|FR")
		for _, name := range others {
			s.wantFile(name, "mine")
		}
	}
	s.check(os.Symlink("lands/DE.csv", "link.csv"))
	for _, in := range []string{"lands", "lands/DE.csv", "'l*/DE.csv'", "link.csv"} {
		s.refused("repartition --mode overwrite "+in+splitByLand, exitUsage, "holds the input")
	}
	s.refused(query("l*/DE.csv"), exitUsage, "holds the input")

	const byInput = " --file-name 'x-{input}' --partition-by land --mode overwrite --out inputs"
	s.must("repartition monday.csv --compression zstd" + byInput)
	s.write("monday.csv", "id,land\n3,DE\n4,IT\n")
	s.must("repartition monday.csv" + byInput)
	s.wantRows("FROM "+s.table("inputs"), "3|DE", "4|IT")

	s.must("repartition monday.csv --mode append --key monday --out mart")
	s.refused("repartition tuesday.csv --file-name '{input}' --mode overwrite --out mart", exitUsage, "earlier jobs")
}

// wantIDs compares the column id of the files that a pattern selects, in any order.
func (s *scene) wantIDs(pattern string, want ...string) {
	s.Helper()
	file := filepath.Join(s.TempDir(), "ids.csv")
	s.must("convert '" + pattern + "' " + file + " --select id --merge-schema")
	text, err := os.ReadFile(file)
	s.check(err)
	s.wantLines(pattern, strings.Fields(string(text))[1:], want)
}

func TestAnOverwriteKeepsTheFilesOfOtherInputs(t *testing.T) {
	testpart.Only(t, "gate")
	for _, names := range []string{"'{input}.parquet'", "'{input}-{file}' --partition-by land"} {
		s := newScene(t, "", "")
		job := " --out archive --file-name " + names
		s.write("_day+1.csv", "id,land\n1,DE\n2,FR\n")
		s.write("_day+11.csv", "id,land\n3,DE\n")
		s.must("repartition _day+1.csv" + job)
		s.refused("repartition _day+11.csv"+job, exitConflict, "--mode overwrite")
		job += " --mode overwrite"
		s.wantSaid(s.must("repartition _day+11.csv --dry-run"+job), "removes", false)
		s.must("repartition _day+11.csv" + job)
		s.wantIDs("archive", "1", "2", "3")

		s.write("archive/.git/HEAD", "prevents the exchange")
		s.write("_day+1.csv", "id,land\n4,IT\n")
		s.wantSaid(s.must("repartition _day+1.csv"+job), "named after its inputs", true)
		s.wantIDs("archive", "3", "4")
		s.must("convert _day+1.csv none.parquet --where 'id < 0'")
		for range 2 {
			s.must("repartition none.parquet" + job)
		}
		s.wantIDs("archive", "3", "4")
	}
}

func TestAnOverwriteByValueRemovesNoFileOfAProject(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.twoExports()
	s.write("lands/load.py", "")
	const job = "repartition monday.csv --mode overwrite" + splitByLand
	for _, options := range []string{"", " --dry-run", ""} {
		s.must(job + options)
	}
	s.write("lands/notes.csv", "id,land\n9,DE\n")
	for _, options := range []string{" --dry-run", "", " --execution staged"} {
		s.refused(job+options, exitUsage, "load.py", "notes.csv")
	}
	s.wantIDs("lands/*.csv", "1", "2", "9")
	s.check(os.Remove("lands/load.py"))
	s.must(job)
	s.wantIDs("lands/*.csv", "1", "2")
}

func TestAnOverwriteFitsTheOutputsOfInputsWithSimilarNames(t *testing.T) {
	testpart.Only(t, "slow")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	const job, refusal = " --out archive --file-name '{input}.parquet' --mode overwrite", "day1.parquet, but double"
	s.write("day1.csv", "id,price\n1,10\n")
	s.write("day2.csv", "id,price\n2,9.99\n")
	s.write("shops.csv", "id,price\nnorth,high\n")
	s.write("day3.csv", "name,city\nnorth,Graz\n")
	s.must("repartition day1.csv" + job)
	s.quietly("repartition shops.csv" + job)
	s.refused("repartition day2.csv --dry-run"+job, exitUsage, refusal)
	s.refused("repartition day2.csv"+job, exitUsage, refusal)
	s.quietly("repartition day1.csv day2.csv" + job)
	s.quietly("repartition day1.csv" + job)
	s.wantRows("from 'archive/day*.parquet'", "1|10.0", "2|9.99")
	s.quietly("repartition day3.csv" + job)

	// Only a file that gets its own name again may be read from the output.
	s.refused("repartition archive/day1.parquet --out archive --file-name '{input}1.parquet' --mode overwrite", exitUsage,
		"holds the input")
	s.refused("repartition archive"+job, exitUsage, "holds the input")
}
