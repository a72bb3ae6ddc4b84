package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/sluice-engine/sluice/internal/loopback"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
	"github.com/sluice-engine/sluice/node/nodetest"
	"github.com/sluice-engine/sluice/proto/certs"
	"github.com/sluice-engine/sluice/proto/transport"
	"github.com/sluice-engine/sluice/storage/s3test"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// visitor calls a page as a browser does: it follows redirects and keeps cookies.
type visitor struct {
	t      *testing.T
	url    string // without a slash at its end
	client *http.Client
}

func newVisitor(t *testing.T, address string, conf *tls.Config) visitor {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return visitor{t, strings.TrimSuffix(address, "/"),
		&http.Client{Jar: jar, Transport: &http.Transport{TLSClientConfig: conf, DisableKeepAlives: true}}}
}

var markup = regexp.MustCompile(`(?s)<style>.*?</style>|<script.*?</script>|<[^>]*>`)

// send returns the status of an answer, and the text that a user reads.
func (v visitor) send(method, path string, form url.Values) (int, string) {
	v.t.Helper()
	r, err := http.NewRequestWithContext(v.t.Context(), method, v.url+path, strings.NewReader(form.Encode()))
	if err != nil {
		v.t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	a, err := v.client.Do(r)
	if err != nil {
		v.t.Fatal(err)
	}
	body, err := io.ReadAll(a.Body)
	if err = errors.Join(err, a.Body.Close()); err != nil {
		v.t.Fatal(err)
	}
	text := html.UnescapeString(markup.ReplaceAllString(string(body), " "))
	return a.StatusCode, strings.Join(strings.Fields(text), " ")
}

// sees returns the text of a screen, which must have the status and the texts.
func (v visitor) sees(path string, want int, texts ...string) string {
	v.t.Helper()
	status, got := v.send(http.MethodGet, path, nil)
	if status != want {
		v.t.Fatalf("%s: status %d, want %d: %s", path, status, want, got)
	}
	for _, text := range texts {
		if !strings.Contains(got, text) {
			v.t.Errorf("%s does not show %q: %s", path, text, got)
		}
	}
	return got
}

func (v visitor) signIn(token string) int {
	v.t.Helper()
	status, _ := v.send(http.MethodPost, "/login", url.Values{"token": {token}})
	return status
}

// site has the processes of a test, which all have the same tokens.
type site struct {
	t      *testing.T
	tokens *transport.Tokens
	certs  string // the directory of the certificates; "" for no TLS
}

func (s site) protection(role string) transport.Protection {
	p := transport.Protection{Tokens: s.tokens}
	if s.certs != "" {
		p.TLS = openCerts(s.t, s.certs, role)
	}
	return p
}

// start runs a process until stop is called or the test ends, and returns the address at which it is ready.
func (s site) start(run func(context.Context, func(string)) error) (addr string, stop func()) {
	s.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	ready, ended := make(chan string, 1), make(chan error, 1)
	go func() { ended <- run(ctx, func(addr string) { ready <- addr }) }()
	select {
	case err := <-ended:
		cancel()
		s.t.Fatal(err)
	case addr = <-ready:
	}
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			s.t.Error(err)
		}
	})
	s.t.Cleanup(stop)
	return addr, stop
}

// coordinator starts one with a page, and returns it with the host and port of the page.
func (s site) coordinator(history string) (c cluster, page string, stop func()) {
	s.t.Helper()
	o := CoordinatorOptions{Listen: "127.0.0.1:0", HTTP: loopback.Address(s.t), History: history,
		DataDir: filepath.Join(s.t.TempDir(), "data"), Allow: []string{filepath.Dir(s.t.TempDir())},
		Protection: s.protection("coordinator"), Logger: nodetest.Quiet()}
	c.addr, stop = s.start(func(ctx context.Context, ready func(string)) error {
		o.Ready = ready
		return RunCoordinator(ctx, o)
	})
	conn, err := transport.Dial(c.addr, transport.DialOptions{Tokens: s.tokens, TLS: s.protection("").TLS})
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = conn.Close() })
	c.jobs = transport.NewJobsClient(conn)
	return c, o.HTTP, stop
}

func (s site) executor(c cluster) (stop func()) {
	s.t.Helper()
	o := ExecutorOptions{Coordinators: []string{c.addr}, Listen: "127.0.0.1:0", Protection: s.protection("executor"),
		TempDirs: []string{filepath.Join(s.t.TempDir(), "temp")}, Threads: 1, Slots: 1, Memory: 256 << 20,
		Logger: nodetest.Quiet()}
	_, stop = s.start(func(ctx context.Context, ready func(string)) error {
		o.Ready = ready
		return RunExecutor(ctx, o)
	})
	return stop
}

// numberAfter returns the number that follows a text.
func numberAfter(t *testing.T, screen, text string) float64 {
	t.Helper()
	m := regexp.MustCompile(regexp.QuoteMeta(text) + ` (?:< )?([\d,.]+)`).FindStringSubmatch(screen)
	if m == nil {
		t.Fatalf("no number follows %q: %s", text, screen)
	}
	n, err := strconv.ParseFloat(strings.ReplaceAll(m[1], ",", ""), 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func TestThePageFollowsAJobInPasses(t *testing.T) {
	testpart.Only(t, "guards", "race")
	const rows = 4000
	s := site{t: t, tokens: transport.NewTokens(token)}
	c, page, _ := s.coordinator("")
	v := newVisitor(t, "http://"+page, nil)
	v.signIn(token)
	// The largest type does not fit into one pass.
	id, err := c.jobs.Submit(t.Context(), model.JobSpec{Input: []string{nodetest.Landing(t)},
		Out: filepath.Join(t.TempDir(), "mart"), PartitionBy: []string{"type"}, MaxScratch: 320 << 10}, "")
	if err != nil {
		t.Fatal(err)
	}
	path := "/jobs/" + string(id)
	await(t, "the first pass", func() bool { return strings.Contains(v.sees(path, http.StatusOK), "pass 1 of about") })
	v.sees("/", http.StatusOK, "0 % done, pass 1 of about")
	if _, text := ask(t, v.url+"/metrics", token); !strings.Contains(text, `job_progress_ratio{id="`+string(id)+`"} 0`) {
		t.Errorf("the metrics lack the progress of the job:\n%s", text)
	}

	s.executor(c)
	var last model.JobStatus
	var shown float64
	err = c.jobs.Watch(t.Context(), id, func(st model.JobStatus) error {
		if st.Progress.Fraction < last.Progress.Fraction {
			t.Errorf("the progress falls from %+v to %+v", last.Progress, st.Progress)
		}
		last = st
		if screen := v.sees(path, http.StatusOK); strings.Contains(screen, "The job is running") {
			now := numberAfter(t, screen, "The job is running")
			if now < shown || now+0.5 < 100*st.Progress.Fraction || numberAfter(t, screen, "Rows read") > rows {
				t.Errorf("after %v %% and the status %+v the page shows: %s", shown, st.Progress, screen)
			}
			shown = now
		}
		return nil
	})
	r := last.Receipt
	if err != nil || last.State != model.JobSucceeded || r.Passes < 3 || r.RowsOut != rows || last.Progress.Fraction != 1 {
		t.Fatalf("got %v and %+v, want a success in passes", err, last)
	}

	largest := "share of all rows"
	for _, k := range r.HotKeys[:5] {
		largest += fmt.Sprintf(" %s %s %s, %s", k.Key.Path, units.Percent(k.Rows, rows), units.Counted(k.Rows, "row"),
			units.Size(k.Bytes))
	}
	screen := v.sees(path, http.StatusOK, fmt.Sprintf("The job needed %d passes", r.Passes), "More scratch space",
		"Rows read 4,000", fmt.Sprintf("Pass %d ", r.Passes), largest)
	if strings.Contains(screen, "No single cause") || strings.Contains(screen, "stored files") {
		t.Errorf("the page names a wrong cause: %s", screen)
	}
	advised := regexp.MustCompile(`with --max-scratch (\d+)MiB the job needs one pass`).FindStringSubmatch(screen)
	if advised == nil {
		t.Fatalf("the page names no size: %s", screen)
	}
	mib, _ := strconv.Atoi(advised[1]) // it consists of digits
	better := c.run(t, model.JobSpec{Input: last.Spec.Input, Out: filepath.Join(t.TempDir(), "mart"),
		PartitionBy: []string{"type"}, MaxScratch: model.Size(mib) << 20})
	if better.State != model.JobSucceeded || better.Receipt.Passes != 0 {
		t.Errorf("with %d MiB the job has the receipt %+v", mib, better.Receipt)
	}
}

func TestEachRoleSignsInWithTLSAndReadsAHistoryInABucket(t *testing.T) {
	testpart.Only(t, "gate", "race")
	store := s3test.Start(t)
	store.Bucket(t, "lake")
	s3test.Env(t, store.URL)
	const history = "s3://lake/history"
	roles := []string{"read", "submit", "administer"}
	lines := token + "\n"
	for _, role := range roles {
		lines += fmt.Sprintf("token-0123456789-%s %[1]s user-%[1]s\n", role)
	}
	file := filepath.Join(t.TempDir(), "tokens")
	if err := os.WriteFile(file, []byte(lines), 0o600); err != nil {
		t.Fatal(err)
	}
	tokens, err := transport.LoadTokens(vfs.OS, file, nodetest.Quiet())
	if err != nil {
		t.Fatal(err)
	}
	s := site{t: t, tokens: tokens, certs: certificates(t)}
	c, page, stopCoordinator := s.coordinator(history)
	stopExecutor := s.executor(c)
	out := filepath.Join(t.TempDir(), "mart")
	st := c.run(t, model.JobSpec{Name: "nightly", Input: []string{nodetest.Landing(t)}, Out: out,
		PartitionBy: []string{"type"}})
	nodetest.Outcome(t, st, out)
	path := "/jobs/" + string(st.Job)

	visit := func(address, role string) visitor {
		return newVisitor(t, address, openCerts(t, s.certs, role).Client(certs.Coordinator))
	}
	eachRoleSignsIn := func(address string) {
		for _, role := range roles {
			v := visit(address, "")
			if status := v.signIn("token-0123456789-nobody"); status != http.StatusUnauthorized {
				t.Errorf("a wrong token gets status %d", status)
			}
			if text := v.sees(path, http.StatusUnauthorized, "Sign in"); strings.Contains(text, "nightly") {
				t.Errorf("the form shows the job: %s", text)
			}
			v.signIn("token-0123456789-" + role)
			v.sees("/", http.StatusOK, "user-"+role, "nightly")
			v.sees(path, http.StatusOK, "Rows written 4,000")
			v.sees("/metrics", http.StatusUnauthorized) // the cookie opens only the page
			v.send(http.MethodPost, "/logout", nil)
			v.sees(path, http.StatusUnauthorized)
		}
		plain := newVisitor(t, strings.Replace(address, "https", "http", 1), nil)
		if status := plain.signIn("token-0123456789-read"); status != http.StatusForbidden {
			t.Errorf("a login without TLS gets status %d", status)
		}
	}
	eachRoleSignsIn("https://" + page)

	// Only the bucket knows the job now.
	stopExecutor()
	stopCoordinator()
	pageOfHistory := func(p transport.Protection) string {
		address, _ := s.start(func(ctx context.Context, ready func(string)) error {
			return RunPage(ctx, PageOptions{History: history, HTTP: ":0", Protection: p, Logger: nodetest.Quiet(),
				Ready: ready})
		})
		return address
	}
	eachRoleSignsIn(pageOfHistory(s.protection("coordinator")))

	withoutTokens := pageOfHistory(transport.Protection{TLS: openCerts(t, s.certs, "coordinator")})
	visit(withoutTokens, "").sees(path, http.StatusUnauthorized, "This page needs a certificate")
	for _, role := range roles {
		visit(withoutTokens, role).sees(path, http.StatusOK, "Rows written 4,000")
	}
}
