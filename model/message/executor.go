package message

import (
	"reflect"

	"github.com/sluice-engine/sluice/model"
)

// ToCoordinator is a message from an executor to the coordinator.
type ToCoordinator interface{ toCoordinator() }

// Register is the first message of a session. Previous is the number of the incarnation that the executor had, 0 if
// none. The coordinator resumes that incarnation if it is still alive: after a short interruption of the stream, or
// after a restart of a coordinator whose journal contains it. Otherwise the executor gets a new incarnation, and the
// attempts in Running are revoked. The map outputs in Held are accepted in both cases.
type Register struct {
	Executor model.ExecutorID
	Previous uint64
	Addr     string // of the block server, host:port
	HostID   string // executors with equal ids see the same local disk
	Node     string // the machine; executors on one node fail together. "" if only HostID is known
	Threads  int
	Slots    int // map tasks at a time, each with Threads/Slots threads
	Memory   int64
	Scratch  Scratch `wire:",inline"`
	// MaxSlots, if set, states that map tasks may also start with the threads that are free, and limits the map tasks of
	// all jobs at a time. Slots then limits those of one job. It is 0 in one process, which has only one job.
	MaxSlots int
	// DuckDB is the version of the DuckDB with which the executor runs queries; "" if it runs none. Commands states that
	// it runs commands. Attempts with a program go only to executors that run its kind.
	DuckDB   string
	Commands bool
	Version  int  // its model.CurrentVersion
	Leaving  bool // the executor sent Leaving on a session that broke
	Held     []HeldOutput
	Running  []model.AttemptID // running attempts, and finished ones whose report was not sent on any session yet
	// Protected are its secret paths and temporary directories.
	Protected model.Access
	// Panic is the panic that has ended its last session, and with it the incarnation; "" if there was none.
	Panic string
}

// Scratch is the state of an executor's scratch disks.
type Scratch struct {
	Free int64 `wire:"Scratch"`    // bytes that attempts may still write, without what is reserved; 0 means unknown
	Low  bool  `wire:"ScratchLow"` // below the low water mark: the executor takes no attempts that write to scratch
	// Size is the size of the disks, or their limit.
	Size int64 `wire:"ScratchSize"`
	Disk Disk
}

// Disk is the state of the disks that hold an executor's scratch, which other executors of its node may use as well.
type Disk struct {
	ID   string // equal for the executors of a node that use the same disks
	Room int64  // bytes that all these executors together may still write
	Text string // for messages
	// Crowded states that a disk is so full that a kubelet may evict pods, and that the executor has a part in it.
	Crowded bool
}

// HeldOutput is a finished map output on an executor's disk, either the executor's own or a copy.
type HeldOutput struct {
	Attempt  model.AttemptID
	Segments []model.Segment
}

// Heartbeat renews the lease. Progress is for display only.
type Heartbeat struct {
	// Stalled, if set, describes a scratch disk that does not answer. It ends the incarnation.
	Stalled string

	Incarnation model.Incarnation
	Progress    []model.Progress
	Queued      []model.AttemptID // attempts that wait for their turn in the executor
	Scratch     Scratch           `wire:",inline"`
	Fetching    []Fetching
	Hangs       []Hang
}

// Leaving announces that the executor shuts down and takes no more tasks. Its running attempts finish, or the executor
// returns them as AttemptFailed with ReasonExecutorLost. Map outputs that are still needed are copied to executors that
// stay. When nothing is left to copy, the coordinator sends MayLeave. The executor counts as lost when its session
// ends.
type Leaving struct{ Incarnation model.Incarnation }

// OutputCopied answers CopyOutput: the executor holds a complete, verified copy.
type OutputCopied struct {
	Incarnation model.Incarnation
	Output      HeldOutput
}

// CopyFailed answers CopyOutput if there is no copy; the coordinator asks another executor.
type CopyFailed struct {
	Incarnation model.Incarnation
	Attempt     model.AttemptID
	Failure     model.Failure
}

// MapFinished reports a finished map attempt. The first report that the coordinator writes to its journal commits the
// task; the outputs of other attempts are discarded.
type MapFinished struct {
	Incarnation model.Incarnation
	Output      model.MapOutput
}

// WriteFinished reports a reduce or direct attempt whose files are staged. It commits the task as MapFinished does.
type WriteFinished struct {
	Incarnation model.Incarnation
	Output      model.WriteOutput
}

// AttemptFailed reports a failed attempt. With ReasonExecutorLost the executor returns the attempt: the task runs
// elsewhere at once, and no failure is counted.
type AttemptFailed struct {
	Incarnation model.Incarnation
	Attempt     model.AttemptID
	Failure     model.Failure
	// OverQuota states that it has failed because of model.Assignment.Quota.
	OverQuota bool
}

func (Register) toCoordinator()      {}
func (Heartbeat) toCoordinator()     {}
func (Leaving) toCoordinator()       {}
func (OutputCopied) toCoordinator()  {}
func (CopyFailed) toCoordinator()    {}
func (MapFinished) toCoordinator()   {}
func (WriteFinished) toCoordinator() {}
func (AttemptFailed) toCoordinator() {}

// From returns a message with the incarnation of its sender. Register has none.
func From(on model.Incarnation, m ToCoordinator) ToCoordinator {
	out := reflect.New(reflect.TypeOf(m)).Elem()
	out.Set(reflect.ValueOf(m))
	if sender := out.FieldByName("Incarnation"); sender.IsValid() {
		sender.Set(reflect.ValueOf(on))
	}
	m, _ = reflect.TypeAssert[ToCoordinator](out)
	return m
}
