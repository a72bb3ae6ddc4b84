package layout

import (
	"cmp"
	"fmt"

	"github.com/sluice-engine/sluice/model"
)

// ScratchBytes estimates the size of the map outputs of a plan, without copies. The size of the rows that a program
// returns is not known, so only the stages that shuffle their input unchanged count.
func (j *Job) ScratchBytes() Figure {
	if len(j.Stages) == 0 {
		if j.Figures == nil || j.Figures.ShuffleBytes == nil {
			return Figure{}
		}
		return *j.Figures.ShuffleBytes
	}
	sum := figure(0, UpperBound) // a query may need only some of the rows and columns
	splits := j.Splits
	for _, st := range j.Stages[:len(j.Stages)-1] {
		n := min(st.Splits, len(splits))
		for i := range splits[:n] {
			if st.Program == nil {
				sum.Value += splits[i].Bytes
			}
		}
		splits = splits[n:]
	}
	return sum
}

// ScratchWarning returns a warning if the free scratch space of all executors is less than the map outputs of a job
// need, with their copies. Each slot needs room for one of the job's bands next to them. It returns "" if there is no
// executor, or if one does not report its space.
func ScratchWarning(outputs Figure, bands, replicas int, executors []model.ExecutorStatus) string {
	var free, slots, n int64
	for _, x := range executors {
		if x.State == "lost" || x.State == "leaving" {
			continue
		}
		if x.ScratchFree == 0 && x.ScratchSize == 0 {
			return ""
		}
		free += cmp.Or(x.ScratchShare, x.ScratchFree)
		slots += int64(max(x.Slots, 1))
		n++
	}
	copies := min(int64(max(replicas, 1)), n)
	var separated int64
	if bands > 0 && outputs.Value/int64(bands) > largeBucket {
		separated = outputs.Value / int64(bands) * min(slots, int64(bands))
	}
	if outputs.Value*copies+separated <= free {
		return ""
	}
	need := "about "
	if outputs.Kind == UpperBound {
		need = "up to "
	}
	need += model.Size(outputs.Value * copies).String()
	if copies > 1 {
		need += " with their copies"
	}
	if separated > 0 {
		need += fmt.Sprintf(", its reduce tasks up to %s more", model.Size(separated))
	}
	return fmt.Sprintf("the scratch space may not hold this job: its map outputs need %s, and %s are free on %s; "+
		"give the executors more space (--temp-dir, --temp-limit), start more of them, or read less input at a time",
		need, model.Size(free), model.NumberOf(n, "executor"))
}
