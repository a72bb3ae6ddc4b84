// Package request has the parts of an HTTP request that are the same for all object stores.
package request

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/redact/echo"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/connections"
)

// CredentialTime limits the search for credentials: the last source is a network address that only answers in a cloud.
const CredentialTime = 15 * time.Second

// AtOnce limits the concurrent requests of a method that has to send several.
const AtOnce = 8

// NewClient returns a client that keeps a number of connections open. Time limits come from the contexts. It does not
// decompress answers: sizes and ranges refer to the stored bytes of an object, whatever its Content-Encoding is.
func NewClient(limit int) *http.Client {
	return &http.Client{Transport: echo.Transport{Transport: &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         connections.Dial,
		TLSHandshakeTimeout: 10 * time.Second,
		MaxIdleConns:        limit,
		MaxIdleConnsPerHost: limit,
		MaxConnsPerHost:     limit,
		IdleConnTimeout:     60 * time.Second,
		DisableCompression:  true,
	}}}
}

// WithoutURL returns the cause of a failed request. The error of package http quotes the URL, whose query may contain a
// signature.
func WithoutURL(err error) error {
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return failed.Err
	}
	return err
}

// Unanswered classifies the error of a request without an answer. Most are temporary; unknown host names and untrusted
// certificates are not. endpoint and roots name the settings for the store's address and for trusted authorities.
func Unanswered(err error, endpoint, roots string) *storage.Error {
	e := &storage.Error{Kind: storage.Invalid, Err: WithoutURL(err)}
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		e.Kind = storage.Timeout
	case !storage.IsWrongAddress(err):
		e.Kind = storage.Unavailable
		e.Advice = "check " + endpoint + ", and the network between this machine and the store"
	case errors.As(err, new(*net.DNSError)):
		e.Advice = "check the endpoint and the bucket's name"
	case errors.As(err, new(x509.UnknownAuthorityError)):
		e.Advice = "set " + roots + " to a file with the certificate of the authority that signed the server's"
	}
	return e
}

// ObjectSize returns the size of the whole object from the Content-Range and Content-Length of the answer to a read. It
// checks that the answer has the requested range. length is negative if it is unknown.
func ObjectSize(asked storage.Range, contentRange string, length int64) (int64, error) {
	// If a range is the whole object, some stores answer without a range.
	whole := asked.Bytes < 0 || (contentRange == "" && asked.Offset == 0 && length <= asked.Bytes)
	if whole && length >= 0 {
		return length, nil
	}
	if whole {
		return 0, Incomplete("the size of the object")
	}
	span, size, found := strings.Cut(strings.TrimPrefix(contentRange, "bytes "), "/")
	n, err := strconv.ParseInt(size, 10, 64)
	if !found || err != nil || !strings.HasPrefix(span, strconv.FormatInt(asked.Offset, 10)+"-") {
		return 0, &storage.Error{Kind: storage.Invalid, Err: fmt.Errorf(
			"bytes %d to %d were requested, but the store returned %q", asked.Offset, asked.End(), contentRange)}
	}
	return n, nil
}

// Incomplete returns the error for a successful answer that lacks a part. The request is repeated.
func Incomplete(part string) error {
	return &storage.Error{Kind: storage.Unavailable, Err: errors.New("the answer of the store lacks " + part)}
}

// IsMarker reports whether a listed object only represents a directory. Web consoles create such objects.
func IsMarker(o storage.Info) bool { return o.Size == 0 && strings.HasSuffix(o.Key, "/") }
