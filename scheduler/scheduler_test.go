package scheduler

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// failer is what *testing.T and *rapid.T have in common.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

// harness accepts every proposal, as the core does, and keeps all facts for a replay.
type harness struct {
	t      failer
	cfg    Config
	s      *Scheduler
	now    time.Time
	facts  []fact
	reads  map[model.JobID]int   // reduce tasks of a job
	bytes  map[model.JobID]int64 // of each map output of a job
	weight map[model.JobID]int64 // of its reduce tasks
}

type fact struct {
	now time.Time
	e   Event
}

// Tick is an event without a fact.
type Tick struct{}

func (Tick) apply(*Scheduler, time.Time) error { return nil }

func newHarness(t failer) *harness {
	return &harness{t: t, s: New(Config{}), now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), reads: map[model.JobID]int{},
		bytes: map[model.JobID]int64{}, weight: map[model.JobID]int64{}}
}

// step applies an event, accepts what follows, and returns it as text.
func (h *harness) step(e Event) string {
	h.t.Helper()
	h.facts = append(h.facts, fact{h.now, e})
	if err := h.s.Apply(h.now, e); err != nil {
		return "error: " + err.Error() + "\n"
	}
	actions := h.s.Decide(h.now)
	var b strings.Builder
	for _, a := range actions {
		switch a := a.(type) {
		case Launch:
			fmt.Fprintf(&b, "launch %s on %s threads=%d", a.Attempt, a.On.Executor, a.Threads)
			if a.Memory > 0 {
				fmt.Fprintf(&b, " memory=%d", a.Memory)
			}
			b.WriteString("\n")
		case Copy:
			fmt.Fprintf(&b, "copy %s from %s to %s\n", a.Attempt, a.From.Executor, a.To.Executor)
		case Revoke:
			fmt.Fprintf(&b, "revoke %s on %s\n", a.Attempt, a.On.Executor)
		case LoseOutputs:
			fmt.Fprintf(&b, "lost outputs %v\n", a.Attempts)
		case StageDone:
			fmt.Fprintf(&b, "stage %s done\n", a.Stage)
		case FailJob:
			fmt.Fprintf(&b, "fail job %s: task %s failed %d times, last on %s: %s\n", a.Job, a.Task, a.Failures, a.On.Executor,
				a.Failure.Reason)
		}
	}
	launched := false
	for _, a := range actions {
		switch a := a.(type) {
		case Launch:
			started := AttemptStarted{Attempt: a.Attempt, On: a.On, Threads: a.Threads, Memory: a.Memory}
			h.facts = append(h.facts, fact{h.now, started})
			if err := h.s.Apply(h.now, started); err != nil {
				h.t.Fatalf("%v", err)
			}
			launched = true
		case Copy:
			h.facts = append(h.facts, fact{h.now, CopyStarted(a)})
			if err := h.s.Apply(h.now, CopyStarted(a)); err != nil {
				h.t.Fatalf("%v", err)
			}
			launched = true
		case LoseOutputs:
			b.WriteString(h.step(OutputsLost{Attempts: a.Attempts}))
		case StageDone:
			b.WriteString(h.next(a.Stage))
		case FailJob:
			b.WriteString(h.step(JobEnded{Job: a.Job}))
		}
	}
	if launched {
		b.WriteString(h.step(Tick{}))
	}
	return b.String()
}

func (h *harness) next(done model.StageID) string {
	j := h.s.byID[done.Job]
	if j == nil || done.Stage+1 >= len(j.shapes) {
		return h.step(JobEnded{Job: done.Job})
	}
	weights := make([]int64, h.reads[done.Job])
	for i := range weights {
		weights[i] = h.weight[done.Job]
	}
	return h.step(StageStarted{Stage: model.StageID{Job: done.Job, Stage: done.Stage + 1}, Weights: weights})
}

// check recomputes from the attempts and holders what is kept as counts.
func (h *harness) check() {
	h.t.Helper()
	type use struct {
		threads, maps, running, outputs int
		memory, scratch, bytes          int64
	}
	used := map[*executor]*use{}
	of := func(x *executor) *use {
		if used[x] == nil {
			used[x] = &use{}
		}
		return used[x]
	}
	for _, j := range h.s.jobs {
		threads, memory := 0, int64(0)
		for _, st := range j.stages {
			missing := 0
			running := 0
			spares := 0
			away := 0
			gone := 0
			pending := map[int]bool{}
			for i := range st.tasks {
				t := &st.tasks[i]
				mine := 0
				for _, a := range t.attempts {
					if a.state != AttemptRunning {
						continue
					}
					mine++
					u := of(a.on)
					u.running++
					u.threads += a.threads
					u.memory += a.memory
					threads += a.threads
					memory += a.memory
					if st.kind != model.TaskReduce || st.program.Any() {
						u.maps++
						u.scratch += t.weight
					}
				}
				running += mine
				spares += max(0, mine-1)
				if t.committed < 0 {
					missing++
					pending[i] = mine == 0
					if len(t.holders) > 0 {
						h.t.Fatalf("task %s.%d has no result, but holders", st.id, i)
					}
					continue
				}
				if mine > 0 {
					h.t.Fatalf("task %s.%d is done and runs", st.id, i)
				}
				if st.kind != model.TaskMap {
					continue
				}
				switch t.standing() {
				case absent:
					away++
				case unheld:
					gone++
				}
				for k, x := range t.holders {
					lostButListed := x.lost && len(t.holders) > 1
					if lostButListed || slices.Contains(t.holders[:k], x) {
						h.t.Fatalf("task %s.%d: holders %v", st.id, i, h.s.Holders(st.attemptID(i, t.committed)))
					}
					of(x).outputs++
					of(x).bytes += t.bytes
				}
			}
			if missing != st.missing || running != st.running || spares != st.spares || away != st.absent || gone != st.unheld {
				h.t.Fatalf("stage %s: missing %d running %d spares %d absent %d unheld %d, the books say %d %d %d %d %d", st.id,
					missing, running, spares, away, gone, st.missing, st.running, st.spares, st.absent, st.unheld)
			}
			waiting := st.waiting()
			for n, i := range waiting {
				outOfOrder := n > 0 && st.before(waiting[n-1], i) >= 0
				if !pending[i] || outOfOrder {
					h.t.Fatalf("stage %s: pending %v", st.id, waiting)
				}
				delete(pending, i)
			}
			for i, p := range pending {
				if p {
					h.t.Fatalf("stage %s: task %d waits for nothing", st.id, i)
				}
			}
		}
		if threads != j.threads || memory != j.memory {
			h.t.Fatalf("job %s uses %d threads and %d bytes, the books say %d and %d", j.id, threads, memory, j.threads,
				j.memory)
		}
		if l := j.limits; (l.Threads > 0 && threads > l.Threads) || (l.Memory > 0 && memory > l.Memory) {
			h.t.Fatalf("job %s uses %d threads and %d bytes, its limits are %+v", j.id, threads, memory, l)
		}
	}
	for _, x := range h.s.executors {
		u := of(x)
		if u.threads != x.usedThreads || u.maps != x.maps || u.memory != x.usedMemory || u.scratch != x.usedScratch ||
			u.running != len(x.running) || u.outputs != x.outputs || u.bytes != x.bytes {
			h.t.Fatalf("%s: %+v, the books say %+v", x.on, u, x)
		}
		overMemory := x.memory > 0 && x.usedMemory > x.memory
		if x.up && (x.usedThreads > x.threads || x.maps > max(x.slots, x.maxSlots) || overMemory) {
			h.t.Fatalf("%s gives more than it has: %+v", x.on, x)
		}
	}
	leavers, replicated := 0, 0
	for _, x := range h.s.executors {
		if x.leaving {
			leavers++
		}
	}
	for _, j := range h.s.jobs {
		if j.replicas > 1 {
			replicated++
		}
	}
	if leavers != h.s.leavers || replicated != h.s.replicated {
		h.t.Fatalf("%d executors leave, %d jobs want replicas, the books say %d and %d", leavers, replicated, h.s.leavers,
			h.s.replicated)
	}
	for x, u := range used {
		if x.lost && u.running > 0 {
			h.t.Fatalf("attempts run on %s, which is lost", x.on)
		}
	}
	for _, c := range h.s.copies {
		if c.from.lost || c.to.lost || h.s.byID[c.attempt.Task.Job] == nil {
			h.t.Fatalf("a copy of %s from %s to %s is under way", c.attempt, c.from.on, c.to.on)
		}
	}
}

// checkReplay compares the state with that of a replay, and with that of a snapshot.
func (h *harness) checkReplay() {
	h.t.Helper()
	other := New(Config{})
	for _, f := range h.facts {
		switch f.e.(type) {
		// volatile: not in a journal
		case ExecutorUp, ExecutorOpen, ExecutorScratch, ExecutorLeaving, CopyStarted, CopyFailed, Tick:
			continue
		}
		_ = other.Apply(f.now, f.e) // refused ones changed nothing here either
	}
	live := dump(h.t, h.s)
	if replayed := dump(h.t, other); live != replayed {
		h.t.Fatalf("after a replay:\n%s\nbefore:\n%s", replayed, live)
	}
	if restored := dump(h.t, h.restored()); live != restored {
		h.t.Fatalf("after a snapshot:\n%s\nbefore:\n%s", restored, live)
	}
}

// restored is a scheduler made from a snapshot.
func (h *harness) restored() *Scheduler {
	h.t.Helper()
	b, err := json.Marshal(h.s.Snapshot())
	if err != nil {
		h.t.Fatalf("%v", err)
	}
	var snap Snapshot
	if err := json.Unmarshal(b, &snap); err != nil {
		h.t.Fatalf("%v", err)
	}
	s, err := Restore(h.cfg, snap)
	if err != nil {
		h.t.Fatalf("%v", err)
	}
	if again, err := json.Marshal(s.Snapshot()); err != nil || string(again) != string(b) {
		h.t.Fatalf("a snapshot of a snapshot differs: %v\n%s\n%s", err, again, b)
	}
	return s
}

func dump(t failer, s *Scheduler) string {
	var b strings.Builder
	if err := s.Dump(&b); err != nil {
		t.Fatalf("%v", err)
	}
	return b.String()
}

// TestScripts runs the stories in testdata/scripts:
//
//	fresh                               nothing has happened yet
//	config speculation=off
//	executors a=2 b=4/2,memory:8,host:h threads, or threads/slots, and more of what it has
//	submit job=j maps=W,W,… reduces=N   weights of the map tasks; hosts=h,-,…  bytes=N (of a map output)  reduce-bytes=N
//	                                    pool=P  threads=N  memory=N  replicas=N  demand=N (memory for each byte)
//	report ATTEMPT ok | REASON          report ATTEMPT ok on=X: under X's present incarnation
//	held ATTEMPT X     dropped ATTEMPT X [bad]     lost ATTEMPT [bad]     copy-failed ATTEMPT X
//	lose X   close X   open X   leave X   scratch X free=N [low]
//	queued ATTEMPT     busy X JOB (its readers wait for a busy holder)     wanted
//	sleep DURATION     until-deadline    state     may-leave X     restore (from a snapshot; all is volatile that may be)
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata/scripts", func(t *testing.T, path string) {
		h := newHarness(t)
		numbers := map[string]uint64{}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			h.t = t
			var out strings.Builder
			for _, line := range strings.Split(d.Input, "\n") {
				fmt.Fprintf(&out, "> %s\n%s", line, h.command(line, numbers))
				h.check()
				h.checkReplay()
			}
			return out.String()
		})
	})
}

// words are a command's words, and those of its form key=value.
type words struct {
	h    *harness
	at   []string
	keys map[string]string
	line string
}

func (w words) number(key string) int {
	if w.keys[key] == "" {
		return 0
	}
	n, err := strconv.Atoi(w.keys[key])
	if err != nil {
		w.h.t.Fatalf("%q: %v", w.line, err)
	}
	return n
}

func (w words) attempt(s string) model.AttemptID {
	id, err := model.ParseAttemptID(s)
	if err != nil {
		w.h.t.Fatalf("%q: %v", w.line, err)
	}
	return id
}

func (h *harness) command(line string, numbers map[string]uint64) string {
	w := words{h: h, line: line, keys: map[string]string{}}
	for _, f := range strings.Fields(line) {
		if k, v, ok := strings.Cut(f, "="); ok {
			w.keys[k] = v
		} else {
			w.at = append(w.at, f)
		}
	}
	on := func(x string) model.Incarnation {
		return model.Incarnation{Executor: model.ExecutorID(x), Number: numbers[x]}
	}
	switch w.at[0] {
	case "fresh":
		*h = *newHarness(h.t)
		clear(numbers)
		return ""
	case "config":
		h.configure(w)
		return ""
	case "executors":
		var out string
		for _, f := range strings.Fields(line)[1:] {
			x, offer, _ := strings.Cut(f, "=")
			numbers[x]++
			out += h.step(parseOffer(h.t, on(x), offer))
		}
		return out
	case "submit":
		return h.submit(w)
	case "report":
		id := w.attempt(w.at[1])
		if w.at[2] != "ok" {
			return h.step(AttemptFailed{Attempt: id, Failure: *model.Failf(model.Reason(w.at[2]), "broken")})
		}
		a, _ := h.s.Attempt(id)
		if x, ok := w.keys["on"]; ok {
			a.On = on(x)
		}
		return h.step(Committed{Attempt: id, On: a.On, Bytes: h.bytes[id.Task.Job]})
	case "held":
		return h.step(OutputHeld{Attempt: w.attempt(w.at[1]), On: on(w.at[2])})
	case "dropped":
		return h.step(OutputDropped{Attempt: w.attempt(w.at[1]), On: on(w.at[2]), Bad: len(w.at) > 3})
	case "lost":
		return h.step(OutputsLost{Attempts: []model.AttemptID{w.attempt(w.at[1])}, Bad: len(w.at) > 2})
	case "copy-failed":
		return h.step(CopyFailed{Attempt: w.attempt(w.at[1]), To: on(w.at[2])})
	case "lose":
		return h.step(ExecutorLost{On: on(w.at[1])})
	case "close", "open":
		return h.step(ExecutorOpen{On: on(w.at[1]), Open: w.at[0] == "open"})
	case "leave":
		return h.step(ExecutorLeaving{On: on(w.at[1])})
	case "scratch":
		return h.step(ExecutorScratch{On: on(w.at[1]), Free: int64(w.number("free")), Low: len(w.at) > 2})
	case "queued":
		a, _ := h.s.Attempt(w.attempt(w.at[1]))
		return h.step(AttemptsDelayed{On: a.On, Attempts: []model.AttemptID{w.attempt(w.at[1])}})
	case "busy":
		return h.step(AttemptsDelayed{On: on(w.at[1]), Readers: []model.JobID{model.JobID(w.at[2])}})
	case "wanted":
		return fmt.Sprintln(h.s.WantedExecutors())
	case "may-leave":
		return fmt.Sprintln(h.s.MayLeave(on(w.at[1])))
	case "sleep":
		pause, err := time.ParseDuration(w.at[1])
		if err != nil {
			h.t.Fatalf("%v", err)
		}
		h.now = h.now.Add(pause)
		return h.step(Tick{})
	case "until-deadline":
		at, ok := h.s.Deadline(h.now)
		if !ok {
			return "no deadline\n"
		}
		s := fmt.Sprintf("after %v\n", at.Sub(h.now))
		h.now = at
		return s + h.step(Tick{})
	case "restore":
		h.s = h.restored()
		return h.step(Tick{})
	case "state":
		return dump(h.t, h.s)
	}
	h.t.Fatalf("unknown command %q", line)
	return ""
}

func (h *harness) configure(w words) {
	h.cfg.NoSpeculation = w.keys["speculation"] == "off"
	if err := h.cfg.Validate(); err != nil {
		h.t.Fatalf("%v", err)
	}
	h.s.cfg = h.cfg.withDefaults()
}

// parseOffer reads threads[/slots][,memory:N][,max-slots:N][,host:H].
func parseOffer(t failer, on model.Incarnation, s string) ExecutorUp {
	parts := strings.Split(s, ",")
	threads, slots, ok := strings.Cut(parts[0], "/")
	if !ok {
		slots = "1"
	}
	up := ExecutorUp{On: on, Host: string(on.Executor)}
	number := func(s string) int {
		n, err := strconv.Atoi(s)
		if err != nil {
			t.Fatalf("%v", err)
		}
		return n
	}
	up.Threads, up.Slots = number(threads), number(slots)
	for _, kv := range parts[1:] {
		switch k, v, _ := strings.Cut(kv, ":"); k {
		case "memory":
			up.Memory = int64(number(v))
		case "max-slots":
			up.MaxSlots = number(v)
		case "host":
			up.Host = v
		default:
			t.Fatalf("unknown offer %q", kv)
		}
	}
	return up
}

func (h *harness) submit(w words) string {
	job := model.JobID(w.keys["job"])
	h.reads[job] = w.number("reduces")
	h.bytes[job] = int64(w.number("bytes"))
	h.weight[job] = int64(w.number("reduce-bytes"))
	stage := StageStarted{Stage: model.StageID{Job: job}}
	for _, s := range strings.Split(w.keys["maps"], ",") {
		n, err := strconv.ParseInt(s, 10, 64)
		if err != nil {
			h.t.Fatalf("%q: %v", w.line, err)
		}
		stage.Weights = append(stage.Weights, n)
	}
	if hosts := w.keys["hosts"]; hosts != "" {
		for _, x := range strings.Split(hosts, ",") {
			stage.Hosts = append(stage.Hosts, strings.FieldsFunc(x, func(r rune) bool { return r == '-' || r == '+' }))
		}
	}
	out := h.step(JobStarted{
		Job: job, Shapes: []Shape{{Kind: model.TaskMap}, {Kind: model.TaskReduce, Needs: []int{0}}},
		Pool: w.keys["pool"], Limits: Limits{Threads: w.number("threads"), Memory: int64(w.number("memory"))},
		Replicas: w.number("replicas"), Demand: layout.Demand{PerByte: int64(w.number("demand"))},
	})
	return out + h.step(stage)
}

func TestRetryDelayGrowsToItsLimit(t *testing.T) {
	for before, want := range map[int]time.Duration{0: 100 * time.Millisecond, 1: 200 * time.Millisecond,
		6: 6400 * time.Millisecond, 7: maxRetryDelay, 1000: maxRetryDelay} {
		if got := retryDelay(before); got != want {
			t.Errorf("after %d failures: %v, want %v", before, got, want)
		}
	}
}

// A program that is alone in its stage gets all threads of an executor, others share them.
func TestThreadsOfPrograms(t *testing.T) {
	for tasks, want := range map[int]string{1: "threads=4", 2: "threads=2", 5: "threads=2"} {
		h := newHarness(t)
		programs := Programs{SQL: true}
		h.step(ExecutorUp{On: model.Incarnation{Executor: "e1", Number: 1}, Threads: 4, Slots: 2, Host: "h",
			Programs: programs})
		h.step(JobStarted{Job: "j", Shapes: []Shape{{Kind: model.TaskMap, Program: programs}}})
		got := h.step(StageStarted{Stage: model.StageID{Job: "j"}, Weights: make([]int64, tasks)})
		if strings.Count(got, want) != min(tasks, 2) {
			t.Errorf("%d tasks: %q, want %s", tasks, got, want)
		}
	}
}
