// Package clock provides the time by which the ages of files and snapshots are judged. A context can replace it, so
// that a test simulates years of a table. Timeouts and pauses use the clock of the system.
package clock

import (
	"context"
	"time"
)

type key struct{}

// With returns a context whose time is that of now.
func With(ctx context.Context, now func() time.Time) context.Context {
	return context.WithValue(ctx, key{}, now)
}

// Like returns ctx with the clock of another context.
func Like(ctx, other context.Context) context.Context {
	return context.WithValue(ctx, key{}, other.Value(key{}))
}

// Now returns the time of a context, which by default is that of the system.
func Now(ctx context.Context) time.Time { return Or(ctx, time.Now) }

// Or is Now with another default.
func Or(ctx context.Context, otherwise func() time.Time) time.Time {
	if now, replaced := ctx.Value(key{}).(func() time.Time); replaced {
		return now()
	}
	return otherwise()
}

// Sleep waits for a real time. If the context ends before that, it returns the cause.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}
