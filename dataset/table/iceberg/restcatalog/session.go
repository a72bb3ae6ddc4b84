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
)

// session is the configuration that a catalog specifies for its clients. It does not change.
type session struct {
	Defaults  map[string]string `json:"defaults"`
	Overrides map[string]string `json:"overrides"`

	// properties are those of the user, between these two.
	properties map[string]string
	// namespaces is the URL below which the namespaces are.
	namespaces string
}

// connect returns the configuration of the catalog, which it fetches once.
func (c *Client) connect(ctx context.Context) (*session, error) {
	if s := c.session.Load(); s != nil {
		return s, nil
	}
	if failed := together(ctx, &c.connecting, func() *Error { return c.fetchSession(ctx) }); failed != nil {
		return nil, c.failure("get its configuration", failed)
	}
	return c.session.Load(), nil
}

func (c *Client) fetchSession(ctx context.Context) *Error {
	if c.session.Load() != nil {
		return nil
	}
	r := request{method: http.MethodGet, url: routesOf(c.config.URI) + "/config", properties: c.config.properties}
	if warehouse := c.config.properties["warehouse"]; warehouse != "" {
		r.url += "?" + url.Values{"warehouse": {warehouse}}.Encode()
	}
	answer, failed := c.send(ctx, r)
	if failed != nil {
		return failed
	}
	s := &session{properties: map[string]string{}}
	if json.Unmarshal(answer, s) != nil {
		return &Error{text: "the answer is invalid. Is this the URI of an Iceberg REST catalog?"}
	}
	for _, layer := range []map[string]string{s.Defaults, c.config.properties, s.Overrides} {
		maps.Copy(s.properties, layer)
	}
	s.namespaces = routesOf(cmp.Or(s.Overrides["uri"], c.config.URI))
	if prefix := strings.Trim(s.properties["prefix"], "/"); prefix != "" { // it is already escaped
		s.namespaces += "/" + prefix
	}
	s.namespaces += "/namespaces/"
	c.session.Store(s)
	return nil
}

// urlOf returns the URL of a namespace.
func (s *session) urlOf(namespace []string) string {
	return s.namespaces + strings.Join(lists.Of(namespace, url.PathEscape), s.separator())
}

// separator returns what stands between the levels of a namespace in a URL. It is already escaped.
func (s *session) separator() string { return cmp.Or(s.properties["namespace-separator"], "%1F") }

// routesOf returns the URL below which a catalog has its routes.
func routesOf(uri string) string { return strings.TrimRight(uri, "/") + "/v1" }
