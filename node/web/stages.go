package web

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
	"github.com/sluice-engine/sluice/node/history"
	"github.com/sluice-engine/sluice/node/web/advice"
)

// progressText describes how far a job has come.
func progressText(r *history.Record) string {
	return strings.TrimSuffix(units.Share(r.Progress.Fraction)+" done, "+r.Progress.PassText(), ", ")
}

// activity describes what a job that has not ended does, or waits for.
func activity(r *history.Record, now time.Time) string {
	if r.Detail != "" {
		return r.Detail
	}
	if r.Progress.Syncing {
		return model.SyncingText
	}
	for i := range r.Stages {
		if s := &r.Stages[i]; s.Done < s.Tasks {
			text := advice.StageName(s)
			if r.InPass(s) {
				text = advice.KindName(s.Kind)
			}
			if left, ok := s.Left(now); ok {
				text += ", about " + units.Seconds(max(left, time.Second)) + " left in this stage"
			}
			return text
		}
	}
	return string(r.State)
}

// currentStages returns the stages of a running job, without those of passes that have ended.
func currentStages(r *history.Record) []model.StageStatus {
	for i := len(r.Stages) - 1; i >= 0; i-- {
		if s := &r.Stages[i]; r.InPass(s) && s.Kind == model.TaskMap {
			return r.Stages[i:]
		}
	}
	return r.Stages
}

// phase is a line of the time line of a job: its planning, a stage, a pass, or its publish.
type phase struct {
	name     string
	facts    string
	from, to float64 // fractions of the time of the job
	time     string
	stage    bool
}

// timeline returns the phases of a job that has ended.
func timeline(r *history.Record) (phases []phase) {
	all := r.Ended.Sub(r.Submitted)
	add := func(p phase, from, to time.Time) {
		p.time = none // the coordinator was of a version that does not record it
		if !from.IsZero() {
			p.from, p.to = ratio(from.Sub(r.Submitted), all), ratio(to.Sub(r.Submitted), all)
			p.time = units.Duration(to.Sub(from))
		}
		phases = append(phases, p)
	}
	if len(r.Stages) == 0 {
		return nil
	}
	if first := r.Planned(); !first.IsZero() {
		add(phase{name: "Plan"}, r.Submitted, first)
	}
	passes := 0
	for i := range r.Stages {
		s := &r.Stages[i]
		p, from := phase{name: capital(advice.StageName(s)), facts: stageFacts(s), stage: true}, s.Started
		if i > 0 && r.InPass(s) && s.Kind == model.TaskReduce { // one line replaces that of its map stage
			passes++
			maps := &r.Stages[i-1]
			p.name, p.facts = fmt.Sprint("Pass ", passes), stageFacts(maps)+", "+p.facts
			phases, from = phases[:len(phases)-1], maps.Started
		}
		add(p, from, cmp.Or(s.Finished, r.Ended))
	}
	if last := r.Stages[len(r.Stages)-1].Finished; !last.IsZero() && r.State == model.JobSucceeded {
		add(phase{name: "Publish"}, last, r.Ended)
	}
	return phases
}

// stageFacts describes the tasks of a stage.
func stageFacts(s *model.StageStatus) string {
	facts := []string{units.Counted(s.Tasks, string(s.Kind)+" task")}
	if s.Done < s.Tasks {
		facts[0] = units.Count(s.Done) + " of " + facts[0] + " done"
	}
	if s.Running > 0 {
		facts = append(facts, units.Count(s.Running)+" running")
	}
	if s.Failed > 0 {
		facts = append(facts, units.Counted(s.Failed, "failed attempt"))
	}
	if s.Lost > 0 {
		facts = append(facts, units.Counted(s.Lost, "lost output"))
	}
	return strings.Join(facts, ", ")
}

// stageRows describes the rows that a running stage has processed.
func stageRows(s *model.StageStatus) string {
	if s.RowsGoal > 0 && s.Done < s.Tasks {
		return units.Count(s.Rows) + " of " + units.Counted(s.RowsGoal, "row")
	}
	return units.Counted(s.Rows, "row")
}

// stageTime returns the time that a stage of a running job took, or still needs.
func stageTime(s *model.StageStatus, now time.Time) string {
	if s.Done >= s.Tasks && !s.Finished.IsZero() {
		return "done in " + units.Duration(s.Finished.Sub(s.Started))
	}
	if left, ok := s.Left(now); ok {
		return units.Share(s.Fraction()) + ", about " + units.Seconds(max(left, time.Second)) + " left"
	}
	return units.Share(s.Fraction())
}

// stageOf returns the name of the stage with a number.
func stageOf(r *history.Record, n int) string {
	for i := range r.Stages {
		if r.Stages[i].Stage == n {
			return capital(advice.StageName(&r.Stages[i]))
		}
	}
	return fmt.Sprint("Stage ", n)
}
