// Package duckdbtest finds DuckDB for tests.
package duckdbtest

import (
	"cmp"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb"
)

// start is the directory of the package under test. Tests may change the working directory later.
var start, _ = os.Getwd()

// installed returns the nearest bin/duckdb above the package, or "". The path of this file does not help, because
// -trimpath removes it.
func installed() string {
	for dir := start; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		path := filepath.Join(dir, "bin", "duckdb")
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return ""
}

// Program returns the DuckDB of the variable SLUICE_DUCKDB, or that in the module's bin/, which `make tool-duckdb`
// installs, or that in PATH. If there is none, the test is skipped.
func Program(tb testing.TB) *duckdb.Program {
	tb.Helper()
	p, err := duckdb.Find(cmp.Or(os.Getenv("SLUICE_DUCKDB"), installed()))
	if err == nil {
		_, err = p.Version(tb.Context())
	}
	if err != nil {
		tb.Skipf("needs DuckDB, which `make tool-duckdb` installs: %v", err)
	}
	return p
}
