package restcatalog

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
)

// Lister lists the namespaces and the tables of a catalog. It may be used concurrently.
type Lister struct{ c *Client }

// NewLister returns a lister. It sends no request.
func NewLister(c Config) (*Lister, error) {
	client, err := newClient(c)
	return &Lister{client}, err
}

// Connect logs in, and gets the configuration of the catalog.
func (l *Lister) Connect(ctx context.Context) error {
	_, err := l.c.connect(ctx)
	return err
}

// Close closes the idle connections.
func (l *Lister) Close() { l.c.Close() }

// listing is a page of either listing.
type listing struct {
	Namespaces  [][]string `json:"namespaces"`
	Identifiers []struct {
		Name string `json:"name"`
	} `json:"identifiers"`
	Next string `json:"next-page-token"`
}

// Namespaces returns the namespaces directly below one, or the top ones for none. A missing namespace has none.
func (l *Lister) Namespaces(ctx context.Context, parent []string) (found [][]string, err error) {
	s, err := l.c.connect(ctx)
	if err != nil {
		return nil, err
	}
	address := strings.TrimSuffix(s.namespaces, "/") + "?"
	if len(parent) > 0 {
		address += "parent=" + strings.Join(lists.Of(parent, url.QueryEscape), s.separator()) + "&"
	}
	err = l.pages(ctx, s, strings.TrimSpace("list the namespaces "+JoinName(parent)), address, func(p *listing) {
		for _, namespace := range p.Namespaces {
			// A catalog without nested namespaces can ignore the parent, and list the top ones again.
			if len(namespace) > len(parent) && slices.Equal(namespace[:len(parent)], parent) {
				found = append(found, namespace)
			}
		}
	})
	// Such a catalog can also refuse the request.
	flat := []int{http.StatusBadRequest, http.StatusNotFound, http.StatusNotAcceptable, http.StatusNotImplemented}
	if len(parent) > 0 && slices.Contains(flat, StatusOf(err)) {
		return nil, nil
	}
	return found, err
}

// Tables returns the last levels of the names of the tables in a namespace. A missing namespace has none.
func (l *Lister) Tables(ctx context.Context, namespace []string) (found []string, err error) {
	s, err := l.c.connect(ctx)
	if err != nil {
		return nil, err
	}
	err = l.pages(ctx, s, "list the tables of "+JoinName(namespace), s.urlOf(namespace)+"/tables?", func(p *listing) {
		for _, id := range p.Identifiers {
			found = append(found, id.Name)
		}
	})
	if StatusOf(err) == http.StatusNotFound {
		return nil, nil
	}
	return found, err
}

// pages calls visit for each page of a listing. address ends with ? or &. The first request has no token: a catalog
// then answers with all names, or with a page and a token.
func (l *Lister) pages(ctx context.Context, s *session, action, address string, visit func(*listing)) error {
	seen := map[string]bool{}
	for next := strings.TrimRight(address, "?&"); ; {
		answer, failed := l.c.send(ctx, request{method: http.MethodGet, url: next, properties: s.properties})
		if failed != nil {
			return l.c.failure(action, failed)
		}
		var p listing
		if json.Unmarshal(answer, &p) != nil || seen[p.Next] {
			return l.c.failure(action, &Error{text: "the answer is no listing, or repeats an earlier page"})
		}
		visit(&p)
		if p.Next == "" {
			return nil
		}
		seen[p.Next] = true
		next = address + "pageToken=" + url.QueryEscape(p.Next)
	}
}
