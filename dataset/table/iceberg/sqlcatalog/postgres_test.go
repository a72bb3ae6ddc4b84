package sqlcatalog

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/internal/postgrestest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestPostgreSQL(t *testing.T) {
	testpart.Only(t, "slow")
	address := postgrestest.Start(t)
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

func TestParametersOfLibpq(t *testing.T) {
	testpart.Only(t, "slow")
	address := postgrestest.Start(t)
	for query, refusal := range map[string]string{
		"sslmode=require&channel_binding=require":            "",
		"keepalives=1&keepalives_idle=30&gssencmode=disable": "",
		"options=-csearch_path%3Dlake&connect_timeout=30":    "",
		"hostaddr=127.0.0.1&target_session_attrs=read-write": "",
		"sslmode=disable&channel_binding=require":            "binding",
		"sslmode=verify-full":                                "certificate",
		"require_auth=md5":                                   "require_auth",
		"sslmode=require&ssl_max_protocol_version=TLSv1.1":   "version",
		"sslmod=require":                                     "sslmod",
	} {
		err := must(Open(configured(t, "postgresql://me:hunter2/@"+address+"/postgres?"+query))).Connect(t.Context())
		if (err == nil) != (refusal == "") || !strings.Contains(fmt.Sprint(err), refusal) {
			t.Errorf("%s: got %v, want %q", query, err, refusal)
		}
	}
}

func TestCommitsThroughPgBouncer(t *testing.T) {
	testpart.Only(t, "slow")
	ctx := t.Context()
	c := configured(t, "postgresql://me:hunter2%2F@"+postgrestest.StartPooler(t, postgrestest.Start(t))+"/postgres")
	testDatabase(t, c)
	execute(t, c, "CREATE TABLE visits (a text, b text, c text, d text, e text, f text)")

	// Another program keeps preparing a statement that takes as many arguments as a commit.
	other := must(must(Open(c)).db.open(ctx, false)).(postgresConnection)
	defer other.Close()
	var done atomic.Bool
	var program sync.WaitGroup
	program.Go(func() {
		for !done.Load() {
			must(other.conn.Prepare(ctx, "", "INSERT INTO visits VALUES ($1, $2, $3, $4, $5, $6)", nil))
		}
	})
	row := must(OpenRow(c, "db.t"))
	for i := 1; i < 30; i++ {
		equal(t, "a commit", fmt.Sprint(row.Swap(ctx, fmt.Sprint(i), fmt.Sprint(i+1))), "true <nil>")
	}
	done.Store(true)
	program.Wait()
	equal(t, "the table", fmt.Sprintln(row.Current(ctx)), "30 false <nil>\n")
	equal(t, "rows of the other program", must(other.query(ctx, "SELECT * FROM visits")), "[]")
}
