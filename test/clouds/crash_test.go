package clouds

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

func changes(r *http.Request) bool { return r.Method != http.MethodGet && r.Method != http.MethodHead }

// names reports whether a request is for a key that contains a text.
func names(r *http.Request, text string) bool {
	return strings.Contains(r.URL.Path+" "+r.URL.Query().Get("name"), text)
}

func isCommit(r *http.Request) bool {
	return changes(r) && r.Method != http.MethodDelete && names(r, "_sluice/commit-") && !isEmpty(r)
}

// isEmpty reports whether a request writes an empty object, as the marker of a job that is undone is. Google's requests
// also contain the metadata, and end with the content and a boundary.
func isEmpty(r *http.Request) bool {
	body, _ := io.ReadAll(r.Body) // it is in memory
	r.Body = io.NopCloser(bytes.NewReader(body))
	return len(body) == 0 || bytes.Contains(body, []byte("\r\n\r\n\r\n--"))
}

func (e *emulator) completesFile(r *http.Request) bool { return e.completes(r) && names(r, ".parquet") }

func (e *emulator) completesMarker(r *http.Request) bool {
	return e.completes(r) && names(r, "/_sluice-key-")
}

// held is a process whose request is held back by its relay.
type held struct {
	*run
	request *http.Request   // nil if the process has ended without such a request
	forward func(pass bool) // lets the relay pass the request on, or drop it
}

// hold starts the program, and returns at its first request that matches. Further ones are held back with it, so that
// the program cannot continue by repeating the request.
func (l *lake) hold(matches func(*http.Request) bool, args ...string) held {
	var passes atomic.Bool
	arrived := make(chan *http.Request, 1)
	decided, decide := context.WithCancel(l.Context())
	h := held{forward: func(pass bool) {
		passes.Store(pass)
		decide()
	}}
	h.run = l.start(func(_ http.ResponseWriter, r *http.Request) bool {
		if !matches(r) {
			return true
		}
		select {
		case arrived <- r:
		default:
		}
		<-decided.Done()
		return passes.Load()
	}, args...)
	select {
	case h.request = <-arrived:
	case <-h.ended:
	}
	return h
}

// stop kills a process. The store performs the request that is held back if performed is set.
func (h held) stop(performed bool) {
	h.kill()
	<-h.ended
	h.forward(performed)
	h.wait()
}

// mustHold is hold for a request that the program has to send.
func (l *lake) mustHold(matches func(*http.Request) bool, args ...string) held {
	l.Helper()
	h := l.hold(matches, args...)
	if h.request == nil {
		l.Fatalf("the job ended, want it stopped at a request:\n%s", &h.output)
	}
	return h
}

func (l *lake) killAt(matches func(*http.Request) bool, performed bool, args ...string) {
	l.Helper()
	l.mustHold(matches, args...).stop(performed)
}

func twoWriters(l *lake) {
	first := l.mustHold(l.cloud.completesFile, l.job("append", 1)...)
	l.exits(4, nil, l.job("append", 2)...)
	first.forward(true)
	if code := first.wait(); code != 0 {
		l.Fatalf("the first job has the exit code %d, want 0:\n%s", code, &first.output)
	}
	l.want("1")
}

func resume(l *lake) {
	scratch := []string{"--temp-dir", l.TempDir()}
	job := slices.Concat(l.job("error", 1, 2), scratch, []string{"--execution", "staged"})
	l.killAt(l.cloud.completesFile, true, job...)
	id := regexp.MustCompile(`publish-(\S+)\.json`).FindStringSubmatch(strings.Join(l.keys("mart/_sluice/"), " "))
	if id == nil {
		l.Fatal("the output has no publish record, want that of the killed job")
	}
	l.sluice(append([]string{"resume", id[1]}, scratch...)...)
	l.gc()
	l.want("1 2")
}

// resumeUploads resumes a job that has died before it published. Its input is in the bucket, too.
func resumeUploads(l *lake) {
	scratch := []string{"--temp-dir", l.TempDir()}
	l.put("in/1.csv", csvOf(1, 2))
	job := slices.Concat(l.job("error"), scratch, []string{"--execution", "staged"})
	job[1] = l.cloud.spell(l.name, "in")
	uploads := func(r *http.Request) bool { return changes(r) && (names(r, ".parquet") || names(r, "_sluice-uploads")) }
	l.killAt(uploads, true, job...)
	var left []struct{ Job string }
	report := l.sluice("gc", l.mart, "--dry-run", "-o", "json")
	if err := json.Unmarshal([]byte(report), &left); err != nil || len(left) != 1 {
		l.Fatalf("gc reports %s (%v), want the killed job", report, err)
	}
	l.sluice(append([]string{"resume", left[0].Job}, scratch...)...)
	l.want("1 2")
}

// lateRequest delivers a request of a job after another job has taken over the output, as if the first one had been
// suspended. It must have no effect: neither rows nor the key of the first job appear.
func lateRequest(l *lake, matches func(*http.Request) bool) {
	l.sluice(l.job("error", 1)...)
	job := append(l.job("append", 2), "--key", "day-1")
	first := l.mustHold(matches, job...)
	late := first.request.Clone(l.Context())
	first.stop(false)
	l.sluice(l.job("append", 3)...)
	answer := httptest.NewRecorder()
	l.cloud.ServeHTTP(answer, late)
	refusals := []int{http.StatusBadRequest, http.StatusNotFound, http.StatusConflict, http.StatusPreconditionFailed}
	if !slices.Contains(refusals, answer.Code) {
		l.Errorf("%s %s got %d, want one of %v", late.Method, late.URL, answer.Code, refusals)
	}
	l.gc()
	l.want("1 3")
	l.sluice(job...)
	l.want("1 2 3")
}

var (
	numKills = flag.Int("kills", 4, "at how many requests a job is killed; 0 for each")
	seed     = flag.Uint64("seed", 1, "selects these requests")
)

// kills kills a job at requests that change the store, before or after the store performs them.
func kills(l *lake) {
	var total atomic.Int64
	l.sluice(l.job("error", 1, 2)...)
	l.exits(0, func(_ http.ResponseWriter, r *http.Request) bool {
		if changes(r) {
			total.Add(1)
		}
		return true
	}, l.job("overwrite", 11, 13)...)
	points := rand.New(rand.NewPCG(*seed, 0)).Perm(2 * int(total.Load()))
	if *numKills > 0 {
		points = points[:min(len(points), *numKills)]
	}
	for _, point := range points {
		at, performed := int64(point/2+1), point%2 == 1
		l.Run(fmt.Sprintf("%d-%v", at, performed), func(t *testing.T) {
			t.Parallel()
			killOnce(l.cloud.newLake(t), at, performed)
		})
	}
}

// killOnce requires that Sluice reads the old or the new rows after a crash, and that gc leaves exactly those.
func killOnce(l *lake, at int64, performed bool) {
	l.sluice(l.job("error", 1, 2)...)
	var n atomic.Int64
	isNth := func(r *http.Request) bool { return changes(r) && n.Add(1) == at }
	// A job that has sent no heartbeat may end before the request.
	l.hold(isNth, l.job("overwrite", 11, 13)...).stop(performed)
	copied := l.TempDir()
	l.sluice("repartition", l.mart, "--no-shuffle", "--out", copied)
	seen := l.query("SELECT string_agg(id::VARCHAR, ' ' ORDER BY id) FROM '" + copied + "/**/*.parquet'")
	if seen != "1 2" && seen != "11 13" {
		l.Fatalf("Sluice reads the ids %s, want the old or the new ones", seen)
	}
	l.gc()
	l.want(seen)
}
