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
	// AllAdmitted lets all jobs write to scratch at once.
	AllAdmitted Bug = "all admitted"
	// NobodyGivesWay keeps the map outputs of all jobs while the oldest one finds no scratch space.
	NobodyGivesWay Bug = "nobody gives way"
	// ReducersUnlimited starts reduce tasks without regard to their scratch space.
	ReducersUnlimited Bug = "reducers unlimited"
	// ZombieAccepted accepts reports of lost incarnations.
	ZombieAccepted Bug = "zombie accepted"
	// LeaseNeverExpires never declares a silent executor lost.
	LeaseNeverExpires Bug = "lease never expires"
	// OldAttemptRead keeps what readers of a task with a program computed from an earlier attempt.
	OldAttemptRead Bug = "old attempt read"
	// FirstAnswerDecides fails a job when one executor does not reach an input or the output.
	FirstAnswerDecides Bug = "first answer decides"
	// SkippedUnconfirmed accepts a result without the files that only its executor has not reached.
	SkippedUnconfirmed Bug = "skipped unconfirmed"
	// OutageBlamed attributes the failures during an outage of the store to the executors.
	OutageBlamed Bug = "outage blamed"
	// PlanEndsAtOutage fails a job whose plan gets no answer from the store.
	PlanEndsAtOutage Bug = "plan ends at outage"
	// PublishEndsAtOutage gives a publish step only its usual tries during an outage.
	PublishEndsAtOutage Bug = "publish ends at outage"
	// NeverSettled leaves the output as it is when an outage has ended its job.
	NeverSettled Bug = "never settled"
	// BothEndsSetAside treats the two directions of a broken link as two faults.
	BothEndsSetAside Bug = "both ends set aside"
	// DeathsNeverFail repeats a task that kills its executors for ever.
	DeathsNeverFail Bug = "deaths never fail"
	// NeighbourBlamed runs other tasks next to a task that kills executors, and blames them too.
	NeighbourBlamed Bug = "neighbour blamed"
	// WaveFailsJobs counts the death of most executors towards the failure of the jobs that ran there.
	WaveFailsJobs Bug = "wave fails jobs"
	// DepartureCounts counts an announced departure as a death.
	DepartureCounts Bug = "departure counts"
	// HangIgnored starts no second attempt for an attempt that hangs.
	HangIgnored Bug = "hang ignored"
	// PlansUnlimited begins all plans at once.
	PlansUnlimited Bug = "plans unlimited"
	// WaitingPlanHoldsUp lets a plan that waits keep its turn.
	WaitingPlanHoldsUp Bug = "waiting plan holds up"
	// PlanDeathsIgnored does not count the deaths of coordinators for their plans.
	PlanDeathsIgnored Bug = "plan deaths ignored"
	// PlanNotAlone lets other plans run next to one that was running at two deaths.
	PlanNotAlone Bug = "plan not alone"
	// HandoverCounts counts an orderly stop of the coordinator as a death.
	HandoverCounts Bug = "handover counts"
	// TimeoutFromPlan counts the timeout of a job from the end of its plan.
	TimeoutFromPlan Bug = "timeout from plan"
	// PassLost leaves out the rows of the third pass of a job.
	PassLost Bug = "pass lost"
	// PassKeepsItsPlace admits all passes of a job before the jobs that have started after its first one.
	PassKeepsItsPlace Bug = "pass keeps its place"
	// LargeJobsPass admits every job that fits, also if it keeps an older one waiting.
	LargeJobsPass Bug = "large jobs pass"
	// OutgrownJobsPass admits every job whose estimate is small, also if such jobs keep an older one waiting.
	OutgrownJobsPass Bug = "outgrown jobs pass"
	// FixedPatience lets a job wait no longer for a store than it would have at its start.
	FixedPatience Bug = "fixed patience"
)

// Bugs has all of them.
var Bugs = []Bug{DoubleCommit, LostOutputIgnored, ZombieAccepted, LeaseNeverExpires, OldAttemptRead,
	NeverNarrow, DemandIgnored, NoClaims, AlwaysPassed, HeldBytesIgnored, LimitsIgnored,
	AllAdmitted, NobodyGivesWay, ReducersUnlimited,
	FirstAnswerDecides, SkippedUnconfirmed, OutageBlamed, BothEndsSetAside,
	PlanEndsAtOutage, PublishEndsAtOutage, NeverSettled,
	DeathsNeverFail, NeighbourBlamed, WaveFailsJobs, DepartureCounts, HangIgnored,
	PlansUnlimited, WaitingPlanHoldsUp, PlanDeathsIgnored, PlanNotAlone, HandoverCounts, TimeoutFromPlan,
	PassLost, PassKeepsItsPlace, LargeJobsPass, OutgrownJobsPass, FixedPatience,
}
