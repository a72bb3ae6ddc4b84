// Package postgrestest starts the system's PostgreSQL for a test.
package postgrestest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/sluice-engine/sluice/internal/loopback"
)

// Start starts a server whose user me has the password hunter2/, and returns its address.
func Start(t *testing.T) string {
	t.Helper()
	programs, dir := findPrograms(t), t.TempDir()
	err := os.WriteFile(filepath.Join(dir, "password"), []byte("hunter2/"), 0o644)
	attributes := &syscall.SysProcAttr{}
	if os.Geteuid() == 0 {
		const nobody = 65534 // the server refuses to run as root
		attributes.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
		err = errors.Join(err, os.Chown(dir, nobody, nobody), os.Chmod(filepath.Dir(dir), 0o755))
	}
	if err != nil {
		t.Fatal(err)
	}
	run := func(program string, args ...string) {
		cmd := exec.Command(filepath.Join(programs, program), append(args, "-D", "data")...)
		cmd.Dir, cmd.SysProcAttr = dir, attributes
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", program, err, out)
		}
	}
	run("initdb", "--username=me", "--pwfile=password", "--auth=scram-sha-256", "--no-sync", "--locale=C")
	port := loopback.Port(t)
	run("pg_ctl", "start", "--log=log", "-o", fmt.Sprintf("-h 127.0.0.1 -p %d -k ''", port))
	t.Cleanup(func() { run("pg_ctl", "stop", "--mode=immediate") })
	return fmt.Sprint("127.0.0.1:", port)
}

// findPrograms returns the directory of initdb, which Debian leaves out of PATH.
func findPrograms(t *testing.T) string {
	t.Helper()
	if found, err := exec.LookPath("initdb"); err == nil {
		return filepath.Dir(found)
	}
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb") // the pattern is valid
	if len(found) == 0 {
		t.Skip("needs PostgreSQL: make system-postgres")
	}
	return filepath.Dir(found[len(found)-1])
}
