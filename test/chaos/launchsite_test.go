package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/sluice-engine/sluice/test/programs"
)

// site is a login host and three nodes, on which a command with --launch starts executors.
type site struct {
	*network

	t         *testing.T
	dir       string   // is shared by all hosts, except its directory "local"
	launchers []string // the flags that use all nodes
	daemons   []int    // the processes that were there before any job
}

var nodes = []host{1, 2, 3}

func (h host) name() string { return fmt.Sprintf("node%d", h) }

// sites are the ways to start executors.
var sites = map[string]func(*site){"slurm": (*site).startSlurm, "ssh": (*site).startSSH}

func newSite(t *testing.T, setUp func(*site)) *site {
	t.Helper()
	// munged wants directories that everybody can enter, and a short path for its socket.
	dir, err := os.MkdirTemp("", "sluice-site-") //nolint:usetesting // the paths of sockets must be short
	if err != nil {
		t.Fatal(err)
	}
	s := &site{t: t, dir: dir, network: newNetwork(t, 1+len(nodes))}
	t.Cleanup(func() {
		for _, pid := range s.pids(0, 1, 2, 3) { // the hosts of this test have no other processes
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
		mustRun(t, "rm", "-rf", dir)
	})
	mustRun(t, "chmod", "755", dir)
	mustRun(t, "mkdir", s.path("local"), s.path("scratch"))
	setUp(s)
	s.daemons = s.pids(0)
	return s
}

func (s *site) path(name string) string { return filepath.Join(s.dir, name) }

// write writes a private file, in whose text DIR stands for the directory.
func (s *site) write(name, text string) string {
	s.t.Helper()
	if err := os.WriteFile(s.path(name), []byte(strings.ReplaceAll(text, "DIR", s.dir)), 0o600); err != nil {
		s.t.Fatal(err)
	}
	return s.path(name)
}

// daemon starts a program on a host, with that host's name, its own directory "local", and its own /run.
func (s *site) daemon(h host, command ...string) {
	s.t.Helper()
	script := `hostname "$0" && mount -t tmpfs none "$1" && mount -t tmpfs none /run && mkdir /run/sshd &&
		shift && exec "$@"`
	command[0] = programs.Find(s.t, command[0])
	line := slices.Concat(s.on(h), []string{"unshare", "--uts", "sh", "-c", script, h.name(), s.path("local")}, command)
	p := start(s.t, command[0], line[0], line[1:]...)
	s.t.Cleanup(func() {
		if s.t.Failed() {
			s.t.Logf("%s on %s: %s", p.name, h.name(), p.log.String())
		}
		for _, pid := range s.pids(h) { // its children would keep its output open
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	})
}

// await repeats a command of the shell on the login host until it prints something.
func (s *site) await(script, want string) {
	s.t.Helper()
	waitFor(s.t, script, startDeadline, func() (bool, string) {
		line := append(s.on(0), "sh", "-c", script)
		out, err := call(s.t, line[0], line[1:]...)
		return strings.TrimSpace(out) == want, fmt.Sprint(out, err)
	})
}

func (s *site) startSSH() {
	for _, name := range []string{"host-key", "user-key"} {
		mustRun(s.t, programs.Find(s.t, "ssh-keygen"), "-q", "-t", "ed25519", "-N", "", "-f", s.path(name))
	}
	server := s.write("sshd_config", "HostKey DIR/host-key\nAuthorizedKeysFile DIR/user-key.pub\nStrictModes no\n"+
		"PidFile none\nPasswordAuthentication no\nPermitUserRC no\nSetEnv HOME="+s.dir+"\n")
	config := "IdentityFile DIR/user-key\nIdentitiesOnly yes\nUserKnownHostsFile /dev/null\nStrictHostKeyChecking no\n" +
		"LogLevel error\n"
	for _, h := range nodes {
		config += fmt.Sprintf("Host %s\nHostName %s\n", h.name(), control.address(h))
		s.daemon(h, "sshd", "-D", "-e", "-f", server)
	}
	s.write("ssh_config", config)
	for _, h := range nodes {
		s.await(s.ssh(h)+" hostname", h.name())
		s.launchers = append(s.launchers, "--launch", s.ssh(h))
	}
}

func (s *site) ssh(h host) string { return "ssh -F " + s.path("ssh_config") + " " + h.name() }

const slurmConf = `ClusterName=test
SlurmUser=root
AuthInfo=socket=DIR/munge.sock
StateSaveLocation=DIR/state
SlurmdSpoolDir=DIR/spool-%n
SlurmctldPidFile=DIR/slurmctld.pid
SlurmdPidFile=DIR/slurmd-%n.pid
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MpiDefault=none
MailProg=/bin/true
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU_Memory
DefMemPerNode=1024
ReturnToService=2
SlurmdParameters=config_overrides
PartitionName=all Nodes=ALL Default=YES State=UP
`

func (s *site) startSlurm() {
	conf := slurmConf + fmt.Sprintf("SlurmctldHost=node0(%s)\n", control.address(0))
	for _, h := range nodes {
		conf += fmt.Sprintf("NodeName=%s NodeAddr=%s CPUs=2 RealMemory=2048\n", h.name(), control.address(h))
	}
	s.write("slurm.conf", conf)
	s.write("cgroup.conf", "CgroupPlugin=cgroup/v1\n") // version 2 would need systemd
	s.daemon(0, "munged", "--foreground", "--force", "--key-file", s.write("munge.key", strings.Repeat(s.prefix, 4)),
		"--socket", s.path("munge.sock"), "--pid-file", s.path("munge.pid"), "--seed-file", s.path("munge.seed"))
	s.await("test -S "+s.path("munge.sock")+" && echo up", "up")
	s.daemon(0, "slurmctld", "-D", "-f", s.path("slurm.conf"))
	for _, h := range nodes {
		s.daemon(h, "slurmd", "-D", "-N", h.name(), "-f", s.path("slurm.conf"))
	}
	s.await(s.slurm("sinfo -h -t idle -o %D"), "3")
	s.launchers = []string{"--launch", s.slurm("srun -N 3 --exclusive --no-kill")}
}

func (s *site) slurm(command string) string {
	return "SLURM_CONF=" + s.path("slurm.conf") + " " + command
}

// sluice starts a command on the login host.
func (s *site) sluice(args ...string) *process {
	s.t.Helper()
	line := slices.Concat(s.on(0), []string{"env", "SLUICE_TEMP_DIR=" + s.path("scratch"), program}, args)
	return start(s.t, strings.Join(args, " "), line[0], line[1:]...)
}

// end waits for a command, and returns its messages. They must have some texts.
func (s *site) end(p *process, code int, texts ...string) string {
	s.t.Helper()
	waitFor(s.t, p.name, jobDeadline, func() (bool, string) { return !p.running(), p.log.String() })
	log := p.log.String()
	lacks := slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(log, text) })
	if got := p.cmd.ProcessState.ExitCode(); got != code || lacks {
		s.t.Fatalf("sluice %s: want the exit code %d and %q, got %d:\n%s", p.name, code, texts, got, log)
	}
	return log
}

// pids returns the processes of some hosts.
func (s *site) pids(hosts ...host) (pids []int) {
	for _, h := range hosts {
		for text := range strings.FieldsSeq(mustRun(s.t, "ip", "netns", "pids", s.name(h))) {
			pid, _ := strconv.Atoi(text)
			pids = append(pids, pid)
		}
	}
	return pids
}

// procFile returns a file of a process, or "" if it has ended.
func procFile(pid int, name string) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, name))
	return strings.ReplaceAll(string(text), "\x00", " ")
}

// executorsOn returns the executors of some nodes.
func (s *site) executorsOn(hosts ...host) []int {
	return slices.DeleteFunc(s.pids(hosts...), func(pid int) bool {
		return !strings.HasSuffix(procFile(pid, "cmdline"), "/"+filepath.Base(program)+" launched-executor ")
	})
}

// leftovers returns the files and the processes of jobs. sshd and Slurm keep their own ones on a node that is cut off.
func (s *site) leftovers() []string {
	left, _ := filepath.Glob(s.path("scratch/*"))
	for _, pid := range s.pids(0, 1, 2, 3) {
		command := procFile(pid, "cmdline")
		isDaemon := slices.Contains(s.daemons, pid) || strings.Contains(procFile(pid, "comm"), "sshd") ||
			strings.HasPrefix(procFile(pid, "comm"), "slurm")
		if command != "" && !isDaemon {
			left = append(left, command)
		}
	}
	return left
}
