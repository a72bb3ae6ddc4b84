package postgrestest

import (
	"bufio"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/loopback"
)

const poolerSettings = `[databases]
postgres = host=127.0.0.1 port=%s
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = %d
unix_socket_dir =
auth_type = scram-sha-256
auth_file = users
pool_mode = transaction
default_pool_size = 1
log_connections = 0
log_disconnections = 0
`

// StartPooler starts PgBouncer before a server of Start, and returns its address. All clients share one connection to
// the server, which they get for one transaction at a time.
func StartPooler(t *testing.T, server string) string {
	t.Helper()
	program, err := exec.LookPath("pgbouncer")
	if err != nil {
		if program, err = exec.LookPath("/usr/sbin/pgbouncer"); err != nil {
			t.Skip("needs PgBouncer: make system-pgbouncer")
		}
	}
	_, serverPort, _ := strings.Cut(server, ":")
	port := loopback.Port(t)
	cmd := exec.CommandContext(t.Context(), program, "settings")
	cmd.Dir, cmd.SysProcAttr = home(t, map[string][]byte{
		"settings": fmt.Appendf(nil, poolerSettings, serverPort, port), "users": []byte(`"me" "hunter2/"` + "\n"),
	})
	log, err := cmd.StderrPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the context has killed it
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if strings.Contains(lines.Text(), "process up") {
			return fmt.Sprint("127.0.0.1:", port)
		}
		t.Log(lines.Text())
	}
	t.Fatal("PgBouncer has ended")
	return ""
}
