package clouds

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/fsouza/fake-gcs-server/fakestorage"

	"github.com/sluice-engine/sluice/storage"
)

// publicHost is the name by which fake-gcs-server recognizes requests to the XML API. It is never resolved.
const publicHost = "storage.test"

func startGoogle(t *testing.T) *emulator {
	server, err := fakestorage.NewServerWithOptions(fakestorage.Options{NoListener: true, PublicHost: publicHost})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Stop)
	e := &emulator{
		Handler: &conditions{server: server},
		scheme:  storage.GCS,
		makeBucket: func(_ context.Context, name string) error {
			server.CreateBucketWithOpts(fakestorage.CreateBucketOpts{Name: name})
			return nil
		},
		spell:     func(bucket, key string) string { return "gs://" + bucket + "/" + key },
		completes: func(r *http.Request) bool { return strings.Contains(r.URL.Path, "/rewriteTo/") },
	}
	e.serve(t)
	return e
}

// conditions checks the generations that fake-gcs-server ignores: those of reads, deletes, rewrites and composes.
type conditions struct {
	server *fakestorage.Server
	mu     sync.Mutex // makes the check and the request one step
}

func (c *conditions) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the client has gone
	}
	r = r.Clone(r.Context())
	r.Body = io.NopCloser(bytes.NewReader(body))
	if !strings.Contains(r.URL.Path, "/storage/v1/") { // answers of the JSON API repeat the host
		r.Host = publicHost
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if status := c.check(r, body); status != http.StatusOK {
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(map[string]any{"error": map[string]any{"message": http.StatusText(status)}})
		return
	}
	c.server.HTTPHandler().ServeHTTP(w, r)
}

// check returns the status of a request whose conditions are not met, else 200.
func (c *conditions) check(r *http.Request, body []byte) int {
	path, isJSON := strings.CutPrefix(r.URL.EscapedPath(), "/storage/v1/b/")
	parts := strings.Split(strings.TrimPrefix(path, "/"), "/")
	for i := range parts {
		parts[i], _ = url.PathUnescape(parts[i]) // the server has parsed the path
	}
	bucket, query := parts[0], r.URL.Query()
	switch {
	case !isJSON && len(parts) == 2:
		return c.source(bucket, parts[1], r.Header.Get("X-Goog-If-Generation-Match"))
	case r.Method == http.MethodDelete:
		return c.source(bucket, parts[2], query.Get("ifGenerationMatch"))
	case isJSON && len(parts) == 8 && parts[3] == "rewriteTo":
		if status := c.source(bucket, parts[2], query.Get("ifSourceGenerationMatch")); status != http.StatusOK {
			return status
		}
		return c.target(parts[5], parts[7], query.Get("ifGenerationMatch"))
	case isJSON && len(parts) == 4 && parts[3] == "compose":
		var compose struct {
			SourceObjects []struct {
				Name                string
				ObjectPreconditions struct{ IfGenerationMatch string }
			}
		}
		if json.Unmarshal(body, &compose) != nil {
			return http.StatusBadRequest
		}
		for _, o := range compose.SourceObjects {
			if status := c.source(bucket, o.Name, o.ObjectPreconditions.IfGenerationMatch); status != http.StatusOK {
				return status
			}
		}
		return c.target(bucket, parts[2], query.Get("ifGenerationMatch"))
	}
	return http.StatusOK
}

// generation returns that of an object, "0" if it does not exist.
func (c *conditions) generation(bucket, key string) string {
	o, err := c.server.GetObjectStreaming(bucket, key)
	if err != nil {
		return "0"
	}
	_ = o.Close() // it is in memory
	return strconv.FormatInt(o.Generation, 10)
}

// source checks an object that must exist.
func (c *conditions) source(bucket, key, want string) int {
	if c.generation(bucket, key) == "0" {
		return http.StatusNotFound
	}
	return c.target(bucket, key, want)
}

func (c *conditions) target(bucket, key, want string) int {
	if want != "" && want != c.generation(bucket, key) {
		return http.StatusPreconditionFailed
	}
	return http.StatusOK
}
