package gcsstore

import (
	"cmp"
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

const (
	// maxAnswerBytes limits an answer of the JSON API. A page has 1,000 names of at most 1 KiB, before escaping.
	maxAnswerBytes = 16 << 20
	// maxErrorBytes limits the part of an error's body that is read.
	maxErrorBytes = 16 << 10
)

// send sends a request and returns a successful answer. target is the escaped path with the query. The caller closes
// the body.
func (s *Store) send(ctx context.Context, method, target string, header http.Header) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, s.endpoint+target, nil)
	if err != nil {
		return nil, &storage.Error{Kind: storage.Invalid, Err: request.WithoutURL(err), Advice: "check " + emulatorEnv}
	}
	req.Header = header
	req.Header.Set("User-Agent", "sluice")
	if err := s.authorize(req); err != nil {
		return nil, err
	}
	resp, err := s.client.Do(req)
	if err != nil {
		return nil, request.Unanswered(err, "the proxy settings", "SSL_CERT_FILE")
	}
	if resp.StatusCode/100 == 2 {
		return resp, nil
	}
	defer resp.Body.Close() //nolint:errcheck // the request has failed already
	return nil, refusal(resp)
}

// getJSON decodes a resource of the JSON API below the bucket.
func (s *Store) getJSON(ctx context.Context, path string, query url.Values, resource any) error {
	query.Set("prettyPrint", "false")
	target := "/storage/v1/b/" + url.PathEscape(s.bucket) + path + "?" + query.Encode()
	resp, err := s.send(ctx, http.MethodGet, target, http.Header{})
	if err != nil {
		return err
	}
	defer resp.Body.Close() //nolint:errcheck // the body is only read
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswerBytes))
	if err == nil {
		err = json.Unmarshal(body, resource)
	}
	if err != nil {
		return fmt.Errorf("reading the answer: %w", err)
	}
	return nil
}

// refusal converts an answer with an error of either API. The status is sufficient if the body cannot be read.
func refusal(resp *http.Response) *storage.Error {
	var answer struct {
		Code, Message, Details string                   // of the XML API
		Error                  struct{ Message string } // of the JSON API
	}
	body, _ := io.ReadAll(io.LimitReader(resp.Body, maxErrorBytes))
	if json.Unmarshal(body, &answer) != nil {
		_ = xml.Unmarshal(body, &answer)
	}
	message := cmp.Or(answer.Error.Message, answer.Details, answer.Message, http.StatusText(resp.StatusCode))
	e := &storage.Error{Kind: storage.KindOfStatus(resp.StatusCode), Status: resp.StatusCode, Code: answer.Code,
		Err: errors.New(strings.TrimSpace(message))}
	switch {
	case e.Code == "NoSuchBucket":
		e.Kind = storage.NoBucket
	case e.Status == http.StatusUnauthorized:
		e.Advice = loginAdvice
	}
	return e
}
