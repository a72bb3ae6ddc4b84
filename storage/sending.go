package storage

import (
	"context"
	"time"

	"github.com/sluice-engine/sluice/storage/pending"
)

// largePartBytes is the size from which a part counts against Config.UploadParallel. A smaller one takes little more
// than a round trip, like the other requests.
const largePartBytes = 1 << 20

// newPartTurns returns a channel with an element for each further large part that a bucket may send.
func newPartTurns(n int) chan struct{} {
	turns := make(chan struct{}, n)
	for range n {
		turns <- struct{}{}
	}
	return turns
}

// beginPart waits until the bucket may send a part of some size. done must be called when that has ended. The error is
// that of ctx.
func (b *Bucket) beginPart(ctx context.Context, size int64) (done func(), err error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if size < largePartBytes {
		return func() {}, nil
	}
	if err := b.awaitTransfers(ctx, b.partTurns); err != nil {
		return nil, err
	}
	return func() { b.partTurns <- struct{}{} }, nil
}

// awaitTransfers receives from a channel that is ready when transfers of the bucket have ended. They may be those of
// other attempts, so the caller counts as making progress while any of them advances. The error is that of ctx.
func (b *Bucket) awaitTransfers(ctx context.Context, ready <-chan struct{}) error {
	looks := time.NewTicker(b.cfg.lookPeriod())
	defer looks.Stop()
	for seen := b.advances.Load(); ; {
		select {
		case <-ready:
			pending.Of(ctx).Advance()
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-looks.C:
			if now := b.advances.Load(); now != seen {
				seen = now
				pending.Of(ctx).Advance()
			}
		}
	}
}
