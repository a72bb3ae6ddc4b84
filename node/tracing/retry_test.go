package tracing

import (
	"log/slog"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"
)

func TestOnlyRetryableAnswersAreTriedAgain(t *testing.T) {
	for _, c := range []struct {
		status     int
		retryAfter string
		tries      int32
	}{
		{400, "", 1}, {401, "", 1}, {404, "", 1}, {413, "", 1}, {500, "", 1}, {307, "", 1}, {400, "0", 1},
		{429, "", 3}, {502, "", 3}, {503, "0", 3}, {504, "", 3}, {429, "3600", 1},
	} {
		var tries atomic.Int32
		url := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			tries.Add(1)
			w.Header().Set("Retry-After", c.retryAfter)
			w.WriteHeader(c.status)
		})
		q := NewQueue(variables{endpoint: url}.config(t), slog.New(slog.DiscardHandler))
		q.pauses = []time.Duration{0, 0}
		if err := q.send(t.Context(), t.Context(), succeeded()); err == nil || tries.Load() != c.tries {
			t.Errorf("%+v: got %d tries and the error %v, want an error", c, tries.Load(), err)
		}
	}
}

func TestRetryableCodesOfGRPC(t *testing.T) {
	for code, want := range map[codes.Code]bool{
		codes.InvalidArgument: false, codes.Unauthenticated: false, codes.Internal: false, codes.ResourceExhausted: false,
		codes.Unavailable: true, codes.DeadlineExceeded: true, codes.Aborted: true,
	} {
		if got := grpcRefusal(status.Error(code, "no")).retryable; got != want {
			t.Errorf("%v: retryable is %v, want %v", code, got, want)
		}
	}
	s, err := status.New(codes.ResourceExhausted, "later").
		WithDetails(&errdetails.RetryInfo{RetryDelay: durationpb.New(7 * time.Second)})
	if err != nil {
		t.Fatal(err)
	}
	if r := grpcRefusal(s.Err()); !r.retryable || r.pause != 7*time.Second {
		t.Errorf("with RetryInfo: got %+v, want a retry after 7s", r)
	}
}

func TestTheCaseOfKeywordsDoesNotMatter(t *testing.T) {
	for _, protocol := range []string{"OTEL_EXPORTER_OTLP_PROTOCOL", "OTEL_EXPORTER_OTLP_TRACES_PROTOCOL"} {
		c := variables{
			endpoint: "127.0.0.1:1", protocol: "gRPC", "OTEL_TRACES_EXPORTER": "Console, OTLP",
			"OTEL_EXPORTER_OTLP_INSECURE": "True", "OTEL_TRACES_SAMPLER": "ParentBased_TraceIdRatio",
			"OTEL_TRACES_SAMPLER_ARG": "0.5",
		}.config(t)
		if c == nil || !c.grpc || c.endpoint.Scheme != "http" || !c.byParent || c.ratio != 0.5 {
			t.Errorf("%s: got %+v, want gRPC without TLS, and half of the traces without a parent", protocol, c)
		}
	}
}
