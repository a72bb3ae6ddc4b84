package storage

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/sluice-engine/sluice/model"
)

// Counts are the requests that a bucket sent, for plans and receipts. Every try counts as one request, because the
// store charges for each.
type Counts struct {
	Get            int64 `json:"get"`
	Head           int64 `json:"head"`
	List           int64 `json:"list"`
	Put            int64 `json:"put"`
	Delete         int64 `json:"delete"`
	DeleteMany     int64 `json:"delete_many"`
	CreateUpload   int64 `json:"create_upload"`
	UploadPart     int64 `json:"upload_part"`
	CompleteUpload int64 `json:"complete_upload"`
	AbortUpload    int64 `json:"abort_upload"`
	ListParts      int64 `json:"list_parts"`
	ListUploads    int64 `json:"list_uploads"`

	Retries      int64 `json:"retries"`       // repeated requests, which are also counted above
	Overloads    int64 `json:"overloads"`     // answers 503 and 429, and requests without an answer
	BytesRead    int64 `json:"bytes_read"`    // of objects
	BytesWritten int64 `json:"bytes_written"` // of objects

	Throttled   int64  `json:"throttled"`    // answers 503 and 429
	ThrottledBy string `json:"throttled_by"` // see model.StoreUse
}

// Use returns the counts in the form of a receipt.
func (c Counts) Use() model.StoreUse {
	return model.StoreUse{
		Reads: c.Get + c.Head, Lists: c.List + c.ListParts + c.ListUploads,
		Writes:  c.Put + c.CreateUpload + c.UploadPart + c.CompleteUpload,
		Deletes: c.Delete + c.DeleteMany + c.AbortUpload,
		Retries: c.Retries, BytesRead: c.BytesRead, BytesWritten: c.BytesWritten,
		Throttled: c.Throttled, ThrottledBy: c.ThrottledBy,
	}
}

// Tally counts the requests of one piece of work to all buckets. The zero value is ready to use.
type Tally struct{ counters }

// Counts returns what was counted so far.
func (t *Tally) Counts() Counts { return t.snapshot() }

type tallyKey struct{}

// WithTally returns a context whose requests are counted by t, and still by the tallies of ctx.
func WithTally(ctx context.Context, t *Tally) context.Context {
	return context.WithValue(ctx, tallyKey{}, append(slices.Clip(talliesOf(ctx)), t))
}

func talliesOf(ctx context.Context) []*Tally {
	tallies, _ := ctx.Value(tallyKey{}).([]*Tally)
	return tallies
}

// count updates the counters of the bucket and of the tallies in the context.
func (b *Bucket) count(ctx context.Context, book func(*counters)) {
	book(&b.counts)
	for _, t := range talliesOf(ctx) {
		book(&t.counters)
	}
}

// countThrottled counts an answer 503 or 429.
func (b *Bucket) countThrottled(ctx context.Context) {
	name := b.name
	if b.scheme == HTTP || b.scheme == HTTPS { // the host can follow a user and a password
		name = name[strings.LastIndexByte(name, '@')+1:]
	}
	b.count(ctx, func(c *counters) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.throttled++
		c.throttledBy = model.JoinStores(c.throttledBy, b.scheme+"://"+name)
	})
	if b.cfg.OnThrottled != nil {
		b.cfg.OnThrottled()
	}
}

// fields returns the counters, indexed by Op.
func (c *Counts) fields() [numOps]*int64 {
	return [numOps]*int64{
		OpGet: &c.Get, OpHead: &c.Head, OpList: &c.List, OpPut: &c.Put, OpDelete: &c.Delete,
		OpDeleteMany: &c.DeleteMany, OpCreateUpload: &c.CreateUpload, OpUploadPart: &c.UploadPart,
		OpCompleteUpload: &c.CompleteUpload, OpAbortUpload: &c.AbortUpload, OpListParts: &c.ListParts,
		OpListUploads: &c.ListUploads,
	}
}

// Requests returns the number of all requests.
func (c Counts) Requests() int64 {
	n := int64(0)
	for _, f := range c.fields() {
		n += *f
	}
	return n
}

// Add returns the sum of two counts, for example of two buckets or processes.
func (c Counts) Add(d Counts) Counts { return c.combine(d, 1) }

// Since returns the difference to earlier counts.
func (c Counts) Since(earlier Counts) Counts { return c.combine(earlier, -1) }

func (c Counts) combine(d Counts, sign int64) Counts {
	mine, theirs := c.fields(), d.fields()
	for i := range mine {
		*mine[i] += sign * *theirs[i]
	}
	c.Retries += sign * d.Retries
	c.Overloads += sign * d.Overloads
	c.BytesRead += sign * d.BytesRead
	c.BytesWritten += sign * d.BytesWritten
	c.Throttled += sign * d.Throttled
	c.ThrottledBy = model.JoinStores(c.ThrottledBy, d.ThrottledBy)
	if c.Throttled == 0 {
		c.ThrottledBy = ""
	}
	return c
}

// counters are the figures of Counts. They may be used concurrently.
type counters struct {
	requests                                    [numOps]atomic.Int64
	retries, overloads, bytesRead, bytesWritten atomic.Int64
	answered                                    atomic.Bool

	mu          sync.Mutex // guards the following fields
	throttled   int64
	throttledBy string
}

func (c *counters) snapshot() Counts {
	// These come first, so that the requests include all that were throttled.
	c.mu.Lock()
	out := Counts{Throttled: c.throttled, ThrottledBy: c.throttledBy}
	c.mu.Unlock()
	for i, f := range out.fields() {
		*f = c.requests[i].Load()
	}
	out.Retries, out.Overloads = c.retries.Load(), c.overloads.Load()
	out.BytesRead, out.BytesWritten = c.bytesRead.Load(), c.bytesWritten.Load()
	return out
}
