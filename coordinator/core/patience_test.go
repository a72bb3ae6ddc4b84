package core

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

// jobAge is the time for which the jobs of these tests run before their outage.
const jobAge = 40 * time.Minute

// patienceCases have the time for which such a job waits.
var patienceCases = map[string]struct {
	cfg   Config
	waits time.Duration
}{
	"cluster":     {Config{}, 10 * time.Minute},
	"one process": {Config{OneProcess: true}, 10 * time.Minute},
	"set":         {Config{NoExecutorGrace: DefaultNoExecutorGrace}, time.Minute},
}

func seconds(d time.Duration) int { return int(d / time.Second) }

// oldTrial returns a trial whose only task has run for jobAge.
func oldTrial(t *testing.T, cfg Config) *trial {
	r := newTrial(t, cfg, "a")
	r.submit("j", 1)
	r.run(seconds(jobAge), on("a", answer{after: time.Hour}))
	return r
}

func TestTasksWaitForAQuarterOfTheAgeOfTheirJob(t *testing.T) {
	for name, c := range patienceCases {
		t.Run(name, func(t *testing.T) {
			r := oldTrial(t, c.cfg)
			r.run(seconds(c.waits), on("a", silence))
			r.do("jobs")
			r.want("!job_stopping", "is tried for "+c.waits.String()[:2])
			r.run(45, on("a", silence))
			r.want("as failed (io): tasks have failed for ")
		})
	}
}

// Each attempt reads rows for more than a minute, and only then needs the store.
func TestLongAttemptsDoNotShortenTheWait(t *testing.T) {
	r := oldTrial(t, Config{})
	slow := on("a", answer{after: 70 * time.Second, failure: silence.failure})
	run := func(d time.Duration) {
		for range seconds(d) / 10 {
			r.run(10, slow)
			for _, id := range r.running("a", 0) {
				r.handle(Received{Session: r.sessions["a"], Message: message.Heartbeat{Incarnation: r.incarnation("a"),
					Progress: []model.Progress{{Attempt: id, Rows: 1}}}})
			}
		}
	}
	run(10 * time.Minute)
	r.want("!job_stopping")
	run(8 * time.Minute)
	r.want("as failed (io): tasks have failed for 1")
}

func TestAStepWaitsForAQuarterOfTheAgeOfItsJob(t *testing.T) {
	for name, c := range patienceCases {
		t.Run(name, func(t *testing.T) {
			r := publishingAt(t, c.cfg, commit.Rename)
			for range seconds(jobAge) {
				r.now = r.now.Add(time.Second)
				r.command("beat a")
			}
			r.pass(c.waits, &noAnswer)
			r.want(model.JobPublishing, "the step rename has got no answer")
			r.pass(5*time.Minute, &noAnswer)
			r.want(model.JobFailed, "neither finished nor undone: no answer")
			if got := r.statusOf("j").Failure.Message; strings.Count(got, noAnswer.Message) != 1 || len(got) > 120 {
				t.Errorf("got %q, want the cause once, and room for it in three lines", got)
			}
		})
	}
}

func TestACleanupDoesNotHoldUpAnOldJob(t *testing.T) {
	r := publishingAt(t, Config{}, commit.Cleanup)
	for range seconds(jobAge) {
		r.now = r.now.Add(time.Second)
		r.command("beat a")
	}
	r.pass(3*time.Minute, &noAnswer)
	r.want(model.JobSucceeded, "")
}

func TestAnOldJobWithFilesWaitsLongerForExecutors(t *testing.T) {
	r := newTrial(t, Config{}, "a")
	r.submit("j", 2)
	r.run(seconds(jobAge), on("a", answer{after: jobAge - time.Minute}))
	r.executors = nil
	r.run(seconds(10*time.Minute), nil)
	r.want("!job_stopping")
	r.run(30, nil)
	r.want("no executor for 10m")
}
