package core

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

// trial is a cluster whose executors have one thread each and answer their attempts as a test specifies.
type trial struct {
	shuffle
	executors []model.ExecutorID
}

// answer is what becomes of an attempt after some time. Without a failure it finishes, and skips the given files.
type answer struct {
	after   time.Duration
	failure *model.Failure
	skipped []model.BadFile
}

type answers func(x model.ExecutorID, id model.AttemptID) answer

func unreached(kind model.Unreached, reason model.Reason, text string) answer {
	return answer{failure: &model.Failure{Reason: reason, Message: text, Unreached: kind}}
}

var (
	works   = answer{after: 2 * time.Second}
	noKeys  = unreached(model.UnreachedRefused, model.ReasonUser, "no credentials")
	noFile  = unreached(model.UnreachedRefused, model.ReasonInput, "/in/0: no such file")
	silence = answer{after: 10 * time.Second,
		failure: unreached(model.UnreachedOutage, model.ReasonIO, "no answer").failure}
)

func skips(paths ...string) answer {
	a := works
	for _, p := range paths {
		a.skipped = append(a.skipped, model.BadFile{Path: p, Error: p + ": permission denied", Unreached: true})
	}
	return a
}

// newTrial registers executors; each text is the id and the options of one.
func newTrial(t *testing.T, cfg Config, executors ...string) *trial {
	cfg.Scheduler.NoSpeculation = true
	r := &trial{shuffle: shuffle{env: newEnv(t, cfg)}}
	for _, x := range executors {
		r.join(x)
	}
	return r
}

func (r *trial) join(x string) {
	r.do("register " + x + " threads=1")
	r.executors = append(r.executors, model.ExecutorID(strings.Fields(x)[0]))
}

// submit starts a job of direct tasks.
func (r *trial) submit(job string, tasks int) {
	r.do(fmt.Sprintf("submit %s key=%s", job, job))
	r.do(fmt.Sprintf("plan %s splits=%d kind=none", job, tasks))
}

// run lets some seconds pass.
func (r *trial) run(seconds int, of answers) {
	for range seconds {
		r.now = r.now.Add(time.Second)
		r.do("sleep 0s")
		for _, x := range r.executors {
			if r.sessions[x] == 0 {
				continue
			}
			r.do("beat " + string(x))
			for _, id := range r.running(x, 0) {
				if a, runs := r.core.sched.Timed(id); runs && r.now.Sub(a.Started) >= of(x, id).after {
					r.report(x, id, of(x, id))
				}
			}
		}
	}
	r.checkReplay()
}

func (r *trial) report(x model.ExecutorID, id model.AttemptID, a answer) {
	o := writeOutput(id, splitRows, splitRows)
	o.BadFiles = a.skipped
	var m message.ToCoordinator = message.WriteFinished{Incarnation: r.incarnation(x), Output: o}
	if a.failure != nil {
		m = message.AttemptFailed{Incarnation: r.incarnation(x), Attempt: id, Failure: *a.failure}
	}
	r.log.WriteString(describe(r.receive(m)))
}

// wantCount requires that the log contains a text a number of times.
func (r *trial) wantCount(text string, n int) {
	r.t.Helper()
	if got := strings.Count(r.log.String(), text); got != n {
		r.t.Fatalf("%q occurs %d times, want %d, in:\n%s", text, got, n, &r.log)
	}
}

// on returns the answers of a cluster in which the executors whose ids are in bad give one answer and the others work.
func on(bad string, a answer) answers {
	return func(x model.ExecutorID, _ model.AttemptID) answer {
		if strings.Contains(bad, string(x)) {
			return a
		}
		return works
	}
}

func TestOthersDoTheJobOfExecutorsWithoutAccess(t *testing.T) {
	for name, c := range map[string]struct {
		a, bad string
		answer answer
	}{
		"credentials":        {"a", "a", noKeys},
		"mount":              {"a", "a", noFile},
		"endpoint":           {"a", "a", silence},
		"three of four":      {"a", "abc", noKeys},
		"a file in the task": {"a", "a", skips("/in/0")},
	} {
		t.Run(name, func(t *testing.T) {
			r := newTrial(t, Config{}, c.a, "b", "c", "d")
			r.submit("j", 12)
			r.run(30, on(c.bad, c.answer))
			r.do("executors")
			r.want("publish j: record", "!job_stopping", "d@1 alive running", "!committed j.0.0.0",
				"has reached an input or output of job j, and a has not; on executor a: ")
			r.wantCount("attempt_failed", len(c.bad))
		})
	}
}

func TestAnExecutorIsAvoidedByAllJobsAfterSeveral(t *testing.T) {
	for name, bad := range map[string]answer{"refused": noKeys, "no answer": silence} {
		t.Run(name, func(t *testing.T) {
			r := newTrial(t, Config{}, "a", "b")
			for _, job := range []string{"j1", "j2", "j3"} {
				r.do("executors")
				r.want("!set aside")
				r.submit(job, 1)
				r.run(14, on("a", bad))
			}
			r.do("executors")
			r.submit("j4", 1)
			r.want("a@1 set aside: executor b has reached an input or output of job j3", "attempt_started j4.0.0.0 on b@1")

			r.run(60, on("", works))
			r.submit("j5", 1)
			r.run(3, on("", works))
			r.do("executors")
			r.want("task_committed j5.0.0.0 on a@1", "a@1 alive running=0")
		})
	}
}

func TestWhatNoExecutorReachesFailsTheJob(t *testing.T) {
	r := newTrial(t, Config{}, "a", "b", "c", "d", "e", "f")
	r.submit("j", 1)
	r.run(10, func(x model.ExecutorID, _ model.AttemptID) answer {
		if x == "d" { // its reason would keep a job with --new from being continued
			return noKeys
		}
		return noFile
	})
	r.do("executors")
	r.want("as failed (input): task j.0.0 has failed on executors a, b, c, d; on executor c: /in/0: no such file",
		"!has reached", "!set aside")
}

func TestFailuresThatNeedNoComparison(t *testing.T) {
	wrongData := answer{failure: &model.Failure{Reason: model.ReasonInput, Message: "not Parquet"}}
	for name, c := range map[string]struct {
		cfg       Config
		executors []string
		answer    answer
		attempts  int
		want      string
	}{
		"wrong data":          {Config{}, []string{"a", "b"}, wrongData, 1, "(input): on executor a: not Parquet"},
		"one executor":        {Config{}, []string{"a"}, noKeys, 1, "(user): on executor a: no credentials"},
		"one executor, skips": {Config{}, []string{"a"}, skips("/in/0"), 1, "publish j: record"},
		"one process":         {Config{OneProcess: true}, []string{"a"}, noKeys, 1, "(user): no credentials"},
		"a damaged file": {Config{}, []string{"a", "b"}, answer{skipped: []model.BadFile{{Path: "/in/0"}}}, 1,
			"publish j: record"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newTrial(t, c.cfg, c.executors...)
			r.submit("j", 1)
			r.run(50, on("ab", c.answer))
			r.want(c.want)
			r.wantCount("attempt_started", c.attempts)
		})
	}
}

func TestAFileIsSkippedOnlyIfNoExecutorReadsIt(t *testing.T) {
	for name, c := range map[string]struct {
		options string // of a
		a, b, c answer
		want    []string
	}{
		"all are refused":         {"", skips("x"), skips("x"), skips("x"), []string{"committed j.0.0.3", "!has reached"}},
		"one is refused more":     {"", skips("x", "y"), skips("x"), skips("x", "y"), []string{"committed j.0.0.3 on b@1"}},
		"one has no mount":        {"", skips("x"), skips("x"), noFile, []string{"committed j.0.0.3 on a@1"}},
		"each is refused another": {"", skips("x"), skips("y"), skips("z"), []string{"!committed", "as failed (input)"}},
		"no other has seen it":    {"", skips("x"), noKeys, noKeys, []string{"!committed", "as failed"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newTrial(t, Config{}, "a "+c.options, "b", "c")
			r.submit("j", 1)
			r.run(30, func(x model.ExecutorID, _ model.AttemptID) answer {
				return map[model.ExecutorID]answer{"a": c.a, "b": c.b, "c": c.c}[x]
			})
			r.do("executors")
			r.want(c.want...)
		})
	}
}

// After a restart the bad executor registers first. The other one is still known from the journal.
func TestAComparisonWaitsForExecutorsThatReturn(t *testing.T) {
	r := newTrial(t, Config{}, "a", "b")
	r.submit("j", 1)
	r.do("restart")
	r.do("register a threads=1 prev=1 running=j.0.0.0")
	r.run(5, on("a", skips("x")))
	r.do("register b threads=1 prev=1")
	r.run(6, on("a", skips("x")))
	r.want("publish j: record", "!on a@1\n")
}

func TestAComparisonUsesAnExecutorThatIsSetAside(t *testing.T) {
	r := newTrial(t, Config{}, "b")
	r.submit("j1", 4)
	r.run(4, on("b", answer{failure: &model.Failure{Reason: model.ReasonIO}}))
	r.do("cancel j1")
	r.join("a")
	r.do("executors")
	r.submit("j2", 1)
	r.run(5, on("a", noKeys))
	r.want("b@1 set aside", "task_committed j2.0.0.1 on b@1")
}

// outage returns the answers of a store that is away until a time.
func (r *trial) outage(d time.Duration) answers {
	end := r.now.Add(d)
	return func(model.ExecutorID, model.AttemptID) answer {
		if r.now.Before(end) {
			return silence
		}
		return works
	}
}

func TestNobodyIsBlamedForAnOutage(t *testing.T) {
	for name, tasks := range map[string][]int{"one job": {20}, "one task": {1}, "small jobs": {1, 1, 1, 1, 1, 1}} {
		t.Run(name, func(t *testing.T) {
			r := newTrial(t, Config{}, "a", "b", "c")
			for i, n := range tasks {
				r.submit(fmt.Sprint("j", i), n)
			}
			store := r.outage(25 * time.Second)
			r.run(22, store)
			r.do("jobs")
			r.join("d")
			for range 30 {
				r.run(1, store)
				r.do("executors")
			}
			r.want("j0 running (an input or output has not answered executor", "!job_stopping", "!set aside", "!has reached")
			r.wantCount(": record", len(tasks))
		})
	}
}

func TestAnOutageIsWaitedForUntilTheTimeout(t *testing.T) {
	for _, executors := range [][]string{{"a"}, {"a", "b", "c"}} {
		r := newTrial(t, Config{}, executors...)
		r.submit("j", 5)
		store := r.outage(time.Hour)
		r.run(69, store)
		r.want("!job_stopping")
		r.run(21, store)
		r.do("executors")
		where := map[int]string{3: "on 3 executors "}[len(executors)]
		r.want("as failed (io): tasks have failed "+where+"for 1m", "(--executor-timeout); on executor ", "!set aside")
	}
}

// A request that hangs takes longer than the grace period, and its task keeps its four attempts.
func TestOneProcessWaitsForAnOutage(t *testing.T) {
	for attemptSeconds, failsAfter := range map[int]int{10: 70, 100: 400} {
		r := newTrial(t, Config{OneProcess: true}, "a")
		r.submit("j", 1)
		away := on("a", answer{after: time.Duration(attemptSeconds) * time.Second, failure: silence.failure})
		r.run(failsAfter-1, away)
		r.want("!job_stopping")
		r.run(20, away)
		r.want("as failed (io): tasks have failed for ", "!executor-timeout", "!on executor")
	}
}

// Executor b shares the first outage, and then works for five minutes. Executor a never gets an answer.
func TestAJobWaitsForAnExecutorThatWorks(t *testing.T) {
	r := newTrial(t, Config{}, "a", "b")
	r.submit("j", 2)
	r.run(10, on("ab", silence))
	r.run(200, func(x model.ExecutorID, _ model.AttemptID) answer {
		return map[model.ExecutorID]answer{"a": silence, "b": {after: 5 * time.Minute}}[x]
	})
	r.want("!job_stopping")
}

func TestTwoExecutorsWithoutAnswersExcuseEachOtherOnce(t *testing.T) {
	r := newTrial(t, Config{}, "a", "b", "c")
	r.submit("j", 20)
	r.run(50, on("ab", silence))
	r.do("executors")
	r.want("publish j: record", "and a has not", "and b has not")
}

// An attempt that has read rows for a long time shows that the outage before it had ended.
func TestALaterOutageIsWaitedForAgain(t *testing.T) {
	r := newTrial(t, Config{}, "a")
	r.submit("j", 1)
	r.run(10, on("a", silence))
	r.run(100, on("a", answer{after: time.Hour}))
	id := r.running("a", 0)[0]
	r.handle(Received{Session: r.sessions["a"], Message: message.Heartbeat{Incarnation: r.incarnation("a"),
		Progress: []model.Progress{{Attempt: id, Rows: 1}}}})
	r.run(40, r.outage(25*time.Second))
	r.want("publish j: record", "!job_stopping")
}

// An autoscaler removes any executor. With one wanted executor, it could keep only the one without credentials.
func TestAnExecutorAtFaultIsWantedInAddition(t *testing.T) {
	r := newTrial(t, Config{}, "e1", "e2")
	r.submit("j", 4)
	of := func(x model.ExecutorID, _ model.AttemptID) answer {
		if x == "e1" {
			return noKeys
		}
		return works
	}
	r.run(7, of)
	if left := len(r.running("e2", 0)); left != 1 {
		t.Fatalf("e2 runs %d attempts, want the last one", left)
	}
	if got := r.core.WantedExecutors(); got != 2 {
		t.Errorf("%d executors are wanted for one task, want 2", got)
	}
	r.run(3, of)
	if got := r.core.sched.WantedExecutors(); got != 0 {
		t.Errorf("%d executors are wanted without a task, want 0", got)
	}
}
