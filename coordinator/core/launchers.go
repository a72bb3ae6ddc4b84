package core

import "time"

// Launchers reports what the programs do that start the executors of a command with --launch. They decide how long a
// job waits without an executor. The event is not stored, because such a coordinator has no journal.
type Launchers struct {
	// Queued states that one has yet to start an executor. Jobs then wait without a limit.
	Queued bool
	// Ended is why no executor will come any more, or "". Jobs that need one then fail at once, with this text.
	Ended string
}

func (e Launchers) handle(c *Core) {
	c.launchers = &e
	c.noExecutorSince = time.Time{} // the time in a queue does not count
}

func (c *Core) launchersEnded() bool { return c.launchers != nil && c.launchers.Ended != "" }
