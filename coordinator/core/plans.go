package core

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
)

// Plans run in the process of the coordinator, and share Config.PlanMemory. What a plan needs is known only after it
// has read its input. So each plan that computes counts as PlanBytes, the shell reports the memory that is in use, and
// plans are paused while there is too little. A plan that waits for a store or for its output gives its turn to the
// next one.
//
//	askPlan → in line ──PlanJob──→ has a turn ⇄ paused        Planned or PlanFailed ends the last two
//
// All of this is volatile: after a restart each unfinished plan is in line again.

// PlanBytes is the memory that is reserved for a plan that computes: the sample of a text input, or DuckDB for a query.
const PlanBytes = 80 << 20

// PlanActivity is what a plan does at the moment.
type PlanActivity int

// The activities of a plan.
const (
	PlanComputes PlanActivity = iota // or would compute if it were not paused
	PlanWaits                        // it spends its time waiting for the answers of a store
	PlanHangs                        // it gets no answer
	PlanIdle                         // it waits for another job to release its output, and holds no memory
)

// PlanUse describes a plan that has begun.
type PlanUse struct {
	Job      model.JobID
	Activity PlanActivity
	// Bytes is an upper bound of the memory that the plan holds, derived from what it has read.
	Bytes int64
}

// PlansMeasured reports the plans that have begun, whenever something in it has changed. Heap is the memory that the
// process uses for all purposes.
type PlansMeasured struct {
	Heap  int64
	Plans []PlanUse
}

// PausePlan asks the shell to stop a plan at its next read, or to let it continue.
type PausePlan struct {
	Job    model.JobID
	Paused bool
}

func (PausePlan) action() {}

// turn is the state of a plan that is not finished.
type turn struct {
	PlanUse
	begun  bool // PlanJob was emitted
	paused bool
	// ticket orders the plans that want a turn. A plan gets a new one after each wait, so plans on a slow store cannot
	// keep all turns among themselves.
	ticket uint64
	why    string // the reason why it has no turn
}

// askPlan puts the plan of a job in line.
func (c *Core) askPlan(j *job) {
	j.planning = true
	c.tickets++
	j.turn = turn{ticket: c.tickets}
	if c.cfg.PlanMemory == 0 && !c.holdsPlan(j) {
		c.beginPlan(j)
	}
}

func (c *Core) beginPlan(j *job) {
	j.turn.begun = true
	spec := j.Spec
	if spec.Key == c.firstOfChain(j).Request { // journals up to 0.9.0 have this key for a job without one
		spec.Key = ""
	}
	c.emit(PlanJob{Job: j.ID, UUID: j.UUID, Spec: spec, Submitted: c.firstOfChain(j).Submitted,
		Result: j.Result, Threads: c.sched.Threads(), Staged: c.needsStages(j)})
}

// stopPlan ends the planning of a job that is stopped.
func (c *Core) stopPlan(j *job) {
	j.planning = j.planning && j.turn.begun
	if j.planning {
		c.emit(StopPlan{Job: j.ID})
	}
}

func (e PlansMeasured) handle(c *Core) {
	c.heap = e.Heap
	for _, use := range e.Plans {
		j := c.jobs[use.Job]
		if j == nil || !j.planning || !j.turn.begun {
			continue
		}
		if use.Activity == PlanComputes && !j.wantsTurn() {
			c.tickets++
			j.turn.ticket = c.tickets
		}
		j.turn.PlanUse = use
	}
}

// wantsTurn reports whether the plan can use a turn. A plan that runs alone keeps its turn while a store answers:
// otherwise it would never be alone in an object store.
func (j *job) wantsTurn() bool {
	if planted.Is(planted.WaitingPlanHoldsUp) {
		return true
	}
	return j.turn.Activity == PlanComputes || (j.turn.Activity == PlanWaits && j.runsAlone())
}

// decidePlans begins, pauses and continues plans.
func (c *Core) decidePlans() {
	if c.cfg.PlanMemory == 0 {
		return
	}
	plans := lists.Filter(c.active, func(j *job) bool { return j.planning && !c.holdsPlan(j) })
	if len(plans) == 0 {
		return
	}
	why := c.whyNoTurn(plans)
	for _, j := range plans {
		t := &j.turn
		before := *t
		if !c.resigned {
			t.why = why[j]
			t.begun = t.begun || t.why == ""
			t.paused = t.begun && t.why != ""
		}
		c.recordRunning(j) // the entry must be durable before the plan runs
		switch {
		case t.begun != before.begun:
			c.beginPlan(j)
		case t.paused != before.paused:
			c.emit(PausePlan{Job: j.ID, Paused: t.paused})
		}
		if t.why != before.why {
			c.markChanged(j)
		}
	}
}

// planLoad describes the plans that have begun.
type planLoad struct {
	begun, hanging int
	held           int64 // their memory
	largest        *job  // of those that do not hang
	slowStores     map[string]bool
}

func (c *Core) loadOf(plans []*job) planLoad {
	l := planLoad{slowStores: map[string]bool{}}
	computes := false
	for _, j := range plans {
		t := &j.turn
		if !t.begun || t.Activity == PlanIdle {
			continue
		}
		l.begun++
		l.held += t.Bytes
		if t.Activity == PlanComputes {
			computes = true
		} else {
			l.slowStores[storeOf(&j.Spec)] = true
		}
		if t.Activity == PlanHangs {
			l.hanging++
		} else if l.largest == nil || t.Bytes > l.largest.turn.Bytes {
			l.largest = j
		}
	}
	// Plans that wait for their first answer hold nothing, however large the rest of the heap is. A plan that computes
	// can hold far more than it has read.
	if computes || c.heap < l.held {
		l.held = c.heap
	}
	return l
}

// whyNoTurn returns the plans that must not run now, each with the reason.
func (c *Core) whyNoTurn(plans []*job) map[*job]string {
	budget, load := c.cfg.PlanMemory, c.loadOf(plans)
	turns := max(min(budget/PlanBytes, 1+(budget-load.held)/PlanBytes), 1)
	noMemory := fmt.Sprintf("other plans use the coordinator's memory for plans (%s, a part of its --memory-limit)",
		model.Size(budget))
	why := map[*job]string{}
	var alone, nextAlone *job // the plan that runs alone, and the one that waits for that
	given := int64(0)
	for _, j := range inTurnOrder(plans) {
		isNew := !j.turn.begun
		switch {
		case j.Stopping != nil: // its context is cancelled, so it cannot be paused
			if j.wantsTurn() {
				given++
			}
		case alone != nil:
			why[j] = aloneText(alone)
		case nextAlone != nil && isNew: // otherwise a steady flow of jobs would keep that plan waiting
			why[j] = aloneText(nextAlone)
		case j.runsAlone() && given > 0:
			why[j] = fmt.Sprintf("the coordinator died %d times while it planned this job, so the job is planned alone, "+
				"after the plans that run", j.Plan.Deaths)
			if j.wantsTurn() {
				nextAlone = cmp.Or(nextAlone, j)
			}
		case (given >= turns || !load.permits(j, budget)) && !planted.Is(planted.PlansUnlimited):
			why[j] = noMemory
		case j.runsAlone() && !planted.Is(planted.PlanNotAlone):
			alone = j
		default:
			given++
		}
	}
	return why
}

// inTurnOrder returns the plans in the order in which they get turns. Those that have a turn keep it. Plans that wait
// are last: with a turn that no other plan wants, they continue without delay when their answer arrives.
func inTurnOrder(plans []*job) []*job {
	runs := func(j *job) bool { return j.turn.begun && !j.turn.paused }
	return slices.SortedFunc(slices.Values(plans), func(a, b *job) int {
		return cmp.Or(lists.TrueFirst(a.wantsTurn(), b.wantsTurn()), lists.TrueFirst(runs(a), runs(b)),
			cmp.Compare(a.turn.ticket, b.turn.ticket))
	})
}

// permits reports whether the memory that plans hold leaves room for a plan to run.
func (l *planLoad) permits(j *job, budget int64) bool {
	holds := j.turn.begun && j.turn.Activity != PlanIdle
	room := budget - l.held
	switch {
	case holds: // if several plans grew beyond the budget, none of them might fit
		return room >= 0 || j == l.largest || l.largest == nil
	case l.begun == 0: // a plan that is larger than the budget must run, too
		return true
	case l.slowStores[storeOf(&j.Spec)]: // it would wait as well, so half of the budget is kept for other stores
		return room >= budget/2
	case l.begun == l.hanging: // they may never release their memory
		return room >= 0 || l.begun == 1
	}
	return room >= PlanBytes
}

func aloneText(j *job) string {
	return fmt.Sprintf("job %s is planned alone, because the coordinator died %d times during its plan", j.ID,
		j.Plan.Deaths)
}

// storeOf returns the bucket, or the directory, that contains the first input of a job.
func storeOf(s *model.JobSpec) string {
	inputs := s.Input
	if len(s.Inputs) > 0 {
		inputs = s.Inputs[slices.Min(slices.Collect(maps.Keys(s.Inputs)))]
	}
	if len(inputs) == 0 {
		return ""
	}
	if scheme, rest, isURL := strings.Cut(inputs[0], "://"); isURL {
		bucket, _, _ := strings.Cut(rest, "/")
		return scheme + "://" + bucket
	}
	return path.Dir(inputs[0])
}

// planDetail describes what the plan of a job waits for.
func (j *job) planDetail() string {
	switch {
	case j.inspections > 0:
		return "executors read files for the plan: " + model.NumberOf(int64(j.inspections), "task") + " left"
	case j.turn.Activity == PlanHangs:
		return "reading footers: no answer from the disk or the store"
	}
	return "reading footers"
}

// waitsFor returns why the plan of a job waits for its turn; "" if it does not.
func (j *job) waitsFor() string {
	busy := j.inspections > 0 || j.turn.Activity == PlanHangs
	if j.State != model.JobPlanning || j.Stopping != nil || busy || !j.wantsTurn() {
		return ""
	}
	return j.turn.why
}
