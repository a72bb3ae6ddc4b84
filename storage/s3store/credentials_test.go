package s3store

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/grant"
	"github.com/sluice-engine/sluice/storage/s3test"
)

// withoutKeys opens a bucket in a process without credentials.
func withoutKeys(t *testing.T, handler http.HandlerFunc) (*Store, *storage.Bucket) {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	s3test.Env(t, server.URL)
	for _, name := range []string{"ACCESS_KEY_ID", "SECRET_ACCESS_KEY", "WEB_IDENTITY_TOKEN_FILE",
		"CONTAINER_CREDENTIALS_RELATIVE_URI", "CONTAINER_CREDENTIALS_FULL_URI"} {
		t.Setenv("AWS_"+name, "")
	}
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	return openLake(t, Options{})
}

func openLake(t *testing.T, opt Options) (*Store, *storage.Bucket) {
	store, err := Open(t.Context(), "lake", opt)
	if err != nil {
		t.Fatal(err)
	}
	config := storage.Default()
	config.FirstPause = 1
	b, err := storage.New(storage.S3, "lake", store, config, nil)
	if err != nil {
		t.Fatal(err)
	}
	return store, b
}

func TestAPublicBucketNeedsNoCredentials(t *testing.T) {
	store, b := withoutKeys(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/lake/public" && r.Header.Get("Authorization") == "" {
			w.WriteHeader(http.StatusForbidden)
		}
		_, _ = fmt.Fprint(w, "rows")
	})
	if got, _, err := b.Get(t.Context(), "public"); err != nil || string(got) != "rows" {
		t.Errorf("got %q, %v; want the public object", got, err)
	}
	_, _, err := b.Get(t.Context(), "private")
	if f := model.AsFailure(err, ""); err == nil || f.Reason != model.ReasonUser ||
		!strings.Contains(f.Message, noCredentials) {
		t.Errorf("got %v, want a failure of ReasonUser that names the missing credentials", err)
	}

	// The machine gets its role later.
	store.search.source = granted(func(context.Context) (grant.Keys, error) {
		return grant.Keys{ID: "a", Secret: "b"}, nil
	})
	store.search.last.Store(new(time.Now().Add(-2 * searchPause)))
	if _, _, err := b.Get(t.Context(), "private"); err != nil {
		t.Errorf("got %v, want the object", err)
	}
}

func TestNewObjectsAreEncryptedByTheirDirectory(t *testing.T) {
	var last atomic.Value
	store, _ := withoutKeys(t, func(w http.ResponseWriter, r *http.Request) {
		const name = "X-Amz-Server-Side-Encryption"
		last.Store(r.Header.Get(name) + " " + r.Header.Get(name+"-Aws-Kms-Key-Id"))
		_, _ = fmt.Fprint(w, "<Result></Result>")
	})
	ctx := storage.WithEncryption(t.Context(), []model.Encryption{
		{Dir: "s3://lake/t/data", Method: "aws:kms", Key: "k"}, {Dir: "s3://lake/t", Method: "AES256"},
	})
	for key, want := range map[string]string{"t/data/a": "aws:kms k", "t/database": "AES256 ", "t2/a": " "} {
		if _, err := store.Put(ctx, key, nil, storage.Condition{}); err != nil || last.Swap("") != want {
			t.Errorf("putting %s: %v; want %q", key, err, want)
		}
		if _, err := store.CreateUpload(ctx, key, "token"); err != nil || last.Swap("") != want {
			t.Errorf("uploading %s: %v; want %q", key, err, want)
		}
	}
}
