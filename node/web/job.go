package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
	"github.com/sluice-engine/sluice/node/history"
	"github.com/sluice-engine/sluice/node/web/advice"
	"github.com/sluice-engine/sluice/proto/transport"
)

// jobView is the content of the screen of a job.
type jobView struct {
	*history.Record
	summary  history.Summary
	schedule *model.ScheduleStatus // nil for a job
	// findings explain the time of a job that has succeeded. delayed is false if the only one names no delay.
	findings []finding
	delayed  bool
	commands []command
	// jobFilePurpose is "" if the job file would not run the job.
	jobFile, jobFilePurpose string
	// ofSchedule is the address of the schedule that began the job; "" for none.
	ofSchedule string
	notices    []notice
	now        time.Time
}

// finding is a reason for the time of a job.
type finding struct {
	advice.Finding
	gain    string   // "" if it names no delay
	command *command // the job with the options that help, or nil
	query   *command // finds the frequent value, or nil
}

// gainText returns the expected gain of a finding; "" if it has no estimate.
func gainText(f *advice.Finding, r *history.Record) string {
	if f.Gain == 0 {
		return ""
	}
	kind := "about"
	all := r.Ended.Sub(r.Submitted).Seconds()
	if f.AtMost {
		kind = "up to"
	}
	return fmt.Sprintf("%s %s of %s (%s)", kind, units.FloatSeconds(f.Gain), units.FloatSeconds(all),
		units.Share(ratio(f.Gain, all)))
}

// failedTask describes the task whose failure ended a job.
func failedTask(r *history.Record) string {
	t := r.Failed
	text := fmt.Sprintf("%s, task %s", stageOf(r, t.Stage), units.Count(t.Task))
	if t.Executor != "embedded" { // the only executor of a job in one process
		text += ", on " + string(t.Executor)
	}
	return fmt.Sprintf("%s, after %s of attempt %d", text, units.FloatSeconds(t.Seconds), t.Attempts)
}

func (s *server) job(_ http.ResponseWriter, r *http.Request) *screen {
	id := model.JobID(r.PathValue("id"))
	if !history.IsID(id) {
		return problem(http.StatusNotFound, "There is no such job",
			string(id)+" is not the id of a job, such as 20260102-150405-1a2b3c4d. The list of jobs finds a job by its name.")
	}
	v := &jobView{}
	onCluster := s.find(r.Context(), id, v)
	switch {
	case v.Record == nil && len(v.notices) > 0:
		return &screen{status: http.StatusServiceUnavailable, title: string(id), section: "/", refresh: often,
			body: unavailable("Job "+string(id), v.notices)}
	case v.Record == nil && s.History == nil:
		return problem(http.StatusNotFound, "There is no such job", "The cluster has no job "+string(id)+
			". It removes old jobs; a coordinator with --history keeps their records.")
	case v.Record == nil:
		return problem(http.StatusNotFound, "There is no such job", "The history has no job "+string(id)+
			". A job is added when it ends, and removed after --history-keep.")
	}
	v.now, v.summary = s.Now(), v.Summary()
	s.explain(v, onCluster)
	if v.RunOf != "" {
		v.ofSchedule = s.linkOfSchedule(r.Context(), v.RunOf)
	}
	sc := &screen{title: line(v.summary.Name), section: "/", body: jobScreen(v)}
	if v.schedule != nil {
		sc.body = scheduleScreen(v, v.schedule)
	}
	if !v.State.Terminal() {
		sc.refresh = often
	}
	return sc
}

// find sets the record of a job, from the cluster or else from the history, and the notices about sources that failed.
// It reports whether the cluster has the job.
func (s *server) find(ctx context.Context, id model.JobID, v *jobView) (onCluster bool) {
	var unanswered error
	if s.Cluster != nil {
		half, cancel := context.WithTimeout(ctx, sourceTimeout/2) // the rest is for the history
		st, err := s.Cluster.Job(half, id)
		cancel()
		if err == nil {
			r := history.Of(st)
			r.Cluster = true
			v.Record = &r
			v.schedule = st.Schedule
			return true
		}
		if !errors.Is(err, transport.ErrNoJob) {
			unanswered = err
		}
	}
	if s.History != nil {
		var err error
		if v.Record, err = s.History.Get(ctx, id); err == nil {
			return false
		}
		if !errors.Is(err, history.ErrNoJob) {
			v.notices = append(v.notices, notice{"The record of this job cannot be read", []string{err.Error()}})
		}
	}
	if unanswered != nil {
		v.notices = append(v.notices, notice{"The cluster does not answer", []string{clusterError(unanswered)}})
	}
	return false
}

// explain adds the findings, the commands and the job file.
func (s *server) explain(v *jobView, onCluster bool) {
	if v.State == model.JobSucceeded {
		for _, f := range advice.Of(v.Record) {
			found := finding{Finding: f, gain: gainText(&f, v.Record), query: frequentValues(v.Record, f.Query)}
			if f.Better != nil {
				found.command = s.again(v.Record, *f.Better, "The job with this change")
			}
			v.findings = append(v.findings, found)
		}
		v.delayed = len(v.findings) > 0
		if !v.delayed {
			v.findings = []finding{{Finding: advice.Otherwise(v.Record)}}
		}
	}
	ask := func(purpose string, words ...string) {
		v.commands = append(v.commands, s.onCluster(purpose, slices.Concat([]string{"sluice"}, words)...))
	}
	switch id := string(v.Job); {
	case !v.State.Terminal() && v.schedule != nil:
		ask("End the schedule", "cancel", id)
	case !v.State.Terminal():
		ask("Follow its events", "logs", id, "--follow")
		ask("Cancel it; the output does not change", "cancel", id)
	case onCluster && v.schedule == nil:
		ask("Show its events", "logs", id)
	}
	if c := s.again(v.Record, v.Spec, "Run it again"); c != nil && v.State.Terminal() {
		v.commands = append(v.commands, *c)
	}
	if c := typed(v.Record); c != nil {
		v.commands = append(v.commands, *c)
	}
	v.notices = append(v.notices, lossesOf(v)...)
	if v.Shortened {
		v.notices = append(v.notices, notice{"The record of this job is shortened",
			[]string{"Long lists and texts were cut to limit the size of its file. The job file below is not complete."}})
	}
	v.jobFilePurpose = "For sluice run -f or sluice submit -f"
	if !isComplete(v.Record) {
		v.jobFilePurpose = ""
	}
	var err error
	if v.jobFile, err = jobFile(v.Record); err != nil {
		v.notices = append(v.notices, notice{"The job file cannot be shown", []string{err.Error()}})
	}
}

// linkOfSchedule returns the address that shows the schedule of a run. Only a cluster has schedules: without it, the
// list of jobs shows the other runs.
func (s *server) linkOfSchedule(ctx context.Context, id model.JobID) string {
	if s.Cluster != nil {
		if _, err := s.Cluster.Job(ctx, id); err == nil {
			return "/jobs/" + string(id)
		}
	}
	return search{text: string(id)}.link("")
}
