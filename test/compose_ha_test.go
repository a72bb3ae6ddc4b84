//sluice:part deployment

package e2e

import (
	"compress/gzip"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/loopback"
)

// haCluster is the cluster of docker-compose.ha.yml, started for a test. The program on this machine is its client.
type haCluster struct {
	t     *testing.T
	root  string
	lake  string
	env   []string
	ids   map[string]string // container IDs by service
	flags []string          // flags with which a client connects to it
}

const haProject = "sluice-chaos"

// maxImageBytes limits the compressed size of the image, as a registry stores it.
const maxImageBytes = 40_000_000

var (
	haCoordinators = []string{"coordinator-1", "coordinator-2", "coordinator-3"}
	haExecutors    = []string{"executor-1", "executor-2", "executor-3"}
)

// TestComposeSurvives stops containers and interrupts their network while jobs run on three coordinators and three
// executors. It has the same requirements as TestComposeCluster.
//
// Executors get very little processor time until the faults have occurred, so that the faults occur while the job runs,
// even on a fast machine.
func TestComposeSurvives(t *testing.T) {
	t.Parallel()
	useEngine(t)
	c := startHA(t)

	t.Run("executors", func(t *testing.T) {
		c.processors(slow)
		job := c.submit(t, "mart-a")
		c.untilOutputs(t, "executor-1", "executor-2")
		before := c.addresses()
		c.docker("kill", c.ids["executor-1"])
		c.docker("network", "disconnect", haProject+"_default", c.ids["executor-2"])
		c.isMapping(t)
		c.processors(fast)
		if st := c.succeeds(t, job, "mart-a"); st.stage("map").Lost < 2 {
			t.Errorf("two executors were lost, but the map outputs of both were not computed again: %+v", st)
		}
		// Each gets its address back, because the lowest free one is given first: for up to 30 s, gRPC connects to the
		// address that a name had before.
		back := []func(){
			func() { c.docker("start", c.ids["executor-1"]) },
			func() {
				c.docker("network", "connect", "--alias", "executor-2", haProject+"_default", c.ids["executor-2"])
			},
		}
		if netip.MustParseAddr(before["executor-2"]).Less(netip.MustParseAddr(before["executor-1"])) {
			slices.Reverse(back)
		}
		for _, join := range back {
			join()
		}
		c.untilAlive(3)
	})
	t.Run("coordinators", func(t *testing.T) {
		c.processors(slow)
		job := c.submit(t, "mart-b")
		c.untilMapped(t, 2)
		leader := c.leader()
		c.docker("kill", c.ids[leader])
		// The job must continue under the next leader.
		c.untilMapped(t, c.mapped(t)+1)
		c.docker("start", c.ids[leader])

		before := c.addresses()
		c.docker(append([]string{"kill"}, c.containers(haCoordinators)...)...)
		// A container gets the lowest free address, so each one gets the address of the one that started before it.
		order := slices.Clone(haCoordinators)
		slices.SortFunc(order, func(a, b string) int { return strings.Compare(before[a], before[b]) })
		for _, s := range append(order[1:], order[0]) {
			c.docker("start", c.ids[s])
		}
		now := c.addresses()
		for _, s := range haCoordinators {
			if addr := now[s]; addr == "" || addr == before[s] {
				t.Errorf("the fault had no effect: the addresses were %v and are %v", before, c.addresses())
			}
		}
		c.isMapping(t)
		c.processors(fast)
		if st := c.succeeds(t, job, "mart-b"); st.stage("map").Lost > 0 {
			t.Errorf("map outputs were computed again, although no executor was lost: %+v", st)
		}
	})
	c.stopsInOrder()
}

// startHA builds the image and starts the cluster. The cluster is removed at the end of the test.
func startHA(t *testing.T) *haCluster {
	t.Helper()
	root := composeRoot(t)
	c := &haCluster{t: t, root: root, lake: filepath.Join(root, ".cluster", "lake"), ids: map[string]string{}}
	c.env = append(environment(t), "COMPOSE_FILE=docker-compose.ha.yml", "COMPOSE_PROJECT_NAME="+haProject,
		"SLUICE_S3_PORT=", "SLUICE_PAGE_PORT=", "SLUICE_PAGE_PORT_2=", "SLUICE_PAGE_PORT_3=")
	var doors []string
	for _, variable := range []string{"SLUICE_PORT", "SLUICE_PORT_2", "SLUICE_PORT_3"} {
		addr := loopback.Address(t)
		doors = append(doors, addr)
		c.env = append(c.env, variable+"="+addr[strings.LastIndex(addr, ":")+1:])
	}
	c.flags = []string{"--coordinator", strings.Join(doors, ","), "--token-file", filepath.Join(root, ".cluster", "token")}
	if size := packedBytes(t, "sluice:latest"); size > maxImageBytes {
		t.Errorf("the image has %d bytes, more than %d", size, maxImageBytes)
	}
	for _, name := range []string{"small", "mart-a", "mart-b"} {
		if err := os.RemoveAll(filepath.Join(c.lake, name)); err != nil {
			t.Fatal(err)
		}
	}
	mustSluice(t, "gen", "events", "--out", filepath.Join(c.lake, "small"), "--rows", "300000", "--files", "60")

	c.compose("down", "-v", "--remove-orphans") // containers of a test that was killed
	t.Cleanup(func() {
		if t.Failed() {
			out, _ := c.try(filepath.Join(root, "deploy", "compose.sh"), "logs", "--no-color", "--tail=40")
			t.Logf("the last lines of the services' logs:\n%s", out)
		}
		c.compose("down", "-v", "--remove-orphans")
	})
	services := slices.Concat(haCoordinators, haExecutors)
	c.compose(append([]string{"up", "-d"}, services...)...)
	for _, s := range services {
		c.ids[s] = strings.TrimSpace(c.docker("ps", "-q", "--filter", "label=com.docker.compose.project="+haProject,
			"--filter", "label=com.docker.compose.service="+s))
	}
	c.untilAlive(3)
	return c
}

// packedBytes returns the compressed size of an image.
func packedBytes(t *testing.T, image string) int64 {
	t.Helper()
	var size counter
	packed := gzip.NewWriter(&size)
	save := exec.Command("docker", "save", image)
	save.Stdout = packed
	if err := errors.Join(save.Run(), packed.Close()); err != nil {
		t.Fatalf("docker save: %v", err)
	}
	return int64(size)
}

// counter counts the bytes that are written to it.
type counter int64

func (c *counter) Write(b []byte) (int, error) {
	*c += counter(len(b))
	return len(b), nil
}

// try runs a command in the cluster's environment.
func (c *haCluster) try(name string, args ...string) (string, error) {
	cmd := exec.Command(name, args...)
	cmd.Env = c.env
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (c *haCluster) run(name string, args ...string) string {
	c.t.Helper()
	out, err := c.try(name, args...)
	if err != nil {
		c.t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return out
}

func (c *haCluster) docker(args ...string) string { c.t.Helper(); return c.run("docker", args...) }

func (c *haCluster) compose(args ...string) string {
	c.t.Helper()
	return c.run(filepath.Join(c.root, "deploy", "compose.sh"), args...)
}

func (c *haCluster) containers(services []string) (ids []string) {
	for _, s := range services {
		ids = append(ids, c.ids[s])
	}
	return ids
}

// The number of processors that an executor may use.
const (
	slow = "0.05"
	fast = "1"
)

func (c *haCluster) processors(n string) {
	c.t.Helper()
	c.docker(append([]string{"update", "--cpus", n}, c.containers(haExecutors)...)...)
}

// ask sends a request to the cluster until it is answered: a container runs before its coordinator listens.
func (c *haCluster) ask(t *testing.T, into any, args ...string) {
	t.Helper()
	var answer result
	waitFor(t, "an answer of the cluster", stateDeadline, func() (bool, string) {
		answer = sluice(t, slices.Concat(args, []string{"-o", "json"}, c.flags)...)
		return answer.code == 0, answer.String()
	})
	answer.decode(t, into)
}

func (c *haCluster) executors(t *testing.T) (alive []executorStatus) {
	t.Helper()
	var all []executorStatus
	c.ask(t, &all, "get", "executors")
	for _, e := range all {
		if e.State == "alive" {
			alive = append(alive, e)
		}
	}
	return alive
}

func (c *haCluster) untilAlive(n int) {
	c.t.Helper()
	waitFor(c.t, fmt.Sprintf("%d executors", n), stateDeadline, func() (bool, string) {
		alive := c.executors(c.t)
		return len(alive) == n, fmt.Sprintf("%+v", alive)
	})
}

// untilOutputs waits until each of some executors has a map output.
func (c *haCluster) untilOutputs(t *testing.T, services ...string) {
	t.Helper()
	waitFor(t, "map outputs on "+strings.Join(services, " and "), stateDeadline, func() (bool, string) {
		alive := c.executors(t)
		holds := func(service string) bool {
			return slices.ContainsFunc(alive,
				func(e executorStatus) bool { return e.Addr == service+":7400" && e.MapOutputs > 0 })
		}
		return !slices.ContainsFunc(services, func(s string) bool { return !holds(s) }), fmt.Sprintf("%+v", alive)
	})
}

// submit submits a job and waits for its end in the background, even if coordinators are restarted.
func (c *haCluster) submit(t *testing.T, out string) *process {
	t.Helper()
	file := filepath.Join(t.TempDir(), "job.yaml")
	text := fmt.Sprintf(
		"name: %s\ninput: [/lake/small]\nout: /lake/%[1]s\npartition_by: [type]\nsplit_size: 1MiB\nopen_cost: 64KiB\ntarget_file_size: 8MiB\n", out)
	if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	return start(t, commandDeadline, append([]string{"submit", "-f", file, "--wait"}, c.flags...)...)
}

// job returns the state of the newest job.
func (c *haCluster) job(t *testing.T) (st jobStatus, ok bool) {
	t.Helper()
	var all []jobStatus
	c.ask(t, &all, "get", "jobs")
	if len(all) == 0 {
		return st, false
	}
	c.ask(t, &st, "describe", "job", all[0].ID)
	return st, true
}

// mapped returns the number of completed map tasks of the newest job.
func (c *haCluster) mapped(t *testing.T) int {
	t.Helper()
	st, _ := c.job(t)
	return st.stage("map").Done
}

func (c *haCluster) untilMapped(t *testing.T, tasks int) {
	t.Helper()
	waitFor(t, fmt.Sprintf("%d map tasks", tasks), stateDeadline, func() (bool, string) {
		st, ok := c.job(t)
		return ok && st.State == "running" && st.stage("map").Done >= tasks, fmt.Sprintf("%+v", st)
	})
}

// isMapping checks that the faults occurred while the job was running.
func (c *haCluster) isMapping(t *testing.T) {
	t.Helper()
	if st, _ := c.job(t); st.State != "running" || st.stage("map").Done == st.stage("map").Tasks {
		t.Errorf("the faults came too late: %+v", st)
	}
}

// succeeds waits for the end of a job, and compares the rows with DuckDB.
func (c *haCluster) succeeds(t *testing.T, job *process, out string) jobStatus {
	t.Helper()
	job.wait().mustExit(t, 0)
	sameRows(t, filepath.Join(c.lake, "small"), filepath.Join(c.lake, out), "type")
	noTemporaryFiles(t, filepath.Join(c.lake, out))
	st, _ := c.job(t)
	return st
}

// leader returns the service of the coordinator that leads.
func (c *haCluster) leader() (leader string) {
	c.t.Helper()
	newest := ""
	for _, s := range haCoordinators {
		for line := range strings.Lines(c.docker("logs", c.ids[s])) {
			if strings.Contains(line, "this coordinator leads") && line > newest { // lines begin with the time
				newest, leader = line, s
			}
		}
	}
	if leader == "" {
		c.t.Fatal("no coordinator has logged that it leads")
	}
	return leader
}

// addresses returns the addresses of the coordinators in the cluster's network, by service.
func (c *haCluster) addresses() map[string]string {
	c.t.Helper()
	all := map[string]string{}
	for _, s := range slices.Concat(haCoordinators, haExecutors) {
		all[s] = strings.TrimSpace(c.docker("inspect", "--format", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}",
			c.ids[s]))
	}
	return all
}

// stopsInOrder stops all containers concurrently. Each must end before the engine kills it.
func (c *haCluster) stopsInOrder() {
	c.t.Helper()
	c.compose("stop", "--timeout", "10")
	for service, id := range c.ids {
		if code := strings.TrimSpace(c.docker("inspect", "--format", "{{.State.ExitCode}}", id)); code != "0" &&
			code != "130" {
			c.t.Errorf("after a request to stop, %s ended with %s", service, code)
		}
	}
}
