package restcatalog

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/redact/echo"
)

// newHTTPClient returns the client for the requests to a catalog and to its server for tokens.
func newHTTPClient(c Config) (*http.Client, error) {
	secure, err := tlsConfig(c.properties)
	if err != nil {
		return nil, err
	}
	base := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: secure, ForceAttemptHTTP2: true}
	return &http.Client{Transport: transport{echo.Transport{Transport: base}}, CheckRedirect: checkRedirect}, nil
}

// checkRedirect refuses a redirection that changes the method: the answer to loading a table would look like that to a
// commit. Another host does not get the headers of the configuration, which can be secrets.
func checkRedirect(next *http.Request, earlier []*http.Request) error {
	const maxRedirections = 5
	if next.Method != earlier[0].Method || len(earlier) > maxRedirections {
		return http.ErrUseLastResponse
	}
	if !sameHost(earlier[0].URL, next.URL) {
		// Package http has its own rule for Authorization.
		kept := []string{"Authorization", "Content-Type", "User-Agent", delegation}
		maps.DeleteFunc(next.Header, func(name string, _ []string) bool { return !slices.Contains(kept, name) })
	}
	return nil
}

// sameHost reports whether another URL has the host and the port of a catalog, and is not less secure.
func sameHost(catalog, other *url.URL) bool {
	port := func(u *url.URL) string {
		if u.Port() == map[string]string{"http": "80", "https": "443"}[u.Scheme] {
			return ""
		}
		return u.Port()
	}
	secure := other.Scheme == catalog.Scheme || other.Scheme == "https"
	return secure && strings.EqualFold(catalog.Hostname(), other.Hostname()) && port(catalog) == port(other)
}

// tokenTransport adds the properties header.* to a request for a token, if it goes to the catalog itself. Polaris
// selects its realm by such a header.
type tokenTransport struct {
	below   http.RoundTripper
	catalog *url.URL
	header  http.Header
}

// RoundTrip implements http.RoundTripper.
func (t tokenTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if sameHost(t.catalog, r.URL) {
		own := r.Header
		r = r.Clone(r.Context())
		r.Header = t.header.Clone()
		maps.Copy(r.Header, own) // the type of the body and the password of the client
	}
	return t.below.RoundTrip(r)
}

// transport applies the Config.Allow in the context of a request. It is not a field, because clients share a transport.
type transport struct{ echo.Transport }

type allowKey struct{}

// notAllowed is an error of Config.Allow.
type notAllowed struct{ error }

// RoundTrip implements http.RoundTripper.
func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	allow, _ := r.Context().Value(allowKey{}).(func(url string) error)
	if allow == nil {
		return t.Transport.RoundTrip(r)
	}
	refusal := allow(r.URL.String())
	if refusal == nil {
		return t.Transport.RoundTrip(r)
	}
	if r.Body != nil {
		refusal = errors.Join(refusal, r.Body.Close())
	}
	return nil, notAllowed{refusal}
}

func tlsConfig(properties map[string]string) (*tls.Config, error) {
	secure := &tls.Config{MinVersion: tls.VersionTLS12}
	if name := properties["ssl.cabundle"]; name != "" {
		bundle, err := os.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("ssl.cabundle: %w", err)
		}
		secure.RootCAs = x509.NewCertPool()
		if !secure.RootCAs.AppendCertsFromPEM(bundle) {
			return nil, fmt.Errorf("ssl.cabundle: %s contains no certificate in the format PEM", name)
		}
	}
	if name := properties["ssl.client.cert"]; name != "" {
		key, separate := properties["ssl.client.key"]
		if !separate {
			key = name
		}
		certificate, err := tls.LoadX509KeyPair(name, key)
		if err != nil {
			return nil, fmt.Errorf("ssl.client: %w", err)
		}
		secure.Certificates = []tls.Certificate{certificate}
	}
	return secure, nil
}
