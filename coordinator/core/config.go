package core

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/sluice-engine/sluice/scheduler"
)

// Config holds the core's limits. The zero value of a field means its default.
type Config struct {
	// Lease is how long an executor may send no heartbeat. Default 10 s. If it is too short, an executor that is only busy
	// or paused loses its work. If it is too long, the tasks of a machine that disappeared without closing its connections
	// wait for that time.
	Lease time.Duration
	// ReconnectGrace is how long an executor whose stream broke has to open another one. Default 2 s. If it is too short,
	// a short network failure or a restarted proxy causes running work to be repeated. If it is too long, the tasks of a
	// killed process wait for that time.
	ReconnectGrace time.Duration
	// NoExecutorGrace is how long a running job waits without any executor before it fails, how long its readers wait
	// without a byte after all remedies, and how long it waits for an input or output that does not answer. If it is too
	// short, a job fails that is submitted before its executors start. If it is too long, users wait for a job that
	// cannot run. Default 60 s, which grows with the age of a job if its store or all executors are away.
	NoExecutorGrace time.Duration
	// SuspectGrace is how long an executor that gossip suspects has to answer on its stream before it is lost. Default 2
	// s. If it is too short, a garbage collection that gossip notices causes running work to be repeated. If it is too
	// long, the tasks of a machine that disappeared wait until its lease ends.
	SuspectGrace time.Duration
	// KeepJobs is how long an ended job is stored. Default 7 days. If it is too short, a client that submits the same name
	// and key again runs the job again. If it is too long, listings are long. The oldest jobs are removed in any case when
	// the jobs exceed the limits on their number and size.
	KeepJobs time.Duration
	// OneProcess states that the only executor runs in the process of the coordinator. Its failures are then compared
	// with no others, and nothing continues after the end of a job.
	OneProcess bool
	// PlanMemory is the size of the heap, in bytes, up to which several plans run at a time; see plans.go. If it is too
	// small, jobs wait for their plans while processors are idle. If it is too large, many jobs at once kill the process.
	// Default 0, for a process with one job: plans do not wait, and its deaths are not counted.
	PlanMemory int64
	// Memory is that of the process in bytes, a part of which limits the state of running jobs; see memory.go. If it is
	// too small, large jobs fail. If it is too large, they kill the process. Default 0: no limit.
	Memory int64
	// Stopped is when this server last stopped or lost the lead without dying; zero if it never has.
	Stopped time.Time
	// Older holds until the first event of this type, because plans can begin before any event.
	Older OlderCoordinators
	// Scheduler configures the placement of attempts.
	Scheduler scheduler.Config

	patienceGrows bool // NoExecutorGrace was not set
}

// Defaults of a Config.
const (
	DefaultLease           = 10 * time.Second
	DefaultReconnectGrace  = 2 * time.Second
	DefaultNoExecutorGrace = 60 * time.Second
	DefaultSuspectGrace    = 2 * time.Second
	DefaultKeepJobs        = 7 * 24 * time.Hour
)

// Limits without a setting. Apply enforces the limits on stored jobs and executors, so they must not change: a replay
// has to remove the same jobs and executors as the original run.
const (
	maxEndedJobs     = 1000     // ended jobs that are stored
	maxEndedBytes    = 64 << 20 // approximate size of their specs and receipts
	maxLostExecutors = 256      // lost executors that are stored
	maxFailureText   = 16 << 10 // bytes of a failure's message that are kept
)

// withDefaults fills in what is not set.
func (c Config) withDefaults() Config {
	c.Lease = cmp.Or(c.Lease, DefaultLease)
	c.ReconnectGrace = cmp.Or(c.ReconnectGrace, DefaultReconnectGrace)
	c.patienceGrows = c.patienceGrows || c.NoExecutorGrace == 0
	c.NoExecutorGrace = cmp.Or(c.NoExecutorGrace, DefaultNoExecutorGrace)
	c.SuspectGrace = cmp.Or(c.SuspectGrace, DefaultSuspectGrace)
	c.KeepJobs = cmp.Or(c.KeepJobs, DefaultKeepJobs)
	c.Scheduler.WaveWait = cmp.Or(c.Scheduler.WaveWait, max(c.NoExecutorGrace, c.Lease))
	return c
}

// Validate refuses contradictions; zero fields are their defaults.
func (c Config) Validate() error {
	c = c.withDefaults()
	var errs []error
	for _, f := range []struct {
		name string
		v    time.Duration
	}{{"lease", c.Lease}, {"reconnect grace", c.ReconnectGrace}, {"no-executor grace", c.NoExecutorGrace},
		{"suspect grace", c.SuspectGrace}, {"keep jobs", c.KeepJobs}} {
		if f.v < time.Millisecond {
			errs = append(errs, fmt.Errorf("%s %v: want at least 1ms", f.name, f.v))
		}
	}
	if c.ReconnectGrace > c.Lease {
		errs = append(errs, fmt.Errorf("reconnect grace %v is longer than the lease %v, which ends it", c.ReconnectGrace,
			c.Lease))
	}
	errs = append(errs, c.Scheduler.Validate())
	return errors.Join(errs...)
}
