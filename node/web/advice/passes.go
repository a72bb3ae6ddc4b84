package advice

import (
	"cmp"
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/shell"
	"github.com/sluice-engine/sluice/model/units"
)

// passes finds a job that has read its input several times, because its shuffle did not fit into the scratch space.
func (j job) passes() Finding {
	c := j.Receipt
	if c.Passes < 2 {
		return Finding{}
	}
	f := Finding{Title: "The job needed " + units.Count(c.Passes) + " passes", AtMost: true}
	f.Evidence = text("Its shuffle of %v did not fit into the scratch space, so it read %v for an input of %v.",
		units.Size(c.ShuffleBytes), units.Size(c.BytesRead), units.Size(c.BytesIn))
	// One pass would read the input once. Between the stages lie the passes that were given up, and the turns of other
	// jobs.
	longest, between, last := 0.0, j.earlierTries(), j.Planned()
	for i := range j.Stages {
		s := &j.Stages[i]
		if j.InPass(s) && s.Kind == model.TaskMap && !last.IsZero() {
			f.Gain += elapsed(s)
			longest = max(longest, elapsed(s))
			between += max(s.Started.Sub(last).Seconds(), 0)
		}
		last = s.Finished
	}
	f.Gain += between - longest
	if between >= max(leastShare*j.seconds, leastSeconds) {
		f.Evidence = append(f.Evidence, text(" For %v it waited for its turn, or tried passes that were too large.",
			units.FloatSeconds(between))...)
	}
	f.Remedy, f.Better = j.moreScratch()
	return f
}

// earlierTries returns the seconds before a job started again in passes.
func (j job) earlierTries() float64 {
	if j.Receipt.Passes < 2 || !j.Receipt.Submitted.After(j.Submitted) {
		return 0
	}
	return j.Receipt.Submitted.Sub(j.Submitted).Seconds()
}

// moreScratch returns the way to the scratch space with which the job has one pass.
func (j job) moreScratch() (Text, *model.JobSpec) {
	shuffle := j.Receipt.ShuffleBytes
	if j.Plan != nil && j.Plan.ShuffleBytes != nil && j.Plan.ShuffleBytes.Kind != model.FigureUpperBound {
		shuffle = max(shuffle, j.Plan.ShuffleBytes.Value) // the estimate decides whether a job tries one pass
	}
	// A reduce task that sorts keeps its rows next to the map outputs.
	need := shuffle*int64(max(j.Spec.Replicas, 1)) + shuffle/4
	if len(j.Spec.SortWithin)+len(j.Spec.RangeBy)+len(j.Spec.ClusterBy) > 0 {
		need += shuffle
	}
	unit := partOf(need, 8)
	size := (model.Size(need)/unit + 1) * unit
	switch limit := j.Spec.MaxScratch; {
	case limit > 0 && limit < size:
		better := j.Spec
		better.MaxScratch = size
		return text("More scratch space: with %v the job needs one pass, if the disks have that much room.",
			literal("--max-scratch "+shell.Size(size))), &better
	case j.local():
		return text("More scratch space: with about %v free on the disk of %v the job needs one pass.", size,
			literal("--temp-dir")), nil
	}
	return text("More scratch space: with about %v on all executors together the job needs one pass. Give them more "+
		"(%v, %v), or start more of them.", size, literal("--temp-dir"), literal("--temp-limit")), nil
}

// unevenStages finds the stages that waited for one of their tasks. Passes repeat the same work, so only the one that
// has lost most time is named.
func (j job) unevenStages() (found []Finding) {
	ofPasses := []Finding{{}}
	for i := range j.Stages {
		if s := &j.Stages[i]; j.InPass(s) {
			ofPasses = append(ofPasses, j.uneven(s))
		} else {
			found = append(found, j.uneven(s))
		}
	}
	return append(found, slices.MaxFunc(ofPasses, func(a, b Finding) int { return cmp.Compare(a.Gain, b.Gain) }))
}
