package core

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
)

// storeTrial is a job j whose plans and publish steps a test answers.
type storeTrial struct {
	*env
	*testing.T
	asked []Action // those without an answer
}

var noAnswer = model.Failure{Reason: model.ReasonIO, Message: "no answer", Unreached: model.UnreachedOutage}

func newStoreTrial(t *testing.T, cfg Config) *storeTrial {
	r := &storeTrial{env: newEnv(t, cfg), T: t}
	r.command("register a")
	r.command("submit j key=k")
	r.asked = []Action{PlanJob{Job: "j"}}
	return r
}

// publishingAt returns a trial whose job has asked for a step.
func publishingAt(t *testing.T, cfg Config, step commit.Step) *storeTrial {
	r := newStoreTrial(t, cfg)
	r.command("plan j splits=1 kind=none")
	r.command("write a j.0.0.0")
	r.asked = []Action{PublishStep{Job: "j", Step: commit.Record}}
	for r.asked[0].(PublishStep).Step != step {
		r.answer(nil)
	}
	return r
}

func (r *storeTrial) feed(e Event) {
	for _, a := range r.handle(e) {
		switch a.(type) {
		case PlanJob, PublishStep:
			r.asked = append(r.asked, a)
		}
	}
	if len(r.asked) > 1 {
		r.Fatalf("the job has several actions at a time: %s", describe(r.asked))
	}
}

// answer fails what was asked, or with nil completes a step.
func (r *storeTrial) answer(f *model.Failure) {
	asked := r.asked
	r.asked = nil
	for _, a := range asked {
		switch s, isStep := a.(PublishStep); {
		case !isStep:
			r.feed(PlanFailed{Job: "j", Failure: *f, NeverAnswered: true})
		case f == nil:
			r.feed(PublishDone{Job: "j", Step: s.Step, Late: s.Late})
		default:
			r.feed(PublishFailed{Job: "j", Step: s.Step, Failure: *f, Late: s.Late})
		}
	}
}

// pass lets some time pass, in which each second everything gets one answer.
func (r *storeTrial) pass(d time.Duration, f *model.Failure) {
	for range d / time.Second {
		r.answer(f)
		r.now = r.now.Add(time.Second)
		r.command("beat a")
		r.feed(Tick{})
	}
}

// want requires a state, and a text in the detail or the failure.
func (r *storeTrial) want(state model.JobState, text string) {
	r.Helper()
	st := r.statusOf("j")
	got := st.Detail
	if st.Failure != nil {
		got += " | " + string(st.Failure.Reason) + ": " + st.Failure.Message
	}
	if st.State != state || !strings.Contains(got, text) || (text == "" && got != "") {
		r.Fatalf("the job is %s (%s), want %s (%s)", st.State, got, state, text)
	}
}

func TestAPlanWaitsForTheEndOfAnOutage(t *testing.T) {
	for _, memory := range []int64{0, PlanBytes} {
		r := newStoreTrial(t, Config{NoExecutorGrace: 5 * time.Minute, PlanMemory: memory})
		r.pass(5*time.Minute, &noAnswer)
		r.want(model.JobPlanning, "the plan has got no answer since 03:00:00, and is tried again")
		r.pass(20*time.Second, &noAnswer)
		r.want(model.JobFailed, "(--executor-timeout): no answer")
		r.checkReplay()
	}
}

func TestOtherFailuresOfAPlanEndItAtOnce(t *testing.T) {
	r := newStoreTrial(t, Config{})
	r.answer(&model.Failure{Reason: model.ReasonUser, Message: "no such bucket", Unreached: model.UnreachedRefused})
	r.answer(nil)
	r.want(model.JobFailed, "user: no such bucket")

	r = newStoreTrial(t, Config{OneProcess: true})
	r.answer(&noAnswer)
	r.answer(nil)
	r.want(model.JobFailed, "io: no answer")
}

func TestAJobIsCancelledBetweenTwoPlans(t *testing.T) {
	r := newStoreTrial(t, Config{PlanMemory: PlanBytes})
	r.answer(&noAnswer)
	r.feed(Cancel{Job: "j"})
	r.pass(time.Minute, nil)
	r.want(model.JobCancelled, "cancelled")
}

func TestEveryStepWaitsForTheEndOfAnOutage(t *testing.T) {
	// A check and a catalog give an outage their own reasons.
	for _, reason := range []model.Reason{model.ReasonIO, model.ReasonVerification, model.ReasonUnknownOutcome} {
		for _, step := range []commit.Step{commit.Record, commit.Rename, commit.Check, commit.Commit, commit.Finish,
			commit.Cleanup} {
			r := publishingAt(t, Config{NoExecutorGrace: 10 * time.Minute}, step)
			r.pass(10*time.Minute, &model.Failure{Reason: reason, Unreached: model.UnreachedOutage, Message: "no answer"})
			r.want(model.JobPublishing, "the step "+string(step)+" has got no answer")
			for len(r.asked) == 0 {
				r.pass(time.Second, nil)
			}
			r.answer(&model.Failure{Reason: model.ReasonIO}) // the outage has used up no tries
			r.pass(time.Minute, nil)
			r.want(model.JobSucceeded, "")
			r.checkReplay()
		}
	}
}

func TestAShortTimeoutLeavesAStepItsTries(t *testing.T) {
	r := publishingAt(t, Config{NoExecutorGrace: time.Second}, commit.Finish)
	r.pass(2*time.Minute, &noAnswer)
	r.want(model.JobPublishing, "unsettled: the step finish")
}

func TestALaterOutageOfAStepIsWaitedForAgain(t *testing.T) {
	r := publishingAt(t, Config{}, commit.Check)
	r.pass(10*time.Second, &noAnswer)
	for len(r.asked) == 0 {
		r.pass(time.Second, &noAnswer)
	}
	r.asked = nil
	r.pass(time.Hour, nil)
	r.feed(PublishFailed{Job: "j", Step: commit.Check, Failure: noAnswer, Worked: true})
	r.pass(50*time.Second, &noAnswer)
	r.pass(time.Minute, nil)
	r.want(model.JobSucceeded, "")
}

func TestAnEndedJobIsSettledWhenItsStoreIsBack(t *testing.T) {
	for step, want := range map[commit.Step]struct {
		state model.JobState
		text  string
	}{
		commit.Rename: {model.JobFailed, "(--executor-timeout), and the output is unchanged: no answer"},
		commit.Finish: {model.JobSucceeded, ""},
	} {
		r := publishingAt(t, Config{KeepJobs: 5 * time.Minute}, step)
		r.pass(time.Hour, &noAnswer)
		r.want(model.JobFailed, "unsettled: the coordinator")
		r.checkReplay()
		r.asked = nil
		r.restart()
		r.command("register a prev=1")
		r.pass(20*time.Second, nil)
		r.want(want.state, want.text)
		r.checkReplay()
	}
}

func TestASubmissionJoinsALateStep(t *testing.T) {
	r := publishingAt(t, Config{}, commit.Finish)
	r.pass(10*time.Minute, &noAnswer)
	for len(r.asked) == 0 {
		r.pass(time.Second, &noAnswer)
	}
	out := r.command("submit again key=k")
	if !strings.Contains(out, "job_reopened") || strings.Contains(out, "publish j") {
		t.Fatalf("want the job reopened without a second step, got:\n%s", out)
	}
	r.pass(5*time.Second, nil)
	r.want(model.JobSucceeded, "")
}

func TestALateCleanupLeavesTheJobAsItIs(t *testing.T) {
	r := publishingAt(t, Config{}, commit.Cleanup)
	r.pass(time.Hour, &noAnswer)
	r.want(model.JobSucceeded, "")
	r.checkReplay()
	entries := len(r.journal)
	r.pass(time.Minute, nil)
	if added := r.journal[entries:]; len(added) != 1 || !strings.Contains(string(added[0]), `"job_cleaned":{"job":"j"}`) {
		t.Errorf("the journal has got %s, want one job_cleaned", added)
	}
	r.checkReplay()
}

func TestALastingFailureEndsTheLateSteps(t *testing.T) {
	r := publishingAt(t, Config{}, commit.Finish)
	r.pass(10*time.Minute, &noAnswer)
	r.pass(time.Minute, &model.Failure{Reason: model.ReasonUser, Message: "denied"})
	r.want(model.JobFailed, "denied: repair that")
	r.pass(time.Minute, nil)
	r.want(model.JobFailed, "denied: repair that")
}

func TestAStoredJournalKeepsItsLateSteps(t *testing.T) {
	for _, step := range []commit.Step{commit.Finish, commit.Cleanup} {
		journal, err := os.ReadFile("testdata/late_" + string(step) + ".jsonl")
		if err != nil {
			t.Fatal(err)
		}
		r := &storeTrial{env: newEnv(t, Config{}), T: t}
		r.journal = bytes.Split(bytes.TrimSpace(journal), []byte("\n"))
		r.core, r.twin, r.now = r.replay(), r.replay(), epoch.Add(time.Hour)
		r.restart()
		r.now = r.now.Add(latePause)
		r.feed(Tick{})
		if len(r.asked) != 1 || r.asked[0].(PublishStep).Step != step || r.asked[0].(PublishStep).Args.Conf.Out != "/out" {
			t.Errorf("got %s, want the step %s in /out", describe(r.asked), step)
		}
	}
}

func TestAStoredJournalRemembersALateCleanup(t *testing.T) {
	journal, err := os.ReadFile("testdata/cleaned.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	e := newEnv(t, Config{})
	e.journal = bytes.Split(bytes.TrimSpace(journal), []byte("\n"))
	if j := e.replay().jobs["j"]; j.State != model.JobSucceeded || len(j.Uncleaned) > 0 {
		t.Errorf("the job is %s, and has %d cleanups left", j.State, len(j.Uncleaned))
	}
}
