// Package webstore reads one file from a web server.
//
// It uses ranges if the server has them and states the version of the file. Otherwise it downloads the file, since
// only a single answer is then certain to be of one version. All requests are GETs, because a signature is valid for
// one method. It asks for no other URL: many servers answer any path with a page, which would look like a table's log.
package webstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/internal/weburl"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

const (
	// maxConnections is about what a browser opens, since a web server is no object store.
	maxConnections = 8
	maxRedirects   = 10
)

// Store is a storage.Backend with at most one object.
type Store struct {
	url    string // with its secrets; "" if the store is empty
	client *http.Client
	info   storage.Info
	copy   *os.File // nil if the server is asked for ranges
}

// Open finds out how a file can be read. The store is empty unless u is a result of weburl.Name.
func Open(ctx context.Context, u storage.URL, c storage.Config) (*Store, error) {
	s := &Store{url: weburl.Of(u.String()), client: request.NewClient(maxConnections), info: storage.Info{Key: u.Key}}
	s.client.CheckRedirect = func(r *http.Request, via []*http.Request) error {
		r.Header.Del("Referer") // it has the signature
		if len(via) >= maxRedirects {
			return http.ErrUseLastResponse
		}
		return nil
	}
	if s.url == "" {
		return s, nil
	}
	err := s.examine(ctx, c)
	if e, ok := errors.AsType[*storage.Error](err); ok {
		e.Where = u.String()
		reason := model.ReasonUser
		if isTemporary(e) {
			reason = model.ReasonIO
		}
		err = model.Failf(reason, "%s", e.Error()) // callers would take a missing file for a directory, and list it
	}
	if err != nil {
		return nil, errors.Join(cmp.Or(context.Cause(ctx), err), s.Close())
	}
	return s, nil
}

// send requests a range, or the whole file if its length is negative.
func (s *Store) send(ctx context.Context, r storage.Range) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url, nil)
	if err != nil {
		return nil, &storage.Error{Kind: storage.Invalid, Err: errors.New("it is no valid URL")}
	}
	req.Header.Set("Accept-Encoding", "identity")
	if r.Bytes >= 0 {
		req.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", r.Offset, r.End()-1))
	}
	answer, err := s.client.Do(req)
	if err != nil {
		return nil, request.Unanswered(err, "the URL", "SSL_CERT_FILE")
	}
	status := answer.StatusCode
	if status == http.StatusOK || (status == http.StatusPartialContent && r.Bytes >= 0) {
		return answer, nil
	}
	_ = answer.Body.Close() // its text is not shown, since it can repeat the signature
	return nil, &storage.Error{Kind: storage.KindOfStatus(status), Status: status,
		Err: errors.New(http.StatusText(status)), Advice: "check that the URL is right, and still valid"}
}

// describe returns what the answer to a range states about the file. ETag is "" if it has no version.
func (s *Store) describe(answer *http.Response, r storage.Range) (info storage.Info, err error) {
	info.Key = s.info.Key
	if version := cmp.Or(answer.Header.Get("ETag"), answer.Header.Get("Last-Modified")); version != "" {
		info.ETag = fmt.Sprintf("%x", xxh3.HashString(version+s.query()))
	}
	if modified, err := http.ParseTime(answer.Header.Get("Last-Modified")); err == nil {
		info.ModTime = modified.UnixNano()
	}
	info.Size, err = request.ObjectSize(r, answer.Header.Get("Content-Range"), answer.ContentLength)
	return info, err
}

// query is a part of the version, since it can select the file, and the name of the URL lacks it.
func (s *Store) query() string {
	_, query, _ := strings.Cut(s.url, "?")
	return query
}

// Head implements storage.Backend.
func (s *Store) Head(_ context.Context, key string) (storage.Info, error) {
	if s.url == "" || key != s.info.Key {
		return storage.Info{}, &storage.Error{Kind: storage.NotFound}
	}
	return s.info, nil
}

// Get implements storage.Backend.
func (s *Store) Get(ctx context.Context, key string, r storage.Range,
	etag string) (io.ReadCloser, storage.Info, error) {
	info, err := s.Head(ctx, key)
	switch {
	case err != nil:
		return nil, info, err
	case etag != "" && etag != info.ETag:
		return nil, info, &storage.Error{Kind: storage.Precondition}
	case r.Bytes < 0:
		r = storage.Range{Bytes: info.Size}
	}
	if s.copy != nil {
		return io.NopCloser(io.NewSectionReader(s.copy, r.Offset, r.Bytes)), info, nil
	}
	answer, err := s.send(ctx, r)
	if err != nil {
		return nil, info, err
	}
	now, err := s.describe(answer, r)
	if err == nil && now.ETag != info.ETag { // many servers ignore If-Match
		err = &storage.Error{Kind: storage.Precondition}
	}
	if err != nil {
		return nil, info, errors.Join(err, answer.Body.Close())
	}
	return answer.Body, now, nil
}

// List implements storage.Backend. A web server has no directories.
func (*Store) List(context.Context, storage.ListRequest) (storage.Page, error) {
	return storage.Page{}, nil
}

// ListsFrom implements storage.Backend.
func (*Store) ListsFrom() bool { return true }

// Close releases the connections and the copy.
func (s *Store) Close() error {
	s.client.CloseIdleConnections()
	if s.copy == nil {
		return nil
	}
	return s.copy.Close()
}
