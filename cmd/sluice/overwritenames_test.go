package main

import (
	"os"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

const splitByLand = " --partition-by land --file-name {value}.csv --out lands"

func (s *scene) twoExports() {
	s.write("monday.csv", "id,land\n1,DE\n2,FR\n")
	s.write("tuesday.csv", "id,land\n3,DE\n4,IT\n")
}

func TestAnOverwriteReplacesTheFilesThatFitThePattern(t *testing.T) {
	testpart.Only(t, "gate")
	s := newSettingsScene(t, 1)
	s.twoExports()
	s.must("repartition monday.csv" + splitByLand)
	query := func(input string) string {
		s.write("job.yaml", "inputs: {t: "+input+"}\nstages: [{name: all_rows, sql: from t}]\n")
		return "run -f job.yaml --mode overwrite" + splitByLand
	}
	others := []string{"lands/load.py", "lands/_mine.csv", "lands/DE.csv.gz", "lands/totals.jsonl"}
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
	s.must("repartition tuesday.csv" + byInput)
	s.wantRows("FROM "+s.table("inputs"), "3|DE", "4|IT")

	s.must("repartition monday.csv --mode append --key monday --out mart")
	s.refused("repartition tuesday.csv --file-name '{input}' --mode overwrite --out mart", exitUsage, "earlier jobs")
}
