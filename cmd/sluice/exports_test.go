package main

import (
	"os"
	"strings"
	"testing"
)

func TestAFeedRemembersTheEscapesOfAnExport(t *testing.T) {
	for _, format := range []string{"parquet", "delta"} {
		t.Chdir(t.TempDir())
		load := []string{"repartition", "zone", "--new", "--settle", "0s", "--out", "mart", "--format", format}
		writeFile(t, "zone/0000_part_00", "1|sales \\| north\n2|Li\n")
		must(t, load...)
		writeFile(t, "zone/0001_part_00", "3|CORP\\\\anna\n4|Bo\n")
		must(t, load...)
		must(t, "convert", "mart", "all.csv")
		if got, err := os.ReadFile("all.csv"); err != nil || !strings.Contains(string(got), `3,CORP\anna`) {
			t.Errorf("%s: got %s, %v; want one backslash", format, got, err)
		}
	}
}
