package azurestore

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/storetest"
)

// fake answers as Azure Blob Storage does for the container "lake". Blobs whose names end with "folder" are marked as
// directories, and those whose names end with "log" are append blobs.
type fake struct{ storetest.Objects }

func (f *fake) list(w http.ResponseWriter, q url.Values) {
	objects, dirs, next := f.Page(q.Get("prefix"), q.Get("delimiter"), q.Get("marker"))
	_, _ = fmt.Fprint(w, `<?xml version="1.0" encoding="utf-8"?><EnumerationResults><Blobs>`)
	for _, o := range objects {
		kind := "BlockBlob"
		if strings.HasSuffix(o.Key, "log") {
			kind = "AppendBlob"
		}
		_, _ = fmt.Fprintf(w, `<Blob><Name Encoded="true">%s</Name><Properties><Last-Modified>%s</Last-Modified>`+
			"<Etag>0x%s</Etag><Content-Length>%d</Content-Length><BlobType>%s</BlobType></Properties>",
			url.QueryEscape(o.Key), storetest.Modified.Format(http.TimeFormat), o.Version, len(o.Content), kind)
		if strings.HasSuffix(o.Key, "folder") && strings.Contains(q.Get("include"), "metadata") {
			_, _ = fmt.Fprint(w, "<Metadata><hdi_isfolder>true</hdi_isfolder></Metadata>")
		}
		_, _ = fmt.Fprint(w, "</Blob>")
	}
	for _, dir := range dirs {
		_, _ = fmt.Fprintf(w, `<BlobPrefix><Name Encoded="true">%s</Name></BlobPrefix>`, url.QueryEscape(dir))
	}
	_, _ = fmt.Fprintf(w, "</Blobs><NextMarker>%s</NextMarker></EnumerationResults>", next)
}

func refuse(w http.ResponseWriter, status int, code string) {
	w.Header().Set("X-Ms-Error-Code", code)
	w.WriteHeader(status)
}

func (f *fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/account/lake" {
		f.list(w, r.URL.Query())
		return
	}
	o, ok := f.Get(strings.TrimPrefix(r.URL.Path, "/account/lake/"))
	etag := `"0x` + o.Version + `"`
	switch match := r.Header.Get("If-Match"); {
	case !ok:
		refuse(w, http.StatusNotFound, "BlobNotFound")
	case match != "" && match != etag:
		refuse(w, http.StatusPreconditionFailed, "ConditionNotMet")
	default:
		w.Header().Set("ETag", etag)
		if strings.HasSuffix(o.Key, "folder") {
			w.Header().Set("X-Ms-Meta-Hdi_isfolder", "true")
		}
		o.Serve(w, r.Header.Get("X-Ms-Range")+r.Header.Get("Range"))
	}
}

const (
	secret = "c2lnbmF0dXJlIG9mIHRoZSB0ZXN0"
	sas    = "sv=2022-11-02&sp=rl&sig=" + secret
)

var key = base64.StdEncoding.EncodeToString([]byte("the key of the test"))

// setEnv replaces all variables of Azure by some, whose names lack "AZURE_STORAGE".
func setEnv(t *testing.T, variables map[string]string) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AZURE_") {
			t.Setenv(name, "")
		}
	}
	for name, value := range variables {
		t.Setenv("AZURE_STORAGE"+name, value)
	}
}

func serve(t *testing.T, h http.HandlerFunc) (host string) {
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	host = strings.TrimPrefix(server.URL, "http://")
	setEnv(t, map[string]string{"_ACCOUNT": "account", "_SAS_TOKEN": sas, "_DOMAIN": host, "_PROTOCOL": "http"})
	return host
}

const maxTries = 2

func bucket(t *testing.T, store *Store) *storage.Bucket {
	t.Helper()
	t.Cleanup(func() { _ = store.Close() })
	cfg := storage.Default()
	cfg.FirstPause, cfg.MaxPause = 1, 1
	cfg.MaxTries = maxTries
	b, err := storage.New(storage.Azure, "lake", store, cfg, nil)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func open(t *testing.T) *storage.Bucket {
	t.Helper()
	store, err := Open("lake", 16, nil)
	if err != nil {
		t.Fatal(err)
	}
	return bucket(t, store)
}

func TestConformance(t *testing.T) {
	var f fake
	serve(t, f.ServeHTTP)
	storetest.RunReading(t, open(t), f.Put)
}

// TestDroppedDotIsRefused has a service that keeps the dot at the end of a directory's name, and one that drops it.
func TestDroppedDotIsRefused(t *testing.T) {
	const name = "mart/company=Acme Inc./a.parquet"
	for _, stored := range []string{name, "mart/company=Acme Inc/a.parquet"} {
		var f fake
		serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodPut {
				f.ServeHTTP(w, r)
				return
			}
			f.Put(stored, nil)
			w.WriteHeader(http.StatusCreated)
		})
		up, err := open(t).Stage(t.Context(), name,
			storage.StageOptions{PartBytes: 5 << 20, Buffers: storage.NewBuffers(16 << 20)})
		if err != nil {
			t.Fatal(err)
		}
		_, err = up.Seal()
		if refused := storage.IsKind(err, storage.Invalid); refused != (stored != name) || refused != (err != nil) {
			t.Errorf("stored as %q: got %v, want a refusal only for a changed name", stored, err)
		}
	}
}

func TestDirectoriesAreNotFiles(t *testing.T) {
	var f fake
	serve(t, f.ServeHTTP)
	for _, dir := range []string{"folder", "folder/folder", "folder/marker/"} {
		f.Put(dir, nil)
	}
	f.Put("folder/folder/a.parquet", []byte("rows"))
	found, err := open(t).Find(t.Context(), "folder")
	if err != nil || len(found.Files) != 1 || found.Files[0].RelPath != "folder/a.parquet" || len(found.Empty) > 0 {
		t.Errorf("found %+v, %v; want only folder/a.parquet", found, err)
	}
	if _, _, err := open(t).Get(t.Context(), "folder"); !storage.IsKind(err, storage.NotFound) {
		t.Errorf("reading a directory: %v, want that it is not found", err)
	}
}

func TestAppendBlobsGrow(t *testing.T) {
	var f fake
	serve(t, f.ServeHTTP)
	f.Put("dir/a.json", []byte("rows"))
	f.Put("dir/b.log", []byte("rows"))
	found, err := open(t).Find(t.Context(), "dir")
	if err != nil || len(found.Files) != 2 || found.Files[0].Grows || !found.Files[1].Grows {
		t.Errorf("found %+v, %v; want two files, of which only b.log grows", found, err)
	}
}

func TestErrors(t *testing.T) {
	for _, c := range []struct {
		status     int // 0 for a broken connection
		code, text string
		kind       storage.Kind
		requests   int64
	}{
		{503, "ServerBusy", "503 ServerBusy", storage.Throttled, maxTries},
		{500, "", "500", storage.Unavailable, maxTries},
		{403, "AuthenticationFailed", "expiry of the SAS token", storage.Denied, 1},
		{404, "ContainerNotFound", "AZURE_STORAGE_ACCOUNT", storage.NoBucket, 1},
		{403, "AuthorizationPermissionMismatch", "Storage Blob Data Contributor", storage.Denied, 1},
		{412, "LeaseIdMissing", "break the lease", storage.Denied, 1},
		{409, "BlobArchived", "rehydrate", storage.Denied, 1},
		{200, "", "lacks the list of blobs", storage.Unavailable, maxTries},
		{0, "", "AZURE_STORAGE_DOMAIN", storage.Unavailable, maxTries},
	} {
		var requests atomic.Int64
		serve(t, func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			if c.status == 0 {
				panic(http.ErrAbortHandler)
			}
			refuse(w, c.status, c.code)
		})
		_, err := open(t).List(t.Context(), "")
		if !storage.IsKind(err, c.kind) || !strings.Contains(err.Error(), c.text) || requests.Load() != c.requests {
			t.Errorf("%d: got %v after %d requests, want the kind %q and %q after %d", c.status, err, requests.Load(), c.kind,
				c.text, c.requests)
		}
		if strings.Contains(fmt.Sprint(err), secret) {
			t.Errorf("%d: %v, want no signature in it", c.status, err)
		}
	}
}

// TestAddresses sends no request.
func TestAddresses(t *testing.T) {
	connection := "DefaultEndpointsProtocol=http;AccountName=c;AccountKey=" + key + ";EndpointSuffix=example.test"
	for want, env := range map[string]map[string]string{
		"https://a.blob.core.windows.net/lake":        {"_ACCOUNT": "a", "_KEY": key, "_CONNECTION_STRING": "AccountName=c"},
		"https://a.blob.core.windows.net/lake?" + sas: {"_ACCOUNT": "a", "_SAS_TOKEN": "?" + sas},
		"http://c.blob.core.windows.net/lake?" + sas:  {"_CONNECTION_STRING": connection, "_SAS_TOKEN": sas},
		"https://a.example.test/lake":                 {"_ACCOUNT": "a", "_KEY": key, "_DOMAIN": "example.test"},
		"https://cdn.test/lake":                       {"_ACCOUNT": "a", "_KEY": key, "_DOMAIN": "cdn.test", "_IS_CDN": "1"},
		"https://localhost:1/a/lake":                  {"_ACCOUNT": "a", "_KEY": key, "_DOMAIN": "localhost:1"},
		"http://c.blob.example.test/lake":             {"BLOB_CONNECTIONSTRING": connection, "_KEY": "not applied"},
		"https://d.blob.core.windows.net/lake": {
			"_CONNECTION_STRING": "AccountName=d;AccountKey=" + key, "_ACCOUNT_NAME": "a", "_ACCOUNT_KEY": key},
		"https://e.test/lake?" + sas: {
			"_CONNECTION_STRING": "BlobEndpoint=https://e.test;SharedAccessSignature=" + sas},
		"http://azurite:1/a/lake": {
			"_ACCOUNT": "a", "_KEY": key, "_DOMAIN": "azurite:1", "_IS_LOCAL_EMULATOR": "true", "_PROTOCOL": "http"},
	} {
		setEnv(t, env)
		if store, err := Open("lake", 1, nil); err != nil {
			t.Errorf("%v: %v, want %s", env, err, want)
		} else if got := store.container.URL(); got != want {
			t.Errorf("%v: the address is %s, want %s", env, got, want)
		}
	}
}

// TestOtherAccountsGetNoSecret sends no request.
func TestOtherAccountsGetNoSecret(t *testing.T) {
	for _, env := range []map[string]string{
		{"_ACCOUNT": "a", "_KEY": key, "_DOMAIN": "blob.example.test", "_PROTOCOL": "http"},
		{"_ACCOUNT": "a", "_SAS_TOKEN": sas, "_DOMAIN": "blob.example.test"},
		{"_CONNECTION_STRING": "AccountName=a;AccountKey=" + key + ";EndpointSuffix=example.test"},
	} {
		setEnv(t, env)
		want := settings{Account: storage.Account{Name: "b", Domain: "blob.example.test"}}
		if got, err := readSettings().other("b.blob.example.test"); got != want || err != nil {
			t.Errorf("%v: another account has the settings %+v, %v; want %+v", env, got, err, want)
		}
		for _, host := range []string{"a.other.test", "a.blob.example.test.other.test", "a.b.blob.example.test"} {
			if _, err := Open("lake@"+host, 1, nil); err == nil || !strings.Contains(err.Error(), "gets no credentials") {
				t.Errorf("%s: got %v, want a refusal", host, err)
			}
		}
	}
}

func TestWrongSettings(t *testing.T) {
	for want, env := range map[string]map[string]string{
		"no account is set":      {"_SAS_TOKEN": sas},
		"AZURE_STORAGE_KEY: ":    {"_ACCOUNT": "a", "_KEY": "?" + secret},
		"AZURE_STORAGE_PROTOCOL": {"_ACCOUNT": "a", "_SAS_TOKEN": sas, "_PROTOCOL": "ftp"},
		"invalid port":           {"_ACCOUNT": "a", "_SAS_TOKEN": sas, "_DOMAIN": "localhost:port"},
		"connection string":      {"_CONNECTION_STRING": secret},
	} {
		setEnv(t, env)
		_, err := Open("lake", 1, nil)
		if text := fmt.Sprint(err); !strings.Contains(text, want) || strings.Contains(text, secret) {
			t.Errorf("got %v, want %q and no secret", err, want)
		}
	}
}

func TestKeySignsRequests(t *testing.T) {
	var f fake
	host := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); !strings.HasPrefix(got, "SharedKey account:") {
			t.Errorf("the request is authorized by %q, want the key of the account", got)
		}
		if got := r.Header.Values("X-Ms-Version"); len(got) != 1 || got[0] != serviceVersion {
			t.Errorf("the request has the versions %q, want %s", got, serviceVersion)
		}
		f.ServeHTTP(w, r)
	})
	for _, env := range []map[string]string{
		{"_ACCOUNT": "account", "_KEY": key, "_DOMAIN": host, "_PROTOCOL": "http"},
		{"_ACCOUNT_NAME": "account", "_ACCOUNT_KEY": key, "_DOMAIN": host, "_PROTOCOL": "http"},
		{"_ACCOUNT": "account", "_ACCOUNT_KEY": key, "_DOMAIN": host, "_PROTOCOL": "http"},
		{"_CONNECTION_STRING": "AccountName=account;AccountKey=" + key + ";BlobEndpoint=http://" + host + "/account"},
	} {
		setEnv(t, env)
		if _, err := open(t).List(t.Context(), ""); err != nil {
			t.Error(err)
		}
	}
}

// TestIdentity gets the token of a managed identity from a server like that of App Service.
func TestIdentity(t *testing.T) {
	var f fake
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != "Bearer granted" {
			t.Errorf("the request is authorized by %q, want the token of the identity", got)
		}
		f.ServeHTTP(w, r)
	}))
	defer server.Close()
	tokens := "http://" + serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/unknown" {
			http.Error(w, "no such identity", http.StatusBadRequest)
			return
		}
		_, _ = fmt.Fprint(w, `{"access_token":"granted","token_type":"Bearer","expires_on":"32503680000"}`)
	})
	setEnv(t, map[string]string{"_ACCOUNT": "account", "_DOMAIN": strings.TrimPrefix(server.URL, "https://")})
	t.Setenv("AZURE_TOKEN_CREDENTIALS", "ManagedIdentityCredential")
	t.Setenv("AZURE_POD_IDENTITY_AUTHORITY_HOST", tokens)
	t.Setenv("IDENTITY_HEADER", "secret")
	for _, path := range []string{"/unknown", "/known"} { // in this order, because the SDK caches tokens
		t.Setenv("IDENTITY_ENDPOINT", tokens+path)
		store, err := Open("lake", 1, nil)
		if err != nil {
			t.Fatal(err)
		}
		store.client.Transport = server.Client().Transport
		_, err = bucket(t, store).List(t.Context(), "")
		if denied := path == "/unknown"; (err != nil) != denied || storage.IsKind(err, storage.Denied) != denied {
			t.Errorf("%s: %v; want it denied: %v", path, err, denied)
		}
	}
}
