package web

import (
	"bytes"
	"context"
	"fmt"
	"html"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/history"
	"github.com/sluice-engine/sluice/proto/transport"
)

// begin is the submission of the first job of a test. Jobs are removed from a history by the clock, so it is recent.
var begin = time.Now().UTC().Truncate(24 * time.Hour).Add(-24 * time.Hour)

func idAt(at time.Time, n int) model.JobID {
	return model.JobID(fmt.Sprintf("%s-%08x", at.Format("20060102-150405"), n))
}

// skewed returns the status of a job whose last stage waited for one partition. It is submitted n minutes after begin.
func skewed(n int, name string) model.JobStatus {
	at := begin.Add(time.Duration(n) * time.Minute)
	after := func(seconds int) time.Time { return at.Add(time.Duration(seconds) * time.Second) }
	spec := model.JobSpec{Name: name, Input: []string{"/lake/landing"}, Out: "/lake/mart", By: []string{"type"}, N: 16,
		Pool: "nightly", Key: "the-key"}
	spec.Normalize()
	return model.JobStatus{
		Job: idAt(at, n&0xffffff), Name: name, User: "alice", State: model.JobSucceeded, Submitted: at,
		Ended: after(60), Spec: spec,
		Plan: &model.PlanFigures{RowsIn: &model.Figure{Value: 1000, Kind: model.FigureExact},
			FilesOut: &model.Figure{Value: 4, Kind: model.FigureEstimate}},
		Stages: []model.StageStatus{
			{Kind: model.TaskMap, Tasks: 4, Done: 4, Rows: 1000, Started: after(1), Finished: after(10),
				TaskSeconds: &model.Quantiles{Min: 2, Median: 2, Max: 3}, WorkSeconds: &model.WorkTime{Reading: 5, Shuffling: 5}},
			{Stage: 1, Kind: model.TaskReduce, Tasks: 16, Done: 16, Rows: 1000, Started: after(10), Finished: after(59),
				TaskSeconds: &model.Quantiles{Min: 1, Median: 2, Max: 48}, WorkSeconds: &model.WorkTime{Writing: 90}},
		},
		Slowest: []model.TaskStatus{{Stage: 1, Task: 7, Executor: "e1", Attempts: 1, Seconds: 48, Rows: 700}},
		Largest: []model.PartitionStatus{{Value: "7", Rows: 700, Bytes: 8 << 30, Share: 0.7},
			{Value: "2", Rows: 20, Share: 0.02}},
		Receipt: &model.Receipt{State: model.JobSucceeded, Started: after(1), RowsIn: 1000, RowsOut: 1000, FilesOut: 16},
	}
}

// running returns the status of a job that has read a quarter of its rows in the 10 s before now.
func running(n int, name string) (st model.JobStatus, now time.Time) {
	st = skewed(n, name)
	st.State, st.Ended = model.JobRunning, time.Time{}
	st.Receipt, st.Slowest = nil, nil
	st.Largest = nil
	st.Stages = []model.StageStatus{{Kind: model.TaskMap, Tasks: 8, Done: 2, Running: 2, Rows: 250, RowsGoal: 1000,
		Started: st.Submitted}}
	st.Progress.Fraction = 0.12
	return st, st.Submitted.Add(10 * time.Second)
}

type fakeCluster struct {
	jobs         []model.JobStatus
	executors    []model.ExecutorStatus
	coordinators []model.CoordinatorStatus
	err          error
}

func (c *fakeCluster) Jobs(context.Context) ([]model.JobStatus, error) { return c.jobs, c.err }

func (c *fakeCluster) Job(_ context.Context, id model.JobID) (model.JobStatus, error) {
	if c.err != nil {
		return model.JobStatus{}, c.err
	}
	if i := slices.IndexFunc(c.jobs, func(j model.JobStatus) bool { return j.Job == id }); i >= 0 {
		return c.jobs[i], nil
	}
	return model.JobStatus{}, transport.ErrNoJob
}

func (c *fakeCluster) Executors(context.Context) ([]model.ExecutorStatus, error) {
	return c.executors, c.err
}

func (c *fakeCluster) Coordinators(context.Context) ([]model.CoordinatorStatus, error) {
	return c.coordinators, nil
}

// store writes a history with the jobs and returns its directory.
func store(t testing.TB, jobs ...model.JobStatus) string {
	t.Helper()
	dir := t.TempDir()
	w, err := history.OpenWriter(dir, history.DefaultKeep)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	var records []*history.Record
	for _, st := range jobs {
		r := history.Of(st)
		records = append(records, &r)
	}
	if err := w.Add(t.Context(), records...); err != nil {
		t.Fatal(err)
	}
	return dir
}

// open returns the page. dir is the directory of its history, or "".
func open(t testing.TB, dir string, c Config) http.Handler {
	t.Helper()
	if dir != "" {
		var err error
		if c.History, err = history.Open(t.Context(), dir); err != nil {
			t.Fatal(err)
		}
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	c.Addr = "c1:7400"
	c.Place = dir
	return Handler(c)
}

type answer struct {
	*httptest.ResponseRecorder
	t    testing.TB
	path string
}

func request(method, path, form string) *http.Request {
	r := httptest.NewRequest(method, path, strings.NewReader(form))
	r.Host = "127.0.0.1:7410"
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return r
}

func send(t testing.TB, h http.Handler, r *http.Request) answer {
	a := answer{httptest.NewRecorder(), t, r.Method + " " + r.URL.String()}
	h.ServeHTTP(a, r)
	return a
}

func get(t testing.TB, h http.Handler, path string) answer {
	return send(t, h, request(http.MethodGet, path, ""))
}

var (
	notText   = regexp.MustCompile(`(?s)<style>.*?</style>|<script type="module">.*?</script>|</?code>`)
	tag       = regexp.MustCompile(`<[^>]*>`)
	jobInList = regexp.MustCompile(`<tr id="job-([^"]+)"`)
)

// text returns what a user reads.
func (a answer) text() string {
	plain := tag.ReplaceAllString(notText.ReplaceAllString(a.Body.String(), ""), " ")
	return strings.Join(strings.Fields(html.UnescapeString(plain)), " ")
}

func (a answer) shows(status int, texts ...string) answer {
	a.t.Helper()
	if a.Code != status {
		a.t.Errorf("%s: status %d, want %d: %s", a.path, a.Code, status, a.text())
	}
	for _, want := range texts {
		if !strings.Contains(a.text(), want) {
			a.t.Errorf("%s does not show %q: %s", a.path, want, a.text())
		}
	}
	return a
}

func (a answer) lacks(texts ...string) {
	a.t.Helper()
	for _, text := range texts {
		if strings.Contains(a.text(), text) {
			a.t.Errorf("%s shows %q: %s", a.path, text, a.text())
		}
	}
}

func (a answer) jobs() (ids []model.JobID) {
	for _, m := range jobInList.FindAllStringSubmatch(a.Body.String(), -1) {
		ids = append(ids, model.JobID(m[1]))
	}
	return ids
}

func TestPagesListEachJobOnce(t *testing.T) {
	var jobs []model.JobStatus
	for n := range 2*pageJobs + 20 {
		jobs = append(jobs, skewed(n*15, fmt.Sprint("job-", n))) // on two days
	}
	active, _ := running(3, "the-oldest-runs")
	// The history lacks the newest jobs and one old job, and the cluster has removed the oldest ones.
	cluster := &fakeCluster{jobs: slices.Concat(jobs[60:], jobs[5:6], []model.JobStatus{active})}
	h := open(t, store(t, slices.Concat(jobs[:5], jobs[6:110])...), Config{Cluster: cluster})
	want := []model.JobID{active.Job}
	for _, j := range slices.Backward(jobs) {
		want = append(want, j.Job)
	}
	var got []model.JobID
	older := regexp.MustCompile(`id="older" href="([^"]+)"`)
	for path := "/"; path != ""; {
		a := get(t, h, path).shows(http.StatusOK)
		got, path = append(got, a.jobs()...), ""
		if m := older.FindStringSubmatch(a.Body.String()); m != nil {
			path = html.UnescapeString(m[1])
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("listed\n%v\nwant\n%v", got, want)
	}
}

func TestSearch(t *testing.T) {
	events, orders := skewed(1, "Events"), skewed(2, "orders")
	orders.State, orders.Failure = model.JobFailed, model.Failf(model.ReasonInput, "a.parquet is damaged")
	orders.User = "bob"
	active, _ := running(3, "events-today")
	active.State = model.JobPublishing
	h := open(t, store(t, events, orders), Config{Cluster: &fakeCluster{jobs: []model.JobStatus{active}}})
	for query, want := range map[string][]model.JobID{
		"q=EVENTS": {active.Job, events.Job}, "q=bob+nightly": {orders.Job}, "q=damaged": {orders.Job},
		"state=failed": {orders.Job}, "state=running": {active.Job}, "q=events&state=succeeded": {events.Job},
		"q=" + string(events.Job): {events.Job}, "q=bob+events": nil,
	} {
		if got := get(t, h, "/?"+query).shows(http.StatusOK).jobs(); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", query, got, want)
		}
	}
	get(t, h, "/?q=nothing").shows(http.StatusOK, "No job matches")
	get(t, h, "/?state=done").shows(http.StatusBadRequest, "state=done: want running, succeeded")
	get(t, h, "/?after=x").shows(http.StatusBadRequest, "after=x: want the id of a job")
}

func TestAnEndedJobShowsWhyItWasSlow(t *testing.T) {
	st := skewed(1, "events")
	get(t, open(t, "", Config{Cluster: &fakeCluster{jobs: []model.JobStatus{st}}}), "/jobs/"+string(st.Job)).shows(
		http.StatusOK, "One large partition made the job slow", "has 70 % of the rows", "--rebalance instead of -n 16",
		"Expected gain: up to 36.0 s of 1m00s (60 %)", "one value of type is frequent", "limit 5' --input t=/lake/mart",
		"sluice repartition /lake/landing --name events --key the-key --out /lake/mart --by type --rebalance "+
			"--pool nightly --coordinator c1:7400",
		"Input rows 1,000 1,000 as planned", "Output files about 4 16 4.0 times", "slowest 48.0 s 24 × median",
		"Writing 1m30s 90 %", "Publish 1.00 s", "Fetch and write, task 7 e1 48.0 s 700",
		"Arranging 5.00 s 5.0 %", "Shuffled – 0 B").lacks("Shuffling", "has left out", "has lost")
}

func TestARunningJobShowsItsProgress(t *testing.T) {
	st, now := running(1, "events")
	h := open(t, "", Config{Cluster: &fakeCluster{jobs: []model.JobStatus{st}}, Now: func() time.Time { return now }})
	get(t, h, "/jobs/"+string(st.Job)).shows(http.StatusOK, "2 of 8 map tasks done, 2 running", "25 %, about 30 s left",
		"250 of 1,000 rows", "sluice cancel "+string(st.Job)+" --coordinator c1:7400").lacks("Run it again")
	get(t, h, "/").shows(http.StatusOK, "12 % done: read and partition, about 30 s left in this stage")
}

func TestAJobThatChangesRowsShowsItsCounts(t *testing.T) {
	upsert, del := skewed(1, "upsert"), skewed(2, "delete")
	upsert.Spec.Mode, upsert.Spec.UniqueBy = model.ModeUpsert, []string{"id"}
	upsert.Receipt.Changes = &model.RowChanges{Inserted: 1, Replaced: 2, Superseded: 3, RewrittenFiles: 5}
	del.Spec = model.JobSpec{Mode: model.ModeDelete, Input: []string{"/mart"}, Out: "/mart", Matching: "/people.csv"}
	del.Receipt.Changes = &model.RowChanges{Removed: 1200, DroppedFiles: 2, Evidence: &model.Evidence{}}
	h := open(t, "", Config{Cluster: &fakeCluster{jobs: []model.JobStatus{upsert, del}}})
	get(t, h, "/jobs/"+string(upsert.Job)).shows(http.StatusOK,
		"1 inserted, 2 replaced, 3 skipped as duplicate or outdated, 0 stored duplicates removed", "5 files of").lacks("Evidence")
	get(t, h, "/jobs/"+string(del.Job)).shows(http.StatusOK, "1,200 removed", "2 files with all rows",
		"the content hashes add up", "matching: /people.csv").lacks("inserted")
	r := history.Of(del)
	if s := r.Summary(); s.Kind != history.KindDelete || s.Changes.Removed != 1200 {
		t.Errorf("the line of the delete in a history is %+v", s)
	}
}

func TestAScheduleShowsItsRuns(t *testing.T) {
	st, now := running(1, "hourly")
	run := skewed(2, "hourly")
	run.RunOf = st.Job
	st.Detail = "every 1h: failure 1 in a row"
	st.Schedule = &model.ScheduleStatus{Next: now, Failures: 1, Jobs: 2, Rows: 1234, Runs: []model.ScheduleRun{
		{Job: run.Job, State: model.JobFailed, Began: begin, Ended: begin, Failure: "a.csv is damaged"}}}
	h := open(t, "", Config{Cluster: &fakeCluster{jobs: []model.JobStatus{st, run}}})
	get(t, h, "/").shows(http.StatusOK, "Schedules", st.Detail, "1,234")
	get(t, h, "/jobs/"+string(st.Job)).shows(http.StatusOK, "The last run failed", "a.csv is damaged", "Rows added 1,234",
		"End the schedule sluice cancel "+string(st.Job))
	get(t, h, "/jobs/"+string(run.Job)).shows(http.StatusOK, "run of a schedule")
}

// Jobs of earlier versions, and those that fail before their plan, lack most fields.
func TestJobsWithoutFigures(t *testing.T) {
	for _, state := range []model.JobState{model.JobPlanning, model.JobSucceeded, model.JobFailed, model.JobCancelled} {
		for _, receipt := range []*model.Receipt{nil, {}} {
			for _, stages := range [][]model.StageStatus{nil, {{Kind: model.TaskMap}}} {
				st := model.JobStatus{Job: idAt(begin, 1), State: state, Submitted: begin, Ended: begin.Add(time.Minute),
					Receipt: receipt, Stages: stages}
				h := open(t, "", Config{Cluster: &fakeCluster{jobs: []model.JobStatus{st}}})
				get(t, h, "/jobs/"+string(st.Job)).shows(http.StatusOK, string(state)).lacks("NaN", "0001-", "%!")
				get(t, h, "/").shows(http.StatusOK, string(st.Job))
			}
		}
	}
}

func TestDamagedFilesAreNamed(t *testing.T) {
	good, bad := skewed(1, "good"), skewed(2, "bad")
	dir := store(t, good, bad)
	day := filepath.Join(dir, begin.Format(time.DateOnly))
	file := filepath.Join(day, string(bad.Job)+".json")
	for _, name := range []string{file, filepath.Join(day, "index.ndjson")} {
		if err := os.WriteFile(name, []byte("{"), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	h := open(t, dir, Config{})
	if got := get(t, h, "/").shows(http.StatusOK, "2 damaged files", file, "index.ndjson").jobs(); len(got) != 1 {
		t.Errorf("listed %v", got)
	}
	get(t, h, "/jobs/"+string(bad.Job)).shows(http.StatusServiceUnavailable, file, "damaged")
	get(t, h, "/jobs/"+string(idAt(begin, 9))).shows(http.StatusNotFound, "The history has no job")
	get(t, h, "/jobs/good").shows(http.StatusNotFound, "good is not the id of a job")
}

func TestOneSourceIsEnough(t *testing.T) {
	stored, live := skewed(1, "stored"), skewed(2, "live")
	dir := store(t, stored)
	h := open(t, dir, Config{Cluster: &fakeCluster{err: &transport.NotLeader{}, coordinators: []model.CoordinatorStatus{
		{Addr: "c1:7400", State: model.CoordinatorFollower}, {Addr: "c2:7400", State: model.CoordinatorLost}}}})
	get(t, h, "/").shows(http.StatusOK, "No coordinator leads", "stored")
	get(t, h, "/jobs/"+string(stored.Job)).shows(http.StatusOK, "One large partition")
	get(t, h, "/jobs/"+string(live.Job)).shows(http.StatusServiceUnavailable, "No coordinator leads")
	get(t, h, "/cluster").shows(http.StatusOK, "No coordinator leads", "c2:7400 cannot be reached").lacks("no executor")

	h = open(t, dir, Config{Cluster: &fakeCluster{jobs: []model.JobStatus{live}}})
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir, nil, 0o666); err != nil {
		t.Fatal(err)
	}
	get(t, h, "/").shows(http.StatusOK, "The history cannot be read", dir, "live")
}

func TestCluster(t *testing.T) {
	c := &fakeCluster{coordinators: []model.CoordinatorStatus{{Addr: "c1:7400", State: model.CoordinatorFollower},
		{Addr: "c2:7400", State: model.CoordinatorLeader}}}
	h := open(t, "", Config{Cluster: c})
	get(t, h, "/cluster").shows(http.StatusOK, "There is no executor").lacks("different versions")
	c.coordinators[0].Version, c.coordinators[1].Version = "0.8.0", "0.9.0"
	get(t, h, "/cluster").shows(http.StatusOK, "The coordinators have different versions")
	c.coordinators[0].Version = "0.9.0"
	c.executors = []model.ExecutorStatus{
		{Executor: "e1", State: model.ExecutorAlive, Threads: 8, Memory: 4 << 30, ScratchFree: 60 << 30,
			ScratchSize: 100 << 30},
		{Executor: "e2", State: executorLost, Threads: 8, Why: "no heartbeat arrived for 10s"},
	}
	get(t, h, "/cluster").shows(http.StatusOK, "The cluster is healthy", "Coordinator c2:7400 leads", "Threads 8 ",
		"60 GiB free 40 % used", "e2 No heartbeat arrived for 10s", "c1:7400 serves this page")
	c.executors[0].ScratchFree = 1 << 30
	get(t, h, "/cluster").shows(http.StatusOK, "needs attention", "e1 has only 1 GiB of scratch space left")
	c.executors[0].ScratchFree = 60 << 30
	c.executors[0].Why = "executor e3 waits for e1 at h:1 (it sends nothing)"
	get(t, h, "/cluster").shows(http.StatusOK, "needs attention", "Executor e3 waits for e1 at h:1")
	c.executors[0].State = "set aside"
	get(t, h, "/cluster").shows(http.StatusOK, "Executor e1 is set aside: executor e3 waits for e1")
	get(t, open(t, store(t), Config{}), "/cluster").shows(http.StatusNotFound, "This page has no cluster")
}

func TestTextsOfUsersStayText(t *testing.T) {
	const text = "<x-y a=\"b\" c='d'>&amp;\n\u202e"
	ok, failed := skewed(1, text), skewed(2, text)
	failed.State, failed.Failure = model.JobFailed, &model.Failure{Message: text}
	active, _ := running(3, text)
	active.Detail = text
	jobs := []model.JobStatus{ok, failed, active}
	for i := range jobs {
		j := &jobs[i]
		j.User, j.Spec.Pool = text, text
		j.Spec.Out, j.Spec.Where = text, text
		j.Stages[0].Name = text
	}
	ok.Largest[0].Value, ok.Slowest[0].Executor = text, text
	ok.Receipt.Notes = []string{text}
	ok.Receipt.Partitioning = text
	h := open(t, "", Config{Cluster: &fakeCluster{jobs: jobs,
		executors:    []model.ExecutorStatus{{Executor: text, Addr: text}, {Executor: text, State: executorLost, Why: text}},
		coordinators: []model.CoordinatorStatus{{ID: text, Addr: text, Version: text, State: model.CoordinatorLeader}}}})
	for _, path := range []string{"/", "/?q=%3Cx-y", "/cluster", "/jobs/" + string(ok.Job), "/jobs/" + string(failed.Job),
		"/jobs/" + string(active.Job)} {
		a := get(t, h, path).shows(http.StatusOK, `<x-y a="b" c='d'>&amp;\n\u202e`)
		if strings.Contains(a.Body.String(), "<x-y") {
			t.Errorf("%s has the text as HTML", path)
		}
	}
}

const readToken = `read-";\-0123456789`

// guarded returns a page with tokens, a job of it, and its log.
func guarded(t *testing.T, tls bool) (http.Handler, model.JobID, *bytes.Buffer) {
	t.Helper()
	st := skewed(1, "confidential")
	var log bytes.Buffer
	return open(t, "", Config{Cluster: &fakeCluster{jobs: []model.JobStatus{st}}, Hosts: []string{"Sluice.example.com"},
		Access: transport.Access{Tokens: transport.NewTokens(readToken, strings.Repeat("x", 4000)), TLS: tls},
		Log:    slog.New(slog.NewTextHandler(&log, nil))}), st.Job, &log
}

// requestFor returns a request for a route of the table of roles.
func requestFor(route string, id model.JobID) *http.Request {
	method, path, ok := strings.Cut(strings.NewReplacer("{$}", "", "{id}", string(id)).Replace(route), " ")
	if !ok {
		return request(http.MethodGet, "/other", "")
	}
	return request(method, path, "")
}

func TestEveryRouteRequiresItsRole(t *testing.T) {
	table := transport.HTTPRoutes()
	maps.DeleteFunc(table, func(route string, _ transport.Role) bool {
		return slices.Contains([]string{"GET /livez", "GET /readyz", "GET /metrics"}, route) // of package monitor
	})
	routes := slices.Sorted(maps.Keys(new(server).routes()))
	if want := slices.Sorted(maps.Keys(table)); !slices.Equal(routes, want) {
		t.Fatalf("the page has the routes %q, the table of roles %q", routes, want)
	}
	h, id, log := guarded(t, false)
	for _, route := range routes {
		form := strings.HasSuffix(route, " /login")
		if form != (table[route] == transport.Anyone) {
			t.Errorf("%s has the role %s", route, table[route])
		}
		for _, token := range []string{"", "wrong-0123456789", readToken} {
			r := requestFor(route, id)
			r.Header.Set("Authorization", "Bearer "+token)
			switch a := send(t, h, r); {
			case form:
				a.lacks("confidential", "c1:7400")
			case token != readToken:
				a.shows(http.StatusUnauthorized, "Sign in").lacks("confidential", "c1:7400")
			case a.Code == http.StatusUnauthorized || a.Code == http.StatusForbidden:
				t.Errorf("%s refuses the token: %s", route, a.text())
			}
		}
	}
	if got := log.String(); !strings.Contains(got, "refused an HTTP request") || strings.Contains(got, "0123456789") {
		t.Errorf("logged %s", got)
	}
}

func TestTheHostIsChecked(t *testing.T) {
	h, id, _ := guarded(t, false)
	for host, ok := range map[string]bool{
		"127.0.0.1:1": true, "[::1]:1": true, "localhost:1": true, "LOCALHOST.": true, "sluice.example.com": true,
		"other.example.com:1": false, "localhost.example.com": false, "127.0.0.1.example.com": false, "": false,
	} {
		for route := range new(server).routes() {
			r := requestFor(route, id)
			r.Host = host
			r.Header.Set("Authorization", "Bearer "+readToken)
			if a := send(t, h, r); !ok {
				a.shows(http.StatusMisdirectedRequest, "--http-host").lacks("confidential")
			} else if a.Code == http.StatusMisdirectedRequest {
				t.Errorf("%s is refused", host)
			}
		}
	}
}
