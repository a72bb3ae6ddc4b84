package executor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strconv"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

// copyOutput copies a map output from another executor, in a new goroutine, and sends the result to the coordinator.
// It does nothing if the same output is being copied already.
func (e *Executor) copyOutput(src model.MapSource) {
	ctx, cancel := context.WithCancel(context.Background())
	e.mu.Lock()
	busy := e.copies[src.Attempt] != nil || e.forgotten[src.Attempt.Task.Job]
	leaving := e.leave != nil
	if !busy {
		e.copies[src.Attempt] = cancel
	}
	e.mu.Unlock()
	if busy {
		cancel()
		return
	}
	e.attempts.Go(func() {
		defer cancel()
		var err error
		switch {
		case leaving:
			err = errLeaving
		case e.c.Copy == nil:
			err = fmt.Errorf("executor %s cannot copy map outputs", e.c.ID)
		default:
			err = e.copy(ctx, src)
		}
		e.mu.Lock()
		delete(e.copies, src.Attempt)
		out, holds := e.outputs[src.Attempt]
		e.mu.Unlock()
		if err == nil && holds {
			e.enqueue(message.OutputCopied{Output: message.HeldOutput{Attempt: src.Attempt, Segments: out.segments}})
			return
		}
		if err == nil {
			err = errors.New("the job has ended")
		}
		e.c.Log.Info("cannot copy a map output", "attempt", src.Attempt.String(), "from", src.Holder.String(), "error", err)
		e.enqueue(message.CopyFailed{Attempt: src.Attempt, Failure: *model.AsFailure(err, model.ReasonIO)})
	})
}

// copy fetches all files of a map output, verifies them, and adds the output to those that this executor serves.
func (e *Executor) copy(ctx context.Context, src model.MapSource) (err error) {
	select {
	case e.copying <- struct{}{}:
		defer func() { <-e.copying }()
	case <-ctx.Done():
		return ctx.Err()
	}
	bytes := lists.Sum(src.Segments, func(s model.Segment) int64 { return s.DataBytes + s.IndexBytes })
	dir, release, err := e.copyDir(src.Attempt, bytes)
	if err != nil {
		return err
	}
	defer release()
	defer func() {
		if err != nil {
			e.removeFiles(dir)
		}
	}()
	segments := segmentsIn(dir, src.Attempt, src.Segments)
	if err := e.c.Copy(ctx, src, func(n int, index bool) (io.WriteCloser, error) {
		if index {
			return e.fs.CreateNew(segments[n].IndexPath)
		}
		return e.fs.CreateNew(segments[n].DataPath)
	}); err != nil {
		return err
	}
	if err := verifyOutput(e.fs, segments); err != nil {
		return model.Failf(model.ReasonCorruption, "verifying a copy of the map output of attempt %s from %s: %w",
			src.Attempt, src.Holder, err)
	}
	return e.hold(src.Attempt, held{segments: segments, dir: dir})
}

// hold adds a map output. It replaces an older copy of the same output, whose files are removed.
func (e *Executor) hold(id model.AttemptID, out held) error {
	e.mu.Lock()
	if e.forgotten[id.Task.Job] {
		e.mu.Unlock()
		return errors.New("the job has ended")
	}
	old, had := e.outputs[id]
	e.outputs[id] = out
	e.mu.Unlock()
	if had {
		e.removeFiles(old.dir)
		e.dropAdopted()
	}
	return nil
}

// copyDir reserves bytes of scratch space and creates a directory for a copy. Every copy gets a new directory, because
// readers may still use the files of an older one.
func (e *Executor) copyDir(id model.AttemptID, bytes int64) (dir string, release func(), err error) {
	for n := 1; ; n++ {
		name := id.String() + copySeparator + strconv.Itoa(n)
		space, err := e.c.Scratch.Reserve(filepath.Join(string(id.Task.Job), name), bytes)
		if err != nil {
			return "", nil, model.Failf(model.ReasonDiskFull, "copying the map output of attempt %s to executor %s: %w", id,
				e.c.ID, err)
		}
		dir := filepath.Join(jobDir(space.Dir(), id.Task.Job), name)
		if err := e.fs.MkdirAll(filepath.Dir(dir)); err != nil {
			space.Release()
			return "", nil, err
		}
		err = e.fs.Mkdir(dir)
		if err == nil {
			return dir, space.Release, nil
		}
		space.Release()
		if !errors.Is(err, fs.ErrExist) || n == maxCopies {
			return "", nil, fmt.Errorf("creating a directory for a copy of a map output: %w", err)
		}
	}
}
