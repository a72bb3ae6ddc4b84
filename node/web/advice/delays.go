package advice

import (
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
)

// manyFiles is the number of files from which their number, and not their size, determines a time. smallFile is the
// size below which a file costs more to open than to read.
const (
	manyFiles = 500
	smallFile = 4 << 20
)

// planning finds the time before the first stage.
func (j job) planning() Finding {
	if j.Planned().IsZero() {
		return Finding{}
	}
	c := j.Receipt
	f := Finding{Title: "The job began late", AtMost: true,
		Gain: j.Planned().Sub(j.Submitted).Seconds() - j.earlierTries()}
	f.Evidence = text("%v of %v passed before the first task could begin. In that time the job planned %v.",
		units.FloatSeconds(f.Gain), units.FloatSeconds(j.seconds), units.Counted(c.FilesIn, "input file"))
	switch _, waits := j.Spec.Waits(); {
	case c.FilesIn >= manyFiles && c.BytesIn/c.FilesIn < smallFile && !j.inPlace():
		f.Title = "Many small input files delayed the start"
		f.Remedy = text("%v on the input merges its files, so that later jobs open fewer.", literal("sluice compact"))
	case j.Spec.ChangesRows():
		f.Title = "The search for the rows to change took long"
		f.Remedy = text("The plan reads the columns of the key or condition in all files that partitions and bounds do " +
			"not rule out: a partition column among them, or files that are sorted by them, shorten the search.")
	case waits:
		f.Remedy = text("With %v a job begins after other jobs that write to its output: start it when they have ended.",
			literal("--wait"))
	default:
		f.Remedy = text("%v with the same options shows how long the plan takes alone; inputs that name fewer files "+
			"make it shorter.", literal("sluice plan"))
	}
	return f
}

// throttled finds a store that has refused many requests. The pauses after them can be part of every other delay, so
// they have no gain of their own.
func (j job) throttled() []Finding {
	use := j.Receipt.Store
	if use.Throttling() == "" {
		return nil
	}
	return []Finding{{
		Title: "The store throttled the job",
		Evidence: text("%v answered %v of %v with 503 or 429, and the job paused before it repeated them.",
			literal(use.ThrottledBy), units.Count(use.Throttled), units.Counted(use.Requests(), "request")),
		Remedy: text("Run fewer jobs on this store at a time, or have its request limit raised: more threads or " +
			"executors do not help."),
	}}
}

// queued finds the time in which tasks could begin and had no executor.
func (j job) queued() Finding {
	if len(j.Stages) == 0 || j.Stages[0].Started.IsZero() || j.Started.IsZero() || j.local() {
		return Finding{}
	}
	lost := j.Started.Sub(j.Stages[0].Started).Seconds()
	return Finding{
		Title: "The job waited for an executor", Gain: lost, AtMost: true,
		Evidence: text("Its first task waited %v for a free thread; the job took %v.", units.FloatSeconds(lost),
			units.FloatSeconds(j.seconds)),
		Remedy: text("Start executors earlier or, if other jobs kept them busy, give this job a share of its own with %v.",
			literal("--pool NAME")),
	}
}

// repeated finds work that was done more than once.
func (j job) repeated() Finding {
	var f Finding
	failed, lost := 0, 0
	for _, s := range j.Stages {
		failed += s.Failed
		lost += s.Lost
		if s.Tasks > 0 && !s.Finished.IsZero() {
			again := float64(s.Failed + s.Lost)
			f.Gain += s.Finished.Sub(s.Started).Seconds() * again / (again + float64(s.Tasks))
		}
	}
	f.Title = "Tasks had to run again"
	f.Evidence = text("The job had %v and %v.", units.Counted(failed, "failed attempt"),
		units.Counted(lost, "lost map output"))
	if lost > 0 && j.Spec.Replicas < 2 && !j.local() {
		f.Remedy = text("%v stores each map output on two executors, so that the loss of one repeats no finished task.",
			literal("--replicas 2"))
		if !j.inPlace() { // which has the option only in a job file
			better := j.Spec
			better.Replicas = 2
			f.Better = &better
		}
		return f
	}
	if j.local() {
		f.Remedy = text("With %v the command logs why each attempt failed.", literal("--log-level info"))
	} else {
		f.Remedy = text("%v shows why each attempt failed, as long as the cluster has the job.",
			literal("sluice logs "+string(j.Job)))
	}
	return f
}

// spilled finds rows that went to scratch because memory was used up.
func (j job) spilled() Finding {
	// spillCost is the part of a stage's time that it loses if it spills all of its rows: they are written and read once
	// more, and not decoded again.
	const spillCost = 0.25
	f := Finding{Title: "The rows did not fit into memory"}
	var spills int
	var bytes int64
	for _, s := range j.Stages {
		spills += s.Spills
		bytes += s.SpilledBytes
		if !s.Finished.IsZero() {
			f.Gain += spillCost * s.Finished.Sub(s.Started).Seconds() * min(float64(s.SpilledBytes)/float64(max(s.Bytes, 1)), 1)
		}
	}
	f.Evidence = text("Tasks wrote %v to temporary files in %v.", units.Size(bytes), units.Counted(spills, "spill"))
	if j.local() {
		f.Remedy = text("A larger %v keeps them in memory.", literal("--memory-limit"))
	} else {
		f.Remedy = text("Give the executors a larger %v, or the job a smaller %v, so that a task has fewer rows.",
			literal("--memory-limit"), literal("--split-size"))
	}
	return f
}

// publishing finds the time after the last task.
func (j job) publishing() Finding {
	c := j.Receipt
	if len(j.Stages) == 0 || j.Stages[len(j.Stages)-1].Finished.IsZero() {
		return Finding{}
	}
	f := Finding{Title: "Publishing took long", AtMost: true,
		Gain: j.Ended.Sub(j.Stages[len(j.Stages)-1].Finished).Seconds()}
	f.Evidence = text("After its last task the job needed %v of %v to publish %v of %v on average.",
		units.FloatSeconds(f.Gain), units.FloatSeconds(j.seconds), units.Counted(c.FilesOut, "file"),
		units.Size(c.BytesOut/max(c.FilesOut, 1)))
	switch {
	case j.Spec.Verify == model.VerifyContent:
		f.Remedy = text("%v reads all files back; %v compares only their row counts.", literal("--verify content"),
			literal("--verify rows"))
		better := j.Spec
		better.Verify = model.VerifyRows
		f.Better = &better
	case j.Spec.Deletes():
		f.Remedy = text("A delete reads its new files back before the commit, as evidence: no option changes that.")
	case c.FilesOut >= manyFiles && !j.rewroteMost() && c.BytesOut/c.FilesOut < smallFile:
		f.Title = "Many small output files delayed the end"
		f.Remedy = j.fewerFiles()
	case j.Spec.Format != model.FormatParquet:
		f.Remedy = text("The job reads %v files back to count their rows; with %v it reads only their footers.",
			j.Spec.Format, literal("--format parquet"))
	default:
		f.Remedy = text("No option of the job changes that: check the disk or the store of the output.")
	}
	return f
}

// fewerFiles names the option that makes the most files.
func (j job) fewerFiles() Text {
	s, c := &j.Spec, j.Receipt
	switch {
	case s.NoShuffle:
		return text("Without %v the rows of a partition come together in one file.", literal("--no-shuffle"))
	case c.FilesOut > 2*c.Partitions && s.MaxRowsPerFile > 0:
		return text("A larger %v makes fewer files.", literal("--max-rows-per-file"))
	case c.FilesOut > 2*c.Partitions && s.TargetFileSize < 2*smallFile:
		return text("A larger %v makes fewer files.", literal("--target-file-size"))
	case s.N > 1:
		return text("A smaller %v makes fewer files.", literal("-n"))
	}
	return text("Each partition needs a file: give %v columns with fewer values, such as month(ts) instead of day(ts).",
		literal("--partition-by"))
}
