// Package core is the coordinator's state machine. Events bring all facts in, actions ask for all effects: Handle(now,
// Event) []Action is deterministic, without clock, I/O, goroutine or random source. Package coordinator is the shell
// around it, which runs the loop, the journal and the sessions. Begin with this file, then read core.go.
package core

import (
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/model/message"
)

// Event is a fact that the shell passes to the core. A fact has one event, however it was discovered.
type Event interface {
	// handle processes the event at the time Core.now.
	handle(c *Core)
}

// Submit asks for a new job. The shell generates the random id and UUID, and normalizes and validates the spec. Request
// identifies the submission, "" if the caller gave none: a repeated call has the same Request. The core answers with
// the id of an earlier job if this is the same job (see again.go). The spec can be a schedule (see schedule.go).
type Submit struct {
	Job     model.JobID
	UUID    string
	Request string
	User    string // the user who submits the job; "" if unknown
	Spec    model.JobSpec
	// TraceParent is the span of the caller; see model.JobStatus.
	TraceParent string
	// LacksKey reports that the job is an append with a key, and that its output does not have this key, or may lack
	// one of its partitions. For a job with a key and the mode error it reports that the output is empty.
	LacksKey bool
	// Named reports that the user specified Spec.Name. The name may still equal the default.
	Named bool
}

// Planned answers PlanJob: the shell listed the input, read the footers, claimed the output and called package plan.
type Planned struct {
	Job  model.JobID
	Plan layout.Job

	prepared *preparedPlan // see Prepared
}

// PlanFailed answers PlanJob if the job cannot be planned. The plan is repeated if Failure.Unreached is an outage.
type PlanFailed struct {
	Job     model.JobID
	Failure model.Failure
	// Worked reports that a store has answered this plan, and NeverAnswered that the one which has failed has not
	// answered this process so far.
	Worked, NeverAnswered bool
}

// Received is a message from an executor. Session is the shell's number for the stream on which it arrived; Send
// actions refer to it.
type Received struct {
	Session uint64
	Message message.ToCoordinator
}

// StreamBroken reports that a session ended. The executor has ReconnectGrace to open another one.
type StreamBroken struct {
	Incarnation model.Incarnation
	Session     uint64
	// Panic is set if a panic of the shell has ended the session. The incarnation is then lost, which counts as a death.
	Panic string
}

// Suspected reports that gossip does not reach an executor. The executor gets no new tasks until a heartbeat arrives on
// its stream, and the core asks for one. Gossip alone never makes an executor lost: its stream must also stay without a
// heartbeat.
type Suspected struct{ Executor model.ExecutorID }

// OlderCoordinators reports the addresses of the coordinators that cannot read entries of Version, whenever they have
// changed. No plan begins while there are some; see upgrade.go.
type OlderCoordinators struct{ Addrs []string }

// Cancel ends a job. It has no effect on a job that has ended.
type Cancel struct {
	Job    model.JobID
	Reason string
}

// PublishDone reports that the step of a PublishStep action succeeded.
type PublishDone struct {
	Job    model.JobID
	Step   commit.Step
	Result commit.StepResult
	Late   bool // that of the action
}

// PublishFailed reports that a publish step failed. Steps can be repeated. The core decides whether to repeat the step,
// to undo the publish (before the commit point) or to continue (after it).
type PublishFailed struct {
	Job     model.JobID
	Step    commit.Step
	Failure model.Failure
	Silent  bool // the shell has given up a brief step, which is not repeated
	Worked  bool // a store has answered this try
	Late    bool // that of the action
}

// Tick reports the time. Leases and grace periods expire only here.
type Tick struct{}

// Action is an effect that the core asks the shell for. The shell performs actions in order. An Append must be durable
// before the shell performs any later action.
type Action interface{ action() }

// Append asks the shell to make a journal entry durable. The core has already applied it.
type Append struct{ Entry Entry }

// PlanJob asks the shell to plan a job and to answer with Planned or PlanFailed.
type PlanJob struct {
	Job  model.JobID
	UUID string
	Spec model.JobSpec
	// Submitted stays the same when the job is planned again.
	Submitted time.Time
	// Result is set if the queries of Spec have run already.
	Result *layout.StagedResult
	// Machine is the largest executor. The shell sets it when the plan begins.
	Machine layout.Machine
	// Threads is the number of threads of all executors that take tasks.
	Threads int
	// Staged states that a fused task has found too little scratch space.
	Staged bool
}

// Send asks the shell to send a message on a session. The shell drops a message for a closed session.
type Send struct {
	Session uint64
	Message message.ToExecutor
}

// PublishStep asks the shell to carry out a publish step and to answer with PublishDone or PublishFailed.
type PublishStep struct {
	Job  model.JobID
	Step commit.Step
	Args commit.StepArgs
	// Brief lets the shell give up the step if the store does not answer; see PublishFailed.Silent.
	Brief bool
	// Late is set if the job has ended; see settle.go. The shell releases the claim again, unless the answer reopens the
	// job.
	Late bool
}

// JobChanged notifies the clients that watch the job. The shell reads the new state with Core.Job.
type JobChanged struct{ Job model.JobID }

// Submitted answers Submit: Asked is the id that the shell generated, Job the id that the job has. They differ if the
// submission repeats an earlier job. Submitted follows the Append that makes the job durable.
type Submitted struct{ Asked, Job model.JobID }

// SubmitRefused answers Submit instead of Submitted for a job or a schedule that is not accepted.
type SubmitRefused struct {
	Asked   model.JobID
	Failure *model.Failure
}

// CancelAnswer answers Cancel. Why is the reason if the request was refused.
type CancelAnswer struct {
	Job      model.JobID
	Accepted bool
	Why      string
}

// StopPlan reports that the plan is not needed any more. The shell may interrupt the planning. It answers PlanJob with
// Planned or PlanFailed in any case; the job ends only then.
type StopPlan struct{ Job model.JobID }

func (Append) action()       {}
func (PlanJob) action()      {}
func (Send) action()         {}
func (PublishStep) action()  {}
func (JobChanged) action()   {}
func (Submitted) action()    {}
func (CancelAnswer) action() {}
func (StopPlan) action()     {}

func (SubmitRefused) action() {}
