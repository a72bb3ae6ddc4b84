package sim

import (
	"slices"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
)

// In a run with competing passes, one or two backfills need several passes. Until they have ended, some clients submit
// one job after the other, so that the disks are never free by chance. In some runs the estimates of these jobs are far
// too low, and in some the store is away for longer than the grace period. Check 11 requires that all jobs succeed,
// apart from those that are too young for that outage. The other checks are:
//
//  30. While a job waits for its first attempt, no other job runs more than one whole pass that takes most of the disks.
//  31. A job or a pass begins soon after all older ones have ended, however many younger jobs arrive.

// mayWaitAsOldest is the time of check 31. It is enough for the jobs that have passed while older ones ran.
const mayWaitAsOldest = 90 * time.Second

// turn is the wait of a job, or of its pass, for its first attempt.
type turn struct {
	waits    bool
	passes   map[model.JobID]int // the large passes of other jobs that have ended meanwhile
	asOldest time.Duration
}

func (w *World) setUpCompetingPasses() {
	w.count(CompetingPasses)
	const capacity = 24 // rows
	n := w.rng.between(1, 3)
	for range n {
		w.newUniformExecutor(w.rng.between(1, 4), capacity/int64(n)*rowBytes)
	}
	var backfills []*simJob
	for range w.rng.between(1, 2) {
		j := w.newPlainJob(w.rng.span(time.Second, 5*time.Second), w.rng.between(12, 18))
		for i, rows := range j.splits { // a split must fit into any disk
			j.splits[i] = rows[:min(len(rows), 6)]
		}
		j.rereads, j.spec.Replans = true, model.MaxReplans
		j.spec.Pool = "backfill"
		if w.rng.chance(300) {
			j.sortValues(w.rng.between(3, 6))
		}
		backfills = append(backfills, j)
	}
	s := &jobStream{w: w, backfills: backfills, misjudges: w.rng.chance(300)}
	for range w.rng.between(2, 4) {
		w.after(w.rng.span(5*time.Second, 20*time.Second), func() { s.follow(nil) })
	}
	for _, f := range []Fault{CoordinatorCrash, LeaderChange, LogSnapshot, BrokenStream, SlowNetwork} {
		w.profile.enabled[f] = w.rng.chance(200)
	}
	if w.rng.chance(400) {
		s.planOutage(core.DefaultNoExecutorGrace + w.rng.span(10*time.Second, 25*time.Second))
	}
	w.check.watchTurns()
}

// jobStream submits the jobs that compete with the backfills.
type jobStream struct {
	w         *World
	backfills []*simJob
	misjudges bool
}

func (s *jobStream) hasEnded(j *simJob) bool {
	state := s.w.check.jobs[j.id]
	return state != nil && state.ended != nil
}

// follow is one client. It submits a job as soon as its last one has ended.
func (s *jobStream) follow(last *simJob) {
	w := s.w
	if !slices.ContainsFunc(s.backfills, func(j *simJob) bool { return !s.hasEnded(j) }) {
		return
	}
	if last == nil || s.hasEnded(last) {
		last = w.newFineJob(0, []int{1, 3, 4, 6}[w.rng.intn(4)])
		last.spec.Pool = []string{"", "urgent", "backfill"}[w.rng.intn(3)]
		last.bad = w.now < w.storeBack
		if s.misjudges {
			last.misjudged = -90
		}
	}
	w.after(time.Second, func() { s.follow(last) })
}

// planOutage lets the store be away for some time, as soon as the backfills are old enough to wait that long.
func (s *jobStream) planOutage(length time.Duration) {
	w := s.w
	const margin = 30 * time.Second // for the submission, which can need several tries
	w.after(4*length+margin, func() {
		w.storeBack = w.now + length
		for _, j := range w.jobs {
			switch {
			case s.hasEnded(j):
			case slices.Contains(s.backfills, j):
				w.result.Outlasted++
			default:
				j.bad = true
			}
		}
	})
}

// getInLine records that a job is planned, or starts a pass.
func (c *checker) getInLine(id model.JobID) {
	c.line = append(slices.DeleteFunc(c.line, func(o model.JobID) bool { return o == id }), id)
	c.job(id).turn = turn{waits: true, passes: map[model.JobID]int{}}
}

// passEnded checks the jobs that have waited for a pass. The first one that they see end has begun before them.
func (c *checker) passEnded(id model.JobID) {
	w := c.w
	if !w.profile.enabled[CompetingPasses] {
		return
	}
	var capacity int64
	for _, x := range w.executors {
		capacity += x.capacity
	}
	var held int64
	for task, a := range c.committed {
		if task.Job == id && task.Stage == w.jobOf(id).pastStages {
			held += int64(len(w.made[a].out)) * rowBytes
		}
	}
	for _, other := range c.line {
		if j := c.job(other); j.turn.waits && j.rank == rankRunning && other != id && held > capacity/2 {
			if j.turn.passes[id]++; j.turn.passes[id] > 2 {
				c.fail(30, "job %s has waited for %d passes of job %s", other, j.turn.passes[id], id)
			}
		}
	}
}

// watchTurns checks each second how long the oldest job has waited. Nothing can end while the store is away.
func (c *checker) watchTurns() {
	w := c.w
	w.after(time.Second, c.watchTurns)
	i := slices.IndexFunc(c.line, func(id model.JobID) bool { return c.job(id).ended == nil })
	if i < 0 || w.cluster.leader == nil || w.now < w.storeBack {
		return
	}
	if j := c.job(c.line[i]); j.turn.waits && j.rank == rankRunning {
		if j.turn.asOldest += time.Second; j.turn.asOldest > mayWaitAsOldest {
			c.fail(31, "job %s has waited for %v, and only for younger jobs", c.line[i], mayWaitAsOldest)
		}
	}
}
