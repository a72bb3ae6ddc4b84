// Package node runs the processes of a cluster: coordinators, which find each other and replicate the journal, and
// executors.
//
// The same job has to run in one process and on many machines. So the packages coordinator and executor neither plan
// nor shuffle: they are given functions for that work, and this folder supplies them. Package work plans and publishes
// for a coordinator, and package process runs the attempts of an executor. This package adds the ports, gossip and
// Raft of a cluster, while package embedded joins the same two roles in one process.
//
// Begin with embedded/embedded.go, the smallest complete assembly. Then read RunCoordinator in coordinator.go and
// RunExecutor in executor.go.
//
// It is internal to Sluice. Programs use package client; Suspended remains for those that were written before it had
// this type.
package node
