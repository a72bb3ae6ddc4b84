package restcatalog

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"github.com/sluice-engine/sluice/internal/meter"
	"github.com/sluice-engine/sluice/internal/version"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

const (
	// requestTimeout limits a request, with its answer. Gateways give up after a minute or less.
	requestTimeout = 90 * time.Second
	// maxAnswerBytes limits the body of an answer. The metadata of a table with 100,000 snapshots has about 100 MB.
	maxAnswerBytes = 512 << 20
	// delegation is the header that asks for the credentials of a table.
	delegation = "X-Iceberg-Access-Delegation"
)

// request is a request to the catalog.
type request struct {
	method, url string
	// properties can contain headers.
	properties map[string]string
	body       any // encoded as JSON; nil for none
	// once is set if the caller examines the table before it repeats the request.
	once bool
	// ofTable is set if the status 404 would state that the table does not exist.
	ofTable bool
}

// send returns the body of a successful answer. It repeats the request while the catalog is overloaded.
func (c *Client) send(ctx context.Context, r request) ([]byte, *Error) {
	deadline := c.now().Add(patience)
	for refusals := 0; ; refusals++ {
		if failed := c.awaitPause(ctx, deadline); failed != nil {
			return nil, failed
		}
		answer, failed := c.sendWithToken(ctx, r)
		if failed == nil || !failed.overloaded {
			return answer, failed
		}
		c.beginPause(failed, refusals)
		if r.once {
			return nil, failed
		}
	}
}

// sendWithToken repeats a request once, with a new token, if the catalog refuses one that can be renewed.
func (c *Client) sendWithToken(ctx context.Context, r request) ([]byte, *Error) {
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, allowKey{}, c.config.Allow), requestTimeout)
	defer cancel()
	for first := true; ; first = false {
		token, failed := c.auth.validToken(ctx)
		if failed != nil {
			return nil, failed
		}
		answer, failed := c.sendOnce(ctx, r, token)
		if failed == nil || !failed.unauthenticated() || token == nil || !first {
			return answer, failed
		}
		c.auth.token.CompareAndSwap(token, nil) // another request may have got a new one already
	}
}

func (c *Client) sendOnce(ctx context.Context, r request, token *oauth2.Token) ([]byte, *Error) {
	prepared, body, err := c.prepare(ctx, r)
	if err != nil {
		return nil, &Error{text: err.Error()}
	}
	if failed := c.auth.authorize(prepared, body, token); failed != nil {
		return nil, failed
	}
	defer meter.Remote(ctx, 0)()
	answer, err := c.http.Do(prepared)
	if err != nil {
		return nil, &Error{Sent: !errors.As(err, new(notAllowed)), text: err.Error(),
			wrongAddress: storage.IsWrongAddress(err)}
	}
	content, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswerBytes+1))
	err = errors.Join(err, answer.Body.Close())
	switch {
	case err != nil:
		return nil, &Error{Sent: true, text: err.Error()}
	case len(content) > maxAnswerBytes:
		return nil, &Error{Sent: true, text: fmt.Sprintf("the answer has more than %s", model.Size(maxAnswerBytes))}
	case answer.StatusCode == http.StatusNotFound && r.ofTable && !hasError(content):
		// The catalog has sent its configuration, so the address is right. A proxy may have repeated a commit, and lost
		// its route after the first try.
		return nil, &Error{Sent: true, text: "a proxy or another server has answered 404 in its place"}
	case answer.StatusCode != http.StatusOK:
		failed := &Error{Sent: true, Status: answer.StatusCode, text: reasonIn(answer, content)}
		failed.noteOverload(answer)
		return nil, failed
	}
	return content, nil
}

// prepare returns a request without authentication, and its body.
func (c *Client) prepare(ctx context.Context, r request) (prepared *http.Request, body []byte, err error) {
	if r.body != nil {
		if body, err = json.Marshal(r.body); err != nil {
			return nil, nil, err
		}
	}
	if prepared, err = http.NewRequestWithContext(ctx, r.method, r.url, bytes.NewReader(body)); err != nil {
		return nil, nil, err
	}
	prepared.Header.Set("Content-Type", "application/json")
	prepared.Header.Set("User-Agent", "sluice/"+version.Version)
	prepared.Header.Set(delegation, "vended-credentials")
	maps.Copy(prepared.Header, headersIn(r.properties))
	if c.config.OwnCredentials || prepared.Header.Get(delegation) == "" {
		prepared.Header.Del(delegation)
	}
	return prepared, body, nil
}

// headersIn returns the properties header.*.
func headersIn(properties map[string]string) http.Header {
	header := http.Header{}
	for key, value := range properties {
		if name, isHeader := strings.CutPrefix(key, "header."); isHeader {
			header.Set(name, value)
		}
	}
	return header
}

// hasError reports whether an answer has the error body of the specification.
func hasError(content []byte) bool {
	var report struct{ Error map[string]any }
	return json.Unmarshal(content, &report) == nil && len(report.Error) > 0
}

// reasonIn returns the reason that an answer states for an error.
func reasonIn(answer *http.Response, content []byte) string {
	var report struct {
		Error   struct{ Message string }
		Message string // of AWS's gateways
	}
	_ = json.Unmarshal(content, &report) // the page of a proxy states none
	if target := answer.Header.Get("Location"); target != "" {
		return "a redirection to " + target
	}
	return cmp.Or(report.Error.Message, report.Message, http.StatusText(answer.StatusCode))
}
