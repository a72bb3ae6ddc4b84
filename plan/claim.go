package plan

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/meter"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/output/describe"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/output/guard"
	"github.com/sluice-engine/sluice/plan/output/loss"
	"github.com/sluice-engine/sluice/plan/output/replace"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Claimer makes the changes that a job needs before its tasks run.
type Claimer interface {
	// Settle finishes or undoes the publication of a dead job among plain files, and holds no claim afterwards.
	Settle(ctx context.Context, out string) error
	// StagingDir returns the directory in which the job can stage a result for an output. Claim creates it.
	StagingDir(out string) (string, error)
	// Claim excludes other jobs from an output of plain files, and lists it. It holds no claim if the result has Nothing.
	Claim(ctx context.Context, p *Plan, o publish.Order) (publish.Prepared, error)
	// Begin stores what the tasks and the publication need, and returns the tasks with these places. It gets a table
	// without a Claim, because only the commit can exclude other writers there.
	Begin(ctx context.Context, p *Plan) (layout.Job, error)
	// Abandon undoes Claim and Begin, as far as they have succeeded.
	Abandon() error
}

// claim completes a draft with what the job removes, and begins the job if it is to run.
func (r *Request) claim(ctx context.Context, p *Plan, before history) (err error) {
	// The coordinator may abandon a plan that hangs. From here on it must not, because nothing would release the claim.
	unpin, err := meter.Pin(ctx)
	if err != nil {
		return err
	}
	defer meter.Local(ctx, 0)() // most of what follows waits for the output
	fsys := r.Files(ctx)
	defer func() {
		if err = errors.Join(err, fsys.Close()); err != nil && r.Claimer != nil { // otherwise the job holds the claim
			err = errors.Join(err, r.Claimer.Abandon())
			unpin()
		}
	}()
	defer parallel.Recover(&err)
	if r.Cluster {
		p.Tasks.AllowSlices()
	}
	switch {
	case p.Table != nil && p.missesTable(p.Table.Snapshot):
		err = changedSinceQueries(&p.Job)
	case p.Table == nil:
		err = r.claimFiles(ctx, fsys, p, before)
	case p.Job.Verify == model.VerifyContent && len(p.Tasks.Conf.Partitioning.Dropped()) > 0:
		err = model.Failf(model.ReasonUser, "verify: the files of %s lack its partition columns, so their "+
			"content cannot be compared with the input: use --verify rows, and `sluice verify` afterwards", p.Job.Out)
	default:
		if p.Tasks.Replacement, p.Partitions, err = replace.OfTable(ctx, fsys, p.Findings); err == nil {
			err = p.protect(ctx, nil)
		}
	}
	if err == nil && r.Claimer != nil && p.Tasks.Nothing == "" {
		p.Tasks, err = r.Claimer.Begin(ctx, p)
	}
	return err
}

// claimFiles is claim for an output of plain files.
func (r *Request) claimFiles(ctx context.Context, fsys *readfs.FS, p *Plan, before history) error {
	j := &p.Tasks
	listed, err := r.list(ctx, fsys, p)
	switch {
	case listed.Nothing != "":
		*j = layout.Job{Nothing: listed.Nothing}
		return err
	case err != nil:
		return err
	}
	all := listed.Old
	inGlue, err := p.register(ctx, &listed)
	if err = cmp.Or(err, inGlue.refuseElsewhere(p)); err != nil {
		return err
	}
	switch {
	case listed.Out == "": // the job can still replace a single file
		notes, err := p.checkLoss(ctx, fsys, listed, &j.Replacement)
		j.Notes = append(j.Notes, notes...)
		return err
	case p.missesFiles(all):
		return changedSinceQueries(&p.Job)
	case listed.Markers != nil:
		fsys.KnowMarkers(listed.Out, *listed.Markers)
	}
	// This comes first: a guard would refuse for good what another plan can accept.
	if j.Description, err = describe.Next(ctx, fsys, p.Survey, p.Changes.Empty != nil); err != nil {
		return err
	}
	if j.Description != nil { // a listing of a bucket shows hidden names too, and would need one more request for them
		j.Description.Hidden = !storage.IsURL(p.Job.Out)
	}
	if err := guard.Listed(ctx, fsys, p.Survey, listed); err != nil {
		return err
	}
	if p.Names, err = replacedNames(p, listed); err != nil {
		return err
	}
	var notes model.Notes
	if j.Replacement, notes, err = r.replacement(ctx, fsys, p, listed); err != nil {
		return err
	}
	j.Notes = append(j.Notes, notes...)
	if err := inGlue.addTo(j, &p.Job); err != nil {
		return err
	}
	if err := r.watchNeighbours(ctx, fsys, p); err != nil {
		return err
	}
	j.Notes = append(j.Notes, replace.LostPartitioning(&p.Job, listed.Old)...)
	if replace.Empties(p.Findings, &j.Replacement, listed.Old) {
		j.Conf.NewOutput = true
		if p.Changes.Empty != nil {
			j.Splits = []model.Split{{}} // one task, which reads nothing
		}
	}
	if p.Job.IsStaged && len(j.Splits) == 0 && j.Conf.KeepsSchema(&j.Conf.Partitioning) {
		j.Splits = []model.Split{{}} // an empty result leaves the same file as one that is not staged
	}
	p.allowEmptyText(listed.Old)
	if err := placeEmptyFile(j, listed.Old); err != nil {
		return err
	}
	if err := p.protect(ctx, listed.Old); err != nil {
		return err
	}
	return r.confirmHistory(ctx, fsys, p, before)
}

// watchNeighbours compares the neighbours in the output again, now that no other job can write there, and leaves those
// outside of it to the commit.
func (r *Request) watchNeighbours(ctx context.Context, fsys vfs.FS, p *Plan) error {
	changed, err := p.NeighboursChanged(ctx, fsys, p.neighbours)
	switch {
	case changed:
		return errOutdated
	case r.File.Planned != nil:
		r.File.Planned(p.neighbours)
	default:
		p.Tasks.Replacement.Neighbours = p.neighbours
	}
	return err
}

// replacedNames returns replace.Findings.Names.
func replacedNames(p *Plan, listed publish.Prepared) (replace.Names, error) {
	if !p.Job.OverwritesByName() || len(publish.Content(listed.Old)) == 0 {
		return replace.Names{}, nil
	}
	return replace.NamesOf(&p.Tasks, p.Files()), guard.NoInputIn(&p.Job, p.inputs())
}

// inputs returns the surveys of the files that a job reads.
func (p *Plan) inputs() []*survey.Survey {
	if p.queries != nil {
		return p.queries.Inputs()
	}
	return []*survey.Survey{p.Survey}
}

// checkLoss passes a replacement through the gate.
func (p *Plan) checkLoss(ctx context.Context, fsys vfs.FS, listed publish.Prepared,
	gone *layout.Replacement) (model.Notes, error) {
	old := &p.request.OldFile
	return loss.Check(ctx, fsys, loss.Change{
		Survey: p.Survey, Given: &p.given, Inputs: p.inputs(), AwaitsRows: p.queries != nil,
		NewRows: func() int64 { return newRows(ctx, p.Survey) },
		Dir:     listed.Out, Old: listed.Old, Replacement: gone,
		File: loss.File{Found: old.Found, Input: old.Input, AllowsLoss: old.AllowsLoss},
	})
}

// placeEmptyFile chooses the partition that gets a file if the job leaves its output without rows.
func placeEmptyFile(j *layout.Job, old []layout.OldFile) (err error) {
	j.Conf.EmptyDir, err = replace.EmptyDir(&j.Conf, old)
	if n := len(j.Stages); n > 0 {
		j.Stages[n-1].Conf.EmptyDir = j.Conf.EmptyDir
	}
	return err
}

// allowEmptyText lets the tasks write a directory such as team= if no reader is lost by that: the output has such a
// directory already, or it is a new copy of an input that has one for the column.
func (p *Plan) allowEmptyText(old []layout.OldFile) {
	j := &p.Tasks
	if len(p.Job.PartitionBy) == 0 || p.Schema == nil { // without a schema the job writes no rows
		return
	}
	stored := lists.Of(lists.Filter(old, publish.IsData), func(f layout.OldFile) string { return f.Path })
	keeps := len(hive.EmptyTextColumns(stored))+len(p.Schema.Dataset.EmptyTextColumns()) > 0
	if len(stored) == 0 && !p.Schema.Dataset.HasFiles() {
		copied := lists.Set(hive.EmptyTextColumns(p.Schema.Input.RelPaths()))
		keeps = slices.ContainsFunc(p.Job.PartitionBy, func(column string) bool { return copied[column] })
	}
	j.Conf.Partitioning.KeepsEmptyText = keeps
	if n := len(j.Stages); n > 0 {
		j.Stages[n-1].Conf.Partitioning.KeepsEmptyText = keeps
	}
}

// list returns the files of an output, under the claim if the job runs. Otherwise Out is "" if they are not known.
func (r *Request) list(ctx context.Context, fsys vfs.FS, p *Plan) (listed publish.Prepared, err error) {
	o := publish.Order{Out: p.Job.Out, Mode: p.Job.ModeOfClaim(),
		FileName: p.Job.FileName, Replaces: replace.RemovesData(p.Findings)}
	switch {
	case r.Claimer != nil:
		return r.Claimer.Claim(ctx, p, o)
	case r.Memory > 0 && !r.AnyOutput: // the job would run with the rights of this process
		return existing.Preview(ctx, r.FS, r.Stores, o)
	case r.AnyOutput && p.Job.NeedsEmpty():
		return listed, nil
	}
	old, err := existing.AllFiles(ctx, fsys, o.Out)
	switch {
	case err == nil:
		return publish.Listed(o, old)
	case o.Replaces && storage.IsURL(o.Out), o.Replaces && errors.Is(err, fs.ErrPermission):
		// A cluster may have rights that this process lacks.
		p.Tasks.Notes = append(p.Tasks.Notes,
			model.CodeDataRemoved.Note("it is not known what the job removes: "+err.Error()))
		return listed, ctx.Err()
	}
	return listed, err
}

// replacement returns the plain files that a job removes, and refuses one that could not remove them. After the commit
// it would be too late: the output would have both the old and the new rows.
func (r *Request) replacement(ctx context.Context, fsys vfs.FS, p *Plan,
	listed publish.Prepared) (layout.Replacement, model.Notes, error) {
	mayRemove := listed.MayRemove
	if mayRemove == nil {
		mayRemove = func([]layout.OldFile) error { return nil }
	}
	gone, notes, err := replace.OfFiles(p.Findings, listed.Old)
	if err == nil {
		var lost model.Notes
		lost, err = p.checkLoss(ctx, fsys, listed, &gone)
		notes = append(lost, notes...)
	}
	if err != nil && gone.Scope == layout.ScopeAll && model.AsFailure(err, model.ReasonIO).Reason == model.ReasonConflict {
		// An object that is listed without an ETag can appear to have changed, and another run would not help.
		err = cmp.Or(mayRemove(listed.Old), err)
	}
	for i := 0; err == nil && i < len(gone.Files); i++ { // none may be a secret
		err = r.Guard.CheckRemoval(listed.Out+"/"+gone.Files[i].Path, gone.Files[i].Size)
	}
	// Which summaries and which written partitions go is known only when the rows are written.
	if err == nil && gone.Scope != layout.ScopeWritten && len(commit.Summaries(gone.Files)) < len(gone.Files) {
		err = mayRemove(gone.Files)
	}
	if err == nil && r.Claimer != nil && publish.IsOutdated(&gone, listed.Old) {
		err = errOutdated
	}
	return gone, notes, err
}
