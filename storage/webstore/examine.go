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

	"github.com/sluice-engine/sluice/storage"
)

const (
	// maxTries is low, since each try can download the whole file.
	maxTries = 3
	// maxSilence is how long a server may take for its first or its next bytes. An export is often computed first.
	maxSilence = 2 * time.Minute
)

func isTemporary(err error) bool {
	return storage.IsKind(err, storage.Unavailable, storage.Throttled, storage.Timeout)
}

// examine sets the size and the version of the file, and downloads it if necessary.
func (s *Store) examine(ctx context.Context, c storage.Config) error {
	for try := 1; ; try++ {
		err := s.examineOnce(ctx)
		if try == maxTries || !isTemporary(err) {
			return err
		}
		select {
		case <-time.After(c.FirstPause << try):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (s *Store) examineOnce(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(maxSilence, func() { cancel(context.DeadlineExceeded) })
	defer silence.Stop()
	first := storage.Range{Bytes: 1}
	answer, err := s.send(ctx, first)
	isEmpty := storage.IsKind(err, storage.Changed) // the range is beyond its end
	hasRanges := err == nil && answer.StatusCode == http.StatusPartialContent
	if hasRanges {
		s.info, err = s.describe(answer, first)
		if errors.Join(err, answer.Body.Close()) == nil && s.info.ETag != "" {
			return nil
		}
	}
	if hasRanges || isEmpty {
		answer, err = s.send(ctx, storage.Range{Bytes: -1})
	}
	if err != nil {
		return err
	}
	if answer.ContentLength < 0 && len(answer.TransferEncoding) == 0 {
		err = &storage.Error{Kind: storage.Unsupported, Advice: "download it first",
			Err: errors.New("the server marks no end of the file, so a broken connection would lose rows unnoticed")}
	} else {
		err = s.download(watched{answer.Body, silence})
	}
	return errors.Join(err, answer.Body.Close())
}

// download copies the file to one without a name, which even a killed process does not leave behind.
func (s *Store) download(body io.Reader) error {
	f, err := os.CreateTemp("", "sluice-download-")
	if err != nil {
		return err
	}
	hash := xxh3.New()
	if err = os.Remove(f.Name()); err == nil {
		s.info.Size, err = io.Copy(io.MultiWriter(f, hash), body)
	}
	if err != nil {
		return errors.Join(err, f.Close())
	}
	s.copy, s.info.ETag = f, fmt.Sprintf("%x", hash.Sum64())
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
