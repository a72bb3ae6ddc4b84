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
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/sluice-engine/sluice/internal/weburl"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

// Store is a storage.Backend with at most one object.
type Store struct {
	url  string // with its secrets; "" if the store is empty
	host *host
	info storage.Info
	copy atomic.Pointer[os.File] // nil while the server is asked for ranges
	// wholeOnly is set when ranges have turned out not to work. The holder of downloading then makes the copy.
	wholeOnly   atomic.Bool
	downloading *semaphore.Weighted
	// failedRanges counts the requests for a range in a row that have ended with an error of the server.
	failedRanges atomic.Int64
}

// Open finds out how a file can be read. The store is empty unless u is a result of weburl.Name.
func (h *Hosts) Open(ctx context.Context, u storage.URL, c storage.Config) (*Store, error) {
	server, err := h.of(u, c)
	if err != nil {
		return nil, err
	}
	s := &Store{url: weburl.Of(u.String()), host: server, info: storage.Info{Key: u.Key},
		downloading: semaphore.NewWeighted(1)}
	if s.url == "" {
		return s, nil
	}
	err = server.requests.Send(ctx, u.Key, func(ctx context.Context) error { return s.examine(ctx, u.String()) })
	if e, ok := errors.AsType[*storage.Error](err); ok {
		e.Where = u.String()
		reason := model.ReasonUser
		if isTemporary(e) || e.Kind == storage.Full {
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
	answer, err := s.host.client.Do(req)
	if err != nil {
		return nil, request.Unanswered(err, "the URL", "SSL_CERT_FILE")
	}
	status := answer.StatusCode
	if status == http.StatusOK || (status == http.StatusPartialContent && r.Bytes >= 0) {
		return answer, nil
	}
	_ = answer.Body.Close() // its text is not shown, since it can repeat the signature
	e := &storage.Error{Kind: storage.KindOfStatus(status), Status: status,
		Err: errors.New(http.StatusText(status)), Advice: "check that the URL is right, and still valid"}
	// Some servers report their rate limit with 403.
	if pause, stated := storage.RetryAfter(answer.Header); stated && (isTemporary(e) || status == http.StatusForbidden) {
		e.Kind, e.RetryAfter = storage.Throttled, pause
	}
	if isTemporary(e) {
		e.Advice = "the server is busy or out of order: run the job again later"
	}
	return nil, e
}

// maxFailedRanges is the number of errors such as 500 after which the header Range counts as their cause.
const maxFailedRanges = 3

// sendRange is send for a range. Both results are nil if the server may only answer without one.
func (s *Store) sendRange(ctx context.Context, r storage.Range) (*http.Response, error) {
	if s.wholeOnly.Load() {
		return nil, nil
	}
	answer, err := s.send(ctx, r)
	switch e, failed := errors.AsType[*storage.Error](err); {
	case !failed:
		s.failedRanges.Store(0)
	case e.Status == 0 || e.Status == http.StatusUnauthorized || e.Kind == storage.NotFound || e.Kind == storage.Throttled:
	case !isTemporary(e) || s.failedRanges.Add(1) >= maxFailedRanges:
		return nil, nil
	}
	return answer, err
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
	ctx, cancel := context.WithCancelCause(ctx)
	answer, err := s.sendRange(ctx, r)
	if answer != nil {
		if now, exact := s.describe(answer, r); exact && now.ETag == info.ETag {
			return body{answer.Body, cancel}, now, nil
		} else if exact { // many servers ignore If-Match
			err = errors.Join(&storage.Error{Kind: storage.Precondition}, answer.Body.Close())
		}
	}
	defer cancel(nil)
	if err == nil {
		err = s.copyOnce(ctx, cancel, answer)
	}
	if err != nil {
		return nil, info, err
	}
	return io.NopCloser(io.NewSectionReader(s.copy.Load(), r.Offset, r.Bytes)), info, nil
}

// body releases the context of its request when it is closed.
type body struct {
	io.ReadCloser
	cancel context.CancelCauseFunc
}

func (b body) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}

// List implements storage.Backend. A web server has no directories.
func (*Store) List(context.Context, storage.ListRequest) (storage.Page, error) {
	return storage.Page{}, nil
}

// ListsFrom implements storage.Backend.
func (*Store) ListsFrom() bool { return true }

// Close releases the connections and the copy.
func (s *Store) Close() error {
	s.host.client.CloseIdleConnections()
	if f := s.copy.Load(); f != nil {
		return f.Close()
	}
	return nil
}
