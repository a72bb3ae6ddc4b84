//sluice:part slow

package sqlcatalog

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/internal/loopback"
)

// startPostgres starts a server whose user me has the password hunter2/, and returns its address.
func startPostgres(t *testing.T) string {
	found := must(filepath.Glob("/usr/lib/postgresql/*/bin/initdb"))
	if inPath, err := exec.LookPath("initdb"); err == nil {
		found = append(found, inPath)
	}
	if len(found) == 0 {
		t.Skip("needs PostgreSQL: make system-postgres")
	}
	const nobody = 65534 // the server refuses to run as root
	dir := t.TempDir()
	attributes := &syscall.SysProcAttr{}
	if os.Geteuid() == 0 {
		attributes.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
		must(0, errors.Join(os.Chown(dir, nobody, nobody), os.Chmod(filepath.Dir(dir), 0o755)))
	}
	run := func(program string, args ...string) {
		cmd := exec.Command(filepath.Join(filepath.Dir(found[len(found)-1]), program), append(args, "-D", "data")...)
		cmd.Dir, cmd.SysProcAttr = dir, attributes
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", program, err, out)
		}
	}
	must(0, os.WriteFile(dir+"/password", []byte("hunter2/"), 0o644))
	run("initdb", "--username=me", "--pwfile=password", "--auth=scram-sha-256", "--no-sync", "--locale=C")
	port := loopback.Port(t)
	run("pg_ctl", "start", "--log=log", "-o", fmt.Sprintf("-h 127.0.0.1 -p %d -k ''", port))
	t.Cleanup(func() { run("pg_ctl", "stop", "--mode=immediate") })
	return fmt.Sprint("127.0.0.1:", port)
}

func TestPostgreSQL(t *testing.T) {
	address := startPostgres(t)
	testDatabase(t, configured(t, "postgresql+psycopg2://me:hunter2%2F@"+address+"/postgres"))
	for uri, status := range map[string]int{
		"me:hunter2@" + address + "/postgres":                                     http.StatusUnauthorized,
		"me:hunter2%2F@" + address + "/other":                                     http.StatusBadRequest,
		"me:hunter2%2F@" + address + "/postgres?default_transaction_read_only=on": http.StatusForbidden,
	} {
		_, err := must(OpenRow(configured(t, "postgres://"+uri), "db.t")).Swap(t.Context(), "1", "2")
		if restcatalog.StatusOf(err) != status || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want the status %d and no password", uri, err, status)
		}
	}
}
