package core

import (
	"fmt"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// A job overflows if it exceeds its limit of scratch space, or if it finds the disks full and no other job will
// release space. It then takes fewer rows at a time; see passes.go. If that is not possible, its limit ends it at
// once. Full disks end it only after the time that scratch.go allows, because more space can appear.

// watchOverflows handles a job that overflows, and reports whether there was one.
func (c *Core) watchOverflows() bool {
	for _, j := range c.active {
		if c.releaseForRewrite(j) {
			return true
		}
		if j.live() && c.sched.AtLimit(j.ID) {
			if !c.takeFewerRows(j) {
				c.failAtLimit(j)
			}
			return true
		}
		// In one process, the limit of the job is that of its disks.
		mayAct := j.Passes != nil || (c.cfg.OneProcess && j.Spec.MaxScratch > 0)
		if !mayAct || !j.live() || !c.sched.Overflows(c.now, j.ID) || c.awaitsScratch(j) {
			continue
		}
		if c.takeFewerRows(j) {
			return true
		}
		if c.cfg.OneProcess && c.room(j).Limited {
			c.failAtLimit(j)
			return true
		}
	}
	return false
}

// quotas returns JobPlanned.Quotas. One process limits all attempts together, and no quota would stop a program.
func (c *Core) quotas(j *job, p *layout.Job) int64 {
	if c.cfg.OneProcess || len(p.Stages) > 0 {
		return 0
	}
	return int64(j.Spec.MaxScratch)
}

// checkScratch handles a job whose map outputs exceed its limit: it has no quotas, or lost outputs have returned.
func (c *Core) checkScratch(j *job) {
	limit := int64(j.Spec.MaxScratch)
	if limit > 0 && j.live() && j.scratchBytes()*int64(c.room(j).Copies) > limit && !c.takeFewerRows(j) {
		c.failAtLimit(j)
	}
}

func (c *Core) failAtLimit(j *job) {
	why := c.whyTooLarge(j)
	if why == "" {
		why = fmt.Sprintf("the job needs more scratch space than its limit of %s, and cannot be divided into passes",
			j.Spec.MaxScratch)
	}
	c.stopForTask(j.failedTask, j, model.JobFailed, model.Failf(model.ReasonUser, "%s: raise --max-scratch", why).
		WithCode(model.CodeScratch))
}

// takeFewerRows gives up the current pass of a job for a smaller one, and reports whether there is one. A fused task
// keeps all that it spills, so its job starts again with map and reduce tasks.
func (c *Core) takeFewerRows(j *job) bool {
	p := j.Passes
	if p == nil || j.fixedStages() == 0 || j.rewrites(j.fixedStages()-1) {
		return false
	}
	if j.isFused() {
		c.stop(j, model.JobFailed, model.Failf(model.ReasonDiskFull, fusedOverflow))
		return true
	}
	if p.current().IsEmpty() {
		return false
	}
	next := c.nextPass(j, new(c.room(j)))
	if next.Pass.To.Compare(&p.current().To) >= 0 {
		return false
	}
	c.startPass(j, next)
	c.advance(j)
	return true
}

const fusedOverflow = "the scratch space is too small for one task, so the job starts again in passes"

// stoppedForPasses reports whether takeFewerRows has stopped a job.
func (j *job) stoppedForPasses() bool {
	return j.Stopping != nil && j.Stopping.Failure != nil && j.Stopping.Failure.Message == fusedOverflow
}

// needsStages reports whether an earlier job of the chain of j has shown that it cannot be fused.
func (c *Core) needsStages(j *job) bool {
	before := c.jobs[j.Continues]
	return before != nil && (before.stoppedForPasses() || c.needsStages(before))
}

// shuffledGrowth allows for rows that compress worse in a random order than in the input.
const shuffledGrowth = 1.5

// needOfOneShuffledFile estimates the scratch space of a job that shuffles all rows into one file; 0 for other jobs. It
// has no passes, because each of them would finish a file.
func (j *job) needOfOneShuffledFile() int64 {
	p, plan := &j.Conf.Partitioning, j.Profile.Plan
	if p.Kind != model.PartitionShuffled || p.N > 1 || plan == nil || plan.BytesOut == nil {
		return 0
	}
	return int64(shuffledGrowth * float64(plan.BytesOut.Value))
}

// whyTooLarge states the space that a job needs whose pass cannot be smaller; "" if that is not known.
func (c *Core) whyTooLarge(j *job) string {
	if need := j.needOfOneShuffledFile(); need > 0 {
		room := c.room(j)
		return fmt.Sprintf("one file with shuffled rows needs about %s of scratch (several, with -n, need less)",
			model.Size(max(need*int64(room.Copies), room.Bytes+room.Bytes/4)))
	}
	if !j.inPasses() || j.Passes.current().IsEmpty() || j.rewrites(len(j.Stages)-1) {
		return ""
	}
	room := c.room(j)
	in, _ := c.passInput(j, &room)
	lacksPasses := in.LacksPasses()
	in.Room.Bytes, in.PassesLeft = 1, 0 // the pass is then as small as it can be
	_, size := in.NextPass()
	// The estimate can be below what has just proved to be too little.
	need := max(room.Need(size), room.Bytes+room.Bytes/4)
	if lacksPasses {
		need = max(need, room.Least(j.Passes.Outputs.Value, j.Passes.Collected))
		return fmt.Sprintf("with %s the job would read its input over %d times, so it needs about %s of scratch",
			model.Size(room.Bytes), layout.MaxReads, model.Size(need))
	}
	part := "one partition"
	if j.Conf.AllowsSeveralFiles() {
		part = "the smallest pass"
	}
	return fmt.Sprintf("%s needs about %s of scratch, and the job has %s", part, model.Size(need), model.Size(room.Bytes))
}
