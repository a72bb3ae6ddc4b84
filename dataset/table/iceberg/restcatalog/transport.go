package restcatalog

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"

	"github.com/sluice-engine/sluice/model"
)

// maxAnswerBytes limits the body of an answer. The metadata of a table with 100,000 snapshots has about 100 MB.
const maxAnswerBytes = 512 << 20

// exchange records a request that the library sends. The library's errors do not show the status, and its results lack
// parts of the answer.
type exchange struct {
	// firstOnly refuses further requests after the first successful one.
	firstOnly bool

	sent   bool // the request may have reached the catalog
	query  string
	status int // 0 without a complete answer
	body   []byte
	// invalid is the library's error about an answer with the status 200.
	invalid error
}

type exchangeKey struct{}

var errFirstOnly = errors.New("only the first request is sent")

// transport fills the exchange in the context of a request.
type transport struct {
	base  *http.Transport
	allow func(url string) error
}

func newTransport(c Config) (*transport, error) {
	secure, err := tlsConfig(c.properties)
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "catalog %s: %w", c.URI, err)
	}
	base := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: secure, ForceAttemptHTTP2: true}
	return &transport{base: base, allow: c.Allow}, nil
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

func withExchange(ctx context.Context, x *exchange) context.Context {
	return context.WithValue(ctx, exchangeKey{}, x)
}

// RoundTrip implements http.RoundTripper.
func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	x, recorded := r.Context().Value(exchangeKey{}).(*exchange)
	if !recorded {
		x = &exchange{} // a request for a token
	}
	var refusal error
	if x.firstOnly && x.status == http.StatusOK {
		refusal = errFirstOnly
	} else if t.allow != nil {
		refusal = t.allow(r.URL.String())
	}
	if refusal != nil {
		if r.Body != nil {
			refusal = errors.Join(refusal, r.Body.Close())
		}
		return nil, refusal
	}
	*x = exchange{firstOnly: x.firstOnly, sent: true, query: r.URL.RawQuery}
	answer, err := t.base.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	body, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswerBytes+1))
	if err := errors.Join(err, answer.Body.Close()); err != nil {
		return nil, err
	}
	if len(body) > maxAnswerBytes {
		return nil, fmt.Errorf("the answer has more than %s", model.Size(maxAnswerBytes))
	}
	x.status, x.body = answer.StatusCode, body
	answer.Body = io.NopCloser(bytes.NewReader(body))
	return answer, nil
}
