//sluice:part versions

package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/test/released"
)

// TestExpressionsWithTheFifthRelease requires that new executors write what one process writes, that executors of 0.5.0
// get no such task, and that its coordinator refuses the job by the name of the option.
func TestExpressionsWithTheFifthRelease(t *testing.T) {
	t.Parallel()
	in, fifth := versionInputs(t)+"/events", released.Program(t, "..", released.Fifth)
	current := startVersions(t, program, program)
	oldExecutor := startVersions(t, program, fifth)
	oldCoordinator := startVersions(t, fifth, program)
	for _, flags := range [][]string{
		{"--select", "*, kind as sort", "--partition-by", "sort"},
		{"--where", "kind like '_%'", "-n", "2"},
		{"--partition-by", "day(ts at time zone 'Asia/Tokyo') as day"},
		{"--sort-within", "id desc", "--range-by", "id", "-n", "2"},
	} {
		t.Run(flags[0], func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			job := func(out string, more ...string) []string {
				return slices.Concat([]string{"repartition", in, "--out", dir + "/" + out}, flags, more)
			}
			mustSluice(t, job("here")...)
			mustSluice(t, job("cluster", "--coordinator", current)...)
			compareRows(t, "the output of the cluster", filesOf(t, dir+"/cluster"), filesOf(t, dir+"/here"))
			mustWait(t, job("a", "--coordinator", oldExecutor)...)
			r := sluice(t, job("b", "--coordinator", oldCoordinator)...)
			if r.code != 2 || !strings.Contains(r.stderr, "does not know") || !strings.Contains(r.stderr, flags[0]) {
				t.Errorf("want exit code 2, and a message that names %s\n%s", flags[0], r)
			}
		})
	}
}

// TestANestedOptionOnAReleasedCoordinator submits an option inside of a message that the coordinator knows.
func TestANestedOptionOnAReleasedCoordinator(t *testing.T) {
	t.Parallel()
	in := versionInputs(t) + "/rows"
	for commit, code := range map[string]int{released.Sixth: 2, released.Seventh: 0} {
		r := sluice(t, "repartition", in, "--out", t.TempDir()+"/out", "--format", "csv", "--csv-out-delimiter", ";",
			"--coordinator", startVersions(t, released.Program(t, "..", commit), program))
		if r.code != code || (code != 0 && !strings.Contains(r.stderr, "does not know --csv-out-delimiter")) {
			t.Errorf("%s: want exit code %d, and the option's name in a refusal\n%s", commit, code, r)
		}
	}
}
