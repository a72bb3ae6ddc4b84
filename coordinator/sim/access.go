package sim

import (
	"fmt"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// Faults of the way to inputs and outputs. check_access.go has their properties.

// access describes what an executor does not reach.
type access struct {
	input, output bool
	kind          model.Unreached
	// files states that it opens all input files, but is then refused the bytes of some.
	files bool
}

// maxOutage is the longest outage of the fault StoreAway. It is shorter than the grace period, so no job may fail.
const maxOutage = 25 * time.Second

// loseAccess returns a lasting fault of one executor. The fault waits for a second executor, because the answer of a
// single one decides.
func (w *World) loseAccess(draw func() access) func() bool {
	set := w.lasting(func(x *executor) { x.lacks = draw() })
	return func() bool { return len(w.check.joined) >= leastIsolated && set() }
}

// drawAccess returns a function that draws which of the input and the output an executor does not reach.
func (w *World) drawAccess(kind model.Unreached) func() access {
	return func() access {
		n := w.rng.intn(3)
		return access{input: n != 0, output: n != 1, kind: kind}
	}
}

// storeAway begins an outage. An isolated run has only one, so that each failure belongs to it.
func (w *World) storeAway() bool {
	if w.storeBack > 0 && (w.profile.isolated || w.now < w.storeBack+time.Minute) {
		return false
	}
	w.storeBack = w.now + w.rng.span(5*time.Second, maxOutage)
	return true
}

// forever is longer than any run.
const forever = 1000 * time.Hour

// storeGone begins an outage that does not end.
func (w *World) storeGone() bool {
	w.storeBack = forever
	return true
}

// removeFile can make one input file of a job unreadable for all executors.
func (w *World) removeFile(j *simJob) {
	if len(j.stages) == 0 && !j.fused && w.hit(FileGone, 300) {
		j.goneSplit = w.rng.intn(len(j.splits))
		j.bad = j.bad || !j.skips()
	}
}

// skips reports whether the job skips files that cannot be read. Every second job without programs does.
func (j *simJob) skips() bool { return j.number%2 == 0 && len(j.stages) == 0 && !j.fused && !j.changes }

// unreached returns the failure of an attempt that does not reach its input or its output, or nil.
func (a *attempt) unreached() *model.Failure {
	x := a.x
	reads, writes := !a.reads, a.a.Spec.Kind != model.TaskMap
	var kind model.Unreached
	switch {
	case (reads && x.lacks.input) || (writes && x.lacks.output):
		kind = x.lacks.kind
	case (reads || writes) && x.w.now < x.w.storeBack:
		return x.w.readInOutage()
	case a.deniedFile() && !a.skipsFile():
		kind = model.UnreachedRefused
	default:
		return nil
	}
	if kind == model.UnreachedOutage {
		return noAnswer()
	}
	f := model.Failf(model.ReasonInput, "no such file or directory")
	f.Unreached = kind
	return f
}

// deniedFile reports whether the attempt is refused the bytes of its input file.
func (a *attempt) deniedFile() bool {
	index := a.a.Attempt.Task.Index
	return !a.reads && (index == a.job.goneSplit || (a.x.lacks.files && index%2 == 0))
}

// skipsFile reports whether the attempt finishes without its input file. A file that only one executor is refused is
// skipped only in isolated runs. In others that executor can be the last one for a time, and the model of readers does
// not cover attempts of one task with different rows.
func (a *attempt) skipsFile() bool {
	return a.deniedFile() && a.job.skips() && (a.a.Attempt.Task.Index == a.job.goneSplit || a.x.w.profile.isolated)
}

// skipped returns the files that the attempt reports as skipped.
func (a *attempt) skipped() []model.BadFile {
	if !a.skipsFile() {
		return nil
	}
	c := a.a.Spec.Split.Chunks[0]
	return []model.BadFile{{Path: c.Path, Rows: c.Rows, Error: fmt.Sprint(c.Path, ": permission denied"),
		Unreached: true}}
}

// breakLink breaks the network between two executors, in both directions.
func (w *World) breakLink() bool {
	return len(w.executors) > 1 && w.lasting(func(x *executor) {
		other := w.executors[(int(x.node)+w.rng.between(1, len(w.executors)-1))%len(w.executors)]
		w.brokenLinks = append(w.brokenLinks, [2]*executor{x, other}, [2]*executor{other, x})
	})()
}
