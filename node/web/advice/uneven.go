package advice

import (
	"fmt"
	"math/bits"
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/shell"
	"github.com/sluice-engine/sluice/model/units"
)

// A task is large if it has unevenFrom times the data of the others, and slow if it needs so many times their time. For
// a large task slowIfLarge times is enough: its data is a second sign, and small tasks have fixed costs.
const (
	unevenFrom  = 2
	slowIfLarge = 1.5
)

// pieces is the number of tasks among which a remedy divides the work of the slowest one.
const pieces = 4

// leastSize is the smallest size that a remedy names. Smaller files cost more than they gain.
const leastSize = 1 << 20

// uneven finds a stage that waited for one of its tasks.
func (j job) uneven(s *model.StageStatus) Finding {
	i := slices.IndexFunc(j.Slowest, func(t model.TaskStatus) bool { return t.Stage == s.Stage })
	if i < 0 || s.TaskSeconds == nil {
		return Finding{}
	}
	slow := j.Slowest[i]
	if s.Tasks == 1 {
		return j.single(s, slow)
	}
	usual, name := s.TaskSeconds.Median, "the median task"
	if s.Tasks == 2 {
		usual, name = s.TaskSeconds.Min, "the other one"
	}
	others := int64(s.Tasks - 1)
	large := slow.Rows*others > unevenFrom*(s.Rows-slow.Rows) || slow.Bytes*others > unevenFrom*(s.Bytes-slow.Bytes)
	ordinary := !large && slow.Seconds < unevenFrom*usual
	if slow.Seconds < slowIfLarge*usual || ordinary {
		return Finding{}
	}
	var f Finding
	f.Gain, f.AtMost = gainOfEvenTasks(s, slow, usual, large)
	f.Evidence = text("The slowest task took %v, %v %v.", units.FloatSeconds(slow.Seconds), name,
		units.FloatSeconds(usual))
	share := text(" It had %v of the rows%v.", units.Percent(slow.Rows, s.Rows), j.ofPass(s))
	switch {
	case !large:
		f.Title = "One task was slow without having more data"
		f.Remedy = text("No option of the job changes that: check the CPUs, the disks and the network of %v.",
			literal(slow.Executor))
	case j.Rewrites(s):
		f.Title = "One task wrote much more than the others"
		f.Evidence = append(f.Evidence, share...)
		f.Remedy = text("A task writes whole stored files again: a dataset with a smaller %v has more even tasks.",
			literal("--target-file-size"))
	case j.readsFiles(s):
		f.Title = "One task read much more than the others"
		f.Evidence = append(f.Evidence, share...)
		f.Remedy, f.Better = j.smallerSplits(slow)
	default:
		f.Title = "One large partition made the job slow"
		hot, ok := j.largestIn(slow)
		if ok {
			f.Evidence = append(j.describe(hot), f.Evidence...)
		} else {
			f.Title = "One task had many more rows than the others"
			f.Evidence = append(f.Evidence, share...)
		}
		f.Remedy, f.Better = j.divide(hot, ok)
		f = j.withKey(f, s)
	}
	return f
}

// ofPass returns the words after "rows" for a stage that writes only those of its pass.
func (j job) ofPass(s *model.StageStatus) string {
	if j.InPass(s) && s.Kind == model.TaskReduce {
		return " of a pass"
	}
	return ""
}

// gainOfEvenTasks estimates the time that a stage would save if its slowest task were divided, or as fast as the
// others. The work of a large task remains, so the gain is only the time in which other threads were idle. If all tasks
// ran at once the number of threads is not known, and the result is an upper bound.
func gainOfEvenTasks(s *model.StageStatus, slow model.TaskStatus, usual float64, large bool) (float64, bool) {
	all, longest := slow.Seconds+usual*float64(s.Tasks-1), usual
	if s.WorkSeconds != nil {
		all = max(s.WorkSeconds.Total(), slow.Seconds)
	}
	if large {
		longest = max(usual, slow.Seconds/pieces)
	} else {
		all -= slow.Seconds - usual
	}
	gain := slow.Seconds - longest
	if s.MostRunning == 0 || s.MostRunning >= s.Tasks || elapsed(s) == 0 {
		return gain, true
	}
	return min(gain, elapsed(s)-all/float64(s.MostRunning)), false
}

// describe states the size of a partition.
func (j job) describe(p model.PartitionStatus) Text {
	if len(j.Spec.By) > 0 && len(j.Spec.PartitionBy) == 0 {
		return text("Partition %v of %v has %v of the rows. ", p.Value,
			literal(shell.Join("--by", shell.List(j.Spec.By))), units.Share(p.Share))
	}
	return text("Partition %v has %v of the rows. ", literal(p.Value), units.Share(p.Share))
}

// single finds a stage whose partitions were all merged into one task.
func (j job) single(s *model.StageStatus, slow model.TaskStatus) Finding {
	if s.Kind != model.TaskReduce || len(j.Spec.Stages) > 0 || j.Receipt.ShuffleBytes < 2*pieces*leastSize {
		return Finding{}
	}
	f := Finding{Title: "One task wrote all rows" + j.ofPass(s), Gain: slow.Seconds * (pieces - 1) / pieces, AtMost: true}
	f.Evidence = text("It took %v of the job's %v, and no other task could run meanwhile.",
		units.FloatSeconds(slow.Seconds), units.FloatSeconds(j.seconds))
	hot, one := j.largestIn(slow)
	f.Remedy, f.Better = j.divide(hot, one)
	if one {
		return j.withKey(f, s)
	}
	return f
}

// readsFiles reports whether the tasks of a stage read splits of the input, and not partitions.
func (j job) readsFiles(s *model.StageStatus) bool {
	isFirstMap := s.Kind == model.TaskMap && (len(j.Spec.Stages) == 0 || s.Stage == 0)
	return s.Kind == model.TaskDirect || isFirstMap
}

// largestIn returns the largest partition if it can be half of the rows of a task or more. Otherwise it returns the
// size of the task.
func (j job) largestIn(t model.TaskStatus) (p model.PartitionStatus, ok bool) {
	if len(j.Largest) > 0 && len(j.Spec.Stages) == 0 && 2*j.Largest[0].Rows >= t.Rows {
		return j.Largest[0], true
	}
	share := float64(t.Rows) / float64(max(j.Receipt.RowsOut, 1))
	return model.PartitionStatus{Rows: t.Rows, Bytes: int64(share * float64(j.Receipt.ShuffleBytes))}, false
}

// partOf returns a round size of at most the n-th part of bytes, and at least leastSize.
func partOf(bytes, n int64) model.Size { return 1 << (bits.Len64(uint64(max(bytes/n, leastSize))) - 1) }

func (j job) smallerSplits(slow model.TaskStatus) (Text, *model.JobSpec) {
	size := partOf(slow.Bytes, pieces)
	if j.Spec.Mode == model.ModeCompact {
		return j.divide(model.PartitionStatus{}, true)
	}
	if size >= j.Spec.SplitSize {
		return text("A task reads whole row groups and whole compressed text files: write the input in smaller ones."), nil
	}
	if j.Spec.NoShuffle && !j.Spec.FileName.IsNumbered() {
		return j.divide(model.PartitionStatus{}, true)
	}
	better := j.Spec
	better.SplitSize = size
	return text("%v divides the input among more tasks, unless it is one row group or one compressed text file.",
		literal("--split-size "+shell.Size(size))), &better
}

// divide returns the options with which several tasks write the rows of the slowest one. If one is set, these rows are
// mostly one partition. The rules follow from layout.Reduce.
func (j job) divide(p model.PartitionStatus, one bool) (Text, *model.JobSpec) {
	s := j.Spec
	switch layout := s.Partitioning(); {
	case len(s.Stages) > 0:
		return text("One task gets all rows of a key: filter out the most frequent key, such as null, or group by more " +
			"columns first."), nil
	case layout.InPlace():
		return text("A compaction has one task for a partition of up to eight target sizes: run it more often, so that " +
			"the partition has fewer new files."), nil
	case s.SingleFile:
		return text("One task writes a single file: several tasks can write a directory."), nil
	case !s.FileName.IsNumbered():
		return text("%v has no names for the files of further tasks: let it have %v and %v, and give a smaller %v.",
			literal("--file-name"), literal("{task}"), literal("{file}"), literal("--target-file-size")), nil
	case s.SparkTable != "":
		return text("A bucket of a Spark table cannot be divided: give %v columns with more different values.",
			literal("--by")), nil
	case layout.Kind == model.PartitionHash && len(s.PartitionBy) == 0:
		return rebalanced(s, p, one)
	case layout.Kind == model.PartitionValue && len(s.SortWithin) > 0:
		s.RangeBy, s.N = s.SortWithin, pieces
		return text("A sorted partition of up to eight target sizes has one task: %v divides each into %v ranges, which are sorted at the same time.",
			literal(shell.Join("--range-by", shell.List(s.RangeBy), "-n", fmt.Sprint(s.N))), pieces), &s
	case layout.Kind == model.PartitionValue:
		const filesOfTask = 3 // a task that writes a part of a partition has at least so many files
		size := partOf(p.Bytes, filesOfTask*pieces)
		if size < s.TargetFileSize && p.Bytes >= filesOfTask*pieces*leastSize {
			s.TargetFileSize = size
			return text("With %v several tasks write this partition at the same time, in more and smaller files.",
				literal("--target-file-size "+shell.Size(size))), &s
		}
	case layout.Kind == model.PartitionHash:
		return text("All rows with the same values go to one task: add a column with many values to %v.",
			literal("--by")), nil
	case layout.Kind == model.PartitionRange && len(s.RangeBy) > 0:
		return text("Equal values are in one range: add a column with many values to %v.", literal("--range-by")), nil
	case layout.Kind == model.PartitionRange:
		return text("Equal values are in one partition: add a column with many values to %v.", literal("--cluster-by")), nil
	case layout.Numbered():
		s.N = max(s.N, 1) * pieces
		return text("%v divides the rows among more tasks, and makes more files.", literal(fmt.Sprint("-n ", s.N))), &s
	}
	return text("No option of this job divides the partition further: a second column in %v would.",
		literal("--partition-by")), nil
}

// rebalanced returns the options that divide the rows of a task of --by.
func rebalanced(s model.JobSpec, p model.PartitionStatus, one bool) (Text, *model.JobSpec) {
	var words []string
	if !one && s.N > 0 {
		s.N *= pieces
		return text("%v divides the rows among more tasks, and makes more files.", literal(fmt.Sprint("-n ", s.N))), &s
	}
	if one && !s.Rebalance {
		s.Rebalance = true
		words = append(words, "--rebalance")
	}
	if size := partOf(p.Bytes, pieces); size < s.TargetFileSize {
		s.TargetFileSize = size
		s.MinPartitionSize = min(s.MinPartitionSize, size)
		words = append(words, "--target-file-size", shell.Size(size))
	}
	options := literal(shell.Join(words...))
	switch {
	case len(words) == 0:
		return text("No option of this job divides the partition further: a second column in %v would.",
			literal("--by")), nil
	case !one:
		return text("%v merges fewer partitions into one task, and makes more and smaller files.", options), &s
	case s.N > 0:
		n := literal(fmt.Sprint("-n ", s.N))
		s.N = 0
		return text("%v instead of %v divides large partitions among several tasks; the rows of a key are then in several "+
			"files.", options, n), &s
	}
	return text("%v divides large partitions among several tasks; the rows of a key are then in several files.",
		options), &s
}
