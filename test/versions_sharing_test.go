//sluice:part versions

package e2e

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/test/released"
)

// TestLargeJobsWithReleasedExecutors requires that an executor of 0.5.0 gets no inspection, no group of files and no
// new kind of slice, alone and next to a current one.
func TestLargeJobsWithReleasedExecutors(t *testing.T) {
	t.Parallel()
	old := released.Program(t, "..", released.Fifth)
	c, text := startCluster(t, 0), quotedCSV(t, 20<<20)
	for i, added := range []string{old, program} {
		c.addExecutorOf(added)
		c.waitForExecutors(i + 1)
		for _, j := range []sharedJob{sharedJobs[1], sharedJobs[5], sharedJobs[8]} {
			if stages := j.run(t, c).Stages; len(stages) != 2 || stages[1].Tasks != 1 {
				t.Errorf("%s: got %+v, want a shuffle with one reduce task", j.command, stages)
			}
		}
		notes := strings.Join(c.compareShuffled(t, old, text).Receipt.Notes, "\n")
		if strings.Contains(notes, "the coordinator has read") != (added == old) {
			t.Errorf("%d executors: got %q, want a note only while no executor runs inspections", i+1, notes)
		}
	}
	if log := c.executors[0].stderr.String(); strings.Contains(log, "does not know") {
		t.Errorf("the released executor has received a new message:\n%s", log)
	}
}

// TestGroupsOnAReleasedExecutorThatComesLater plans a compaction while the cluster has no executors.
func TestGroupsOnAReleasedExecutorThatComesLater(t *testing.T) {
	t.Parallel()
	for _, commit := range []string{released.First, released.Fifth} {
		old := released.Program(t, "..", commit)
		c, dir := startCluster(t, 0), sharedFiles(t)
		sums := "SELECT count(*), sum(hash(id, key, text))::VARCHAR FROM '" + dir + "/*.parquet'"
		want := duckRows(t, sums)
		p := start(t, commandDeadline, "compact", dir, "--target-file-size", "1MiB", "--coordinator", c.address)
		c.waitForJob("direct tasks", func(s jobStatus) bool { return s.stage("direct").Tasks > 1 })
		c.addExecutorOf(old)
		p.wait().mustExit(t, 0)
		compareRows(t, commit, duckRows(t, sums), want)
	}
}

// TestSlicesOnAClusterThatIsScaledToZero requires that a job is divided for current executors, and is planned again for
// a released one.
func TestSlicesOnAClusterThatIsScaledToZero(t *testing.T) {
	t.Parallel()
	in := events(t, 100_000, 4)
	for _, added := range []string{program, released.Program(t, "..", released.Fifth)} {
		c, out := startCluster(t, 0), newJob(t).out
		p := start(t, commandDeadline, "repartition", in, "-n", "1", "--sort-within", "event_id", "--out", out,
			"--target-file-size", "1MiB", "--coordinator", c.address)
		c.waitForJob("map tasks", func(s jobStatus) bool { return s.stage("map").Tasks > 0 })
		c.addExecutorOf(added)
		p.wait().mustExit(t, 0)
		if s, _ := c.theJob(); (s.stage("reduce").Tasks > 1) != (added == program) {
			t.Errorf("%s: got %+v, want several reduce tasks only for a current executor", added, s)
		}
		sameRows(t, in, out)
	}
}

// TestBandsOnlyOnCurrentExecutors requires the same of a job whose partitions share their shuffle blocks.
func TestBandsOnlyOnCurrentExecutors(t *testing.T) {
	t.Parallel()
	in := events(t, 10_000, 2)
	for _, added := range []string{program, released.Program(t, "..", released.Seventh)} {
		c, out := startCluster(t, 0), newJob(t).out
		p := start(t, commandDeadline, "repartition", in, "--by", "event_id", "-n", "500", "--no-fsync", "--out", out,
			"--coordinator", c.address)
		c.waitForJob("map tasks", func(s jobStatus) bool { return s.stage("map").Tasks > 0 })
		c.addExecutorOf(added)
		p.wait().mustExit(t, 0)
		sameRows(t, in, out)
	}
}
