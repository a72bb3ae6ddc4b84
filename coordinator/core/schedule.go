package core

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// A schedule starts one job after the other, its runs; layout.Schedule decides which and when. Clients see it as a job
// that runs until it is cancelled.
//
// A run is submitted like any job, so it continues after a restart. If its plan has nothing to do, RunSkipped removes
// it, so it is never stored as an ended job. Until its plan is known, lists of jobs do not contain it.
//
//	ScheduleSubmitted ─┬→ JobSubmitted ─┬→ RunSkipped ───┬─┬→ ScheduleEnded
//	                   │                └→ … → JobEnded ─┤ │
//	                   └─────────────────────────────────┘ ScheduleCancelled, at any time before

// Limits of the schedules that a coordinator stores.
const (
	maxSchedules      = 1000
	maxEndedSchedules = 100
)

// schedule is the state of a schedule. All of it is durable, as the exported fields of job are.
type schedule struct {
	ID        model.JobID    `json:"id"`
	UUID      string         `json:"uuid"`
	Request   string         `json:"request,omitempty"`
	User      string         `json:"user,omitempty"`
	Spec      model.JobSpec  `json:"spec"`
	Named     bool           `json:"named,omitempty"` // see Submit
	State     model.JobState `json:"state"`           // running, or a terminal one
	Submitted time.Time      `json:"submitted"`
	Ended     time.Time      `json:"ended,omitzero"`

	Plan      layout.Schedule `json:"plan"`
	Begun     int64           `json:"begun,omitempty"`   // number of runs, skipped ones included
	Current   model.JobID     `json:"current,omitempty"` // the run that has not ended
	Cancelled *model.Failure  `json:"cancelled,omitempty"`
	Last      LastSuccess     `json:"last,omitzero"` // of a schedule with an interval; see named.go
	// TraceParent is passed to its runs. A schedule with an interval has none, because a trace would never end.
	TraceParent string `json:"traceparent,omitempty"`
}

// ScheduleSubmitted is the first entry of a schedule. Its fields are those of JobSubmitted.
type ScheduleSubmitted struct {
	Schedule model.JobID   `json:"schedule"`
	UUID     string        `json:"uuid"`
	Request  string        `json:"request,omitempty"`
	User     string        `json:"user,omitempty"`
	Spec     model.JobSpec `json:"spec"`
	Named    bool          `json:"named,omitempty"`

	TraceParent string `json:"traceparent,omitempty"`
}

// RunSkipped is the last entry of a run that has nothing to do, instead of JobEnded. It removes the job.
type RunSkipped struct {
	Job     model.JobID   `json:"job"`
	Receipt model.Receipt `json:"receipt"`
}

// ScheduleCancelled records that no further run begins.
type ScheduleCancelled struct {
	Schedule model.JobID   `json:"schedule"`
	Failure  model.Failure `json:"failure"`
}

// ScheduleEnded is the last entry of a schedule. Its last run has ended.
type ScheduleEnded struct {
	Schedule model.JobID `json:"schedule"`
}

func (*ScheduleSubmitted) subject() model.JobID { return "" }
func (e *RunSkipped) subject() model.JobID      { return e.Job }
func (*ScheduleCancelled) subject() model.JobID { return "" }
func (*ScheduleEnded) subject() model.JobID     { return "" }

// schedule returns the schedule with an id, nil for none.
func (c *Core) schedule(id model.JobID) *schedule {
	for _, s := range c.schedules {
		if s.ID == id {
			return s
		}
	}
	return nil
}

// activeSchedule returns the schedule of an entry.
func (c *Core) activeSchedule(id model.JobID) (*schedule, error) {
	s := c.schedule(id)
	if s == nil || s.State.Terminal() {
		return nil, fmt.Errorf("no schedule %s, or it has ended", id)
	}
	return s, nil
}

func (c *Core) activeSchedules() int {
	return lists.Count(c.schedules, func(s *schedule) bool { return !s.State.Terminal() })
}

// submitSchedule handles the submission of a schedule.
func (c *Core) submitSchedule(e Submit) {
	earlier, refused := c.repeatedSchedule(e)
	switch {
	case earlier != nil:
		c.emit(Submitted{Asked: e.Job, Job: earlier.ID})
		return
	case refused != nil:
	case specBytes(e.Spec) > partBytes:
		refused = model.Failf(model.ReasonUser, "the job names %d inputs: name directories or globs instead",
			len(e.Spec.Input))
	case c.activeSchedules() >= maxSchedules:
		refused = model.Failf(model.ReasonUser,
			"the cluster has %d schedules, which is the limit: `sluice get schedules` lists them", maxSchedules)
	}
	if refused != nil {
		c.emit(SubmitRefused{Asked: e.Job, Failure: refused})
		return
	}
	if e.Spec.Every != "" {
		e.TraceParent = ""
	}
	c.append(Entry{ScheduleSubmitted: &ScheduleSubmitted{Schedule: e.Job, UUID: e.UUID, Request: e.Request, User: e.User,
		Spec: e.Spec, Named: e.Named, TraceParent: e.TraceParent}})
	c.emit(Submitted{Asked: e.Job, Job: e.Job})
	c.advanceSchedule(c.schedule(e.Job))
}

// repeatedSchedule returns the schedule that a submission repeats, by the rules of jobs (again.go). An input and an
// output have at most one schedule with an interval: a submission with equal options repeats it, as when a deployment
// is applied again, and one with other options is refused.
func (c *Core) repeatedSchedule(e Submit) (*schedule, *model.Failure) {
	for _, s := range c.schedules {
		sameRequest := e.Request != "" && s.Request == e.Request
		if s.ID == e.Job || sameRequest {
			return s, nil
		}
	}
	for _, s := range c.schedules {
		continues := !s.State.Terminal() && s.Cancelled == nil
		same := s.Spec.Out == e.Spec.Out && slices.Equal(s.Spec.LandingZone(), e.Spec.LandingZone())
		switch {
		case continues && same && s.Spec.Every != "" && e.Spec.Every != "":
			if sameOptions(s.Spec, e.Spec) {
				return s, nil
			}
			return nil, model.Failf(model.ReasonConflict,
				"schedule %s reads this input into %s already, with other options: "+
					"end it with `%s`, and submit this one again",
				s.ID, s.Spec.Out, model.Command("sluice cancel "+string(s.ID)))
		case !e.Spec.Repeats(&s.Spec):
		case continues && e.Request != "" && !sameJob(e.Spec, s.Spec):
			return nil, e.keyInUse(s.ID)
		case continues, s.State == model.JobSucceeded && e.Request == "":
			return s, nil
		}
	}
	return nil, nil
}

// sameOptions compares two specs without their keys. A spec from the journal has nil for empty
// lists, so they are compared as JSON.
func sameOptions(a, b model.JobSpec) bool {
	a.Key, b.Key = "", ""
	x, errA := json.Marshal(a)
	y, errB := json.Marshal(b)
	return errA == nil && errB == nil && slices.Equal(x, y)
}

func (e *ScheduleSubmitted) apply(c *Core, _ *job, now time.Time) error {
	if c.schedule(e.Schedule) != nil {
		return fmt.Errorf("schedule %s was submitted twice", e.Schedule)
	}
	c.schedules = append(c.schedules, &schedule{ID: e.Schedule, UUID: e.UUID, Request: e.Request, User: e.User,
		Spec: e.Spec, Named: e.Named, State: model.JobRunning, Submitted: now, TraceParent: e.TraceParent})
	return nil
}

// deadline returns when the next run or the end of the schedule is due, at the earliest now. ok is false during a run,
// and after the end.
func (s *schedule) deadline(now time.Time) (at time.Time, ok bool) {
	if s.State.Terminal() || s.Current != "" {
		return at, false
	}
	at = s.Plan.Due()
	if s.Plan.Over || s.Cancelled != nil || at.Before(now) {
		at = now
	}
	return at, true
}

func (c *Core) advanceSchedules() {
	for _, s := range slices.Clone(c.schedules) { // the end of a schedule can remove an older one
		c.advanceSchedule(s)
	}
}

// advanceSchedule begins the next run of a schedule, or ends the schedule, if that is due.
func (c *Core) advanceSchedule(s *schedule) {
	if at, ok := s.deadline(c.now); !ok || at.After(c.now) {
		return
	}
	if s.Plan.Over || s.Cancelled != nil {
		c.append(Entry{ScheduleEnded: &ScheduleEnded{Schedule: s.ID}})
		return
	}
	// The UUID names the files of the run. After a backup is restored, the number repeats, but the time does not.
	uuid := derivedUUID(s.UUID, strconv.FormatInt(s.Begun, 10)+" "+strconv.FormatInt(c.now.UnixNano(), 10))
	id := model.JobID(c.now.Format("20060102-150405") + "-" + uuid[:8]) // the form of all ids
	for c.jobs[id] != nil || c.schedule(id) != nil {
		id += "0"
	}
	c.append(Entry{JobSubmitted: &JobSubmitted{Job: id, UUID: uuid, User: s.User, Spec: s.Plan.Job(&s.Spec), RunOf: s.ID,
		TraceParent: s.TraceParent}})
	c.askPlan(c.jobs[id])
}

// runBegan applies the submission of a job to its schedule. The argument of is that schedule, "" for none.
func (c *Core) runBegan(j *job, of model.JobID) error {
	if of == "" {
		return nil
	}
	s, err := c.activeSchedule(of)
	if err != nil {
		return err
	}
	if s.Current != "" {
		return fmt.Errorf("schedule %s runs job %s already", of, s.Current)
	}
	j.RunOf = of
	s.Current = j.ID
	s.Begun++
	return nil
}

// runEnded applies the end of a job to its schedule, if it has one.
func (c *Core) runEnded(j *job, r *model.Receipt) {
	s := c.schedule(j.RunOf)
	if s == nil || s.Current != j.ID {
		return
	}
	if r == nil {
		r = &model.Receipt{Job: j.ID, State: j.State, Failure: j.Failure, Submitted: j.Submitted, Ended: j.Ended}
	}
	s.Current = ""
	s.Plan.Ended(&s.Spec, r)
}

// mayBeSkipped reports whether the job is a run whose plan may have nothing to do.
func (j *job) mayBeSkipped() bool { return j.RunOf != "" && j.State == model.JobPlanning }

// skipRun ends a run whose plan has nothing to do.
func (c *Core) skipRun(j *job) {
	c.append(Entry{RunSkipped: &RunSkipped{Job: j.ID, Receipt: *j.makeReceipt(c.now, model.JobSucceeded, nil)}})
}

func (e *RunSkipped) apply(c *Core, j *job, _ time.Time) error {
	if j == nil || !j.mayBeSkipped() {
		return fmt.Errorf("job %s is no run of a schedule, or it has a plan", e.Job)
	}
	c.noteSuccess(j, &e.Receipt)
	c.runEnded(j, &e.Receipt)
	c.active = slices.DeleteFunc(c.active, func(o *job) bool { return o == j })
	c.forget(j)
	return nil
}

// cancelSchedule ends a schedule. Its run is cancelled, too, unless it is past its commit point.
func (c *Core) cancelSchedule(s *schedule, e Cancel) {
	if s.State.Terminal() {
		c.emit(CancelAnswer{Job: s.ID, Why: fmt.Sprintf("the schedule has ended: its state is %s", s.State)})
		return
	}
	if s.Cancelled == nil {
		why := model.Failure{Reason: model.ReasonKilled, Message: "cancelled"}
		if e.Reason != "" {
			why.Message = truncate("cancelled: "+e.Reason, maxFailureText)
		}
		c.append(Entry{ScheduleCancelled: &ScheduleCancelled{Schedule: s.ID, Failure: why}})
	}
	c.emit(CancelAnswer{Job: s.ID, Accepted: true})
	if s.Current != "" {
		Cancel{Job: s.Current, Reason: e.Reason}.handle(c)
	}
	c.advanceSchedule(s)
}

func (e *ScheduleCancelled) apply(c *Core, _ *job, _ time.Time) error {
	s, err := c.activeSchedule(e.Schedule)
	if err == nil {
		s.Cancelled = &e.Failure
	}
	return err
}

func (e *ScheduleEnded) apply(c *Core, _ *job, now time.Time) error {
	s, err := c.activeSchedule(e.Schedule)
	if err != nil {
		return err
	}
	if s.Current != "" {
		return fmt.Errorf("schedule %s still runs job %s", s.ID, s.Current)
	}
	s.Plan.Cancel(now, s.Cancelled)
	s.State, s.Ended = model.JobCancelled, now
	if r := s.Plan.Result; r != nil {
		s.State = r.State
	}
	if len(c.schedules)-c.activeSchedules() > maxEndedSchedules {
		oldest := s
		for _, o := range c.schedules {
			if o.State.Terminal() && (oldest == s || o.Ended.Before(oldest.Ended)) {
				oldest = o
			}
		}
		c.schedules = slices.DeleteFunc(c.schedules, func(o *schedule) bool { return o == oldest })
	}
	return nil
}

// restoreSchedules adds the schedules of a snapshot, after its jobs.
func (c *Core) restoreSchedules(all []*schedule) error {
	for _, s := range all {
		if s == nil || c.schedule(s.ID) != nil {
			return errors.New("a schedule is missing, or the snapshot contains it twice")
		}
		if j := c.jobs[s.Current]; s.Current != "" && (j == nil || j.State.Terminal()) {
			return fmt.Errorf("schedule %s: its job %s is missing", s.ID, s.Current)
		}
		if s.Plan.Compacts && s.Spec.Interval() == 0 && s.Plan.Result == nil {
			return fmt.Errorf("schedule %s: the result of its first run is missing", s.ID)
		}
		c.schedules = append(c.schedules, s)
	}
	return nil
}
