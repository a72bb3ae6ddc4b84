package storage

import (
	"context"
	"errors"
	"net/http"
)

// A proxy answers 404 while it has no route to the store. If that counted as a missing object, old files would seem to
// be removed, and a commit that has happened would seem to be absent.

// errForeign is the cause of a ForeignNotFound.
var errForeign = errors.New("a proxy or another server has answered, and not the store")

// ForeignNotFound returns the error of a Backend for the status 404 in an answer that has neither the error body nor
// the headers of its store. It is an outage, and says nothing about the object.
func ForeignNotFound() *Error {
	return &Error{Kind: Unavailable, Status: http.StatusNotFound, Err: errForeign,
		Advice: "check the store's endpoint, and the proxy in front of it"}
}

// IsForeign reports whether an error is a ForeignNotFound.
func IsForeign(err error) bool { return errors.Is(err, errForeign) }

// errUnconfirmed is the cause of a missing object of which only a HEAD request has told.
var errUnconfirmed = errors.New("the object seems to be missing")

// head requests the metadata of an object. The answer to HEAD has no body, and some stores add no header of their own.
// So a foreign 404 is not repeated, and results in errUnconfirmed.
func (b *Bucket) head(ctx context.Context, key string) (info Info, err error) {
	err = b.do(ctx, OpHead, key, 0, func(ctx context.Context) (err error) {
		if info, err = b.backend.Head(ctx, key); IsForeign(err) {
			return &Error{Kind: NotFound, Err: errUnconfirmed}
		}
		return err
	})
	return info, err
}

// confirm is head for an object that seems to be missing. It reads one byte, because a refused read has a body.
func (b *Bucket) confirm(ctx context.Context, key string) (info Info, err error) {
	err = b.do(ctx, OpGet, key, 0, func(ctx context.Context) error {
		body, _, err := b.backend.Get(ctx, key, Range{0, 1}, "")
		if err == nil {
			_ = body.Close() // it is not needed
		} else if !IsKind(err, Changed) { // an empty object lacks the range
			return err
		}
		info, err = b.backend.Head(ctx, key) // a read does not return all metadata in every store
		return err
	})
	return info, err
}
