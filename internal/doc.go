// Package internal collects the helpers that several folders share. This folder has no code itself.
//
// Imports only point down, so code that two distant folders need has to lie below both. One package of utilities would
// grow without a limit, and each change to it would recompile everything.
//
// So each helper is a small package with one subject, and imports nothing from the other folders. Some compute values
// (civil, decimal, timezone), some deal with the process and its machine (parallel, memory, child, duckdb), and some
// serve only tests (testpart, loopback, planted). docs/internals/packages.md lists them all.
//
// Begin with lint/layers_test.go, which enforces the order of the folders. The helpers that you will meet most often
// are lists and parallel.
package internal
