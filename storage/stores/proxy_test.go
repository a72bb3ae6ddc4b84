package stores_test

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
	"github.com/sluice-engine/sluice/storage/stores"
)

// ownBodies are those with which the stores report a missing object. None comes with a header.
var ownBodies = map[string]string{
	storage.S3:    "<Error><Code>NoSuchKey</Code></Error>",
	storage.GCS:   `{"error":{"code":404,"message":"No such object"}}`,
	storage.Azure: "<Error><Code>BlobNotFound</Code></Error>",
}

var foreignBodies = []string{
	"404 page not found\n", "", `{"message":"no Route matched with those values"}`, `{"code":"NotFound"}`,
	"<html>\n<head><title>404 Not Found</title></head>\n<body><hr><center>nginx</center></body>\n</html>",
}

// answering404 returns a bucket whose server answers every request with 404, and with the latest body.
func answering404(t *testing.T, scheme string, body *atomic.Value) *storage.Bucket {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusNotFound)
		_, _ = fmt.Fprint(w, body.Load())
	}))
	t.Cleanup(server.Close)
	s3test.Env(t, server.URL)
	t.Setenv("STORAGE_EMULATOR_HOST", server.URL)
	t.Setenv("AZURE_STORAGE_CONNECTION_STRING", "AccountName=lake;AccountKey=b3du;BlobEndpoint="+server.URL+"/lake")
	cfg := storage.Default()
	cfg.MaxTries = 2
	cfg.FirstPause, cfg.MaxPause = 1, 1
	set := stores.New(stores.Options{Config: cfg})
	t.Cleanup(func() { _ = set.Close() })
	b, err := set.Bucket(t.Context(), storage.URL{Scheme: scheme, Bucket: "lake"})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestThe404OfAProxyIsAnOutage(t *testing.T) {
	for scheme, own := range ownBodies {
		t.Run(scheme, func(t *testing.T) {
			var body atomic.Value
			b, ctx, old := answering404(t, scheme, &body), t.Context(), storage.Info{Key: "a", Size: 1, ETag: "1"}
			body.Store(own)
			if outcome, err := b.DeleteIf(ctx, old); outcome != storage.Gone || err != nil {
				t.Errorf("after the answer of the store the object is %v (%v), want gone", outcome, err)
			}
			for _, foreign := range foreignBodies {
				body.Store(foreign)
				errs := map[string]error{"delete all": b.DeleteAll(ctx, []string{"a"}), "abort": b.AbortUpload(ctx, "a", "T")}
				_, _, errs["get"] = b.Get(ctx, "a")
				_, errs["stat"] = b.Stat(ctx, "a")
				_, errs["list"] = b.List(ctx, "a/")
				_, errs["put"] = b.PutAbsent(ctx, "a", nil, nil)
				_, errs["delete"] = b.DeleteIf(ctx, old)
				for request, err := range errs {
					if model.UnreachedBy(err, nil) != model.UnreachedOutage || errors.Is(err, fs.ErrNotExist) ||
						storage.NeverAnswered(err) {
						t.Errorf("%s with the body %q: got %v, want an outage", request, foreign, err)
					}
				}
			}
		})
	}
}

func TestAnEndpointWithoutAStoreIsNotAskedAgain(t *testing.T) {
	for scheme := range ownBodies {
		t.Run(scheme, func(t *testing.T) {
			var body atomic.Value
			body.Store(foreignBodies[0])
			b := answering404(t, scheme, &body)
			_, err := b.Stat(t.Context(), "a")
			if !storage.IsForeign(err) || !storage.NeverAnswered(err) || b.Counts().Retries > 0 {
				t.Errorf("got %v after %+v, want the answer of another server at once", err, b.Counts())
			}
		})
	}
}

func TestTheEmulatorOfGoogleReportsAMissingObject(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		bodies := map[string]string{"/lake/a": "Not Found", "/storage/v1/b/lake/o/a": ownBodies[storage.GCS]}
		http.Error(w, bodies[r.URL.Path], http.StatusNotFound)
	}))
	defer server.Close()
	t.Setenv("STORAGE_EMULATOR_HOST", server.URL)
	set := stores.New(stores.Options{Config: storage.Default()})
	defer set.Close()
	b, err := set.Bucket(t.Context(), storage.URL{Scheme: storage.GCS, Bucket: "lake"})
	if err == nil {
		_, _, err = b.Get(t.Context(), "a")
	}
	if !storage.IsKind(err, storage.NotFound) {
		t.Errorf("got %v, want a missing object", err)
	}
}
