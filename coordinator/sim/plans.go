package sim

import (
	"slices"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
)

const (
	// coordinatorMemory is the limit at which a coordinator is killed, and planMemory the part of it for plans.
	coordinatorMemory = 512 << 20
	planMemory        = coordinatorMemory / 8 * 3
	// planStep is the interval at which plans advance and are measured, and planGrowth the most memory that a plan takes
	// in one step.
	planStep   = 50 * time.Millisecond
	planGrowth = 16 << 20
	// backfillJobs is the number of jobs that the fault Backfill adds. Their plans do not fit into the memory together.
	backfillJobs = 7
)

// planNeeds describes the plan of a job.
type planNeeds struct {
	bytes int64
	// waits is what the plan waits for at its beginning, until the simulated time until.
	waits core.PlanActivity
	until time.Duration
}

// kills reports whether the plan needs more memory than a coordinator has.
func (n planNeeds) kills() bool { return n.bytes > coordinatorMemory }

// simPlan is a plan that runs in a coordinator.
type simPlan struct {
	core.PlanUse
	job             *simJob
	steps           int // the least number of steps that it still computes
	paused, stopped bool
}

// drawPlan decides what the plan of a job needs and whether the job has a timeout, and returns when it is submitted.
func (w *World) drawPlan(j *simJob) (submit time.Duration) {
	submit = w.rng.span(0, w.profile.until/2)
	j.planNeeds.bytes = int64(w.rng.between(1, 64)) << 20
	if w.profile.enabled[Backfill] && j.number > 0 {
		w.count(Backfill)
		submit = w.profile.until / 4
		j.planNeeds.bytes = []int64{core.PlanBytes, core.PlanBytes, 250 << 20}[w.rng.intn(3)]
	}
	switch {
	case j.number < 2 && w.hit(KillerPlan, 600):
		j.planNeeds.bytes, j.bad = 4*coordinatorMemory, true
	case w.hit(PlanWaits, 600):
		j.planNeeds.waits = []core.PlanActivity{core.PlanWaits, core.PlanHangs, core.PlanIdle}[w.rng.intn(3)]
		j.planNeeds.until = submit + w.rng.span(time.Second, time.Minute)
	}
	if w.hit(JobTimeout, 500) {
		j.spec.Timeout, j.bad = w.rng.span(100*time.Millisecond, 40*time.Second).String(), true
	}
	return submit
}

// addBackfill adds the jobs of the fault Backfill.
func (w *World) addBackfill() {
	if w.profile.enabled[Backfill] {
		for range backfillJobs {
			w.newJob(len(w.jobs))
		}
	}
}

// beginPlan starts the plan of a job.
func (c *coordinator) beginPlan(a core.PlanJob) {
	c.plans = append(c.plans,
		&simPlan{PlanUse: core.PlanUse{Job: a.Job}, job: c.w.jobOf(a.Job), steps: c.w.rng.between(1, 40)})
	if !c.stepping {
		c.stepping = true
		c.w.after(planStep, c.stepPlans)
	}
}

// changePlan calls change with the plan of a job, unless that plan has ended.
func (c *coordinator) changePlan(job model.JobID, change func(*simPlan)) {
	if i := slices.IndexFunc(c.plans, func(p *simPlan) bool { return p.Job == job }); i >= 0 {
		change(c.plans[i])
	}
}

// stepPlans advances all plans, and reports them to the core as package coordinator does.
func (c *coordinator) stepPlans() {
	w := c.w
	c.stepping = c.alive && len(c.plans) > 0
	if !c.stepping {
		return
	}
	w.after(planStep, c.stepPlans)
	var now core.PlansMeasured
	var ended []*simPlan
	for _, p := range c.plans {
		if p.step(w.now) {
			ended = append(ended, p)
		}
		now.Heap += p.Bytes
		now.Plans = append(now.Plans, p.PlanUse)
	}
	if c == w.cluster.leader {
		w.check.plans(c, now.Heap)
		if now.Heap > coordinatorMemory {
			w.killLeader()
			return
		}
	}
	if now.Heap != c.measured.Heap || !slices.Equal(now.Plans, c.measured.Plans) {
		c.measured = now
		c.receive(now)
	}
	c.plans = slices.DeleteFunc(c.plans, func(p *simPlan) bool { return slices.Contains(ended, p) })
	for _, p := range ended {
		if p.stopped && w.rng.chance(500) {
			c.receive(core.PlanFailed{Job: p.Job, Failure: *model.Failf(model.ReasonInternal, "context canceled")})
		} else {
			w.finishPlan(c, p.Job)
		}
	}
}

// step advances a plan, and reports whether it has ended.
func (p *simPlan) step(now time.Duration) (ended bool) {
	needs := p.job.planNeeds
	switch {
	case p.stopped:
		return true
	case now < needs.until:
		p.Activity = needs.waits
		return false
	}
	p.Activity = core.PlanComputes
	if p.paused {
		return false
	}
	p.Bytes = min(p.Bytes+planGrowth, needs.bytes)
	p.steps--
	return p.steps <= 0 && p.Bytes == needs.bytes
}

// handOver stops the leader in order, as SIGTERM does.
func (w *World) handOver() bool {
	c := w.cluster.leader
	if c == nil || c.busy {
		return false
	}
	w.tracef("coordinator %d stops in order", c.id)
	w.cluster.leader, c.resigned = nil, true
	c.handled(c.core.Handle(c.clock(), core.Resign{}))
	w.after(25*time.Millisecond, func() { // its entries are durable now
		w.check.left(dump(c.core))
		c.stop()
		w.after(w.rng.span(50*time.Millisecond, 2*time.Second), w.cluster.start)
	})
	return true
}
