package monitor

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/proto/transport"
	"github.com/sluice-engine/sluice/storage/vfs"
)

type disk struct{}

func (disk) Free() (int64, bool) { return 70, false }
func (disk) Used() int64         { return 30 }
func (disk) Size() int64         { return 100 }

// get returns the status and the body of an answer.
func get(t *testing.T, h http.Handler, path, token string) (int, string) {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, http.NoBody)
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	body, err := io.ReadAll(w.Result().Body)
	if err != nil {
		t.Fatal(err)
	}
	return w.Code, string(body)
}

func TestOnlyHealthChecksAnswerEverybody(t *testing.T) {
	ready := false
	h := Handler(Config{
		Ready: func() bool { return ready }, Metrics: New(nil), Log: slog.New(slog.DiscardHandler),
		Access: transport.Access{Tokens: transport.NewTokens("0123456789abcdef")},
	})
	check := func(path, token string, status int) {
		t.Helper()
		got, body := get(t, h, path, token)
		if got != status {
			t.Errorf("%s with token %q: status %d, want %d", path, token, got, status)
		}
		if token == "" && path != "/metrics" && strings.HasSuffix(path, "z") && body != "" {
			t.Errorf("%s tells everybody %q", path, body)
		}
	}
	check("/livez", "", http.StatusOK)
	check("/readyz", "", http.StatusServiceUnavailable)
	ready = true
	check("/readyz", "", http.StatusOK)
	for _, path := range []string{"/metrics", "/", "/none"} {
		check(path, "", http.StatusUnauthorized)
		check(path, "wrong", http.StatusUnauthorized)
	}
	check("/metrics", "0123456789abcdef", http.StatusOK)
	check("/none", "0123456789abcdef", http.StatusNotFound)
}

// The counters of a process follow the results of attempts and the entries of the journal.
func TestMetricsFollowTheWork(t *testing.T) {
	m := New(nil)
	leads := true
	led := m.Cluster(Cluster{
		Leads: func() bool { return leads }, Known: func() bool { return false },
		Jobs: func(context.Context) ([]model.JobStatus, error) {
			return []model.JobStatus{{Job: "j", State: model.JobRunning, Progress: model.JobProgress{Fraction: 0.25},
				Stages: []model.StageStatus{{Tasks: 5, Done: 1, Running: 1}}}}, nil
		},
		Executors: func(context.Context) ([]model.ExecutorStatus, error) {
			return []model.ExecutorStatus{{State: model.ExecutorAlive, Slots: 2}, {State: "lost"}}, nil
		},
		Successes: func(context.Context) (map[string]core.LastSuccess, error) { return nil, nil },
		Wanted:    func(context.Context) (int, error) { return 2, nil },
	})
	began := time.Unix(1000, 0)
	led()
	jobs := m.Jobs()
	// The job continues after a failure as another one, which is not counted.
	jobs.Observe(began.Add(-time.Hour), core.PublishStep{Job: "j", Step: commit.Cleanup})
	jobs.Observe(began, core.Append{Entry: core.Entry{JobSubmitted: &core.JobSubmitted{Job: "k", Continues: "j"}}})
	jobs.Observe(began, core.PublishStep{Job: "k", Step: commit.Commit})
	jobs.Observe(began, core.Append{Entry: core.Entry{JobEnded: &core.JobEnded{Job: "k", State: model.JobSucceeded}}})
	jobs.Observe(began.Add(time.Second), core.PublishStep{Job: "j", Step: commit.Cleanup})
	jobs.Observe(began, core.Append{Entry: core.Entry{AttemptFailed: &core.AttemptFailure{
		Failure: model.Failure{Reason: model.ReasonIO}}}})
	jobs.Observe(began, core.Append{Entry: core.Entry{Now: began.Add(2 * time.Second), JobEnded: &core.JobEnded{
		Job: "j", State: model.JobSucceeded, Receipt: &model.Receipt{Submitted: began.Add(-8 * time.Second)}}}})

	results := []model.AttemptResult{
		{Map: &model.MapOutput{InRows: 7, InBytes: 70, Rows: 6, Bytes: 50, Spills: 1, SpilledBytes: 30}},
		{Write: &model.WriteOutput{Rows: 7, Bytes: 60, Files: 2, Fetch: model.FetchCounters{RemoteBytes: 50, Refetches: 1}}},
	}
	m.Resources(disk{}, 1<<30)
	run := m.Attempts(func(context.Context, string, int64, model.Assignment,
		func(model.Progress)) (model.AttemptResult, error) {
		if len(results) == 0 {
			return model.AttemptResult{}, model.Failf(model.ReasonFetchFailed, "gone")
		}
		r := results[0]
		results = results[1:]
		return r, nil
	})
	for range 3 {
		_, _ = run(t.Context(), "", 0, model.Assignment{Spec: model.TaskSpec{Kind: model.TaskMap}}, nil) // the last one fails
	}

	h := Handler(Config{Metrics: m, Log: slog.New(slog.DiscardHandler)})
	_, text := get(t, h, "/metrics", "")
	for _, want := range []string{
		`sluice_leader 1`, `sluice_leader_changes_total 1`, `sluice_jobs{state="running"} 1`,
		`sluice_tasks{state="waiting"} 3`, `sluice_tasks{state="running"} 1`, `sluice_executors{state="alive"} 1`,
		`sluice_executors{state="lost"} 1`, `sluice_executors_wanted 2`, `sluice_jobs_ended_total{state="succeeded"} 1`,
		`sluice_job_duration_seconds_sum{state="succeeded"} 10`, `sluice_publish_duration_seconds_sum 2`,
		`sluice_attempts_failed_total{reason="io"} 1`, `sluice_attempts_total{kind="map",result="failed"} 1`,
		`sluice_read_rows_total 7`, `sluice_read_bytes_total 70`, `sluice_shuffle_written_bytes_total 50`,
		`sluice_shuffle_read_bytes_total{from="network"} 50`, `sluice_fetch_errors_total 2`, `sluice_spills_total 1`,
		`sluice_spilled_bytes_total 30`, `sluice_shuffle_written_rows_total 6`,
		`sluice_written_rows_total 7`, `sluice_written_files_total 2`, `sluice_scratch_free_bytes 70`,
		`sluice_scratch_size_bytes 100`, `sluice_scratch_used_bytes 30`, `sluice_job_progress_ratio{id="j"} 0.25`,
	} {
		if !strings.Contains(text, "\n"+want+"\n") {
			t.Errorf("the metrics lack %s", want)
		}
	}
	leads = false
	if t.Failed() {
		t.Log(text)
	}
	_, text = get(t, h, "/metrics", "")
	if strings.Contains(text, "sluice_tasks{") || !strings.Contains(text,
		"\nsluice_leader 0\n") {
		t.Error("a coordinator that does not lead reports tasks, or that it leads")
	}
}

func TestAFileKeepsTheSuccessesOfOtherJobs(t *testing.T) {
	path := filepath.Join(t.TempDir(), "nightly.prom")
	write := func(job string, at int64) string {
		t.Helper()
		f, err := OpenFile(vfs.OS, path)
		if err != nil {
			t.Fatal(err)
		}
		if err := f.Write(job, time.Unix(at, 0)); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	if text := write("", 100); strings.Contains(text, lastSuccess) {
		t.Errorf("a job that has not succeeded has a time:\n%s", text)
	}
	write(`a "b"`, 1800000000)
	write("c", 1800000100)
	text := write("", 1800000200) // a failure
	for _, want := range []string{
		lastSuccess + `{name="a \"b\""} 1.8e+09`, lastSuccess + `{name="c"} 1.8000001e+09`,
		`sluice_build_info{file="nightly",version="`,
	} {
		if !strings.Contains(text, "\n"+want) {
			t.Errorf("the file lacks %s:\n%s", want, text)
		}
	}
	if text := write("c", 1800000300); !strings.Contains(text, `{name="c"} 1.8000003e+09`) ||
		strings.Count(text, `name="c"`) != 1 {
		t.Errorf("the time of a second success:\n%s", text)
	}
	for i := range maxNames + 1 {
		write(fmt.Sprint("job-", i), 1800001000+int64(i))
	}
	if text := write("", 0); strings.Count(text, "\n"+lastSuccess) != maxNames || strings.Contains(text, `name="c"`) {
		t.Errorf("want the %d newest jobs:\n%s", maxNames, text)
	}
	if err := os.WriteFile(path, []byte("id,name\n1,x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenFile(vfs.OS, path); err == nil || !strings.Contains(err.Error(), "has no metrics") {
		t.Errorf("a file with other content: %v", err)
	}
}

// The files of deploy/monitoring name only metrics that a process has.
func TestAlertsAndDashboardUseMetricsThatExist(t *testing.T) {
	m := New(nil)
	m.Process()
	m.Jobs()
	m.Cluster(Cluster{})
	m.Protect(&transport.Protection{})
	m.Resources(disk{}, 1)
	m.Attempts(nil)
	m.Keep()
	descriptions := make(chan *prometheus.Desc, 1000)
	m.Registerer.(*prometheus.Registry).Describe(descriptions)
	close(descriptions)
	known := map[string]bool{lastSuccess: true}
	for d := range descriptions {
		name, _, _ := strings.Cut(strings.TrimPrefix(d.String(), `Desc{fqName: "`), `"`)
		known[name] = true
	}
	for _, file := range []string{"alerts.yaml", "alerts_test.yaml", "dashboard.json"} {
		text, err := os.ReadFile("../../deploy/monitoring/" + file)
		if err != nil {
			t.Fatal(err)
		}
		names := regexp.MustCompile(`\b(sluice|process)_[a-z_]+`).FindAllString(string(text), -1)
		if len(names) < 5 {
			t.Errorf("%s names only %d metrics", file, len(names))
		}
		for _, name := range names {
			if !known[name] && !known[strings.TrimSuffix(name, "_bucket")] {
				t.Errorf("%s: no process has the metric %s", file, name)
			}
		}
	}
}
