// Package postgrestest starts the system's PostgreSQL for a test.
package postgrestest

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/sluice-engine/sluice/internal/loopback"
)

// Start starts a server whose user me has the password hunter2/, and returns its address. It offers TLS with a
// certificate that nobody trusts.
func Start(t *testing.T) string {
	t.Helper()
	programs := findPrograms(t)
	dir, attributes := home(t, map[string][]byte{"password": []byte("hunter2/"), "tls.pem": certificate(t)})
	run := func(program string, args ...string) {
		cmd := exec.Command(filepath.Join(programs, program), append(args, "-D", "data")...)
		cmd.Dir, cmd.SysProcAttr = dir, attributes
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", program, err, out)
		}
	}
	run("initdb", "--username=me", "--pwfile=password", "--auth=scram-sha-256", "--no-sync", "--locale=C")
	port := loopback.Port(t)
	run("pg_ctl", "start", "--log=log", "-o",
		fmt.Sprintf("-h 127.0.0.1 -p %d -k '' -l --ssl_cert_file=../tls.pem --ssl_key_file=../tls.pem", port))
	t.Cleanup(func() { run("pg_ctl", "stop", "--mode=immediate") })
	return fmt.Sprint("127.0.0.1:", port)
}

// home returns a directory with the files of a server, and the attributes of its processes.
func home(t *testing.T, files map[string][]byte) (string, *syscall.SysProcAttr) {
	t.Helper()
	dir, attributes := t.TempDir(), &syscall.SysProcAttr{}
	owner := os.Geteuid()
	if owner == 0 {
		const nobody = 65534 // the servers refuse to run as root
		owner, attributes.Credential = nobody, &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	err := errors.Join(os.Chown(dir, owner, -1), os.Chmod(filepath.Dir(dir), 0o755))
	for name, content := range files {
		path := filepath.Join(dir, name)
		err = errors.Join(err, os.WriteFile(path, content, 0o600), os.Chown(path, owner, -1))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir, attributes
}

// certificate returns that of package httptest, followed by its key.
func certificate(t *testing.T) []byte {
	t.Helper()
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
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
