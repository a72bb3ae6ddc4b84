package core

import (
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestTasksGetTheOptionsOfThePlan(t *testing.T) {
	e := newEnv(t, Config{})
	e.command("register e1")
	e.handle(Submit{Job: "j1", Spec: model.JobSpec{Name: "j1", BloomFilter: []string{"a"}}})
	p := testPlan("j1", model.PartitionHash, 2)
	p.Conf.Spec.BloomFilter = []string{"a", "b"}
	p.Conf.Spec.FileName = "train-" + model.DefaultFileName
	e.handle(Planned{Job: "j1", Plan: p})
	for restarts := range 2 {
		j := e.core.jobs["j1"]
		if got := j.confOf(0).Spec.BloomFilter; !slices.Equal(got, []string{"a", "b"}) || len(j.Spec.BloomFilter) != 1 {
			t.Errorf("after %d restarts tasks get filters for %q, and the job has %q", restarts, got, j.Spec.BloomFilter)
		}
		if got := j.confOf(0).Spec.FileName; got != p.Conf.Spec.FileName {
			t.Errorf("after %d restarts tasks get the pattern %q", restarts, got)
		}
		e.restart()
	}
	e.checkReplay()
}
