package webstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/internal/weburl"
	"github.com/sluice-engine/sluice/storage"
)

// maxSilence is how long a server may take for its first or its next bytes. An export is often computed first.
const maxSilence = 2 * time.Minute

func isTemporary(err error) bool {
	return storage.IsKind(err, storage.Unavailable, storage.Throttled, storage.Timeout)
}

// examine sets the size and the version of the file with a name, and downloads it if necessary.
func (s *Store) examine(ctx context.Context, name string) error {
	storage.LiftTimeLimit(ctx)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(maxSilence, func() { cancel(context.DeadlineExceeded) })
	defer silence.Stop()
	first := storage.Range{Bytes: 1}
	answer, err := s.sendRange(ctx, first)
	if err != nil {
		return err
	}
	if answer != nil && answer.StatusCode == http.StatusPartialContent {
		var exact bool
		s.info, exact = s.describe(answer, first)
		if exact && s.info.ETag != "" {
			weburl.SetContent(name, contentOf(answer))
			return answer.Body.Close()
		}
	}
	d, err := s.download(ctx, answer, silence)
	if err != nil {
		return err
	}
	s.info.Size, s.info.ETag = d.size, d.hash
	s.copy.Store(d.file)
	weburl.SetContent(name, d.content)
	return nil
}

// copyOnce makes the copy of a file whose ranges have stopped working, unless it exists. It closes the last answer,
// which may be nil. cancel ends ctx, and the request of that answer.
func (s *Store) copyOnce(ctx context.Context, cancel context.CancelCauseFunc, last *http.Response) error {
	if last != nil {
		defer last.Body.Close() //nolint:errcheck // the body is only read
	}
	storage.LiftTimeLimit(ctx)
	if err := s.downloading.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.downloading.Release(1)
	if s.copy.Load() != nil {
		return nil
	}
	silence := time.AfterFunc(maxSilence, func() { cancel(context.DeadlineExceeded) })
	defer silence.Stop()
	d, err := s.download(ctx, last, silence)
	if err != nil {
		return err
	}
	if d.version != s.info.ETag || d.size != s.info.Size { // the job may have read ranges already
		return errors.Join(&storage.Error{Kind: storage.Precondition}, d.file.Close())
	}
	s.copy.Store(d.file)
	return nil
}

// downloaded is a local file without a name, which even a killed process does not leave behind.
type downloaded struct {
	file          *os.File
	size          int64
	hash, version string
	content       weburl.Content
}

// download copies the file. It uses the answer to a range if that has the whole file, and closes it in any case. The
// answer may be nil.
func (s *Store) download(ctx context.Context, answer *http.Response, silence *time.Timer) (d downloaded, err error) {
	s.wholeOnly.Store(true)
	// A server can send only the range, and still report 200. One byte is what the first request asks for.
	if answer != nil && (answer.StatusCode != http.StatusOK || answer.Header.Get("Content-Range") != "" ||
		answer.ContentLength == 1) {
		_ = answer.Body.Close() // its bytes are not needed
		answer = nil
	}
	if answer == nil {
		if answer, err = s.send(ctx, storage.Range{Bytes: -1}); err != nil {
			return d, err
		}
	}
	defer answer.Body.Close() //nolint:errcheck // the body is only read
	if answer.ContentLength < 0 && len(answer.TransferEncoding) == 0 {
		return d, &storage.Error{Kind: storage.Unsupported, Advice: "download it first",
			Err: errors.New("the server marks no end of the file, so a broken connection would lose rows unnoticed")}
	}
	d.version, d.content = s.versionOf(answer), contentOf(answer)
	err = d.fill(watched{answer.Body, silence})
	if err != nil && !isTemporary(err) { // another download would not help
		err = &storage.Error{Kind: storage.Full, Err: err, Advice: "set TMPDIR to a directory with room for the file"}
	}
	return d, err
}

func (d *downloaded) fill(content io.Reader) (err error) {
	if d.file, err = os.CreateTemp("", "sluice-download-"); err != nil {
		return err
	}
	hash := xxh3.New()
	if err = os.Remove(d.file.Name()); err == nil {
		d.size, err = io.Copy(io.MultiWriter(d.file, hash), content)
	}
	if err != nil {
		return errors.Join(err, d.file.Close())
	}
	d.hash = fmt.Sprintf("%x", hash.Sum64())
	return nil
}

// watched restarts a timer whenever bytes arrive, and distinguishes the errors of the server from those of the disk.
type watched struct {
	body    io.Reader
	silence *time.Timer
}

func (w watched) Read(p []byte) (int, error) {
	n, err := w.body.Read(p)
	w.silence.Reset(maxSilence)
	if err != nil && !errors.Is(err, io.EOF) {
		err = &storage.Error{Kind: storage.Unavailable, Err: fmt.Errorf("the file ends early: %w", err)}
	}
	return n, err
}
