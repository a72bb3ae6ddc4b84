package runner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/sluice-engine/sluice/dataset/command"
	"github.com/sluice-engine/sluice/model"
)

// command runs the command of the program on the tables and returns its result: Arrow files in dir.
func (r *attempt) command(ctx context.Context, dir string, in *tableSet) ([]model.SplitChunk, error) {
	if !r.AllowExec {
		return nil, model.Failf(model.ReasonUser,
			"executor %s on host %s runs no commands: start executors with --allow-exec, or run the query without --coordinator",
			r.Executor, r.Host)
	}
	work := filepath.Join(dir, "work")
	if err := r.FS.MkdirAll(work); err != nil {
		return nil, err
	}
	c := command.Config{FS: r.FS, Command: r.Program.Command, Dir: work, Stage: r.Spec.Task.Stage,
		Partition: r.Spec.Task.Index, Confine: r.Confine}
	for _, t := range in.tables {
		c.Inputs = append(c.Inputs, command.Input{Name: t.name, Files: t.files})
	}
	var paths []string
	c.Create = func() (io.WriteCloser, error) {
		paths = append(paths, filepath.Join(dir, fmt.Sprintf("result-%d.arrow", len(paths))))
		return r.FS.CreateNew(paths[len(paths)-1])
	}
	rows, err := command.Run(ctx, c)
	var failed *command.Error
	switch {
	case killed(err):
		return nil, model.Failf(model.ReasonOutOfMemory,
			"%s: the system has ended the command, probably because the machine has no free memory: %w", r.label(), err)
	case errors.As(err, &failed):
		return nil, r.failed("the command failed: %w", err)
	case err != nil:
		return nil, err
	}
	chunks := make([]model.SplitChunk, len(paths))
	for i, path := range paths {
		info, err := r.FS.Stat(path)
		if err != nil {
			return nil, err
		}
		chunks[i] = model.SplitChunk{
			Path: path, RelPath: r.resultName(i), FileSize: info.Size(), ModTime: info.ModTime().UnixNano(), Bytes: info.Size(),
			Rows: max(rows/int64(len(paths)), 1), Ranges: []model.ByteRange{{Length: info.Size()}},
		}
	}
	return chunks, nil
}
