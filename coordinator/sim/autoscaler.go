package sim

import (
	"slices"
	"time"
)

// A run with an autoscaler has no other fault. The autoscaler starts and stops executors until their number is the
// wanted one, and chooses those that it stops at random. In half of these runs the scratch disks hold only a few map
// outputs. All jobs must succeed, and check 22 requires a number that holds the outputs and that the jobs can use.

// autoscaler has the settings of the executors that it starts.
type autoscaler struct {
	w       *World
	threads int
	scratch int64
}

func (w *World) setUpAutoscaler() {
	w.count(Autoscaler)
	a := &autoscaler{w: w, threads: w.rng.between(1, 4), scratch: plentyOfScratch}
	if w.rng.chance(500) {
		a.scratch = int64(w.rng.between(14, 40)) * rowBytes
	}
	for range w.rng.between(1, 3) {
		j := w.newPlainJob(w.rng.span(0, 30*time.Second), w.rng.between(4, 14))
		if w.rng.chance(600) {
			j.spec.MaxThreads = w.rng.between(1, 2)
		}
	}
	a.scale()
}

// scale adapts the number of executors every few seconds.
func (a *autoscaler) scale() {
	w := a.w
	w.after(w.rng.span(time.Second, 6*time.Second), a.scale)
	leader := w.cluster.leader
	if leader == nil {
		return
	}
	wanted := leader.core.WantedExecutors()
	staying := slices.DeleteFunc(slices.Clone(w.executors), func(x *executor) bool { return x.down || x.leaving })
	w.tracef("%d executors are wanted, %d stay", wanted, len(staying))
	a.check(wanted)
	for range wanted - len(staying) {
		w.newUniformExecutor(a.threads, a.scratch)
	}
	for len(staying) > wanted {
		i := w.rng.intn(len(staying))
		staying[i].vanished = true // it does not start again
		staying[i].shutDown()
		staying = slices.Delete(staying, i, i+1)
	}
}

// check compares the wanted number with the outputs that jobs hold, and with what the jobs can use.
func (a *autoscaler) check(wanted int) {
	c := a.w.check
	var held int64
	usable := 1 // a job that the coordinator has accepted can still be missing in the journal
	for _, j := range a.w.jobs {
		state := c.jobs[j.id]
		if state == nil || state.ended != nil {
			continue
		}
		if j.spec.MaxThreads > 0 {
			usable += j.spec.MaxThreads
		} else {
			usable += numBuckets
		}
		if c.hasPendingTask(j.id) { // otherwise the job may just have finished its tasks
			held += c.heldBytes(j)
		}
	}
	if a.scratch < plentyOfScratch && int64(wanted)*a.scratch < held {
		c.fail(22, "%d executors with %d bytes each are wanted, but the jobs hold %d bytes", wanted, a.scratch, held)
	}
	// A job that has lost outputs keeps its holders.
	if a.scratch == plentyOfScratch && a.w.result.MapsLost == 0 && wanted > usable {
		c.fail(22, "%d executors are wanted, but the jobs can use only %d", wanted, usable)
	}
}

// heldBytes returns the size of the map outputs of a job that are the results of their tasks.
func (c *checker) heldBytes(j *simJob) (bytes int64) {
	for task, id := range c.committed {
		if task.Job == j.id && task.Stage == j.pastStages {
			bytes += int64(len(c.w.made[id].out)) * rowBytes
		}
	}
	return bytes
}
