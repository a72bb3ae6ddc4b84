package storage

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/internal/meter"
	"github.com/sluice-engine/sluice/storage/govern"
	"github.com/sluice-engine/sluice/storage/pending"
)

// listPageBytes is about the size of a full page of a listing.
const listPageBytes = 128 << 10

// maxTurnTime limits how long a throttled request gets further tries because others succeed. The other jobs of a
// cluster could otherwise keep a job from ending whose prefix the store never serves.
const maxTurnTime = 5 * time.Minute

// do sends a request until it is answered, within the limits of the configuration. key determines the adaptive limit,
// bytes the time limit. try sends the request once, with a context of its own. The error is an *Error, or that of ctx.
func (b *Bucket) do(ctx context.Context, op Op, key string, bytes int64, try func(ctx context.Context) error) error {
	if op.changes() {
		if err := AwaitChecks(ctx); err != nil {
			return err
		}
	}
	if calls := pending.Of(ctx); calls != nil {
		defer calls.Begin("the request to "+op.String(), b.URL(key), bytes).End()
	}
	read := bytes
	if op == OpList {
		read = listPageBytes
	}
	defer meter.Remote(ctx, read)()
	pause := b.cfg.FirstPause
	renewed := false
	maxTries, served, began := b.cfg.MaxTries, b.governors.servedLike(op), time.Now()
	for n := 1; ; n++ {
		err := b.once(ctx, op, key, n, bytes, try)
		if err == nil {
			b.governors.served[op].Add(1)
			b.noteAnswer(ctx, nil)
			return nil
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		e := b.complain(op, key, err)
		e.Tries = n
		b.noteAnswer(ctx, e)
		if e.RetryAfter > maxRetryAfter {
			e.Advice = fmt.Sprintf("the server asks for a pause of %v (Retry-After), and Sluice waits at most %v: "+
				"run the job again later", e.RetryAfter.Round(time.Second), maxRetryAfter)
			return e
		}
		// A store that has served others since the last try works, and this request has only lost its turn.
		mayWait := b.cfg.FewTurns || time.Since(began) < maxTurnTime
		if now := b.governors.servedLike(op); e.Kind == Throttled && now != served && mayWait {
			maxTries, served = maxTries+1, now
			pause = b.cfg.FirstPause
			pending.Of(ctx).Advance()
		}
		misaddressed := e.neverAnswered && IsForeign(e)
		if e.Renewed && !renewed {
			renewed = true
		} else if !e.Kind.retryable() || misaddressed || n >= maxTries {
			return e
		}
		if err := wait(ctx, pause); err != nil {
			return err
		}
		pause = min(2*pause, b.cfg.MaxPause)
		b.count(ctx, func(c *counters) { c.retries.Add(1) })
	}
}

// Send repeats a read of the caller like a request of the bucket, within the same limits. The error is an *Error, or
// that of ctx.
func (b *Bucket) Send(ctx context.Context, key string, try func(context.Context) error) error {
	return b.do(ctx, OpGet, key, 0, try)
}

// ShareLimits makes the bucket use the adaptive limits of another one on the same server. It must be called before the
// first request.
func (b *Bucket) ShareLimits(other *Bucket) {
	b.governors, b.cfg.FewTurns = other.governors, other.cfg.FewTurns
}

// controlBytes is the size up to which a put is no transfer.
const controlBytes = 64 << 10

// isTransfer reports whether a request carries data. The others, such as the renewal of a claim, take little of the
// line, and must not wait for transfers.
func isTransfer(op Op, bytes int64) bool { return bytes > controlBytes || (bytes > 0 && op != OpPut) }

// once sends a request within the adaptive limits, and adapts them to the answer. A store limits the rate of each
// prefix, so its refusal lowers the limit of the prefix. All transfers share one line, so the timeout of a transfer
// lowers the limit of the whole bucket.
func (b *Bucket) once(ctx context.Context, op Op, key string, n int, bytes int64,
	try func(ctx context.Context) error) error {
	tctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	w := &watch{b: b, calls: pending.Of(ctx), expire: func() { cancel(context.DeadlineExceeded) }}
	w.limit = func(moved int64) time.Duration {
		if sizeUnknown := op == OpGet && bytes == 0; sizeUnknown && moved > controlBytes {
			return b.cfg.tryTime(op, n, min(moved, b.cfg.MaxControlBytes))
		}
		return b.cfg.tryTime(op, n, bytes)
	}
	w.start()
	defer w.stop()

	gov := b.governors.of(key)
	ticket, err := gov.Acquire(ctx)
	if err != nil {
		return err
	}
	ofPrefix, ofLine := govern.Broken, govern.Broken
	defer func() { gov.Release(ticket, ofPrefix) }()
	if isTransfer(op, bytes) {
		acquire := b.transfers.Acquire
		if n > 1 {
			acquire = b.transfers.AcquireFirst
		}
		turn, err := acquire(ctx)
		if err != nil {
			return err
		}
		defer func() { b.transfers.Release(turn, ofLine) }()
	}
	err = b.transmit(context.WithValue(tctx, watchKey{}, w), op, w, try)
	switch {
	case err != nil && (ctx.Err() != nil || asError(err).Kind == Unavailable):
	case err != nil && IsKind(asError(err), Throttled, Timeout):
		b.count(ctx, func(c *counters) { c.overloads.Add(1) })
		if asError(err).Kind == Throttled {
			b.countThrottled(ctx)
		}
		if pause := asError(err).RetryAfter; pause > 0 && pause <= maxRetryAfter {
			gov.Pause(pause)
		}
		if asError(err).Kind == Timeout && isTransfer(op, bytes) {
			ofLine = govern.Overload
		} else {
			ofPrefix = govern.Overload
		}
	default:
		ofPrefix, ofLine = govern.Answered, govern.Answered
		if isTransfer(op, bytes) {
			b.advances.Add(1)
		}
	}
	return err
}

// transmit sends a request within the fixed limits of its bucket and its process. w cancels ctx.
func (b *Bucket) transmit(ctx context.Context, op Op, w *watch, try func(ctx context.Context) error) error {
	if err := b.inFlight.Acquire(ctx, 1); err != nil {
		return err
	}
	defer b.inFlight.Release(1)
	ctx, r, err := b.cfg.Connections.Begin(ctx)
	if err != nil {
		return err
	}
	defer r.End()
	b.count(ctx, func(c *counters) { c.requests[op].Add(1) })
	w.sending(r.Moved)
	err = try(ctx)
	if err != nil && ctx.Err() != nil && asError(err).Kind.retryable() {
		return asError(context.Cause(ctx)) // a client reports only that it was cancelled
	}
	return err
}

// complain returns err as an *Error with the operation and the URL.
func (b *Bucket) complain(op Op, key string, err error) *Error {
	e := *asError(err)
	e.Op, e.Where = op, b.URL(key)
	if op == OpList || op == OpListUploads || op == OpDeleteMany {
		e.Where += "*"
	}
	if missing := e.Code == accessDenied || op == OpHead; missing && e.Kind == Denied && e.Advice == "" && b.scheme == S3 {
		e.Advice = "the user of these credentials needs the right " + rights[op]
	}
	if b.caveat != "" && (e.Kind == Denied || e.Kind == Invalid) {
		e.Advice = strings.TrimSuffix(b.caveat+"; "+e.Advice, "; ")
	}
	return &e
}

// accessDenied is the error code of S3 for a missing right.
const accessDenied = "AccessDenied"

// rights are the rights of S3 that each kind of request needs.
var rights = [numOps]string{
	OpGet: "s3:GetObject", OpHead: "s3:GetObject", OpList: "s3:ListBucket", OpPut: "s3:PutObject",
	OpDelete:     "s3:DeleteObject",
	OpDeleteMany: "s3:DeleteObject", OpCreateUpload: "s3:PutObject", OpUploadPart: "s3:PutObject",
	OpCompleteUpload: "s3:PutObject",
	OpAbortUpload:    "s3:AbortMultipartUpload", OpListParts: "s3:ListMultipartUploadParts",
	OpListUploads: "s3:ListBucketMultipartUploads",
}

// wait waits for a random time between d/2 and d.
func wait(ctx context.Context, d time.Duration) error { return clock.Sleep(ctx, d/2+rand.N(d/2+1)) }

// governors are the adaptive limits of a bucket, one for each prefix.
type governors struct {
	cfg Config
	// served counts the successful requests of each kind.
	served [numOps]atomic.Int64

	mu       sync.Mutex // guards the maps; not held while waiting
	prefixes map[string]*govern.Governor
}

// servedLike returns a number that grows when a read or a request of the given kind succeeds. Other kinds do not count,
// because a job renews its claim even while it can do nothing else.
func (g *governors) servedLike(op Op) int64 { return g.served[OpGet].Load() + g.served[op].Load() }

// of returns the limit for a key. Keys with the same first PrefixDepth segments share a limit; if there are too many
// prefixes, the remaining ones share one.
func (g *governors) of(key string) *govern.Governor {
	end := 0
	for range g.cfg.PrefixDepth {
		next := strings.IndexByte(key[end:], '/')
		if next < 0 {
			break
		}
		end += next + 1
	}
	prefix := key[:end]
	g.mu.Lock()
	defer g.mu.Unlock()
	gov := g.prefixes[prefix]
	if gov == nil && len(g.prefixes) >= g.cfg.MaxPrefixes {
		prefix = ""
		gov = g.prefixes[prefix]
	}
	if gov == nil {
		gov = govern.New(g.cfg.governor())
		g.prefixes[prefix] = gov
	}
	return gov
}

// states returns the current value of each limit.
func (g *governors) states() map[string]govern.State {
	g.mu.Lock()
	defer g.mu.Unlock()
	out := make(map[string]govern.State, len(g.prefixes))
	for p, gov := range g.prefixes {
		out[p] = gov.State()
	}
	return out
}

// errShort is the error for a body that ended before its length.
var errShort = errors.New("the answer ended early")
