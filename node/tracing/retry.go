package tracing

import (
	"fmt"
	"net/http"
	"strconv"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// refusal is an answer of a receiver that has not accepted a trace. Other errors are those of the connection, after
// which a request may always be repeated.
type refusal struct {
	error
	retryable bool          // by the tables in the specification of OTLP
	pause     time.Duration // that the receiver asks for before the next try; 0 for none
}

// httpRefusal classifies an answer whose status is not one of success.
func httpRefusal(resp *http.Response) *refusal {
	r := &refusal{error: fmt.Errorf("it answers %d %s", resp.StatusCode, http.StatusText(resp.StatusCode))}
	switch resp.StatusCode {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		r.retryable = true
	}
	after := resp.Header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(after, 10, 31); err == nil {
		r.pause = time.Duration(seconds) * time.Second
	} else if at, err := http.ParseTime(after); err == nil {
		r.pause = time.Until(at)
	}
	return r
}

// grpcRefusal classifies the error of a call.
func grpcRefusal(err error) *refusal {
	r := &refusal{error: err}
	s := status.Convert(err)
	switch s.Code() {
	case codes.Canceled, codes.DeadlineExceeded, codes.Aborted, codes.OutOfRange, codes.Unavailable, codes.DataLoss:
		r.retryable = true
	}
	for _, detail := range s.Details() {
		if info, ok := detail.(*errdetails.RetryInfo); ok {
			r.pause = info.GetRetryDelay().AsDuration()
			r.retryable = r.retryable || s.Code() == codes.ResourceExhausted
		}
	}
	return r
}
