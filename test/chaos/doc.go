// Package chaos injects faults into a cluster of real processes on loopback while a job runs, and checks that the job
// still ends as promised. test/FAULTS.md lists the promises.
//
// A scenario starts a cluster, submits the event job, waits until a moment that depends on the seed, injects its fault,
// and waits for the end of the job. It fails if the job ends in the wrong state, if DuckDB finds other rows in the
// output than in the input, if more work was repeated than necessary, or if the fault had no effect, because such a run
// tests nothing.
//
// The scenarios whose names begin with "hosts:" give every process a network namespace, and need root, iproute2 and
// util-linux; without the right to create namespaces they are skipped.
//
// The tests of --launch use the same hosts, with Slurm and sshd.
//
// The gate runs a few of them, the release check each one once, and `make chaos` each one many times.
package chaos
