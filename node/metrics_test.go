package node

import (
	"context"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/monitor"
	"github.com/sluice-engine/sluice/node/nodetest"
	"github.com/sluice-engine/sluice/proto/transport"
)

func TestMetricsForAlerts(t *testing.T) {
	p := transport.Protection{Tokens: transport.NewTokens(token), TLS: openCerts(t, certificates(t), "coordinator")}
	m := monitor.New(nil)
	m.Protect(&p)
	m.Cluster(monitor.Cluster{
		Leads:     func() bool { return true },
		Jobs:      func(context.Context) ([]model.JobStatus, error) { return nil, nil },
		Executors: func(context.Context) ([]model.ExecutorStatus, error) { return nil, nil },
		Wanted:    func(context.Context) (int, error) { return 0, nil },
		Successes: func(context.Context) (map[string]core.LastSuccess, error) {
			return map[string]core.LastSuccess{"nightly": {Ended: time.Unix(1234, 0), Regular: true},
				"once": {Ended: time.Unix(1, 0), SetAside: new(int64(2))}}, nil
		},
	})
	h := monitor.Handler(monitor.Config{Access: accessOf(p), Metrics: m, Log: nodetest.Quiet()})
	get := func(url, token string) string {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, url, http.NoBody)
		r.Header.Set("Authorization", "Bearer "+token)
		h.ServeHTTP(w, r)
		return w.Body.String()
	}
	get("https://localhost/metrics", "wrong")
	get("https://localhost/metrics", "wrong") // it is not logged again
	get("http://localhost/metrics", token)
	text := get("https://localhost/metrics", token)
	for _, want := range []string{
		`job_last_success_timestamp_seconds{name="nightly"} 1234`, `files_set_aside{name="once"} 2`,
		`refused_calls_total{reason="credentials"} 2`, `refused_calls_total{reason="tls"} 1`,
		`refused_calls_total{reason="role"} 0`, `certificate_expiry_timestamp_seconds{kind="own",.*} \d\.\d+e\+09`,
		`certificate_expiry_timestamp_seconds{kind="ca",.*} \d\.\d+e\+09`,
	} {
		if !regexp.MustCompile(`(?m)^sluice_` + want + `$`).MatchString(text) {
			t.Errorf("want %s in\n%s", want, text)
		}
	}
	if strings.Contains(text, `seconds{name="once"}`) {
		t.Errorf("a job without a name of its own has a last success, want none:\n%s", text)
	}
}
