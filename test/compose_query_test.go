//sluice:part deployment

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestQueriesOnTheComposeCluster runs a group-by and a join on containers that have DuckDB, and kills one of them
// before the join.
func TestQueriesOnTheComposeCluster(t *testing.T) {
	t.Parallel()
	useEngine(t)
	root := composeRoot(t)
	build := exec.Command("make", "-C", root, "image-duckdb")
	build.Env = environment(t)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", build, err, out)
	}
	lake := t.TempDir()
	if err := os.Chmod(lake, 0o777); err != nil { // the containers have a user of their own
		t.Fatal(err)
	}
	compose := func(args ...string) *exec.Cmd {
		c := exec.Command(filepath.Join(root, "deploy", "compose.sh"), args...)
		c.Env = append(environment(t), "COMPOSE_PROJECT_NAME=sluice-queries", "SLUICE_PORT=", "SLUICE_PAGE_PORT=",
			"SLUICE_IMAGE=sluice:duckdb",
			"SLUICE_LAKE="+lake)
		return c
	}
	must := func(c *exec.Cmd) string {
		t.Helper()
		out, err := c.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", c, err, out)
		}
		return string(out)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(must(compose("logs", "--no-color", "--tail=40")))
		}
		must(compose("down", "-v", "--remove-orphans"))
	})
	must(compose("up", "-d", "coordinator", "executor-1", "executor-2", "executor-3"))
	client := func(args ...string) *exec.Cmd {
		return compose(append([]string{"run", "--rm", "-T", "client"}, args...)...)
	}
	waitFor(t, "three executors", startDeadline, func() (bool, string) {
		out, err := client("get", "executors").CombinedOutput()
		return err == nil && strings.Count(string(out), "alive") == 3, string(out)
	})

	must(client("gen", "events", "--out", "/lake/events", "--rows", "400000", "--files", "80"))
	in, devices := filepath.Join(lake, "events"), filepath.Join(lake, "devices")
	writeParquet(t, filepath.Join(devices, "a.parquet"),
		"SELECT DISTINCT device_id, 'model ' || hash(device_id) % 20 AS model FROM read_parquet('"+in+
			"/*.parquet') WHERE device_id IS NOT NULL")

	group := "select country, count(*) as orders from events group by country"
	must(client("query", group, "--input", "events=/lake/events", "-n", "3", "--out", "/lake/by-country"))
	checkAnswer(t, in, devices, group, job{out: filepath.Join(lake, "by-country")})

	join := "select e.event_id, e.type, e.ts, d.model from events e join devices d using (device_id)"
	must(exec.Command("docker", "kill", strings.TrimSpace(must(compose("ps", "-q", "executor-2")))))
	must(client("query", join, "--input", "events=/lake/events", "--input", "devices=/lake/devices", "--by", "device_id",
		"-n", "12",
		"--partition-by", "type", "--out", "/lake/with-model"))
	checkAnswer(t, in, devices, join, job{out: filepath.Join(lake, "with-model")})
}
