package gcsstore

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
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

// call describes a request.
type call struct {
	method string
	path   string // escaped
	query  url.Values
	header http.Header
	body   io.Reader
	size   int64 // of body
}

func (s *Store) bucketPath() string           { return "/storage/v1/b/" + url.PathEscape(s.bucket) }
func (s *Store) objectPath(key string) string { return s.bucketPath() + "/o/" + url.PathEscape(key) }

// send sends a request and returns a successful answer. The caller closes the body.
func (s *Store) send(ctx context.Context, c call) (*http.Response, error) {
	header := http.Header{"User-Agent": {"sluice"}}
	maps.Copy(header, c.header)
	if err := s.authorize(ctx, header); err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, c.method, s.endpoint()+c.path, c.body)
	if err != nil {
		return nil, &storage.Error{Kind: storage.Invalid, Err: request.WithoutURL(err), Advice: "check " + emulatorEnv}
	}
	req.URL.RawQuery = c.query.Encode()
	req.ContentLength = c.size
	req.Header = header
	resp, err := s.client.Do(req)
	if err != nil {
		return nil, request.Unanswered(err, "the proxy settings", "SSL_CERT_FILE")
	}
	if resp.StatusCode/100 == 2 {
		return resp, nil
	}
	defer resp.Body.Close() //nolint:errcheck // the request has failed already
	return nil, s.explain(refusal(resp), header)
}

// post sends a resource of the JSON API, and decodes the answer.
func (s *Store) post(ctx context.Context, path string, query url.Values, resource, answer any) error {
	body, err := json.Marshal(resource)
	if err != nil {
		return err
	}
	return s.exchange(ctx, call{method: http.MethodPost, path: path, query: query,
		header: http.Header{"Content-Type": {"application/json"}}, body: bytes.NewReader(body), size: int64(len(body))},
		answer)
}

// exchange sends a request to the JSON API, and decodes the answer unless resource is nil. c.query must not be nil.
func (s *Store) exchange(ctx context.Context, c call, resource any) error {
	c.query.Set("prettyPrint", "false")
	resp, err := s.send(ctx, c)
	if err != nil {
		return err
	}
	defer resp.Body.Close() //nolint:errcheck // the body is only read
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswerBytes))
	if err == nil && resource != nil {
		err = json.Unmarshal(body, resource)
	}
	if err != nil {
		return fmt.Errorf("reading the answer: %w", err)
	}
	return nil
}

// protection matches the refusals to change an object for which no role helps.
var protection = regexp.MustCompile(`(?i)retentionPolicyNotMet|UnderActiveHold|under active .*hold|subject to .*retention`)

// refusal converts an answer with an error of either API. Any status but 404 is sufficient without a body.
func refusal(resp *http.Response) *storage.Error {
	var answer struct {
		Code, Message, Details string   // of the XML API
		Error                  struct { // of the JSON API
			Message string
			Errors  []struct{ Reason string }
		}
	}
	body, _ := io.ReadAll(io.LimitReader(resp.Body, maxErrorBytes))
	isOwn := json.Unmarshal(body, &answer) == nil && (answer.Error.Message != "" || len(answer.Error.Errors) > 0)
	if !isOwn {
		isOwn = xml.Unmarshal(body, &answer) == nil && answer.Code != ""
	}
	if resp.StatusCode == http.StatusNotFound && !isOwn {
		return storage.ForeignNotFound()
	}
	message := cmp.Or(answer.Error.Message, answer.Details, answer.Message, http.StatusText(resp.StatusCode))
	e := &storage.Error{Kind: storage.KindOfStatus(resp.StatusCode), Status: resp.StatusCode, Code: answer.Code,
		Err: errors.New(strings.TrimSpace(message))}
	if len(answer.Error.Errors) > 0 {
		e.Code = answer.Error.Errors[0].Reason
	}
	switch {
	case e.Code == "NoSuchBucket":
		e.Kind = storage.NoBucket
	case e.Code == "orgPolicyConstraintFailed": // its status is that of a condition
		e.Kind = storage.Denied
	case e.Status == http.StatusBadRequest && strings.Contains(message, "CRC32C"): // damaged in transit
		e.Kind = storage.Unavailable
	case e.Status == http.StatusForbidden && protection.MatchString(e.Code+" "+message):
		e.Advice = "a hold or a retention policy protects the object until it ends"
	case e.Status == http.StatusForbidden && strings.Contains(message, "KMS"):
		e.Advice = "the service agent of the bucket's project needs the role roles/cloudkms.cryptoKeyEncrypterDecrypter " +
			"for the key: grant that, or choose another key with " + storage.GoogleKeyEnv
	case e.Status == http.StatusForbidden:
		e.Advice = "the account needs the role roles/storage.objectViewer to read, and roles/storage.objectUser to write, " +
			"also for " + stagedDir + " in the bucket"
	case e.Status == http.StatusUnauthorized:
		e.Advice = loginAdvice
	}
	return e
}

// missingBucket returns the error of a request that gets 404 only if the bucket does not exist.
func missingBucket(err error) error {
	if e, ok := errors.AsType[*storage.Error](err); ok && e.Kind == storage.NotFound {
		e.Kind, e.Advice = storage.NoBucket, "the bucket does not exist: check its name, or create it"
	}
	return err
}
