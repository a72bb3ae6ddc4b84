// Package restcatalog loads and commits the metadata of one Iceberg table in a REST catalog.
//
// The requests, with tokens, OAuth2 and SigV4, are those of iceberg-go. This package adds pyiceberg's configuration,
// and errors that distinguish a refusal from a missing answer. The library opens no file of a table: all files go
// through table.Store.
package restcatalog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	ice "github.com/apache/iceberg-go"
	"github.com/apache/iceberg-go/catalog"
	icetable "github.com/apache/iceberg-go/table"
	"golang.org/x/sync/singleflight"

	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

const (
	// requestTimeout limits a request, with its answer. Gateways give up after a minute or less.
	requestTimeout = 90 * time.Second
	// statusTokenExpired is the status with which the specification reports an expired token.
	statusTokenExpired = 419
)

// Client sends the requests for one table. It may be used concurrently.
type Client struct {
	config    Config
	name      string
	levels    []string // of the namespace, and the name of the table
	transport *transport

	now     func() time.Time
	renewal singleflight.Group

	mu      sync.Mutex // guards the following fields; not held during a request
	session *session
	handed  *handout             // nil before the first answer
	roots   map[storage.URL]bool // see Include
	// restage repeats the request of Stage, for new credentials; nil unless the table is being created.
	restage func(context.Context) error
}

// New returns a client. Dots separate the levels of the name, and backticks enclose a level that contains dots.
func New(c Config, name string) (*Client, error) {
	levels := splitName(name)
	if catalog.ValidateTableIdentifier(levels) != nil || strings.Contains(levels[len(levels)-1], "%") {
		return nil, model.Failf(model.ReasonUser, "%q is not the name of a table in a catalog: write NAMESPACE.TABLE, "+
			"such as db.events", name)
	}
	t, err := newTransport(c)
	if err != nil {
		return nil, err
	}
	return &Client{config: c, name: name, levels: levels, transport: t, now: time.Now, roots: map[storage.URL]bool{}}, nil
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

// Close closes the connections.
func (c *Client) Close() { c.transport.base.CloseIdleConnections() }

// Error is the cause of the failure of a request. Its text contains no secrets.
type Error struct {
	// Sent reports that the request may have reached the catalog.
	Sent bool
	// Status is that of the answer; 0 if none has arrived.
	Status int
	text   string
}

func (e *Error) Error() string { return e.text }

// Transient reports whether the same request may succeed later.
func (e *Error) Transient() bool { return e.Unanswered() || e.Status == http.StatusTooManyRequests }

// Unanswered reports whether the catalog may have executed the request, or may still execute it.
func (e *Error) Unanswered() bool {
	refused := e.Status >= 400 && e.Status < 500 && e.Status != http.StatusRequestTimeout
	return e.Sent && !refused
}

// StatusOf returns the status of the answer that has caused an error; 0 for none.
func StatusOf(err error) int {
	var e *Error
	if errors.As(err, &e) {
		return e.Status
	}
	return 0
}

// failure converts an error of the library. It has ReasonUser, and an *Error as its cause.
func (c *Client) failure(action string, x *exchange, err error) error {
	text := redact.Error(err).Error()
	for key, value := range c.config.properties {
		_, secret, _ := strings.Cut(value, ":")
		for _, part := range []string{value, secret} {
			if isSecret(key) && len(part) > 3 {
				text = strings.ReplaceAll(text, part, redact.Mark)
			}
		}
	}
	switch {
	case x.status == http.StatusUnauthorized || x.status == statusTokenExpired:
		text = fmt.Sprintf("the client is not authenticated (%d, %s). Set token, credential or rest.sigv4-enabled for a "+
			"name in ~/%s, and give that name to --catalog", x.status, text, configFile)
	case x.status == http.StatusForbidden:
		text = fmt.Sprintf("the client lacks the right (403, %s)", text)
	case x.status != 0:
		text = fmt.Sprintf("the answer is %d, %s", x.status, text)
	case x.sent:
		text = "it cannot be reached: " + text
	}
	return model.Failf(model.ReasonUser, "catalog %s: cannot %s: %w", c.config.URI, action,
		&Error{Sent: x.sent, Status: x.status, text: text})
}

func isSecret(key string) bool {
	words := []string{"token", "credential", "secret", "password", "header."}
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(key, word) })
}

func (c *Client) connect(ctx context.Context) (s *session, fresh bool, err error) {
	c.mu.Lock()
	s = c.session
	c.mu.Unlock()
	if s != nil {
		return s, false, nil
	}
	var x exchange
	if s, err = connect(ctx, c.config, c.transport, &x); err != nil {
		return nil, false, c.failure("get its configuration", &x, err)
	}
	c.setSession(s)
	return s, true, nil
}

func (c *Client) setSession(s *session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.session = s
}

// call runs a function of the library, and records its request in x. It succeeds if the answer has the status 200, also
// if the library cannot parse it. After an answer about an invalid token it authenticates again, once.
func (c *Client) call(ctx context.Context, action string, x *exchange,
	request func(context.Context, *session) error) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for {
		s, fresh, err := c.connect(ctx)
		if err != nil {
			return err
		}
		err = request(withExchange(ctx, x), s)
		if err == nil || x.status == http.StatusOK {
			x.invalid = err
			return nil
		}
		tokenInvalid := x.status == http.StatusUnauthorized || x.status == statusTokenExpired
		if fresh || !tokenInvalid {
			return c.failure(action, x, err)
		}
		c.setSession(nil)
	}
}

// Metadata is the metadata of a table.
type Metadata struct {
	// JSON is the text that the catalog has sent. The library loses parts of it, such as digits of large defaults.
	JSON json.RawMessage
	// Parsed is nil if the library refuses the text; Invalid is then the reason.
	Parsed  icetable.Metadata
	Invalid error
}

// Load returns the metadata of the table, with all snapshots; nil if the table does not exist.
func (c *Client) Load(ctx context.Context) (*Metadata, error) {
	var x exchange
	var parsed icetable.Metadata
	err := c.call(ctx, "load "+c.name, &x, func(ctx context.Context, s *session) error {
		loaded, err := s.catalog.LoadTable(ctx, c.levels)
		if err == nil {
			parsed = loaded.Metadata()
		}
		return err
	})
	switch {
	case x.status == http.StatusNotFound:
		return nil, nil
	case err != nil:
		return nil, err
	case strings.Contains(x.query, "snapshots=refs"):
		return nil, model.Failf(model.ReasonUser, "catalog %s: it overrides snapshot-loading-mode with refs, and a "+
			"commit is only safe with all snapshots. Remove that setting of the catalog", c.config.URI)
	}
	m, err := c.accept(x.body)
	if err != nil {
		return nil, err
	}
	m.Parsed, m.Invalid = parsed, x.invalid
	return m, nil
}

// accept stores the credentials in the answer about a table, and returns the text of its metadata.
func (c *Client) accept(body []byte) (*Metadata, error) {
	var answer struct {
		Metadata json.RawMessage `json:"metadata"`
		handout
	}
	if json.Unmarshal(body, &answer) != nil || len(answer.Metadata) == 0 {
		return nil, model.Failf(model.ReasonUser, "catalog %s: the answer about %s is not the metadata of a table. Is "+
			"this the URI of an Iceberg REST catalog?", c.config.URI, c.name)
	}
	answer.received = c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	answer.session = cmp.Or(c.session, &session{})
	c.handed = &answer.handout
	return &Metadata{JSON: answer.Metadata}, nil
}

// IsView reports whether the catalog has a view with the name. It is false if the catalog does not answer that.
func (c *Client) IsView(ctx context.Context) bool {
	var exists bool
	err := c.call(ctx, "look for a view", &exchange{}, func(ctx context.Context, s *session) (err error) {
		exists, err = s.catalog.CheckViewExists(ctx, c.levels)
		return err
	})
	return err == nil && exists
}

// Stage returns the metadata that the table would have if it were created. It exists only after a commit with the
// requirement assert-create.
func (c *Client) Stage(ctx context.Context, schema *ice.Schema, spec *ice.PartitionSpec, order icetable.SortOrder,
	properties map[string]string) (*Metadata, error) {
	stageAt := func(ctx context.Context, location string) (*Metadata, error) {
		x := exchange{firstOnly: true} // the library would commit at once
		err := c.call(ctx, "create "+c.name, &x, func(ctx context.Context, s *session) error {
			_, err := s.catalog.CreateTable(ctx, c.levels, schema, catalog.WithPartitionSpec(spec),
				catalog.WithSortOrder(order), catalog.WithProperties(properties), catalog.WithLocation(location),
				catalog.WithStagedUpdates(icetable.NewSetPropertiesUpdate(properties)))
			return err
		})
		if err != nil {
			return nil, err
		}
		return c.accept(x.body)
	}
	m, err := stageAt(ctx, "")
	if err != nil {
		return nil, err
	}
	m.Parsed, m.Invalid = icetable.ParseMetadataBytes(m.JSON)
	c.mu.Lock()
	defer c.mu.Unlock()
	if m.Invalid == nil {
		c.restage = func(ctx context.Context) error {
			_, err := stageAt(ctx, m.Parsed.Location())
			return err
		}
	}
	return m, nil
}

// Commit is the request for a change of a table. It can be stored as JSON and sent again.
type Commit struct {
	Requirements icetable.Requirements `json:"requirements"`
	Updates      []json.RawMessage     `json:"updates"`
}

// verbatim is an update that is sent unchanged.
type verbatim struct {
	icetable.Update
	text json.RawMessage
}

// MarshalJSON implements json.Marshaler.
func (v verbatim) MarshalJSON() ([]byte, error) { return v.text, nil }

// Commit sends a commit once. An error has an *Error in its chain.
func (c *Client) Commit(ctx context.Context, commit Commit) error {
	updates := make([]icetable.Update, len(commit.Updates))
	for i, text := range commit.Updates {
		updates[i] = verbatim{text: text}
	}
	var x exchange
	err := c.call(ctx, "commit to "+c.name, &x, func(ctx context.Context, s *session) error {
		_, _, err := s.catalog.CommitTable(ctx, c.levels, commit.Requirements, updates)
		return err
	})
	if err == nil && x.invalid != nil { // such as the page of a proxy
		return c.failure("commit to "+c.name, &x, x.invalid)
	}
	return err
}
