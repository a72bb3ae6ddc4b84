package webstore

import (
	"net/http"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

const (
	// maxConnections is about what a browser opens, since a web server is no object store.
	maxConnections = 8
	maxRedirects   = 10
)

// Hosts has what the files of each server share. The zero value is ready to use, also concurrently.
type Hosts struct {
	mu     sync.Mutex // guards the map
	byName map[string]*host
}

type host struct {
	client *http.Client
	// requests has no objects. It repeats the first request for each file, and has the adaptive limit of the server.
	requests *storage.Bucket
}

func (h *Hosts) of(u storage.URL, c storage.Config) (*host, error) {
	name := strings.ToLower(u.Bucket[strings.LastIndexByte(u.Bucket, '@')+1:])
	h.mu.Lock()
	defer h.mu.Unlock()
	if known := h.byName[name]; known != nil {
		return known, nil
	}
	c.MaxInFlight = min(c.MaxInFlight, maxConnections)
	c.StartInFlight, c.PrefixDepth = c.MaxInFlight, 0
	c.FewTurns = true
	requests, err := storage.New(u.Scheme, name, &Store{}, c, nil)
	if err != nil {
		return nil, err
	}
	client := request.NewClient(maxConnections)
	client.CheckRedirect = func(r *http.Request, via []*http.Request) error {
		r.Header.Del("Referer") // it has the signature
		if len(via) >= maxRedirects {
			return http.ErrUseLastResponse
		}
		return nil
	}
	if h.byName == nil {
		h.byName = map[string]*host{}
	}
	h.byName[name] = &host{client, requests}
	return h.byName[name], nil
}

// Limit puts the bucket of the store under the limit of its server, unless it reads a local copy.
func (s *Store) Limit(b *storage.Bucket) {
	if s.url != "" && s.copy.Load() == nil {
		b.ShareLimits(s.host.requests)
	}
}
