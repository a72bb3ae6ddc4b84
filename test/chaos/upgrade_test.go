//sluice:part versions

package chaos

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/sluice-engine/sluice/test/released"
)

// upgrade is a cluster whose processes are replaced, and the jobs that run at that time.
type upgrade struct {
	*cluster
	t        *testing.T
	old, new string // programs
	jobs     []*job
}

// TestRollingUpgrade replaces the processes of a cluster of the last release one after another, while a job runs or
// waits at each step.
func TestRollingUpgrade(t *testing.T) {
	u := newUpgrade(t)
	u.restart(u.replaceTwoCoordinators(), u.new)
	u.replaceExecutorsLast()
	u.finish()
}

// TestAnUpgradeThatBeginsWithTheExecutors requires that the old processes go on, and that the new ones name the remedy.
func TestAnUpgradeThatBeginsWithTheExecutors(t *testing.T) {
	u := newUpgrade(t)
	u.whileMapping()
	u.replaceEarly(u.executors[0])
	refusal, err := call(t, u.new, "repartition", short, "--out", u.dir+"/refused", "--coordinator", u.addresses())
	if text := fmt.Sprint(refusal, err); err == nil || !namesBoth.MatchString(strings.Join(strings.Fields(text), " ")) {
		t.Errorf("got %s, want a refusal of the new client that names both versions", text)
	}
	u.jobs[0].end()
	u.whileMapping()
	u.replaceEarly(u.executors[1])
	for _, n := range u.coordinators {
		u.restart(n, u.new)
	}
	u.finish()
}

var namesBoth = regexp.MustCompile(`has sluice [\d.]+, and this \w+ has [\d.]+: replace the coordinators first`)

// replaceEarly replaces an executor while the leader is old.
func (u *upgrade) replaceEarly(n *node) {
	u.t.Helper()
	u.replace(n, u.new)
	waitFor(u.t, n.name+" to name the old leader", startDeadline, func() (bool, string) {
		return namesBoth.MatchString(n.log.String()), n.log.String()
	})
	if _, err := call(u.t, u.new, "health", n.address); err == nil {
		u.t.Errorf("%s is ready, so a rollout would go on", n.name)
	}
}

// TestALostCoordinatorHoldsUpNoUpgrade replaces both roles at once, as Helm does, and loses the last old coordinator.
func TestALostCoordinatorHoldsUpNoUpgrade(t *testing.T) {
	u := newUpgrade(t)
	u.whileMapping()
	u.replaceEarly(u.executors[0])
	last := u.replaceTwoCoordinators()
	last.kill()
	u.restart(u.executors[1], u.new)
	u.jobs[len(u.jobs)-1].end()
	u.program = u.new
	u.start(last)
	u.awaitHealth()
	u.finish()
}

func newUpgrade(t *testing.T) *upgrade {
	old := released.Program(t, filepath.Join("..", ".."))
	return &upgrade{cluster: newCluster(t, old, 3, 2), t: t, old: old, new: program}
}

// replaceTwoCoordinators returns the third one. It follows a new leader, and the newest job waits for its replacement.
func (u *upgrade) replaceTwoCoordinators() (last *node) {
	u.t.Helper()
	for range 2 {
		if u.isOld(u.leader()) {
			u.whileMapping()
		} else {
			u.submitNext().until("waiting for two coordinators", waitsFor("coordinators"))
		}
		u.restart(u.oldLeader(), u.new)
	}
	last = u.oldLeader()
	for u.leader() == last {
		u.restart(last, u.old)
	}
	s := u.submitNext().until("waiting for a coordinator", waitsFor("coordinator "+last.address))
	if s.State != "planning" || !last.running() {
		u.t.Fatalf("the job is %s next to an older coordinator, which runs: %t", s.State, last.running())
	}
	return last
}

// waitsFor returns the condition that a job asks to replace some processes.
func waitsFor(processes string) func(jobStatus) bool {
	return func(s jobStatus) bool {
		return strings.HasPrefix(s.Detail, "waiting: the "+processes+" ") && strings.Contains(s.Detail, "older version")
	}
}

// replaceExecutorsLast requires that the old executors get no task, also of the jobs from before the upgrade.
func (u *upgrade) replaceExecutorsLast() {
	u.t.Helper()
	for _, j := range u.jobs {
		j.until("ended or waiting", func(s jobStatus) bool { return s.ended() || waitsFor("executors")(s) })
	}
	newest := u.jobs[len(u.jobs)-1]
	newest.until("waiting for executors", waitsFor("executors"))
	u.restart(u.executors[0], u.new)
	newest.until("ended", func(s jobStatus) bool {
		var all []executorStatus
		if err := u.ask(&all, "get", "executors"); err != nil {
			return false
		}
		for _, x := range all { // a map output stays until the end of its job
			if x.Addr == u.executors[1].address && x.Running+x.Outputs > 0 {
				u.t.Fatalf("the old executor has got a task of a new plan: %+v", x)
			}
		}
		return s.ended()
	})
	u.restart(u.executors[1], u.new)
}

// oldLeader returns the leader if it is of the released version, else another coordinator of that version.
func (u *upgrade) oldLeader() *node {
	if l := u.leader(); u.isOld(l) {
		return l
	}
	return u.coordinators[slices.IndexFunc(u.coordinators, u.isOld)]
}

func (u *upgrade) isOld(n *node) bool { return n.cmd.Path == u.old }

// submitNext submits a job. The clients are replaced last.
func (u *upgrade) submitNext() *job {
	u.t.Helper()
	u.program = u.old
	j := u.submit(short, filepath.Join(u.dir, fmt.Sprintf("out-%d", len(u.jobs))))
	u.jobs = append(u.jobs, j)
	return j
}

// whileMapping returns while some map tasks of a job are done and most are not. The job is the newest one, or an older
// one that still runs.
func (u *upgrade) whileMapping() {
	u.t.Helper()
	if n := len(u.jobs); n > 0 {
		if s, ok := u.jobs[n-1].status(); ok && !s.ended() && s.stage(0).Done < s.stage(0).Tasks/2 {
			return
		}
	}
	u.submitNext().until("mapping", func(s jobStatus) bool { return s.stage(0).Done > 0 })
}

// replace ends a process with SIGTERM, and starts a program in its place, with the same arguments and directories.
func (u *upgrade) replace(n *node, program string) {
	u.t.Helper()
	n.signal(syscall.SIGTERM)
	<-n.ended
	if code := n.cmd.ProcessState.ExitCode(); code != 0 {
		u.t.Errorf("%s ended with %d", n.name, code)
	}
	client := u.program
	u.program = program
	u.start(n)
	u.program = client
}

// restart is replace, and waits until the process is ready.
func (u *upgrade) restart(n *node, program string) {
	u.t.Helper()
	u.replace(n, program)
	waitFor(u.t, n.name+" to be ready", startDeadline, func() (bool, string) {
		if !n.running() {
			u.t.Fatalf("%s ended:\n%s", n.name, n.log.String())
		}
		_, err := call(u.t, u.program, "health", n.address)
		return err == nil, fmt.Sprint(err)
	})
}

// finish waits for all jobs and compares their results.
func (u *upgrade) finish() {
	u.t.Helper()
	u.program = u.new
	u.jobs = append(u.jobs, u.submit(short, filepath.Join(u.dir, "last")))
	for i, j := range u.jobs {
		if s := j.end(); s.State != "succeeded" {
			u.t.Fatalf("job %d ended as %s: %+v", i, s.State, s.Failure)
		}
		if _, err := call(u.t, u.new, "verify", short, j.out); err != nil {
			u.t.Error(err)
		}
	}
	sameRows(u.t, short, u.jobs[0].out)
	for _, n := range slices.Concat(u.coordinators, u.executors) {
		if u.isOld(n) {
			u.t.Errorf("%s was not replaced", n.name)
		}
	}
	for _, p := range u.logs {
		for line := range strings.Lines(p.log.String()) {
			if strings.Contains(line, "level=ERROR") {
				u.t.Errorf("%s: %s", p.name, line)
			}
		}
	}
	u.stop()
}
