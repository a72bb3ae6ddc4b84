//sluice:part chaos

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// submitText submits a job file, and returns the id of the job.
func (c *cluster) submitText(format string, a ...any) string {
	c.t.Helper()
	file := filepath.Join(c.t.TempDir(), "job.yaml")
	if err := os.WriteFile(file, fmt.Appendf(nil, format, a...), 0o666); err != nil {
		c.t.Fatal(err)
	}
	return strings.TrimSpace(mustSluice(c.t, "submit", "-f", file, "--coordinator", c.address).stdout)
}

// awaitDescription waits until the description of a job contains a text.
func (c *cluster) awaitDescription(id, text string) {
	c.t.Helper()
	waitFor(c.t, text, stateDeadline, func() (bool, string) {
		r := sluice(c.t, "describe", "job", id, "--coordinator", c.address)
		return strings.Contains(r.stdout, text), r.String()
	})
}

// silentStore makes the processes of a test use an S3 server that answers no request.
func silentStore(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	t.Cleanup(s.Close)
	setenv(t, "AWS_ENDPOINT_URL", s.URL)
	setenv(t, "AWS_EC2_METADATA_DISABLED", "true")
	setenv(t, "AWS_ACCESS_KEY_ID", "test")
	setenv(t, "AWS_SECRET_ACCESS_KEY", "test")
	setenv(t, "AWS_REGION", "us-east-1")
}

func TestABackfillKeepsToTheMemoryOfTheCoordinator(t *testing.T) {
	silentStore(t)
	c := startCluster(t, 0)
	peaks := make(chan int64, 1)
	go func() { peaks <- c.coordinator.peakMemory() }()
	in := t.TempDir()
	day := "id,shop,comment\n" + strings.Repeat("1,2,"+strings.Repeat("x", 120)+"\n", 100_000)
	for _, name := range []string{"0.csv", "1.csv"} {
		if err := os.WriteFile(filepath.Join(in, name), []byte(day), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 5 {
		c.submitText("input: [s3://lake/in%d]\nout: %s/silent%[1]d\npartition_by: [shop]\n", i, c.dir)
	}
	var clients []*process
	for i := range 40 {
		file := filepath.Join(c.dir, fmt.Sprintf("job%d.yaml", i))
		text := fmt.Appendf(nil, "input: [%s]\nout: %s/out%d\npartition_by: [shop]\n", in, c.dir, i)
		if err := os.WriteFile(file, text, 0o666); err != nil {
			t.Fatal(err)
		}
		clients = append(clients, start(t, clusterLife, "submit", "-f", file, "--coordinator", c.address))
	}
	for _, p := range clients {
		p.wait().mustExit(t, 0)
	}
	waitFor(t, "40 plans", stateDeadline, func() (bool, string) {
		r := sluice(t, "get", "jobs", "--coordinator", c.address)
		return strings.Count(r.stdout, " planning") <= 5, r.String()
	})
	c.coordinator.signal(syscall.SIGTERM)
	if peak := <-peaks; peak > 512 {
		t.Errorf("the coordinator took %d MiB, want at most 512", peak)
	}
}

func TestDeathsFailAPlanAndOrderlyStopsDoNot(t *testing.T) {
	silentStore(t)
	c := startCluster(t, 0)
	id := c.submitText("input: [s3://lake/in]\nout: %s/out\npartition_by: [shop]\n", c.dir)
	const term, kill = syscall.SIGTERM, syscall.SIGKILL
	for _, s := range []syscall.Signal{kill, term, kill, term, term, kill, term, kill} {
		c.awaitDescription(id, "planning (reading footers")
		c.coordinator.signal(s)
		c.coordinator.wait()
		c.startCoordinator()
	}
	c.awaitDescription(id, "the coordinator died 4 times")
}

func TestATimeoutEndsAJobWhoseStoreDoesNotAnswer(t *testing.T) {
	silentStore(t)
	c := startCluster(t, 0)
	out := filepath.Join(t.TempDir(), "out")
	for _, where := range [][]string{{"--temp-dir", t.TempDir()}, {"--coordinator", c.address}} {
		r := sluice(t, append([]string{"repartition", "s3://lake/in", "-n", "2", "--out", out, "--timeout", "1s"},
			where...)...)
		r.mustExit(t, 1)
		left, err := os.ReadDir(filepath.Dir(out))
		if !strings.Contains(r.stderr, "exceeded its --timeout of 1s") || err != nil || len(left) > 0 {
			t.Errorf("%s\nleft %v (%v): want the timeout, and no files", r, left, err)
		}
	}
}
