package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/connections"
	"github.com/sluice-engine/sluice/storage/govern"
)

// Bucket accesses one bucket within limits: it repeats failed requests, adapts the number of concurrent requests to the
// store, and counts requests. It may be used concurrently. It needs no Close; its Files do.
type Bucket struct {
	scheme, name string
	backend      Backend
	writing      WritableBackend // nil if the store can only be read
	traits       Traits
	cfg          Config
	governors    *governors
	transfers    *govern.Governor
	advances     atomic.Int64 // grows while transfers advance
	inFlight     *semaphore.Weighted
	partTurns    chan struct{} // see newPartTurns
	ahead        Memory
	counts       counters
	caveat       string                    // see SetCaveat
	abilities    atomic.Pointer[Abilities] // set by Probe
	answers      answers
	unanswered   unanswered
	changes      changes
	ignoresAfter atomic.Bool // set by List if the store cannot begin a listing after a key
}

// Memory is the budget for prefetched data. TryAcquire must not block: without memory, data is read when it is needed.
// *semaphore.Weighted implements Memory.
type Memory interface {
	TryAcquire(bytes int64) bool
	Release(bytes int64)
}

// New returns a Bucket that uses a backend. memory is the budget for prefetched data; nil stands for a separate budget
// of cfg.AheadBytes.
func New(scheme, name string, backend Backend, cfg Config, memory Memory) (*Bucket, error) {
	if err := cfg.Validate(); err != nil {
		return nil, model.Failf(model.ReasonInternal, "%w", err)
	}
	if memory == nil {
		memory = semaphore.NewWeighted(cfg.AheadBytes)
	}
	if cfg.Connections == nil {
		cfg.Connections = connections.NewPool(cfg.MaxInFlight)
	}
	b := &Bucket{
		scheme: scheme, name: name, backend: backend, cfg: cfg, ahead: memory,
		governors: &governors{cfg: cfg, prefixes: map[string]*govern.Governor{}},
		transfers: govern.New(cfg.transfers()),
		partTurns: newPartTurns(cfg.UploadParallel),
		inFlight:  semaphore.NewWeighted(int64(cfg.MaxInFlight)),
	}
	b.answers.ofStore = new(atomic.Bool)
	b.writing, _ = backend.(WritableBackend)
	b.traits = traitsOf(backend)
	b.changes.interval = b.traits.ChangeInterval
	return b, nil
}

// SetCaveat sets a text that is added to the errors of refused requests, because it states a likely cause. It must be
// called before the first request.
func (b *Bucket) SetCaveat(text string) { b.caveat = text }

// URL returns the URL of a key.
func (b *Bucket) URL(key string) string { return URL{b.scheme, b.name, key}.String() }

// Config returns the limits of the bucket.
func (b *Bucket) Config() Config { return b.cfg }

// Counts returns the requests sent so far.
func (b *Bucket) Counts() Counts { return b.counts.snapshot() }

// Limits returns the adaptive limit of each prefix that was used.
func (b *Bucket) Limits() map[string]govern.State { return b.governors.states() }

// writable returns the backend for a writing request.
func (b *Bucket) writable(op Op, key string) (WritableBackend, error) {
	if b.writing == nil {
		return nil, failure(&Error{Op: op, Where: b.URL(key), Kind: Unsupported, Tries: 1,
			Err: errors.New("the backend can only be read")})
	}
	if b.isDirectoryBucket() {
		return nil, model.Failf(model.ReasonUser, "%s cannot be written: %w", b.URL(key), errDirectoryBucket)
	}
	return b.writing, nil
}

// Stat returns the metadata of an object. The error has kind NotFound if the store itself reports that it is missing.
func (b *Bucket) Stat(ctx context.Context, key string) (Info, error) {
	info, err := b.stat(ctx, key)
	return info, failure(err)
}

func (b *Bucket) stat(ctx context.Context, key string) (Info, error) {
	info, err := b.head(ctx, key)
	if errors.Is(err, errUnconfirmed) {
		info, err = b.confirm(ctx, key)
	}
	if IsKind(err, Denied, Invalid) {
		err = b.explain(ctx, key, err)
	}
	return info, err
}

// explain returns the cause of a HEAD request that was refused. Its answer has no body, but that of a listing has.
// Stores also refuse the request for a missing object if the caller may list only a part of the bucket.
func (b *Bucket) explain(ctx context.Context, key string, refused error) error {
	if key == "" {
		return refused
	}
	listed, err := b.isListed(ctx, key)
	var cause *Error
	switch {
	case err == nil && !listed:
		return b.complain(OpHead, key, &Error{Kind: NotFound, Err: errors.New("there is no such object")})
	case errors.As(err, &cause) && cause.Code != "" && cause.Code != accessDenied && cause.Kind != Unsupported:
		return cause
	}
	return refused
}

// isListed reports whether a listing contains a key. The key precedes all others that begin with it, but a store can
// return empty pages before it.
func (b *Bucket) isListed(ctx context.Context, key string) (bool, error) {
	req := ListRequest{Prefix: key, Max: 1}
	for {
		p, err := b.page(ctx, req)
		found := slices.ContainsFunc(p.Objects, func(o Info) bool { return o.Key == key })
		passed := len(p.Objects) > 0 && !b.isDirectoryBucket()
		if err != nil || found || passed || !p.More {
			return found, err
		}
		req.Token, req.Max = p.Token, 0
	}
}

// Get reads a whole object of at most Config.MaxControlBytes.
func (b *Bucket) Get(ctx context.Context, key string) ([]byte, Info, error) {
	return b.GetUpTo(ctx, key, b.cfg.MaxControlBytes)
}

// GetUpTo is Get with another limit. The error for a larger object has kind TooLarge.
func (b *Bucket) GetUpTo(ctx context.Context, key string, maxBytes int64) ([]byte, Info, error) {
	body, info, err := b.get(ctx, key, maxBytes)
	return body, info, failure(err)
}

func (b *Bucket) get(ctx context.Context, key string, maxBytes int64) (body []byte, info Info, err error) {
	err = b.do(ctx, OpGet, key, 0, func(ctx context.Context) error {
		r, i, err := b.backend.Get(ctx, key, Range{0, -1}, "")
		if err != nil {
			return err
		}
		info = i
		if info.Size > maxBytes {
			return errors.Join(&Error{Kind: TooLarge,
				Err: fmt.Errorf("it has %d bytes, more than the %d that Sluice reads into memory",
					info.Size, maxBytes)}, r.Close())
		}
		body = make([]byte, info.Size)
		_, err = b.fill(ctx, r, body)
		return err
	})
	if err != nil {
		return nil, Info{}, err
	}
	return body, info, nil
}

// fill reads a body of exactly len(p) bytes into p and closes it. It returns the number of bytes read.
func (b *Bucket) fill(ctx context.Context, r io.ReadCloser, p []byte) (n int, err error) {
	n, err = io.ReadFull(r, p)
	b.count(ctx, func(c *counters) { c.bytesRead.Add(int64(n)) })
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = errShort
	}
	// After the whole body was read an error of Close has no effect; before that there is an error already.
	_ = r.Close()
	return n, err
}
