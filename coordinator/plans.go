package coordinator

import (
	"context"
	"maps"
	"runtime"
	"runtime/metrics"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/internal/meter"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
)

const (
	// measureEvery is the interval at which running plans are measured.
	measureEvery = 25 * time.Millisecond
	// measureStep is the unit in which memory is reported, so that few measurements are events.
	measureStep = 4 << 20
	// heldPerRead is an upper bound for the memory that a waiting plan holds for each byte that it has read.
	heldPerRead = 16
	// collectEvery is the least time between two collections of garbage that only serve the measurement.
	collectEvery = 500 * time.Millisecond
	// collectRarely replaces it until a plan begins or ends. A large plan waits for executors for minutes, and each
	// collection of its files takes a core half a second.
	collectRarely = 10 * time.Second
	// abandonAfter is how long a cancelled plan may take to return. A read of a local file cannot be interrupted.
	abandonAfter = 2 * time.Second
)

// planning is a plan in progress.
type planning struct {
	stop  context.CancelFunc
	meter *meter.Meter
}

// plan plans a job in a new goroutine.
func (co *Coordinator) plan(a core.PlanJob) {
	slots, memory := co.core.PlanResources()
	a.Machine = co.core.LargestMachine()
	ctx, inspector := co.withInspector(co.work, a.Job)
	stop := inspector.stop
	ctx, m := meter.With(ctx)
	co.plans[a.Job] = planning{stop: stop, meter: m}
	co.workers.Go(func() {
		defer stop()
		var tally storage.Tally
		ctx, ended := co.watchRequests(storage.WithTally(ctx, &tally), a.Job, inspector.requests)
		p, err := unlessAbandoned(ctx, m, func() (layout.Job, error) {
			if err := co.awaitAdoption(ctx); err != nil {
				return layout.Job{}, err
			}
			return co.c.Work.Plan(ctx, a, slots, memory)
		})
		ended(err)
		inspector.report("plan", &p.Store, &p.Notes)
		var answer core.Event
		if err != nil {
			answer = core.PlanFailed{Job: a.Job, Failure: *co.failureOf(err, model.ReasonInternal), Worked: tally.Answered(),
				NeverAnswered: storage.NeverAnswered(err)}
		} else {
			answer = core.Planned{Job: a.Job, Plan: p}.Prepared(!co.c.Core.OneProcess)
		}
		co.enqueueThen(answer, func(*core.Core) { delete(co.plans, a.Job) })
	})
}

// unlessAbandoned returns the result of plan. If ctx is cancelled and plan does not return, its goroutine is left
// behind as soon as it holds no claim; it cannot take one afterwards.
func unlessAbandoned(ctx context.Context, m *meter.Meter, plan func() (layout.Job, error)) (layout.Job, error) {
	var p layout.Job
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		p, err = plan()
	}()
	select {
	case <-done:
		return p, err
	case <-ctx.Done():
	}
	again := time.NewTicker(abandonAfter)
	defer again.Stop()
	for {
		select {
		case <-done:
			return p, err
		case <-again.C:
			if m.Abandon() {
				return layout.Job{}, ctx.Err()
			}
		}
	}
}

// measurer is the state of the measurement of plans. The goroutine of the event loop owns it.
type measurer struct {
	ticker    *time.Ticker // nil while there is no plan
	last      core.PlansMeasured
	outdated  bool // plans have changed since the last collection of garbage that the measurer has caused
	others    bool // and one has begun or ended
	collected time.Time
}

// collects takes note of a measurement, and reports whether the garbage should be collected for the next one.
func (m *measurer) collects(plans []core.PlanUse, matters bool, now time.Time) bool {
	m.outdated = m.outdated || !slices.Equal(plans, m.last.Plans)
	m.others = m.others || !slices.EqualFunc(plans, m.last.Plans, func(a, b core.PlanUse) bool { return a.Job == b.Job })
	pause := collectRarely
	if m.others {
		pause = collectEvery
	}
	if !matters || !m.outdated || now.Sub(m.collected) < pause {
		return false
	}
	m.outdated, m.others = false, false
	m.collected = now
	return true
}

// nextMeasurement returns a channel that is ready when the plans must be measured; nil if there is nothing to measure.
func (co *Coordinator) nextMeasurement() <-chan time.Time {
	m := &co.measurer
	if len(co.plans) == 0 || co.c.Core.PlanMemory == 0 {
		m.ticker = nil
		return nil
	}
	if m.ticker == nil {
		m.ticker = time.NewTicker(measureEvery)
	}
	return m.ticker.C
}

var activities = map[meter.Activity]core.PlanActivity{
	meter.Computes: core.PlanComputes, meter.Waits: core.PlanWaits, meter.Hangs: core.PlanHangs,
	meter.Idle: core.PlanIdle,
}

// measurePlans returns the state of the plans, or nil if it has not changed.
func (co *Coordinator) measurePlans() core.Event {
	m := &co.measurer
	now := core.PlansMeasured{Heap: liveHeap() / measureStep * measureStep}
	computes := false
	for _, job := range slices.Sorted(maps.Keys(co.plans)) {
		activity, read := co.plans[job].meter.Sample()
		computes = computes || activity == meter.Computes
		now.Plans = append(now.Plans,
			core.PlanUse{Job: job, Activity: activities[activity], Bytes: read * heldPerRead / measureStep * measureStep})
	}
	// Only a collection updates the size of the heap, and plans that wait cause none. Without one, the memory of a
	// finished plan would keep the others in line.
	matters := !computes && now.Heap > co.c.Core.PlanMemory/4
	if m.collects(now.Plans, matters, time.Now()) {
		co.workers.Go(runtime.GC)
	}
	if slices.Equal(now.Plans, m.last.Plans) && now.Heap == m.last.Heap {
		return nil
	}
	m.last = now
	return now
}

// liveHeap returns the bytes that were in use at the last collection of garbage.
func liveHeap() int64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// resign records that the coordinator stops in order, so that the next one counts no death for the plans.
func (co *Coordinator) resign() {
	if len(co.plans) == 0 {
		return
	}
	if err := co.batch(request{event: core.Resign{}}, 0); err != nil {
		co.c.Logger.Debug("the orderly stop cannot be recorded", "error", err)
	}
}
