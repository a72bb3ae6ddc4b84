package storage

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// StageOptions has the options for staging one file.
type StageOptions struct {
	// PartBytes is the size of all parts except the last; see Buffers.PartBytes. The minimum is 5 MiB.
	PartBytes int64
	// Buffers provides the memory for parts.
	Buffers *Buffers
	// Scratch, if set, takes the bytes of a part that is not full when Buffers are used up.
	Scratch Scratch
	// Token distinguishes the object of this upload from all others. It must never be reused. If it is "", a random token
	// is used. Simulations set it to be reproducible.
	Token string
	// PartsDir is the directory for the parts in a store that is a PartKeeper, with '/' at its end. If it is "", the store
	// chooses the place.
	PartsDir string
	// Protection, if set, returns the rule and the tags for the file, each zero for those of the context. It runs while
	// the file is written, so that its requests delay no other file.
	Protection func(context.Context) (model.Encryption, Tags, error)
}

// Upload is a file that is being staged: a multipart upload that is not completed here. Files of every size, including
// empty ones, are staged in the same way. Write and Seal must not be called concurrently. Parts are sent by other
// goroutines.
type Upload struct {
	b       *Bucket
	w       WritableBackend
	opt     StageOptions
	whole   context.Context // of the upload
	ctx     context.Context // of the goroutines in group
	cancel  context.CancelCauseFunc
	group   *parallel.Group // goroutines that send parts
	created chan struct{}   // closed when staged.UploadID is set, or createErr
	failed  error           // createErr; read after created is closed

	staged Staged
	open   *part // the part that is being filled
	sealed bool

	mu    sync.Mutex // guards parts
	parts []Part
}

// Stage starts to stage a file with this key. The request that creates the upload and the requests that send parts run
// concurrently with Write. ctx applies to the whole upload. The caller must end it with Seal, Place or Discard.
func (b *Bucket) Stage(ctx context.Context, key string, opt StageOptions) (*Upload, error) {
	w, err := b.writable(OpCreateUpload, key)
	if err != nil {
		return nil, err
	}
	if opt.PartBytes < minPartBytes || opt.Buffers == nil {
		return nil, model.Failf(model.ReasonInternal, "%s: staging needs buffers and parts of at least 5 MiB, not %d bytes",
			b.URL(key), opt.PartBytes)
	}
	u := &Upload{b: b, w: w, opt: opt, created: make(chan struct{}),
		staged: Staged{Key: key, Token: cmp.Or(opt.Token, rand.Text()), PartBytes: opt.PartBytes}}
	u.whole, u.cancel = context.WithCancelCause(ctx)
	u.group, u.ctx = parallel.WithContext(u.whole)
	u.group.Go(u.create)
	return u, nil
}

// create creates the upload. If an answer is lost, the store keeps an unknown upload, which gc finds by its key.
func (u *Upload) create() error {
	defer close(u.created)
	rules, tags, err := u.protection()
	if u.failed = err; err != nil {
		return err
	}
	if u.b.scheme != S3 {
		u.staged.Encryption = rules
	}
	if keeper := u.keeper(); keeper != nil {
		u.staged.UploadID = keeper.UploadIn(u.opt.PartsDir, u.staged.Token)
		return nil
	}
	ctx := WithTags(WithEncryption(u.ctx, rules), tags)
	u.failed = u.b.do(ctx, OpCreateUpload, u.staged.Key, 0, func(ctx context.Context) (err error) {
		u.staged.UploadID, err = u.w.CreateUpload(ctx, u.staged.Key, u.staged.Token)
		return err
	})
	return u.failed
}

// protection returns the rule for the file, if there is one, and its tags.
func (u *Upload) protection() (_ []model.Encryption, tags Tags, err error) {
	var rule model.Encryption
	if u.opt.Protection != nil {
		rule, tags, err = u.opt.Protection(u.ctx)
	}
	if err == nil && rule.Method == "" { // the request that creates the upload reports wrong variables
		rule, _ = EncryptionOf(u.ctx, URL{u.b.scheme, u.b.name, u.staged.Key})
	}
	if rule.Method == "" {
		return nil, tags, err
	}
	return []model.Encryption{rule}, tags, err
}

// Write appends bytes to the file. The error may be that of any part sent before. The file is then lost.
func (u *Upload) Write(p []byte) (n int, err error) {
	if u.sealed {
		return 0, model.Failf(model.ReasonInternal, "%s: write after Seal", u.b.URL(u.staged.Key))
	}
	for n < len(p) {
		if u.open == nil {
			u.open = u.newPart()
		}
		rest := p[n : n+int(min(int64(len(p)-n), u.opt.PartBytes-u.open.size))]
		m := u.open.add(nil, rest)
		if m == 0 {
			piece, err := u.opt.Buffers.get(u.ctx, u.b)
			if err != nil {
				return n, u.broken()
			}
			m = u.open.add(piece, rest)
		}
		n += m
		u.staged.Bytes += int64(m)
		if u.open.size == u.opt.PartBytes {
			if err := u.send(); err != nil {
				return n, err
			}
		}
	}
	return n, nil
}

func (u *Upload) newPart() *part {
	return &part{bucket: u.b, buffers: u.opt.Buffers, scratch: u.opt.Scratch}
}

// broken returns the reason why the upload's context ended.
func (u *Upload) broken() error {
	if err := u.group.Wait(); err != nil {
		return failure(err)
	}
	return context.Cause(u.ctx)
}

// send passes the open part to a goroutine, or sends it itself if UploadParallel is 1.
func (u *Upload) send() error {
	t := u.open
	u.open = nil
	t.end()
	u.mu.Lock()
	number := len(u.parts) + 1
	u.parts = append(u.parts, Part{CRC: t.crc})
	u.mu.Unlock()
	if number > maxParts {
		return errors.Join(failure(&Error{Op: OpUploadPart, Where: u.b.URL(u.staged.Key), Kind: TooLarge, Tries: 1,
			Err:    fmt.Errorf("the file needs more than %d parts of %d bytes", maxParts, u.opt.PartBytes),
			Advice: "set a smaller --target-file-size"}), t.release())
	}
	done, err := u.b.beginPart(u.ctx, t.size)
	if err != nil {
		return errors.Join(u.broken(), t.release())
	}
	send := func() (err error) {
		defer done()
		defer func() { err = cmp.Or(err, t.release()) }()
		return u.sendPart(number, t)
	}
	if u.b.cfg.UploadParallel > 1 {
		u.group.Go(send)
		return nil
	}
	if err := send(); err != nil {
		u.group.Go(func() error { return err })
		return u.broken()
	}
	return nil
}

func (u *Upload) sendPart(number int, t *part) error {
	select {
	case <-u.created:
	case <-u.ctx.Done():
		return context.Cause(u.ctx)
	}
	if u.failed != nil {
		return u.failed
	}
	if err := t.check(); err != nil {
		return err
	}
	var etag string
	ctx := WithEncryption(u.ctx, u.staged.Encryption)
	err := u.b.do(ctx, OpUploadPart, u.staged.Key, t.size, func(ctx context.Context) (err error) {
		etag, err = u.w.UploadPart(ctx, u.staged.Key, u.staged.UploadID, number, t.reader(), t.size, t.crc)
		return err
	})
	if err != nil {
		return err
	}
	u.b.count(u.ctx, func(c *counters) { c.bytesWritten.Add(t.size) })
	u.mu.Lock()
	defer u.mu.Unlock()
	u.parts[number-1].ETag = etag
	return nil
}

// Seal sends the remaining bytes and waits until all parts are sent. The file is then staged: it is invisible until a
// publisher completes it. After an error the caller must call Discard.
func (u *Upload) Seal() (Staged, error) {
	if u.sealed {
		return Staged{}, model.Failf(model.ReasonInternal, "%s: sealed twice", u.b.URL(u.staged.Key))
	}
	if u.open != nil || len(u.parts) == 0 {
		if u.open == nil {
			u.open = u.newPart() // an empty file has one empty part
		}
		if err := u.send(); err != nil {
			return Staged{}, err
		}
	}
	u.sealed = true
	defer u.cancel(nil)
	if err := u.group.Wait(); err != nil {
		return Staged{}, failure(err)
	}
	u.staged.Parts = u.parts
	if err := u.join(); err != nil {
		return Staged{}, failure(err)
	}
	return u.staged, nil
}

// join makes one part of all parts, if the store requires that. They are joined as a tree, so that each byte belongs to
// few intermediate parts: a store may keep deleted objects for a while, and charge for them.
func (u *Upload) join() error {
	joiner, ok := u.w.(Joiner)
	if !ok || u.b.traits.JoinsParts == 0 {
		return nil
	}
	s := &u.staged
	for len(s.Parts) > 1 {
		groups := slices.Collect(slices.Chunk(s.Parts, u.b.traits.JoinsParts))
		joined := make([]Part, len(groups))
		err := parallel.Each(u.whole, u.b.cfg.UploadParallel, len(groups), func(i int) error {
			if len(groups[i]) == 1 {
				joined[i] = groups[i][0]
				return nil
			}
			ctx := WithEncryption(u.whole, s.Encryption)
			return u.b.do(ctx, OpUploadPart, s.Key, 0, func(ctx context.Context) (err error) {
				joined[i], err = joiner.JoinParts(ctx, s.Key, s.UploadID, groups[i])
				return err
			})
		})
		if err != nil {
			return err
		}
		s.Parts, s.PartBytes = joined, s.Bytes
	}
	return nil
}

// Discard removes an upload that will not be published, sealed or not. It may be called again. ctx may outlive the
// context of Stage. gc removes the upload if Discard fails. Parts that a store shares among the uploads of a key stay,
// because those of another attempt would be removed with them.
func (u *Upload) Discard(ctx context.Context) error {
	u.sealed = true
	var err error
	if u.open != nil {
		u.open.end()
		err = u.open.release()
		u.open = nil
	}
	u.cancel(errDiscarded)
	_ = u.group.Wait() // Write or Seal reported its error already, or it has no effect any more
	if u.staged.UploadID == "" || u.b.traits.SharesParts {
		return err
	}
	return errors.Join(err, u.b.AbortUpload(ctx, u.staged.Key, u.staged.UploadID))
}

var errDiscarded = errors.New("the upload was discarded")
