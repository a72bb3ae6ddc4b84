// Package icebergtest provides an Iceberg REST catalog in the process of a test, and another writer for its tables.
// Both are built on iceberg-go alone, so that they share no mistake with package iceberg.
package icebergtest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	ice "github.com/apache/iceberg-go"
	icetable "github.com/apache/iceberg-go/table"
)

// Answer is the answer to a request.
type Answer struct {
	Status int
	Body   map[string]any
}

// RetryAfter is the key of Answer.Body whose text is sent as the header with this name.
const RetryAfter = "Retry-After"

// Refusal returns the answer for an error.
func Refusal(status int, message string) Answer {
	return Answer{status, map[string]any{"error": map[string]any{"message": message, "code": status}}}
}

// Relay stands before the catalog. It returns the answer to a request, which execute passes to the catalog. execute
// can be called at any later time, and more than once.
type Relay func(r *http.Request, execute func() Answer) Answer

// Catalog is a catalog whose tables are in local files. It may be used concurrently.
type Catalog struct {
	URI string
	// Warehouse is the location below which each table has a directory.
	Warehouse string
	// NoStaging makes the catalog refuse stage-create. NeedsLocation makes it refuse a new table without a location; only
	// then has a namespace one. Glue does both.
	NoStaging, NeedsLocation bool
	// Views are the names of views, which listings of tables contain, as those of some catalogs do.
	Views []string
	// PageSize limits the names in the answer to a listing; 0 means no limit.
	PageSize int
	// Now replaces the time of changes. It must be in the past.
	Now func() time.Time

	mu     sync.Mutex // guards the following fields; not held while the relay runs
	tables map[string]icetable.Metadata
	relay  Relay
}

// NewCatalog starts a catalog, which ends with the test.
func NewCatalog(t testing.TB) *Catalog {
	c := &Catalog{Warehouse: "file://" + filepath.ToSlash(t.TempDir()), tables: map[string]icetable.Metadata{}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return // the client has given up
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		c.mu.Lock()
		relay := c.relay
		c.mu.Unlock()
		if relay == nil {
			relay = func(_ *http.Request, execute func() Answer) Answer { return execute() }
		}
		answer := relay(r, func() Answer {
			if listing, ok := c.list(r); ok {
				return listing
			}
			return c.execute(r.Method, r.URL.Path, body)
		})
		w.Header().Set("Content-Type", "application/json")
		if wait, ok := answer.Body[RetryAfter].(string); ok {
			w.Header().Set(RetryAfter, wait)
		}
		w.WriteHeader(answer.Status)
		_ = json.NewEncoder(w).Encode(answer.Body) // the client may have given up
	}))
	t.Cleanup(server.Close)
	c.URI = server.URL
	return c
}

// SetRelay sets the relay for all requests; nil removes it.
func (c *Catalog) SetRelay(relay Relay) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.relay = relay
}

// IsCommit reports whether a request changes an existing or staged table.
func IsCommit(r *http.Request) bool {
	return r.Method == http.MethodPost && strings.Contains(r.URL.Path, "/tables/")
}

// OnCommits sets a relay that passes each of the next commits to one of the steps, and all other requests on.
func (c *Catalog) OnCommits(steps ...func(execute func() Answer) Answer) {
	var seen atomic.Int64
	c.SetRelay(func(r *http.Request, execute func() Answer) Answer {
		if IsCommit(r) {
			if n := seen.Add(1); n <= int64(len(steps)) {
				return steps[n-1](execute)
			}
		}
		return execute()
	})
}

// Metadata returns the metadata of a table, such as "db.events"; nil if it does not exist.
func (c *Catalog) Metadata(name string) icetable.Metadata {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.tables[name]
}

// Drop removes a table from the catalog. Its files stay.
func (c *Catalog) Drop(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.tables, name)
}

func (c *Catalog) execute(method, path string, body []byte) Answer {
	if path == "/v1/config" {
		return Answer{http.StatusOK, map[string]any{"defaults": map[string]string{}, "overrides": map[string]string{}}}
	}
	namespace, rest, found := strings.Cut(strings.TrimPrefix(path, "/v1/namespaces/"), "/tables")
	prefix := strings.ReplaceAll(namespace, "\x1f", ".") + "."
	name := prefix + strings.TrimPrefix(rest, "/")
	switch {
	case !found && c.NeedsLocation && !strings.Contains(namespace, "/"):
		properties := map[string]string{"location": c.Warehouse + "/" + namespace}
		return Answer{http.StatusOK, map[string]any{"properties": properties}}
	case !found:
		return Refusal(http.StatusNotFound, "no such route")
	case method == http.MethodGet:
		return loaded(c.Metadata(name))
	case rest == "":
		return c.stage(prefix, body)
	}
	var commit struct {
		Requirements icetable.Requirements
		Updates      icetable.Updates
	}
	if err := json.Unmarshal(body, &commit); err != nil {
		return Refusal(http.StatusBadRequest, err.Error())
	}
	m, err := c.commit(name, commit.Requirements, commit.Updates)
	switch {
	case errors.Is(err, errUnmet):
		return Refusal(http.StatusConflict, err.Error())
	case err != nil:
		return Refusal(http.StatusBadRequest, err.Error())
	}
	return loaded(m)
}

func loaded(m icetable.Metadata) Answer {
	if m == nil {
		return Refusal(http.StatusNotFound, "no such table")
	}
	return Answer{http.StatusOK, map[string]any{"metadata-location": m.Location() + "/metadata/v.json", "metadata": m}}
}

func (c *Catalog) stage(prefix string, body []byte) Answer {
	var request struct {
		Name       string
		Schema     *ice.Schema
		Spec       ice.PartitionSpec  `json:"partition-spec"`
		Order      icetable.SortOrder `json:"write-order"`
		Staged     bool               `json:"stage-create"`
		Properties map[string]string
		Location   string
	}
	switch err := json.Unmarshal(body, &request); {
	case err != nil:
		return Refusal(http.StatusBadRequest, err.Error())
	case c.NeedsLocation && request.Location == "":
		return Refusal(http.StatusBadRequest, "want a location")
	case request.Staged == c.NoStaging:
		return Refusal(http.StatusBadRequest, fmt.Sprint("want stage-create: ", !c.NoStaging))
	}
	name := prefix + request.Name
	if c.Metadata(name) != nil {
		return Refusal(http.StatusConflict, "the table exists")
	}
	location := cmp.Or(request.Location, c.Warehouse+"/"+name)
	m, err := icetable.NewMetadata(request.Schema, &request.Spec, request.Order, location, request.Properties)
	if err == nil {
		m, err = c.dated(m)
	}
	if err != nil {
		return Refusal(http.StatusBadRequest, err.Error())
	}
	if !request.Staged {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.tables[name] = m
	}
	return loaded(m)
}

var errUnmet = errors.New("a requirement is not met")

func (c *Catalog) commit(name string, requirements icetable.Requirements,
	updates icetable.Updates) (icetable.Metadata, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.tables[name]
	for _, r := range requirements {
		if err := r.Validate(m); err != nil {
			return nil, fmt.Errorf("%w: %w", errUnmet, err)
		}
	}
	b, err := icetable.NewMetadataBuilder(2)
	if m != nil {
		b, err = icetable.MetadataBuilderFromBase(m, "")
	}
	if err != nil {
		return nil, err
	}
	for _, u := range updates {
		if err := u.Apply(b); err != nil {
			return nil, err
		}
	}
	if m, err = b.Build(); err != nil {
		return nil, err
	}
	if m, err = c.dated(m); err != nil {
		return nil, err
	}
	c.tables[name] = m
	return m, nil
}

// dated returns metadata whose last change has the time of Now. The library has no clock that could be replaced.
func (c *Catalog) dated(m icetable.Metadata) (icetable.Metadata, error) {
	if c.Now == nil {
		return m, nil
	}
	text, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	const field = `"last-updated-ms":%d`
	return icetable.ParseMetadataBytes(bytes.Replace(text, fmt.Appendf(nil, field, m.LastUpdatedMillis()),
		fmt.Appendf(nil, field, c.Now().UnixMilli()), 1))
}
