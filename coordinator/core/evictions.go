package core

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// A kubelet evicts a pod with SIGTERM, and kills it a moment later. The executor is not told why. So a departure counts
// as an eviction if the executor had no time to hand over its work, or if its disk was nearly full.
//
// A job that fills the disks until they are taken away would repeat its tasks for ever. It fails after maxSetbacks
// such losses between which it has come no further. Losses within setbackTime count once, as machines go in waves.
const (
	maxSetbacks = 4
	setbackTime = time.Minute
)

const evictionAdvice = "on Kubernetes, `kubectl get events --field-selector reason=Evicted` shows the cause; if " +
	"it is the disk, raise --temp-reserve above the kubelet's threshold, or give the executors larger disks"

// Eviction describes the departure of an executor that was probably evicted.
type Eviction struct {
	Disk string `json:"disk"` // names the executor and its disk
	// Setback states that the disk was nearly full, and that work was lost with it.
	Setback bool `json:"setback,omitempty"`
}

// evictions are those that happened while a job was running.
type evictions struct {
	Count int    `json:"count"`
	Last  string `json:"last"` // Eviction.Disk

	MostDone    int       `json:"most_done,omitempty"` // the most tasks that were done at a setback
	Setbacks    int       `json:"setbacks,omitempty"`  // since MostDone has grown
	LastSetback time.Time `json:"last_setback,omitzero"`
}

// evictionOf returns nil if the loss of an executor is no eviction, or if its version does not report its disk.
func (c *Core) evictionOf(x *executor) *Eviction {
	orderly := x.released && !x.disk.Crowded
	if !x.leaving || orderly || x.disk.Text == "" {
		return nil
	}
	// It is also released if no disk has space for its outputs, or if it has none and gave its attempts back.
	receives := func(o *executor) bool { return o.alive && !o.leaving && !o.scratch.Low }
	saved := x.released && c.sched.Load(x.incarnation()).Outputs > 0 && slices.ContainsFunc(c.executorList, receives)
	return &Eviction{Disk: x.diskText(), Setback: x.disk.Crowded && !saved}
}

// noteEviction counts an eviction for the running jobs. A setback is blamed on the one with the largest map outputs.
func (c *Core) noteEviction(e *Eviction, now time.Time) {
	var largest *job
	for _, j := range c.active {
		if !j.live() {
			continue
		}
		j.Evictions.Count++
		j.Evictions.Last = e.Disk
		c.markChanged(j)
		if largest == nil || j.scratchBytes() > largest.scratchBytes() {
			largest = j
		}
	}
	if !e.Setback || largest == nil || now.Sub(largest.Evictions.LastSetback) < setbackTime {
		return
	}
	v, done := &largest.Evictions, 0
	for n := range largest.Stages {
		done += c.sched.Counts(largest.stageID(n)).Done
	}
	if done > v.MostDone {
		v.MostDone, v.Setbacks = done, 0
	}
	v.Setbacks++
	v.LastSetback = now
}

// watchEvictions fails a job that has had too many setbacks.
func (c *Core) watchEvictions() {
	stuck := func(j *job) bool { return j.live() && j.Evictions.Setbacks >= maxSetbacks }
	if i := slices.IndexFunc(c.active, stuck); i >= 0 {
		j := c.active[i]
		c.stop(j, model.JobFailed, model.Failf(model.ReasonDiskFull,
			"the job makes no progress, because it loses its executors whenever their disks fill up: %s", j.Evictions))
	}
}

// evictedFailure returns the failure of a job without executors if some were evicted; else nil.
func (j *job) evictedFailure(waited time.Duration) *model.Failure {
	if j.Evictions.Count == 0 {
		return nil
	}
	return model.Failf(model.ReasonNoExecutors, "no executor for %v: %s", waited, j.Evictions)
}

func (v evictions) String() string {
	if v.Count == 1 {
		return fmt.Sprintf("executor %s was evicted or stopped during the job; %s", v.Last, evictionAdvice)
	}
	return fmt.Sprintf("%d executors were evicted or stopped during the job, the last one was %s; %s", v.Count, v.Last,
		evictionAdvice)
}
