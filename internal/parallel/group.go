package parallel

import (
	"context"
	"sync"

	"golang.org/x/sync/errgroup"
)

// Group is an errgroup.Group whose functions return their panics as a *PanicError. The zero value is ready to use.
type Group struct {
	own   errgroup.Group
	bound *errgroup.Group // of WithContext
}

// WithContext returns a group, and a context that the first error of the group cancels.
func WithContext(ctx context.Context) (*Group, context.Context) {
	g, ctx := errgroup.WithContext(ctx)
	return &Group{bound: g}, ctx
}

func (g *Group) group() *errgroup.Group {
	if g.bound != nil {
		return g.bound
	}
	return &g.own
}

// SetLimit makes Go wait while n functions run. It must be called before Go.
func (g *Group) SetLimit(n int) { g.group().SetLimit(n) }

// Go calls f in a new goroutine.
func (g *Group) Go(f func() error) { g.group().Go(func() error { return Call(f) }) }

// Wait returns the first error after all functions have returned.
func (g *Group) Wait() error { return g.group().Wait() }

// All calls some functions concurrently, and returns after all of them have ended. Of several failures that of the
// first function is returned, so the result is the same as for calls in a row that end at a failure.
func All(calls ...func() error) error {
	errs := make([]error, len(calls))
	var wg sync.WaitGroup
	for i, call := range calls {
		wg.Go(func() { errs[i] = Call(call) })
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}
