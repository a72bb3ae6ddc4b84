package tables

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

const (
	// startTimeout is the time in which a server must become ready on a busy machine.
	startTimeout = 5 * time.Minute
	// stopTimeout is the time in which a process must end after a signal.
	stopTimeout = 20 * time.Second
)

// command returns a command that is interrupted before the test binary reaches its timeout. That timeout runs no
// cleanup functions, so the servers would continue to run. A nil env is the environment of the test.
func command(t *testing.T, env []string, name string, args ...string) *exec.Cmd {
	ctx := t.Context()
	if deadline, ok := t.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline.Add(-2*stopTimeout))
		t.Cleanup(cancel)
	}
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = env
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) }
	cmd.WaitDelay = stopTimeout
	return cmd
}

// run runs a command that must succeed. Its output becomes that of the test.
func run(t *testing.T, env []string, name string, args ...string) {
	t.Helper()
	cmd := command(t, env, name, args...)
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s %s: %v, want success", name, strings.Join(args, " "), err)
	}
}

// server is a process that runs until the test ends.
type server struct {
	t     *testing.T
	name  string
	ended chan struct{}
	// stop kills the process, and waits for it. It may be called more than once.
	stop func()
}

// startServer starts a command. If the test fails, it logs the end of the command's output.
func startServer(t *testing.T, name string, cmd *exec.Cmd) *server {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must(t, err)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Cancel = func() error { return cmd.Process.Kill() }
	must(t, cmd.Start())
	s := &server{t: t, name: name, ended: make(chan struct{})}
	var exit error
	go func() {
		defer close(s.ended)
		exit = cmd.Wait()
	}()
	s.stop = sync.OnceFunc(func() {
		if err := cmd.Process.Kill(); !errors.Is(err, os.ErrProcessDone) {
			must(t, err)
		}
		<-s.ended
		must(t, log.Close())
		if t.Failed() {
			output, err := os.ReadFile(log.Name())
			must(t, err)
			t.Logf("%s (%v) has printed:\n%s", name, exit, output[max(0, len(output)-4000):])
		}
	})
	t.Cleanup(s.stop)
	return s
}

// await calls ready until it returns no error.
func (s *server) await(ready func() error) {
	s.t.Helper()
	timeout := time.After(startTimeout)
	for err := ready(); err != nil; err = ready() {
		select {
		case <-s.ended:
			s.t.Fatalf("%s has ended before it was ready: %v", s.name, err)
		case <-timeout:
			s.t.Fatalf("%s is not ready after %v: %v", s.name, startTimeout, err)
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// awaitPort waits until a port on loopback accepts connections.
func (s *server) awaitPort(port string) {
	s.t.Helper()
	s.await(func() error {
		conn, err := net.Dial("tcp", "127.0.0.1:"+port)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}
