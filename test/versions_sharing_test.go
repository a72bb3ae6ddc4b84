//sluice:part versions

package e2e

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/test/released"
)

// TestLargeJobsNextToAReleasedExecutor requires that an executor of 0.5.0 gets no inspection, and that the jobs are
// divided as they are without it.
func TestLargeJobsNextToAReleasedExecutor(t *testing.T) {
	t.Parallel()
	old := released.Program(t, "..", released.Fifth)
	c, text := startCluster(t, 0), quotedCSV(t, 20<<20)
	c.addExecutorOf(old)
	c.addExecutor()
	c.waitForExecutors(2)
	for _, j := range []sharedJob{sharedJobs[1], sharedJobs[5], sharedJobs[8]} {
		if stages := j.run(t, c).Stages; stages[len(stages)-1].Tasks < 2 {
			t.Errorf("%s: got %+v, want several tasks that write", j.command, stages)
		}
	}
	notes := strings.Join(c.compareShuffled(t, old, text).Receipt.Notes, "\n")
	if strings.Contains(notes, "the coordinator has read") {
		t.Errorf("got %q, want that the new executor runs the inspections", notes)
	}
	if log := c.executors[0].stderr.String(); strings.Contains(log, "does not know") {
		t.Errorf("the released executor has received a new message:\n%s", log)
	}
}

// TestGroupsWaitIfAReleasedExecutorComesFirst plans a compaction while the cluster has no executors.
func TestGroupsWaitIfAReleasedExecutorComesFirst(t *testing.T) {
	t.Parallel()
	for _, commit := range []string{released.First, released.Fifth} {
		old := released.Program(t, "..", commit)
		c, dir := startCluster(t, 0), sharedFiles(t)
		sums := "SELECT count(*), sum(hash(id, key, text))::VARCHAR FROM '" + dir + "/*.parquet'"
		want := duckRows(t, sums)
		p := start(t, commandDeadline, "compact", dir, "--target-file-size", "1MiB", "--coordinator", c.address)
		c.waitForJob("direct tasks", func(s jobStatus) bool { return s.stage("direct").Tasks > 1 })
		c.addExecutorOf(old)
		c.waitForExecutors(1)
		c.addExecutor()
		p.wait().mustExit(t, 0)
		compareRows(t, commit, duckRows(t, sums), want)
	}
}

// TestSlicesOnAClusterThatIsScaledToZero requires that a job is divided for the executors that will come.
func TestSlicesOnAClusterThatIsScaledToZero(t *testing.T) {
	t.Parallel()
	in, c, out := events(t, 100_000, 4), startCluster(t, 0), newJob(t).out
	p := start(t, commandDeadline, "repartition", in, "-n", "1", "--sort-within", "event_id", "--out", out,
		"--target-file-size", "1MiB", "--coordinator", c.address)
	c.waitForJob("map tasks", func(s jobStatus) bool { return s.stage("map").Tasks > 0 })
	c.addExecutor()
	p.wait().mustExit(t, 0)
	if s, _ := c.theJob(); s.stage("reduce").Tasks < 2 {
		t.Errorf("got %+v, want several reduce tasks", s)
	}
	sameRows(t, in, out)
}

// TestBandsOfTheEighthRelease runs its plan with shared shuffle blocks on its executor, under a new coordinator.
func TestBandsOfTheEighthRelease(t *testing.T) {
	t.Parallel()
	in, out := events(t, 10_000, 2), newJob(t).out
	runReleasedPlan(t, released.Program(t, "..", released.Eighth),
		[]string{"repartition", in, "--by", "event_id", "-n", "500", "--no-fsync", "--out", out})
	sameRows(t, in, out)
}
