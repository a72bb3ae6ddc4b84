//sluice:part slow

package sqlcatalog

import (
	"net/http"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/internal/postgrestest"
)

func TestPostgreSQL(t *testing.T) {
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
