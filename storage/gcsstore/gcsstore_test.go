package gcsstore

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/storetest"
)

// fake answers as Google Cloud Storage does for the bucket "lake".
type fake struct{ storetest.Objects }

func resource(o storetest.Object) map[string]any {
	return map[string]any{"name": o.Key, "size": strconv.Itoa(len(o.Content)), "generation": o.Version,
		"updated": storetest.Modified}
}

const notFound = `{"error":{"code":404,"message":"Not Found"}}`

func (f *fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if q := r.URL.Query(); r.URL.Path == "/storage/v1/b/lake/o" {
		objects, dirs, next := f.Page(q.Get("prefix"), q.Get("delimiter"), q.Get("pageToken"))
		var items []any
		for _, o := range objects {
			items = append(items, resource(o))
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"items": items, "prefixes": dirs, "nextPageToken": next})
		return
	}
	key, isJSON := strings.CutPrefix(r.URL.Path, "/storage/v1/b/lake/o/")
	if !isJSON {
		key = strings.TrimPrefix(key, "/lake/")
	}
	o, ok := f.Get(key)
	switch match := r.Header.Get("X-Goog-If-Generation-Match"); {
	case !ok:
		http.Error(w, notFound, http.StatusNotFound)
	case match != "" && match != o.Version:
		w.WriteHeader(http.StatusPreconditionFailed)
	case isJSON:
		_ = json.NewEncoder(w).Encode(resource(o))
	case o.IsGzip() && r.Header.Get("Accept-Encoding") != "gzip":
		_, _ = fmt.Fprint(w, "the decompressed content")
	default:
		w.Header().Set("X-Goog-Generation", o.Version)
		o.Serve(w, r.Header.Get("Range"))
	}
}

// serve starts a server, and makes it the only place where a store can look for objects or credentials.
func serve(t *testing.T, h http.HandlerFunc) (url string) {
	t.Setenv("HOME", t.TempDir())
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	t.Setenv(emulatorEnv, strings.TrimPrefix(server.URL, "http://"))
	t.Setenv("GCE_METADATA_HOST", strings.TrimPrefix(server.URL, "http://"))
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", "")
	return server.URL
}

func open(t *testing.T) (*Store, *storage.Bucket) {
	t.Helper()
	store, err := Open("lake", 16)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	cfg := storage.Default()
	cfg.FirstPause, cfg.MaxPause = 1, 1
	cfg.MaxTries = 2
	b, err := storage.New(storage.GCS, "lake", store, cfg, nil)
	if err != nil {
		t.Fatal(err)
	}
	return store, b
}

func TestConformance(t *testing.T) {
	var f fake
	serve(t, f.ServeHTTP)
	_, b := open(t)
	storetest.RunReading(t, b, f.Put)
}

func TestKeysAreNotPaths(t *testing.T) {
	var f fake
	t.Setenv(emulatorEnv, serve(t, f.ServeHTTP)) // with a scheme
	_, b := open(t)
	f.Put("in/", nil)
	keys := []string{"in/../a", "in//b", "in/__0x41__", "in/c\\d\te"}
	for _, key := range keys {
		f.Put(key, []byte(key))
	}
	listed, err := b.List(t.Context(), "in/")
	if err != nil || len(listed) != len(keys) {
		t.Fatalf("listed %v, %v; want %q", listed, err, keys)
	}
	for i, o := range listed {
		if content, _, err := b.Get(t.Context(), o.Key); err != nil || string(content) != keys[i] {
			t.Errorf("%q has %q, %v; want %q", o.Key, content, err, keys[i])
		}
	}
}

func TestErrors(t *testing.T) {
	for _, c := range []struct {
		status     int
		body, text string
		kind       storage.Kind
	}{
		{503, "", "503", storage.Throttled},
		{500, "<html>", "500", storage.Unavailable},
		{401, "", "GOOGLE_APPLICATION_CREDENTIALS", storage.Denied},
		{403, `{"error":{"code":403,"message":"lacks storage.objects.list"}}`, "lacks storage.objects.list", storage.Denied},
		{403, "<Error><Code>AccessDenied</Code><Details>lacks a role</Details></Error>", "lacks a role", storage.Denied},
		{404, notFound, "404", storage.NoBucket},
		{404, "404 page not found", "a proxy", storage.Unavailable},
		{200, `{"items":[{"name":"a","size":"1"}`, "reading the answer", storage.Unavailable},
		{200, `{"items":[{"name":"a"}]}`, "lacks the name or the size", storage.Unavailable},
	} {
		serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(c.status)
			_, _ = fmt.Fprint(w, c.body)
		})
		_, b := open(t)
		if _, err := b.List(t.Context(), ""); !storage.IsKind(err, c.kind) || !strings.Contains(err.Error(), c.text) {
			t.Errorf("%d %s: got %v, want the kind %q and %q", c.status, c.body, err, c.kind, c.text)
		}
	}
}

// TestRewriteInSteps covers a rewrite that needs several requests, which no emulator does.
func TestRewriteInSteps(t *testing.T) {
	serve(t, func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		switch {
		case r.Method == http.MethodDelete && q.Get("generation") == "7":
		case q.Get("ifSourceGenerationMatch") != "7" || q.Get("ifGenerationMatch") != "0":
			t.Errorf("got %s %s, want a request with the conditions", r.Method, r.URL)
		case q.Get("rewriteToken") == "":
			_, _ = fmt.Fprint(w, `{"done":false,"rewriteToken":"next"}`)
		default:
			_, _ = fmt.Fprint(w, `{"done":true,"resource":{"name":"a","size":"1","generation":"8"}}`)
		}
	})
	store, _ := open(t)
	etag, err := store.CompleteUpload(t.Context(), "a", "T", []storage.Part{{ETag: "1-1:7"}})
	if etag != "8" || err != nil {
		t.Errorf("got %q, %v; want the generation 8", etag, err)
	}
}

// withTokens answers as Google's servers for tokens do, and refuses other requests without their token.
func withTokens(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	switch {
	case r.URL.Path == "/revoked":
		http.Error(w, `{"error":"invalid_grant"}`, http.StatusBadRequest)
	case strings.HasSuffix(r.URL.Path, "/token"):
		_, _ = fmt.Fprint(w, `{"access_token":"granted","token_type":"Bearer","expires_in":3600}`)
	case r.URL.Path == "/impersonate":
		_, _ = fmt.Fprint(w, `{"accessToken":"granted","expireTime":"2999-01-01T00:00:00Z"}`)
	case strings.HasPrefix(r.URL.Path, "/computeMetadata/"):
		http.NotFound(w, r)
	case r.Header.Get("Authorization") != "Bearer granted":
		w.WriteHeader(http.StatusUnauthorized)
	default:
		_, _ = fmt.Fprint(w, "{}")
	}
}

func writeFile(t *testing.T, content any) string {
	t.Helper()
	text, err := json.Marshal(content)
	name := filepath.Join(t.TempDir(), "file.json")
	if err == nil {
		err = os.WriteFile(name, text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return name
}

func TestCredentials(t *testing.T) {
	url := serve(t, withTokens)
	t.Setenv(emulatorEnv, "")
	key, err := rsa.GenerateKey(rand.Reader, 1024)
	if err != nil {
		t.Fatal(err)
	}
	keyText := string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))
	user := map[string]any{"type": "authorized_user", "refresh_token": "r", "token_uri": url + "/token"}
	for name, c := range map[string]struct {
		file   map[string]any
		domain string
		denied bool
	}{
		"metadata server": {domain: "googleapis.com"},
		"user":            {file: user, domain: "googleapis.com"},
		"service account": {domain: "example.test", file: map[string]any{"type": "service_account",
			"private_key": keyText, "token_uri": url + "/token", "universe_domain": "example.test"}},
		"impersonation": {domain: "googleapis.com", file: map[string]any{"type": "impersonated_service_account",
			"source_credentials": user, "service_account_impersonation_url": url + "/impersonate"}},
		"federation": {domain: "googleapis.com", file: map[string]any{"type": "external_account", "audience": "a",
			"subject_token_type": "t", "token_url": url + "/token",
			"credential_source": map[string]any{"file": writeFile(t, "subject")}}},
		"revoked": {domain: "googleapis.com", denied: true,
			file: map[string]any{"type": "authorized_user", "refresh_token": "r", "token_uri": url + "/revoked"}},
	} {
		t.Run(name, func(t *testing.T) {
			if c.file != nil {
				t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", writeFile(t, c.file))
			}
			store, b := open(t)
			if want := "https://storage." + c.domain; store.endpoint() != want {
				t.Errorf("the endpoint is %s, want %s", store.endpoint(), want)
			}
			store.endpoint = func() string { return url }
			if _, err := b.List(t.Context(), ""); (err != nil) != c.denied || storage.IsKind(err, storage.Denied) != c.denied {
				t.Errorf("listing: %v; want it denied: %v", err, c.denied)
			}
		})
	}
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", filepath.Join(t.TempDir(), "missing.json"))
	if _, err := Open("lake", 1); err == nil || !strings.Contains(err.Error(), "missing.json") {
		t.Errorf("got %v, want an error that names the missing file", err)
	}
}
