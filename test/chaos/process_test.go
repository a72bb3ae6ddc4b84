package chaos

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// Deadlines. They are much longer than any operation takes on an idle machine. Every wait reports what it waited for.
const (
	startDeadline = 60 * time.Second
	stateDeadline = 120 * time.Second
	jobDeadline   = 5 * time.Minute
	stopDeadline  = 10 * time.Second
	pollEvery     = 50 * time.Millisecond // some calls start a process, so this is not shorter
)

// process is a running program.
type process struct {
	t       testing.TB
	name    string
	cmd     *exec.Cmd
	log     buffer
	stdout  buffer
	ended   chan struct{}
	endedAt time.Time // valid after ended is closed
}

// start starts the program. It is killed at the end of the test.
func start(t testing.TB, name, program string, args ...string) *process {
	t.Helper()
	p := &process{t: t, name: name, cmd: exec.Command(program, args...), ended: make(chan struct{})}
	p.cmd.Stdout, p.cmd.Stderr = &p.stdout, &p.log
	for _, v := range os.Environ() {
		if !strings.HasPrefix(v, "SLUICE_") {
			p.cmd.Env = append(p.cmd.Env, v)
		}
	}
	if err := p.cmd.Start(); err != nil {
		t.Fatalf("starting %s: %v", name, err)
	}
	go func() {
		defer close(p.ended)
		_ = p.cmd.Wait() // tests that need the result read the exit code
		p.endedAt = time.Now()
	}()
	t.Cleanup(func() {
		p.signal(syscall.SIGKILL)
		<-p.ended
	})
	return p
}

func (p *process) signal(s syscall.Signal) {
	if err := p.cmd.Process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		p.t.Errorf("sending %s to %s: %v", s, p.name, err)
	}
}

// pause stops the process and waits until all of its threads are stopped. Until then the process can still answer.
func (p *process) pause() {
	p.signal(syscall.SIGSTOP)
	waitFor(p.t, p.name+" to stop", stateDeadline, func() (bool, string) {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", p.cmd.Process.Pid))
		for _, name := range threads {
			// The state follows the program's name, which is in parentheses.
			if b, err := os.ReadFile(name); err == nil && !strings.Contains(string(b), ") T ") {
				return false, string(b)
			}
		}
		return len(threads) > 0, fmt.Sprint("no threads: ", err)
	})
}

// kill ends the process without a warning, as a power failure does, and waits for its end.
func (p *process) kill() {
	p.signal(syscall.SIGKILL)
	<-p.ended
}

func (p *process) running() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

// call runs the program and waits for its end.
func call(t testing.TB, program string, args ...string) (stdout string, err error) {
	p := start(t, strings.Join(args, " "), program, args...)
	select {
	case <-p.ended:
	case <-time.After(startDeadline):
		p.kill()
		return "", fmt.Errorf("sluice %s did not end within %v", p.name, startDeadline)
	}
	if code := p.cmd.ProcessState.ExitCode(); code != 0 {
		return "", fmt.Errorf("sluice %s: exit code %d: %s", p.name, code, p.log.String())
	}
	return p.stdout.String(), nil
}

// waitFor calls a function until its condition holds. After the deadline it ends the test, with a description of the
// condition and the last state.
func waitFor(t testing.TB, what string, deadline time.Duration, condition func() (holds bool, state string)) {
	t.Helper()
	end := time.After(deadline)
	again := time.NewTicker(pollEvery)
	defer again.Stop()
	for {
		holds, state := condition()
		if holds {
			return
		}
		select {
		case <-end:
			t.Fatalf("waited %v for %s; at last: %s", deadline, what, state)
		case <-again.C:
		}
	}
}

// buffer collects the output of a process. It may be read concurrently.
type buffer struct {
	mu   sync.Mutex // guards text
	text bytes.Buffer
}

func (b *buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}
