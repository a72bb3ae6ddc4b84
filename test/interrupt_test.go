//sluice:part e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

func TestInterruptBeforeAnyTaskFinishedRemovesAllFiles(t *testing.T) {
	in := events(t, eventRows, eventFiles)
	j := newJob(t)
	p := start(t, commandDeadline, j.arguments(in, "--partition-by", "type")...)
	waitForWork(t, p, j, "fused")
	p.signal(syscall.SIGINT)
	p.wait().mustExit(t, 130)
	j.wroteNothing(t)

	r := j.mustRepartition(t, in, "--partition-by", "type")
	checkEventJob(t, in, j, r)
}

// TestResume interrupts a job that has finished some map outputs, with Ctrl-C and with SIGKILL.
func TestResume(t *testing.T) {
	in := events(t, eventRows, eventFiles)
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		j := newJob(t)
		p := start(t, commandDeadline, j.arguments(in, "--partition-by", "type", "--execution", "staged")...)
		waitForWork(t, p, j, "staged")
		p.signal(signal)
		r := p.wait()
		var id string
		for name := range tree(t, j.temp) {
			if parts := strings.Split(name, "/"); len(parts) > 2 {
				id = parts[1] // run directory, job, attempt
			}
		}
		if signal == syscall.SIGINT {
			r.mustExit(t, 130)
			if !strings.Contains(r.stderr, "sluice resume "+id) {
				t.Errorf("the message does not contain the command to continue:\n%s", r)
			}
		}
		sluice(t, "resume", id, "--temp-dir", j.temp, "--receipt", j.receipt).mustExit(t, 0)
		j.leftNothing(t)
		checkEventJob(t, in, j, readReceipt(t, j.receipt))
	}
}

// TestResumeOfAFusedJobUsesItsFiles interrupts jobs that have completed files while they still read.
func TestResumeOfAFusedJobUsesItsFiles(t *testing.T) {
	in := events(t, eventRows, eventFiles)
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		j := newJob(t)
		p := start(t, commandDeadline,
			j.arguments(in, "--partition-by", "type", "--target-file-size", "2MiB", "--row-group-size", "1MiB")...)
		waitForWork(t, p, j, "fused, with files")
		p.signal(signal)
		r := p.wait()
		if signal == syscall.SIGINT {
			r.mustExit(t, 130)
			if !strings.Contains(r.stderr, "sluice resume ") {
				t.Errorf("the message does not contain the command to continue:\n%s", r)
			}
		}
		// A published file has the same inode as the staged file.
		staged := inodes(t, filepath.Dir(j.out))
		id := regexp.MustCompile(`\d{8}-\d{6}-[0-9a-f]{8}`).FindString(fmt.Sprint(tree(t, filepath.Dir(j.out))))
		sluice(t, "resume", id, "--temp-dir", j.temp, "--receipt", j.receipt).mustExit(t, 0)
		j.leftNothing(t)
		if got := readReceipt(t, j.receipt); got.RowsOut != eventRows {
			t.Errorf("%d rows out", got.RowsOut)
		}
		sameRows(t, in, j.out, "type")
		used := 0
		for inode, name := range inodes(t, j.out) {
			if strings.HasSuffix(name, ".parquet") && staged[inode] != "" {
				used++
			}
		}
		if used == 0 {
			t.Errorf("%v: no file of the first process is in the output, although it had staged %d", signal, len(staged))
		}
	}
}

// inodes returns the files below a directory, by their inodes.
func inodes(t *testing.T, root string) map[uint64]string {
	t.Helper()
	found := map[uint64]string{}
	for name := range tree(t, root) {
		if info, err := os.Stat(filepath.Join(root, name)); err == nil && info.Mode().IsRegular() {
			found[info.Sys().(*syscall.Stat_t).Ino] = name
		}
	}
	return found
}

func TestProcessKilledInTheMiddleDoesNotBlockTheNext(t *testing.T) {
	in := events(t, eventRows, eventFiles)
	for _, execution := range executions {
		j := newJob(t)
		p := start(t, commandDeadline, j.arguments(in, "--partition-by", "type", "--execution", execution)...)
		waitForWork(t, p, j, execution)
		p.kill()
		p.wait()
		for name := range tree(t, j.out) {
			if !strings.HasPrefix(name, "_sluice/") { // the job's claim
				t.Errorf("a job that did not end has an output: %s", name)
			}
		}

		// The map outputs remain in --temp-dir. The next job for this output removes the files next to it.
		r := j.repartition(t, in, "--partition-by", "type", "--execution", execution)
		r.mustExit(t, 0)
		checkEventJob(t, in, j, readReceipt(t, j.receipt))
		j.leftNothingBeside(t)
	}
}
