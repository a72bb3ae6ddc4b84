//sluice:part platforms

package e2e

import (
	"syscall"
	"testing"
	"time"
)

// TestJobsContinueAfterASleep stops all processes of a job for longer than every lease, as closing a laptop does.
func TestJobsContinueAfterASleep(t *testing.T) {
	t.Parallel()
	const sleep = 35 * time.Second
	in := events(t, eventRows, eventFiles)
	c := startCluster(t, 2)
	onCluster, alone := newJob(t), newJob(t)
	client := c.submit(in, onCluster)
	c.waitForJob("a finished map task", func(s jobStatus) bool { return s.stage("map").Done > 0 })
	all := []*process{c.coordinator, c.executors[0].process, c.executors[1].process, client}
	for _, p := range all {
		p.signal(syscall.SIGSTOP)
	}
	single := start(t, commandDeadline, alone.arguments(in, "--partition-by", "type", "--execution", "staged")...)
	waitForWork(t, single, alone, "staged")
	single.signal(syscall.SIGSTOP)

	select {
	case <-single.ended:
		t.Fatalf("the job has ended, want it to be stopped\n%s", single.wait())
	case <-time.After(sleep):
	}
	// The output still belongs to the stopped job.
	alone.repartition(t, in, "-n", "1", "--mode", "overwrite").mustExit(t, 4)

	for _, p := range append(all, single) {
		p.signal(syscall.SIGCONT)
	}
	single.wait().mustExit(t, 0)
	client.wait().mustExit(t, 0)
	for _, j := range []job{alone, onCluster} {
		r := readReceipt(t, j.receipt)
		checkEventJob(t, in, j, r)
		if r.Retries != 0 {
			t.Errorf("%d attempts were repeated, want none", r.Retries)
		}
	}
	c.stop()
}
