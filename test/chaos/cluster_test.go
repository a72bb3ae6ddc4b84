package chaos

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/loopback"
)

// cluster consists of coordinators and executors. Each is a process with a port and directories that it keeps when it
// is started again.
type cluster struct {
	t            testing.TB
	program      string
	dir          string
	coordinators []*node
	executors    []*node
	logs         []*process // of all processes, including those that have ended
	// On separate hosts: their network, and the words before the program in the command line of a client.
	network *network
	client  []string
}

// node is a coordinator or an executor of the cluster. Its process can be replaced.
type node struct {
	*process
	name, address, data string
	args                []string
	// On separate hosts: that of the node, and the words before the program in its command line.
	host   host
	prefix []string
}

// emptyCluster returns a cluster without processes.
func emptyCluster(t testing.TB, program string) *cluster {
	c := &cluster{t: t, program: program, dir: t.TempDir()}
	t.Cleanup(func() {
		if t.Failed() {
			c.printLogs()
		}
	})
	return c
}

// newCluster starts a cluster and returns after every executor has registered.
func newCluster(t testing.TB, program string, coordinators, executors int) *cluster {
	t.Helper()
	c := emptyCluster(t, program)
	var all []string
	for range coordinators {
		all = append(all, loopback.Address(t))
	}
	for i, address := range all {
		n := &node{name: fmt.Sprintf("coordinator-%d", i+1), address: address,
			data: filepath.Join(c.dir, fmt.Sprintf("coordinator-%d", i+1))}
		n.args = []string{"coordinator", "--listen", address, "--data-dir", n.data}
		if coordinators > 1 {
			n.args = append(n.args, "--servers", fmt.Sprint(coordinators), "--join", strings.Join(all, ","))
		}
		c.coordinators = append(c.coordinators, n)
		c.start(n)
	}
	c.awaitHealth()
	for range executors {
		c.addExecutor()
	}
	c.awaitExecutors(executors)
	return c
}

// start starts the process of a node, or starts it again.
func (c *cluster) start(n *node) {
	c.t.Helper()
	n.process = c.launch(n.name, n.prefix, n.args...)
}

// launch starts the program, after the words of prefix, and keeps its log.
func (c *cluster) launch(name string, prefix []string, args ...string) *process {
	c.t.Helper()
	command := slices.Concat(prefix, []string{c.program}, args)
	p := start(c.t, name, command[0], command[1:]...)
	c.logs = append(c.logs, p)
	return p
}

// call runs a client and waits for its end.
func (c *cluster) call(args ...string) (stdout string, err error) {
	command := slices.Concat(c.client, []string{c.program}, args)
	return call(c.t, command[0], command[1:]...)
}

// addresses returns the addresses of all coordinators, in the form of the --coordinator flag.
func (c *cluster) addresses() string {
	var all []string
	for _, n := range c.coordinators {
		all = append(all, n.address)
	}
	return strings.Join(all, ",")
}

// addExecutor adds an executor, with further flags if any are given. All executors are on one host and can read each
// other's map outputs by path, so a test that simulates the loss of a machine must also remove its data directory.
func (c *cluster) addExecutor(flags ...string) *node {
	c.t.Helper()
	return c.addExecutorOn(filepath.Join(c.dir, fmt.Sprintf("executor-%d", len(c.executors)+1)), flags...)
}

// addExecutorOn adds an executor with a temporary directory.
func (c *cluster) addExecutorOn(temp string, flags ...string) *node {
	c.t.Helper()
	n := &node{name: fmt.Sprintf("executor-%d", len(c.executors)+1), address: loopback.Address(c.t), data: temp}
	n.args = append([]string{"executor", "--coordinator", c.addresses(), "--listen", n.address, "--temp-dir", n.data,
		"--threads", "1", "--memory-limit", "256MiB"}, flags...)
	c.executors = append(c.executors, n)
	c.start(n)
	return n
}

// printLogs prints the last lines of the log of every process of a failed run.
func (c *cluster) printLogs() {
	for _, p := range c.logs {
		lines := strings.Split(strings.TrimSpace(p.log.String()), "\n")
		lines = lines[max(0, len(lines)-25):]
		c.t.Logf("the last lines of %s:\n%s", p.name, strings.Join(lines, "\n"))
	}
}

// ask runs a verb that prints JSON. It may fail while coordinators are restarted.
func (c *cluster) ask(into any, args ...string) error {
	out, err := c.call(append(args, "--coordinator", c.addresses(), "-o", "json")...)
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(out), into)
}

func (c *cluster) awaitHealth() {
	c.t.Helper()
	for _, n := range c.coordinators {
		waitFor(c.t, "a healthy "+n.name, startDeadline, func() (bool, string) {
			if !n.running() {
				c.t.Fatalf("%s ended:\n%s", n.name, n.log.String())
			}
			_, err := c.call("health", n.address)
			return err == nil, fmt.Sprint(err)
		})
	}
}

// leader returns the coordinator that leads, according to the latest log lines of the coordinators.
func (c *cluster) leader() *node {
	c.t.Helper()
	var leads *node
	waitFor(c.t, "a leader", stateDeadline, func() (bool, string) {
		best := ""
		leads = nil
		for _, n := range c.coordinators {
			if !n.running() {
				continue
			}
			term, leading := lastTerm(n.log.String())
			if leading && term > best {
				best, leads = term, n
			}
		}
		return leads != nil, "no coordinator reports that it leads"
	})
	return leads
}

// lastTerm reports whether a coordinator leads, according to its log, and the line since which it does.
func lastTerm(log string) (since string, leading bool) {
	for line := range strings.Lines(log) {
		switch {
		case strings.Contains(line, "this coordinator leads"):
			since, leading = line, true // lines begin with the time
		case strings.Contains(line, "no longer leads"):
			leading = false
		}
	}
	return since, leading
}

type executorStatus struct {
	ID      string `json:"id"`
	State   string `json:"state"`
	Addr    string `json:"addr"`
	Running int    `json:"running"`
	Outputs int    `json:"map_outputs"`
	Why     string `json:"why"`
}

func (c *cluster) awaitExecutors(n int) {
	c.t.Helper()
	waitFor(c.t, fmt.Sprintf("%d executors", n), startDeadline, func() (bool, string) {
		var found []executorStatus
		err := c.ask(&found, "get", "executors")
		alive := 0
		for _, e := range found {
			if e.State == "alive" {
				alive++
			}
		}
		return err == nil && alive >= n, fmt.Sprintf("%+v, %v", found, err)
	})
}

// executorWith returns an executor that fulfils the condition.
func (c *cluster) executorWith(what string, likes func(executorStatus) bool) *node {
	c.t.Helper()
	var victim *node
	waitFor(c.t, "an executor "+what, stateDeadline, func() (bool, string) {
		var found []executorStatus
		if err := c.ask(&found, "get", "executors"); err != nil {
			return false, err.Error()
		}
		for _, s := range found {
			i := slices.IndexFunc(c.executors, func(n *node) bool { return n.address == s.Addr && n.running() })
			if i >= 0 && s.State == "alive" && likes(s) {
				victim = c.executors[i]
				return true, ""
			}
		}
		return false, fmt.Sprintf("%+v", found)
	})
	return victim
}

// loseMachine kills an executor and removes its disk.
func (c *cluster) loseMachine(n *node) {
	c.t.Helper()
	n.kill()
	if err := os.RemoveAll(n.data); err != nil {
		c.t.Fatal(err)
	}
}

// stop asks all processes to end, concurrently, and returns how long they took. Executors must leave no files on their
// disks.
func (c *cluster) stop() time.Duration {
	c.t.Helper()
	began := time.Now()
	all := append(slices.Clone(c.executors), c.coordinators...)
	for _, n := range all {
		n.signal(syscall.SIGCONT)
		n.signal(syscall.SIGTERM)
	}
	for _, n := range all {
		select {
		case <-n.ended:
		case <-time.After(startDeadline):
			c.t.Errorf("%s did not end within %v of SIGTERM", n.name, startDeadline)
			n.kill()
		}
	}
	took := time.Since(began)
	for _, n := range c.executors {
		entries, err := os.ReadDir(n.data)
		if err != nil && !os.IsNotExist(err) {
			c.t.Error(err)
		}
		for _, e := range entries {
			if code := n.cmd.ProcessState.ExitCode(); code == 0 {
				c.t.Errorf("%s did not remove %s from its disk", n.name, e.Name())
			}
		}
	}
	return took
}
