package core

import (
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// The first map stage that has a model.Pass and finishes draws the sample of a job. It has only the positions of rows.
// Their size is that of the rows of the last pass, until a pass that is given up shows the sizes of its buckets.

// sampleAfterPass returns the sample with what the current pass has shown; ok is false if there is none yet.
func (j *job) sampleAfterPass(overflowed bool) (s layout.Sample, ok bool) {
	p, rule := j.Passes, &j.Conf.Partitioning
	now := p.current()
	s, ok = j.drawnSample()
	switch {
	case p.Input == nil && !ok:
		return nil, false
	case p.Input == nil:
	case ok:
		s = p.Sample.Refined(rule, &now.Pass, s)
	default:
		s = p.Sample
	}
	if p.mapStage() >= j.fixedStages() {
		return s, true
	}
	st := j.Stages[p.mapStage()]
	if overflowed {
		finished := lists.Count(st.Tasks, func(t taskResult) bool { return t.Sized })
		return s.Measured(rule, &now.Pass, st.Sizes.Buckets(), float64(finished)/float64(len(st.Tasks))), true
	}
	if 2*float64(st.sums(false).shuffleBytes) < s.MeasuredBytes(&now.Pass) {
		s = s.Unmeasured() // the tasks that were measured are not typical
	}
	return s, true
}

// drawnSample returns the sample of the current pass; ok is false unless all of its map tasks have drawn theirs.
func (j *job) drawnSample() (all layout.Sample, ok bool) {
	n, now := j.Passes.mapStage(), j.Passes.current()
	if now.Samples == 0 || n >= j.fixedStages() {
		return nil, false
	}
	for i := range j.Stages[n].Tasks {
		r := j.Stages[n].Tasks[i].lastReport()
		if r == nil {
			return nil, false
		}
		o := &r.Output
		rows := o.Rows + o.Elsewhere
		if now.RefinesSample() {
			rows = o.SampledRows
		}
		for _, at := range o.Sample {
			all = append(all, layout.Sampled{At: at, Rows: float64(rows) / float64(len(o.Sample))})
		}
	}
	all.Sort()
	return all, true
}

// hasRefined reports whether the job has had a pass that draws the same sample as another one.
func (j *job) hasRefined(next *model.Pass) bool {
	return slices.ContainsFunc(j.Passes.List, func(p pass) bool {
		return p.From.Compare(&next.From) == 0 && p.SampleTo.Compare(&next.SampleTo) == 0
	})
}

// measuredRowBytes returns the size in a map output of the rows whose sample has none; 0 if it was never measured.
func (j *job) measuredRowBytes(overflowed bool) float64 {
	p, now := j.Passes, j.Passes.current()
	if p.mapStage() >= j.fixedStages() {
		return now.RowBytes
	}
	s := j.Stages[p.mapStage()].sums(false)
	if s.out == 0 {
		return now.RowBytes
	}
	size := float64(s.shuffleBytes) / float64(s.out)
	// A few rows look too large, because each piece has a fixed size.
	areFew := size > now.RowBytes && 4*s.shuffleBytes < now.Size.Outputs
	// Large rows whose size is in the sample say nothing about the others.
	areUnusual := size > 4*now.RowBytes && p.Input != nil && (overflowed || p.Sample.MeasuredBytes(&now.Pass) > 0)
	if now.RowBytes > 0 && (areFew || areUnusual) {
		return now.RowBytes
	}
	return size
}
