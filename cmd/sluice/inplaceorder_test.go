package main

import (
	"strings"
	"testing"
)

func TestAnOverwriteInPlaceKeepsTheOrderInEachPartition(t *testing.T) {
	for _, place := range []string{"--execution fused", "--execution staged --split-size 64KiB"} {
		t.Chdir(t.TempDir())
		writeFile(t, "mart/day=1/part-0.csv", "id\n1\n")
		writeFile(t, "mart/day=1/part-1.csv", "id\n2\n3\n4\n")
		writeFile(t, "mart/day=1/part-2.csv", "id\n5\n6\n")
		must(t, strings.Fields("repartition mart --out mart --mode overwrite "+place)...)
		got := must(t, "convert", "mart", "-", "--select", "id")
		if want := "id\n1\n2\n3\n4\n5\n6\n"; got != want {
			t.Errorf("%s: the rows are %q, want %q", place, got, want)
		}
	}
}
