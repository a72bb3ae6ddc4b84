package plan

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/compact"
	"github.com/sluice-engine/sluice/plan/input/landing"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/rowchange"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/plan/tasks/partitioning"
)

// tasks divides the work of a draft.
func (r *Request) tasks(ctx context.Context, p *Plan) (j layout.Job, err error) {
	s, uuid := p.WithNotes(p.Changes.Notes...), p.origin().Mark(r.UUID)
	uuid = compact.MarkClustered(&s.Job, s.Compacted.Gaps.In(uuid))
	switch {
	case s.Nothing != "" || p.Changes.Nothing != "":
		j = r.withoutRows(s, p.Changes)
	case p.queries != nil:
		if j, err = p.queries.Plan(ctx, r.ID, uuid, r.Slots); err != nil {
			return j, err
		}
		q := p.queries.Explain(j)
		j.Figures = &model.PlanFigures{FilesIn: new(q.FilesIn), RowsIn: new(q.RowsIn), BytesIn: new(q.BytesIn)}
		describeInput(j.Figures, p.queries.Inputs()...)
	case s.Schema == nil: // it only removes rows
		j = layout.Job{Conf: r.onlyPublishing(s, uuid), Notes: s.Notes}
		j.Conf.SetSpec(*s.Job.Spec())
		j = p.Changes.AddTo(j)
	default:
		m := r.Machine
		if p.Changes.Change != nil { // masks would leave a group with fewer rows than planned
			m = layout.Machine{}
		}
		if j, err = r.divide(ctx, s, uuid, m); err != nil {
			return j, err
		}
		j = p.Changes.AddTo(j)
		j.Rereads = !r.ReadsOnce && len(j.Splits) > 0 && layout.CanPass(&j.Conf)
		if err = r.checkSpills(ctx, s, &j, p.keptShare()); err != nil {
			return j, err
		}
		j.Figures, err = figures(ctx, s, j, r.SlotMemory, r.isTight(&j))
		j.Collected = partitioning.LargestCollected(&j)
		if r.Compaction != nil {
			j.Store = r.Compaction.Store
		}
	}
	if s.Landing != nil {
		j.Landing = s.Landing.Receipt()
	}
	return j, err
}

// withoutRows returns the plan of a job that neither writes nor searches rows any more. It can still have to publish.
func (r *Request) withoutRows(s *survey.Survey, c *rowchange.Result) layout.Job {
	j := layout.Job{Notes: s.Notes}
	hasTable := s.Table != nil && s.Table.Snapshot != nil
	switch {
	case s.Landing != nil && s.Landing.Changes() && (s.Table == nil || hasTable): // only rows can create a table
		j.Conf = r.onlyPublishing(s, r.UUID)
	case s.Landing == nil && hasTable && s.Table.Snapshot.Untidy:
		// The commit changes only metadata. It is published like any other, so that gc finds its manifests after a crash.
		j.Conf, j.Notes = r.onlyPublishing(s, r.UUID), append(j.Notes, model.CodeTableCommit.Note(compact.NoteOfTidying))
		j.Conf.SetSpec(*s.Job.Spec())
	default:
		j.Nothing = cmp.Or(s.Nothing, c.Nothing)
		if c.Change != nil {
			j.Change = &layout.Change{Rows: c.Rows}
		}
	}
	return j
}

// onlyPublishing returns the configuration of a job without tasks for new rows.
func (r *Request) onlyPublishing(s *survey.Survey, uuid string) model.JobConf {
	conf := model.JobConf{Job: r.ID, UUID: uuid, Out: s.Job.Out, Execution: model.ExecutionStaged,
		Partitioning: model.Partitioning{Kind: model.PartitionNone}}
	if s.Table != nil {
		conf.ToTable = &model.TableWriting{}
	}
	return conf
}

// divide makes the tasks for the files of a survey, within the memory that they will have. m is the machine for which
// files may be grouped.
func (r *Request) divide(ctx context.Context, s *survey.Survey, uuid string,
	m layout.Machine) (j layout.Job, err error) {
	if r.FewerThreads != "" {
		s = s.WithNotes(model.CodeMemory.Note(r.FewerThreads))
	}
	slots, known := r.Slots, len(s.Notes)
	if r.Memory > 0 {
		if s, err = s.WithMemoryLimit(ctx, r.Memory, r.Threads); err != nil {
			return j, err
		}
	}
	s.Partitioning.OneShuffle = r.Execution != model.ExecutionFused
	s.Partitioning.Threads, s.Partitioning.Slices = r.Threads, r.Cluster
	if r.Cluster {
		s.Partitioning.Threads = r.ClusterThreads
	}
	s = s.WithAttemptMemory(r.SlotMemory, r.Execution)
	if r.Execution == model.ExecutionFused && s.Partitioning.NeedsBands(s.Schema) {
		return j, errNeedsStages
	}
	for i := known; r.Warn != nil && i < len(s.Notes); i++ {
		r.Warn(s.Notes[i].Text)
	}
	if r.Memory == 0 {
		s, slots = s.WithGroupsForAttempts(r.SlotMemory), s.ClusterSlots()
	}
	j, err = s.Tasks(r.ID, uuid, slots, r.Execution)
	if err == nil && (r.Cluster || r.Execution == model.ExecutionFused) {
		j, err = s.InGroups(ctx, j, m, r.Cluster)
	}
	if err == nil {
		j, err = s.AddCurves(ctx, s.InWaves(j, m))
	}
	if err == nil {
		j, err = s.MergeNeighbours(ctx, j)
	}
	if err != nil {
		return j, err
	}
	if r.Cluster { // the levels keep large values apart only if they can be sliced
		j.AllowSlices()
	}
	j, err = s.ChooseLevels(ctx, s.Partitioning.WithEarlierRows(s.Rows(), j))
	if err == nil {
		j, err = s.JoinColumns(s.MeasurePieces(ctx, j, m.Threads))
	}
	if err == nil {
		j, err = s.WithLeastMemory(j)
	}
	if err == nil {
		j, err = s.Partitioning.WithSortedSizes(ctx, s.Rows(), j)
	}
	return j, err
}

// origin returns whether the new files have rows that were in other files of the output. Their UUID shows that.
func (p *Plan) origin() landing.Origin {
	job := &p.given
	inputs := slices.Concat(job.Input, slices.Concat(slices.Collect(maps.Values(job.Inputs))...))
	wasMoved := func(f layout.File) bool { return landing.OriginOf(f.Path) == landing.AnyDirectory }
	switch stays := job.InPlace() || job.Again || p.Rewrites() || len(p.Changes.Losing) > 0; {
	case stays && !slices.ContainsFunc(p.Files(), wasMoved):
		return landing.SameDirectory
	case stays, slices.ContainsFunc(inputs, func(in string) bool { return listing.Replaces(in, job.Out) }):
		return landing.AnyDirectory
	}
	return landing.Outside
}
