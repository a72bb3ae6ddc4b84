package storage

import (
	"errors"
	"net"
	"net/url"
	"strings"

	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/model"
)

// maxOutagePlace is the length above which the URL of an object is left out if the network has failed.
const maxOutagePlace = 40

// DescribeOutage returns the message for an error that is an outage. A job repeats such a request for minutes, and its
// failure adds how long it has waited and what has become of the output. So this message has only the first cause,
// without its tries and without the attempts to clean up, which have failed in the same way.
func DescribeOutage(err error) string {
	if request, ok := errors.AsType[*Error](err); ok && request.Unreached() == model.UnreachedOutage {
		return request.brief().Error()
	}
	// The innermost failure names the catalog or the file.
	f, ok := errors.AsType[*model.Failure](errors.Unwrap(err))
	if ok && model.UnreachedBy(f, nil) == model.UnreachedOutage {
		return DescribeOutage(f)
	}
	first, _, _ := strings.Cut(redact.URLs(err.Error()), "\n")
	return first
}

// brief returns a copy without the details that do not matter in an outage.
func (e *Error) brief() *Error {
	e = new(*e)
	e.Tries = 0
	if errors.As(e.Err, new(*net.OpError)) {
		if u, err := url.Parse(e.Where); err == nil && len(e.Where) > maxOutagePlace {
			e.Where = u.Scheme + "://" + u.Host
		}
		if !e.neverAnswered { // the advice is about a wrong address
			e.Advice = ""
		}
	}
	return e
}
