// Package delta reads and writes the log of a Delta table, as PROTOCOL.md of delta-io/delta specifies it.
//
// The state of a version is its newest complete checkpoint with the commits after it. The log is read twice: first for
// the description of the table and the last action of each file (state.go), then for the files, one at a time. So the
// statistics, which are most of a log, are never in memory together.
//
// A commit is a file that must not exist yet. A writer tries a version only after it has read all earlier ones, so at
// most one try of a change succeeds. The id of the change is in commitInfo.txnId (commit.go, resolve.go).
//
// The log is listed from its last checkpoint (listing.go). An expiry begins where the last one has ended
// (expirymark.go), and can then remove old commits (cleanlog.go).
//
// A timestamp in a partition value can lack its zone (zone.go). Its meaning then depends on the program that has
// written the file (writers.go), and a job must not change rows by a wrong guess (localtimes.go).
//
// Table features are a list of what is permitted (protocol.go).
package delta
