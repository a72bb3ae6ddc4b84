package storage

import (
	"context"
	"errors"
	"io/fs"
	"sync/atomic"
)

// IsForbidden reports whether a store or a file system refuses a kind of request: for lack of a right, or because it
// does not offer it. A repetition does not help.
func IsForbidden(err error) bool {
	return errors.Is(err, fs.ErrPermission) || IsKind(err, Unsupported)
}

type refusalKey struct{}

// WithExcuses returns a context for work that must succeed although its cleaning is forbidden. The caller reports the
// result of Excused to the user.
func WithExcuses(ctx context.Context) context.Context {
	return context.WithValue(ctx, refusalKey{}, new(atomic.Pointer[error]))
}

// Excuse takes the error of a request that only serves cleaning. If the request is forbidden and ctx is a result of
// WithExcuses, Excuse records the error and returns nil. Otherwise it returns the error.
func Excuse(ctx context.Context, err error) error {
	first, excuses := ctx.Value(refusalKey{}).(*atomic.Pointer[error])
	if !excuses || !IsForbidden(err) {
		return err
	}
	first.CompareAndSwap(nil, &err)
	return nil
}

// Excused returns the first error that Excuse has recorded, or nil.
func Excused(ctx context.Context) error {
	if first, excuses := ctx.Value(refusalKey{}).(*atomic.Pointer[error]); excuses && first.Load() != nil {
		return *first.Load()
	}
	return nil
}
