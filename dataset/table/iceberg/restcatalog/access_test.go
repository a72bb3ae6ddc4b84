package restcatalog

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/stores"
)

// serveStores starts a server for all stores, for STS and for the metadata of Google's machines.
func serveStores(t *testing.T, c *Client, handler http.HandlerFunc) *stores.Set {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	t.Setenv("AWS_ENDPOINT_URL", server.URL)
	t.Setenv("STORAGE_EMULATOR_HOST", server.URL)
	t.Setenv("GCE_METADATA_HOST", strings.TrimPrefix(server.URL, "http://"))
	t.Setenv("AZURE_STORAGE_CONNECTION_STRING",
		"AccountName=lake;SharedAccessSignature=s;BlobEndpoint="+server.URL+"/lake")
	config := storage.Default()
	config.FirstPause = 1
	set := stores.New(stores.Options{Config: config})
	set.Accept(c)
	t.Cleanup(func() { _ = set.Close() })
	return set
}

// get loads the table in a bucket, and reads one of its objects.
func get(t *testing.T, c *Client, set *stores.Set, bucket string) error {
	load(t, c, bucket+"/events")
	b, err := set.Bucket(t.Context(), parse(t, bucket+"/events/a"))
	if err == nil {
		_, _, err = b.Get(t.Context(), "events/a")
	}
	return err
}

func TestSettingsForStoresAreFollowedOrNamed(t *testing.T) {
	const azure = "abfss://lake@lake.dfs.core.windows.net"
	for _, c := range []struct{ bucket, properties, signedBy, named string }{
		{"s3://lake", "s3.profile-name: team", "Credential=of-profile/", ""},
		{"s3://lake", "s3.role-arn: 'arn:aws:iam::1:role/lake'", "Credential=own-key-as-sluice/", ""},
		{"s3://lake", "s3: {profile-name: team, role-arn: r, role-session-name: s}", "Credential=of-profile-as-s/", ""},
		{"s3://lake", "s3.profile-name: unknown", "", "unknown"},
		{"s3://lake", "s3.anonymous: true", "unsigned", ""},
		{"s3://lake", "s3.remote-signing-enabled: true", "Credential=own-key/", "remote signing (s3.remote-signing-enabled)"},
		{"s3://lake", "s3.sse.type: custom, s3.sse.key: hunter2", "Credential=own-key/", "s3.sse.type custom"},
		{azure, "adls.account-name: lake, adls.account-key: a2V5", "SharedKey lake:", ""},
		{azure, "adls.account-name: other, adls.account-key: a2V5", "unsigned", ""},
		{azure, "adls.connection-string.lake: hunter2", "unsigned", "adls.connection-string"},
	} {
		_, client := open(t, "prod", c.properties)
		profile := "[team]\naws_access_key_id = of-profile\naws_secret_access_key = s\n"
		if err := os.WriteFile(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), []byte(profile), 0o600); err != nil {
			t.Fatal(err)
		}
		var signature atomic.Value
		set := serveStores(t, client, func(w http.ResponseWriter, r *http.Request) {
			header := r.Header.Get("Authorization")
			if r.FormValue("Action") == "AssumeRole" {
				_, scope, _ := strings.Cut(header, "Credential=")
				key, _, _ := strings.Cut(scope, "/")
				_, _ = fmt.Fprintf(w, "<R><AssumeRoleResult><Credentials><AccessKeyId>%s-as-%s</AccessKeyId>"+
					"<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>2999-01-01T00:00:00Z"+
					"</Expiration></Credentials></AssumeRoleResult></R>", key, r.FormValue("RoleSessionName"))
				return
			}
			signature.Store(map[bool]string{true: "unsigned", false: header}[header == ""])
			w.WriteHeader(http.StatusForbidden)
		})
		wantError(t, get(t, client, set, c.bucket), c.named)
		if got := fmt.Sprint(signature.Load()); !strings.Contains(got, c.signedBy) {
			t.Errorf("%s: the request is signed by %q, want %q", c.properties, got, c.signedBy)
		}
	}
}

func TestOnlyANamedCatalogInOneProcessSelectsARole(t *testing.T) {
	for name, want := range map[string]string{"prod": "", "URI": "if --catalog is a URI", "cluster": "on a cluster"} {
		catalog, c := open(t, strings.Replace(name, "cluster", "prod", 1), "")
		c.config.OwnCredentials = name == "cluster"
		handOut(catalog, func(_ int64, body map[string]any) { body["config"] = map[string]string{"s3.role-arn": "r"} })
		load(t, c, "s3://lake/events")
		g, caveat := c.Grant(parse(t, "s3://lake/events/a")), c.Caveat("s3://lake/events")
		if assumed := g != nil && g.Role != ""; assumed != (want == "") || !strings.Contains(caveat, want) {
			t.Errorf("%s: got %+v and the caveat %q, want the role only without %q", name, g, caveat, want)
		}
	}
}

func TestARefusedTokenOfGoogleIsHandedOutAgain(t *testing.T) {
	catalog, c := open(t, "prod", "")
	handOut(catalog, func(n int64, body map[string]any) {
		body["config"] = map[string]string{"gcs.oauth2.token": fmt.Sprint("t", n)}
	})
	set := serveStores(t, c, func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(map[bool]int{true: 404, false: 401}[r.Header.Get("Authorization") == "Bearer t2"])
		_, _ = fmt.Fprint(w, `{"error":{"message":"refused"}}`)
	})
	if err := get(t, c, set, "gs://lake"); !storage.IsKind(err, storage.NotFound) {
		t.Errorf("got %v, want the answer to the second token", err)
	}
}

func TestEncryption(t *testing.T) {
	for _, c := range []struct{ dir, properties, want string }{
		{"s3a://lake/t/", "s3.sse.type: KMS, s3.sse.key: k", "[{s3://lake/t aws:kms k false}]"},
		{"s3://lake/t", "s3.sse.type: dsse-kms", "[{s3://lake/t aws:kms:dsse  false}]"},
		{"s3://lake/t", "s3.sse.type: s3, s3.sse.key: k", "[{s3://lake/t AES256  false}]"},
		{"s3://lake/t", "s3.server-side-encryption: 'aws:kms', s3.sse-kms-key-id: k", "[{s3://lake/t aws:kms k false}]"},
		{"s3://lake/t", "s3.sse.type: none", "[]"},
		{"s3://lake/t", "", "[{s3://lake/t AES256  false}]"},
		{"s3://lake/t", "s3.sse.type: custom, s3.sse.key: hunter2", "s3.sse.type custom is not supported"},
		{"gs://lake/t", "gcs.encryption-key: hunter2", "gcs.encryption-key is not supported"},
		{"gs://lake/t", "gcs.kms-key-name: k", "[{gs://lake/t google:kms k false}]"},
		{"gs://lake/t", "s3.sse.type: custom", "[]"},
		{"/lake/t", "s3.sse.type: custom", "[]"},
	} {
		_, client := open(t, "prod", c.properties)
		load(t, client)
		rules, err := client.Encryption(map[string]string{"s3.sse.type": "s3"}, c.dir, c.dir)
		if !strings.HasPrefix(c.want, "[") {
			wantError(t, err, c.want)
		} else if err != nil || fmt.Sprint(rules) != c.want {
			t.Errorf("%s: got %v, %v; want %s", c.properties, rules, err, c.want)
		}
	}
	_, _, err := encryptionOfS3([]map[string]string{{"s3.sse.key": "hunter2"}})
	wantError(t, err, "s3.sse.key has no s3.sse.type")
}
