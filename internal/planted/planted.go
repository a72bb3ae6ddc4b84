// Package planted defines bugs that can be built into the deciders, to test that the simulation finds them. Only builds
// with the tag plantedbugs have them. In other builds Is is always false, and the compiler removes the code.
package planted

// Bug identifies a bug.
type Bug string

// The bugs.
const (
	// DoubleCommit accepts every report of a finished attempt as the result of its task.
	DoubleCommit Bug = "double commit"
	// LostOutputIgnored does not repeat a map task whose output was lost with its executor.
	LostOutputIgnored Bug = "lost output ignored"
	// NeverNarrow lets a map task wait for all threads of a slot.
	NeverNarrow Bug = "never narrow"
	// DemandIgnored starts a map task with the free threads although their memory is too little for it.
	DemandIgnored Bug = "demand ignored"
	// NoClaims reserves an executor for a large task only for the rest of a round.
	NoClaims Bug = "no claims"
	// AlwaysPassed lets small tasks start on a reserved executor for ever.
	AlwaysPassed Bug = "always passed"
	// HeldBytesIgnored computes the wanted executors from the tasks alone.
	HeldBytesIgnored Bug = "held bytes ignored"
	// LimitsIgnored computes the wanted executors without the limits of jobs.
	LimitsIgnored Bug = "limits ignored"
	// ZombieAccepted accepts reports of lost incarnations.
	ZombieAccepted Bug = "zombie accepted"
	// LeaseNeverExpires never declares a silent executor lost.
	LeaseNeverExpires Bug = "lease never expires"
	// OldAttemptRead keeps what readers of a task with a program computed from an earlier attempt.
	OldAttemptRead Bug = "old attempt read"
)

// Bugs has all of them.
var Bugs = []Bug{DoubleCommit, LostOutputIgnored, ZombieAccepted, LeaseNeverExpires, OldAttemptRead,
	NeverNarrow, DemandIgnored, NoClaims, AlwaysPassed, HeldBytesIgnored, LimitsIgnored}
