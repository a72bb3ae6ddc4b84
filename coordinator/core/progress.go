package core

import (
	"math"

	"github.com/sluice-engine/sluice/model"
)

// The terminal, the page and the metrics all show the progress that this file computes. No decision depends on it.

const (
	// tasksShare is the part of a job that its tasks are. The rest is left for the publication, so that a job which is
	// not committed never looks complete.
	tasksShare = 0.99
	// countShare is the part of a shuffle that a pass is which only reads keys to draw the sample.
	countShare = 0.02
)

// progressOf returns how far the chain of a job has come. stages are those of the status of its working job.
func progressOf(first *job, stages []model.StageStatus) model.JobProgress {
	j := first.workingJob()
	var p model.JobProgress
	switch {
	case j.State == model.JobSucceeded:
		return model.JobProgress{Fraction: 1}
	case j.State.Terminal():
		return p
	case j.State == model.JobPublishing:
		p.Fraction = 1
	case len(stages) > 0 && len(j.Stages) > 0: // a reopened job has only the status of its stages
		p = j.progressOfTasks(stages)
	}
	// The queries of a staged result are one half of the work, and the job that writes it is the other.
	if j.Staging != nil {
		p.Fraction, p.Syncing = p.Fraction/2, false
	}
	if j.Result != nil {
		p.Fraction = (1 + p.Fraction) / 2
	}
	first.furthest = max(first.furthest, tasksShare*p.Fraction)
	p.Fraction = first.furthest
	return p
}

// progressOfTasks returns the progress of a planned job, without its publication.
func (j *job) progressOfTasks(stages []model.StageStatus) (p model.JobProgress) {
	done := make([]float64, len(j.shapes))
	for i := range stages {
		done[stages[i].Stage] = j.fractionOf(&stages[i])
	}
	last := &stages[len(stages)-1]
	p.Syncing = j.live() && last.Stage == len(j.shapes)-1 && !j.hasLaterPass() && !j.runsProgram(last.Stage) &&
		done[last.Stage] == 1 && last.Done < last.Tasks

	var rewritten, rewriteShare float64
	if n := len(done) - 1; j.rewrites(n) {
		rewritten, done = done[n], done[:n]
		rewriteShare = float64(j.Change.InputRows) / float64(max(j.InRows, 1))
	}
	if j.inPasses() && len(done) > 0 {
		p.Fraction = j.Passes.fraction(done)
		if j.live() && !j.rewrites(last.Stage) {
			p.Pass, p.Passes = j.Passes.current().Number+1, j.expectedPasses()
		}
	} else {
		for _, f := range done {
			p.Fraction += f / float64(len(done))
		}
	}
	p.Fraction = (1-rewriteShare)*p.Fraction + rewriteShare*rewritten
	return p
}

// fractionOf returns the finished part of a stage. The rows of text files are only an estimate, but their bytes are
// known.
func (j *job) fractionOf(s *model.StageStatus) float64 {
	readsAllText := len(j.Planned) == 0 && j.Change == nil && s.Kind != model.TaskReduce && j.Conf.RecordInput()
	switch {
	case s.Done >= s.Tasks:
		return 1
	case readsAllText && s.Bytes > 0 && s.Bytes <= j.InBytes:
		return float64(s.Bytes) / float64(j.InBytes)
	}
	return s.Fraction()
}

// fraction returns the finished part of a shuffle, given that of each of its stages. A pass divides what the earlier
// ones have left by the sizes that were expected when it started, so a new estimate never changes the finished part.
func (p *passes) fraction(done []float64) float64 {
	left := 1.0
	for k := range p.List {
		one := &p.List[k]
		share := float64(one.Size.Outputs) / float64(max(one.Size.Outputs+one.Size.Later, 1))
		switch {
		case one.Overflowed != nil:
		case one.IsEmpty():
			left *= 1 - countShare*done[2*k]
		default:
			left *= 1 - share*(done[2*k]+done[2*k+1])/2
		}
	}
	return 1 - left
}

// expectedPasses estimates the number of passes in the receipt. It expects the later ones to have the mean size of
// those so far.
func (j *job) expectedPasses() int {
	now := j.Passes.current()
	if !j.hasLaterPass() {
		return now.Number + 1
	}
	var passes, bytes float64
	for i := range j.Passes.List {
		if p := &j.Passes.List[i]; p.Overflowed == nil && !p.IsEmpty() {
			passes++
			bytes += float64(p.Size.Outputs)
		}
	}
	later := float64(now.Room.Passes(now.Size.Later, j.Passes.Collected))
	if bytes > 0 {
		later = math.Round(passes * float64(now.Size.Later) / bytes)
	}
	return max(int(passes+later), now.Number+2)
}
