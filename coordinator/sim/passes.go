package sim

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Most shuffles may read their input again, and some have a limit of scratch space below their size. In a run with
// small scratch, no job fits into the disks, the estimates are wrong, executors leave and the coordinator changes. All
// jobs must succeed there. Check 1 finds rows that are in no pass or in two. The other checks are:
//
//  27. No attempt of a pass starts after the pass has ended, whatever is lost.
//  28. The map outputs and the attempts of a job do not exceed its limit together.
//  29. A job has several passes only if it has a limit, or if disks are small. With right estimates, one that only has
//     to wait for the space of other jobs has one pass.

// drawPasses lets most shuffles read their input again. It has random numbers of its own, like drawChange.
func (w *World) drawPasses(j *simJob) {
	g := rng{w.result.Seed<<16 | uint64(j.number)}
	if len(j.stages) > 0 || j.spec.NoShuffle || j.numStored == len(j.splits) || g.chance(300) {
		return
	}
	j.rereads = true
	j.spec.Replans = model.MaxReplans // an expired file would start a follow-up, which no check models
	if w.opt.Only == nil && !w.profile.keepsDisks() && !w.profile.enabled[Crowded] && g.chance(300) {
		j.limitScratch(&g)
	}
}

// limitScratch gives a job a limit with which it needs up to about six passes.
func (j *simJob) limitScratch(g *rng) {
	j.spec.MaxScratch = model.Size((j.inputBytes()/int64(g.between(1, 4)) + 4*rowBytes) * int64(max(j.spec.Replicas, 1)))
}

func (w *World) setUpSmallScratch() {
	w.count(SmallScratch)
	var largest int64
	for range w.rng.between(1, 2) {
		j := w.newPlainJob(w.rng.span(2*time.Second, 20*time.Second), w.rng.between(8, 14))
		j.misjudged = []int64{-100, -50, 0, 0, 100}[w.rng.intn(5)]
		j.demand.PerByte = 0
		if kind := w.rng.intn(3); kind > 0 { // one value has more than half of the rows
			j.sortValues(w.rng.between(1, 6))
			j.sorts = kind == 2
		}
		w.drawChange(j)
		j.numStored = min(j.numStored, 2)
		j.rereads, j.spec.MaxScratch = true, 0
		if w.rng.chance(300) {
			j.limitScratch(&w.rng)
		}
		largest = max(largest, j.inputBytes())
	}
	n := w.rng.between(1, 4)
	each := max(largest/int64(w.rng.between(2, 5)*n), largest/6) + 4*rowBytes
	for range n {
		w.newUniformExecutor(w.rng.between(1, 4), each)
		x := w.executors[len(w.executors)-1]
		x.memory = int64(x.threads) * sortingThreadBytes
	}
	for _, f := range []Fault{CoordinatorCrash, LeaderChange, LogSnapshot, BrokenStream, SlowNetwork, RepeatedReport} {
		w.profile.enabled[f] = w.rng.chance(300)
	}
	if x := w.executors[0]; n > 1 && w.rng.chance(500) {
		w.after(w.rng.span(5*time.Second, time.Minute), func() {
			x.vanished = true
			x.kill(false)
		})
	}
}

// positionOf returns the position of a row of the input.
func (j *simJob) positionOf(r row) model.Position {
	k := j.keyOf(0, r)
	at := model.Position{Bucket: k.Bucket, Path: []byte(k.Path), Split: r.id / idsPerSplit, Row: int64(r.id % idsPerSplit)}
	if j.sorts { // few keys, so that passes also end between equal ones
		at.Key = binary.BigEndian.AppendUint32(nil, r.hash>>29)
	}
	return at
}

// inPass returns those of some rows that belong to a pass, which may be nil.
func (j *simJob) inPass(rows []row, p *model.Pass) []row {
	if p == nil {
		return rows
	}
	return lists.Filter(rows, func(r row) bool {
		at := j.positionOf(r)
		return at.Compare(&p.From) >= 0 && at.Compare(&p.To) < 0
	})
}

// addPass adds what a map task reports about the rows of other passes. A split has fewer rows than a sample.
func (j *simJob) addPass(o *model.MapOutput, m *made) {
	if m.pass == nil {
		return
	}
	kept := j.masked(m.in)
	o.Elsewhere = int64(len(kept) - len(m.out))
	if m.pass.Samples > 0 {
		o.Sample = lists.Of(kept, j.positionOf)
	}
}

// passStarted checks the end of a pass.
func (c *checker) passStarted(e *core.PassStarted) {
	j, sj := c.job(e.Job), c.w.jobOf(e.Job)
	if (sj.spec.MaxScratch == 0 && !c.w.smallDisks()) || c.w.rightEstimates {
		c.fail(29, "job %s starts a pass, but it fits", e.Job)
	}
	c.w.result.Passes++
	c.passEnded(e.Job)
	c.getInLine(e.Job)
	c.endAll(e.Job, "revoked")
	if len(j.stages)%2 == 1 {
		j.stages = append(j.stages, core.StageStarted{Kind: model.TaskReduce,
			Stage: model.StageID{Job: e.Job, Stage: len(j.stages)}})
	}
	if e.Overflowed != nil {
		c.w.result.Overflows++
		j.stages[len(j.stages)-1].Tasks = 0 // the publication does not wait for them
	}
	sj.pastStages, j.diskFull = len(j.stages), nil
}

// inCurrentPass checks the start of an attempt.
func (c *checker) inCurrentPass(a *core.AttemptStarted) {
	id := a.Attempt.Task
	sj := c.w.jobOf(id.Job)
	if id.Stage < sj.pastStages {
		c.fail(27, "attempt %s starts, but its pass has ended", a.Attempt)
	}
	if sj.spec.MaxScratch == 0 {
		return
	}
	used := a.Quota
	for other, b := range c.attempts {
		switch {
		case other.Task.Job != id.Job || other.Task.Stage < sj.pastStages:
		case b.ended == "" && !b.hung:
			used += b.quota
		case c.committed[other.Task] == other && c.ever[other]:
			used += int64(len(c.w.made[other].out)) * rowBytes
		}
	}
	// An attempt gets one byte even if lost outputs have returned and take all space, because 0 is no limit.
	if a.Quota == 0 || (a.Quota > 1 && used > int64(sj.spec.MaxScratch)) {
		c.fail(28, "with attempt %s, its job may use %d of %d bytes", a.Attempt, used, sj.spec.MaxScratch)
	}
}

// rowsOfPass returns the rows that the map outputs of an assignment's pass have.
func (j *simJob) rowsOfPass(a *model.Assignment) []row {
	return j.inPass(slices.Concat(j.splits[:len(j.splits)-j.numStored]...), a.Conf.Pass)
}
