package storage

import (
	"context"
	"errors"
	"io"
)

type replacingKey struct{}

// CompletionCondition returns the condition under which a store completes an upload, if it supports one.
func CompletionCondition(ctx context.Context) Condition {
	return Condition{Absent: ctx.Value(replacingKey{}) == nil}
}

// WriteObject makes an object of the bytes that write writes, which are about size. Readers find the earlier object or
// the complete new one. Without replace, an earlier object is an error of kind Exists. S3 gets no condition for that,
// so an object is replaced that arrives between the last check and the next request.
func (b *Bucket) WriteObject(ctx context.Context, key string, size int64, replace bool, buffers *Buffers,
	write func(io.Writer) error) (err error) {
	if replace {
		ctx = context.WithValue(ctx, replacingKey{}, true)
	}
	up, err := b.Stage(ctx, key, StageOptions{PartBytes: buffers.PartBytes(size, size), Buffers: buffers})
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, up.Discard(context.WithoutCancel(ctx)))
		}
	}()
	if err := write(up); err != nil {
		return err
	}
	s, err := up.Seal()
	if err != nil {
		return err
	}
	if !replace {
		if _, err := b.stat(ctx, key); err == nil {
			return failure(&Error{Op: OpCompleteUpload, Where: b.URL(key), Kind: Exists, Tries: 1,
				Err: errors.New("another process wrote this object")})
		} else if !IsKind(err, NotFound) {
			return failure(err)
		}
	}
	_, err = b.Complete(ctx, s)
	return err
}
