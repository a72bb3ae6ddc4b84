//sluice:part versions

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/sluice-engine/sluice/internal/loopback"
	"github.com/sluice-engine/sluice/test/released"
)

// With a given token and with the private one, the processes of the last release are replaced one at a time,
// coordinators first, while its client submits jobs.
func TestAccessDuringAnUpgrade(t *testing.T) {
	t.Parallel()
	old := released.Program(t, "..")
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte(memberToken), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, flags := range map[string][]string{"token": {"--token-file", token}, "loopback": nil} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			startRolling(t, old, flags...).replaceAll()
		})
	}
}

// rolling is a cluster whose processes are replaced one at a time: three coordinators, and an executor with index 3.
type rolling struct {
	t         *testing.T
	old       string   // the program of the client
	flags     []string // of all processes
	dir       string
	addresses []string
	processes [4]*process
}

func startRolling(t *testing.T, old string, flags ...string) *rolling {
	c := &rolling{t: t, old: old, flags: flags, dir: t.TempDir(),
		addresses: []string{loopback.Address(t), loopback.Address(t), loopback.Address(t), loopback.Address(t)}}
	for i := range c.processes {
		c.start(i, old)
	}
	c.awaitHealth(3)
	return c
}

func (c *rolling) start(i int, program string) {
	all, dir := strings.Join(c.addresses[:3], ","), filepath.Join(c.dir, fmt.Sprint(i))
	args := []string{"coordinator", "--servers", "3", "--join", all, "--data-dir", dir}
	if i == 3 {
		args = []string{"executor", "--coordinator", all, "--temp-dir", dir, "--threads", "1", "--memory-limit", "512MiB"}
	}
	c.processes[i] = startProgram(c.t, program, clusterLife,
		slices.Concat(args, []string{"--listen", c.addresses[i]}, c.flags)...)
}

// ask runs the old client.
func (c *rolling) ask(args ...string) result {
	return startProgram(c.t, c.old, commandDeadline, slices.Concat(args, c.flags)...).wait()
}

func (c *rolling) awaitHealth(i int) {
	c.t.Helper()
	waitFor(c.t, "a ready process", stateDeadline, func() (bool, string) {
		r := c.ask("health", c.addresses[i])
		return r.code == 0, r.String() + c.processes[i].stderr.String()
	})
}

// replace starts the new program in place of a process.
func (c *rolling) replace(i int) {
	c.t.Helper()
	c.processes[i].signal(syscall.SIGTERM)
	c.processes[i].wait()
	c.start(i, program)
	c.awaitHealth(i)
}

// replaceAll replaces the processes, and submits a job after each. All jobs must succeed, and a new coordinator must see
// the other two.
func (c *rolling) replaceAll() {
	c.t.Helper()
	var jobs []string
	for i := range c.processes {
		c.replace(i)
		asked := c.addresses[i%3]
		waitFor(c.t, "three coordinators", stateDeadline, func() (bool, string) {
			r := c.ask("get", "coordinators", "--coordinator", asked)
			return strings.Count(r.stdout, "follower") == 2 && strings.Count(r.stdout, "leader") == 1, r.String()
		})
		file := filepath.Join(c.t.TempDir(), "job.yaml")
		text := fmt.Sprintf("{input: [%q], out: %q, partition_by: [kind]}", smallData(c.t, 0, 100), file+".out")
		if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
			c.t.Fatal(err)
		}
		r := c.ask("submit", "-f", file, "--coordinator", asked)
		r.mustExit(c.t, 0)
		jobs = append(jobs, strings.TrimSpace(r.stdout))
	}
	for _, id := range jobs {
		c.ask("wait", id, "--coordinator", c.addresses[0]).mustExit(c.t, 0)
	}
}
