package scheduler

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"testing"
	"time"

	_ "github.com/sluice-engine/sluice/internal/propertyseed"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"pgregory.net/rapid"
)

// random feeds one fact after another; whatever it is, the state must stay right.
type random struct {
	*harness
	rt      *rapid.T
	numbers map[model.ExecutorID]uint64
	job     model.JobID
	up      map[model.ExecutorID]bool // registered and not lost
}

var randomExecutors = []model.ExecutorID{"a", "b", "c"}

// pick draws 0 to max, each about as often; rapid's own ranges prefer small numbers.
func (r *random) pick(max int) int {
	n := 0
	for range bits.Len(uint(max)) + 2 {
		n *= 2
		if rapid.Bool().Draw(r.rt, "bit") {
			n++
		}
	}
	return n % (max + 1)
}

func (r *random) on(x model.ExecutorID) model.Incarnation {
	return model.Incarnation{Executor: x, Number: r.numbers[x]}
}

// TestRandomFacts feeds facts in any order. Those that cannot be are refused and change nothing; the counts
// stay right; a replay and a snapshot give the same state; and with one executor and no faults every
// job ends, whatever its stages are, also after a restart from a snapshot.
func TestRandomFacts(t *testing.T) {
	testpart.Only(t, "gate", "platforms")
	rapid.Check(t, func(rt *rapid.T) {
		h := newHarness(rt)
		h.cfg = Config{SpeculationMin: 100 * time.Millisecond, SpeculationPercent: 1}
		h.s = New(h.cfg)
		r := &random{harness: h, rt: rt, numbers: map[model.ExecutorID]uint64{}, up: map[model.ExecutorID]bool{}}
		for range r.pick(250) {
			before := dump(rt, h.s)
			if out := r.fact(); strings.HasPrefix(out, "error") && before != dump(rt, h.s) {
				rt.Fatalf("a refused fact changed the state: %s", out)
			}
			h.check()
		}
		h.checkReplay()
		if rapid.Bool().Draw(rt, "restart") {
			h.s = h.restored()
			h.check()
		}
		r.finishAll()
	})
}

// fact feeds one.
func (r *random) fact() string {
	x := randomExecutors[r.pick(2)]
	id := model.AttemptID{Task: model.TaskID{Job: r.job, Stage: r.pick(2), Index: r.pick(4)}, Number: r.pick(3)}
	switch r.pick(16) {
	case 0:
		if len(r.s.jobs) < 3 {
			return r.newJob()
		}
	case 1, 2:
		r.step(ExecutorLost{On: r.on(x)})
		return r.register(x)
	case 3:
		r.up[x] = false
		return r.step(ExecutorLost{On: r.on(x)})
	case 4:
		return r.step(ExecutorOpen{On: r.on(x), Open: r.pick(1) == 0})
	case 5, 6, 7, 8:
		// An incarnation that is lost reports nothing: whoever asks the scheduler sees to that.
		if a, ok := r.s.Attempt(id); ok && r.s.executor(a.On) != nil {
			return r.step(Committed{Attempt: id, On: a.On, Bytes: int64(r.pick(100))})
		}
	case 9:
		reason := []model.Reason{model.ReasonFetchFailed, model.ReasonDiskFull, model.ReasonIO, model.ReasonExecutorLost,
			model.ReasonOutOfMemory}[r.pick(4)]
		return r.step(AttemptFailed{Attempt: id, Failure: model.Failure{Reason: reason}})
	case 10:
		return r.step(OutputsLost{Attempts: []model.AttemptID{id}, Bad: r.pick(1) == 0})
	case 11:
		r.now = r.now.Add(time.Duration(r.pick(3)) * time.Second)
		return r.step(Tick{})
	case 12:
		return r.step(AttemptStarted{Attempt: id, On: r.on(x), Threads: 0}) // no threads: always refused
	case 13:
		if len(r.s.copies) > 0 {
			c := r.s.copies[r.pick(len(r.s.copies)-1)]
			if r.pick(2) == 0 {
				return r.step(CopyFailed{Attempt: c.attempt, To: c.to.on})
			}
			return r.step(OutputHeld{Attempt: c.attempt, On: c.to.on})
		}
	case 14:
		return r.step(OutputDropped{Attempt: id, On: r.on(x), Bad: r.pick(1) == 0})
	case 15:
		if r.pick(2) == 0 {
			return r.step(ExecutorLeaving{On: r.on(x)})
		}
		return r.step(ExecutorScratch{On: r.on(x), Free: int64(r.pick(5)), Low: r.pick(3) == 0})
	case 16:
		if r.pick(1) == 0 {
			return r.step(JobParked{Job: r.job})
		}
		return r.step(FilesLost{Job: r.job})
	}
	return ""
}

func (r *random) newJob() string {
	r.job = model.JobID(fmt.Sprintf("j%d", len(r.facts)))
	r.reads[r.job] = r.pick(4)
	// A diamond: the last stage reads the first two.
	started := JobStarted{Job: r.job, Replicas: r.pick(2), Pool: []string{"", "p"}[r.pick(1)], Shapes: []Shape{
		{Kind: model.TaskMap}, {Kind: model.TaskMap, Needs: []int{0}}, {Kind: model.TaskReduce, Needs: []int{0, 1}}}}
	for i := range started.Shapes {
		started.Shapes[i].Program.SQL = r.pick(1) == 0
	}
	if r.pick(2) == 0 {
		started.Limits = Limits{Threads: 1 + r.pick(4), Memory: 2 + int64(r.pick(20))}
	}
	stage := StageStarted{Stage: model.StageID{Job: r.job}, Weights: []int64{1, 5, 3}[:r.pick(3)]}
	if r.pick(1) == 0 {
		for range stage.Weights {
			stage.Hosts = append(stage.Hosts, []string{"h0", "h1", "gone"}[:r.pick(3)])
		}
	}
	return r.step(started) + r.step(stage)
}

func (r *random) register(x model.ExecutorID) string {
	r.numbers[x]++
	r.up[x] = true
	return r.step(ExecutorUp{On: r.on(x), Threads: 1 + r.pick(4), Slots: 1 + r.pick(3), Memory: int64(r.pick(1) * 16),
		Host:     []string{"h0", "h1"}[r.pick(1)],
		Programs: Programs{SQL: r.pick(1) == 0}})
}

func (r *random) finishAll() {
	for _, x := range randomExecutors {
		r.step(ExecutorLost{On: r.on(x)})
	}
	r.numbers["a"]++
	on := r.on("a")
	r.step(ExecutorUp{On: on, Threads: 2, Slots: 1, Memory: 100, Host: "h", Programs: Programs{SQL: true}})
	for _, j := range slices.Clone(r.s.jobs) {
		if j.parked {
			r.step(FilesLost{Job: j.id})
		}
	}
	for range 200 {
		if len(r.s.jobs) == 0 {
			if l := r.s.Load(on); l != (Load{}) {
				r.rt.Fatalf("no job, but load %+v", l)
			}
			return
		}
		for _, id := range r.s.Running(on) {
			r.step(Committed{Attempt: id, On: on})
			r.check()
		}
		if at, ok := r.s.Deadline(r.now); ok {
			r.now = at
		}
		r.step(Tick{})
	}
	r.rt.Fatalf("jobs do not end:\n%s", dump(r.rt, r.s))
}
