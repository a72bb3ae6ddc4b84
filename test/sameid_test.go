package e2e

import (
	"strings"
	"testing"
)

// TestTwoExecutorsWithOneID requires that the second process ends, and that it takes the place of a dead one.
//
//sluice:part chaos
func TestTwoExecutorsWithOneID(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 0)
	first := c.addExecutorOf(program, "--id=twin")
	c.waitForExecutors(1)
	second := c.addExecutorOf(program, "--id=twin")
	waitFor(t, "the end of the second executor", startDeadline, func() (bool, string) {
		return !second.running(), second.stderr.String()
	})
	if r := second.wait(); r.code != 2 || !strings.Contains(r.stderr, "the id twin runs at "+first.address) {
		t.Errorf("want exit code 2 and the address of the first executor\n%s", r)
	}
	isAlive := func(e *executor) (bool, string) {
		all := c.executorStatus()
		return len(all) == 1 && all[0].State == "alive" && all[0].Addr == e.address, e.stderr.String()
	}
	if alive, log := isAlive(first); !alive {
		t.Fatalf("the first executor has lost its place:\n%s", log)
	}
	first.kill()
	third := c.addExecutorOf(program, "--id=twin")
	waitFor(t, "the restarted executor", startDeadline, func() (bool, string) { return isAlive(third) })
}
