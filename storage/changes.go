package storage

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/internal/clock"
)

// changes records when this process last changed control objects, for a store that limits how often an object may be
// changed. Changes by other processes are not known: the store answers 429 then, and the request is repeated.
type changes struct {
	interval time.Duration // Traits.ChangeInterval

	mu    sync.Mutex           // guards the following fields
	at    map[string]time.Time // by key
	swept time.Time            // when old entries were last removed
}

// note records a change.
func (c *changes) note(key string) {
	if c.interval == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	if now.Sub(c.swept) > c.interval {
		maps.DeleteFunc(c.at, func(_ string, at time.Time) bool { return now.Sub(at) > c.interval })
		c.swept = now
	}
	if c.at == nil {
		c.at = map[string]time.Time{}
	}
	c.at[key] = now
}

// await returns when the object with a key may be changed again.
func (c *changes) await(ctx context.Context, key string) error {
	c.mu.Lock()
	at, changed := c.at[key]
	c.mu.Unlock()
	if !changed {
		return nil
	}
	return clock.Sleep(ctx, time.Until(at.Add(c.interval)))
}
