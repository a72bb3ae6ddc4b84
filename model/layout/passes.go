package layout

import (
	"fmt"
	"sort"

	"github.com/sluice-engine/sluice/model"
)

const (
	// MaxReads limits the bytes that the passes of a job read, as a multiple of its input. It ends a job whose scratch
	// space is far too small, which would otherwise run for weeks.
	MaxReads = 100
	// ManyPasses is the number of passes above which a plan warns.
	ManyPasses = 16
	// passFill is the part of the scratch space that a pass is planned for. The rest is for the errors of the sample.
	passFill = 0.85
)

// Room is the scratch space that a job can have once older jobs have ended.
type Room struct {
	Bytes int64 `json:"bytes"` // 0 if it is not known
	// Limited states that Bytes is the limit of the job, and not the size of the disks.
	Limited bool `json:"limited,omitempty"`
	// Copies is how often each map output is stored; at least 1.
	Copies int `json:"copies,omitempty"`
	// Reducers is how many reduce tasks need their space next to the map outputs: one on each disk, because the map
	// outputs fill all disks evenly. Memory is that of such a task.
	Reducers int   `json:"reducers,omitempty"`
	Memory   int64 `json:"memory,omitempty"`
}

// RoomOf returns the room of a job on some executors. disks is the space of all of them; 0 if it is not known.
func RoomOf(spec *model.JobSpec, disks int64, executors int, memory int64) Room {
	executors = max(executors, 1)
	r := Room{Bytes: disks, Copies: min(max(spec.Replicas, 1), executors), Reducers: executors, Memory: memory}
	if limit := int64(spec.MaxScratch); limit > 0 && (disks == 0 || limit <= disks) {
		r.Bytes, r.Limited = limit, true
		r.Reducers = 1
	}
	return r
}

// cost returns the space for map outputs of some bytes, of which a reduce task collects some.
func (r Room) cost(outputs, collected int64) int64 {
	return outputs*int64(r.Copies) + int64(r.Reducers)*TaskScratch(min(collected, outputs), r.Memory)
}

func (r Room) planned() int64 { return max(int64(passFill*float64(r.Bytes)), 1) }

// Passes estimates the number of passes for map outputs of some bytes, of which a reduce task collects some.
func (r Room) Passes(outputs, collected int64) int64 {
	if r.Bytes == 0 || outputs*int64(r.Copies)+TaskScratch(collected, r.Memory) <= r.Bytes {
		return 1
	}
	return max((outputs-1)/r.outputsOfPass(collected)+1, 2)
}

// outputsOfPass returns the most bytes of map outputs that a pass is planned for.
func (r Room) outputsOfPass(collected int64) int64 {
	tooLarge := func(n int) bool { return r.cost(int64(n)+1, collected) > r.planned() }
	return max(int64(sort.Search(int(r.planned()), tooLarge)), 1)
}

// Least returns the space with which such map outputs take ManyPasses.
func (r Room) Least(outputs, collected int64) int64 {
	return int64(float64(r.cost(outputs/ManyPasses+1, collected))/passFill) + 1
}

// Advice returns the way to more space.
func (r Room) Advice(oneProcess bool) string {
	switch {
	case r.Limited:
		return "raise --max-scratch"
	case oneProcess:
		return "give --temp-dir a larger disk"
	}
	return "give the executors more space (--temp-dir, --temp-limit), or start more of them"
}

// CanPass reports whether the rows of a job can be divided among passes, if its input can be read again.
func CanPass(c *model.JobConf) bool {
	p := &c.Partitioning
	if p.Kind == model.PartitionNone || p.Kind == model.PartitionFile || c.Grouped || c.Spec.Limit > 0 {
		return false
	}
	return !p.Numbered() || p.N > 1 || p.FindsDirectories() || c.AllowsSeveralFiles()
}

// PassPlan is what a plan states about a job that does not fit into its scratch space.
type PassPlan struct {
	Count Figure `json:"count"`
	// BytesRead is the sum of the input of all passes.
	BytesRead Figure `json:"bytes_read"`
	Room      int64  `json:"room_bytes"`
}

// PlanPasses returns the passes of a job with map outputs of some size, or nil if it fits. The warning is empty unless
// they are more than ManyPasses.
func PlanPasses(j *Job, outputs Figure, collected int64, r Room, oneProcess bool) (p *PassPlan, warning string) {
	n := r.Passes(outputs.Value, collected)
	if n == 1 || !j.Rereads {
		return nil, ""
	}
	count := n
	if rule := &j.Conf.Partitioning; n <= MaxReads && rule.Numbered() && len(rule.PartitionBy) == 0 {
		// A pass ends between two partitions, unless it is smaller than one.
		size, each := outputs.Value/int64(rule.N)+1, r.outputsOfPass(collected)
		if whole := each / size; whole > 0 {
			count = (int64(rule.N)-1)/whole + 1
		} else {
			count = int64(rule.N) * ((size-1)/each + 1)
		}
	}
	p = &PassPlan{Count: figure(count, outputs.Kind), BytesRead: figure(count*j.InputBytes, outputs.Kind), Room: r.Bytes}
	// Other messages recommend the least size, rounded.
	least := model.Size(r.Least(outputs.Value, collected))
	if n <= ManyPasses || least.String() == model.Size(r.Bytes).String() {
		return p, ""
	}
	limit := ""
	if n > MaxReads {
		limit = fmt.Sprintf(", but may do so only %d times", MaxReads)
	}
	return p, fmt.Sprintf("with %s of scratch space the job reads its input %s %s times%s; %d passes would take %s: %s",
		model.Size(r.Bytes), about(outputs), Count(count), limit, ManyPasses, least, r.Advice(oneProcess))
}

// about returns the word that precedes an estimate or an upper bound.
func about(f Figure) string {
	if f.Kind == UpperBound {
		return "up to"
	}
	return "about"
}

// OnePassWarning returns a warning if the map outputs of a job with queries may not fit; else "".
func (r Room) OnePassWarning(s ScratchNeed, oneProcess bool) string {
	if r.Passes(s.Outputs.Value, s.ReduceTask) == 1 {
		return ""
	}
	need := s.Outputs.Value*int64(r.Copies) + TaskScratch(s.ReduceTask, r.Memory)
	return fmt.Sprintf("a query cannot run in passes, so it may fail: it needs %s %s of scratch space, and has %s; %s",
		about(s.Outputs), model.Size(need), model.Size(r.Bytes), r.Advice(oneProcess))
}
