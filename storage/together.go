package storage

import (
	"context"
	"errors"

	"github.com/sluice-engine/sluice/internal/parallel"
)

// pendingCheck is a check that must succeed before something is changed.
type pendingCheck struct {
	outer  *pendingCheck // of the context that WhileChecking was called with, or nil
	done   chan struct{}
	passed bool // read after done is closed
}

type checkKey struct{}

// errCheckFailed is the error of a change that was not sent. WhileChecking returns the cause instead.
var errCheckFailed = errors.New("a check has failed that precedes the change")

// WhileChecking calls check and work concurrently, so that their reads take the same round trips. Each request of work
// that changes a store waits for the end of check, and is not sent if check has failed. The error is that of check, or
// else that of work.
func WhileChecking(ctx context.Context, check func() error, work func(context.Context) error) error {
	c := &pendingCheck{done: make(chan struct{})}
	c.outer, _ = ctx.Value(checkKey{}).(*pendingCheck)
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	return parallel.All(func() error {
		defer close(c.done)
		err := parallel.Call(check)
		c.passed = err == nil
		if !c.passed {
			stop(errCheckFailed)
		}
		return err
	}, func() error { return work(context.WithValue(ctx, checkKey{}, c)) })
}

// AwaitChecks returns when the work of WhileChecking may change something. Requests call it themselves; work that also
// changes local files must call it before.
func AwaitChecks(ctx context.Context) error {
	for c, _ := ctx.Value(checkKey{}).(*pendingCheck); c != nil; c = c.outer {
		select {
		case <-c.done:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if !c.passed {
			return errCheckFailed
		}
	}
	return nil
}

// changes reports whether requests of a kind change a store.
func (o Op) changes() bool {
	return o != OpGet && o != OpHead && o != OpList && o != OpListParts && o != OpListUploads
}

// Together calls independent functions that work at a place. In a bucket they run concurrently, so that their requests
// take the same round trips. On a disk they run in a row, until one fails. The error is that of the first function that
// has failed.
func Together(place string, calls ...func() error) error {
	if _, remote := FromPath(place); remote {
		return parallel.All(calls...)
	}
	for _, call := range calls {
		if err := call(); err != nil {
			return err
		}
	}
	return nil
}
