package plan

import (
	"context"
	"errors"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/plan/tasks/partitioning"
)

// errNeedsStages reports that a fused task would spill more than the scratch space holds, or has no memory for the
// partitions of a random order. Only map and reduce tasks can run in passes, or put such partitions into bands.
var errNeedsStages = errors.New("the job needs map and reduce tasks")

// growth is how many times larger than the input its spills and map outputs usually are at most.
const growth = 4

// room returns the scratch space of a job.
func (r *Request) room(spec *model.JobSpec) layout.Room {
	m := r.MeanExecutor
	return layout.RoomOf(spec, r.ScratchBytes, m.Count, m.Memory/int64(max(m.Threads, 1)))
}

// isTight reports whether a job may lack scratch space. Only such a job is worth the time of a closer estimate.
func (r *Request) isTight(j *layout.Job) bool {
	room := r.room(&j.Conf.Spec)
	return j.Rereads && room.Bytes > 0 && j.InputBytes > room.Bytes/growth
}

// checkSpills returns errNeedsStages if that applies to a job.
func (r *Request) checkSpills(ctx context.Context, s *survey.Survey, j *layout.Job, kept float64) error {
	if j.Conf.Execution != model.ExecutionFused || !r.isTight(j) || r.MeanExecutor.Count == 0 {
		return nil
	}
	in := layout.ExplainInput{Spec: *s.Job.Spec(), Job: *j, Threads: 1}
	var err error
	if in.Values, err = partitionValues(ctx, s); err != nil {
		return err
	}
	if in.OutBytes, err = s.Schema.OutBytes(&s.Job); err != nil {
		return err
	}
	scratch, err := partitioning.Scratch(ctx, s.Rows(), j, new(layout.Explain(in)), kept, r.MeanExecutor)
	if err == nil && scratch.Peak.Kind != layout.UpperBound && scratch.Peak.Value > r.room(&j.Conf.Spec).Bytes {
		return errNeedsStages
	}
	return err
}

// explainPasses adds the passes of a job that does not fit.
func (p *Plan) explainPasses(e *layout.Explanation) {
	room := p.request.room(&p.Tasks.Conf.Spec)
	passes, warning := layout.PlanPasses(&p.Tasks, e.ShuffleBytes, e.Scratch.ReduceTask, room, !p.request.Cluster)
	e.Passes = passes
	if warning != "" {
		e.Warnings = append(e.Warnings, layout.Warning{Code: model.CodeScratch, Text: warning})
	}
	if passes != nil && passes.Count.Value <= layout.MaxReads {
		e.Scratch.Peak = layout.Figure{Value: room.Bytes, Kind: layout.UpperBound}
		e.Scratch.ReduceTask = min(e.Scratch.ReduceTask, room.Bytes/2)
	}
}
