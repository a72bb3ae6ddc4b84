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
	old := released.Program(t, "..", released.Third)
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
	runOld(again...).mustExit(t, 2) // it would read the copy, too
	mustSluice(t, z.arrive().job()...)
	mustSluice(t, z.job(again...)...)
	z.hasRows(z.rows)
	for file, want := range map[string]string{"0.csv": "earlier version", "4.csv": ": read at", "copy.csv": "duplicate"} {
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
	old := released.Program(t, "..", released.Third)
	z := newZone(t, byKind).filled()
	if err := os.Rename(z.landing+"/0.csv", z.landing+"/renamed.csv"); err != nil {
		t.Fatal(err)
	}
	r := sluice(t, z.job("--coordinator", startVersions(t, old, program), "--duplicates", "read")...)
	if r.code == 0 || !strings.Contains(r.stderr, "older version") {
		t.Errorf("the released coordinator must refuse the option\n%s", r)
	}
	r = mustSluice(t, z.arrive().job("--coordinator", startVersions(t, program, old))...)
	if !strings.Contains(r.stdout, "duplicate     "+z.landing+"/renamed.csv") {
		t.Errorf("the receipt does not name the duplicate\n%s", r)
	}
	z.hasRows(z.rows)
}
