package core

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

func refusedReads(throttled, reads int64) model.StoreUse {
	return model.StoreUse{Reads: reads, Throttled: throttled, ThrottledBy: "s3://lake"}
}

func TestEachRequestOfAThrottledJobCountsOnce(t *testing.T) {
	e := newEnv(t, Config{})
	shows := func(want string) {
		t.Helper()
		if j, _ := e.core.Job("j1"); !strings.HasSuffix(j.Detail, "s3://lake throttles: "+want+" requests got 503 or 429") {
			t.Errorf("the detail is %q, want %s requests", j.Detail, want)
		}
	}
	e.command("register a")
	e.command("submit j1")
	e.handle(RequestsSent{Job: "j1", Use: refusedReads(10, 20)})
	shows("10 of 20")

	plan := testPlan("j1", model.PartitionValue, 2)
	plan.Store = refusedReads(15, 30)
	e.handle(Planned{Job: "j1", Plan: plan})
	shows("15 of 30")

	id := attemptOf(0, 0, 0)
	e.handle(Received{Session: 1, Message: message.Heartbeat{Incarnation: e.incarnation("a"),
		Progress: []model.Progress{{Attempt: id, Store: refusedReads(5, 10)}}}})
	shows("20 of 40")

	output := mapOutput(id)
	output.Store = refusedReads(10, 20)
	e.handle(Received{Session: 1, Message: message.MapFinished{Incarnation: e.incarnation("a"), Output: output}})
	shows("25 of 50")
	e.checkReplay()
}
