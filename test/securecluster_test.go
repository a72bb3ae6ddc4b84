package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/loopback"
)

// secureCluster is a cluster as in production: three coordinators, TLS, tokens with roles, and HTTP ports. Its
// executors fetch all blocks over the network.
type secureCluster struct {
	t            *testing.T
	dir          string
	certs        string // the files that the processes read
	coordinators []*server
	executors    []*server
}

// server is a coordinator or an executor, which may not have started.
type server struct {
	*process
	address, http string
}

var readToken = strings.Repeat("r", 32)

// startSecureCluster starts the coordinators, and reserves addresses for two executors.
func startSecureCluster(t *testing.T) *secureCluster {
	t.Helper()
	c := &secureCluster{t: t, dir: t.TempDir()}
	c.certs = filepath.Join(c.dir, "tls")
	mustSluice(t, "tls", "create", c.certs)
	c.write("tokens", strings.Repeat("c", 32)+"\n"+readToken+" read prometheus\n")
	fresh := func() *server { return &server{address: loopback.Address(t), http: loopback.Address(t)} }
	c.coordinators = []*server{fresh(), fresh(), fresh()}
	c.executors = []*server{fresh(), fresh()}
	t.Cleanup(func() {
		for _, s := range slices.Concat(c.coordinators, c.executors) {
			if t.Failed() && s.process != nil {
				lines := strings.Split(s.stderr.String(), "\n")
				t.Logf("the last lines of %s:\n%s", s.process, strings.Join(lines[max(0, len(lines)-30):], "\n"))
			}
		}
	})
	for i := range c.coordinators {
		c.startCoordinator(i)
	}
	c.leader()
	return c
}

// write replaces a file in the directory of the cluster, and returns its path.
func (c *secureCluster) write(name, text string) string {
	c.t.Helper()
	path := filepath.Join(c.dir, name)
	if err := os.WriteFile(path+".new", []byte(text), 0o600); err != nil {
		c.t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		c.t.Fatal(err)
	}
	return path
}

func (c *secureCluster) addresses() string {
	var all []string
	for _, s := range c.coordinators {
		all = append(all, s.address)
	}
	return strings.Join(all, ",")
}

func (c *secureCluster) start(s *server, verb string, flags ...string) {
	s.process = start(c.t, clusterLife, append([]string{verb, "--listen", s.address, "--http", s.http,
		"--token-file", filepath.Join(c.dir, "tokens"), "--tls-ca", filepath.Join(c.certs, "ca.pem"),
		"--tls-cert", filepath.Join(c.certs, verb+".pem"), "--tls-key", filepath.Join(c.certs, verb+"-key.pem")},
		flags...)...)
}

func (c *secureCluster) startCoordinator(i int) {
	c.start(c.coordinators[i], "coordinator", "--servers", "3", "--join", c.addresses(), "--executor-timeout", "10m",
		"--data-dir", filepath.Join(c.dir, fmt.Sprint("coordinator-", i)))
}

func (c *secureCluster) startExecutor(i int, flags ...string) {
	c.start(c.executors[i], "executor", append([]string{"--coordinator", c.addresses(), "--remote-blocks",
		"--temp-dir", filepath.Join(c.dir, fmt.Sprint("executor-", i)), "--threads", "1", "--memory-limit", "512MiB"},
		flags...)...)
}

// smallScratch is about half of the map outputs of the job of submit, so the job waits when it is full: it writes one
// file, which passes cannot divide. One map output is less than a tenth of it, so less than that remains free.
var smallScratch = []string{"--temp-limit", "4MiB"}

// client returns the arguments of a command for this cluster.
func (c *secureCluster) client(args ...string) []string {
	return append(args, "--coordinator", c.addresses(), "--token-file", filepath.Join(c.dir, "tokens"),
		"--tls-ca", filepath.Join(c.certs, "ca.pem"))
}

// leader waits until a coordinator that runs leads, and returns its index.
func (c *secureCluster) leader() (index int) {
	c.t.Helper()
	waitFor(c.t, "a leader", stateDeadline, func() (bool, string) {
		r := sluice(c.t, c.client("get", "coordinators", "-o", "json")...)
		if r.code != 0 {
			return false, r.String()
		}
		var found []struct{ Addr, State string }
		r.decode(c.t, &found)
		for _, f := range found {
			index = slices.IndexFunc(c.coordinators, func(s *server) bool { return s.address == f.Addr && s.running() })
			if f.State == "leader" && index >= 0 {
				return true, ""
			}
		}
		return false, r.String()
	})
	return index
}

// submit submits a job with many tasks, and returns its id. finish waits for the job and checks its rows.
func (c *secureCluster) submit() (id string, finish func() receipt) {
	c.t.Helper()
	in := events(c.t, 30_000, 40)
	j := newJob(c.t)
	file := c.write("job.yaml", fmt.Sprintf(
		"input: [%s]\nout: %s\nby: [type]\n'n': 1\ntarget_file_size: 64GiB\nsplit_size: 1MiB\n", in, j.out))
	id = strings.TrimSpace(mustSluice(c.t, c.client("submit", "-f", file)...).stdout)
	return id, func() (r receipt) {
		c.t.Helper()
		mustSluice(c.t, c.client("wait", id, "-o", "json")...).decode(c.t, &r)
		mustSluice(c.t, "verify", in, j.out)
		return r
	}
}
