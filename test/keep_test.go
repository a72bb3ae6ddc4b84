//sluice:part e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/sluice-engine/sluice/internal/loopback"
)

// keepRound is the part of the result of keep that the tests use.
type keepRound struct {
	Faults int
	Tables []struct {
		Name, State, Reason string
		Files               int
		Jobs                []string
	}
}

// keepNow returns the arguments of a round for which no partition is busy.
func keepNow(table testTable, more ...string) []string {
	return on(table, append([]string{"keep", table.name(), "--compact-after", "1ms"}, more...)...)
}

func TestKeepReportsAndCompacts(t *testing.T) {
	t.Parallel()
	forEachFormat(t, func(t *testing.T, create func(*testing.T) testTable) {
		table := create(t)
		for _, step := range []struct {
			flags         []string
			state         string
			before, after int
		}{{[]string{"--dry-run"}, "due", 9, 9}, {nil, "done", 9, 3}, {nil, "good", 3, 3}} {
			var r keepRound
			mustSluice(t, keepNow(table, append(step.flags, "-o", "json")...)...).decode(t, &r)
			if len(r.Tables) != 1 || r.Tables[0].State != step.state || r.Tables[0].Files != step.before {
				t.Errorf("got %+v, want a table that is %s and had %d files", r, step.state, step.before)
			}
			wantTable(t, table, firstIDs, step.after)
		}
	})
}

func TestKeepEndsWithTheCodeOfItsWorstTable(t *testing.T) {
	t.Parallel()
	good, damaged := newIceberg(t), newDelta(t, filepath.Join(t.TempDir(), "events"))
	sluice(t, keepNow(good, "table:db.nothing*")...).mustExit(t, 2)
	sluice(t, keepNow(good, filepath.Join(t.TempDir(), "missing"))...).mustExit(t, 2)
	wantTable(t, good, firstIDs, 9)

	file := damaged.live()[0]
	if err := os.Truncate(file, 10); err != nil {
		t.Fatal(err)
	}
	r := sluice(t, keepNow(good, damaged.name())...)
	r.mustExit(t, 1)
	if !strings.Contains(r.stderr, filepath.Base(file)) || len(damaged.live()) != 5 {
		t.Errorf("got %d files, want 5 and the name of the damaged one\n%s", len(damaged.live()), r)
	}
	wantTable(t, good, firstIDs, 3)
	mustSluice(t, keepNow(good, damaged.name(), "--exclude", "*/events")...)
}

func TestKeepRunsItsJobsOnACluster(t *testing.T) {
	t.Parallel()
	table := newIceberg(t)
	setenv(t, "PYICEBERG_CATALOG__PROD__URI", table.catalog.URI)
	c, address := startCluster(t, 1), loopback.Address(t)
	keep := start(t, commandDeadline, "keep", "--catalog", "prod", "table:db.*", "--compact-after", "1ms", "--every", "1s",
		"--expire-snapshots", "1s", "--coordinator", c.address, "--http", address)
	waitFor(t, "an expiry", stateDeadline, func() (bool, string) {
		return strings.Contains(keep.stdout.String(), "expired"), keep.stdout.String() + keep.stderr.String()
	})
	waitFor(t, "the metrics of the compaction", stateDeadline, func() (bool, string) {
		metrics := fetchPage(t, address, "/metrics")
		return strings.Contains(metrics, "sluice_keep_saved_files_total 6"), metrics
	})
	keep.signal(syscall.SIGTERM)
	keep.wait().mustExit(t, 0)
	var jobs []jobStatus
	mustSluice(t, "get", "jobs", "--coordinator", c.address, "-o", "json").decode(t, &jobs)
	if len(jobs) == 0 || len(table.live()) != 3 || liveIDs(t, table) != firstIDs {
		t.Errorf("the cluster has the jobs %v, and the table the files %v", jobs, table.live())
	}
}

// No gc runs between the rounds: keep ends its own dead jobs.
func TestKeepIsKilledAtEveryChange(t *testing.T) {
	t.Parallel()
	forEachFormat(t, func(t *testing.T, create func(*testing.T) testTable) {
		atCrashPoints(t, 0, func(t *testing.T, at int) bool {
			table := create(t)
			killed := killAt(t, table.dir(), at, keepNow(table)...)
			mustSluice(t, keepNow(table, "--older-than", "0")...)
			wantTable(t, table, firstIDs, 3)
			return killed
		})
	})
}
