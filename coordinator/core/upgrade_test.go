package core

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

// pass lets time go by, while some executors send heartbeats on their sessions.
func (e *env) pass(d time.Duration, sessions map[model.ExecutorID]uint64) {
	for end := e.now.Add(d); e.now.Before(end); {
		e.now = e.now.Add(min(DefaultLease/2, end.Sub(e.now)))
		for _, x := range slices.Sorted(maps.Keys(sessions)) {
			e.handle(Received{Session: sessions[x], Message: message.Heartbeat{Incarnation: e.incarnation(x)}})
		}
		e.handle(Tick{})
	}
}

// waits requires that a job tells its clients what it waits for.
func (e *env) waits(id model.JobID, want string) {
	e.t.Helper()
	if s := e.statusOf(id); !strings.HasPrefix(s.Waiting(), want) || s.Detail != "waiting: "+s.Waiting() {
		e.t.Fatalf("the job is %s (%s) and waits for %q, want %q", s.State, s.Detail, s.Waiting(), want)
	}
}

// fails requires that a job is stopped with a message.
func (e *env) fails(id model.JobID, want string) {
	e.t.Helper()
	if s := e.statusOf(id); s.Failure == nil || !strings.Contains(s.Failure.Message, want) || s.Waiting() != "" {
		e.t.Fatalf("the job is %s (%s) with the failure %v, want %q", s.State, s.Detail, s.Failure, want)
	}
}

func (e *env) commands(lines ...string) {
	for _, line := range lines {
		e.command(line)
	}
}

func (e *env) runs(x model.ExecutorID) bool { return len(e.core.sched.Running(e.incarnation(x))) > 0 }

func TestATaskGoesOnlyToAnExecutorThatIsAsNewAsItsPlan(t *testing.T) {
	for version := model.VersionFirst; version <= Version+1; version++ {
		e := newEnv(t, Config{})
		e.commands("submit j", "plan j", "restart", fmt.Sprint("register a version=", version))
		if e.runs("a") != (version >= Version) {
			t.Errorf("an executor of version %d runs a task: %t", version, e.runs("a"))
		}
		if why := e.core.Executors()[0].Why; strings.Contains(why, "a has an older version") != (version < Version) {
			t.Errorf("an executor of version %d has the status %q", version, why)
		}
		e.checkReplay()
	}
}

func TestAJobWaitsAnHourForANewExecutor(t *testing.T) {
	waiting := func() *env {
		e := newEnv(t, Config{})
		e.commands("register a version=17", "register b version=2", "submit j", "plan j")
		e.pass(upgradeTime-time.Second, e.sessions)
		e.waits("j", "the executors a, b have an older version of sluice: replace them, or the job fails at 04:00:00 UTC")
		return e
	}
	e := waiting()
	e.command("register c")
	if s := e.statusOf("j"); !e.runs("c") || e.runs("a") || e.runs("b") || s.Waiting() != "" {
		t.Errorf("want tasks only on the new executor; the job is %s (%s)", s.State, s.Detail)
	}
	e = waiting()
	if at, _ := e.core.NextDeadline(); !at.Equal(epoch.Add(upgradeTime)) {
		t.Errorf("the next deadline is %v, want the end of the hour", at)
	}
	e.pass(time.Second, e.sessions)
	e.fails("j", "has waited for an hour: the executors a, b have an older version of sluice: replace them, and submit")
}

// The last old executor is often gone before the first new one registers.
func TestTheWaitForAnyExecutorBeginsAfterTheLastOldOne(t *testing.T) {
	e := newEnv(t, Config{})
	e.commands("register a version=17", "submit j", "plan j")
	e.pass(10*time.Minute, e.sessions)
	e.commands("leaving a", "broken a")
	e.pass(DefaultNoExecutorGrace-time.Second, nil)
	e.command("register a version=17 prev=1")
	e.waits("j", "the executor a has an older version of sluice: replace it, or the job fails at 04:00:00 UTC")
	e.commands("leaving a", "broken a")
	e.pass(DefaultNoExecutorGrace, nil)
	e.fails("j", "no executor for 1m0s")
}

func TestAQueryWaitsForTheUpgradeOnlyIfThatHelps(t *testing.T) {
	for _, c := range []struct {
		executors []string
		helps     bool
	}{
		{[]string{"register a version=2"}, true},
		{[]string{"register a version=17 duckdb", "register b"}, true},
		{[]string{"register a version=17", "register b"}, false},
	} {
		e := newEnv(t, Config{})
		e.commands(append(c.executors, "submit j", "plan j stages=2!|<0!")...)
		e.pass(DefaultNoExecutorGrace, e.sessions)
		if c.helps {
			e.waits("j", "the executor a has an older version")
		} else {
			e.fails("j", "install DuckDB")
		}
	}
}

func TestAReleasedPlanKeepsItsFeatures(t *testing.T) {
	e := newEnv(t, Config{})
	e.commands("register first version=2", "submit j")
	p := testPlan("j", model.PartitionHash, 2)
	p.Conf.Features = []model.Feature{"joined_types", "avro"}
	e.handle(Planned{Job: "j", Plan: p})
	e.commands("restart", "register first version=2 prev=1")
	e.waits("j", "the executor first has an older version")
	if got := e.core.snapshotVersion(); got != model.VersionAvro {
		t.Errorf("the snapshot has the version %d, want the %d that the plan needs", got, model.VersionAvro)
	}
	e.command("register fourth version=13")
	if e.runs("first") || !e.runs("fourth") {
		t.Error("want tasks only on the executor that knows the features")
	}
	e.checkReplay()
}

func TestNoPlanBeginsNextToAnOlderCoordinator(t *testing.T) {
	for _, memory := range []int64{0, 1 << 30} {
		waiting := func() *env {
			e := newEnv(t, Config{PlanMemory: memory, Older: OlderCoordinators{Addrs: []string{"a:1", "b:1"}}})
			actions := slices.Concat(e.handle(Submit{Job: "j"}), e.restart())
			e.waits("j", "the coordinators a:1, b:1 have an older version of sluice: replace them")
			e.pass(upgradeTime-time.Second, nil)
			actions = append(actions, e.handle(OlderCoordinators{Addrs: []string{"b:1"}})...)
			e.waits("j", "the coordinator b:1 has an older version of sluice: replace it, or the job fails at 04:00:00")
			if len(actionsOf[PlanJob](actions)) > 0 {
				t.Fatal("the job is planned")
			}
			return e
		}
		e := waiting()
		if plans := actionsOf[PlanJob](e.handle(OlderCoordinators{})); len(plans) != 1 {
			t.Errorf("after the upgrade %d plans begin, want one", len(plans))
		}
		e.command("plan j")
		if got := e.newestEntry(); got != Version || e.core.snapshotVersion() != Version {
			t.Errorf("the plan has the version %d, want %d", got, Version)
		}
		e = waiting()
		e.pass(time.Second, nil)
		e.fails("j", "has waited for an hour: the coordinator b:1 has an older version")
		if got := max(e.newestEntry(), e.core.snapshotVersion()); got != model.VersionFirst {
			t.Errorf("the older coordinator has got an entry of version %d", got)
		}
	}
}

func (e *env) newestEntry() (version int) {
	for _, b := range e.journal {
		var entry Entry
		if err := json.Unmarshal(b, &entry); err != nil {
			e.t.Fatal(err)
		}
		version = max(version, entry.Version)
	}
	return version
}

func TestAPlanNeedsItsOwnRulesForTimeZones(t *testing.T) {
	planned := func(zones model.Feature) *env {
		e := newEnv(t, Config{})
		e.handle(Submit{Job: "j", Spec: model.JobSpec{Replans: model.MaxReplans}})
		p := testPlan("j", model.PartitionHash, 2)
		p.Conf.Version, p.Conf.Features = Version, []model.Feature{zones}
		e.handle(Planned{Job: "j", Plan: p})
		return e
	}
	e := planned(model.FeatureTimeZones)
	e.handle(Received{Session: 100, Message: message.Register{Executor: "later", Threads: 1, Slots: 1,
		Version: Version + 1, Features: []model.Feature{"time_zones_2099a"}}})
	e.waits("j", "the executors have other rules for time zones than the coordinator")

	e = planned("time_zones_2001a") // by the coordinator before this one
	e.command("register a")
	if f := e.statusOf("j").Failure; f != nil || e.runs("a") {
		t.Errorf("the executor runs the job, or clients see the failure %v", f)
	}
	if plans := actionsOf[PlanJob](e.handle(PublishDone{Job: "j", Step: commit.Cleanup, AllRead: true})); len(plans) != 1 {
		t.Errorf("got the plans %+v, want a new one", plans)
	}
	e.checkReplay()
}
