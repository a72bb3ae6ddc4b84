// Package model defines the types that all other packages share: ids, the specification of a job, its tasks, their
// results, and failures. Programs use these types through package client.
//
// It imports no other package of Sluice, does no I/O and starts no goroutine. Its values are plain data: they are
// copied between packages, and a package must not change a value after it has passed it on.
//
// The command, the journal and the messages between processes all use the same types, so a job means the same in each
// of them. Begin with JobSpec in job.go, which is what a user asks for. Then read task.go for what an executor gets,
// and receipt.go for what the user gets back.
package model
