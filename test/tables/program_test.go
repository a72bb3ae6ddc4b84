package tables

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/ipc"
)

// program runs the binary in SLUICE_BIN.
type program struct {
	*testing.T
	path string
	home string
	// env has further variables, as NAME=value.
	env []string
}

func newProgram(t *testing.T) *program {
	return &program{T: t, path: sluicePath(t), home: t.TempDir()}
}

// sluicePath returns the path in SLUICE_BIN. Without the variable the test is skipped.
func sluicePath(t *testing.T) string {
	path := os.Getenv("SLUICE_BIN")
	if path == "" {
		t.Skip("needs the program in SLUICE_BIN")
	}
	return path
}

func (p *program) must(err error) {
	p.Helper()
	must(p.T, err)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("got %v, want no error", err)
	}
}

// try returns the output of a command. The error includes its messages.
func (p *program) try(args ...string) ([]byte, error) {
	cmd := exec.CommandContext(p.Context(), p.path, args...)
	cmd.Dir = p.home
	cmd.Env = append([]string{"HOME=" + p.home, "TMPDIR=" + p.home, "AWS_EC2_METADATA_DISABLED=true"}, p.env...)
	var messages bytes.Buffer
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		return out, fmt.Errorf("sluice %s: %w\n%s", strings.Join(args, " "), err, &messages)
	}
	return out, nil
}

// run returns the output of a command that must succeed.
func (p *program) run(args ...string) []byte {
	p.Helper()
	out, err := p.try(args...)
	p.must(err)
	return out
}

// read returns the rows that `sluice read` finds, as "name=value" for each column.
func (p *program) read(args ...string) (rows []string) {
	p.Helper()
	r, err := ipc.NewReader(bytes.NewReader(p.run(append([]string{"read"}, args...)...)))
	p.must(err)
	defer r.Release()
	for r.Next() {
		batch := r.RecordBatch()
		for i := range int(batch.NumRows()) {
			var cells []string
			for k, column := range batch.Columns() {
				cells = append(cells, cell(batch.ColumnName(k), column.GetOneForMarshal(i)))
			}
			rows = append(rows, strings.Join(cells, " "))
		}
	}
	p.must(r.Err())
	return rows
}

func cell(name string, value any) string {
	if value == nil {
		value = "null"
	}
	return fmt.Sprint(name, "=", value)
}

// sameRows requires that a reader has found some rows, in any order.
func (p *program) sameRows(reader string, got, want []string) {
	p.Helper()
	var extra []string
	missing := slices.Clone(want)
	for _, row := range got {
		if i := slices.Index(missing, row); i >= 0 {
			missing = slices.Delete(missing, i, i+1)
		} else {
			extra = append(extra, row)
		}
	}
	if len(extra)+len(missing) > 0 {
		p.Fatalf("%s finds %d rows, want %d\nmissing: %.200q\nunexpected: %.200q", reader, len(got), len(want), missing,
			extra)
	}
}
