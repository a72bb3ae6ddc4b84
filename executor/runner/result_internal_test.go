package runner

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// numbers returns the bytes and the schema of a file that DuckDB has written. It is not compressed, so no reader
// notices zeros in its page.
func numbers(t *testing.T) (content, columns []byte) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "numbers.parquet")
	_, err := duckdbtest.Program(t).Run(t.Context(), duckdb.Limits{Allowed: []string{path}}, nil,
		"COPY (FROM range(10000)) TO "+duckdb.Literal(path)+" (FORMAT parquet, COMPRESSION uncompressed)")
	if err != nil {
		t.Fatal(err)
	}
	f, err := pq.Open(vfs.OS, path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if columns, err = pq.EncodeSchema(f.Schema(), nil); err != nil {
		t.Fatal(err)
	}
	if content, err = os.ReadFile(path); err != nil {
		t.Fatal(err)
	}
	return content, columns
}

// The test takes the place of DuckDB, and writes the footer of a file before a part of its page.
func TestResultIsNotReadBeforeItsLastWrite(t *testing.T) {
	content, columns := numbers(t)
	const from, to = 10_000, 50_000 // the bytes that are written last
	for name, late := range map[string][]byte{"hole": nil, "allocated": make([]byte, to-from)} {
		t.Run(name, func(t *testing.T) {
			s := &result{attempt: new(attempt), dir: t.TempDir(), ended: make(chan struct{})}
			s.FS = vfs.OS
			s.Program = &model.Program{Result: columns}
			path := s.file(0, false)
			w, err := os.Create(path)
			if err != nil {
				t.Fatal(err)
			}
			defer w.Close()
			write := func(b []byte, at int64) {
				if _, err := w.WriteAt(b, at); err != nil {
					t.Fatal(err)
				}
			}
			write(content[:from], 0)
			write(late, from)
			write(content[to:], to)
			if err := s.look(); err != nil || s.next != nil {
				t.Fatalf("a file whose page is incomplete is read: %+v, error %v", s.next, err)
			}

			write(content[from:to], from)
			if err := w.Close(); err != nil {
				t.Fatal(err)
			}
			if duckdb.Closed(path) {
				if err := s.look(); err != nil || s.next == nil {
					t.Fatalf("a closed file is not read while the query runs: error %v", err)
				}
			}

			s.written = map[string]int64{path: int64(len(content))}
			close(s.ended)
			if err := s.wait(t.Context()); err != nil || s.next.Rows != 10000 {
				t.Fatalf("the complete file: %+v, error %v", s.next, err)
			}
			if err := s.look(); !errors.Is(err, io.EOF) {
				t.Errorf("after the last file: error %v, want EOF", err)
			}
		})
	}
}
