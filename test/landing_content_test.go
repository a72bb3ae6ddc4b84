//sluice:part versions

package e2e

import (
	"os"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/test/released"
)

// TestVersionsShareAReadList lets this version and a released one write one list in turns.
func TestVersionsShareAReadList(t *testing.T) {
	t.Parallel()
	for _, commit := range released.Since(released.Third) {
		t.Run(commit, func(t *testing.T) { shareAReadList(t, commit) })
	}
}

func shareAReadList(t *testing.T, commit string) {
	t.Parallel()
	old := released.Program(t, "..", commit)
	z := newZone(t, byKind)
	runOld := func(flags ...string) result { return startProgram(t, old, commandDeadline, z.job(flags...)...).wait() }
	again := []string{"--again", "--where", "kind = 'k1'"}
	z.arrive()
	runOld().mustExit(t, 0)
	mustSluice(t, z.arrive().job()...)
	z.write(z.landing+"/copy.csv", 4, 4)
	if r := mustSluice(t, z.job()...); !strings.Contains(r.stdout, "duplicate     "+z.landing+"/copy.csv") {
		t.Errorf("the receipt does not name the duplicate\n%s", r)
	}
	z.arrive()
	runOld().mustExit(t, 0)
	firstFile := ": read at"
	if commit == released.Third { // it knows no duplicates, and stores no times
		runOld(again...).mustExit(t, 2) // it would read the copy, too
		firstFile = "earlier version"
	} else {
		runOld(again...).mustExit(t, 0)
	}
	z.hasRows(z.rows)
	mustSluice(t, z.arrive().job()...)
	mustSluice(t, z.job(again...)...)
	z.hasRows(z.rows)
	for file, want := range map[string]string{"0.csv": firstFile, "4.csv": ": read at", "copy.csv": "duplicate"} {
		if r := mustSluice(t, "status", z.out, "--file", z.landing+"/"+file); !strings.Contains(r.stdout, want) {
			t.Errorf("want %q in the status of %s\n%s", want, file, r)
		}
	}
	z.write(z.landing+"/0.csv", z.rows, 4)
	runOld("--changed", "read").mustExit(t, 0)
	sluice(t, z.job(again...)...).mustExit(t, 2) // the first 0.csv is gone
	z.hasRows(z.rows + 4)
}

func TestDuplicatesOnClusters(t *testing.T) {
	t.Parallel()
	for _, commit := range released.Since(released.Third) {
		t.Run(commit, func(t *testing.T) { findDuplicatesOnClusters(t, commit) })
	}
}

func findDuplicatesOnClusters(t *testing.T, commit string) {
	t.Parallel()
	old := released.Program(t, "..", commit)
	z := newZone(t, byKind).filled()
	if err := os.Rename(z.landing+"/0.csv", z.landing+"/renamed.csv"); err != nil {
		t.Fatal(err)
	}
	cluster := startVersions(t, old, program)
	if commit == released.Third {
		r := sluice(t, z.job("--coordinator", cluster, "--duplicates", "read")...)
		if r.code == 0 || !strings.Contains(r.stderr, "older version") {
			t.Errorf("the released coordinator must refuse the option\n%s", r)
		}
	} else {
		twice := newZone(t, byKind).filled()
		twice.write(twice.landing+"/copy.csv", 4, 4)
		mustSluice(t, twice.job("--coordinator", cluster, "--duplicates", "read")...)
		compareRows(t, "the mart with the copy", filesOf(t, twice.out),
			duckRows(t, "SELECT i, 'k' || i % 2 FROM (FROM range(8) UNION ALL FROM range(4, 8)) t(i) ORDER BY ALL"))
	}
	r := mustSluice(t, z.arrive().job("--coordinator", startNextTo(t, old))...)
	if !strings.Contains(r.stdout, "duplicate     "+z.landing+"/renamed.csv") {
		t.Errorf("the receipt does not name the duplicate\n%s", r)
	}
	z.hasRows(z.rows)
}

// TestReleasesReadAListWithGrownFiles requires that 0.4.0 continues a list with the beginnings of files, and with
// entries whose rows --as-they-are has removed.
func TestReleasesReadAListWithGrownFiles(t *testing.T) {
	t.Parallel()
	for _, commit := range released.Since(released.Fourth) {
		t.Run(commit, func(t *testing.T) { continueAfterGrownFiles(t, commit) })
	}
}

func continueAfterGrownFiles(t *testing.T, commit string) {
	t.Parallel()
	old := released.Program(t, "..", commit)
	z := newZone(t, byKind).filled()
	runOld := func(flags ...string) result { return startProgram(t, old, commandDeadline, z.job(flags...)...).wait() }
	all := []string{"--again", "--where", "kind in ('k0', 'k1')"}
	z.write(z.landing+"/4.csv", 4, 4) // touched: the released version writes its entry again, without the beginning
	runOld().mustExit(t, 0)
	if err := os.Remove(z.landing + "/4.csv"); err != nil {
		t.Fatal(err)
	}
	rotated := z.landing + "/4.1.csv"
	z.write(rotated, 4, 8)
	if r := mustSluice(t, z.job()...); !strings.Contains(r.stdout, rotated+": it has grown") {
		t.Fatalf("the receipt does not name the grown file\n%s", r)
	}
	z.hasRows(8)
	revise := append([]string{"--as-they-are", rotated}, all...)
	if commit == released.Fourth { // later releases know the option
		r := sluice(t, z.job(append([]string{"--coordinator", startVersions(t, old, program)}, revise...)...)...)
		if r.code == 0 || !strings.Contains(r.stderr, "older version") {
			t.Errorf("the released coordinator must refuse the option\n%s", r)
		}
	}
	mustSluice(t, z.job(append([]string{"--coordinator", startNextTo(t, old)}, revise...)...)...)
	z.hasRows(12)

	z.write(z.landing+"/4.csv", 12, 4) // a new file with the path of the withdrawn entry
	runOld().mustExit(t, 0)
	runOld(all...).mustExit(t, 0)
	z.hasRows(16)
	mustSluice(t, z.job()...)
	mustSluice(t, z.job(all...)...)
	z.hasRows(16)
}
