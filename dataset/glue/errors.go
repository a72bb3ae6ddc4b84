package glue

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/model"
)

// Limits on the repetition of a call. Its pauses add up to about half a minute. The coordinator then decides whether the
// job waits longer.
const (
	maxTries = 10
	// maxUnanswered is lower, because the usual cause is a wrong address or a missing route.
	maxUnanswered = 4
	firstPause    = 100 * time.Millisecond
	maxPause      = 10 * time.Second
)

// Codes of Glue's errors.
const (
	notFound      = "EntityNotFoundException"
	alreadyExists = "AlreadyExistsException"
	overtaken     = "ConcurrentModificationException"
)

// passing has the codes of the errors after which a call, or a part of a batch, is repeated.
var passing = map[string]struct{}{
	"InternalServiceException": {}, "OperationTimeoutException": {}, "ThrottlingException": {},
}

// pause returns the time to wait after a try, counted from 1. It varies, so that throttled jobs do not return together.
func pause(try int) time.Duration {
	longest := min(firstPause<<min(try, maxTries), maxPause)
	return longest/2 + rand.N(longest/2) //nolint:gosec // no secret
}

// pauseAfter is pause for a try that has failed. Its error ends the repetition.
func pauseAfter(try int, cause error) (time.Duration, error) {
	if unsent, ok := errors.AsType[*smithyhttp.RequestSendError](cause); ok && try >= maxUnanswered {
		return 0, &retry.MaxAttemptsError{Attempt: try, Err: unsent}
	}
	return pause(try), nil
}

// codeOf returns the code of an error that Glue has sent, and otherwise "".
func codeOf(err error) string {
	if sent, ok := errors.AsType[smithy.APIError](err); ok {
		return sent.ErrorCode()
	}
	return ""
}

// outage is an error that may pass by itself.
type outage struct{ error }

func (outage) Unreached() model.Unreached { return model.UnreachedOutage }

// loginError is a failure to get credentials.
type loginError struct{ cause error }

func (e loginError) Unwrap() error { return e.cause }

func (e loginError) Error() string {
	return fmt.Sprintf("there are no credentials for AWS: set AWS_PROFILE or AWS_ACCESS_KEY_ID, or log in again (%.130v)",
		e.cause)
}

var errPartOfBatch = outage{errors.New("it keeps leaving out a part of each request")}

// failure returns the error of a call for the user, and nil for nil. action completes "Glue cannot".
func failure(action string, err error) error {
	if err == nil || errors.Is(err, context.Canceled) {
		return err
	}
	_, persists := errors.AsType[*retry.MaxAttemptsError](err)
	if login, ok := errors.AsType[loginError](err); ok {
		err = login
	} else if sent, ok := errors.AsType[smithy.APIError](err); ok {
		err = errors.New(sent.ErrorCode() + ": " + sent.ErrorMessage())
	} else if unsent, ok := errors.AsType[*smithyhttp.RequestSendError](err); ok {
		err = unsent.Err
	}
	if err = redact.Error(err); persists {
		return model.Failf(model.ReasonIO, "Glue cannot %s: %w", action, outage{err})
	}
	return model.Failf(model.ReasonUser, "Glue cannot %s: %w", action, err)
}
