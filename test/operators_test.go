//sluice:part e2e

package e2e

import (
	"html"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestOperatorsWatchASecureCluster(t *testing.T) {
	t.Parallel()
	c := startSecureCluster(t)
	c.startExecutor(0, "--log-format", "json")
	in := events(t, 1000, 2)
	run := func(out string, flags ...string) (r struct{ Job string }) {
		args := append([]string{"repartition", in, "-n", "1", "--out", filepath.Join(c.dir, out), "-o", "json"}, flags...)
		mustSluice(t, c.client(args...)...).decode(t, &r)
		return r
	}
	run("unnamed")
	job := run("mart", "--name", "mart").Job // the name is also the default

	t.Log("a command of the page runs in a shell that has the variables")
	page := getAsReader(t, c, c.coordinators[0], "coordinator.sluice", "/jobs/"+job)
	shown := regexp.MustCompile(`(?s)Show its events.*?<pre>(.*?)</pre>`).FindStringSubmatch(page)
	if shown == nil {
		t.Fatalf("want the command that shows the events:\n%s", page)
	}
	line := html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(shown[1], ""))
	shell := exec.CommandContext(t.Context(), "sh", "-c", `sluice() { "$0" "$@"; }; `+line, program)
	shell.Env = append(environment(t), "SLUICE_TOKEN="+readToken, "SLUICE_TLS_CA="+filepath.Join(c.certs, "ca.pem"))
	if out, err := shell.CombinedOutput(); err != nil || !strings.Contains(string(out), "succeeded") {
		t.Errorf("%s: got %s (%v), want the events of the job", line, out, err)
	}

	t.Log("the next leader has the last success of the named job")
	first := c.coordinators[c.leader()]
	first.kill()
	first.wait()
	next := c.coordinators[c.leader()]
	successes := regexp.MustCompile(`(?m)^sluice_job_last_success_timestamp_seconds\{name="(.*)"\} [1-9]`)
	waitFor(t, "the last success of mart alone", stateDeadline, func() (bool, string) {
		metrics := scrape(t, c, next, "coordinator.sluice")
		found := successes.FindAllStringSubmatch(metrics, -1)
		return len(found) == 1 && found[0][1] == "mart", metrics
	})

	sluice(t, "get", "jobs", "--coordinator", next.address, "--tls-ca", filepath.Join(c.certs, "ca.pem")).mustExit(t, 1)
	refused := regexp.MustCompile(`sluice_refused_calls_total\{reason="credentials"\} [1-9]`)
	if metrics := scrape(t, c, next, "coordinator.sluice"); !refused.MatchString(metrics) {
		t.Errorf("want a call that was refused for its credentials:\n%s", metrics)
	}
	for line := range strings.Lines(c.executors[0].stderr.String()) {
		if !strings.HasPrefix(line, `{"time":`) {
			t.Errorf("the log of the executor has %q, want JSON", line)
		}
	}
}
