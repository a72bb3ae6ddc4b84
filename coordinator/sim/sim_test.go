package sim

import (
	"bytes"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/storage/memstore"
)

// smokeSeeds is the number of seeds that TestSeeds runs. `make sim` runs more.
const smokeSeeds = 200 / slowdown

// TestSeeds requires that some seeds violate no property and that all kinds of faults happen.
func TestSeeds(t *testing.T) {
	testpart.Only(t, "gate")
	var faults [numFaults]int
	succeeded := 0
	for seed := uint64(1); seed <= smokeSeeds; seed++ {
		r := Run(seed, Options{BehindProxy: memstore.BehindProxy})
		if r.Violation != nil {
			t.Fatalf("seed %d: %v\nto print the trace: go run ./coordinator/sim/simulate -trace -from %d",
				seed, r.Violation, seed)
		}
		for f, n := range r.Faults {
			faults[f] += n
		}
		succeeded += r.Succeeded
	}
	// A simulation without faults would find no bugs.
	for _, f := range Faults() {
		if faults[f] == 0 && slowdown == 1 {
			t.Errorf("in %d seeds there was no fault %q", smokeSeeds, f)
		}
	}
	if succeeded < smokeSeeds {
		t.Errorf("in %d seeds only %d jobs succeeded", smokeSeeds, succeeded)
	}
}

// Each of these situations occurs about once in 10,000 seeds.
func TestRareSituations(t *testing.T) {
	testpart.Only(t, "gate")
	for seed, situation := range map[uint64]string{
		420:  "a reader is cut off from the holders of two jobs",
		4848: "a reader that is cut off waits for a holder that sends little",
		5668: "map outputs fill the disks before a rewrite",
		7572: "all passes skip the only file",
		8912: "the disks are full of the outputs of jobs that have just ended",
	} {
		if r := Run(seed, Options{}); r.Violation != nil {
			t.Errorf("seed %d, in which %s: %v", seed, situation, r.Violation)
		}
	}
}

// TestSameSeedSameTrace runs seeds twice. If the traces differ, the tested code or the simulation depends on the real
// clock, another random source or the order of a map.
func TestSameSeedSameTrace(t *testing.T) {
	testpart.Only(t, "guards")
	for seed := uint64(1); seed <= 20/slowdown; seed++ {
		var a, b bytes.Buffer
		Run(seed, Options{Trace: &a})
		Run(seed, Options{Trace: &b})
		if a.Len() == 0 {
			t.Fatalf("seed %d: no trace", seed)
		}
		if !bytes.Equal(a.Bytes(), b.Bytes()) {
			t.Fatalf("seed %d: %s", seed, difference(a.String(), b.String()))
		}
	}
}

// TestNothingIsDoneTwiceWithoutAFault requires that all jobs succeed without faults, and that no map output is lost.
func TestNothingIsDoneTwiceWithoutAFault(t *testing.T) {
	for seed := uint64(1); seed <= 100/slowdown; seed++ {
		r := Run(seed, Options{Only: []Fault{}})
		if r.Violation != nil || r.Succeeded != r.Jobs || r.MapsLost > 0 {
			t.Fatalf("seed %d: %d of %d jobs succeeded, %d outputs were lost: %v", seed, r.Succeeded, r.Jobs, r.MapsLost,
				r.Violation)
		}
	}
}

// TestALeaderThatChangesCostsNoOutput requires that no map output is lost when coordinators crash or the leader
// changes, if another one leads within the grace period.
func TestALeaderThatChangesCostsNoOutput(t *testing.T) {
	testpart.Only(t, "guards")
	changes := 0
	for seed := uint64(1); seed <= 100/slowdown; seed++ {
		r := Run(seed, Options{Only: []Fault{CoordinatorCrash, LeaderChange, LogSnapshot, SlowNetwork, RepeatedReport,
			RepeatedSubmit}})
		if r.Violation != nil || r.Succeeded != r.Jobs || r.MapsLost > 0 {
			t.Fatalf("seed %d: %d of %d jobs succeeded, %d outputs were lost: %v", seed, r.Succeeded, r.Jobs, r.MapsLost,
				r.Violation)
		}
		changes += r.Faults[CoordinatorCrash] + r.Faults[LeaderChange]
	}
	if changes < 100/slowdown {
		t.Errorf("only %d changes of the coordinator in 100 runs", changes)
	}
}

// TestLeavingLosesLittle requires that most map outputs of executors that leave are copied to others.
func TestLeavingLosesLittle(t *testing.T) {
	testpart.Only(t, "slow")
	leaves := 0
	lost := 0
	copies := 0
	for seed := uint64(1); seed <= 300/slowdown; seed++ {
		r := Run(seed, Options{Only: []Fault{ExecutorLeaves, ExecutorJoins}})
		if r.Violation != nil {
			t.Fatalf("seed %d: %v", seed, r.Violation)
		}
		leaves += r.Faults[ExecutorLeaves]
		lost += r.MapsLost
		copies += r.Copies
	}
	// Some outputs are lost: there is no other executor, or too little time to copy all of them.
	if leaves < 300/slowdown || copies < 3*lost {
		t.Errorf("%d executors left, %d outputs were copied, and %d lost", leaves, copies, lost)
	}
}

// sumOf runs seeds with some kinds of faults, and returns the sums of their results.
func sumOf(t *testing.T, seeds uint64, o Options) (sum Result) {
	t.Helper()
	for seed := uint64(1); seed <= seeds; seed++ {
		r := Run(seed, o)
		if r.Violation != nil {
			t.Fatalf("seed %d: %v", seed, r.Violation)
		}
		sum.Jobs += r.Jobs
		sum.Succeeded += r.Succeeded
		sum.MapsLost += r.MapsLost
		sum.Followed += r.Followed
		sum.Unread += r.Unread
		sum.GaveWay += r.GaveWay
		sum.Passes += r.Passes
		sum.Overflows += r.Overflows
		sum.Outlasted += r.Outlasted
		sum.Collected += r.Collected
		sum.Stopped += r.Stopped
		for f, n := range r.Faults {
			sum.Faults[f] += n
		}
	}
	t.Logf("%d jobs, %d succeeded, %d outputs lost, %d sources followed, %d attempts failed to read, %d stopped",
		sum.Jobs, sum.Succeeded, sum.MapsLost, sum.Followed, sum.Unread, sum.Stopped)
	return sum
}

// TestOneBadExecutorStopsNoJob requires that all jobs succeed while a fault of one of four executors lasts.
func TestOneBadExecutorStopsNoJob(t *testing.T) {
	testpart.Only(t, "slow")
	for _, f := range []Fault{DiskHangs, SlowHolder, WrongAddress, CutOffReader} {
		t.Run(f.String(), func(t *testing.T) {
			r := sumOf(t, 50/slowdown, Options{Only: []Fault{f}, Executors: 4})
			if r.Succeeded != r.Jobs {
				t.Errorf("%d of %d jobs succeeded, want all", r.Succeeded, r.Jobs)
			}
			if r.MapsLost+r.Stopped == 0 && slowdown == 1 {
				t.Error("no output was replaced and no attempt stopped: want a fault that has an effect")
			}
		})
	}
}

// TestJobsEndBehindAFirewall requires that jobs end, some with a failure, if no executor reaches another one.
func TestJobsEndBehindAFirewall(t *testing.T) {
	testpart.Only(t, "slow", "platforms")
	if r := sumOf(t, 30/slowdown, Options{Only: []Fault{Firewall}, Executors: 4}); r.Succeeded == r.Jobs && slowdown == 1 {
		t.Errorf("all %d jobs succeeded, want some that fail", r.Jobs)
	}
}

// TestPassingFaultsCostNoWork requires that no output is lost and no attempt repeated while connections are reset for
// some seconds, or holders are busy.
func TestPassingFaultsCostNoWork(t *testing.T) {
	testpart.Only(t, "slow", "platforms")
	for _, f := range []Fault{ConnectionsReset, BusyHolder} {
		t.Run(f.String(), func(t *testing.T) {
			r := sumOf(t, 50/slowdown, Options{Only: []Fault{f}, Executors: 4})
			if r.Succeeded != r.Jobs || r.MapsLost+r.Unread+r.Stopped > 0 {
				t.Errorf("want that all jobs succeed without repeated work, got %+v", r)
			}
		})
	}
}

// TestASlowClusterKeepsItsOutputs makes all executors slow at a random time. A holder can still look slow if only its
// requests were in progress at that time, which is seldom. It then loses all its outputs, so the test needs many runs.
func TestASlowClusterKeepsItsOutputs(t *testing.T) {
	testpart.Only(t, "guards", "platforms")
	r := sumOf(t, 200/slowdown, Options{Only: []Fault{SlowCluster}, Executors: 4})
	if r.Succeeded != r.Jobs || r.MapsLost > 8 {
		t.Errorf("%d of %d jobs succeeded, %d outputs were lost: want all, and at most 8", r.Succeeded, r.Jobs, r.MapsLost)
	}
}

// TestReadersFollowHoldersThatLeave requires that running attempts continue at the copies of an executor that leaves.
func TestReadersFollowHoldersThatLeave(t *testing.T) {
	testpart.Only(t, "guards", "platforms")
	r := sumOf(t, 150/slowdown, Options{Only: []Fault{ExecutorLeaves, ExecutorJoins}, Executors: 4})
	if r.Unread > r.MapsLost || (r.Followed == 0 && slowdown == 1) {
		t.Errorf("%d sources were followed, %d attempts failed to read, and %d outputs were lost: "+
			"want failures only after lost outputs", r.Followed, r.Unread, r.MapsLost)
	}
}
