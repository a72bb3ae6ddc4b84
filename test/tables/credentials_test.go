//sluice:part guards

package tables

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/storage/s3test"
)

var keyOfRequest = regexp.MustCompile(`Credential=([^/]+)/`)

// startGate returns the URL of a proxy for a store. It requires the key "table" for the objects below a prefix, and the
// key "own" for all others.
func startGate(p *program, store *s3test.Server, prefix string) string {
	target, err := url.Parse(store.URL)
	p.must(err)
	signer := v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true })
	root := aws.Credentials{AccessKeyID: s3test.AccessKey, SecretAccessKey: s3test.SecretKey}
	gate := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		want := "own"
		ofTable := strings.HasPrefix(r.In.URL.Path+r.In.URL.Query().Get("prefix"), prefix) ||
			strings.HasPrefix(r.In.URL.Path+"/"+r.In.URL.Query().Get("prefix"), prefix)
		if ofTable {
			want = "table"
		}
		got := keyOfRequest.FindStringSubmatch(r.In.Header.Get("Authorization"))[1]
		if got != want && !r.In.URL.Query().Has("delete") { // its body has the objects
			p.Errorf("%s %s has the key %s, want %s", r.In.Method, r.In.URL, got, want)
		}
		r.SetURL(target)
		r.Out.Header.Del("X-Amz-Security-Token")
		if err := signer.SignHTTP(r.In.Context(), root, r.Out, r.In.Header.Get("X-Amz-Content-Sha256"), "s3",
			s3test.Region, time.Now()); err != nil {
			p.Error(err)
		}
	}})
	p.Cleanup(gate.Close)
	return gate.URL
}

// requireOAuth makes a catalog require a token of OAuth2, and hand out a key for a whole bucket.
func requireOAuth(catalog *icebergtest.Catalog) {
	catalog.SetRelay(func(r *http.Request, execute func() icebergtest.Answer) icebergtest.Answer {
		switch {
		case r.URL.Path == "/tokens" && r.FormValue("client_secret") == "secret":
			return icebergtest.Answer{Status: http.StatusOK, Body: map[string]any{"access_token": "issued"}}
		case r.Header.Get("Authorization") != "Bearer issued":
			return icebergtest.Refusal(http.StatusUnauthorized, "no token")
		}
		a := execute()
		if r.Header.Get("X-Iceberg-Access-Delegation") == "vended-credentials" {
			a.Body["storage-credentials"] = []map[string]any{{"prefix": "s3://lake", "config": map[string]string{
				"s3.access-key-id": "table", "s3.secret-access-key": "secret", "s3.session-token": "token",
			}}}
		}
		return a
	})
}

// TestHandedOutCredentialsApplyToTheTableAlone runs each kind of job on a table in a bucket that also has plain files.
func TestHandedOutCredentialsApplyToTheTableAlone(t *testing.T) {
	p := newProgram(t)
	store := s3test.Start(t)
	store.Bucket(t, "lake")
	catalog := icebergtest.NewCatalog(t)
	catalog.Warehouse = "s3://lake"
	requireOAuth(catalog)
	for name, value := range s3test.Variables(startGate(p, store, "/lake/db.events/")) {
		p.env = append(p.env, name+"="+value)
	}
	p.env = append(p.env, "AWS_ACCESS_KEY_ID=own")
	p.must(os.WriteFile(filepath.Join(p.home, ".pyiceberg.yaml"), fmt.Appendf(nil,
		"catalog: {prod: {uri: %q, credential: 'client:secret', oauth2-server-uri: %q}}", catalog.URI,
		catalog.URI+"/tokens"), 0o600))
	p.must(os.WriteFile(filepath.Join(store.Dir, "lake", "new.csv"), []byte("id,kind\n1,a\n2,b\n"), 0o666))

	for range 2 {
		p.run("repartition", "s3://lake/new.csv", "--out-table", "db.events", "--catalog", "prod", "--mode", "append")
	}
	p.run("repartition", "table:db.events", "--catalog", "prod", "-n", "1", "--out", "s3://lake/export")
	want := []string{"id=1 kind=a", "id=2 kind=b", "id=1 kind=a", "id=2 kind=b"}
	p.sameRows("the export", p.read("s3://lake/export"), want)

	p.env = append(p.env, "AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=")
	p.run("compact", "db.events", "--catalog", "prod", "--expire-snapshots", "0s")
	p.run("gc", "db.events", "--catalog", "prod")
	p.sameRows("Sluice", p.read("table:db.events", "--catalog", "prod"), want)
	files, err := filepath.Glob(filepath.Join(store.Dir, "lake", "db.events", "data", "*.parquet"))
	if err != nil || len(files) != 1 {
		t.Errorf("the table has the files %v (%v), want one", files, err)
	}
}
