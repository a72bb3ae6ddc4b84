// Package scheduler decides which attempt of which task runs on which executor. It is one state machine: facts arrive
// as events, and proposals leave as actions. Begin with this file, then read state.go (the state), decide.go
// (placement) and outputs.go (where map outputs are).
//
// Events are facts and change the state. Actions are proposals and change nothing: an accepted proposal returns as an
// event. So the same code serves a live coordinator, which writes a proposal to its journal before it acts on it, and a
// replay of the journal, which applies the facts and ignores the proposals. The package has no clock, I/O, goroutine or
// random source.
//
// Facts are durable or volatile. A replay restores what durable facts changed. Volatile facts (resources, which
// executors may get attempts, copies in progress) are reported again after a restart.
package scheduler

import (
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// Event is a fact.
type Event interface {
	// apply changes the state. After an error, which means that the fact contradicts the state, the state is unchanged.
	apply(s *Scheduler, now time.Time) error
}

// Shape is a stage of a job before it has tasks. Needs are the numbers of the stages whose outputs its tasks read; they
// are smaller than the stage's own number. A later stage reads the outputs of each map stage. The other stages write
// files: they are the last one, and the one before a stage with Rewrites.
type Shape struct {
	Kind  model.TaskKind `json:"kind"`
	Needs []int          `json:"needs,omitempty"`
	// Program is the kind of program that the tasks run. Attempts of a task with a program can have different results; see
	// replace.go.
	Program Programs `json:"program,omitzero"`
	// Rewrites states that the tasks write stored files again. JobStarted.Demand does not apply to them.
	Rewrites bool `json:"rewrites,omitempty"`
}

// Programs are the kinds of programs that a stage needs, or that an executor runs.
type Programs struct {
	SQL      bool `json:"sql,omitempty"`
	Commands bool `json:"commands,omitempty"`
}

// Any reports whether there is a program.
func (p Programs) Any() bool { return p.SQL || p.Commands }

// Covers reports whether an executor with p runs what a stage needs.
func (p Programs) Covers(need Programs) bool {
	return (p.SQL || !need.SQL) && (p.Commands || !need.Commands)
}

// Limits restrict the resources of a job's running attempts, over all executors. Zero is no limit. An attempt that
// exceeds a limit by itself runs alone.
type Limits struct {
	Threads int   `json:"threads,omitempty"`
	Memory  int64 `json:"memory,omitempty"` // bytes
	// Scratch includes the map outputs, and no attempt exceeds it; see quota.go.
	Scratch int64 `json:"scratch,omitempty"`
}

// JobStarted adds a job. Durable. It is also a part of a snapshot.
type JobStarted struct {
	Job    model.JobID `json:"job"`
	Shapes []Shape     `json:"shapes"`
	// Pool is the pool of the job; "" is a pool like any other.
	Pool   string `json:"pool,omitempty"`
	Limits Limits `json:"limits,omitzero"`
	// Replicas is the number of executors that should hold a needed map output; values below 2 mean one.
	Replicas int `json:"replicas,omitempty"`
	// Demand is the least memory of its tasks that use a slot; see narrow.go.
	Demand layout.Demand `json:"demand,omitzero"`
	// Scratch is the estimated size of its map outputs in bytes, without copies; 0 if it is not known.
	Scratch int64 `json:"scratch,omitempty"`
	// Collected estimates the largest element of StageStarted.Collected.
	Collected int64 `json:"collected,omitempty"`
	// Later estimates the map outputs of the passes after the current one, if more executors would save passes.
	Later int64 `json:"later,omitempty"`
}

// StageStarted adds the tasks of a stage. Weights are their sizes in bytes; larger tasks start first. Durable.
type StageStarted struct {
	Stage   model.StageID
	Weights []int64
	// Hosts are the ids of the hosts near the input of each task, best first; nil if all hosts are equally near.
	Hosts [][]string
	// Collected has model.ReduceRange.Collected for each task; nil if no task collects rows.
	Collected []int64
}

// ExecutorUp reports that an incarnation registered, for the first time or again, and may get attempts. Volatile.
type ExecutorUp struct {
	On      model.Incarnation
	Host    string // equal hosts see the same local disk
	Node    string // equal nodes fail together; "" means that only Host is known
	Threads int
	Slots   int   // map tasks at a time, or tasks with a program
	Memory  int64 // bytes for all attempts together; 0 if unknown
	// MaxSlots is that of message.Register; see narrow.go.
	MaxSlots int
	// Programs are the kinds of programs that it runs.
	Programs Programs
}

// ExecutorKnown adds an incarnation that is not lost. Durable.
type ExecutorKnown struct{ On model.Incarnation }

// ExecutorOpen reports whether an incarnation may get new attempts for now. Volatile.
type ExecutorOpen struct {
	On   model.Incarnation
	Open bool
}

// ExecutorScratch reports the scratch space of an incarnation. Volatile.
type ExecutorScratch struct {
	On   model.Incarnation
	Free int64 // bytes that attempts may still write; 0 if unknown
	Low  bool  // too little for any attempt that writes to scratch
	Size int64 // of the disks, or their limit; 0 if unknown
}

// ExecutorLeaving reports that an incarnation will shut down. It gets no attempts until it is lost, and outputs that
// only it holds are copied. Volatile.
type ExecutorLeaving struct{ On model.Incarnation }

// ExecutorLost ends an incarnation, with its running attempts and the outputs that no other executor holds. Durable.
type ExecutorLost struct {
	On model.Incarnation
	// Among is set if the loss is a death (see deaths.go): the number of executors before it, this one included.
	Among int
}

// AttemptStarted reports that an attempt was assigned to an incarnation that is not lost. The attempt's number is the
// next one of its task. Durable.
type AttemptStarted struct {
	Attempt model.AttemptID
	On      model.Incarnation
	Threads int
	Memory  int64 // bytes that it may use; 0: the executor decides
	Quota   int64 // a result of Scheduler.Quota
}

// AttemptFailed reports that a running attempt ended without a result. Durable.
type AttemptFailed struct {
	Attempt model.AttemptID
	Failure model.Failure
	// Unreached is set if the attempt has not reached an input or its output.
	Unreached *Unreached
	// OverQuota states that it has reached its quota.
	OverQuota bool
}

// Committed makes an attempt the result of its task. On is the holder and must not be lost; Bytes is the size of a map
// output. If the output is the result already, it gets another holder. Results that depend on another result of the
// task can be discarded; see replace.go. Durable.
type Committed struct {
	Attempt model.AttemptID
	On      model.Incarnation
	Bytes   int64
}

// OutputHeld reports that another incarnation holds the output that is a task's result. The incarnation must not be
// lost. Durable.
type OutputHeld struct {
	Attempt model.AttemptID
	On      model.Incarnation
}

// OutputDropped reports that one of several holders of a result does not have all of it. At least one other holder must
// exist. Durable.
type OutputDropped struct {
	Attempt model.AttemptID
	On      model.Incarnation
	Bad     bool // it could not be read there: a failure of that executor; otherwise it was removed
}

// OutputsLost reports that committed outputs have no holder any more: their tasks run again. Durable.
type OutputsLost struct {
	Attempts []model.AttemptID
	Bad      bool // they could not be read where they are: a failure of those executors
}

// CopyStarted reports that an incarnation was asked to copy an output. Volatile.
type CopyStarted struct {
	Attempt  model.AttemptID
	From, To model.Incarnation
}

// CopyFailed reports that the copy failed. Volatile.
type CopyFailed struct {
	Attempt model.AttemptID
	To      model.Incarnation
}

// JobParked stops a job's running attempts and starts no more, because its files are being published. Durable.
type JobParked struct{ Job model.JobID }

// FilesLost reports that the files of a parked job are lost: the tasks that write files run again, with the tasks whose
// outputs they need. Durable.
type FilesLost struct{ Job model.JobID }

// JobEnded removes a job and stops its running attempts. Durable.
type JobEnded struct{ Job model.JobID }

// Action is a proposal. Revoke and StageDone are notifications: they report changes that the state already contains.
type Action interface{ action() }

// Launch proposes an attempt; AttemptStarted accepts it.
type Launch struct {
	Attempt model.AttemptID
	On      model.Incarnation
	Threads int
	Memory  int64 // bytes; 0 if the executor's memory is unknown
}

// Revoke reports that a running attempt is not needed any more. Its threads are already free.
type Revoke struct {
	Attempt model.AttemptID
	On      model.Incarnation
}

// Copy proposes that To fetches an output from From; CopyStarted accepts it.
type Copy struct {
	Attempt  model.AttemptID
	From, To model.Incarnation
}

// LoseOutputs proposes that outputs whose holders are lost, and that are still needed, are lost.
type LoseOutputs struct {
	Job      model.JobID
	Attempts []model.AttemptID
}

// StageDone reports that every task of a job's last started stage is committed, and every task that writes files in an
// earlier stage. It is repeated after a replay, and when a lost output was written again.
type StageDone struct{ Stage model.StageID }

// FailJob proposes that a job fails because of a task. It is repeated until JobEnded.
type FailJob struct {
	Job      model.JobID
	Task     model.TaskID
	Failures int               // counted failures of the task
	On       model.Incarnation // of the last one
	Failure  model.Failure     // the last one
}

func (Launch) action()      {}
func (Revoke) action()      {}
func (Copy) action()        {}
func (LoseOutputs) action() {}
func (StageDone) action()   {}
func (FailJob) action()     {}

// The pause before a task whose attempt failed is tried again doubles from minRetryDelay to
// maxRetryDelay. Without it, a failure that does not count (a full disk, say) would be repeated as fast as
// messages travel.
const (
	minRetryDelay = 100 * time.Millisecond
	maxRetryDelay = 10 * time.Second
)
