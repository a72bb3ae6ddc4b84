package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
	"github.com/sluice-engine/sluice/scheduler"
)

// Executors report the attempts whose reads or writes do not return, and the scheduler starts others. The core fails a
// job if that does not help. All of this is volatile: each heartbeat repeats the reports.

// hungTask is a task whose running attempts all hang.
type hungTask struct {
	scheduler.HungTask
	// failsAt is when its job fails; zero while another executor can get an attempt, and while only one was tried:
	// without a comparison a hang cannot be told from a slow file, whose job would still finish.
	failsAt  time.Time
	patience time.Duration // the time that ends at failsAt
}

func (h *hungTask) task() model.TaskID { return h.Attempts[0].Attempt.Task }

// noteHangs stores the hangs of a heartbeat.
func (c *Core) noteHangs(x *executor, hangs []message.Hang) {
	if slices.Equal(x.hangs, hangs) {
		return
	}
	x.hangs = hangs
	c.applyVolatile(scheduler.ExecutorHangs{On: x.incarnation(),
		Attempts: lists.Of(hangs, func(h message.Hang) model.AttemptID { return h.Attempt })})
}

// watchHangs fails the jobs with a task that has hung on all executors for as long as their patience.
func (c *Core) watchHangs() {
	before := c.hung
	c.hung = nil
	for _, t := range c.sched.HungTasks() {
		h := hungTask{HungTask: t}
		var was hungTask
		if i := slices.IndexFunc(before, func(o hungTask) bool { return o.task() == h.task() }); i >= 0 {
			was = before[i]
			before = slices.Delete(before, i, i+1)
		}
		j := c.jobs[h.task().Job]
		if h.Compared && !h.Untried {
			h.failsAt, h.patience = was.failsAt, was.patience
			if h.failsAt.IsZero() {
				h.patience = c.patience(j, c.now)
				h.failsAt = c.now.Add(h.patience)
			}
		}
		if len(was.Attempts) != len(h.Attempts) || !was.failsAt.Equal(h.failsAt) {
			c.markChanged(j)
		}
		if h.failsAt.IsZero() || c.now.Before(h.failsAt) {
			c.hung = append(c.hung, h)
		} else if j.live() {
			c.failHung(j, h)
		}
	}
	for _, h := range before {
		if j := c.jobs[h.task().Job]; j != nil {
			c.markChanged(j)
		}
	}
}

func (c *Core) failHung(j *job, h hungTask) {
	failed := taskStatus(h.Attempts[len(h.Attempts)-1], c.now)
	c.stopForTask(&failed, j, model.JobFailed, model.Failf(model.ReasonIO,
		"%s, and no other executor has appeared for %v: check the mount or the store of this file, and submit again",
		c.hangText(h), h.patience))
}

// hangDeadline returns when watchHangs fails the next job.
func (c *Core) hangDeadline() (at time.Time, ok bool) {
	for _, h := range c.hung {
		if !h.failsAt.IsZero() && (!ok || h.failsAt.Before(at)) {
			at, ok = h.failsAt, true
		}
	}
	return at, ok
}

// hangText names the calls for which the attempts of a task wait, and their executors.
func (c *Core) hangText(h hungTask) string {
	var calls []string
	executors := map[string][]string{} // by call
	for _, a := range h.Attempts[:min(len(h.Attempts), maxNamedHolders)] {
		call := "a call"
		if x := c.executors[a.Executor]; x != nil {
			if i := slices.IndexFunc(x.hangs, func(o message.Hang) bool { return o.Attempt == a.Attempt }); i >= 0 {
				call = truncate(x.hangs[i].Call, maxLossText)
			}
		}
		if executors[call] == nil {
			calls = append(calls, call)
		}
		executors[call] = append(executors[call], string(a.Executor))
	}
	text := strings.Join(lists.Of(calls, func(call string) string {
		return fmt.Sprintf("%s does not return on executor %s", call, model.NameSome(executors[call]))
	}), "; ")
	if more := len(h.Attempts) - maxNamedHolders; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Sprintf("task %s hangs: %s", h.task(), text)
}

// hangDetail describes the first task of a job whose attempts all hang; "" if there is none.
func (c *Core) hangDetail(j *job) string {
	i := slices.IndexFunc(c.hung, func(h hungTask) bool { return h.task().Job == j.ID })
	switch {
	case i < 0:
		return ""
	case c.hung[i].failsAt.IsZero():
		return c.hangText(c.hung[i])
	}
	return fmt.Sprintf("%s; waiting for another executor until %s", c.hangText(c.hung[i]),
		c.hung[i].failsAt.UTC().Format(time.TimeOnly))
}

// whyHung describes the first call of an executor that does not return; "" if there is none.
func (x *executor) whyHung() string {
	if len(x.hangs) == 0 {
		return ""
	}
	return fmt.Sprintf("%s does not return on executor %s", truncate(x.hangs[0].Call, maxLossText), x.id)
}
