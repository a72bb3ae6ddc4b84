package restcatalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"strconv"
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

// handout is what the answer about a table specifies for its files. It does not change, except for notBefore.
type handout struct {
	Config map[string]string `json:"config"`
	Scoped []scope           `json:"storage-credentials"`

	session  *session
	received time.Time
	// notBefore is the earliest time for the next renewal. Client.mu guards it.
	notBefore time.Time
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
	g := &grant.Grant{
		Name: fmt.Sprintln(c.config.URI, c.name, h.scopeOf(u).Prefix), Root: root,
		Endpoint: a.endpoint, Region: a.region, PathStyle: a.pathStyle,
	}
	if a.keys != (grant.Keys{}) {
		g.Keys = func(ctx context.Context) (grant.Keys, error) { return c.keys(ctx, u) }
		return g
	}
	// The requests would be signed with the user's keys, and only a catalog that the user has configured directs those.
	hasSettings := a.endpoint != "" || a.region != "" || a.pathStyle != nil
	if !c.config.named || u.Scheme != storage.S3 || !hasSettings {
		return nil
	}
	return g
}

// keys returns the keys for an object. It renews them after half of their time.
func (c *Client) keys(ctx context.Context, u storage.URL) (grant.Keys, error) {
	c.mu.Lock()
	h, notBefore := c.handed, c.handed.notBefore
	c.mu.Unlock()
	a := c.accessIn(h, u)
	valid := c.now().Before(a.end)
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

// access is the result of all properties for an object.
type access struct {
	endpoint, region string
	pathStyle        *bool
	keys             grant.Keys
	end              time.Time // of the keys; zero if they do not expire
}

func (c *Client) accessIn(h *handout, u storage.URL) (a access) {
	for _, p := range []map[string]string{
		h.session.Defaults, c.config.properties, h.session.Overrides, h.Config, h.scopeOf(u).Config,
	} {
		switch u.Scheme {
		case storage.S3:
			a.updateS3(p, h.received)
		case storage.GCS:
			a.endpoint = cmp.Or(p["gcs.service.host"], a.endpoint)
			a.setKeys(grant.Keys{Token: p["gcs.oauth2.token"]}, p["gcs.oauth2.token-expires-at"], h.received)
		default:
			a.updateAzure(p, u, h.received)
		}
	}
	return a
}

// updateS3 applies properties that take precedence over the earlier ones.
func (a *access) updateS3(p map[string]string, received time.Time) {
	a.endpoint = cmp.Or(p["s3.endpoint"], a.endpoint)
	a.region = cmp.Or(p["s3.region"], p["client.region"], a.region)
	if on, err := strconv.ParseBool(p["s3.path-style-access"]); err == nil {
		a.pathStyle = &on
	}
	if on, err := strconv.ParseBool(p["s3.force-virtual-addressing"]); err == nil {
		a.pathStyle = new(!on)
	}
	for _, prefix := range []string{"client.", "s3."} {
		if id := p[prefix+"access-key-id"]; id != "" {
			a.setKeys(grant.Keys{ID: id, Secret: p[prefix+"secret-access-key"], Token: p[prefix+"session-token"]},
				cmp.Or(p["s3.session-token-expires-at-ms"], p["expiration-time"]), received)
		}
	}
}

// updateAzure is updateS3 for Azure. The name of a property can end with the account, or with one of its hosts.
func (a *access) updateAzure(p map[string]string, u storage.URL, received time.Time) {
	_, host, named := strings.Cut(u.Bucket, "@")
	if !named {
		host = storage.AzureAccount().Host()
	}
	account, _, _ := strings.Cut(host, ".")
	for _, suffix := range []string{"", "." + account, "." + host, "." + strings.Replace(host, ".blob.", ".dfs.", 1)} {
		a.setKeys(grant.Keys{Token: p["adls.sas-token"+suffix]},
			cmp.Or(p["adls.sas-token-expires-at-ms"+suffix], p["expiration-time"]), received)
	}
}

// setKeys replaces the keys, unless the new ones are empty. end is in milliseconds since 1970, or is not stated.
func (a *access) setKeys(keys grant.Keys, end string, received time.Time) {
	if keys == (grant.Keys{}) {
		return
	}
	a.keys, a.end = keys, time.Time{}
	if ms, err := strconv.ParseInt(end, 10, 64); err == nil {
		a.end = time.UnixMilli(ms)
	} else if keys.Token != "" {
		a.end = received.Add(assumedLifetime)
	}
	if !a.end.IsZero() {
		a.keys.Renew = received.Add(a.end.Sub(received) / 2)
	}
}
