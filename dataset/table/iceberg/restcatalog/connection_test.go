package restcatalog

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/model"
)

var issued = answer{Status: http.StatusOK, Body: map[string]any{"access_token": "issued", "expires_in": 3600}}

func TestTablesShareTheTokenAndTheConfiguration(t *testing.T) {
	catalog, first := open(t, "prod", "credential: 'client:hunter2'")
	var others atomic.Int64
	catalog.SetRelay(func(r *http.Request, run func() answer) answer {
		if !strings.Contains(r.URL.Path, "/tables/") {
			others.Add(1)
		}
		if strings.HasSuffix(r.URL.Path, "/tokens") {
			return issued
		}
		return run()
	})
	config := first.config
	config.Pool = &Pool{}
	loadTable := func(config Config, name string) {
		c, err := New(config, name)
		if err == nil {
			defer c.Close()
			_, err = c.Load(t.Context())
		}
		if err != nil {
			t.Error(err)
		}
	}
	var all sync.WaitGroup
	for i := range 8 {
		all.Go(func() { loadTable(config, fmt.Sprint("db", i, ".events")) })
	}
	all.Wait()
	if others.Load() != 2 {
		t.Errorf("got %d requests for tokens and the configuration, want 2", others.Load())
	}
	loadTable(Config{URI: config.URI, Pool: config.Pool}, "db.events")
	if others.Load() != 3 {
		t.Errorf("got %d requests, want a third one: the URI shares nothing with the name", others.Load())
	}
}

// withClock makes the pauses of a client advance its clock, and returns their sum.
func withClock(c *Client) *time.Duration {
	slept := new(time.Duration)
	c.now = func() time.Time { return time.Unix(0, 0).Add(*slept) }
	c.sleep = func(_ context.Context, d time.Duration) error { *slept += d; return nil }
	return slept
}

func busy(status int, wait string) answer {
	a := icebergtest.Refusal(status, "busy")
	a.Body[icebergtest.RetryAfter] = wait
	return a
}

func TestAnOverloadedCatalogGetsItsPause(t *testing.T) {
	for _, c := range []struct {
		route   string
		refusal answer
		want    time.Duration
	}{
		{"/tokens", busy(429, "7"), 14 * time.Second},
		{"/config", busy(503, "7"), 14 * time.Second},
		{"/events", busy(429, "60"), 2 * time.Minute},
		{"/events", busy(429, ""), 3 * firstPause},
	} {
		catalog, client := open(t, "prod", "credential: 'client:hunter2'")
		slept := withClock(client)
		var refusals atomic.Int64
		catalog.SetRelay(func(r *http.Request, run func() answer) answer {
			switch {
			case strings.HasSuffix(r.URL.Path, c.route) && refusals.Load() < 2:
				refusals.Add(1)
				return c.refusal
			case strings.HasSuffix(r.URL.Path, "/tokens"):
				return issued
			}
			return run()
		})
		if _, err := client.Load(t.Context()); err != nil || *slept != c.want {
			t.Errorf("%s, %v: got %v after %v, want the table after %v", c.route, c.refusal, err, *slept, c.want)
		}
	}
}

func TestRetryAfterCanBeADate(t *testing.T) {
	var e Error
	e.noteOverload(&http.Response{StatusCode: 503, Header: http.Header{
		"Date": {"Mon, 02 Jan 2006 15:04:05 GMT"}, "Retry-After": {"Mon, 02 Jan 2006 15:04:35 GMT"},
	}})
	if !e.overloaded || e.retryAfter != 30*time.Second {
		t.Errorf("got %#v, want a pause of 30 s", e)
	}
}

func TestWaitingForACatalogEnds(t *testing.T) {
	for _, wait := range []string{"", "20", "3600"} {
		catalog, c := open(t, "prod", "")
		slept := withClock(c)
		catalog.SetRelay(func(*http.Request, func() answer) answer { return busy(429, wait) })
		_, err := c.Load(t.Context())
		wantError(t, err, "overloaded")
		if reason := model.AsFailure(err, "").Reason; reason != model.ReasonIO || *slept > patience {
			t.Errorf("%q: got the reason %s after %v, want %s within %v", wait, reason, *slept, model.ReasonIO, patience)
		}
	}
}

func TestACommitIsSentOnceAndDelaysTheNextRequest(t *testing.T) {
	catalog, c := open(t, "prod", "")
	slept := withClock(c)
	catalog.OnCommits(func(func() answer) answer { return busy(503, "9") })
	if err := c.Commit(t.Context(), Commit{}); StatusOf(err) != 503 || *slept != 0 {
		t.Errorf("got %v after %v, want the answer 503 at once", err, *slept)
	}
	load(t, c)
	if *slept != 9*time.Second {
		t.Errorf("the next request has waited %v, want 9 s", *slept)
	}
}

func TestHeadersGoOnlyToTheCatalog(t *testing.T) {
	var elsewhere atomic.Int64
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		elsewhere.Add(1)
		if got := r.Header.Get("Realm"); got != "" {
			t.Errorf("%s on another host has the header %q", r.URL, got)
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprint(w, `{"access_token": "issued", "metadata": {}}`)
	}))
	t.Cleanup(other.Close)
	own := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isToken := strings.HasSuffix(r.URL.Path, "/tokens")
		if r.Header.Get("Realm") != "blue" || (isToken && r.FormValue("client_secret") != "hunter2") {
			t.Errorf("%s has the headers %v, want the realm, and a form for a token", r.URL, r.Header)
		}
		http.Redirect(w, r, other.URL, http.StatusTemporaryRedirect)
	}))
	t.Cleanup(own.Close)
	for _, server := range []string{"", other.URL} {
		c, err := New(Config{URI: own.URL, properties: map[string]string{
			"credential": "client:hunter2", "header.realm": "blue", "header.content-type": "application/json",
			"oauth2-server-uri": server,
		}}, "db.events")
		if err != nil {
			t.Fatal(err)
		}
		load(t, c)
		c.Close()
	}
	if elsewhere.Load() != 6 {
		t.Errorf("the other host has got %d requests, want 6", elsewhere.Load())
	}
}

func TestOnlyCredentialHasADefaultScope(t *testing.T) {
	for properties, want := range map[string]string{
		"credential: 'a:b'": "catalog", "auth: {type: oauth2, oauth2: {client_id: a, client_secret: b}}": "",
	} {
		catalog, c := open(t, "prod", properties)
		catalog.SetRelay(func(r *http.Request, run func() answer) answer {
			if !strings.HasSuffix(r.URL.Path, "/tokens") {
				return run()
			}
			if got := r.FormValue("scope"); got != want {
				t.Errorf("%s: got the scope %q, want %q", properties, got, want)
			}
			return issued
		})
		load(t, c)
	}
}

func TestTokensOfGoogle(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	var tokens atomic.Int64
	google := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Goog-User-Project") != "" {
			t.Errorf("%s has a header of the catalog", r.URL)
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprintf(w, `{"access_token": "t%d", "expires_in": 3600}`, tokens.Add(1))
	}))
	t.Cleanup(google.Close)
	t.Setenv("GCE_METADATA_HOST", strings.TrimPrefix(google.URL, "http://"))
	file := filepath.Join(t.TempDir(), "user.json")
	text := fmt.Appendf(nil, `{"type": "authorized_user", "refresh_token": "r", "token_uri": %q}`, google.URL)
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	named := "credentials_path: " + file + ", scopes: [a, b]"
	for variable, options := range map[string]string{file: "", "missing": named} {
		t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", variable)
		catalog, c := open(t, "prod", "header.x-goog-user-project: p, auth: {type: google, google: {"+options+"}}")
		second := fmt.Sprint("Bearer t", tokens.Load()+2)
		catalog.SetRelay(func(r *http.Request, run func() answer) answer {
			if r.Header.Get("Authorization") != second {
				return icebergtest.Refusal(http.StatusUnauthorized, "revoked")
			}
			return run()
		})
		load(t, c)
		if options != "" && (c.config.properties["auth.google.scopes"] != "a b" || !slices.Contains(SecretFiles(), file)) {
			t.Errorf("got %v and the secret files %v, want both scopes and %s", c.config.properties, SecretFiles(), file)
		}
	}
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", "missing")
	_, c := open(t, "prod", "auth.type: google")
	_, err := c.Load(t.Context())
	wantError(t, err, "gcloud auth application-default login")
}
