package launch

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/version"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node"
	"github.com/sluice-engine/sluice/proto/certs"
	"github.com/sluice-engine/sluice/proto/transport"
)

// Process describes the process that a launcher has started.
type Process struct {
	Stdin  io.Reader
	Stdout io.Writer
	Getenv func(string) string
	CPUs   int // that it may use
	// Options returns the resources of the executor. Serve adds what connects it.
	Options func(Needs, Share) (node.ExecutorOptions, error)
}

// Serve runs an executor until its input ends, the command is gone, or ctx is cancelled. It reports an error to the
// command as well. The process must exit afterwards, because its input is still being read.
func Serve(ctx context.Context, p Process) error {
	name, err := os.Hostname()
	if err != nil {
		return err
	}
	me := hello{ID: node.ExecutorID(p.Getenv("SLURMD_NODENAME")), Host: cmp.Or(p.Getenv("SLURMD_NODENAME"), name)}
	say := func(event string) io.Writer { return eventWriter{p.Stdout, mark + " " + event + " " + string(me.ID)} }
	_, _ = say(eventStarts).Write(nil) // a job also runs if the launcher drops the output
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	err = serve(ctx, p, me, say(eventLogs), func(r io.Reader) {
		_, _ = io.Copy(io.Discard, r)
		stop(node.ErrClusterEnded)
	})
	if err == nil || (ctx.Err() != nil && errors.Is(err, context.Canceled)) {
		return nil
	}
	_, _ = fmt.Fprintf(say(eventRefuses), "%s: %v", me.Host, err)
	return err
}

// serve does the work of Serve. stopAfter cancels ctx at the end of a reader.
func serve(ctx context.Context, p Process, me hello, logs io.Writer, stopAfter func(io.Reader)) error {
	in, err := readInvitation(p.Stdin)
	if err != nil {
		return err
	}
	go stopAfter(p.Stdin)
	log := slog.New(slog.NewTextHandler(logs, &slog.HandlerOptions{Level: in.LogLevel}))
	store, err := certs.Open(nil, in.Keys.Files(), certs.Executor, log)
	if err != nil {
		return err
	}
	pools, err := poolsOf(me.Host, p.CPUs, p.Getenv)
	if err != nil {
		return err
	}
	conn, err := dialFirst(ctx, in.Hosts, in.Reception, store.Client(certs.Coordinator))
	if err != nil {
		return fmt.Errorf("the executor cannot reach this machine at %s (%w): run the command where executors can "+
			"connect to it, such as on one of their machines", model.NameSome(in.Hosts), err)
	}
	defer func() { _ = conn.Close() }()
	me.Launcher, me.Pools = in.Launcher, lists.Of(pools, func(p pool) string { return p.key })
	a, ok := awaitAdmission(ctx, conn, me)
	if !ok {
		return nil // the command has ended, or has its own reason
	}
	go stopAfter(conn)
	o, err := p.Options(in.Needs, shareOf(pools, a.Sharers))
	if err != nil {
		return err
	}
	o.Coordinators = []string{net.JoinHostPort(hostOf(conn.RemoteAddr()), strconv.Itoa(in.Port))}
	o.Listen = net.JoinHostPort(cmp.Or(a.Listen, hostOf(conn.LocalAddr())), "0")
	// Without a token, every caller needs a certificate. A port on the network also needs a key for gossip, even unused.
	o.Protection = transport.Protection{TLS: store, GossipKeys: transport.NewTokens(rand.Text())}
	o.NoGossip, o.AllowExec = true, in.Needs.Commands
	o.ID, o.Logger = string(me.ID), log
	dismiss := func() {}
	defer func() { dismiss() }()
	o.Created = func(runDirs []string) { dismiss = removeAfterDeath(runDirs, log) }
	return node.RunExecutor(ctx, o)
}

func readInvitation(stdin io.Reader) (in invitation, err error) {
	line, err := bufio.NewReader(stdin).ReadBytes('\n')
	line = line[max(bytes.IndexByte(line, '{'), 0):] // after toShell
	var of struct{ Version string }
	if err != nil || json.Unmarshal(line, &of) != nil { // its error could quote the key
		return in, errors.New("the executor got no keys: use a launcher that passes its standard input on, such as srun, " +
			"ssh without -n, or docker run -i")
	}
	if of.Version != version.Version {
		return in, fmt.Errorf("the executor has sluice %s, and this command has %s: install the same version on all "+
			"machines", version.Version, of.Version)
	}
	return in, json.Unmarshal(line, &in)
}

// awaitAdmission is the executor's side of the reception.
func awaitAdmission(ctx context.Context, conn net.Conn, me hello) (a admission, ok bool) {
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	from, to := json.NewDecoder(conn), json.NewEncoder(conn)
	var paths []string
	ok = to.Encode(me) == nil && from.Decode(&paths) == nil && to.Encode(notSeen(paths)) == nil && from.Decode(&a) == nil
	return a, ok
}

// removeAfterDeath starts a process that removes the executor's own directories if it is killed, as for lack of memory.
// On a standing cluster its successor would do that, but here none comes. dismiss ends that process.
func removeAfterDeath(dirs []string, log *slog.Logger) (dismiss func()) {
	cmd := exec.Command("sh", append([]string{"-c", `trap '' HUP TERM; read _; exec rm -rf -- "$@"`, "sh"}, dirs...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	_, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		log.Warn("if this executor is killed, its temporary files will stay", "error", err)
		return func() {}
	}
	return func() { _, _ = cmd.Process.Kill(), cmd.Wait() }
}

// eventWriter writes each text as one line of an event.
type eventWriter struct {
	to     io.Writer
	prefix string
}

func (w eventWriter) Write(text []byte) (int, error) {
	_, err := fmt.Fprintln(w.to, w.prefix, strings.ReplaceAll(strings.TrimSpace(string(text)), "\n", "; "))
	return len(text), err
}
