package tablejob

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// Publisher carries out the steps of a publication for the job of a claim. Every step can be repeated.
type Publisher struct {
	*Claim
	// Check compares the new files, which are below a.Conf.Out, with the rows that were read. They have the order of
	// a.Manifests.
	Check func(ctx context.Context, files []Written, a commit.StepArgs) (commit.StepResult, error)
}

// Written is a new file of a job.
type Written struct {
	model.StagedFile
	// Rewritten is set for a file that replaces one with lost rows. It lets a model.TableReading read the file.
	Rewritten *model.TableFile
}

// Do performs one step.
func (p Publisher) Do(ctx context.Context, step commit.Step, a commit.StepArgs) (res commit.StepResult, err error) {
	ctx = storage.WithOptionalCleanup(ctx)
	if step == commit.Cleanup {
		err = p.end(ctx, a)
	} else {
		res, err = p.publish(ctx, step, a)
	}
	if step != commit.Commit { // its note is stored with its result
		res.Notes = append(res.Notes, refusalNotes(ctx)...)
	}
	return res, err
}

// end is the step cleanup.
func (c *Claim) end(ctx context.Context, a commit.StepArgs) error {
	c.renewal.Stop()
	if a.MayHaveRecord { // the cleanup spares recorded files, and tasks may have written them in place
		var plan Plan
		planned, err := c.read(ctx, planSuffix, &plan)
		if err == nil && planned {
			_, _, err = c.undo(ctx, c.table, &plan)
		}
		if err != nil {
			return err
		}
	}
	allAccepted := c.hasFiles.Load() && !c.adopted && !a.Repeated
	return c.cleanup(ctx, leftovers{manifests: a.Manifests, strays: !allAccepted})
}

// publish performs the other steps.
func (p Publisher) publish(ctx context.Context, step commit.Step,
	a commit.StepArgs) (res commit.StepResult, err error) {
	now, err := p.readFor(ctx, step)
	if err != nil {
		return res, err
	}
	plan := now.plan
	if plan == nil {
		return res, p.withoutPlan(step)
	}
	if needsFiles := step == commit.Rename || step == commit.Check; needsFiles && now.files == nil {
		return res, p.ended()
	}
	switch step {
	case commit.Record:
		added, err := p.writeFiles(ctx, plan, a.Manifests)
		return commit.StepResult{Table: plan.receipt(), Removal: plan.Removal(added)}, err
	case commit.Rename:
		if err := p.place(ctx, plan, now.files); err != nil {
			return res, err
		}
		return res, p.keepAccess(ctx, plan, a, now.files)
	case commit.Check:
		if err := p.requireFiles(ctx, now.files.Added); err != nil {
			return res, err
		}
		written, err := plan.written(now.files)
		if err != nil {
			return res, err
		}
		return p.Check(ctx, written, a)
	case commit.Commit:
		r, err := p.commit(ctx, now)
		res = resultOf(plan, r, &a.Conf.Spec)
		if now.files != nil {
			res.Removal = plan.Removal(now.files.Added, r.Left...)
		}
		if res.Removal != nil { // another writer may have compacted the files
			res.Removal.Files.Value = r.Files
		}
		return res, err
	case commit.Finish:
		return p.finish(ctx, now, &a.Conf.Spec)
	case commit.Undo:
		r, committed, err := p.undo(ctx, p.table, plan)
		res = resultOf(plan, r, &a.Conf.Spec)
		res.Committed = committed
		return res, err
	}
	return res, model.Failf(model.ReasonInternal, "unknown publish step %q", step)
}

// withoutPlan returns the error of a step after another process has ended the job.
func (p Publisher) withoutPlan(step commit.Step) error {
	switch step {
	case commit.Undo, commit.Finish:
		return nil
	case commit.Commit:
		return p.ended()
	}
	return model.Failf(model.ReasonConflict,
		"`sluice gc` has ended the job in the table %s, because its process did not run: run the job again", p.table.Name)
}

// Added returns the paths of the new files below the directory of the data files.
func (p Publisher) Added(ctx context.Context, a commit.StepArgs) ([]string, error) {
	plan := &Plan{Job: a.Conf.Job, DataDir: a.Conf.Out, Change: table.Change{ID: a.Conf.UUID}}
	staged, err := stagingOf(ctx, p.store, plan)
	if err != nil {
		return nil, err
	}
	files, err := staged.Files(ctx, a.Manifests)
	if a.Conf.ToTable.Hashed != nil { // the directories show no partitions, and each file has another one
		return lists.Of(publish.Finals(files), path.Base), err
	}
	return publish.Finals(files), err
}

// writeFiles records the files of the accepted attempts, and returns them.
func (r record) writeFiles(ctx context.Context, plan *Plan, manifests []model.ManifestRef) ([]table.NewFile, error) {
	staged, err := stagingOf(ctx, r.store, plan)
	if err != nil {
		return nil, err
	}
	files := newFiles{Originals: map[string]string{}}
	if files.Staged, err = staged.Files(ctx, manifests); err != nil {
		return nil, err
	}
	for i := range files.Staged {
		added, err := plan.newFile(&files.Staged[i])
		if err != nil {
			return nil, err
		}
		files.Added = append(files.Added, added)
		if f := &files.Staged[i]; len(plan.Sources) > 0 && f.Table.Original != "" {
			files.Originals[f.Final] = f.Table.Original
		}
		files.Staged[i].Table = nil // Added has it
	}
	if err := plan.CheckStrays(files.Added); err != nil {
		return nil, err
	}
	if err := plan.checkKept(files.Added); err != nil {
		return nil, err
	}
	return files.Added, r.writeNew(ctx, filesSuffix, files)
}

// newFile describes a staged file for the commit.
func (p *Plan) newFile(f *model.StagedFile) (added table.NewFile, err error) {
	if f.Table == nil {
		return added, model.Failf(model.ReasonInternal, "the task that has written %s reports no metrics", f.Final)
	}
	added = table.NewFile{Location: strings.TrimSuffix(p.DataDir, "/") + "/" + f.Final, Bytes: f.Bytes, Rows: f.Rows,
		Sorted: p.Sorted && !f.Table.Rewritten, Splits: f.Table.Splits, Rewritten: f.Table.Rewritten}
	fields := p.Fields
	if added.Rewritten {
		fields = p.RewrittenFields
	}
	if added.Stats, err = tableschema.NewStats(fields, f.Table.Columns); err != nil {
		return added, err
	}
	if p.Change.Mode != table.Compact && !added.Rewritten {
		added.Partition, err = tableschema.Partition(&p.Spec, f.Table.Values)
		return added, err
	}
	partition, known := p.Partitions[path.Clean(f.Table.Partition)]
	if !known {
		return added, model.Failf(model.ReasonInternal, "%s belongs to no partition of the plan", f.Final)
	}
	added.Partition = partition
	return added, nil
}

// files returns the result of writeFiles.
func (r record) files(ctx context.Context) (files newFiles, err error) {
	recorded, err := r.read(ctx, filesSuffix, &files)
	if err == nil && !recorded {
		err = r.ended()
	}
	return files, err
}

// place gives the staged files their names, and checks that the others exist. No reader of the table finds them before
// the commit.
func (c *Claim) place(ctx context.Context, plan *Plan, files *newFiles) error {
	staged, err := stagingOf(ctx, c.store, plan)
	if err != nil {
		return err
	}
	if err := c.placeGuards(ctx, plan, files); err != nil {
		return err
	}
	err = staged.Place(ctx, files.Staged)
	if err != nil && model.AsFailure(err, model.ReasonIO).Reason == model.ReasonFilesLost {
		return stale(err) // the undo ends the record, so the files are written again by a new plan
	}
	if err != nil {
		return err
	}
	var inPlace []table.NewFile
	for i := range files.Staged {
		if files.Staged[i].InPlace() {
			inPlace = append(inPlace, files.Added[i])
		}
	}
	return c.requireFiles(ctx, inPlace)
}

// errFileRemoved reports that a new file does not exist.
var errFileRemoved = errors.New("it was removed before the commit, as by VACUUM or a removal of orphan files")

// requireFiles checks once for each claim that the new files exist. While a job is interrupted, another program can
// remove them, because no snapshot names them.
func (c *Claim) requireFiles(ctx context.Context, files []table.NewFile) error {
	if c.hasFiles.Load() {
		return nil
	}
	missing, err := c.store.FindMissing(ctx, files)
	if missing != "" {
		return stale(fmt.Errorf("the new file %s does not exist: %w", missing, errFileRemoved))
	}
	c.hasFiles.Store(err == nil)
	return err
}

// stale returns a conflict after which the job is planned again.
func stale(err error) error {
	f := model.Failf(model.ReasonConflict, "%w", err)
	f.Stale = true
	return f
}

// commit commits the change, unless that has happened.
func (c *Claim) commit(ctx context.Context, now recorded) (r table.Result, err error) {
	if now.done != nil {
		return *now.done, nil
	}
	if now.files == nil {
		return r, c.ended()
	}
	plan, files := now.plan, now.files
	if err := c.requireFiles(ctx, files.Added); errors.Is(err, errFileRemoved) {
		// An earlier process may have committed the file, which an expiry has removed since.
		if own, committed, undoErr := c.undo(ctx, c.table, plan); committed || undoErr != nil {
			return own, undoErr
		}
		return r, err
	} else if err != nil {
		return r, err
	}
	change := plan.Change
	change.Added = files.Added
	stored := &tries{record: c.record}
	r, err = c.table.Commit(ctx, &change, stored)
	if isRefusal(err) {
		if err := stored.giveUp(ctx); err != nil {
			return r, model.Failf(model.ReasonIO, "recording that the commit has failed: %w", table.OnlyOutage(err))
		}
	}
	// An overwrite must not replace rows that it has not seen, but it sees them if it reads the table again.
	repeatable := change.Mode == table.Compact || change.Mode == table.Append || change.Mode.ChangesRows() ||
		change.ReadsAll
	switch {
	case errors.Is(err, table.ErrConflict) && repeatable:
		return r, stale(err)
	case err != nil:
		return r, err
	case r.HasKey:
		if own, committed, err := c.undo(ctx, c.table, plan); committed || err != nil {
			return own, err
		}
	}
	r.Notes = append(r.Notes, refusalNotes(ctx)...)
	return r, c.writeNew(ctx, doneSuffix, r)
}

// isRefusal reports whether a commit has failed for a reason that no repetition changes.
func isRefusal(err error) bool {
	if err == nil {
		return false
	}
	reason := model.AsFailure(err, model.ReasonIO).Reason
	return reason == model.ReasonUser || reason == model.ReasonConflict
}

// resultOf returns the result of a step that knows the outcome of the commit.
func resultOf(plan *Plan, r table.Result, spec *model.JobSpec) commit.StepResult {
	res := commit.StepResult{Table: plan.receipt(), Removed: r.Files, Notes: r.Notes}
	if r.HasKey {
		res.Nothing = spec.AppendedBefore()
		return res
	}
	res.Table.After, res.Table.DeleteFiles = r.Snapshot, r.DeleteFiles
	res.Table.CreatedIn, res.Table.CreatedCatalog = plan.CreatedIn, plan.CreatedCatalog
	if len(r.Left) > 0 {
		files, note := plan.describeLeft(r.Left)
		res.Table.LaterFiles += files
		res.Notes = append(slices.Clip(res.Notes), model.CodeOtherWriter.Note(note))
	}
	return res
}

// finish removes the new files that the commit has left out, and the snapshots and orphans that the job asks for.
func (c *Claim) finish(ctx context.Context, now recorded, spec *model.JobSpec) (commit.StepResult, error) {
	if now.done == nil {
		return commit.StepResult{}, nil
	}
	res := resultOf(now.plan, *now.done, spec)
	if err := c.removeLeft(ctx, now.plan, now.done.Left); err != nil {
		return res, err
	}
	notes, err := Expire(ctx, c.table, spec, res.Table)
	res.Notes = append(res.Notes, notes...)
	if err != nil && model.AsFailure(err, model.ReasonIO).Reason == model.ReasonUser { // no repetition helps
		res.Notes = append(res.Notes, model.CodeExpiryUnfinished.Note("no snapshots were expired: "+err.Error()))
	} else if err != nil {
		return res, err
	}
	// The plan has checked the table, and the job has committed since, so a failure is not that of the job.
	notes, err = RemoveOrphans(ctx, c.table, spec, res.Table)
	res.Notes = append(res.Notes, notes...)
	if err != nil {
		res.Notes = append(res.Notes, model.CodeCleanupFailed.Warningf("%s", table.FirstLine(err)))
	}
	return res, nil
}
