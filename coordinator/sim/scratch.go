package sim

import (
	"slices"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// In a run with tight scratch, the disks hold each job but not all of them. In half of these runs the estimates of the
// plans are wrong, and the coordinator may change. In half of them jobs sort, so that their reduce tasks need scratch
// space, too. In a run on spot machines, an executor is replaced every few seconds, also after the other faults have
// stopped. All jobs must succeed in both. The checks are:
//
//  23. With right estimates, a job that is not small begins only if all jobs that have begun fit into scratch. A small
//     job begins while larger ones wait.
//  24. A job gives way only to an older one, and only on small disks.
//  25. On spot machines, which never leave in order, only a job that asks for replicas gets copies.
//  26. With right estimates, the reduce attempts on an executor fit into its disk together, next to the map outputs
//     of their job. With any estimates, the oldest job does not fail for a lack of space, because it fits alone.

// maySmallWait is how long a small job may wait for its first attempt. It also waits for a plan and for a thread.
const maySmallWait = 20 * time.Second

func (j *simJob) inputBytes() int64 {
	return lists.Sum(j.splits, func(rows []row) int64 { return int64(len(rows)) * rowBytes })
}

// newFineJob adds a shuffle whose splits have at most two rows, so that the disks can be filled almost completely.
func (w *World) newFineJob(at time.Duration, splits int) *simJob {
	j := w.newPlainJob(at, splits)
	for i, rows := range j.splits {
		j.splits[i] = rows[:min(len(rows), 2)]
	}
	return j
}

// sortingThreadBytes is the memory of a thread that sorts: partitions of more than two rows go to scratch.
const sortingThreadBytes = 8 * rowBytes

// sortValues lets a job sort a number of partitions.
func (j *simJob) sortValues(n int) {
	j.spec.By, j.spec.N = nil, 0
	j.spec.PartitionBy, j.paths = []string{"type"}, n
	j.sorts = true
}

// largestPartition returns the bytes of the largest partition in a range.
func (j *simJob) largestPartition(r model.ReduceRange) int64 {
	return j.largestOf(slices.Concat(j.splits...), r)
}

// largestOf is largestPartition for some of the rows.
func (j *simJob) largestOf(rows []row, r model.ReduceRange) (most int64) {
	sizes := map[model.PartitionKey]int64{}
	for _, row := range rows {
		if key := j.keyOf(0, row); r.Contains(key) {
			sizes[key] += rowBytes
			most = max(most, sizes[key])
		}
	}
	return most
}

// collect sets the scratch space of a reduce attempt that sorts, before it runs.
func (a *attempt) collect() {
	bytes := a.job.largestOf(a.job.rowsOfPass(&a.a), *a.a.Spec.Range)
	if bytes <= a.a.Memory/4 {
		return
	}
	a.scratch = bytes
	a.x.w.result.Collected++
	for _, other := range a.x.running {
		if other.reads {
			bytes += other.scratch
		}
	}
	if bytes == a.scratch { // alone, it may have to try where it does not fit
		return
	}
	for id, o := range a.x.outputs {
		if id.Task.Job == a.a.Attempt.Task.Job {
			bytes += o.bytes
		}
	}
	if a.x.w.rightEstimates && bytes > a.x.capacity {
		a.x.w.check.fail(26, "with attempt %s, reduce attempts and map outputs need %d of the %d bytes of executor %s",
			a.a.Attempt, bytes, a.x.capacity, a.x.id)
	}
}

// foundNoSpace checks a job that fails because of full disks.
func (c *checker) foundNoSpace(id model.JobID) {
	if c.w.profile.enabled[TightScratch] && !c.hasOlder(id) {
		c.fail(26, "job %s fails for a lack of scratch space, but it is the oldest and fits alone", id)
	}
}

// hasOlder reports whether a job runs that was planned, or has started its pass, before another one.
func (c *checker) hasOlder(id model.JobID) bool {
	older := c.line[:slices.Index(c.line, id)]
	return slices.ContainsFunc(older, func(o model.JobID) bool { return c.job(o).rank == rankRunning })
}

func (w *World) setUpTightScratch() {
	w.count(TightScratch)
	w.rightEstimates = w.rng.chance(500)
	sorts := w.rng.chance(500)
	var largest, partition int64
	for range w.rng.between(3, 4) {
		j := w.newFineJob(w.rng.span(2*time.Second, 5*time.Second), w.rng.between(8, 16))
		if !w.rightEstimates {
			j.misjudged = []int64{-100, -90, -50, 300}[w.rng.intn(4)]
			j.expands = w.rng.chance(700)
			j.demand.PerByte = 0
		}
		if sorts && w.rng.chance(800) {
			j.sortValues(w.rng.between(1, 4))
			partition = max(partition, j.largestPartition(model.ReduceRange{Hi: numBuckets}))
		}
		largest = max(largest, j.inputBytes())
	}
	n := int64(w.rng.between(1, 4))
	each := largest*int64(w.rng.between(100, 160))/100/n + partition + 4*rowBytes
	for range n {
		w.newUniformExecutor(w.rng.between(1, 4), each)
		if x := w.executors[len(w.executors)-1]; sorts {
			x.memory = int64(x.threads) * sortingThreadBytes
		}
	}
	small := w.newFineJob(12*time.Second, 1)
	if !w.rightEstimates {
		for _, f := range []Fault{CoordinatorCrash, LeaderChange, LogSnapshot, BrokenStream, SlowNetwork} {
			w.profile.enabled[f] = w.rng.chance(300)
		}
		return
	}
	small.spec.Pool = "small"
	if n == 1 { // it can wait that long for the only slot
		return
	}
	w.after(12*time.Second+maySmallWait, func() {
		if !small.begun {
			w.check.fail(23, "the small job has not begun after %v", maySmallWait)
		}
	})
}

func (w *World) setUpSpotMachines() {
	var all int64
	for i := range w.rng.between(1, 2) {
		splits, replicas := w.rng.between(30, 50), 2
		if w.rng.chance(300) { // without copies, only a job that is short can succeed
			splits, replicas = w.rng.between(6, 12), 0
		}
		j := w.newFineJob(time.Duration(2+40*i)*time.Second, splits)
		j.spec.Replicas = replicas
		all = max(all, j.inputBytes())
	}
	scratch := []int64{plentyOfScratch, all}[w.rng.intn(2)]
	const machines = 4
	for range machines {
		w.newUniformExecutor(1, scratch)
	}
	period := w.rng.span(12*time.Second, 16*time.Second)
	var replace func()
	replace = func() {
		if w.check.calmedAt != 0 {
			return
		}
		w.count(SpotMachines)
		oldest := w.executors[len(w.executors)-machines]
		oldest.vanished = true
		oldest.kill(false)
		w.newUniformExecutor(1, scratch)
		w.after(period, replace)
	}
	w.after(period, replace)
}

// keepsDisks reports whether small disks stay small, and full, after the faults have stopped.
func (p *profile) keepsDisks() bool {
	return p.enabled[Autoscaler] || p.enabled[TightScratch] || p.enabled[SpotMachines] || p.enabled[SmallScratch] ||
		p.enabled[CompetingPasses]
}

// admitted checks the start of an attempt.
func (c *checker) admitted(id model.JobID) {
	j := c.w.jobOf(id)
	first := !j.begun
	j.begun = true
	c.job(id).turn = turn{}
	if !first || !c.w.rightEstimates {
		return
	}
	var capacity, needs int64
	for _, x := range c.w.executors {
		capacity += x.capacity
	}
	for _, o := range c.w.jobs {
		if state := c.jobs[o.id]; o.begun && (state == nil || !state.committed) {
			needs += o.inputBytes()
		}
	}
	if needs > capacity && j.inputBytes() > capacity/10 {
		c.fail(23, "job %s begins, so the jobs need %d of %d bytes of scratch", id, needs, capacity)
	}
}

// gaveWay checks outputs that a job has released.
func (c *checker) gaveWay(l *core.OutputsLost) {
	id := l.Attempts[0].Task.Job
	// A job that has reached its rewrite releases outputs for itself.
	if stages := c.job(id).stages; len(stages) < 2 || stages[len(stages)-1].Kind != model.TaskDirect {
		if !c.w.smallDisks() || !c.hasOlder(id) {
			c.fail(24, "job %s gives way, but no older job can lack scratch space", id)
		}
		c.w.result.GaveWay++
		c.w.jobOf(id).begun = false // it holds no scratch, and must be admitted again
	}
	for _, a := range l.Attempts {
		for _, on := range c.living(a) {
			c.markUnreadable(a, on)
		}
	}
}

// copied checks a new copy of a map output.
func (c *checker) copied(id model.AttemptID) {
	if c.w.profile.enabled[SpotMachines] && c.w.jobOf(id.Task.Job).spec.Replicas < 2 {
		c.fail(25, "the map output of attempt %s is copied, but its job has not asked for replicas", id)
	}
}
