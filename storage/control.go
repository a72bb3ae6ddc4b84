package storage

import (
	"bytes"
	"context"
	"errors"

	"github.com/sluice-engine/sluice/model"
)

// PutAbsent writes a small object if its key has none, and returns its ETag. If there is an object, the error has kind
// Exists, unless mine reports that its content comes from this caller: an earlier try succeeded and its answer was
// lost, or the step is repeated after a crash. If mine is nil, the content must equal body.
func (b *Bucket) PutAbsent(ctx context.Context, key string, body []byte,
	mine func(existing []byte) bool) (Info, error) {
	if mine == nil {
		mine = func(existing []byte) bool { return bytes.Equal(existing, body) }
	}
	info, err := b.putIf(ctx, key, body, Condition{Absent: true}, mine)
	if IsKind(err, Precondition) {
		err = &Error{Op: OpPut, Where: b.URL(key), Kind: Exists, Tries: 1,
			Err: errors.New("another process wrote this object")}
	}
	return info, failure(err)
}

// Replace overwrites a small object if it still has the given ETag. If the object was changed or removed, the error has
// kind Changed. If the object equals body, an earlier try succeeded and its answer was lost.
//
// MinIO ignores the condition if there is no object, and creates one. Therefore Replace first checks that the object
// exists. An object that is removed after this check can still be created again.
func (b *Bucket) Replace(ctx context.Context, key string, body []byte, etag string) (Info, error) {
	if etag == "" {
		return Info{}, model.Failf(model.ReasonInternal, "%s: replacing an object without its ETag", b.URL(key))
	}
	mine := func(existing []byte) bool { return bytes.Equal(existing, body) }
	info, err := b.stat(ctx, key)
	if err == nil {
		info, err = b.putIf(ctx, key, body, Condition{ETag: etag}, mine)
	}
	if IsKind(err, Precondition, NotFound) {
		err = &Error{Op: OpPut, Where: b.URL(key), Kind: Changed, Tries: 1,
			Err: errors.New("another process changed or removed this object")}
	}
	return info, failure(err)
}

// maxRaces limits how often a conditional put is repeated because the existing object was removed before it could be
// read.
const maxRaces = 4

// putIf puts an object under a condition. If the condition is not met, it reads the existing object and succeeds if
// mine accepts it.
func (b *Bucket) putIf(ctx context.Context, key string, body []byte, cond Condition,
	mine func([]byte) bool) (Info, error) {
	w, err := b.writable(OpPut, key)
	if err != nil {
		return Info{}, err
	}
	if err := b.changes.await(ctx, key); err != nil {
		return Info{}, err
	}
	for race := 0; ; race++ {
		info := Info{Key: key, Size: int64(len(body))}
		err := b.do(ctx, OpPut, key, int64(len(body)), func(ctx context.Context) (err error) {
			info.ETag, err = w.Put(ctx, key, body, cond)
			return err
		})
		if err == nil {
			b.changes.note(key)
			b.count(ctx, func(c *counters) { c.bytesWritten.Add(int64(len(body))) })
			return info, nil
		}
		if !IsKind(err, Precondition) {
			return Info{}, err
		}
		existing, info, gerr := b.get(ctx, key, b.cfg.MaxControlBytes)
		switch {
		case gerr == nil && mine(existing):
			return info, nil
		case gerr == nil:
			return Info{}, err
		case !IsKind(gerr, NotFound, TooLarge):
			return Info{}, gerr
		case IsKind(gerr, TooLarge) || !cond.Absent || race == maxRaces:
			return Info{}, err
		}
		// The existing object was removed after the put failed, so the put can succeed now.
	}
}

// Outcome is the result of a conditional delete.
type Outcome uint8

// The outcomes. A delete whose answer was lost results in Gone.
const (
	Deleted Outcome = iota
	Gone            // the object did not exist
	Kept            // another object has the key and was not removed
)

func (o Outcome) String() string { return [...]string{"deleted", "gone", "kept"}[o] }

// DeleteIf removes an object if it still has the size and ETag of want. This takes one request if Probe found that the
// store checks the condition of a delete. Otherwise DeleteIf reads the metadata first, and an object that is written
// between the two requests is lost.
func (b *Bucket) DeleteIf(ctx context.Context, want Info) (Outcome, error) {
	w, err := b.writable(OpDelete, want.Key)
	if err != nil {
		return Kept, err
	}
	if want.ETag == "" {
		return Kept, model.Failf(model.ReasonInternal, "%s: deleting an object without its ETag", b.URL(want.Key))
	}
	if err := b.changes.await(ctx, want.Key); err != nil {
		return Kept, err
	}
	able := b.abilities.Load()
	if able == nil || !able.DeleteIfMatch {
		now, err := b.stat(ctx, want.Key)
		switch {
		case IsKind(err, NotFound):
			return Gone, nil
		case err != nil:
			return Kept, failure(err)
		case now.Size != want.Size || now.ETag != want.ETag:
			return Kept, nil
		}
	}
	err = b.do(ctx, OpDelete, want.Key, 0, func(ctx context.Context) error { return w.Delete(ctx, want.Key, want.ETag) })
	if IsKind(err, Unsupported) {
		err = b.do(ctx, OpDelete, want.Key, 0, func(ctx context.Context) error { return w.Delete(ctx, want.Key, "") })
	}
	switch {
	case err == nil:
		b.changes.note(want.Key)
		return Deleted, nil
	case IsKind(err, NotFound):
		return Gone, nil
	case IsKind(err, Precondition):
		// The object was changed, or an earlier try removed it and its answer was lost.
		if _, err := b.stat(ctx, want.Key); IsKind(err, NotFound) {
			return Gone, nil
		} else if err != nil {
			return Kept, failure(err)
		}
		return Kept, nil
	}
	return Kept, failure(err)
}
