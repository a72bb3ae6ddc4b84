package chaos

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// Scenarios with machines that are alive but do not work. Every process has a network namespace of its own.

const (
	// hostPort is the port of every process. It is fixed, because each has its host to itself.
	hostPort = 7400
	// executorTimeout is the --executor-timeout of these clusters.
	executorTimeout = 20 * time.Second
	// readingRate is the speed of the data links if a fault must occur while reduce tasks read, in bytes per second.
	readingRate = 1_000_000
)

// hosts describes a cluster on separate hosts.
type hosts struct {
	// executor may change the command line or the disk of an executor before it starts.
	executor func(c *cluster, n *node)
	// network may change the network before the job begins.
	network func(r *run)
	// more, if set, is how much longer than without the fault the job may take.
	more time.Duration
}

// newClusterOnHosts starts one coordinator and executors, and returns after every executor has registered.
func newClusterOnHosts(t testing.TB, program string, executors int, setup *hosts) *cluster {
	t.Helper()
	c := emptyCluster(t, program)
	c.network = newNetwork(t, 1+executors)
	c.client = c.network.on(0)
	first := &node{name: "coordinator", address: fmt.Sprintf("%s:%d", control.address(0), hostPort),
		data: filepath.Join(c.dir, "coordinator"), prefix: c.client}
	first.args = []string{"coordinator", "--listen", first.address, "--data-dir", first.data, "--insecure",
		"--executor-timeout", executorTimeout.String()}
	c.coordinators = append(c.coordinators, first)
	c.start(first)
	c.awaitHealth()
	for h := host(1); int(h) <= executors; h++ {
		name := fmt.Sprintf("executor-%d", h)
		n := &node{name: name, address: fmt.Sprintf("%s:%d", data.address(h), hostPort),
			data: filepath.Join(c.dir, name), host: h, prefix: c.network.on(h)}
		n.args = []string{"executor", "--coordinator", first.address, "--id", name, "--node", name, "--insecure",
			"--remote-blocks", "--threads", "1", "--memory-limit", "256MiB", "--listen", n.address}
		if setup.executor != nil {
			setup.executor(c, n)
		}
		n.args = append(n.args, "--temp-dir", n.data)
		c.executors = append(c.executors, n)
		c.start(n)
	}
	c.awaitExecutors(executors)
	return c
}

// prepareHosts runs before the job is submitted. It measures the job without a fault, if the scenario has a time limit.
func (r *run) prepareHosts(s scenario) {
	r.t.Helper()
	if s.hosts.more > 0 {
		healthy := r.submit(r.in, filepath.Join(r.t.TempDir(), "healthy"), s.lines...)
		if end := healthy.end(); end.State != "succeeded" {
			r.t.Fatalf("the job without a fault ended as %s: %+v", end.State, end.Failure)
		}
		r.limit = time.Since(healthy.began) + s.hosts.more
	}
	if s.hosts.network != nil {
		s.hosts.network(r)
	}
}

var withCopies = []string{"replicas: 2"}

// manyPartitions describes a job with 1,500 partitions. They are so small that they share bands, and so a few tasks.
var manyPartitions = []string{"partition_by: []", "by: [event_id]", "initial_partition_num: 1500", "split_size: 4MiB",
	"target_file_size: 64KiB"}

// manyTasks describes the same job with a reduce task for each partition, because rebalance rules out bands.
var manyTasks = slices.Concat(manyPartitions, []string{"rebalance: true"})

// manyThreads gives three executors a thread for each of these partitions.
func manyThreads(_ *cluster, n *node) {
	n.args = append(n.args, "--threads", "500", "--memory-limit", "2GiB")
	if n.host == 1 { // most of its tasks wait for open files
		n.prefix = append(n.prefix, "prlimit", "--nofile=1024")
	}
}

var onHosts = []scenario{
	{name: "hosts: scratch disk hangs", executors: 3, hosts: &hosts{more: 30 * time.Second}, fault: hangReads},
	{name: "hosts: scratch disk hangs, with copies", executors: 3, lines: withCopies,
		hosts: &hosts{more: 30 * time.Second}, fault: hangReads},
	{name: "hosts: scratch disk hangs for writes", executors: 3,
		hosts: &hosts{more: 30 * time.Second, executor: ownFileSystem}, fault: hangWrites},
	{name: "hosts: one executor sends 50 kB/s", executors: 3,
		hosts: &hosts{more: 45 * time.Second, network: slowExecutor}, fault: lasting},
	{name: "hosts: one executor sends 50 kB/s, with copies", executors: 3, lines: withCopies,
		hosts: &hosts{more: 45 * time.Second, network: slowExecutor}, fault: lasting},
	{name: "hosts: large packets are lost", executors: 3, fault: lasting,
		hosts: &hosts{more: 45 * time.Second, network: func(r *run) { r.network.loseLargePackets(1) }}},
	{name: "hosts: firewall between executors", executors: 3, fault: unreachable("10.78.2."),
		hosts: &hosts{network: func(r *run) { r.network.isolate(1, 2, 3) }}},
	{name: "hosts: no --listen", executors: 3, fault: unreachable("127.0.0.1:"),
		hosts: &hosts{executor: func(_ *cluster, n *node) {
			at := slices.Index(n.args, "--listen")
			n.args = slices.Delete(n.args, at, at+2)
		}}},
	{name: "hosts: wrong --advertise", executors: 3, fault: unreachable("10.78.2.10"),
		hosts: &hosts{executor: func(_ *cluster, n *node) {
			n.args = append(n.args, "--advertise", data.address(100+n.host))
		}}},
	{name: "hosts: connections are reset for 3 s", executors: 3, hosts: &hosts{network: slowReading}, fault: func(r *run) {
		r.whileReading()
		connections, heal := r.network.reset(1, 2, 3)
		r.idle(3000)
		heal()
		r.fired = connections > 0
		r.attemptsFail(0)
	}},
	{name: "hosts: 1,500 reduce tasks at a time", executors: 3, lines: manyTasks, flat: true,
		hosts: &hosts{network: slowReading, executor: manyThreads}, fault: func(r *run) {
			r.fired = r.attemptsFail(0).stage(1).MostRunning == 1500
		}},
	{name: "hosts: 1,500 partitions in bands", executors: 3, lines: manyPartitions, flat: true,
		hosts: &hosts{network: slowReading, executor: manyThreads}, fault: func(r *run) {
			r.fired = r.attemptsFail(0).stage(1).Tasks <= 1500/2 // a band has at least two partitions
		}},
	{name: "hosts: more map outputs than open files", executors: 2, lines: []string{"split_size: 64KiB"},
		before: func(t *testing.T, r *run) {
			r.in = filepath.Join(t.TempDir(), "in")
			r.own = r.in
			mustRun(t, program, "gen", "events", "--out", r.in, "--rows", "80000", "--files", "800", "--types", "10")
		}, hosts: &hosts{executor: func(_ *cluster, n *node) {
			n.prefix = append(n.prefix, "prlimit", "--nofile=256")
		}}, fault: func(r *run) {
			r.fired = r.attemptsFail(0).stage(0).Tasks > 2*256
		}},
	{name: "hosts: a holder leaves", executors: 3, hosts: &hosts{network: slowReading, executor: patient},
		fault: func(r *run) {
			r.whileReading()
			r.executors[0].signal(syscall.SIGTERM)
			r.attemptsFail(1) // that of the executor itself
			r.fired = strings.Contains(r.executors[0].log.String(), "msg=leaving")
		}},
	{name: "hosts: a holder dies, with copies", executors: 3, lines: withCopies, hosts: &hosts{}, fault: func(r *run) {
		// The copies are made at full speed, and the reduce tasks are slowed down as soon as they exist.
		maps := r.whileReducing().stage(0).Tasks
		slowReading(r)
		r.awaitOutputs(2 * maps)
		s := r.whileReading()
		r.loseMachine(r.executors[0])
		r.attemptsFail(1) // that of the executor itself
		r.fired = !s.ended()
	}},
}

// lasting is the fault of a scenario whose network is bad from the beginning.
func lasting(r *run) {
	r.fired, r.mayRepeat = true, -1
}

// patient gives an executor the time to copy its map outputs over a slow link before it leaves.
func patient(_ *cluster, n *node) { n.args = append(n.args, "--leave-timeout", "2m") }

func slowExecutor(r *run) {
	r.network.limitRate(1, control, 50_000)
	r.network.limitRate(1, data, 50_000)
}

func slowReading(r *run) {
	for _, n := range r.executors {
		r.network.limitRate(n.host, data, readingRate)
	}
}

// unreachable is the fault of executors that do not reach each other. The job must fail and name an address, after the
// timeout and the time to try other places for the map outputs.
func unreachable(address string) func(*run) {
	return func(r *run) {
		r.whileReducing()
		r.limit = time.Since(r.job.began) + executorTimeout + time.Minute
		r.failure = address
		lasting(r)
	}
}

// whileReading waits until reduce tasks have been reading for a moment.
func (r *run) whileReading() jobStatus {
	r.t.Helper()
	r.whileReducing()
	r.idle(r.some(300, 1000))
	return r.whileReducing()
}

// awaitOutputs waits until the executors together hold a number of map outputs, or the job has ended.
func (r *run) awaitOutputs(n int) {
	r.t.Helper()
	waitFor(r.t, fmt.Sprintf("%d map outputs", n), stateDeadline, func() (bool, string) {
		var found []executorStatus
		err := r.ask(&found, "get", "executors")
		held := 0
		for _, e := range found {
			held += e.Outputs
		}
		return held >= n || !r.job.client.running(), fmt.Sprintf("%+v, %v", found, err)
	})
}

// attemptsFail waits for the end of the job, in which at most a number of attempts may fail.
func (r *run) attemptsFail(most int) jobStatus {
	r.t.Helper()
	s := r.job.end()
	if n := s.stage(0).Failed + s.stage(1).Failed; n > most {
		r.t.Errorf("%d attempts have failed, want at most %d: %+v", n, most, s)
	}
	return s
}

// hangReads replaces the map outputs of an executor with named pipes, which block every process that opens them.
func hangReads(r *run) {
	n := r.executors[0]
	id := r.whileMapping().ID
	var outputs []string
	waitFor(r.t, "a map output of "+n.name, stateDeadline, func() (bool, string) {
		var err error
		outputs, err = filepath.Glob(filepath.Join(n.data, "*", id, "*", "*.data"))
		return len(outputs) > 0, fmt.Sprint(err)
	})
	for _, name := range outputs {
		if err := syscall.Mkfifo(name+".pipe", 0o666); err != nil {
			r.t.Fatal(err)
		}
		if err := os.Rename(name+".pipe", name); err != nil {
			r.t.Fatal(err)
		}
	}
	r.job.end()
	r.mayRepeat = -1
	r.awaitStall(n)
}

// awaitStall waits until the coordinator shows that the disk of an executor does not answer.
func (r *run) awaitStall(n *node) {
	r.t.Helper()
	waitFor(r.t, "the report about the disk of "+n.name, stateDeadline, func() (bool, string) {
		var found []executorStatus
		err := r.ask(&found, "get", "executors")
		r.fired = slices.ContainsFunc(found, func(e executorStatus) bool {
			return e.ID == n.name && strings.Contains(e.Why, "scratch disk does not answer")
		})
		return r.fired, fmt.Sprintf("%+v, %v", found, err)
	})
}

// ownFileSystem gives the first executor a file system of its own, in a file.
func ownFileSystem(c *cluster, n *node) {
	if n.host != 1 {
		return
	}
	image := filepath.Join(c.dir, "disk")
	dir := c.t.TempDir()
	for _, command := range [][]string{{"mkfs.ext4", "-q", image, "512M"}, {"mount", "-o", "loop", image, dir}} {
		if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
			c.t.Skipf("needs a file system on a loop device: %s: %v: %s", command[0], err, out)
		}
	}
	c.t.Cleanup(func() { mustRun(c.t, "umount", "--lazy", dir) })
	n.data = filepath.Join(dir, "scratch")
}

// hangWrites freezes the file system of ownFileSystem until the job has ended. Then its executor must come back.
func hangWrites(r *run) {
	n := r.executors[0]
	r.whileMapping()
	mustRun(r.t, "fsfreeze", "--freeze", filepath.Dir(n.data))
	thaw := sync.OnceFunc(func() { mustRun(r.t, "fsfreeze", "--unfreeze", filepath.Dir(n.data)) })
	defer thaw() // a process that waits for a frozen file system cannot be killed
	r.job.end()
	r.mayRepeat = -1
	r.awaitStall(n)
	thaw()
	r.awaitExecutors(len(r.executors))
}
