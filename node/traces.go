package node

import (
	"context"
	"os"
	"sync"

	"github.com/sluice-engine/sluice/node/tracing"
)

// sendTraces sends the trace of each job that ends, if the environment names a receiver, until stop is called.
func (s *server) sendTraces() (stop func()) {
	c, err := tracing.FromEnvironment(os.Getenv)
	if err != nil {
		s.o.Logger.Warn("no traces are sent", "error", err)
	}
	if c == nil {
		return func() {}
	}
	q := tracing.NewQueue(c, s.o.Logger)
	s.ended = q.Add
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { q.Run(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}
