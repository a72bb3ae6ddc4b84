package tracing

import (
	"cmp"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	commonv1 "go.opentelemetry.io/proto/otlp/common/v1"
	tracev1 "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

const (
	endpoint    = "OTEL_EXPORTER_OTLP_ENDPOINT"
	timeout     = "OTEL_EXPORTER_OTLP_TIMEOUT"
	parentTrace = "0af7651916cd43dd8448eb211c80319c"
	parentSpan  = "b7ad6b7169203331"
	sampled     = "00-" + parentTrace + "-" + parentSpan + "-01"
	notSampled  = "00-" + parentTrace + "-" + parentSpan + "-00"
)

var noon = time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)

func at(seconds int) time.Time { return noon.Add(time.Duration(seconds) * time.Second) }

func succeeded() *model.JobStatus {
	return &model.JobStatus{
		Job: "j", Name: "nightly \xff", User: "ann", State: model.JobSucceeded, Submitted: at(0), Ended: at(10),
		Receipt: &model.Receipt{RowsOut: 7},
		Stages: []model.StageStatus{
			{Kind: model.TaskMap, Started: at(1), Finished: at(4), WorkSeconds: &model.WorkTime{Reading: 2.5}},
			{Stage: 1, Kind: model.TaskReduce, Started: at(4), Finished: at(9)},
		},
	}
}

type variables map[string]string

// set makes the variables those of the process.
func (v variables) set(t *testing.T) {
	for name, value := range v {
		t.Setenv(name, value)
	}
}

// sent returns the spans that a receiver gets for a job.
func (v variables) sent(t *testing.T, st *model.JobStatus) []*tracev1.Span {
	t.Helper()
	got := make(chan request, 1)
	variables{endpoint: serve(t, decoding(t, got)), timeout: "60000"}.set(t)
	v.set(t)
	if err := Send(st); err != nil {
		t.Fatal(err)
	}
	if len(got) == 0 {
		return nil
	}
	return spansIn((<-got).TracesData)
}

// request is what a receiver got.
type request struct {
	path, key string
	*tracev1.TracesData
}

func spansIn(d *tracev1.TracesData) []*tracev1.Span {
	return d.GetResourceSpans()[0].GetScopeSpans()[0].GetSpans()
}

// decoding decodes the requests of OTLP over HTTP.
func decoding(t *testing.T, got chan<- request) http.HandlerFunc {
	return func(_ http.ResponseWriter, r *http.Request) {
		d := &tracev1.TracesData{}
		body, err := io.ReadAll(r.Body)
		if err == nil {
			err = proto.Unmarshal(body, d)
		}
		if err != nil || r.Method != http.MethodPost || r.Header.Get("Content-Type") != "application/x-protobuf" {
			t.Errorf("%s with %v: %v", r.Method, r.Header, err)
		}
		got <- request{r.URL.Path, r.Header.Get("Api-Key"), d}
	}
}

func serve(t *testing.T, h http.HandlerFunc) string {
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	return s.URL
}

// outline returns the name, the seconds and the failure of each span.
func outline(spans []*tracev1.Span) (lines []string) {
	for _, s := range spans {
		second := func(nanos uint64) int { return time.Unix(0, int64(nanos)).Second() }
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %d-%d %s", s.GetName(), second(s.GetStartTimeUnixNano()),
			second(s.GetEndTimeUnixNano()), s.GetStatus().GetMessage())))
	}
	return lines
}

func valueOf(all []*commonv1.KeyValue, key string) *commonv1.AnyValue {
	for _, a := range all {
		if a.GetKey() == key {
			return a.GetValue()
		}
	}
	return nil
}

func TestAJobIsOneTraceBelowItsParent(t *testing.T) {
	got := make(chan request, 1)
	variables{
		endpoint: serve(t, decoding(t, got)) + "/otlp/", "OTEL_EXPORTER_OTLP_HEADERS": "api-key=a%20b=c, other=1",
		"OTEL_RESOURCE_ATTRIBUTES": "service.name=unused,team=data", "OTEL_SERVICE_NAME": "lake",
		timeout: "60000",
	}.set(t)
	st := succeeded()
	st.TraceParent = sampled
	if err := Send(st); err != nil {
		t.Fatal(err)
	}
	r := <-got
	spans, resource := spansIn(r.TracesData), r.GetResourceSpans()[0].GetResource().GetAttributes()
	want := []string{"sluice repartition 0-10", "plan 0-1", "stage 0: map 1-4", "stage 1: reduce 4-9", "publish 9-10"}
	if !slices.Equal(outline(spans), want) || r.path != "/otlp/v1/traces" || r.key != "a b=c" {
		t.Fatalf("%q to %s with the key %q", outline(spans), r.path, r.key)
	}
	ids := map[string]bool{}
	for i, s := range spans {
		above := hex.EncodeToString(spans[0].GetSpanId())
		ids[string(s.GetSpanId())] = true
		if i == 0 {
			above = parentSpan
		}
		if hex.EncodeToString(s.GetTraceId()) != parentTrace || hex.EncodeToString(s.GetParentSpanId()) != above ||
			len(ids) != i+1 {
			t.Errorf("span %d: %v", i, s)
		}
	}
	if valueOf(resource, "service.name").GetStringValue() != "lake" ||
		valueOf(resource, "team").GetStringValue() != "data" ||
		valueOf(spans[0].GetAttributes(), "sluice.rows_out").GetIntValue() != 7 ||
		valueOf(spans[0].GetAttributes(), "sluice.job.name").GetStringValue() != "nightly \uFFFD" ||
		valueOf(spans[2].GetAttributes(), "sluice.work_seconds.reading").GetDoubleValue() != 2.5 {
		t.Errorf("attributes: %v", r.TracesData)
	}
}

func TestThePartThatFailedHasTheFailure(t *testing.T) {
	for want, change := range map[string]func(*model.JobStatus){
		"plan 0-10 no":            func(st *model.JobStatus) { st.Stages = nil },
		"stage 1: reduce 4-10 no": func(st *model.JobStatus) { st.Stages[1].Finished = time.Time{} },
		"publish 9-10 no":         func(*model.JobStatus) {},
	} {
		st := succeeded()
		st.State, st.Failure = model.JobFailed, &model.Failure{Message: "no"}
		change(st)
		got := outline(variables{}.sent(t, st))
		if got[0] != "sluice repartition 0-10 no" || got[len(got)-1] != want ||
			strings.Count(strings.Join(got, " "), " no") != 2 {
			t.Errorf("%q, want the last %q", got, want)
		}
	}
}

func TestSamplersAndParents(t *testing.T) {
	for _, c := range []struct{ sampler, arg, parent, want string }{
		{"", "", "", "root"}, {"", "", notSampled, "none"}, {"always_on", "", notSampled, "child"},
		{"always_off", "", sampled, "none"}, {"parentbased_always_off", "", sampled, "child"},
		{"parentbased_traceidratio", "0", "", "none"},
		{"traceidratio", "0.6", notSampled, "child"}, {"traceidratio", "0.5", sampled, "none"}, // the id is at 0.52
		{"", "", "01" + sampled[2:] + "-more", "child"}, {"", "", sampled + "-more", "root"},
		{"", "", "00-" + strings.Repeat("0", 32) + "-" + parentSpan + "-01", "root"}, {"", "", "00---", "root"},
	} {
		st := succeeded()
		st.TraceParent = c.parent
		v := variables{"OTEL_TRACES_SAMPLER": cmp.Or(c.sampler, "parentbased_always_on"), "OTEL_TRACES_SAMPLER_ARG": c.arg}
		got := "none"
		if spans := v.sent(t, st); spans != nil {
			got = map[int]string{0: "root", 8: "child"}[len(spans[0].GetParentSpanId())]
		}
		if got != c.want {
			t.Errorf("%+v: got %s, want %s", c, got, c.want)
		}
	}
}

func TestVariablesThatAreWrongOrTurnTracesOff(t *testing.T) {
	url := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("a trace was sent") })
	for _, c := range []struct {
		name, value string
		isWrong     bool
	}{
		{endpoint, "", false}, {"OTEL_SDK_DISABLED", "TRUE", false}, {"OTEL_TRACES_EXPORTER", "none", false},
		{endpoint, "user:secret@" + strings.TrimPrefix(url, "http://"), true},
		{"OTEL_EXPORTER_OTLP_PROTOCOL", "thrift", true}, {"OTEL_RESOURCE_ATTRIBUTES", "team", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv(endpoint, url)
			t.Setenv(c.name, c.value)
			err := Send(succeeded())
			if text := fmt.Sprint(err); (err != nil) != c.isWrong || strings.Contains(text, c.name) != c.isWrong ||
				strings.Contains(text, "secret") {
				t.Errorf("%s: got %v; an error has to name the variable, and no secret", c.value, err)
			}
		})
	}
}

func TestAReceiverWithItsOwnCertificate(t *testing.T) {
	got := make(chan request, 1)
	s := httptest.NewUnstartedServer(decoding(t, got))
	s.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	s.StartTLS()
	defer s.Close()
	v := variables{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT": s.URL + "/mine", timeout: "60000"}
	v.set(t)
	if err := Send(succeeded()); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("without the certificate: %v", err)
	}
	file := filepath.Join(t.TempDir(), "ca.pem")
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	v["OTEL_EXPORTER_OTLP_CERTIFICATE"] = file
	v.set(t)
	if err := Send(succeeded()); err != nil {
		t.Fatal(err)
	}
	if r := <-got; r.path != "/mine" {
		t.Errorf("the path is %s", r.path)
	}
}

func TestAReceiverWithGRPC(t *testing.T) {
	got := make(chan request, 1)
	s := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		r := request{TracesData: &tracev1.TracesData{}}
		r.path, _ = grpc.MethodFromServerStream(stream)
		r.key = strings.Join(metadata.ValueFromIncomingContext(stream.Context(), "api-key"), ",")
		if err := stream.RecvMsg(r.TracesData); err != nil {
			return err
		}
		got <- r
		return stream.SendMsg(&emptypb.Empty{})
	}))
	lis, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() { _ = s.Serve(lis) })
	defer serving.Wait()
	defer s.Stop()
	variables{
		endpoint: lis.Addr().String(), "OTEL_EXPORTER_OTLP_PROTOCOL": "gRPC", "OTEL_EXPORTER_OTLP_INSECURE": "true",
		"OTEL_EXPORTER_OTLP_HEADERS": "Api-Key=k", timeout: "60000",
	}.set(t)
	if err := Send(succeeded()); err != nil {
		t.Fatal(err)
	}
	if r := <-got; !strings.HasSuffix(r.path, "TraceService/Export") || r.key != "k" || len(spansIn(r.TracesData)) != 5 {
		t.Errorf("got %+v, want an export of 5 spans with the key k", r)
	}
}

// hanging answers no request. It closes arrived at the first one.
func hanging(t *testing.T) (url string, arrived <-chan struct{}) {
	first, end := make(chan struct{}), make(chan struct{})
	once := sync.OnceFunc(func() { close(first) })
	url = serve(t, func(http.ResponseWriter, *http.Request) {
		once()
		<-end
	})
	t.Cleanup(func() { close(end) })
	return url, first
}

func TestAReceiverThatFailsIsNamedWithoutItsSecrets(t *testing.T) {
	elsewhere := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("the headers went to another server") })
	moved := serve(t, func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, elsewhere, http.StatusTemporaryRedirect)
	})
	silent, _ := hanging(t)
	for want, v := range map[string]variables{
		"307":     {endpoint: moved, timeout: "60000"},
		"timeout": {endpoint: silent, timeout: "20"},
	} {
		url := v[endpoint]
		v[endpoint] = strings.Replace(url, "//", "//ann:secret@", 1) + "?key=secret"
		v.set(t)
		err := Send(succeeded())
		if text := fmt.Sprint(err); !strings.Contains(text, want) || !strings.Contains(text, url) ||
			strings.Contains(text, "secret") {
			t.Errorf("want %s: %v", want, err)
		}
	}
}

func TestARefusalDoesNotRepeatTheHeaders(t *testing.T) {
	repeats := serve(t, func(w http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		http.Error(w, fmt.Sprintln("refused", r.Header.Get("Authorization"), r.Header.Get("X-Team"), password),
			http.StatusUnauthorized)
	})
	for headers, want := range map[string]string{
		"Authorization=Bearer%20hidden/1, X-Team = hidden-2": "refused Bearer REDACTED REDACTED",
		"Authorization=Basic YW5uOmhpZGRlbg==":               "refused Basic REDACTED  REDACTED",
	} {
		variables{endpoint: repeats, timeout: "60000", "OTEL_EXPORTER_OTLP_HEADERS": headers}.set(t)
		if text := fmt.Sprint(Send(succeeded())); !strings.Contains(text, want) || !strings.Contains(text, "401") {
			t.Errorf("got %s, want 401 and %s", text, want)
		}
	}
}

func TestOnlyACoordinatorTriesAgain(t *testing.T) {
	testpart.Only(t, "slow") // the SDK pauses for seconds
	got := make(chan request, 1)
	var tries atomic.Int32
	t.Setenv(endpoint, serve(t, func(w http.ResponseWriter, r *http.Request) {
		if tries.Add(1) < 3 {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		decoding(t, got)(w, r)
	}))
	if err := Send(succeeded()); err == nil || tries.Load() != 1 {
		t.Fatalf("a command: got %d tries and %v, want one try and an error", tries.Load(), err)
	}
	s, err := Open(func(error) {}) // Close may end the request before its answer
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.Add(*succeeded())
	if r := <-got; len(spansIn(r.TracesData)) != 5 {
		t.Errorf("got %+v, want 5 spans", r)
	}
}

func TestACoordinatorDoesNotWaitForItsReceiver(t *testing.T) {
	url, arrived := hanging(t)
	t.Setenv(endpoint, url)
	var failure error
	s, err := Open(func(err error) { failure = err })
	if err != nil {
		t.Fatal(err)
	}
	for range 1000 { // more than the SDK queues
		s.Add(*succeeded())
	}
	<-arrived
	s.lastWait = time.Millisecond
	if err := s.Close(); err != nil || !strings.Contains(fmt.Sprint(failure), "has not answered within 1ms") {
		t.Errorf("got %v and the failure %v", err, failure)
	}
}
