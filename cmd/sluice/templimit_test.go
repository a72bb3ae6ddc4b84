package main

import (
	"regexp"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// The chart sets the variable, because Kubernetes evicts a pod that exceeds the size of its volume.
func TestAJobAboveTheTempLimitRunsInPasses(t *testing.T) {
	testpart.Only(t, "gate")
	t.Chdir(t.TempDir())
	must(t, "gen", "events", "--out", "events", "--rows", "60000", "--files", "4")
	job := []string{"events", "--by", "device_id", "-n", "12", "--execution", "staged", "--temp-dir", "temp",
		"--temp-limit", "6MiB", "--out", "mart"}
	for _, verb := range []string{"plan", "repartition"} {
		if r := sluice(t, append([]string{verb}, job...)...); r.code != 0 ||
			!regexp.MustCompile(`(?m)^ +passes +\d`).MatchString(r.stdout) {
			t.Fatalf("%s: got %+v, want several passes", verb, r)
		}
	}
	must(t, "verify", "events", "mart")
}
