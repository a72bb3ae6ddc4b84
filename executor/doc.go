// Package executor implements an executor: the process that runs attempts. It keeps one session with the
// coordinator, runs the attempts that the coordinator assigns, and holds the map outputs that other executors read.
//
// The session can break at any time, and the coordinator can restart, but finished work should survive both. So an
// executor decides nothing about a job. It reports what it sees, and whenever it registers, it lists the attempts that
// it runs and the outputs that it holds. The coordinator compares that list with its journal.
//
// This package contains the goroutines, lifecycles and retries. Package executor/runner contains the work of an
// attempt. Begin with Run in executor.go, and then read session.go and runner/runner.go.
package executor
