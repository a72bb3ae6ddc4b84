package sqlcatalog

import (
	"errors"
	"net"
	"net/url"
	"strings"

	"github.com/sluice-engine/sluice/internal/lazy"
)

var (
	// atInQuery matches an address without a login, whose first @ is in the value of a parameter.
	atInQuery     = lazy.Regexp(`^[^/?@:]*(:\d+)?/[^?@]*\?\w+=`)
	escape        = lazy.Regexp(`%[0-9A-Fa-f]{2}`)
	parameterName = lazy.Regexp(`^[\w.]+$`)
)

// errInvalidURI quotes nothing, because any part of such a URI can belong to the password.
var errInvalidURI = errors.New("its uri is invalid. Write postgresql://USER:PASSWORD@HOST:PORT/DATABASE, with " +
	"escapes such as %40 for the special characters of the password")

// parametersOf returns libpq's parameters for a URI of SQLAlchemy. Unlike a URL, that can have / ? # and % in its
// password, and several hosts.
func parametersOf(uri string) (map[string]string, error) {
	_, rest, found := strings.Cut(uri, "://")
	login, rest := cutLogin(rest)
	rest, query, _ := strings.Cut(rest, "?")
	hosts, database, hasPath := strings.Cut(rest, "/")
	values, err := url.ParseQuery(strings.ReplaceAll(query, ";", "%3B"))
	// After an unescaped @ a part of the password would be taken for the host, which errors name.
	if !found || err != nil || strings.Contains(rest, "@") || (!hasPath && strings.Contains(query, "@")) {
		return nil, errInvalidURI
	}
	user, password, _ := strings.Cut(login, ":")
	p := map[string]string{"user": unescape(user), "password": unescape(password), "dbname": unescape(database)}
	setHosts(p, unescape(hosts))
	for name, given := range values {
		if !parameterName().MatchString(name) {
			return nil, errInvalidURI
		}
		p[name] = given[len(given)-1]
	}
	if values.Has("host") {
		setHosts(p, strings.Join(values["host"], ","))
	}
	return p, nil
}

// cutLogin divides what follows the scheme at the @ before the host.
func cutLogin(text string) (login, rest string) {
	at := strings.LastIndexByte(text[:strings.IndexAny(text+"/", "/?")], '@')
	if at < 0 && !atInQuery().MatchString(text) {
		at = strings.IndexByte(text, '@')
	}
	return text[:max(at, 0)], text[at+1:]
}

// setHosts sets the parameters for a list such as a:5432,[::1].
func setHosts(p map[string]string, list string) {
	var hosts, ports []string
	for address := range strings.SplitSeq(list, ",") {
		host, port, err := net.SplitHostPort(address)
		if err != nil || strings.HasPrefix(address, "/") {
			host, port = strings.Trim(address, "[]"), ""
		}
		hosts, ports = append(hosts, host), append(ports, port)
	}
	p["host"] = strings.Join(hosts, ",")
	if strings.Join(ports, "") != "" {
		p["port"] = strings.Join(ports, ",")
	}
}

// unescape keeps a % that begins no escape.
func unescape(text string) string {
	return escape().ReplaceAllStringFunc(text, func(e string) string {
		decoded, _ := url.PathUnescape(e) // the pattern matches only valid ones
		return decoded
	})
}
