package sim

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
)

// directory is the output of a job on shared storage: the files with their rows, and the records of the publish steps.
// A crash can happen between any two of its operations.
type directory struct {
	old       []string // data files before the job
	files     map[string][]int
	staged    map[string][]int
	expired   map[string]bool
	manifests map[string][]string // staged files of an attempt
	record    *record
	commit    bool // whether the commit object exists
	success   bool
	claim     int  // a publisher whose claim is lower stops before its next step
	closed    bool // whether the staging directory was removed
}

// record is the publish record of the job.
type record struct {
	add    []string // final names, which are also the names in the staging directory
	remove []string
}

func newDirectory(numOld int) *directory {
	d := &directory{files: map[string][]int{}, staged: map[string][]int{}, expired: map[string]bool{},
		manifests: map[string][]string{}}
	for i := range numOld {
		d.old = append(d.old, fmt.Sprint("old-", i))
		d.files[d.old[i]] = nil
	}
	return d
}

// view returns the files that a reader of the output uses: before the commit without the files that the record adds,
// after it without those that the record removes.
func (d *directory) view() []string {
	var seen []string
	for name := range d.files {
		if r := d.record; r != nil {
			hidden := r.add
			if d.commit {
				hidden = r.remove
			}
			if slices.Contains(hidden, name) {
				continue
			}
		}
		seen = append(seen, name)
	}
	slices.Sort(seen)
	return seen
}

// stage stores an output file of an attempt and its manifest.
func (d *directory) stage(manifest string, rows []int) error {
	if d.closed {
		return errors.New("the staging directory was removed")
	}
	name := manifest + ".parquet"
	d.staged[name] = rows
	d.manifests[manifest] = []string{name}
	return nil
}

// operation is a part of a publish step. The coordinator can crash between two operations.
type operation func(*commit.StepResult) error

func one(f func()) []operation {
	return []operation{func(*commit.StepResult) error { f(); return nil }}
}

// errMissing is returned if a file is missing without a fault that explains it.
var errMissing = errors.New("a staged file is missing")

// errExpired is returned if the fault ExpiredFile has removed a staged file.
var errExpired = model.Failf(model.ReasonFilesLost, "a staged file has expired")

// expire removes a staged file that the record contains.
func (d *directory) expire() {
	if d.record == nil {
		return
	}
	for _, name := range d.record.add {
		if _, ok := d.staged[name]; ok {
			delete(d.staged, name)
			d.expired[name] = true
			return
		}
	}
}

// operations returns the operations of a step. Each of them can be repeated.
func (d *directory) operations(step commit.Step, args commit.StepArgs) []operation {
	switch step {
	case commit.Record:
		return []operation{func(r *commit.StepResult) error { return d.writeRecord(args, r) }}
	case commit.Rename:
		return d.renames()
	case commit.Check:
		return []operation{func(r *commit.StepResult) error { return d.checkRows(args, r) }}
	case commit.Commit:
		return one(func() { d.commit = true })
	case commit.Finish:
		var ops []operation
		if d.record != nil {
			for _, name := range d.record.remove {
				ops = append(ops, one(func() { delete(d.files, name) })...)
			}
		}
		ops = append(ops, one(func() { d.success = true })...)
		ops = append(ops, one(func() { d.record = nil })...)
		return append(ops, one(func() { d.commit = false })...)
	case commit.Undo:
		return d.undo()
	case commit.Cleanup:
		ops := one(func() { d.record = nil })
		ops = append(ops, one(func() { d.commit = false })...)
		return append(ops, one(func() { clear(d.staged); clear(d.manifests); d.closed = true })...)
	}
	return []operation{func(*commit.StepResult) error { return fmt.Errorf("unknown step %q", step) }}
}

func (d *directory) writeRecord(args commit.StepArgs, r *commit.StepResult) error {
	rec := &record{}
	for _, m := range args.Manifests {
		files, ok := d.manifests[m.Path]
		if !ok {
			return errMissing
		}
		rec.add = append(rec.add, files...)
	}
	for _, o := range args.Replacement.Files {
		rec.remove = append(rec.remove, o.Path)
	}
	d.record = rec
	r.Record = commit.RecordRef{Path: "record", Bytes: int64(len(rec.add))}
	return nil
}

func (d *directory) renames() []operation {
	var ops []operation
	if d.record == nil {
		return []operation{func(*commit.StepResult) error { return errMissing }}
	}
	if len(d.record.add) == 0 { // a step needs an operation that can fail
		return one(func() {})
	}
	for _, name := range d.record.add {
		ops = append(ops, func(*commit.StepResult) error {
			if rows, ok := d.staged[name]; ok {
				d.files[name] = rows
				delete(d.staged, name)
			} else if _, ok := d.files[name]; !ok && d.expired[name] {
				return errExpired
			} else if !ok {
				return errMissing
			}
			return nil
		})
	}
	return ops
}

func (d *directory) checkRows(args commit.StepArgs, r *commit.StepResult) error {
	if d.record == nil {
		return errMissing
	}
	for _, name := range d.record.add {
		rows, ok := d.files[name]
		if !ok {
			return errMissing
		}
		r.Files++
		r.Rows += int64(len(rows))
	}
	if r.Rows != args.ExpectedRows {
		return model.Failf(model.ReasonVerification, "%d rows, expected %d", r.Rows, args.ExpectedRows)
	}
	return nil
}

func (d *directory) undo() []operation {
	if d.commit {
		return []operation{func(r *commit.StepResult) error { r.Committed = true; return nil }}
	}
	var ops []operation
	if d.record != nil {
		for _, name := range d.record.add {
			ops = append(ops, one(func() {
				delete(d.files, name)
				// A deposed coordinator that does not know that the publication was undone may repeat it.
				if len(d.expired) > 0 {
					d.expired[name] = true
				}
			})...)
		}
	}
	return append(ops, one(func() {})...)
}

// publishStep carries out a publish step of a coordinator process, one operation after another.
func (w *World) publishStep(c *coordinator, a core.PublishStep) {
	j := w.jobOf(a.Job)
	w.tracef("publish %s: %s", a.Job, a.Step)
	w.after(w.rng.span(time.Millisecond, 50*time.Millisecond), func() {
		// The operations are determined when the step begins, from the files that exist then.
		if c.claims[j] != j.dir.claim || !c.alive {
			return
		}
		s := &publishing{w: w, c: c, j: j, a: a, ops: j.dir.operations(a.Step, a.Args), breaksAt: -1}
		if w.hit(PublishError, w.profile.publish) {
			s.breaksAt = w.rng.intn(len(s.ops))
			j.publishErrors++
		}
		if a.Step == commit.Rename && w.hit(ExpiredFile, 150) {
			j.dir.expire()
		}
		s.next()
	})
}

// publishing is a publish step in progress.
type publishing struct {
	w        *World
	c        *coordinator
	j        *simJob
	a        core.PublishStep
	ops      []operation
	done     int
	breaksAt int // index of the operation that fails; -1 for none
	result   commit.StepResult
}

// next carries out one operation. After the last one it reports the result to the coordinator.
func (s *publishing) next() {
	w := s.w
	if !s.c.alive {
		return // the next coordinator repeats the whole step
	}
	var err error
	op := s.ops[s.done]
	delay := 5 * time.Millisecond
	// Outside of an outage, the proxy has its route again when the request is repeated.
	if misled, answer := w.misled(100, s.a.Step == commit.Finish || s.a.Step == commit.Undo); misled {
		err = answer
	} else if w.meetsOutage(s.j) {
		if s.done > 0 && w.rng.chance(500) {
			_ = op(&s.result) // the outage has begun between the request and its answer
		}
		err, delay = noAnswer(), 12*time.Second
	} else if s.done == s.breaksAt {
		if w.rng.chance(500) {
			err = op(&s.result) // the operation succeeds, but its answer is lost
		}
		if err == nil {
			err = errors.New("storage does not answer")
		}
	} else {
		err = op(&s.result)
	}
	w.check.view(s.j)
	s.done++
	if err == nil && s.done < len(s.ops) {
		w.after(w.rng.span(time.Millisecond, 50*time.Millisecond), s.next)
		return
	}
	// For a coordinator that does not lead, the file may be missing because the leader has renamed it.
	if errors.Is(err, errMissing) && w.cluster.leader == s.c {
		w.fail("publish step %s of %s: %v", s.a.Step, s.a.Job, err)
	}
	answer := core.Event(core.PublishDone{Job: s.a.Job, Step: s.a.Step, Result: s.result, Late: s.a.Late})
	if err != nil {
		answer = core.PublishFailed{Job: s.a.Job, Step: s.a.Step, Failure: *model.AsFailure(err, model.ReasonIO),
			Worked: s.done > 1, Late: s.a.Late}
	}
	w.after(w.rng.span(0, delay), func() { s.c.receive(answer) })
}
