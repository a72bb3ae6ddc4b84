package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// wantWarning runs a job after its dry run, and checks whether both have a warning that matches a pattern.
func (s *scene) wantWarning(line, pattern string, want bool) {
	s.Helper()
	for _, line := range []string{line + " --dry-run", line} {
		r := s.must(line)
		said := strings.Join(strings.Fields(r.stdout+r.stderr), " ")
		if regexp.MustCompile("warning: .*"+pattern).MatchString(said) != want {
			s.Errorf("sluice %s: got %s%s\nwant a warning with %q: %v", line, r.stderr, r.stdout, pattern, want)
		}
	}
}

func TestAnOverwriteWarnsBelowATenthOfAllRows(t *testing.T) {
	testpart.Only(t, "guards")
	for _, out := range []string{"mart", "mart --partition-by day", "mart --format csv", "mart --format delta",
		"one.parquet --single-file"} {
		s := newScene(t, "", "")
		job := func(rows int) string {
			lines := []string{"id,day\n"}
			for id := range rows {
				lines = append(lines, fmt.Sprintf("%d,%d\n", id, rows)) // each job has another partition
			}
			s.write("in.csv", strings.Join(lines, ""))
			return "repartition in.csv --mode overwrite --out " + out
		}
		s.wantWarning(job(200), "", false)
		s.wantWarning(job(20), "", false)
		s.wantWarning(job(1), "20 rows to 1,", true)
		s.wantWarning(job(0), "to 0,", true)
		s.wantWarning(job(200), "", false)
		s.wantWarning(job(200)+" --where 'id < 3'", "200 rows to 3,", true)
		s.must(job(5000))
		s.must("convert in.csv in.arrow --type id=smallint --type day=smallint") // its size suggests far fewer rows
		s.wantWarning("repartition in.arrow --mode overwrite --out "+out, "shrinks", false)
	}
}

func TestALoadWarnsIfAnEmptiedDatasetLosesItsPartitions(t *testing.T) {
	testpart.Only(t, "gate")
	for _, option := range []string{"", " --partition-by k", " --mode append"} {
		s := newScene(t, "", "")
		s.write("a.csv", "id,k\n1,x\n")
		s.must("repartition a.csv --out mart --partition-by k")
		s.must("delete mart --where 'id > 0'")
		s.wantWarning("repartition a.csv --out mart"+option, "was partitioned by k", option == "")
	}
}
