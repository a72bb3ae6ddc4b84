package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestADescriptionShowsOneShortName(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	dir := t.TempDir()
	mart := filepath.Join(dir, "mart")
	files := func(pattern string) []string {
		found, err := filepath.Glob(filepath.Join(mart, pattern))
		if err != nil {
			t.Fatal(err)
		}
		return found
	}
	remove := func(pattern string) {
		for _, file := range files(pattern) {
			if err := os.RemoveAll(file); err != nil {
				t.Fatal(err)
			}
		}
	}
	// load adds a row, and checks its price and that only one description is left. It returns the screen.
	load := func(mode, id, price, want string) string {
		t.Helper()
		in := writeFile(t, filepath.Join(dir, "in.csv"), "id\tprice\n"+id+"\t"+price+"\n")
		r := sluice(t, "repartition", in, "--out", mart, "--mode", mode)
		got := must(t, "convert", mart, "-", "--format", "csv", "--where", "id="+id, "--select", "price")
		if r.code != 0 || got != "price\n"+want+"\n" {
			t.Fatalf("%s became %q (%s), want %s", price, got, r.stderr, want)
		}
		visible, first := files("_sluice*"), files(".sluice-about-*-1of*")
		if len(visible) != 1 || len(filepath.Base(visible[0])) > 64 || len(first) != 1 {
			t.Fatalf("got the markers %q and %q, want one short name and one description", visible, first)
		}
		return strings.Join(strings.Fields(r.stdout+r.stderr), " ")
	}
	for _, mode := range []string{"error", "ignore", "append", "overwrite"} {
		load("overwrite", "1", "1.234,50", "1234.5")
		load("append", "2", "1.500", "1500.0")
		remove("[^.]*")
		load(mode, "3", "1.500", "1.5")
	}
	remove(".sluice*")
	if screen := load("append", "4", "2", "2.0"); !strings.Contains(screen, ".sluice-about-* are missing") {
		t.Errorf("got %s, want a note about the hidden files", screen)
	}
}
