package executor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
	"github.com/sluice-engine/sluice/shuffle/fetch"
	"github.com/sluice-engine/sluice/shuffle/store"
	"github.com/sluice-engine/sluice/storage/scratch"
)

// Session is one stream to the coordinator. One goroutine may call Send while another one calls Recv. After an error
// the session cannot be used any more, but Close must still be called.
type Session interface {
	Send(message.ToCoordinator) error
	Recv() (message.ToExecutor, error)
	Close() error
}

// Config of an executor.
type Config struct {
	ID model.ExecutorID
	// Open opens a session with the coordinator that leads the cluster. It is called again whenever a session ends.
	Open func(ctx context.Context) (Session, error)
	// Run runs one attempt, as executor/runner.Run does.
	Run RunFunc
	// Inspect runs an inspection. If it is nil, the executor gets none.
	Inspect InspectFunc
	// Copy fetches the files of a map output from another executor, as transport.ReadOutput does. If it is nil, this
	// executor cannot copy map outputs.
	Copy CopyFunc
	// Scratch is the disk space in which attempts write. Its run directories have one directory for each job, which
	// contains the map outputs of that job. The executor does not close it.
	Scratch *scratch.Space
	// Stalled is that method of Scratch if the executor is to count as lost while a disk does not answer; otherwise nil.
	Stalled func() (changed <-chan struct{}, stall error)
	// ReportHangs states that heartbeats list the attempts that hang. Otherwise they are only logged.
	ReportHangs bool
	// Indexes is the cache with which map outputs are read; the executor removes ended jobs from it. It may be nil.
	Indexes *store.Cache
	// Fetches is the tracker that the attempts of Run use. If it is nil, running attempts learn no new locations of map
	// outputs, and the coordinator gets no reports of their waits.
	Fetches *fetch.Tracker
	// Addr is the address of the block server for other executors, host:port.
	Addr   string
	HostID string
	// Node is the id of the machine; see message.Register.
	Node string
	// Threads is the number of threads that all attempts together may use: too few leave cores idle, too many
	// compete for them. Slots is the number of map attempts that may run at the same time.
	Threads int
	Slots   int
	Memory  int64 // bytes for all attempts together
	Log     *slog.Logger
	// MaxSlots is that of message.Register: 0, or from Slots to Threads.
	MaxSlots int
	// MaxReducing limits the reduce attempts that have begun, each of which keeps some files open. Further ones wait for
	// their turn. 0 means no limit.
	MaxReducing int
	// DuckDB is the version of the DuckDB that Run starts for queries; empty if there is none. Commands reports that Run
	// also starts commands.
	DuckDB   string
	Commands bool
	// Protected are the paths of this executor that no job may use. It reports them to the coordinator.
	Protected model.Access
	// Up is called with true when a session begins and with false when it ends. It may be nil.
	Up func(bool)
}

// RunFunc runs an attempt. dir is the scratch directory of its job; the attempt may only write to the directory in it
// that has the attempt's name. memory is the attempt's share of the budget, in bytes. The error is a *model.Failure if
// the reason is known. It records its calls of files in pending.Of(ctx).
type RunFunc func(ctx context.Context, dir string, memory int64, a model.Assignment,
	progress func(model.Progress)) (model.AttemptResult, error)

// CopyFunc copies the files of a map output, one after another, to the writers that sink returns. It closes each writer
// when the file is complete.
type CopyFunc func(ctx context.Context, source model.MapSource,
	sink func(segment int, index bool) (io.WriteCloser, error)) error

// MinMemory is the smallest allowed Config.Memory, in bytes.
const MinMemory = 64 << 20

// Validate returns an error if a field is missing or out of range.
func (c *Config) Validate() error {
	switch {
	case c.ID == "":
		return errors.New("executor: the configuration has no id")
	case c.Open == nil || c.Run == nil || c.Log == nil:
		return errors.New("executor: the configuration needs Open, Run and Log")
	case c.Scratch == nil:
		return errors.New("executor: the configuration has no scratch directory")
	case c.Threads < 1:
		return fmt.Errorf("executor: %d threads: at least 1 is needed", c.Threads)
	case c.Slots < 1 || c.Slots > c.Threads:
		return fmt.Errorf("executor: %d slots: the number must be from 1 to the number of threads, %d", c.Slots, c.Threads)
	case c.Memory < MinMemory:
		return fmt.Errorf("executor: %s of memory: at least %s is needed", model.Size(c.Memory), model.Size(MinMemory))
	}
	return nil
}

// reconnectDelays are the pauses between attempts to open a session, to which jitter is added. The last one repeats.
// The first one is short, because a restarted coordinator accepts sessions within milliseconds.
var reconnectDelays = []time.Duration{50 * time.Millisecond, 200 * time.Millisecond, 500 * time.Millisecond,
	time.Second, 2 * time.Second}

// repeatErrorAfter is the time after which a repeated error of opening a session is logged again.
const repeatErrorAfter = time.Minute

// Limits of an executor.
const (
	// maxParallelCopies is the number of map outputs that are copied at the same time: enough to keep a disk and a network
	// link busy.
	maxParallelCopies = 4
	// maxCopies limits the copies that one executor makes of the same map output.
	maxCopies = 100
	// maxForgotten is the number of ended jobs whose ids are kept. Late assignments of these jobs are ignored.
	maxForgotten = 4096
	// A map attempt reserves 5/4 of its input bytes on scratch. This is an estimate of the size of its output.
	scratchNumerator, scratchDenominator = 5, 4
	// scratchFloor is added to every reservation of a map attempt, in bytes.
	scratchFloor = 4 << 20
)
