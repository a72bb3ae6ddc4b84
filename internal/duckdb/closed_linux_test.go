//go:build !portable

package duckdb_test

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/internal/duckdb"
)

// The test is not parallel: a process that another test starts would have the file open for a moment.
func TestClosed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "data_0.parquet")
	if duckdb.Closed(path) {
		t.Error("a file that does not exist is closed")
	}
	writer, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	if duckdb.Closed(path) {
		t.Error("a file with a writer is closed")
	}
	if err := writer.Close(); err != nil {
		t.Fatal(err)
	}
	reader, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	closed := duckdb.Closed(path)
	if _, err := unix.FcntlInt(reader.Fd(), unix.F_SETLEASE, unix.F_RDLCK); err != nil {
		t.Skipf("the file system has no leases: %v", err)
	}
	if !closed {
		t.Error("a file that has only a reader is not closed, so results are not read while their query runs")
	}
}
