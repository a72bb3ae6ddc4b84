package sim

import (
	"time"

	"github.com/sluice-engine/sluice/model"
)

// Fault is a kind of fault.
type Fault int

// The kinds of faults.
const (
	SlowNetwork      Fault = iota // a message takes up to two seconds
	LostMessage                   // a message is lost, and its stream breaks
	BrokenStream                  // a stream breaks
	HalfOpenStream                // one end does not notice that a stream broke
	RepeatedReport                // an executor sends a report twice
	Partition                     // two groups of processes cannot reach each other
	OneWayPartition               // messages in one direction are not delivered for some time
	ExecutorCrash                 // a process crashes, its disk is lost, and a new process starts
	MachineGone                   // a machine fails without closing its streams, and does not start again
	ExecutorPaused                // a process stops for some time, then continues
	ExecutorLeaves                // an executor shuts down, as after SIGTERM
	Crowded                       // long, large and small jobs share few executors; see capacity.go
	Autoscaler                    // executors start and leave as the wanted number changes; see autoscaler.go
	TightScratch                  // the disks hold each job, but not all at once; see scratch.go
	SpotMachines                  // an executor is replaced every few seconds; see scratch.go
	ExecutorJoins                 // another executor joins
	SlowDisk                      // attempts take ten times as long
	DiskFull                      // a scratch disk is full
	BadBlock                      // a block on disk is damaged
	FlippedBit                    // a block is damaged during one transfer
	AttemptIO                     // an attempt fails with an error that counts toward the limit
	OutOfMemory                   // an attempt needs more memory than it may use
	BadInput                      // an input file cannot be read
	KillerTask                    // a task needs more memory than the container of any executor has
	SpotWave                      // more than half of the executors die within seconds
	MountHangs                    // from now on, reads and writes of one executor do not return
	FileHangs                     // reads of one file return on no executor
	FalseSuspicion                // gossip reports a working executor as failed
	CoordinatorCrash              // the coordinator is killed and restarted
	LeaderChange                  // another coordinator leads, and the old leader has not noticed it
	LogSnapshot                   // the log is replaced by a snapshot
	ClockJump                     // a coordinator's clock jumps forward
	PublishError                  // a publish step fails, or its answer is lost
	ExpiredFile                   // a staged file was removed before it gets its final name
	PlanError                     // planning fails
	Cancelled                     // a user cancels a job
	RepeatedSubmit                // a client repeats a submission
	AllGone                       // all executors fail and do not start again
	NoDuckDB                      // an executor runs no queries
	DiskHangs                     // from now on, the map outputs of an executor cannot be read, and it seems alive
	SlowHolder                    // from now on, an executor sends its map outputs very slowly
	WrongAddress                  // from now on, no executor reaches the block server of one executor
	CutOffReader                  // from now on, an executor reaches no block server of another one
	Firewall                      // from now on, no executor reaches another one
	ConnectionsReset              // all connections between executors are reset for some seconds
	BusyHolder                    // an executor has too many streams or open files for some time
	SlowCluster                   // all executors send very slowly for some time
	BrokenLink                    // from now on, two executors do not reach each other
	NoAccess                      // from now on, an executor lacks the mount or the credentials of inputs or outputs
	NoRoute                       // from now on, an executor gets no answer from the store
	FileDenied                    // from now on, an executor is refused the bytes of some input files
	FileGone                      // all executors are refused the bytes of one input file
	StoreAway                     // the store does not answer for some seconds
	LongOutage                    // the store does not answer for longer than jobs wait
	StoreGone                     // from now on, the store does not answer
	ForeignNotFound               // a proxy answers 404 in place of the store; see proxy.go
	Backfill                      // many jobs are submitted at once, whose plans do not fit into the coordinator together
	KillerPlan                    // a plan needs more memory than a coordinator has
	PlanWaits                     // a plan waits for a slow store, a store that does not answer, or its output
	HandOver                      // the leader stops in order, and another one leads
	JobTimeout                    // a job has a timeout that may be too short
	SmallScratch                  // no job fits into the disks; see passes.go
	CompetingPasses               // jobs in passes share the disks with a stream of other jobs; see turns.go
	numFaults
)

var faultNames = [numFaults]string{
	"slow network", "lost message", "broken stream", "half-open stream", "repeated report", "partition",
	"one-way partition",
	"executor crash", "machine gone", "executor paused", "executor leaves", "crowded", "autoscaler",
	"tight scratch", "spot machines", "executor joins", "slow disk", "disk full",
	"bad block", "flipped bit", "attempt i/o error", "out of memory", "bad input",
	"killer task", "spot wave", "mount hangs", "file hangs",
	"false suspicion", "coordinator crash",
	"leader change", "snapshot", "clock jump", "publish error", "expired file", "plan error", "cancelled",
	"repeated submit", "all executors gone",
	"no duckdb", "disk hangs", "slow holder", "wrong address", "cut-off reader", "firewall",
	"connections reset", "busy holder", "slow cluster",
	"broken link", "no access", "no route", "file denied", "file gone", "store away", "long outage", "store gone",
	"foreign 404",
	"backfill", "killer plan", "plan waits", "handover", "job timeout",
	"small scratch", "competing passes",
}

func (f Fault) String() string { return faultNames[f] }

// Faults returns all kinds of faults, in the order of their constants.
func Faults() []Fault {
	all := make([]Fault, numFaults)
	for i := range all {
		all[i] = Fault(i)
	}
	return all
}

// profile determines which kinds of faults happen in a run, and how often. Runs differ in this, because a few kinds
// that happen often find other bugs than all kinds that happen seldom.
type profile struct {
	enabled    [numFaults]bool
	every      time.Duration // mean time between the faults of scheduleFaults
	publish    int           // probability that a publish step fails, in permille
	until      time.Duration // when faults stop
	maxLasting int           // number of faults that do not stop
	isolated   bool          // see isolation.go
}

func (w *World) drawProfile() profile {
	p := profile{
		every:   w.rng.span(500*time.Millisecond, 15*time.Second),
		until:   w.rng.span(20*time.Second, 150*time.Second),
		publish: []int{20, 60, 500}[w.rng.intn(3)],
	}
	share := w.rng.between(50, 900)
	for f := range p.enabled {
		p.enabled[f] = w.rng.chance(share)
	}
	// These faults are seldom, because they end jobs early, and other faults then have no effect.
	for _, f := range []Fault{BadInput, PlanError, Cancelled, AllGone} {
		p.enabled[f] = w.rng.chance(80)
	}
	for _, f := range []Fault{DiskHangs, SlowHolder, WrongAddress, CutOffReader, Firewall, SlowCluster} {
		p.enabled[f] = w.rng.chance(120)
	}
	for _, f := range []Fault{BrokenLink, NoAccess, NoRoute, FileDenied, FileGone, LongOutage} {
		p.enabled[f] = w.rng.chance(120)
	}
	p.enabled[StoreGone] = w.rng.chance(40)
	for _, f := range []Fault{KillerTask, SpotWave, MountHangs, FileHangs} {
		p.enabled[f] = w.rng.chance(80)
	}
	for _, f := range []Fault{Backfill, KillerPlan, PlanWaits, JobTimeout} {
		p.enabled[f] = w.rng.chance(80)
	}
	p.maxLasting = w.rng.between(1, 3)
	p.enabled[AttemptIO] = w.rng.chance(250)
	if w.opt.Only != nil {
		p.enabled = [numFaults]bool{}
		p.maxLasting = 1
		for _, f := range w.opt.Only {
			p.enabled[f] = true
		}
	}
	w.isolate(&p)
	w.drawCapacity(&p)
	return p
}

// hit reports whether a fault happens now, with a probability of permille/1000, and counts it.
func (w *World) hit(f Fault, permille int) bool {
	if w.calm || !w.profile.enabled[f] || !w.rng.chance(permille) {
		return false
	}
	w.count(f)
	return true
}

func (w *World) count(f Fault) {
	w.result.Faults[f]++
	w.tracef("fault: %s", f)
}

// scheduleFaults makes faults happen at random times until stopFaults.
func (w *World) scheduleFaults() {
	delay := w.rng.span(w.profile.every/4, 2*w.profile.every)
	w.after(delay, func() {
		if w.calm {
			return
		}
		w.oneFault()
		w.scheduleFaults()
	})
}

// oneFault makes one of the enabled faults happen.
func (w *World) oneFault() {
	kinds := []struct {
		f  Fault
		do func() bool // returns false if the fault is not possible now
	}{
		{BrokenStream, w.breakStream}, {Partition, w.partition}, {OneWayPartition, w.oneWayPartition},
		{ExecutorCrash, w.atRandom((*executor).crash)}, {MachineGone, w.atRandom((*executor).vanish)},
		{ExecutorPaused, w.atRandom((*executor).pause)}, {ExecutorLeaves, w.atRandom((*executor).shutDown)},
		{ExecutorJoins, w.joinExecutor}, {SlowDisk, w.atRandom((*executor).slow)}, {BadBlock, w.damageBlock},
		{FalseSuspicion, w.suspectFalsely}, {CoordinatorCrash, w.crashCoordinator}, {LeaderChange, w.changeLeader},
		{LogSnapshot, w.takeSnapshot}, {ClockJump, w.jumpClock}, {Cancelled, w.cancelJob}, {RepeatedSubmit, w.submitAgain},
		{SpotWave, w.spotWave}, {MountHangs, w.hangMount},
		{DiskHangs, w.lasting(func(x *executor) { x.diskHangs = true })},
		{SlowHolder, w.lasting(func(x *executor) { x.sendsSlowly = true })},
		{WrongAddress, w.lasting(func(x *executor) { x.wrongAddress = true })},
		{CutOffReader, w.lasting(func(x *executor) { x.cutOff = true })},
		{Firewall, w.lasting(func(*executor) { w.firewall = true })},
		{ConnectionsReset, w.resetConnections}, {BusyHolder, w.atRandom((*executor).refuseStreams)},
		{HandOver, w.handOver},
		{SlowCluster, w.slowCluster},
		{BrokenLink, w.breakLink}, {StoreAway, w.storeAway}, {LongOutage, w.longOutage}, {StoreGone, w.storeGone},
		{NoAccess, w.loseAccess(w.drawAccess(model.UnreachedRefused))},
		{NoRoute, w.loseAccess(w.drawAccess(model.UnreachedOutage))},
		{FileDenied, w.loseAccess(func() access { return access{files: true} })},
	}
	for range 12 {
		k := kinds[w.rng.intn(len(kinds))]
		if w.profile.enabled[k.f] && k.do() {
			w.count(k.f)
			return
		}
	}
}
