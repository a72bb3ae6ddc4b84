//sluice:part e2e

package e2e

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/storage/s3test"
)

// requireKey starts a store whose objects below db/ must be created with a key of KMS, and all others without one. It
// returns the number of the first ones.
func requireKey(t *testing.T, key string) *atomic.Int64 {
	server := s3test.Start(t)
	server.Bucket(t, "lake")
	target, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	encrypted, proxy := new(atomic.Int64), httputil.NewSingleHostReverseProxy(target)
	gate := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		creates := (r.Method == http.MethodPut && !q.Has("uploadId")) || (r.Method == http.MethodPost && q.Has("uploads"))
		want := ""
		if creates && strings.HasPrefix(r.URL.Path, "/lake/db/") {
			want = key
			encrypted.Add(1)
		}
		if got := r.Header.Get("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id"); got != want {
			t.Errorf("%s %s has the key %q, want %q", r.Method, r.URL, got, want)
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(gate.Close)
	useStore(t, gate.URL)
	return encrypted
}

// TestAllObjectsOfATableGetTheKeyOfItsCatalog has a catalog like Glue's, which states the key only for a table that
// exists.
func TestAllObjectsOfATableGetTheKeyOfItsCatalog(t *testing.T) {
	t.Parallel()
	const key = "alias/payroll"
	encrypted := requireKey(t, key)
	catalog := icebergtest.NewCatalog(t)
	catalog.Warehouse = "s3://lake"
	catalog.NoStaging, catalog.NeedsLocation = true, true
	catalog.SetRelay(func(_ *http.Request, execute func() icebergtest.Answer) icebergtest.Answer {
		a := execute()
		a.Body["config"] = map[string]string{"s3.sse.type": "kms", "s3.sse.key": key}
		return a
	})
	setenv(t, "PYICEBERG_CATALOG__PROD__URI", catalog.URI)
	c := startCluster(t, 1)
	in := tableRows(t, 0, 6)
	for name, place := range map[string][]string{"db.alone": nil, "db.cluster": {"--coordinator", c.address}} {
		run := func(args ...string) {
			t.Helper()
			mustSluice(t, append(append(args, "--catalog", "prod"), place...)...)
		}
		mustSluice(t, "plan", in, "--out-table", name, "--catalog", "prod")
		if catalog.Metadata(name) != nil {
			t.Errorf("the plan has created %s", name)
		}
		encrypted.Store(0)
		run("repartition", in, "--out-table", name, "--new", "--settle", "0s")
		run("query", "from t", "--input", "t="+tableRows(t, 6, 9), "--out-table", name, "--mode", "append")
		run("compact", name)
		run("repartition", "table:"+name, "-n", "1", "--out", "s3://lake/"+name)
		mustSluice(t, "verify", "table:"+name, "s3://lake/"+name, "--catalog", "prod")
		// This catalog numbers nested fields in another order than the plan does.
		run("query", "select {'x': id} AS point, id from t", "--input", "t="+in, "--out-table", name+"_nested")
		mustSluice(t, "verify", "table:"+name+"_nested", in, "--catalog", "prod", "--select", "id")
		if n := len(catalog.Metadata(name).Snapshots()); n != 3 || encrypted.Load() == 0 {
			t.Errorf("%s has %d snapshots and %d encrypted objects, want 3 and some", name, n, encrypted.Load())
		}
	}
}
