package restcatalog

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/meter"
	"github.com/sluice-engine/sluice/internal/version"
	"github.com/sluice-engine/sluice/model"
)

const (
	// requestTimeout limits a request, with its answer. Gateways give up after a minute or less.
	requestTimeout = 90 * time.Second
	// maxAnswerBytes limits the body of an answer. The metadata of a table with 100,000 snapshots has about 100 MB.
	maxAnswerBytes = 512 << 20
)

// request is a request to the catalog.
type request struct {
	method, url string
	// properties can contain headers.
	properties map[string]string
	body       any // encoded as JSON; nil for none
}

// send returns the body of a successful answer. If the catalog refuses a token of OAuth2, it repeats the request once,
// with a new one.
func (c *Client) send(ctx context.Context, r request) ([]byte, *Error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	answer, failed := c.sendOnce(ctx, r)
	if failed != nil && failed.unauthenticated() && c.auth.discardToken() {
		return c.sendOnce(ctx, r)
	}
	return answer, failed
}

func (c *Client) sendOnce(ctx context.Context, r request) ([]byte, *Error) {
	prepared, body, err := c.prepare(ctx, r)
	if err != nil {
		return nil, &Error{text: err.Error()}
	}
	if failed := c.auth.authorize(prepared, body); failed != nil {
		return nil, failed
	}
	defer meter.Remote(ctx, 0)()
	answer, err := c.http.Do(prepared)
	if err != nil {
		return nil, &Error{Sent: !errors.As(err, new(notAllowed)), text: err.Error()}
	}
	content, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswerBytes+1))
	err = errors.Join(err, answer.Body.Close())
	switch {
	case err != nil:
		return nil, &Error{Sent: true, text: err.Error()}
	case len(content) > maxAnswerBytes:
		return nil, &Error{Sent: true, text: fmt.Sprintf("the answer has more than %s", model.Size(maxAnswerBytes))}
	case answer.StatusCode != http.StatusOK:
		return nil, &Error{Sent: true, Status: answer.StatusCode, text: reasonIn(answer, content)}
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
	const delegation = "X-Iceberg-Access-Delegation"
	prepared.Header.Set("Content-Type", "application/json")
	prepared.Header.Set("User-Agent", "sluice/"+version.Version)
	prepared.Header.Set(delegation, "vended-credentials")
	for key, value := range r.properties {
		if name, isHeader := strings.CutPrefix(key, "header."); isHeader {
			prepared.Header.Set(name, value)
		}
	}
	if c.config.OwnCredentials || prepared.Header.Get(delegation) == "" {
		prepared.Header.Del(delegation)
	}
	return prepared, body, nil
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
