// Package restcatalog loads and commits the metadata of Iceberg tables in a REST catalog.
//
// Its configuration is that of pyiceberg, and its errors distinguish a refusal from a missing answer.
// docs/internals/adr/0133-iceberg.md explains why it does not use the client of iceberg-go.
package restcatalog

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// Client sends the requests for one table. It may be used concurrently.
type Client struct {
	*connection
	config    Config
	name      string
	namespace []string
	table     string
	now       func() time.Time
	sleep     func(context.Context, time.Duration) error
	renewal   singleflight.Group

	mu         sync.Mutex // guards the following fields; not held during a request
	handed     *handout   // nil before the first answer about the table
	loadedFrom string
	roots      map[storage.URL]bool // see Include
	staged     *Definition          // the table that Stage has described, with its location; else nil
}

// New returns a client. Dots separate the levels of the name, and backticks enclose a level that contains dots.
func New(c Config, name string) (*Client, error) {
	namespace, table, err := ParseName(name)
	if err != nil {
		return nil, err
	}
	client, err := newClient(c)
	if err != nil {
		return nil, err
	}
	client.name = name
	client.namespace, client.table = namespace, table
	return client, nil
}

// Unconnected returns a client for a table that no REST catalog serves. It only applies the user's settings and
// credentials to the files of the table, and its methods that send a request must not be called.
func Unconnected(c Config, name string) *Client {
	return &Client{connection: &connection{}, config: c, name: name, now: time.Now, roots: map[storage.URL]bool{},
		handed: &handout{session: &session{}, received: time.Now()}}
}

func (c *Client) isUnconnected() bool { return c.http == nil }

// ParseName returns the levels of the namespace of a table, and its own name.
func ParseName(name string) (namespace []string, table string, err error) {
	levels := SplitName(name)
	invalid := func(level string) bool { return strings.Trim(level, ".") == "" || strings.Contains(level, "\x1f") }
	if len(levels) < 2 || slices.ContainsFunc(levels, invalid) {
		return nil, "", model.Failf(model.ReasonUser, "%q is not the name of a table in a catalog: write "+
			"NAMESPACE.TABLE, such as db.events", name)
	}
	last := len(levels) - 1
	return levels[:last], levels[last], nil
}

// newClient returns a client without a table.
func newClient(c Config) (*Client, error) {
	shared, err := c.Pool.connection(c)
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "catalog %s: %w", c.URI, err)
	}
	return &Client{connection: shared, config: c, now: time.Now, sleep: sleep, roots: map[storage.URL]bool{}}, nil
}

// JoinName is the inverse of SplitName.
func JoinName(levels []string) string {
	return strings.Join(lists.Of(levels, func(level string) string {
		if strings.Contains(level, ".") {
			return "`" + level + "`"
		}
		return level
	}), ".")
}

// SplitName returns the levels of a name.
func SplitName(name string) []string {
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

// Close closes the idle connections. A later request opens another one.
func (c *Client) Close() {
	if !c.isUnconnected() {
		c.http.CloseIdleConnections()
	}
}

// call sends a request for a route below the namespace of the table.
func (c *Client) call(ctx context.Context, action, method, route string, body any) ([]byte, error) {
	s, err := c.connect(ctx)
	if err != nil {
		return nil, err
	}
	_, isCommit := body.(commitRequest)
	answer, failed := c.send(ctx, request{method: method, url: s.urlOf(c.namespace) + route, properties: s.properties,
		body: body, once: isCommit, ofTable: route == c.route()})
	if failed != nil {
		return nil, c.failure(action, failed)
	}
	return answer, nil
}

// route returns the route by which the table is loaded and changed.
func (c *Client) route() string { return "/tables/" + url.PathEscape(c.table) }

// Load returns the metadata of the table, with all snapshots; nil if the table does not exist.
func (c *Client) Load(ctx context.Context) (json.RawMessage, error) {
	if _, err := c.connect(ctx); err != nil {
		return nil, err // its status 404 does not concern the table
	}
	answer, err := c.call(ctx, "load "+c.name, http.MethodGet, c.route(), nil)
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
		Location string          `json:"metadata-location"`
		// Restrictions are the masks of columns and the filter of rows that this client would have to apply.
		Restrictions map[string]any `json:"read-restrictions"`
		handout
	}
	if json.Unmarshal(body, &answer) != nil || len(answer.Metadata) == 0 {
		return nil, model.Failf(model.ReasonUser, "catalog %s: the answer about %s is not the metadata of a table. Is "+
			"this the URI of an Iceberg REST catalog?", c.config.URI, c.name)
	}
	h := answer.handout
	h.received, h.session = c.now(), c.session.Load()
	if err := c.refuseRestricted(&h, answer.Restrictions); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.handed, c.loadedFrom = &h, answer.Location
	return answer.Metadata, nil
}

// LoadedFrom returns the location of the metadata file that Load has returned last; "" if the catalog names none.
func (c *Client) LoadedFrom() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.loadedFrom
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

type commitRequest struct {
	Identifier map[string]any `json:"identifier"`
	Commit
}

// Commit sends a commit once, after any pause that the catalog has asked for.
// An error has an *Error in its chain.
func (c *Client) Commit(ctx context.Context, commit Commit) error {
	action := "commit to " + c.name
	answer, err := c.call(ctx, action, http.MethodPost, c.route(),
		commitRequest{map[string]any{"namespace": c.namespace, "name": c.table}, commit})
	if err == nil && !hasMetadata(answer) {
		return c.failure(action, &Error{Sent: true, Status: http.StatusOK, text: "without the metadata of a table"})
	}
	return err
}
