package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// truncated writes the beginning of a file with many rows, whose ids are no numbers. keep gets its full size.
func (s *scene) truncated(path string, keep func(size int) int) {
	s.Helper()
	var rows strings.Builder
	for i := range 5000 {
		fmt.Fprintf(&rows, "x%d,c%d\n", i*7919%10007, i)
	}
	s.write("many.csv", "id,city\n"+rows.String())
	s.must("convert many.csv " + path)
	content, err := os.ReadFile(path)
	s.check(err)
	s.write(path, string(content[:keep(len(content))]))
}

func TestATruncatedFileOfAnyFormatIsSkipped(t *testing.T) {
	testpart.Only(t, "guards")
	for _, ending := range []string{"csv.gz", "csv.zst", "ndjson.gz", "ndjson.zst", "arrow"} {
		s := newScene(t, "", "")
		s.truncated("in/a."+ending, func(int) int { return 3 })
		s.truncated("in/b."+ending, func(size int) int { return size / 2 })
		s.truncated("in/d."+ending, func(size int) int { return size - 3 })
		s.refused("repartition in --out mart --on-bad-file skip", exitFailed, "none of the input files can be read")
		s.write("good.csv", "id,city\n9,Graz\n10,Linz\n")
		s.must("convert good.csv in/c." + ending)
		s.refused("repartition in --out mart", exitFailed)
		for _, options := range []string{"", "--execution staged --partition-by city", "--format delta"} {
			s.check(os.RemoveAll("mart"))
			if r := s.receipt("repartition in --out mart --on-bad-file skip " + options); len(r.BadFiles) != 3 {
				t.Errorf("%s: got the bad files %v, want three", ending, r.BadFiles)
			}
			s.wantMart("9,Graz", "10,Linz") // as numbers, since the damaged files have decided no type
		}
	}
}

func TestATruncatedFileIsSkippedWhateverItsName(t *testing.T) {
	s := newScene(t, "", "")
	s.truncated("cut.ndjson.zst", func(size int) int { return size / 2 })
	s.write("in/a", `{"id":1,"city":"Graz"}`)
	s.check(os.Rename("cut.ndjson.zst", "in/b"))
	s.wantSaid(s.must("repartition in --out mart --on-bad-file skip"), "in/b: its zstd data ends early", true)
	s.wantMart("1,Graz")
}

func TestAQuerySkipsATruncatedFile(t *testing.T) {
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.truncated("in/a.csv.gz", func(size int) int { return size / 2 })
	s.write("in/b.csv", "id,city\n1,Graz\n")
	s.wantSaid(s.must("query 'from t' --input t=in --out mart --on-bad-file skip"), "a.csv.gz", true)
	s.wantMart("1,Graz")
}
