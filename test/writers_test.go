//sluice:part faults

package e2e

import (
	"path/filepath"
	"slices"
	"testing"
)

func TestThePlanStatesTheWritersOfACluster(t *testing.T) {
	t.Parallel()
	in := events(t, 150_000, 8)
	c := startCluster(t, 0)
	c.addExecutorOf(program, "--threads", "8", "--memory-limit", "1GiB")
	c.waitForExecutors(1)
	for name, job := range map[string]struct{ options, directories []string }{
		"directories": {[]string{"--partition-by", "type", "--by", "event_id", "-n", "2"}, []string{"type"}},
		"slices":      {[]string{"-n", "1", "--target-file-size", "1MiB"}, nil},
	} {
		out := filepath.Join(t.TempDir(), name)
		args := slices.Concat([]string{in, "--out", out, "--coordinator", c.address, "--no-fsync", "-o", "json"},
			job.options)
		var plan struct {
			Tasks struct{ Value int } `json:"write_tasks"`
		}
		planned := start(t, commandDeadline, append([]string{"plan"}, args...)...).wait()
		planned.mustExit(t, 0)
		planned.decode(t, &plan)
		var got struct {
			Tasks int `json:"write_tasks"`
		}
		r := start(t, commandDeadline, append([]string{"repartition"}, args...)...).wait()
		r.mustExit(t, 0)
		r.decode(t, &got)
		if got.Tasks < 4 || 2*plan.Tasks.Value > 3*got.Tasks || 2*got.Tasks > 3*plan.Tasks.Value {
			t.Errorf("%s: %d tasks write, and the plan states %d; want at least 4", name, got.Tasks, plan.Tasks.Value)
		}
		sameRows(t, in, out, job.directories...)
	}
}
