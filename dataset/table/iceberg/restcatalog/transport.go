package restcatalog

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
)

// newHTTPClient returns the client for the requests to a catalog and to its server for tokens.
func newHTTPClient(c Config) (*http.Client, error) {
	secure, err := tlsConfig(c.properties)
	if err != nil {
		return nil, err
	}
	base := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: secure, ForceAttemptHTTP2: true}
	return &http.Client{Transport: transport{Transport: base, allow: c.Allow}, CheckRedirect: checkRedirect}, nil
}

// checkRedirect refuses a redirection that changes the method: the answer to loading a table would look like that to a
// commit.
func checkRedirect(next *http.Request, earlier []*http.Request) error {
	const maxRedirections = 5
	if next.Method != earlier[0].Method || len(earlier) > maxRedirections {
		return http.ErrUseLastResponse
	}
	return nil
}

// transport applies Config.Allow.
type transport struct {
	*http.Transport
	allow func(url string) error
}

// notAllowed is an error of Config.Allow.
type notAllowed struct{ error }

// RoundTrip implements http.RoundTripper.
func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if t.allow == nil {
		return t.Transport.RoundTrip(r)
	}
	refusal := t.allow(r.URL.String())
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
