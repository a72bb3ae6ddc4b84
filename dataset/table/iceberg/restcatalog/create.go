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

	"github.com/sluice-engine/sluice/storage"
)

// Definition describes a new table. Schema, Spec and Order are encoded as JSON.
type Definition struct {
	Schema     any               `json:"schema"`
	Spec       any               `json:"partition-spec"`
	Order      any               `json:"write-order"`
	Properties map[string]string `json:"properties,omitempty"`
	// Location is chosen by the catalog if it is empty.
	Location string `json:"location,omitempty"`
}

// NoStaging is the error of Stage if the catalog refuses each form of the request. Catalogs report a missing feature
// with different statuses and messages, so only Create shows whether the definition is the cause.
type NoStaging struct {
	// Location is the one that Create proposes if the catalog demands one; "" if none is known.
	Location string
	refusal  error
}

func (e *NoStaging) Error() string { return e.refusal.Error() }
func (e *NoStaging) Unwrap() error { return e.refusal }

// Stage returns the metadata that the table would have if it were created. It exists only after a commit with the
// requirement assert-create. The error is a *NoStaging if the table must be created by Create.
func (c *Client) Stage(ctx context.Context, d Definition) (json.RawMessage, error) {
	metadata, err := c.define(ctx, &d, true)
	if isInvalid(err) {
		return nil, &NoStaging{Location: d.Location, refusal: err}
	}
	var chosen struct{ Location string }
	if err == nil && json.Unmarshal(metadata, &chosen) == nil {
		d.Location = cmp.Or(d.Location, chosen.Location)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.staged = &d
	}
	return metadata, err
}

// Create creates the table without a snapshot, and returns its metadata.
func (c *Client) Create(ctx context.Context, d Definition) (json.RawMessage, error) {
	metadata, err := c.define(ctx, &d, false)
	if isInvalid(err) && d.Location == "" {
		err = fmt.Errorf("%w. If the catalog needs a location, give the namespace %s the property location", err,
			strings.Join(c.namespace, "."))
	}
	return metadata, err
}

// define sends the request for a new table. The catalog chooses the location. If it refuses the request, define sets
// d.Location and repeats it: Glue chooses none, and others refuse one of the client.
func (c *Client) define(ctx context.Context, d *Definition, staged bool) (json.RawMessage, error) {
	for {
		answer, refusal := c.call(ctx, "create "+c.name, http.MethodPost, "/tables", struct {
			Name  string `json:"name"`
			Stage bool   `json:"stage-create"`
			Definition
		}{c.table, staged, *d})
		if refusal == nil {
			return c.accept(answer)
		}
		if !isInvalid(refusal) || d.Location != "" {
			return nil, refusal
		}
		var err error
		if d.Location, err = c.defaultLocation(ctx); d.Location == "" {
			return nil, cmp.Or(err, refusal)
		}
	}
}

// isInvalid reports whether the catalog has refused the form of a request.
func isInvalid(err error) bool {
	return slices.Contains([]int{
		http.StatusBadRequest, http.StatusMethodNotAllowed, http.StatusNotAcceptable, http.StatusUnprocessableEntity,
		http.StatusNotImplemented,
	}, StatusOf(err))
}

// defaultLocation returns the location that pyiceberg's other catalogs give to a table: below that of the namespace,
// or else below the warehouse if that is a URL. It is "" if neither is known.
func (c *Client) defaultLocation(ctx context.Context) (string, error) {
	if strings.Contains(strings.Join(c.namespace, "")+c.table, "/") { // it could lead into another table
		return "", nil
	}
	answer, err := c.call(ctx, "load the namespace of "+c.name, http.MethodGet, "", nil)
	if e, ok := errors.AsType[*Error](err); ok && !isInvalid(err) && (e.Transient() || e.exhausted) {
		return "", err
	}
	var namespace struct{ Properties map[string]string }
	_ = json.Unmarshal(answer, &namespace) // a client need not have the right to load it
	dir := namespace.Properties["location"]
	if warehouse := c.session.Load().properties["warehouse"]; dir == "" && storage.IsURL(warehouse) {
		dir = strings.TrimRight(warehouse, "/") + "/" + strings.Join(c.namespace, "/")
	}
	if dir == "" {
		return "", nil
	}
	return strings.TrimRight(dir, "/") + "/" + c.table, nil
}
