// Package restcatalog loads and commits the metadata of one Iceberg table in a REST catalog.
//
// Its configuration is that of pyiceberg, and its errors distinguish a refusal from a missing answer.
// docs/internals/adr/0133-iceberg.md explains why it does not use the client of iceberg-go.
package restcatalog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// Client sends the requests for one table. It may be used concurrently.
type Client struct {
	config    Config
	name      string
	namespace []string
	table     string
	http      *http.Client
	auth      *authenticator
	now       func() time.Time
	renewal   singleflight.Group

	mu      sync.Mutex           // guards the following fields; not held during a request
	session *session             // nil before the first answer
	handed  *handout             // nil before the first answer about the table
	roots   map[storage.URL]bool // see Include
	staged  *Definition          // the table that Stage has described, with its location; else nil
}

// New returns a client. Dots separate the levels of the name, and backticks enclose a level that contains dots.
func New(c Config, name string) (*Client, error) {
	levels := splitName(name)
	invalid := func(level string) bool { return strings.Trim(level, ".") == "" || strings.Contains(level, "\x1f") }
	if len(levels) < 2 || slices.ContainsFunc(levels, invalid) {
		return nil, model.Failf(model.ReasonUser, "%q is not the name of a table in a catalog: write NAMESPACE.TABLE, "+
			"such as db.events", name)
	}
	sender, errTransport := newHTTPClient(c)
	auth, errAuth := newAuthenticator(c, sender)
	if err := errors.Join(errTransport, errAuth); err != nil {
		return nil, model.Failf(model.ReasonUser, "catalog %s: %w", c.URI, err)
	}
	last := len(levels) - 1
	return &Client{
		config: c, name: name, namespace: levels[:last], table: levels[last], http: sender, auth: auth, now: time.Now,
		roots: map[storage.URL]bool{},
	}, nil
}

func splitName(name string) []string {
	levels := []string{""}
	quoted := false
	for _, r := range name {
		switch {
		case r == '`':
			quoted = !quoted
		case r == '.' && !quoted:
			levels = append(levels, "")
		default:
			levels[len(levels)-1] += string(r)
		}
	}
	return levels
}

// Close closes the connections. A later request opens another one.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// call sends a request for a route below the namespace of the table.
func (c *Client) call(ctx context.Context, action, method, route string, body any) ([]byte, error) {
	s, err := c.connect(ctx)
	if err != nil {
		return nil, err
	}
	answer, failed := c.send(ctx, request{method: method, url: s.namespace + route, properties: s.properties, body: body})
	if failed != nil {
		return nil, c.failure(action, failed)
	}
	return answer, nil
}

// Load returns the metadata of the table, with all snapshots; nil if the table does not exist.
func (c *Client) Load(ctx context.Context) (json.RawMessage, error) {
	if _, err := c.connect(ctx); err != nil {
		return nil, err // its status 404 does not concern the table
	}
	answer, err := c.call(ctx, "load "+c.name, http.MethodGet, "/tables/"+url.PathEscape(c.table), nil)
	switch {
	case StatusOf(err) == http.StatusNotFound:
		return nil, nil
	case err != nil:
		return nil, err
	}
	return c.accept(answer)
}

// accept stores the credentials in the answer about a table, and returns its metadata.
func (c *Client) accept(body []byte) (json.RawMessage, error) {
	var answer struct {
		Metadata json.RawMessage `json:"metadata"`
		handout
	}
	if json.Unmarshal(body, &answer) != nil || len(answer.Metadata) == 0 {
		return nil, model.Failf(model.ReasonUser, "catalog %s: the answer about %s is not the metadata of a table. Is "+
			"this the URI of an Iceberg REST catalog?", c.config.URI, c.name)
	}
	h := answer.handout
	h.received = c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	h.session = c.session
	c.handed = &h
	return answer.Metadata, nil
}

// IsView reports whether the catalog has a view with the name. It is false if the catalog does not answer that.
func (c *Client) IsView(ctx context.Context) bool {
	answer, err := c.call(ctx, "look for a view", http.MethodGet, "/views/"+url.PathEscape(c.table), nil)
	return err == nil && hasMetadata(answer)
}

// hasMetadata distinguishes the answer of a catalog from the page of a proxy.
func hasMetadata(answer []byte) bool {
	var fields map[string]json.RawMessage
	return json.Unmarshal(answer, &fields) == nil && fields["metadata"] != nil
}

// Definition describes a new table. Schema, Spec and Order are encoded as JSON.
type Definition struct {
	Schema     any               `json:"schema"`
	Spec       any               `json:"partition-spec"`
	Order      any               `json:"write-order"`
	Properties map[string]string `json:"properties,omitempty"`
	// Location is chosen by the catalog if it is empty.
	Location string `json:"location,omitempty"`
}

// Stage returns the metadata that the table would have if it were created. It exists only after a commit with the
// requirement assert-create.
func (c *Client) Stage(ctx context.Context, d Definition) (json.RawMessage, error) {
	answer, err := c.call(ctx, "create "+c.name, http.MethodPost, "/tables", struct {
		Name  string `json:"name"`
		Stage bool   `json:"stage-create"`
		Definition
	}{c.table, true, d})
	if err != nil {
		return nil, err
	}
	metadata, err := c.accept(answer)
	var chosen struct{ Location string }
	if err == nil && json.Unmarshal(metadata, &chosen) == nil {
		d.Location = cmp.Or(d.Location, chosen.Location)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.staged = &d
	}
	return metadata, err
}

// Commit is the request for a change of a table. It can be stored as JSON and sent again.
type Commit struct {
	Requirements []Requirement     `json:"requirements"`
	Updates      []json.RawMessage `json:"updates"`
}

// The types of requirements.
const (
	AssertCreate    = "assert-create"
	AssertUUID      = "assert-table-uuid"
	AssertRef       = "assert-ref-snapshot-id"
	AssertSchema    = "assert-current-schema-id"
	AssertLastField = "assert-last-assigned-field-id"
)

// Requirement is a condition of a commit. Only the fields of its type are set.
type Requirement struct {
	Type string `json:"type"`
	UUID string `json:"uuid,omitempty"`
	Ref  string `json:"ref,omitempty"`
	// Snapshot is an id, or null if Ref must not exist.
	Snapshot  json.RawMessage `json:"snapshot-id,omitempty"`
	Schema    *int            `json:"current-schema-id,omitempty"`
	LastField *int            `json:"last-assigned-field-id,omitempty"`
}

// Commit sends a commit once. An error has an *Error in its chain.
func (c *Client) Commit(ctx context.Context, commit Commit) error {
	action := "commit to " + c.name
	answer, err := c.call(ctx, action, http.MethodPost, "/tables/"+url.PathEscape(c.table), struct {
		Identifier map[string]any `json:"identifier"`
		Commit
	}{map[string]any{"namespace": c.namespace, "name": c.table}, commit})
	if err == nil && !hasMetadata(answer) {
		return c.failure(action, &Error{Sent: true, Status: http.StatusOK, text: "without the metadata of a table"})
	}
	return err
}
