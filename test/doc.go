// Package e2e runs the program as a user does, and checks its output with DuckDB.
//
// The tests run a binary that is built once per run (or the one in SLUICE_BIN), as one process or as a cluster of
// processes on loopback. A test that needs another program, such as Docker or Spark, is skipped without it. Each test
// names its part of the checks, which installs these programs (package parts).
//
// Begin with main_test.go, which builds the binary. FAULTS.md lists the faults that Sluice survives, and their tests.
package e2e
