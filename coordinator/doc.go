// Package coordinator runs the coordinator's core (package coordinator/core), which does no I/O but makes all
// decisions.
//
// A job has to survive the crash of any process at any moment, and tests with real processes meet only a few of these
// moments. So the core is a function from an event to a list of actions, and each decision is written to a journal
// before anything acts on it. A restarted coordinator replays the journal, and package sim runs the same core through
// thousands of simulated faults.
//
// One goroutine owns the core, passes events to it and carries out the actions that it returns. This package connects
// the core with the journal, the sessions of executors, the jobs API, and the goroutines that plan and publish jobs.
//
// Begin with core/contract.go for the events and actions of a job, and then read loop in coordinator.go.
package coordinator
