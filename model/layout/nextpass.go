package layout

import (
	"cmp"
	"math"
	"sort"

	"github.com/sluice-engine/sluice/model"
)

const (
	// retryShare is the most that remains of a pass that did not fit, whatever the estimates say.
	retryShare = 0.7
	// fewSamples is the number below which the samples of a pass do not show where it can be divided.
	fewSamples = 32
)

// FirstPass returns the first of n passes of a job with some map tasks. It draws the sample for the others. Only the
// sample shows the sizes of directories, so a job that has some begins with an empty pass, and so does any job with n
// = 0.
func FirstPass(p model.Partitioning, n int64, tasks int) model.Pass {
	pass := model.Pass{Samples: samplesOfTask(tasks)}
	if n > 0 && p.Numbered() && len(p.PartitionBy) == 0 {
		partitions := p.N / int(n)
		pass.To.Bucket = uint32(partitions * max(p.Parts, 1))
		pass.Share = float64(partitions) / float64(p.N)
	}
	return pass
}

// PassInput is what decides the next pass.
type PassInput struct {
	Conf   *model.JobConf
	Sample Sample
	// From is the end of the last pass. Continues states that it is inside a partition.
	From      model.Position
	Continues bool
	// RowBytes is the size of a row in a map output, unless its sample has one.
	RowBytes float64
	Room     Room
	// PassesLeft is the number of passes that the job can still have within MaxReads; 0 means no limit. Unwritten is what
	// the finished passes leave of the plan's estimate of all map outputs.
	PassesLeft, Unwritten int64

	corrections []correction
}

// correction multiplies the size of the rows before a position.
type correction struct {
	to     model.Position
	factor float64
}

// PassSize is the expected scratch space of a pass.
type PassSize struct {
	Outputs   int64 `json:"outputs,omitempty"`   // without copies
	Collected int64 `json:"collected,omitempty"` // the largest model.ReduceRange.Collected
	Later     int64 `json:"later,omitempty"`     // the Outputs of all later passes
}

// bytes estimates the map outputs of some samples.
func (in *PassInput) bytes(s Sample) (n float64) {
	for i := range s {
		size := s[i].Rows * cmp.Or(s[i].RowBytes, in.RowBytes)
		for k := range in.corrections {
			if c := &in.corrections[k]; s[i].At.Compare(&c.to) < 0 {
				size *= c.factor
			}
		}
		n += size
	}
	return n
}

// Overflowed raises the estimates for the rows of a pass that did not fit into a room, so that it becomes smaller.
func (in *PassInput) Overflowed(p *model.Pass, r Room) {
	least := float64(r.Bytes) / float64(max(r.Copies, 1)) / retryShare
	if bytes := in.bytes(in.Sample.of(p)); bytes > 0 && bytes < least {
		in.corrections = append(in.corrections, correction{to: p.To, factor: least / bytes})
	}
}

// LacksPasses reports whether the remaining rows need more passes than the job has left. After large rows, the sample
// can make the others look much larger than they are, so the estimate of the plan has to agree.
func (in *PassInput) LacksPasses() bool {
	rest := min(int64(in.bytes(in.Sample.from(&in.From))), in.Unwritten)
	return in.PassesLeft == 1 || (in.PassesLeft > 1 && in.Room.Passes(rest, 0) > in.PassesLeft)
}

// NextPass returns the range of the next pass. It ends between two partitions, so that these get the files that one
// pass would write. Only a partition that is too large for a pass is divided, into equal parts. A pass is larger than
// the room if the job lacks passes, or if its only partition cannot be divided.
func (in *PassInput) NextPass() (model.Pass, PassSize) {
	pass := model.Pass{From: in.From, To: in.Conf.Partitioning.End(), Continues: in.Continues}
	all, rest := in.bytes(in.Sample), in.Sample.from(&in.From)
	var least float64
	if in.LacksPasses() { // the job fails only after such a pass has really found no space
		least = in.bytes(rest)/float64(in.PassesLeft) + 1
	}
	fits := func(bytes, largest float64) bool {
		return bytes <= least || in.Room.holds(in.size(bytes, largest, all))
	}
	var bytes, largest float64
	for len(rest) > 0 {
		start := in.startOf(&rest[0].At)
		n := sort.Search(len(rest), func(i int) bool {
			at := in.startOf(&rest[i].At)
			return at.Compare(&start) > 0
		})
		cut := in.cut(rest[:n], fits)
		own := in.bytes(rest[:cmp.Or(cut, n)])
		if bytes > 0 && !fits(bytes+own, max(largest, own)) {
			pass.To = start
			break
		}
		bytes, largest = bytes+own, max(largest, own)
		if cut > 0 {
			pass.To, pass.Cuts = rest[cut].At, true
			break
		}
		rest = rest[n:]
	}
	pass.Share = in.Sample.of(&pass).rows() / max(in.Sample.rows(), 1)
	size := in.size(bytes, largest, all)
	size.Later = int64(in.bytes(in.Sample.from(&pass.To)))
	return pass, size
}

// Refining returns an empty pass that draws a sample from the rows of a result of NextPass, in a job with some map
// tasks. ok is false unless that pass is too large, and has too few samples to be divided.
func (in *PassInput) Refining(p *model.Pass, size PassSize, tasks int) (_ model.Pass, ok bool) {
	own := in.Sample.of(p)
	ok = !in.Room.holds(size) && !in.LacksPasses() && len(own) < fewSamples && own.rows() > float64(len(own))
	return model.Pass{From: p.From, To: p.From, Continues: p.Continues, Samples: samplesOfTask(tasks), SampleTo: p.To}, ok
}

// startOf returns the first position of the partition of a row.
func (in *PassInput) startOf(at *model.Position) model.Position {
	p := &in.Conf.Partitioning
	return model.Position{Bucket: p.PartitionOf(at.Bucket) * uint32(max(p.Parts, 1)), Path: at.Path}
}

// cut returns how many samples of a partition belong to the next pass; 0 if the partition stays whole. fits reports
// whether a pass may have some bytes, of which its largest partition has some.
func (in *PassInput) cut(partition Sample, fits func(bytes, largest float64) bool) int {
	own := in.bytes(partition)
	if fits(own, own) || !in.Conf.AllowsSeveralFiles() {
		return 0
	}
	parts := 2.0
	for !fits(own/parts, own/parts) && parts < allSamples {
		parts++
	}
	var bytes float64
	for i := range partition {
		next := in.bytes(partition[i : i+1])
		// Long keys are shortened, so several samples can have one position.
		if bytes+next/2 > own/parts && partition[i].At.Compare(&partition[0].At) > 0 {
			return i
		}
		bytes += next
	}
	return 0
}

// size returns the size of a pass with some of all bytes, the largest partition of which has some.
func (in *PassInput) size(bytes, largest, all float64) PassSize {
	c, p := in.Conf, &in.Conf.Partitioning
	size := PassSize{Outputs: int64(math.Ceil(bytes))}
	if c.SortsRuns() {
		most := int64(math.Ceil(largest))
		size.Collected = most / NumSortedSlices(c, most)
		if p.Joins() {
			size.Collected = max(size.Collected, c.TargetFileBytes)
		}
	}
	if groups := p.NumBands(); groups > 0 || p.TwoLevels || (p.Parts > 0 && len(c.SortBy) > 0) {
		size.Collected = max(size.Collected, int64(math.Ceil(all))/int64(cmp.Or(groups, p.NumBuckets())))
	}
	size.Collected = min(size.Collected, size.Outputs)
	return size
}

// holds reports whether a pass of a size may be planned for the room.
func (r Room) holds(size PassSize) bool {
	return r.Bytes == 0 || r.cost(size.Outputs, size.Collected) <= r.planned()
}

// Need returns the scratch space that a pass of a size is planned for.
func (r Room) Need(size PassSize) int64 {
	return int64(float64(r.cost(size.Outputs, size.Collected)) / passFill)
}
