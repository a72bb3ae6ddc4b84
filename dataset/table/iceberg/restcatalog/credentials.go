package restcatalog

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// assumedLifetime applies to temporary credentials whose end the catalog does not state. STS issues none for less.
const assumedLifetime = 15 * time.Minute

// Credentials are the settings for the objects of a table in S3. A field is empty if neither the catalog nor its
// configuration specifies it.
type Credentials struct {
	Endpoint, Region string
	PathStyle        *bool
	KeyID            string
	Secret, Token    string
	// Renew is the time from which the caller must ask again; zero for keys that do not expire.
	Renew time.Time
}

// String returns a text without the secrets.
func (c Credentials) String() string { return "credentials " + c.KeyID }

// handout is what the answer about a table specifies for its files.
type handout struct {
	Config map[string]string `json:"config"`
	Scoped []struct {
		Prefix string            `json:"prefix"`
		Config map[string]string `json:"config"`
	} `json:"storage-credentials"`
	received time.Time
}

// Credentials returns the settings for a location of the table. It loads the table if they must be renewed.
func (c *Client) Credentials(ctx context.Context, location string) (Credentials, error) {
	known, ok := c.knownCredentials(location)
	if ok && (known.Renew.IsZero() || time.Now().Before(known.Renew)) {
		return known, nil
	}
	if _, err := c.Load(ctx); err != nil {
		return Credentials{}, err
	}
	known, _ = c.knownCredentials(location)
	return known, nil
}

// knownCredentials returns the settings of the last answer. ok is false if there was none.
func (c *Client) knownCredentials(location string) (_ Credentials, ok bool) {
	c.mu.Lock()
	s, h := c.session, c.handed
	c.mu.Unlock()
	ok = s != nil && h != nil
	s, h = cmp.Or(s, &session{}), cmp.Or(h, &handout{})
	var found Credentials
	for _, p := range []map[string]string{s.Defaults, c.config.properties, s.Overrides, h.Config, h.scoped(location)} {
		found.update(p, h.received)
	}
	return found, ok
}

// scoped returns the properties with the longest prefix that matches a location.
func (h *handout) scoped(location string) (properties map[string]string) {
	// A prefix can be a scheme alone, and can have another spelling of the scheme.
	place := func(url string) string {
		if !strings.Contains(url, "://") {
			url = strings.TrimSuffix(url, ":") + "://"
		}
		scheme, bucket, key := model.SplitURL(url)
		return scheme + "://" + strings.TrimSuffix(bucket+"/"+key, "/")
	}
	longest := -1
	for _, s := range h.Scoped {
		if prefix := place(s.Prefix); strings.HasPrefix(place(location), prefix) && len(prefix) > longest {
			properties, longest = s.Config, len(prefix)
		}
	}
	return properties
}

// update applies properties that take precedence over the earlier ones. The three parts of a key belong together.
func (c *Credentials) update(p map[string]string, received time.Time) {
	c.Endpoint = cmp.Or(p["s3.endpoint"], c.Endpoint)
	c.Region = cmp.Or(p["s3.region"], p["client.region"], c.Region)
	if on, err := strconv.ParseBool(p["s3.path-style-access"]); err == nil {
		c.PathStyle = &on
	}
	if on, err := strconv.ParseBool(p["s3.force-virtual-addressing"]); err == nil {
		c.PathStyle = new(!on)
	}
	for _, prefix := range []string{"client.", "s3."} {
		if p[prefix+"access-key-id"] == "" {
			continue
		}
		c.KeyID = p[prefix+"access-key-id"]
		c.Secret, c.Token = p[prefix+"secret-access-key"], p[prefix+"session-token"]
		end, err := strconv.ParseInt(cmp.Or(p["s3.session-token-expires-at-ms"], p["expiration-time"]), 10, 64)
		switch {
		case err == nil:
			c.Renew = received.Add(time.UnixMilli(end).Sub(received) / 2)
		case c.Token != "":
			c.Renew = received.Add(assumedLifetime / 2)
		default:
			c.Renew = time.Time{}
		}
	}
}
