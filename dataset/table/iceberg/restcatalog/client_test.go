package restcatalog

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/loopback"
)

type answer = icebergtest.Answer

// configure makes a text the only configuration of catalogs, and keeps the SDK of AWS away from this machine's.
func configure(t *testing.T, yaml string) {
	home := t.TempDir()
	if err := os.WriteFile(filepath.Join(home, configFile), []byte(yaml), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, value := range map[string]string{
		"PYICEBERG_HOME": home, "AWS_ACCESS_KEY_ID": "own-key", "AWS_SECRET_ACCESS_KEY": "own-secret", "AWS_PROFILE": "",
		"AWS_EC2_METADATA_DISABLED": "true", "AWS_ENDPOINT_URL": "http://" + loopback.Address(t),
		"AWS_CONFIG_FILE": home + "/none", "AWS_SHARED_CREDENTIALS_FILE": home + "/none",
	} {
		t.Setenv(name, value)
	}
}

// open returns a client for a catalog with one table, whose name "prod" has some more properties.
func open(t *testing.T, name, properties string) (*icebergtest.Catalog, *Client) {
	catalog := icebergtest.NewCatalog(t)
	catalog.Create(t, "db.events", nil)
	configure(t, fmt.Sprintf("catalog: {prod: {uri: %q, %s}}", catalog.URI, properties))
	config, err := Resolve(strings.Replace(name, "URI", catalog.URI, 1))
	if err != nil {
		t.Fatal(err)
	}
	c, err := New(config, "db.events")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return catalog, c
}

func wantError(t *testing.T, err error, words string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("got %v, want an error with %q and no secret", err, words)
	}
}

func TestNamesAreFoundAsByPyiceberg(t *testing.T) {
	configure(t, `catalog:
  My_Lake: {uri: "https://file", token: 0123, ssl: {cabundle: ca.pem}, warehouse: a}
  aws: {type: dynamodb}
  database: {uri: "mysql://user:hunter2@host/db"}
  empty: {token: hunter2}`)
	t.Setenv("PYICEBERG_CATALOG__MY_LAKE__WAREHOUSE", "b")
	t.Setenv("PYICEBERG_CATALOG__MY_LAKE__REST__SIGV4_ENABLED", "true")
	c, err := Resolve("my_lake")
	want := "map[rest.sigv4-enabled:true ssl.cabundle:ca.pem token:0123 uri:https://file warehouse:b]"
	if err != nil || fmt.Sprint(c.properties) != want {
		t.Errorf("got %v, %v, want %s", c.properties, err, want)
	}
	for catalog, words := range map[string]string{
		"aws": "only Glue, REST and SQL", "database": "REST server", "empty": "PYICEBERG_CATALOG__EMPTY__URI", "other": "my-lake",
		"thrift://host:9083": "Hive Metastore", "https://user:hunter2@host": "user", "https://host?t=hunter2": "parameters",
	} {
		_, err := Resolve(catalog)
		wantError(t, err, words)
	}
}

func TestRequestsAreAuthenticated(t *testing.T) {
	for properties, want := range map[string]string{
		"token: hunter2": "Bearer hunter2",
		"auth: {type: basic, basic: {username: a, password: b}}":                     "Basic YTpi",
		"rest.sigv4-enabled: true, rest.signing-region: here, rest.signing-name: s3": "/here/s3/aws4_request",
	} {
		catalog, c := open(t, "prod", properties)
		catalog.SetRelay(func(r *http.Request, run func() answer) answer {
			if got := r.Header.Get("Authorization"); !strings.Contains(got, want) {
				t.Errorf("%s: got the header %q, want %q in it", r.URL, got, want)
			}
			return run()
		})
		if m, err := c.Load(t.Context()); err != nil || m == nil {
			t.Errorf("%s: got %v, want the table", properties, err)
		}
	}
}

func TestARevokedTokenIsReplaced(t *testing.T) {
	catalog, c := open(t, "prod", "credential: 'client:hunter2'")
	var valid atomic.Int64
	catalog.SetRelay(func(r *http.Request, run func() answer) answer {
		token := fmt.Sprint("t", valid.Load())
		switch {
		case r.URL.Path == "/v1/oauth/tokens" && r.FormValue("client_secret") == "hunter2":
			return answer{Status: http.StatusOK, Body: map[string]any{"access_token": token, "token_type": "bearer"}}
		case r.Header.Get("Authorization") != "Bearer "+token:
			return icebergtest.Refusal(http.StatusUnauthorized, "revoked")
		}
		return run()
	})
	for range 2 {
		if _, err := c.Load(t.Context()); err != nil {
			t.Errorf("got %v, want the table", err)
		}
		valid.Add(1)
	}
}

func TestErrorsNameTheCatalogAndNoSecret(t *testing.T) {
	catalog, c := open(t, "prod", "token: hunter2")
	catalog.SetRelay(func(r *http.Request, _ func() answer) answer {
		return icebergtest.Refusal(http.StatusUnauthorized, "invalid: "+r.Header.Get("Authorization"))
	})
	_, err := c.Load(t.Context())
	wantError(t, err, catalog.URI+": cannot get its configuration: the client is not authenticated")
	c.config.URI = "http://" + loopback.Address(t)
	_, err = c.Load(t.Context())
	wantError(t, err, c.config.URI+": cannot get its configuration: it cannot be reached")
}

func TestAURIGetsNoSecretsAndGoesNowhereElse(t *testing.T) {
	elsewhere := "http://" + loopback.Address(t)
	catalog, _ := open(t, "prod", "token: hunter2")
	c, err := New(Config{URI: catalog.URI, Allow: func(url string) error {
		if strings.HasPrefix(url, elsewhere) {
			return errors.New("not allowed")
		}
		return nil
	}}, "db.events")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, uri := range []string{catalog.URI, elsewhere} {
		catalog.SetRelay(func(r *http.Request, run func() answer) answer {
			if got := r.Header.Get("Authorization"); got != "" {
				t.Errorf("got the header %q, want none", got)
			}
			a := run()
			a.Body["overrides"] = map[string]string{"uri": uri, "rest.sigv4-enabled": "true"}
			return a
		})
		c.session.Store(nil)
		if _, err = c.Load(t.Context()); uri == catalog.URI && err != nil {
			t.Errorf("got %v, want the table", err)
		}
	}
	wantError(t, err, "not allowed")
}

func TestRoutesFollowTheConfigurationOfTheCatalog(t *testing.T) {
	catalog, c := open(t, "prod", "warehouse: 's3://a b', header.x-team: blue")
	c.namespace, c.table = []string{"lake", "a/b"}, "100%"
	var got []string
	var mu sync.Mutex
	catalog.SetRelay(func(r *http.Request, _ func() answer) answer {
		mu.Lock()
		defer mu.Unlock()
		got = append(got, r.RequestURI, r.Header.Get("X-Team"))
		return answer{Status: http.StatusOK, Body: map[string]any{
			"metadata": map[string]any{}, "defaults": map[string]string{"prefix": "arn%3Ax/y"},
			"overrides": map[string]string{"namespace-separator": "%2E"},
		}}
	})
	_, err := c.Load(t.Context())
	mu.Lock()
	defer mu.Unlock()
	want := "[/v1/config?warehouse=s3%3A%2F%2Fa+b blue /v1/arn%3Ax/y/namespaces/lake%2Ea%2Fb/tables/100%25 blue]"
	if err != nil || fmt.Sprint(got) != want {
		t.Errorf("got %v, %v, want %s", got, err, want)
	}
}

func TestOnlyTheAnswerOfACatalogConfirmsACommit(t *testing.T) {
	for words, handler := range map[string]http.HandlerFunc{
		"a redirection to /table": func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, "/table", http.StatusFound)
		},
		"without the metadata": func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "<html>") },
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet {
				_, _ = io.WriteString(w, `{"metadata": {}}`)
			} else {
				handler(w, r)
			}
		}))
		t.Cleanup(server.Close)
		_, c := open(t, server.URL, "")
		wantError(t, c.Commit(t.Context(), Commit{}), words)
	}
}

func TestAWrongCredentialIsNoMissingTable(t *testing.T) {
	catalog, c := open(t, "prod", "credential: 'client:hunter2'")
	catalog.SetRelay(func(r *http.Request, _ func() answer) answer {
		return icebergtest.Refusal(http.StatusNotFound, "unknown: "+r.FormValue("client_secret"))
	})
	_, err := c.Load(t.Context())
	wantError(t, err, "not authenticated (401, no token from "+catalog.URI)
}
