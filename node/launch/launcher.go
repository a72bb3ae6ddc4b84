package launch

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/internal/version"
)

// leaveTime is how long a launcher may take to end after its input has. Stopping it earlier would harm: srun then kills
// the executors while they remove their files.
const leaveTime = 20 * time.Second

// watchdog runs its arguments, and stops their process group after descriptor 3 has ended, as it does when the command
// is killed. Otherwise srun would stay in its queue, and ssh would wait for a host that is cut off.
var watchdog = fmt.Sprintf(`{ trap '' TERM; read _ <&3; sleep %.0f; kill 0; sleep 2; kill -9 0; } >/dev/null 2>&1 &
exec "$@" 3<&-`, leaveTime.Seconds())

// executorCommand returns the words that start the program at a path, or else the one in PATH.
//
// srun runs the words as they are, while ssh joins them and gives them to a shell, which removes one level of quotes.
// Both must work. As it is, the third word stores the script in a variable and evaluates that. After a shell, it is an
// empty assignment and the script, and the rest has become arguments that nothing reads.
func executorCommand(program string) []string {
	script := fmt.Sprintf(`p=%s; test -x "$p" || p=sluice; "$p" help %s >/dev/null 2>&1 || `+
		`{ echo %s %s - "$(uname -n)" lacks sluice %s: install it as %[1]s or in the PATH; exit 1; }; exec "$p" %[2]s`,
		quote.Stored(program), Verb, quotedMark, eventRefuses, version.Version)
	return []string{"sh", "-c", "s=" + quote.Stored(";"+script) + ` eval 'eval ":$s"'`}
}

// launcher is a process that starts executors.
type launcher struct {
	cmd    *exec.Cmd
	input  io.Closer
	output *os.File
	alive  *os.File // the other end of the watchdog's descriptor
	done   chan struct{}
}

// nameOf returns the name of a launcher in messages. It has only the program, because arguments can be secrets.
func nameOf(commands []string, i int) string {
	words := strings.Fields(commands[i])
	at := max(slices.IndexFunc(words, func(w string) bool { return !strings.Contains(w, "=") }), 0)
	name, _, _ := strings.Cut(words[at], "=")
	if name = filepath.Base(name); len(commands) > 1 {
		return fmt.Sprintf("launcher %d (%s)", i+1, name)
	}
	return name
}

// startLauncher runs a command line of the shell with the executor's command appended. The caller must call follow.
func startLauncher(command, program string, in invitation) (_ *launcher, err error) {
	args := []string{"-c", watchdog, "sh", "sh", "-c", strings.TrimSpace(command) + ` "$@"`, "sh"}
	l := &launcher{cmd: exec.Command("sh", append(args, executorCommand(program)...)...), done: make(chan struct{})}
	// In a session of its own it does not get Ctrl-C, and ssh fails instead of waiting for a password for ever.
	l.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	var watched, written *os.File
	defer func() {
		_, _ = watched.Close(), written.Close() // the process has its own
		if err != nil {
			_, _ = l.alive.Close(), l.output.Close()
		}
	}()
	if watched, l.alive, err = os.Pipe(); err != nil {
		return nil, err
	}
	if l.output, written, err = os.Pipe(); err != nil {
		return nil, err
	}
	l.cmd.Stdout, l.cmd.Stderr = written, written
	l.cmd.ExtraFiles = []*os.File{watched}
	input, err := l.cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := l.cmd.Start(); err != nil {
		return nil, fmt.Errorf("--launch: %w", err)
	}
	l.input = input
	// The line fits into the pipe, and a launcher that has ended says why.
	_, _ = io.WriteString(input, toShell)
	_ = json.NewEncoder(input).Encode(in)
	return l, nil
}

// follow calls each with the lines that a launcher prints, and returns how it has ended.
func (l *launcher) follow(each func(line string)) (status string) {
	const longestLine, lastOutput = 4096, 2 * time.Second
	defer close(l.done)
	ended := make(chan error)
	go func() {
		err := l.cmd.Wait()
		// After a signal, srun outlives its shell while it leaves the queue. A daemon can keep the pipe open for ever.
		_ = l.output.SetReadDeadline(time.Now().Add(lastOutput))
		ended <- err
	}()
	for lines := bufio.NewReaderSize(l.output, longestLine); ; {
		line, _, err := lines.ReadLine()
		if err != nil {
			break
		}
		if text := strings.TrimSpace(string(line)); text != "" {
			each(text)
		}
	}
	err := <-ended
	l.signal(unix.SIGKILL)                   // the watchdog, and whatever else is left
	_, _ = l.alive.Close(), l.output.Close() // nothing was written
	return cmp.Or(err, errors.New("exit status 0")).Error()
}

// stop ends the input of a launcher, and returns when it has ended. One without executors is not waited for.
func (l *launcher) stop(hasExecutors bool) {
	_ = l.input.Close() // fails only if the launcher has ended
	if hasExecutors && l.endsWithin(leaveTime) || l.endsWithin(0) {
		return
	}
	l.signal(unix.SIGTERM)
	if !l.endsWithin(2 * time.Second) {
		l.signal(unix.SIGKILL)
	}
	<-l.done
}

func (l *launcher) endsWithin(limit time.Duration) bool {
	select {
	case <-l.done:
	case <-time.After(limit):
	}
	select {
	case <-l.done:
		return true
	default:
		return false
	}
}

// signal signals the process group. The watchdog stays in it until it is killed, so the number is not reused before.
func (l *launcher) signal(s unix.Signal) {
	_ = unix.Kill(-l.cmd.Process.Pid, s) // the only error is that no process is left
}

// quotesKey reports whether a line has a part of a private key. A launcher with a terminal echoes its input, and may
// break the lines anywhere.
func quotesKey(line, key string) bool {
	const part = 10
	for text := range strings.Lines(key) {
		for ; len(text) >= part && !strings.Contains(text, "---"); text = text[part:] {
			if strings.Contains(line, text[:part]) {
				return true
			}
		}
	}
	return false
}
