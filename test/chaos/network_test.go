package chaos

import (
	"crypto/rand"
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// network is a number of hosts, each a network namespace. Two switches in one more namespace connect them: executors
// reach the coordinator over the control link, and each other over the data link. No host has a route to anything else.
type network struct {
	t      testing.TB
	prefix string // of the names of the namespaces
}

// host is the number of a host: 0 for the coordinator and the clients, then one for each executor.
type host int

// link is one of the two links of every host.
type link struct {
	name   string
	subnet int
}

var (
	control = link{"control", 1}
	data    = link{"data", 2}
)

// address returns the IP address of a host on a link.
func (l link) address(h host) string { return fmt.Sprintf("10.78.%d.%d", l.subnet, h+1) }

// port returns the name of the other end of a host's link, at the switch.
func (l link) port(h host) string { return fmt.Sprintf("%s%d", l.name, h) }

// newNetwork creates hosts, or skips the test if that is not permitted. They are removed at the end of the test.
func newNetwork(t testing.TB, hosts int) *network {
	t.Helper()
	n := &network{t: t, prefix: "sluice-chaos-" + rand.Text()[:8]}
	n.addNamespace(n.switches())
	for _, l := range []link{control, data} {
		n.ip(n.switches(), "link add name %s up type bridge", l.name)
	}
	for h := range host(hosts) {
		n.addNamespace(n.name(h))
		n.ip(n.name(h), "link set lo up")
		for _, l := range []link{control, data} {
			n.ip(n.name(h), "link add name %s type veth peer name %s netns %s", l.name, l.port(h), n.switches())
			n.ip(n.name(h), "address add %s/24 dev %s", l.address(h), l.name)
			// The kernel would pass many segments as one packet, to which no size limit applies.
			n.ip(n.name(h), "link set dev %s gso_max_segs 1 up", l.name)
			n.ip(n.switches(), "link set dev %s master %s up", l.port(h), l.name)
		}
	}
	return n
}

func (n *network) name(h host) string { return fmt.Sprintf("%s-%d", n.prefix, h) }
func (n *network) switches() string   { return n.prefix + "-switches" }

func (n *network) addNamespace(name string) {
	n.t.Helper()
	if out, err := exec.Command("ip", "netns", "add", name).CombinedOutput(); err != nil {
		n.t.Skipf("needs iproute2 and the right to create network namespaces, as root has: ip netns add: %v: %s", err, out)
	}
	n.t.Cleanup(func() { mustRun(n.t, "ip", "netns", "delete", name) })
}

// mustRun runs a command, which must succeed, and returns its output.
func mustRun(t testing.TB, command ...string) string {
	t.Helper()
	out, err := exec.Command(command[0], command[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", strings.Join(command, " "), err, out)
	}
	return string(out)
}

// ip runs a command of the program ip in a namespace.
func (n *network) ip(namespace, format string, a ...any) {
	n.t.Helper()
	mustRun(n.t, append([]string{"ip", "-n", namespace}, strings.Fields(fmt.Sprintf(format, a...))...)...)
}

// on returns the beginning of a command line that runs a program on a host. The program keeps the process id.
func (n *network) on(h host) []string { return []string{"ip", "netns", "exec", n.name(h)} }

// limitRate limits the bytes that a host sends in a second on a link.
func (n *network) limitRate(h host, l link, bytes int) {
	n.t.Helper()
	mustRun(n.t, "tc", "-n", n.name(h), "qdisc", "replace", "dev", l.name, "root", "tbf", "rate",
		fmt.Sprintf("%dbps", bytes), "burst", "16kb", "latency", "100ms")
}

// loseLargePackets makes the switch drop the large packets between a host and other executors, without a message.
func (n *network) loseLargePackets(h host) {
	n.t.Helper()
	n.ip(n.switches(), "link set dev %s mtu 1200", data.port(h))
}

// isolate makes the switch drop all packets between the given hosts, without a message.
func (n *network) isolate(hosts ...host) {
	n.t.Helper()
	for _, h := range hosts {
		n.ip(n.switches(), "link set dev %s type bridge_slave isolated on", data.port(h))
	}
}

// reset resets the connections to the block server of a host, and returns their number. New ones from the other hosts
// fail at once, until heal is called.
func (n *network) reset(h host, others ...host) (connections int, heal func()) {
	n.t.Helper()
	rules := func(verb string) {
		for _, other := range others {
			n.ip(n.name(other), "rule %s to %s ipproto tcp dport %d prohibit", verb, data.address(h), hostPort)
		}
	}
	rules("add")
	killed := mustRun(n.t, append(n.on(h), "ss", "--kill", "--tcp", "--no-header", "state", "established", "sport",
		fmt.Sprintf(":%d", hostPort))...)
	return strings.Count(killed, fmt.Sprintf(":%d ", hostPort)), func() { rules("delete") }
}
