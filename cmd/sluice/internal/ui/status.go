package ui

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/asyaml"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
)

// Jobs prints a table of jobs.
func Jobs(w io.Writer, jobs []model.JobStatus, now time.Time) error {
	if len(jobs) == 0 {
		_, err := fmt.Fprintln(w, "no jobs")
		return err
	}
	t := columns("id", "name", "state", "submitted", ">time", ">tasks", ">rows")
	for _, j := range jobs {
		done, all := 0, 0
		for _, g := range j.Stages {
			done, all = done+g.Done, all+g.Tasks
		}
		var remarks []string
		if j.Schedule != nil && j.Spec.Every != "" {
			remarks = append(remarks, "every "+j.Spec.Every)
			j.RowsTotal = j.Schedule.Rows
		} else if isUnderway(j.State, &j.Progress) {
			remarks = append(remarks, progressText(&j.Progress))
		}
		t.AppendRow([]any{j.Job, j.Name, stateInList(&j, remarks...), since(now, j.Submitted), units.Seconds(age(j, now)),
			fmt.Sprintf("%d/%d", done, all), Count(j.RowsTotal)})
	}
	return block(w, t)
}

// stateInList returns the state of a job or a schedule with some remarks, and with what needs a person.
func stateInList(j *model.JobStatus, remarks ...string) string {
	if j.Failure.HasCode(model.CodeUnsettled) {
		remarks = append(remarks, "unsettled")
	}
	if j.HasWaitingFiles() {
		remarks = append(remarks, "files wait")
	}
	if len(remarks) == 0 {
		return string(j.State)
	}
	return fmt.Sprintf("%s (%s)", j.State, strings.Join(remarks, ", "))
}

// age returns the time since the submission of a job, or until its end.
func age(j model.JobStatus, now time.Time) time.Duration {
	if j.State.Terminal() {
		return j.Ended.Sub(j.Submitted)
	}
	return now.Sub(j.Submitted)
}

// Executors prints a table of executors, and below it those that others wait for or that are set aside.
func Executors(w io.Writer, executors []model.ExecutorStatus, now time.Time) error {
	if len(executors) == 0 {
		_, err := fmt.Fprintln(w, "no executors")
		return err
	}
	t := columns("id", "state", "address", ">threads", ">slots", ">memory", ">running", ">map outputs", "heard")
	for _, e := range executors {
		t.AppendRow([]any{e.Executor, e.State, e.Addr, e.Threads, e.Slots, Size(e.Memory), e.Running, e.Outputs,
			since(now, e.LastHeard)})
	}
	p := &printer{w: w, err: block(w, t)}
	for _, e := range executors {
		switch {
		case e.Why == "" || e.State == "lost":
		case e.State == model.ExecutorAlive:
			p.line("%s", e.Why)
		default:
			p.line("executor %s is %s: %s", e.Executor, e.State, e.Why)
		}
	}
	return p.err
}

// Coordinators prints a table of coordinators.
func Coordinators(w io.Writer, coordinators []model.CoordinatorStatus) error {
	t := columns("id", "state", "address", "version")
	for _, c := range coordinators {
		t.AppendRow([]any{c.ID, c.State, c.Addr, c.Version})
	}
	return block(w, t)
}

// Job prints a job: its job file, its stages, and its receipt or failure.
func Job(w io.Writer, j model.JobStatus, now time.Time) error {
	p := &printer{w: w}
	if j.Schedule != nil {
		p.line("schedule %s\n", j.Job)
	} else {
		p.line("job %s\n", j.Job)
	}
	if j.RunOf != "" {
		p.pair("schedule", "%s", j.RunOf)
	}
	p.pair("name", "%s", j.Name)
	state := string(j.State)
	if j.Detail != "" {
		state += " (" + j.Detail + ")"
	}
	p.pair("state", "%s", state)
	if isUnderway(j.State, &j.Progress) {
		p.pair("progress", "%s", progressText(&j.Progress))
	}
	p.pair("submitted", "%s, %s", j.Submitted.Format(time.RFC3339), since(now, j.Submitted))
	p.pair("time", "%s", units.Duration(age(j, now)))
	if j.Failure != nil {
		p.explained("failure", fmt.Sprintf("%s (%s)", strings.ReplaceAll(j.Failure.Message, "\n", "; "), j.Failure.Reason))
	}
	for _, w := range j.AllWarnings() {
		p.note("  ", w)
	}
	p.schedule(j.Schedule, now)
	p.spec(j.Spec)
	p.stages(j.Stages)
	p.profile(&j)
	if p.err == nil && j.Receipt != nil && j.State == model.JobSucceeded {
		p.line("")
		return Receipt(w, *j.Receipt)
	}
	return p.err
}

// spec prints the job as a job file.
func (p *printer) spec(s model.JobSpec) {
	b, err := asyaml.Marshal(model.WithClearAges(s))
	if err != nil {
		p.err = err
		return
	}
	p.line("\n  job file")
	for _, l := range strings.Split(strings.TrimRight(string(b), "\n"), "\n") {
		p.line("    %s", l)
	}
}

func (p *printer) stages(stages []model.StageStatus) {
	if len(stages) == 0 {
		return
	}
	t := columns("stage", "kind", ">done", ">running", ">failed", ">lost", ">rows", ">bytes", ">files")
	for _, g := range stages {
		t.AppendRow([]any{g.Stage, g.Kind, fmt.Sprintf("%d/%d", g.Done, g.Tasks), g.Running, g.Failed, g.Lost, Count(g.Rows),
			Size(g.Bytes), Count(g.Files)})
	}
	p.table(t.Render())
}
