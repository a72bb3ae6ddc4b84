package restcatalog

import (
	"cmp"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/table/settings"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/grant"
)

// access is the result of all properties for an object.
type access struct {
	scheme string
	// properties are all that apply.
	properties map[string]string

	endpoint, region string
	identity         grant.Identity
	accountKey       string
	pathStyle        *bool
	keys             grant.Keys
	end              time.Time // of the keys; zero if they do not expire
}

// layers returns the properties for an object. Each element takes precedence over the earlier ones.
func (c *Client) layers(h *handout, u storage.URL) []map[string]string {
	return []map[string]string{h.session.Defaults, c.config.properties, h.session.Overrides, h.Config, h.scopeOf(u).Config}
}

func (c *Client) accessIn(h *handout, u storage.URL) access {
	a := access{scheme: u.Scheme, properties: map[string]string{}}
	for _, p := range c.layers(h, u) {
		maps.Copy(a.properties, p)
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
			a.identity = grant.Identity{} // keys that a catalog hands out are not meant for a role of the user
		}
	}
	a.identity.Profile = cmp.Or(p["s3.profile-name"], p["client.profile-name"], a.identity.Profile)
	a.identity.Role = cmp.Or(p["s3.role-arn"], p["client.role-arn"], a.identity.Role)
	a.identity.Session = cmp.Or(p["s3.role-session-name"], p["client.role-session-name"], a.identity.Session)
	if on, err := strconv.ParseBool(p["s3.anonymous"]); err == nil {
		a.identity.Anonymous = on
	}
}

// updateAzure is updateS3 for Azure. The name of a property can end with the account, or with one of its hosts.
func (a *access) updateAzure(p map[string]string, u storage.URL, received time.Time) {
	_, host, named := strings.Cut(u.Bucket, "@")
	if !named {
		host = storage.AzureAccount().Host()
	}
	account, _, _ := strings.Cut(host, ".")
	owner := cmp.Or(a.properties["adls.account-name"], a.properties["adls.auth.shared-key.account.name"], account)
	key := cmp.Or(p["adls.account-key"], p["adls.auth.shared-key.account.key"])
	if key != "" && strings.EqualFold(owner, account) {
		a.accountKey = key
		a.keys, a.end = grant.Keys{}, time.Time{}
	}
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

// settingsOf returns the known properties for a store.
func settingsOf(scheme string) *settings.List {
	switch scheme {
	case storage.S3:
		return &settings.S3
	case storage.GCS:
		return &settings.Google
	}
	return &settings.Azure
}

// caveat names the properties that have no effect on the access to an object, or returns "". They are no reason to
// refuse a job, because the credentials of the process may suffice.
func (c *Client) caveat(a *access) string {
	var parts []string
	known := settingsOf(a.scheme)
	if strings.EqualFold(a.properties["s3.sse.type"], customerKey) && a.scheme == storage.S3 {
		parts = append(parts, "s3.sse.type "+customerKey+", which is not supported")
	}
	handed := !c.config.OwnCredentials && (a.keys != grant.Keys{} || a.accountKey != "")
	if names := known.Among(a.properties, settings.Access); len(names) > 0 && !handed {
		text := strings.Join(names, ", ")
		if strings.Contains(text, "sign") {
			text = "remote signing (" + text + ")"
		}
		parts = append(parts, text+", which is not supported")
	}
	switch names := known.Among(a.properties, settings.Shared); {
	case len(names) == 0 || handed:
	case c.config.OwnCredentials:
		parts = append(parts, strings.Join(names, ", ")+", which is not supported on a cluster")
	case !c.config.isNamed():
		parts = append(parts, strings.Join(names, ", ")+", which is not supported if --catalog is a URI")
	}
	if len(parts) == 0 {
		return ""
	}
	text := fmt.Sprintf("the catalog of %s specifies %s", c.name, strings.Join(parts, ", and "))
	if !handed {
		text += ": each process uses its own credentials for the store"
	}
	return text
}

// Caveat names the properties for a location of the table that have no effect, or returns "".
func (c *Client) Caveat(location string) string {
	u, err := storage.ParseURL(location)
	h := c.lastHandout()
	if err != nil || h == nil {
		return ""
	}
	a := c.accessIn(h, u)
	return c.caveat(&a)
}

// Notes returns the Caveat for a job that changes the table, and the notes on the properties for new objects.
func (c *Client) Notes(location string, job settings.Job) model.Notes {
	u, err := storage.ParseURL(location)
	h := c.lastHandout()
	if err != nil || h == nil {
		return nil
	}
	a := c.accessIn(h, u)
	notes := settingsOf(u.Scheme).Notes(a.properties, job) // Encryption has the refusals
	if caveat := c.caveat(&a); caveat != "" {
		notes = append(notes, model.CodeTableProperty.Note(caveat))
	}
	return notes
}

// lastHandout returns what is known about the files of the table; nil before the first answer of the catalog.
func (c *Client) lastHandout() *handout {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.session.Load(); c.handed == nil && s != nil {
		return &handout{session: s}
	}
	return c.handed
}
