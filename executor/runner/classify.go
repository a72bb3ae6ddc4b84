package runner

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/store"
)

// classify returns the typed failure of an attempt. A failure that already has a type keeps its reason, unless the
// attempt was cancelled or a full disk was the cause.
func classify(ctx context.Context, attempt model.AttemptID, scratchDir string, err error) *model.Failure {
	var (
		typed  *model.Failure
		panics *parallel.PanicError
	)
	switch {
	case ctx.Err() != nil:
		return model.Failf(model.ReasonKilled, "attempt %s was cancelled: %w", attempt, err)
	case isFull(err) && isBelow(err, scratchDir):
		return model.Failf(model.ReasonDiskFull, "attempt %s: the disk of --temp-dir is full: %w", attempt, err).
			WithCode(model.CodeScratch)
	case isFull(err):
		return model.Failf(model.ReasonDiskFull, "attempt %s: the disk of --temp-dir or of the output is full: %w", attempt,
			err)
	case errors.As(err, &typed):
		return model.AsFailure(err, typed.Reason)
	case errors.As(err, &panics):
		return model.Failf(model.ReasonInternal, "attempt %s: internal error, please report it: %w", attempt, err)
	case errors.Is(err, block.ErrCorrupt), errors.Is(err, store.ErrCorrupt):
		return model.Failf(model.ReasonCorruption, "attempt %s: %w", attempt, err)
	}
	return model.Failf(model.ReasonIO, "attempt %s: %w", attempt, err)
}

func isFull(err error) bool { return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) }

// isBelow reports whether an error is about a file below a directory.
func isBelow(err error, dir string) bool {
	e, ok := errors.AsType[*fs.PathError](err)
	return ok && strings.HasPrefix(e.Path, filepath.Clean(dir)+"/")
}
