package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/model"
)

// Kind classifies the failure of a request by the possible reactions to it.
type Kind uint8

// The kinds. Requests that fail with one of the first four are repeated; the others are final.
const (
	Unavailable Kind = iota // 5xx, a broken connection, a truncated body
	Throttled               // 503 SlowDown, 429
	Timeout                 // no answer within the time of one try
	Conflict                // 409: another client was writing the same object

	NotFound     // no such object
	NoBucket     // no such bucket
	NoUpload     // no such upload: completed, aborted or expired
	Denied       // no permission, or no credentials
	Precondition // 412 from a Backend; a Bucket returns Changed or Exists instead
	Changed      // the object is not the version that was planned
	Exists       // the object must not exist, but it does
	BadParts     // the parts are not those that were uploaded
	Lost         // a staged upload does not exist any more, and there is no object
	Full         // no space, or a quota is used up
	TooLarge     // larger than a limit of Sluice
	Unsupported  // the store does not support the request
	Invalid      // the store cannot interpret the request: wrong region, endpoint or name
	Pending      // the store may still be making an object, so the outcome is unknown
)

var kindNames = [...]string{
	"unavailable", "throttled", "timeout", "conflict", "not found", "no such bucket", "no such upload", "denied",
	"precondition failed", "changed", "exists", "bad parts", "lost", "full", "too large", "unsupported", "invalid",
	"pending",
}

func (k Kind) String() string { return kindNames[k] }

// retryable reports whether the same request may succeed a moment later.
func (k Kind) retryable() bool { return k <= Conflict }

// KindOfStatus returns the kind for an HTTP status. It is used if the error code of the store is missing or unknown.
func KindOfStatus(status int) Kind {
	switch status {
	case http.StatusNotFound:
		return NotFound
	case http.StatusUnauthorized, http.StatusForbidden:
		return Denied
	case http.StatusConflict:
		return Conflict
	case http.StatusPreconditionFailed:
		return Precondition
	case http.StatusRequestedRangeNotSatisfiable:
		return Changed
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		return Throttled
	case http.StatusRequestTimeout:
		return Unavailable
	case http.StatusInsufficientStorage:
		return Full
	case http.StatusNotImplemented, http.StatusMethodNotAllowed:
		return Unsupported
	}
	if status >= 500 || status/100 == 2 { // a successful answer that could not be parsed was truncated
		return Unavailable
	}
	return Invalid
}

// reason returns the failure reason of a job for the kind.
func (k Kind) reason() model.Reason {
	switch k {
	case NotFound, Changed:
		return model.ReasonInput
	case NoBucket, Denied, Unsupported, Invalid, TooLarge:
		return model.ReasonUser
	case Exists:
		return model.ReasonConflict
	case Full:
		return model.ReasonDiskFull
	case Lost:
		return model.ReasonFilesLost
	case Pending:
		return model.ReasonPending
	}
	return model.ReasonIO
}

// Error is a request that finally failed. errors.Is finds fs.ErrNotExist, fs.ErrPermission, fs.ErrExist and
// errors.ErrUnsupported in it. Every Bucket method returns it in a *model.Failure, or returns the error of the context.
type Error struct {
	Op     Op
	Where  string // URL of the object or prefix
	Kind   Kind
	Status int    // HTTP status; 0 if there was no answer
	Code   string // error code of the store
	Tries  int
	Region string // region of the bucket, if the answer names another one
	Advice string // what the user can do, if the error does not make it clear
	Err    error
	// Renewed reports that the store has refused the credentials, and that the next try has others. The request is then
	// repeated once.
	Renewed bool
	// RetryAfter is the pause that a server asks for with an error of kind Throttled.
	RetryAfter time.Duration

	neverAnswered bool
}

func (e *Error) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s: ", e.Where, e.Op)
	switch {
	case e.Kind == Changed || e.Kind == Exists || e.Kind == Lost || e.Kind == TooLarge:
		// The message of the cause is sufficient.
	case e.Code != "" && e.Status != 0:
		fmt.Fprintf(&b, "%d %s: ", e.Status, e.Code)
	case e.Status != 0:
		fmt.Fprintf(&b, "%d: ", e.Status)
	}
	if e.Err != nil {
		b.WriteString(redact.Error(e.Err).Error())
	} else {
		b.WriteString(e.Kind.String())
	}
	if e.Tries > 1 {
		fmt.Fprintf(&b, " (tried %d times)", e.Tries)
	}
	if e.Advice != "" {
		b.WriteString("; " + e.Advice)
	}
	return redact.URLs(b.String())
}

// Unwrap returns the cause, unless that is the end of a connection: readers would take it for the end of their file.
func (e *Error) Unwrap() error {
	if errors.Is(e.Err, io.EOF) || errors.Is(e.Err, io.ErrUnexpectedEOF) {
		return nil
	}
	return e.Err
}

// Is matches the errors of package fs.
func (e *Error) Is(target error) bool {
	switch target {
	case fs.ErrNotExist:
		return e.Kind == NotFound || e.Kind == NoBucket
	case fs.ErrPermission:
		return e.Kind == Denied
	case fs.ErrExist:
		return e.Kind == Exists
	case errors.ErrUnsupported:
		return e.Kind == Unsupported
	}
	return false
}

// Unreached classifies the failure for model.UnreachedBy.
func (e *Error) Unreached() model.Unreached {
	if e.RetryAfter > maxRetryAfter { // the server has stated that a short wait is in vain
		return ""
	}
	switch e.Kind {
	case Unavailable, Throttled, Timeout:
		return model.UnreachedOutage
	case NotFound, NoBucket, Denied, Changed, Unsupported, Invalid: // a wrong endpoint can give each of these answers
		return model.UnreachedRefused
	}
	return ""
}

// IsKind reports whether err is a failed request of one of the kinds.
func IsKind(err error, kinds ...Kind) bool {
	var e *Error
	return errors.As(err, &e) && slices.Contains(kinds, e.Kind)
}

// asError returns the *Error in the chain of err. Any other error is one of the connection.
func asError(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return &Error{Kind: Timeout, Err: errors.New("no answer in time")}
	}
	return &Error{Kind: Unavailable, Err: err}
}

// failure converts an *Error to a *model.Failure. It returns errors of the context unchanged.
func failure(err error) error {
	if err == nil {
		return nil
	}
	if _, ok := errors.AsType[*model.Failure](err); ok {
		return err
	}
	var e *Error
	if !errors.As(err, &e) {
		return err
	}
	return model.AsFailure(err, e.Kind.reason())
}
