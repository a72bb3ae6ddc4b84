//go:build portable || !linux

package duckdb

// Closed reports whether it is certain that no process has the file open for writing. Only Linux has a call for that,
// so callers wait for the end of DuckDB on other systems.
func Closed(string) bool { return false }
