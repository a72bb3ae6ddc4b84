package request

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/storage"
)

const (
	// firstTokenTime limits all tries to get the first access token, so that a job without credentials fails within
	// CredentialTime.
	firstTokenTime = 12 * time.Second
	// tokenPause is the pause between two such tries.
	tokenPause = 500 * time.Millisecond
)

// Tokens limits the wait for a source of access tokens that has never provided one. Later failures are left to the
// retries of the request. The zero value is ready to use, also concurrently.
type Tokens struct {
	mu       sync.Mutex // guards the following fields
	granted  bool
	deadline time.Time // of the present series of tries
	cause    error     // of the last failure in that series; nil if no try has ended
}

// Get calls get, which gets a token. Until the first token is granted, Get repeats failures that do not have kind
// Denied. When the time for that is over, the error has kind Denied and the advice.
//
// A job sends further requests after a failed one, for example to clean up. So all calls share one deadline, and fail
// at once for firstTokenTime after it. A later call belongs to another job, and begins a new series of tries.
func (t *Tokens) Get(ctx context.Context, advice string, get func(context.Context) error) error {
	deadline, granted := t.begin()
	if granted {
		return get(ctx)
	}
	limited, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	for limited.Err() == nil {
		err := get(limited)
		if err != nil && limited.Err() != nil {
			break
		}
		t.record(err)
		if err == nil || storage.IsKind(err, storage.Denied) {
			return err
		}
		select {
		case <-limited.Done():
		case <-time.After(tokenPause):
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return t.expired(advice)
}

// begin returns the deadline for the first token, and whether that token was granted.
func (t *Tokens) begin() (deadline time.Time, granted bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.deadline) > firstTokenTime {
		t.deadline, t.cause = time.Now().Add(firstTokenTime), nil
	}
	return t.deadline, t.granted
}

// record stores the result of a try.
func (t *Tokens) record(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.granted = t.granted || err == nil
	t.cause = err
	if e, ok := errors.AsType[*storage.Error](err); ok {
		t.cause = e.Err
	}
}

// expired returns the error of a series of tries whose time is over.
func (t *Tokens) expired(advice string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	err := fmt.Errorf("no access token within %v", firstTokenTime)
	if t.cause != nil {
		err = fmt.Errorf("%w (tried for %v)", t.cause, firstTokenTime)
	}
	return &storage.Error{Kind: storage.Denied, Err: err, Advice: advice}
}
