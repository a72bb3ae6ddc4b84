//sluice:part deployment

package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/test/programs"
)

const monitoringDir = "../deploy/monitoring"

// promtool runs promtool, which must report no fault, and returns its output.
func promtool(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	cmd := exec.Command(programs.Find(t, "promtool"), args...)
	cmd.Stdin = strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

func TestAlertRules(t *testing.T) {
	t.Parallel()
	promtool(t, "", "check", "rules", "--lint-fatal", filepath.Join(monitoringDir, "alerts.yaml"))
	promtool(t, "", "test", "rules", filepath.Join(monitoringDir, "alerts_test.yaml"))
}

// Prometheus watches a cluster and a job in one process. Each alert fires when the processes have its fault, and ends
// when the fault is repaired. Then the dashboard shows what happened.
func TestPrometheusWatchesACluster(t *testing.T) {
	programs.Find(t, "prometheus")
	t.Parallel() // it mostly waits for Prometheus
	c := startSecureCluster(t)

	// The server takes the place of node_exporter, which serves the lines of the file.
	file := filepath.Join(c.dir, "nightly.prom")
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeFile(w, r, file)
	}))
	defer exporter.Close()
	in, out := events(t, 1000, 2), filepath.Join(c.dir, "nightly")
	nightly := func(mode string, code int) func() {
		return func() {
			sluice(t, "repartition", in, "--out", out, "-n", "1", "--mode", mode, "--name", "nightly", "--temp-dir",
				filepath.Join(c.dir, "temp"), "--metrics-file", file).mustExit(t, code)
		}
	}
	succeed, fail := nightly("overwrite", 0), nightly("error", 4)
	succeed()
	p := startPrometheus(t, c, exporter.Listener.Addr().String())
	p.await("sum(up) == 4")
	p.await(quiet(".+"), succeed)
	p.await(`sum(increase(sluice_attempts_failed_total{file=""}[1h])) == 0`)
	checkMetrics(t, "the file of a job that succeeded", readText(t, file))

	t.Log("a named job fails, and a job of the cluster has no executor")
	fail()
	checkMetrics(t, "the file of a job that failed", readText(t, file))
	_, finish := c.submit()
	p.await(firing("SluiceTasksWait"))
	p.await("sluice_executors_wanted > 1")
	p.await(firing("SluiceJobOverdue"))
	p.await(quiet("SluiceJobOverdue"), succeed)

	t.Log("the job fills the scratch space of the only executor")
	c.startExecutor(0, smallScratch...)
	p.await(firing("SluiceScratchNearlyFull"))
	c.startExecutor(1, "--temp-limit", "1GiB") // without a limit, a disk that is nearly full keeps the alert firing
	finish()
	p.await(quiet("SluiceScratchNearlyFull|SluiceTasksWait"))
	p.await("sluice_executors_wanted == 0")
	// The first job of a coordinator counts, too: its series exist before it.
	p.await(`sum(increase(sluice_job_duration_seconds_count{file=""}[1h])) > 0`)
	p.await(`sum(increase(sluice_publish_duration_seconds_count{file=""}[1h])) > 0`)

	// A rate needs a value of its counter from before the work.
	p.await("sum(up) == 6")
	_, finish = c.submit()
	finish()
	leader := c.leader()
	checkMetrics(t, "the leader", scrape(t, c, c.coordinators[leader], "coordinator.sluice"))
	checkMetrics(t, "a follower", scrape(t, c, c.coordinators[(leader+1)%3], "coordinator.sluice"))
	checkMetrics(t, "an executor", scrape(t, c, c.executors[1], "executor.sluice"))
	p.await(`sum(sluice_jobs_ended_total{file=""}) == 2`)

	t.Log("two of three coordinators stop")
	p.await(quiet("SluiceNoLeader"))
	c.coordinators[leader].kill()
	c.coordinators[leader].wait()
	next := c.coordinators[c.leader()]
	p.await(fmt.Sprintf("increase(sluice_leader_changes_total{instance=%q}[1h]) > 0", next.http))
	next.kill()
	next.wait()
	p.await(firing("SluiceNoLeader"))
	c.startCoordinator(leader)
	p.await(quiet("SluiceNoLeader"))
	checkDashboard(t, p)
}

func checkMetrics(t *testing.T, what, metrics string) {
	t.Helper()
	if out := promtool(t, metrics, "check", "metrics"); out != "" || !strings.Contains(metrics, "\nsluice_build_info") {
		t.Errorf("%s: promtool reports %q for\n%s", what, out, metrics)
	}
}

// scrape returns the metrics of a process whose certificate has a name.
func scrape(t *testing.T, c *secureCluster, s *server, name string) string {
	t.Helper()
	return getAsReader(t, c, s, name, "/metrics")
}

// getAsReader returns the answer to a request with the role read.
func getAsReader(t *testing.T, c *secureCluster, s *server, name, path string) string {
	t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(readText(t, filepath.Join(c.certs, "ca.pem"))))
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: name}}}
	defer client.CloseIdleConnections()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+s.http+path, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+readToken)
	answer, err := client.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		t.Fatalf("got %s, %v; want status 200:\n%s", answer.Status, err, body)
	}
	return string(body)
}

// checkDashboard sends every query of the dashboard. Each must have had a value above zero, except those that count
// failures and spills, which this test does not cause.
func checkDashboard(t *testing.T, p prometheus) {
	t.Helper()
	var dashboard struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	err := json.Unmarshal([]byte(readText(t, filepath.Join(monitoringDir, "dashboard.json"))), &dashboard)
	if err != nil || len(dashboard.Panels) < 10 {
		t.Fatalf("%d panels, %v", len(dashboard.Panels), err)
	}
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			limit := " > 0"
			if panel.Title == "Failures in an hour" || strings.Contains(target.Expr, "spilled") {
				limit = " >= 0"
			}
			p.await("max_over_time((" + strings.ReplaceAll(target.Expr, "$namespace", ".*") + ")[10m:500ms])" + limit)
		}
	}
}
