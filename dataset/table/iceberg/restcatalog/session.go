package restcatalog

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// session is the configuration that a catalog specifies for its clients. It does not change.
type session struct {
	Defaults  map[string]string `json:"defaults"`
	Overrides map[string]string `json:"overrides"`

	// properties are those of the user, between these two.
	properties map[string]string
	// namespace is the URL of the namespace of the table.
	namespace string
}

// connect returns the configuration of the catalog, which it fetches once.
func (c *Client) connect(ctx context.Context) (*session, error) {
	c.mu.Lock()
	s := c.session
	c.mu.Unlock()
	if s != nil {
		return s, nil
	}
	r := request{method: http.MethodGet, url: routesOf(c.config.URI) + "/config", properties: c.config.properties}
	if warehouse := c.config.properties["warehouse"]; warehouse != "" {
		r.url += "?" + url.Values{"warehouse": {warehouse}}.Encode()
	}
	answer, failed := c.send(ctx, r)
	if failed != nil {
		return nil, c.failure("get its configuration", failed)
	}
	s = &session{properties: map[string]string{}}
	if json.Unmarshal(answer, s) != nil {
		return nil, model.Failf(model.ReasonUser, "catalog %s: cannot get its configuration: %w", c.config.URI,
			&Error{Status: http.StatusOK, text: "the answer is invalid. Is this the URI of an Iceberg REST catalog?"})
	}
	for _, layer := range []map[string]string{s.Defaults, c.config.properties, s.Overrides} {
		maps.Copy(s.properties, layer)
	}
	// The prefix and the separator are already escaped.
	s.namespace = routesOf(cmp.Or(s.Overrides["uri"], c.config.URI))
	if prefix := strings.Trim(s.properties["prefix"], "/"); prefix != "" {
		s.namespace += "/" + prefix
	}
	separator := cmp.Or(s.properties["namespace-separator"], "%1F")
	s.namespace += "/namespaces/" + strings.Join(lists.Of(c.namespace, url.PathEscape), separator)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.session = s
	return s, nil
}

// routesOf returns the URL below which a catalog has its routes.
func routesOf(uri string) string { return strings.TrimRight(uri, "/") + "/v1" }
