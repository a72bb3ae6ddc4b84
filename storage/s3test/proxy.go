package s3test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/storage"
)

// Request describes a request to the proxy.
type Request struct {
	Op     storage.Op
	Bucket string
	Key    string // "" for requests to the bucket
	Query  url.Values

	hostStyle bool
}

// Action is the effect of a rule on a request. The zero value forwards the request. Fields are applied in this order.
type Action struct {
	Delay time.Duration // wait first
	Do    func()        // then call this function, which simulates another client
	Hang  bool          // no answer until the client cancels the request
	Reset bool          // the connection is reset, and the request is not forwarded
	// Status and Code are returned as an error, and the request is not forwarded. With status 200 the body has the error,
	// as S3 does if completing an upload takes long.
	Status int
	Code   string
	// Pretend returns success without forwarding the request.
	Pretend bool
	// LoseAnswer forwards the request and resets the connection instead of answering.
	LoseAnswer bool
	// Late resets the connection and forwards the request after this time, like a store that continues although no client
	// waits for the answer. Then is called afterwards.
	Late time.Duration
	// Then is called after the store has answered and before the client receives the answer.
	Then func()
	// CutAfter sends this number of bytes of the answer's body and resets the connection. -1 disables it.
	CutAfter int64
}

// Rule defines to which requests an Action is applied.
type Rule struct {
	Ops   []storage.Op // kinds of requests; empty for all
	Key   string       // text in the key
	Skip  int          // number of matching requests to skip
	Times int          // how often to apply the action; 0 for no limit
	// Rate is the share of the matching requests to which the action is applied; 0 stands for all. The proxy's seed and
	// the order of the requests determine which ones.
	Rate float64
	Action

	mu    sync.Mutex
	seen  int
	fired int
}

// Fired returns how often the action was applied.
func (r *Rule) Fired() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.fired
}

func (r *Rule) applies(q Request, rng *rand.Rand) bool {
	ok := len(r.Ops) == 0
	for _, op := range r.Ops {
		ok = ok || op == q.Op
	}
	if !ok || !strings.Contains(q.Key, r.Key) {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen++
	usedUp := r.Times > 0 && r.fired == r.Times
	if r.seen <= r.Skip || usedUp || (r.Rate > 0 && rng.Float64() >= r.Rate) {
		return false
	}
	r.fired++
	return true
}

// Proxy forwards requests to a server and injects faults. It stops at the end of the test.
type Proxy struct {
	URL string

	target    *url.URL
	transport *http.Transport
	mu        sync.Mutex // guards the following fields
	latency   time.Duration
	rules     []*Rule
	habits    Habits
	rng       *rand.Rand
	requests  map[storage.Op]int
}

// NewProxy starts a proxy for an endpoint. The signatures of requests remain valid, because the proxy forwards the host
// name.
func NewProxy(tb testing.TB, endpoint string) *Proxy {
	tb.Helper()
	target, err := url.Parse(endpoint)
	if err != nil {
		tb.Fatal(err)
	}
	p := &Proxy{target: target, requests: map[storage.Op]int{}, rng: rand.New(rand.NewPCG(1, 2)),
		transport: &http.Transport{MaxIdleConns: 1024, MaxIdleConnsPerHost: 1024, DisableCompression: true}}
	server := httptest.NewServer(p)
	p.URL = server.URL
	tb.Cleanup(func() {
		p.Clear()
		server.CloseClientConnections()
		server.Close()
		p.transport.CloseIdleConnections()
	})
	return p
}

// Latency delays every request.
func (p *Proxy) Latency(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.latency = d
}

// Add appends a rule. The first rule that matches a request is applied. The proxy keeps the pointer, so the rule must
// not be copied.
func (p *Proxy) Add(r *Rule) *Rule {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rules = append(p.rules, r)
	return r
}

// Clear removes all rules, the latency and the habits.
func (p *Proxy) Clear() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rules = nil
	p.latency = 0
	p.habits = Habits{}
}

// Requests returns how many requests of a kind arrived.
func (p *Proxy) Requests(op storage.Op) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.requests[op]
}

// decide counts a request and returns its action.
func (p *Proxy) decide(q Request) (Action, time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.requests[q.Op]++
	for _, r := range p.rules {
		if r.applies(q, p.rng) {
			return r.Action, p.latency
		}
	}
	return Action{}, p.latency
}

// ServeHTTP implements http.Handler.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	q := parse(r)
	a, latency := p.decide(q)
	if !pause(r.Context(), latency+a.Delay) {
		return
	}
	if a.Do != nil {
		a.Do()
	}
	p.mu.Lock()
	habits := p.habits
	p.mu.Unlock()
	if habits != (Habits{}) {
		if refused, header, ok := habits.refusal(r, q); ok {
			for name, values := range header {
				w.Header()[name] = values
			}
			drain(r)
			answerError(w, r, refused)
			return
		}
	}
	switch {
	case a.Hang:
		drain(r) // otherwise the server does not notice that the client disconnected
		<-r.Context().Done()
	case a.Reset:
		reset(w)
	case a.Late > 0:
		p.passLater(r, a)
		reset(w)
	case a.Status != 0:
		drain(r)
		answerError(w, r, a)
	case a.Pretend:
		drain(r)
		pretend(w, q)
	default:
		p.forward(w, r, q, habits, a)
	}
}

// passLater forwards a request after its client has given up.
func (p *Proxy) passLater(r *http.Request, a Action) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	out := r.Clone(context.WithoutCancel(r.Context()))
	out.URL.Scheme = p.target.Scheme
	out.URL.Host = p.target.Host
	out.RequestURI = ""
	out.Body, out.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	time.AfterFunc(a.Late, func() {
		if resp, err := p.transport.RoundTrip(out); err == nil {
			_, _ = io.Copy(io.Discard, resp.Body)
			_ = resp.Body.Close()
		}
		if a.Then != nil {
			a.Then()
		}
	})
}

// forward forwards a request, and returns its answer as the action defines.
func (p *Proxy) forward(w http.ResponseWriter, r *http.Request, q Request, habits Habits, a Action) {
	out := r.Clone(r.Context())
	out.URL.Scheme, out.URL.Host = p.target.Scheme, p.target.Host
	out.RequestURI = ""
	out.Header.Del("Expect")
	if r.ContentLength == 0 {
		out.Body = nil
	}
	if habits != (Habits{}) {
		if err := habits.translate(out, q); err != nil {
			reset(w)
			return
		}
	}
	resp, err := p.transport.RoundTrip(out)
	if err != nil {
		reset(w)
		return
	}
	defer resp.Body.Close() //nolint:errcheck // the body was read
	if a.Then != nil {
		a.Then()
	}
	if a.LoseAnswer {
		_, _ = io.Copy(io.Discard, resp.Body)
		reset(w)
		return
	}
	for name, values := range resp.Header {
		w.Header()[name] = values
	}
	if habits.UploadsByKey {
		w.Header().Set("Server", "MinIO")
	}
	if habits.HidesMissing && q.Op == storage.OpHead && resp.StatusCode == http.StatusNotFound {
		resp.StatusCode = http.StatusForbidden
	}
	w.WriteHeader(resp.StatusCode)
	if a.CutAfter != 0 {
		_, _ = io.CopyN(w, resp.Body, max(0, a.CutAfter))
		_ = http.NewResponseController(w).Flush()
		reset(w)
		return
	}
	if _, err := io.Copy(w, resp.Body); err != nil && !errors.Is(err, context.Canceled) {
		panic(http.ErrAbortHandler) // the client must not mistake the interruption for the end of the body
	}
}

// parse returns the kind of a request, the bucket and the key.
func parse(r *http.Request) Request {
	q := Request{Query: r.URL.Query()}
	q.Bucket, q.hostStyle = bucketOfHost(r.Host)
	if q.hostStyle {
		q.Key = strings.TrimPrefix(r.URL.Path, "/")
	} else {
		q.Bucket, q.Key, _ = strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	}
	has := q.Query.Has
	switch r.Method {
	case http.MethodHead:
		q.Op = storage.OpHead
	case http.MethodGet:
		switch {
		case has("uploadId"):
			q.Op = storage.OpListParts
		case has("uploads"):
			q.Op = storage.OpListUploads
		case q.Key == "":
			q.Op = storage.OpList
		default:
			q.Op = storage.OpGet
		}
	case http.MethodPut:
		q.Op = storage.OpPut
		if has("partNumber") {
			q.Op = storage.OpUploadPart
		}
	case http.MethodDelete:
		q.Op = storage.OpDelete
		if has("uploadId") {
			q.Op = storage.OpAbortUpload
		}
	case http.MethodPost:
		switch {
		case has("delete"):
			q.Op = storage.OpDeleteMany
		case has("uploads"):
			q.Op = storage.OpCreateUpload
		default:
			q.Op = storage.OpCompleteUpload
		}
	}
	return q
}

func pause(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return true
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-t.C:
		return true
	}
}

// drain reads a request's body, so that its connection can be reused.
func drain(r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) }

// reset closes a connection so that the client receives a reset instead of an end of file.
func reset(w http.ResponseWriter) {
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = conn.Close()
}

// answerError returns an error in the format of S3.
func answerError(w http.ResponseWriter, r *http.Request, a Action) {
	w.Header().Set("Content-Type", "application/xml")
	w.Header().Set("X-Amz-Request-Id", "played")
	w.WriteHeader(a.Status)
	if r.Method != http.MethodHead {
		_, _ = fmt.Fprintf(w,
			"<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Error><Code>%s</Code><Message>played by a test</Message></Error>",
			a.Code)
	}
}

// pretend answers as if the request had been performed.
func pretend(w http.ResponseWriter, q Request) {
	const etag = "\"0123456789abcdef0123456789abcdef\""
	switch q.Op {
	case storage.OpDelete, storage.OpAbortUpload:
		w.WriteHeader(http.StatusNoContent)
	case storage.OpCompleteUpload:
		w.Header().Set("Content-Type", "application/xml")
		_, _ = fmt.Fprintf(w,
			"<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<CompleteMultipartUploadResult><Bucket>%s</Bucket><Key>%s</Key>"+
				"<ETag>&quot;0123456789abcdef0123456789abcdef-1&quot;</ETag></CompleteMultipartUploadResult>", q.Bucket, q.Key)
	default:
		w.Header().Set("ETag", etag)
	}
}
