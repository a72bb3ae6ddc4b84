package restcatalog

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/grant"
)

const (
	// assumedLifetime applies to temporary credentials whose end the catalog does not state. STS issues none for less.
	assumedLifetime = 15 * time.Minute
	// renewalPause is the time after a failed renewal for which credentials are used that have not expired.
	renewalPause = 10 * time.Second
)

// handout is what the answer about a table specifies for its files. It does not change, except for its last
// two fields.
type handout struct {
	Config map[string]string `json:"config"`
	Scoped []scope           `json:"storage-credentials"`

	session  *session
	received time.Time
	// notBefore is the earliest time for the next renewal, and refused a token that a store has refused. Client.mu guards
	// them.
	notBefore time.Time
	refused   string
}

// scope has the properties for the locations with a prefix.
type scope struct {
	Prefix string            `json:"prefix"`
	Config map[string]string `json:"config"`
}

// Include declares that a file, or a directory with all that is below it, belongs to the table. Only such objects get
// its credentials, whichever prefix the catalog states.
func (c *Client) Include(location string) {
	if c.config.OwnCredentials || strings.HasPrefix(location, "/") {
		return
	}
	u, err := storage.ParseURL(location)
	if err != nil {
		return // it is local, or no store opens it
	}
	u.Key = strings.TrimRight(u.Key, "/")
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, known := c.rootOf(u); !known {
		c.roots[u] = true
	}
}

// rootOf returns the included key that contains an object. The caller holds c.mu.
func (c *Client) rootOf(u storage.URL) (key string, ok bool) {
	for !c.roots[u] {
		if u.Key == "" {
			return "", false
		}
		dir, _ := path.Split(u.Key)
		u.Key = strings.TrimSuffix(dir, "/")
	}
	return u.Key, true
}

// Grant implements grant.Source.
func (c *Client) Grant(u storage.URL) *grant.Grant {
	c.mu.Lock()
	root, included := c.rootOf(u)
	h := c.handed
	c.mu.Unlock()
	if !included || h == nil {
		return nil
	}
	a := c.accessIn(h, u)
	g := &grant.Grant{Root: root, AccountKey: a.accountKey, Caveat: c.caveat(&a)}
	hasKeys := a.keys != grant.Keys{}
	if hasKeys {
		g.Keys = func(ctx context.Context) (grant.Keys, error) { return c.keys(ctx, u) }
		g.Refused = c.refused
	}
	// Without keys the requests are signed with the user's, and only a catalog that the user has configured directs
	// those.
	if hasKeys || (c.config.isNamed() && u.Scheme == storage.S3) {
		g.Endpoint, g.Region = a.endpoint, a.region
		g.PathStyle, g.Identity = a.pathStyle, a.identity
	}
	hasSettings := g.Endpoint+g.Region+g.AccountKey+g.Caveat != "" || g.PathStyle != nil || g.Identity != grant.Identity{}
	if !hasKeys && !hasSettings {
		return nil
	}
	g.Name = fmt.Sprintln(c.config.URI, c.name, h.scopeOf(u).Prefix, hasKeys, g.Identity, g.Caveat)
	return g
}

// refused implements grant.Grant.Refused.
func (c *Client) refused(token string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.handed.refused = token
}

// keys returns the keys for an object. It renews them after half of their time, or when a store has refused them.
func (c *Client) keys(ctx context.Context, u storage.URL) (grant.Keys, error) {
	c.mu.Lock()
	h := c.handed
	notBefore, refused := h.notBefore, h.refused
	c.mu.Unlock()
	a := c.accessIn(h, u)
	valid := c.now().Before(a.end)
	if refused != "" && refused == a.keys.Token {
		a.keys.Renew = h.received
	}
	if valid && a.keys.Renew.Before(notBefore) {
		a.keys.Renew = notBefore
	}
	permanent := a.keys != grant.Keys{} && a.keys.Renew.IsZero()
	if permanent || c.now().Before(a.keys.Renew) {
		return a.keys, nil
	}
	_, err, _ := c.renewal.Do("", func() (any, error) { return nil, c.renew(ctx) })
	c.mu.Lock()
	defer c.mu.Unlock()
	renewed := c.accessIn(c.handed, u).keys
	if err == nil && renewed == (grant.Keys{}) {
		err = errors.New("the catalog no longer hands them out")
	}
	switch {
	case err == nil:
		return renewed, nil
	case valid:
		c.handed, h.notBefore = h, c.now().Add(renewalPause)
		return a.keys, nil
	}
	return grant.Keys{}, fmt.Errorf("the credentials for the table %s have expired: %w", c.name, err)
}

// renew asks the catalog for the table again.
func (c *Client) renew(ctx context.Context) error {
	if c.isUnconnected() { // the keys are the user's, and only the store knows when they end
		c.mu.Lock()
		defer c.mu.Unlock()
		c.handed = &handout{session: c.handed.session, received: c.now()}
		return nil
	}
	defer c.Close() // the user of the table may have closed it already
	m, err := c.Load(ctx)
	c.mu.Lock()
	staged := c.staged
	c.mu.Unlock()
	switch {
	case err != nil || m != nil:
		return err
	case staged != nil:
		_, err := c.Stage(ctx, *staged)
		return err
	}
	return fmt.Errorf("the catalog %s no longer has the table", c.config.URI)
}

// scopeOf returns the scope with the longest prefix that matches an object; zero if there is none.
func (h *handout) scopeOf(u storage.URL) (best scope) {
	longest := -1
	for _, s := range h.Scoped {
		prefix := s.Prefix
		if !strings.Contains(prefix, "://") { // a scheme alone
			prefix = strings.TrimSuffix(prefix, ":") + "://"
		}
		scheme, _, _ := model.SplitURL(prefix)
		p, err := storage.ParseURL(prefix)
		matches := scheme == u.Scheme && strings.HasSuffix(prefix, "://")
		if err == nil {
			matches = p.Scheme == u.Scheme && p.Bucket == u.Bucket && strings.HasPrefix(u.Key+"/", p.Key)
		}
		if length := len(p.Bucket + p.Key); matches && length > longest {
			best, longest = s, length
		}
	}
	return best
}
