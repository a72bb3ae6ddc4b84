package chaos

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// run is one run of a scenario.
type run struct {
	*cluster
	rnd   *rand.Rand
	in    string // the input
	own   string // the input, if the scenario has made one with other rows
	out   string // the output, as in the job file
	job   *job
	store *store // nil if the scenario has none

	// written is the directory that contains the files of the output: out, or the directory in which the object store
	// keeps them.
	written string

	fired bool          // the fault had an effect
	stall time.Duration // the longest time without a leader
	limit time.Duration // if set, the longest time that the job may take
	// mayRepeat is the number of map outputs that may be computed again; -1 for any number.
	mayRepeat int
	// failure is the expected message of a job that has to fail; untouched are the names that its output must then
	// contain.
	failure   string
	untouched []string
}

// scenario is a fault, with the expected result.
type scenario struct {
	name         string
	coordinators int
	executors    int
	smoke        bool // it is part of TestSmoke
	long         bool // it needs a job that runs for a longer time
	flat         bool // its lines make an output without directories
	lines        []string
	hosts        *hosts                     // nil for a cluster on loopback
	before       func(t *testing.T, r *run) // runs before the cluster starts
	fault        func(r *run)
}

// directories returns the columns that become directories of the output.
func (s scenario) directories() []string {
	if s.flat {
		return nil
	}
	return []string{"type"}
}

// some returns a random number from lo to hi.
func (r *run) some(lo, hi int) int { return lo + r.rnd.IntN(max(1, hi-lo+1)) }

// part returns a random share of n, between two percentages.
func (r *run) part(n, from, to int) int { return max(1, r.some(n*from/100, n*to/100)) }

// whileMapping waits until some of the map tasks are done and others are not.
func (r *run) whileMapping() jobStatus {
	r.t.Helper()
	s := r.job.until("being planned", func(s jobStatus) bool { return s.stage(0).Tasks > 0 })
	k := r.part(s.stage(0).Tasks, 10, 60)
	return r.job.until(fmt.Sprintf("with %d map tasks done", k), func(s jobStatus) bool { return s.stage(0).Done >= k })
}

// whileReducing waits until all map tasks and a few of the reduce tasks are done.
func (r *run) whileReducing() jobStatus {
	r.t.Helper()
	return r.job.until("reducing", func(s jobStatus) bool { return s.stage(1).Tasks > 0 })
}

var scenarios = slices.Concat(inside, outside, onHosts)

// oneLevel gives every value its own pages, so that a map output is larger than its split.
var oneLevel = []string{"buckets: 1024"}

// inside are the scenarios whose fault is in the cluster.
var inside = []scenario{
	{name: "executor killed while mapping", coordinators: 1, executors: 3, smoke: true, fault: func(r *run) {
		r.whileMapping()
		r.loseMachine(r.executorWith("that runs something", func(e executorStatus) bool { return e.Running > 0 }))
		r.fired, r.mayRepeat = true, -1
	}},
	{name: "executor killed after mapping", coordinators: 1, executors: 3, fault: func(r *run) {
		r.whileReducing()
		held := 0
		r.loseMachine(r.executorWith("that holds outputs",
			func(e executorStatus) bool { held = e.Outputs; return e.Outputs > 0 }))
		lost := r.job.until("without some of its map outputs, or at its end",
			func(s jobStatus) bool { return s.stage(0).Lost > 0 || s.ended() })
		r.fired, r.mayRepeat = lost.stage(0).Lost > 0, held
	}},
	{name: "executor killed while writing", coordinators: 1, executors: 3, fault: func(r *run) {
		r.whileReducing()
		r.loseMachine(r.executorWith("that writes", func(e executorStatus) bool { return e.Running > 0 }))
		r.fired, r.mayRepeat = true, -1
	}},
	{name: "executor killed and started again on its disk", coordinators: 1, executors: 2, fault: func(r *run) {
		r.whileReducing()
		n := r.executorWith("that holds outputs", func(e executorStatus) bool { return e.Outputs > 0 })
		n.kill()
		r.start(n)
		waitFor(r.t, "the left scratch to be taken over", stateDeadline, func() (bool, string) {
			return strings.Contains(n.log.String(), "took over the scratch"), n.log.String()
		})
		r.fired, r.mayRepeat = true, -1
	}},
	{name: "executor paused beyond its lease", coordinators: 1, executors: 3, fault: func(r *run) {
		r.whileMapping()
		n := r.executorWith("that runs something", func(e executorStatus) bool { return e.Running > 0 })
		n.pause()
		waitFor(r.t, "the paused executor to be lost", stateDeadline, func() (bool, string) {
			var found []executorStatus
			err := r.ask(&found, "get", "executors")
			for _, e := range found {
				if e.Addr == n.address && e.State == "lost" {
					return true, ""
				}
			}
			return false, fmt.Sprintf("%+v, %v", found, err)
		})
		n.signal(syscall.SIGCONT)
		waitFor(r.t, "it to register again", stateDeadline, func() (bool, string) {
			return strings.Count(n.log.String(), "msg=registered") > 1, n.log.String()
		})
		r.fired, r.mayRepeat = true, -1
	}},
	{name: "executor leaves", coordinators: 1, executors: 3, fault: func(r *run) {
		r.whileReducing()
		n := r.executorWith("that holds outputs", func(e executorStatus) bool { return e.Outputs > 0 })
		began := time.Now()
		n.signal(syscall.SIGTERM)
		<-n.ended
		if took := time.Since(began); took > 12*time.Second {
			r.t.Errorf("the executor took %v to end", took)
		}
		r.fired, r.mayRepeat = strings.Contains(n.log.String(), "msg=leaving"), -1
	}},
	{name: "every executor gone, others come", coordinators: 1, executors: 2, fault: func(r *run) {
		r.whileMapping()
		for _, n := range r.executors {
			r.loseMachine(n)
		}
		r.addExecutor()
		r.addExecutor()
		r.fired, r.mayRepeat = true, -1
	}},
	{name: "coordinator killed", coordinators: 1, executors: 2, smoke: true, fault: func(r *run) {
		if r.some(0, 1) == 0 {
			r.whileMapping()
		} else {
			r.whileReducing()
		}
		r.coordinators[0].kill()
		r.start(r.coordinators[0])
		r.fired = true
	}},
	{name: "coordinator killed while publishing", coordinators: 1, executors: 2, fault: func(r *run) {
		r.job.until("publishing", func(s jobStatus) bool { return s.State == "publishing" || s.ended() })
		r.coordinators[0].kill()
		r.start(r.coordinators[0])
		// The fault had an effect if the job had not ended before: then the new process had to publish.
		r.fired = strings.Count(r.coordinators[0].log.String(), "") > 0 && !r.endedBefore(r.coordinators[0])
	}},
	{name: "leader killed ten times", coordinators: 3, executors: 2, long: true, fault: func(r *run) {
		r.whileMappingALittle()
		kills := 0
		for ; kills < 10; kills++ {
			if s, ok := r.job.status(); ok && s.ended() {
				break
			}
			n := r.leader()
			began := time.Now()
			n.kill()
			r.awaitExecutors(1) // a coordinator leads and has an executor
			r.stall = max(r.stall, time.Since(began))
			r.start(n)
			r.awaitHealth()
		}
		r.fired = kills == 10
	}},
	{name: "leader paused", coordinators: 3, executors: 2, smoke: true, fault: func(r *run) {
		r.whileMapping()
		n := r.leader()
		began := time.Now()
		n.pause()
		r.awaitExecutors(1)
		r.stall = time.Since(began)
		n.signal(syscall.SIGCONT)
		waitFor(r.t, "the paused leader to step down", stateDeadline, func() (bool, string) {
			_, leads := lastTerm(n.log.String())
			return !leads, n.log.String()
		})
		r.fired = true
	}},
	{name: "all coordinators killed", coordinators: 3, executors: 2, fault: func(r *run) {
		r.whileMapping()
		for _, n := range r.coordinators {
			n.kill()
		}
		for _, n := range r.coordinators {
			r.start(n)
		}
		r.fired = true
	}},
	{name: "disk full", coordinators: 1, executors: 2, fault: func(r *run) {
		// A third executor, whose scratch disk is smaller than one map output.
		r.untilEndWithoutSpace(r.addExecutor("--temp-limit", "64KiB"))
	}},
	{name: "disk full, a small tmpfs", coordinators: 1, executors: 2, lines: oneLevel, fault: func(r *run) {
		r.untilEndWithoutSpace(r.addExecutorOn(r.tmpfs("2m")))
	}},
	{name: "bits flipped in blocks", coordinators: 1, executors: 2, smoke: true, fault: func(r *run) {
		r.whileMapping() // the existing map outputs are read later
		n := r.executorWith("that holds outputs", func(e executorStatus) bool { return e.Outputs > 0 })
		flipped := r.flipBits(n)
		s := r.job.until("at its end", jobStatus.ended)
		r.fired, r.mayRepeat = flipped > 0 && s.stage(0).Lost > 0, flipped
	}},
}

// untilEndWithoutSpace waits for the end of the job. The fault had an effect if an attempt has filled the disk of n.
func (r *run) untilEndWithoutSpace(n *node) {
	r.t.Helper()
	s := r.job.until("at its end", jobStatus.ended)
	r.fired = s.stage(0).Failed > 0 && strings.Contains(n.log.String(), syscall.ENOSPC.Error())
	r.mayRepeat = -1
}

// whileMappingALittle does the same as whileMapping for jobs that must continue for a long time afterwards.
func (r *run) whileMappingALittle() {
	r.t.Helper()
	r.job.until("mapping", func(s jobStatus) bool { return s.stage(0).Done > 0 })
}

// endedBefore reports whether the job had ended when a coordinator was started again, according to its log.
func (r *run) endedBefore(n *node) bool {
	s := r.job.until("known to the new process", func(s jobStatus) bool { return s.ID != "" })
	return s.ended() && !strings.Contains(n.log.String(), "journal replayed")
}

// tmpfs mounts a small disk, or skips the test if mounting is not permitted.
func (r *run) tmpfs(size string) string {
	r.t.Helper()
	dir := r.t.TempDir()
	if out, err := exec.Command("mount", "-t", "tmpfs", "-o", "size="+size, "tmpfs", dir).CombinedOutput(); err != nil {
		r.t.Skipf("mounting a tmpfs: %v: %s", err, out)
	}
	r.t.Cleanup(func() {
		if out, err := exec.Command("umount", "--lazy", dir).CombinedOutput(); err != nil {
			r.t.Errorf("umount: %v: %s", err, out)
		}
	})
	return dir
}

// flipBits changes a bit in the middle of every data file of an executor, and returns the number of files.
func (r *run) flipBits(n *node) (flipped int) {
	r.t.Helper()
	err := filepath.WalkDir(n.data, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".data") {
			return err
		}
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		flipped++
		return errors.Join(r.flipBit(f), f.Close())
	})
	if err != nil && !os.IsNotExist(err) {
		r.t.Fatal(err)
	}
	return flipped
}

func (r *run) flipBit(f *os.File) error {
	info, err := f.Stat()
	if err != nil || info.Size() == 0 {
		return err
	}
	b := make([]byte, 1)
	at := min(info.Size()*int64(r.some(40, 60))/100, info.Size()-1)
	if _, err := f.ReadAt(b, at); err != nil {
		return err
	}
	b[0] ^= 1 << r.some(0, 7)
	_, err = f.WriteAt(b, at)
	return err
}
