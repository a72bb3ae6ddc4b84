package sim

import (
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// A crowded run has no other fault than its jobs: one with an attempt that takes a minute, a large one that needs a
// whole executor, and a series of small ones in another pool that would keep every thread busy. Check 20 requires that
// small jobs use the free threads at once, and check 21 that the large job starts in spite of them.

// role is the purpose of a job in a crowded run.
type role int

const (
	noRole role = iota
	longJob
	largeJob
	smallJob
)

const (
	// capacityShare is the part of the remaining seeds for each of capacityRuns, in permille.
	capacityShare = 50
	// mayIdle is how long a thread may be free while a small job waits. A task can wait for 3 s near its data.
	mayIdle = 5
	// mayStarve is how long a large job may wait while an executor has only short attempts. Its claim grows after 10 s.
	mayStarve = 25
	// threadBytes is the memory that an executor has for each thread.
	threadBytes = 64 << 20
)

// capacityRuns are the faults whose runs have their own executors and jobs.
var capacityRuns = []Fault{Crowded, Autoscaler, TightScratch, SpotMachines, SmallScratch, CompetingPasses}

// drawCapacity turns some profiles into that of such a run. All jobs must succeed.
func (w *World) drawCapacity(p *profile) {
	if w.opt.Only == nil {
		for _, f := range capacityRuns {
			p.enabled[f] = false
		}
		if !p.isolated && w.opt.Executors == 0 && w.rng.chance(len(capacityRuns)*capacityShare) {
			p.enabled = [numFaults]bool{}
			p.enabled[capacityRuns[w.rng.intn(len(capacityRuns))]] = true
		}
	}
	p.isolated = p.isolated || p.enabled[Crowded] || p.keepsDisks()
}

// setUpCapacity creates the executors and jobs of such a run. It reports false for other runs.
func (w *World) setUpCapacity() bool {
	switch {
	case w.profile.enabled[Autoscaler]:
		w.setUpAutoscaler()
	case w.profile.enabled[Crowded]:
		w.setUpCrowd()
	case w.profile.enabled[TightScratch]:
		w.setUpTightScratch()
	case w.profile.enabled[SpotMachines]:
		w.setUpSpotMachines()
	case w.profile.enabled[SmallScratch]:
		w.setUpSmallScratch()
	case w.profile.enabled[CompetingPasses]:
		w.setUpCompetingPasses()
	default:
		return false
	}
	return true
}

func (w *World) setUpCrowd() {
	w.count(Crowded)
	n := w.rng.between(1, 2)
	for range n {
		w.newUniformExecutor(4, plentyOfScratch)
	}
	add := func(r role, at time.Duration, splits int) *simJob {
		j := w.newPlainJob(at, splits)
		j.role = r
		j.demand = layout.Demand{PerByte: 4}
		if r == smallJob {
			j.spec.Pool = "small"
		}
		return j
	}
	long := add(longJob, time.Second, 1)
	long.splits[0] = long.splits[0][:1]
	if w.rng.chance(600) { // it takes a slot, and with three threads its pool comes after that of the small jobs
		long.unshuffle()
		long.spec.MaxThreads = []int{1, 3, 3}[w.rng.intn(3)]
	}
	add(smallJob, 10*time.Second, 2)
	largeAt := 20 * time.Second
	if n > 1 { // the small jobs have filled the other executor by then
		largeAt = 36 * time.Second
	}
	add(largeJob, largeAt, w.rng.between(1, 3)).demand.PerByte = 1 << 10
	add(smallJob, 24*time.Second, 2)
	for i := range 20 * n {
		j := add(smallJob, 26*time.Second+time.Duration(i)*2*time.Second/time.Duration(n), 9)
		j.unshuffle()
		j.spec.MaxThreads = 1
	}
	w.watchCrowd(map[model.ExecutorID]int{}, 0)
}

// newUniformExecutor starts an executor with the default options of this version.
func (w *World) newUniformExecutor(threads int, scratch int64) {
	x := w.newExecutor() // it registers later
	x.threads, x.memory = threads, int64(threads)*threadBytes
	x.slots, x.maxSlots = 1, threads
	x.capacity = scratch
}

// newPlainJob adds a shuffle without programs and limits, which is submitted at a time.
func (w *World) newPlainJob(at time.Duration, splits int) *simJob {
	j := w.blankJob(len(w.jobs), splits)
	j.spec.By, j.spec.N = []string{"x"}, numBuckets
	w.addJob(j, at)
	return j
}

func (j *simJob) unshuffle() {
	j.spec.By, j.spec.N = nil, 0
	j.spec.NoShuffle = true
}

// isLong reports whether an attempt takes about a minute: that of the last stage of the long job.
func (j *simJob) isLong(id model.AttemptID) bool {
	return j.role == longJob && (j.spec.NoShuffle || id.Task.Stage > 0)
}

// watchCrowd runs the checks every second. idle has the seconds for which each executor has not used a thread that a
// small job could have, and starved those for which the large job could have had an executor soon.
func (w *World) watchCrowd(idle map[model.ExecutorID]int, starved int) {
	c := w.check
	used, long := map[model.ExecutorID]int{}, map[model.ExecutorID]bool{}
	runs := map[model.JobID]bool{}
	for id, a := range c.attempts {
		if a.ended == "" {
			used[a.on.Executor] += a.threads
			long[a.on.Executor] = long[a.on.Executor] || w.jobOf(id.Task.Job).isLong(id)
			runs[id.Task.Job] = true
		}
	}
	waits := map[role]bool{} // a job of that role has a task to run, and runs none
	largeWaits := false      // also while it runs other tasks
	for _, j := range w.jobs {
		if c.hasPendingTask(j.id) {
			waits[j.role] = waits[j.role] || !runs[j.id]
			largeWaits = largeWaits || j.role == largeJob
		}
	}
	onlyShort := false
	for _, x := range w.executors {
		onlyShort = onlyShort || !long[x.id]
		reserved := largeWaits && !long[x.id]
		idle[x.id]++
		if !waits[smallJob] || used[x.id] == x.threads || reserved {
			idle[x.id] = 0
		}
		if idle[x.id] > mayIdle {
			c.fail(20, "a small job has waited for %d s, while executor %s has free threads", mayIdle, x.id)
		}
	}
	starved++
	if !waits[largeJob] || !onlyShort {
		starved = 0
	}
	if starved > mayStarve {
		c.fail(21, "the large job has waited for %d s, while an executor runs only short attempts", mayStarve)
	}
	w.after(time.Second, func() { w.watchCrowd(idle, starved) })
}

// hasPendingTask reports whether the last started stage of a job has a task that was never started.
func (c *checker) hasPendingTask(id model.JobID) bool {
	j := c.jobs[id]
	if j == nil || j.rank != rankRunning || len(j.stages) == 0 {
		return false
	}
	st := j.stages[len(j.stages)-1]
	return !c.each(st.Stage, func(task model.TaskID) bool { return c.attempts[model.AttemptID{Task: task}] != nil })
}

// narrowAttempt checks an attempt that reads a split with less than the memory of a slot. In a job without limits that
// is only right on an executor that permits it, and with at least the demand of the task.
func (c *checker) narrowAttempt(a *core.AttemptStarted) {
	x, j := c.w.executor(a.On.Executor), c.w.jobOf(a.Attempt.Task.Job)
	whole := x.memory / int64(x.threads) * int64(x.threads/x.slots)
	if a.Memory < whole && j.spec.MaxThreads == 0 && j.rewrites(a.Attempt.Task.Stage) {
		c.fail(4, "attempt %s, whose demand is not known, starts with %d of %d bytes", a.Attempt, a.Memory, whole)
	}
	if a.Memory >= whole || j.spec.MaxThreads > 0 || len(j.stages) > 0 || j.fused || a.Attempt.Task.Stage > 0 {
		return
	}
	need, known := j.demand.Of(int64(len(j.splits[a.Attempt.Task.Index])) * rowBytes)
	if x.maxSlots == 0 || !known || a.Memory < need {
		c.fail(4, "attempt %s starts on %s with %d of %d bytes: its demand is %+v, and the executor has %d slots at most",
			a.Attempt, a.On, a.Memory, whole, j.demand, x.maxSlots)
	}
}
