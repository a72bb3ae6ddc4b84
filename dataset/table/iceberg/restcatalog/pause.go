package restcatalog

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/internal/meter"
	"github.com/sluice-engine/sluice/storage"
)

const (
	// patience limits the time for which a request waits for a catalog that is overloaded.
	patience = 5 * time.Minute
	// firstPause is the least pause. It doubles with each refusal of a request, up to 6.4 s.
	firstPause = 100 * time.Millisecond
)

// pause is a time in which the catalog gets no requests.
type pause struct {
	until time.Time
	cause *Error
}

// noteOverload marks an error whose answer asks the client to wait (RFC 9110, section 10.2.3).
func (e *Error) noteOverload(answer *http.Response) {
	var stated bool
	e.retryAfter, stated = storage.RetryAfter(answer.Header)
	e.overloaded = answer.StatusCode == http.StatusTooManyRequests || (stated && answer.StatusCode >= 500)
}

// beginPause delays all requests to the catalog after it has refused one. refusals counts the earlier refusals of that
// request.
func (c *Client) beginPause(cause *Error, refusals int) {
	next := &pause{until: c.now().Add(max(cause.retryAfter, firstPause<<min(refusals, 6))), cause: cause}
	for {
		old := c.pause.Load()
		if (old != nil && old.until.After(next.until)) || c.pause.CompareAndSwap(old, next) {
			return
		}
	}
}

// awaitPause returns when a request may be sent. It fails at once if that is after the deadline.
func (c *Client) awaitPause(ctx context.Context, deadline time.Time) *Error {
	for p := c.pause.Load(); p != nil && p.until.After(c.now()); p = c.pause.Load() {
		left := p.until.Sub(c.now())
		if p.until.After(deadline) {
			return &Error{Status: p.cause.Status, exhausted: true, text: fmt.Sprintf("%s. The catalog is overloaded and "+
				"needs another %v (Retry-After), but a request waits at most %v: run the job again later", p.cause.text,
				left.Round(time.Second), patience)}
		}
		if err := c.sleep(ctx, left); err != nil {
			return &Error{text: err.Error()}
		}
	}
	return nil
}

func sleep(ctx context.Context, d time.Duration) error {
	defer meter.Remote(ctx, 0)()
	return clock.Sleep(ctx, d)
}
