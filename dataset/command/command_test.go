package command

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"golang.org/x/sys/unix"
)

// The commands write until their result is no longer read, so SIGPIPE ends them.
func TestTheCauseOfABrokenPipeIsReported(t *testing.T) {
	var stream bytes.Buffer
	schema := arrow.NewSchema([]arrow.Field{{Name: "id", Type: arrow.PrimitiveTypes.Int64}}, nil)
	if err := ipc.NewWriter(&stream, ipc.WithSchema(schema)).Close(); err != nil {
		t.Fatal(err)
	}
	c := Config{Dir: t.TempDir(), Command: "cat $HOME/rows /dev/zero", Create: func() (io.WriteCloser, error) {
		return nil, &fs.PathError{Op: "create", Path: "result", Err: unix.ENOSPC}
	}}
	if err := os.WriteFile(filepath.Join(c.Dir, "rows"), stream.Bytes(), 0o666); err != nil {
		t.Fatal(err)
	}
	if _, err := Run(t.Context(), c); !errors.Is(err, unix.ENOSPC) || errors.As(err, new(*Error)) {
		t.Errorf("with a full disk: got %v, want that error, and no failure of the command", err)
	}
	c.Command = "yes text"
	if _, err := Run(t.Context(), c); !errors.As(err, new(*Error)) || !strings.Contains(err.Error(), "Arrow") {
		t.Errorf("with text: got %v, want a failure that names the format", err)
	}
}
