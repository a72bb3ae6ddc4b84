package work

import (
	"context"
	"errors"
	"slices"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/tablejob"
	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/dataset/table/source"
	"github.com/sluice-engine/sluice/internal/meter"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/plan/input/landing"
	"github.com/sluice-engine/sluice/plan/input/newfiles"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/smallfile"
)

// claimer implements plan.Claimer for one job.
type claimer struct {
	*Work
	job      core.PlanJob
	prepared publish.Prepared // Out is "" until this plan has a claim
	resultOf string           // the output next to which a result is staged
}

// Settle claims an output and releases it again.
func (c *claimer) Settle(ctx context.Context, out string) error {
	unpin, err := meter.Pin(ctx)
	if err != nil {
		return err
	}
	defer unpin()
	defer meter.Local(ctx, 0)()
	held, p, err := c.filesAt(out).prepare(ctx, c.job.UUID,
		publish.Order{Job: c.job.Job, Out: out, Mode: model.ModeAppend})
	if err != nil {
		return err
	}
	return c.abandon(held, p)
}

// Claim implements plan.Claimer.
func (c *claimer) Claim(ctx context.Context, p *plan.Plan, o publish.Order) (publish.Prepared, error) {
	o.Job = c.job.Job
	if p.Tasks.Staging != nil {
		if err := c.createResult(ctx); err != nil {
			return publish.Prepared{}, err
		}
	}
	held, prepared, err := c.filesAt(o.Out).prepare(ctx, p.Tasks.Conf.UUID, o)
	if held != nil {
		c.prepared = prepared
		c.keep(o.Job, held)
	}
	return prepared, err
}

// Begin implements plan.Claimer.
func (c *claimer) Begin(ctx context.Context, p *plan.Plan) (j layout.Job, err error) {
	j = p.Tasks
	var list *readlist.File
	if p.Table != nil {
		if list, err = c.beginInTable(ctx, p, &j); err != nil {
			return j, err
		}
		ctx = storage.WithEncryption(ctx, j.Conf.Encryption())
	} else {
		list, j.List = newfiles.NextList(p.Survey, &j)
	}
	j.Conf.Out = c.prepared.Out
	j.Conf.StagingDir, j.Conf.ShareToken = c.prepared.StagingDir, c.prepared.ShareToken
	if p.Table == nil { // a table has done that with its record
		err = c.concealStaging(ctx, &j)
	}
	if err == nil && list != nil {
		err = c.concealList(ctx, j.List.Dir, j.Conf.Out)
	}
	if err == nil && list != nil {
		j.List.Draft, err = c.lists().WriteDraft(ctx, j.List.Dir, list)
	}
	if err == nil {
		err = c.writeMasks(ctx, &j)
	}
	if err == nil && j.Staging != nil {
		err = c.writeHandover(ctx, p)
	}
	if err == nil {
		j.Notes = append(j.Notes, c.notesOnDefaultKey(ctx, &j.Conf)...)
	}
	return j, err
}

// Abandon implements plan.Claimer.
func (c *claimer) Abandon() (err error) {
	defer func() { err = errors.Join(err, c.removeResult(context.Background(), c.job.Job)) }()
	if c.prepared.Out == "" { // a claim that the job has from an earlier plan is not ours to remove
		return nil
	}
	if held := c.take(c.job.Job); held != nil {
		return c.abandon(held, c.prepared)
	}
	return nil
}

func (c *claimer) abandon(held claim, p publish.Prepared) error {
	err := held.Abandon(p.StagingDir)
	if err != nil {
		c.mayHaveClaim(c.job.Job, held)
	}
	return err
}

// beginInTable writes the record of a job, which excludes no other writer, and returns the next version of its read
// list.
func (c *claimer) beginInTable(ctx context.Context, p *plan.Plan, j *layout.Job) (list *readlist.File, err error) {
	t, err := c.openTable(ctx, p)
	if err != nil {
		return nil, err
	}
	snapshot, err := c.establish(ctx, t, p, j)
	if err != nil {
		return nil, errors.Join(err, t.Close())
	}
	to := p.Changes.Table
	record := &tablejob.Plan{
		Job: c.job.Job, Table: t.Ref, Location: snapshot.Location, DataDir: snapshot.DataDir,
		Encryption: snapshot.Encryption,
		Change:     table.Change{ID: j.Conf.UUID, Base: snapshot.Base, Properties: to.Properties},
		Fields:     to.Fields, Partitions: to.Partitions, Spec: *source.SpecOf(snapshot, snapshot.Spec),
		Sorted: to.Sorted, Later: to.Later, RewrittenFields: to.RewrittenFields,
	}
	if to.Snapshot.Base.New {
		record.CreatedIn, record.CreatedCatalog = snapshot.Location, snapshot.NewCatalog
	}
	if j.Replacement.ChangesRows {
		record.Specs = snapshot.Specs
	}
	if p.Job.Once {
		record.Change.Key = p.Job.KeyHash()
	}
	record.Replace(j.Replacement, p.Partitions)
	record.SetReplaced(to.Snapshot)
	j.Replacement.Files, j.Replacement.Watched = nil, nil // the record has what the commit needs of them
	list, j.List = newfiles.NextList(p.Survey, j)
	if list != nil {
		record.Change.List, record.Change.ListBase = j.List.Version, j.List.Base
		record.Change.StartsList = j.List.Starts()
	}
	held, prepared, err := tablejob.Prepare(storage.WithEncryption(ctx, snapshot.Encryption), t, tablejob.Home(snapshot),
		record)
	if err != nil {
		return nil, err
	}
	c.keep(c.job.Job, held)
	c.prepared = publish.Prepared{Out: snapshot.DataDir, StagingDir: prepared.StagingDir, ShareToken: prepared.ShareToken}
	writings := []*model.TableWriting{j.Conf.ToTable} // the last stage of a query shares the value
	if j.Change != nil && j.Change.Conf.ToTable != nil {
		writings = append(writings, j.Change.Conf.ToTable)
	}
	for _, w := range writings {
		w.Record, w.Tag = prepared.Record, prepared.Tag
		w.Staged, w.Private = prepared.Staged, prepared.Private
	}
	return list, nil
}

// establish returns the snapshot on which a job commits. If the table must exist before the job writes, establish
// creates it, and completes the plan with what the catalog states only then.
func (w *Work) establish(ctx context.Context, t *locate.Opened, p *plan.Plan,
	j *layout.Job) (*table.Snapshot, error) {
	snapshot, err := t.Establish(ctx, p.Changes.Table.Snapshot)
	if err != nil {
		return nil, err
	}
	if snapshot != p.Changes.Table.Snapshot {
		j.Notes = append(j.Notes, model.CodeTableCommit.Notef(
			"table %s was created before its rows were written, because the catalog "+
				"refuses stage-create", t.Name))
		if p.Landing != nil {
			p.Landing.Dir = landing.TableDir(snapshot, p.Job.ReadList)
			j.Landing = p.Landing.Receipt()
		}
	}
	if p.Landing != nil && p.Changes.Table.Snapshot.Base.New { // the plan has checked a table that existed
		if err := landing.CheckTableDir(ctx, t.Store, &p.Job, snapshot); err != nil {
			return nil, err
		}
	}
	for _, note := range slices.Concat(snapshot.Notes, snapshot.SettingNotes) {
		if t.Format == model.TableIceberg && !slices.Contains(j.Notes, note) { // such as those about its catalog
			j.Notes = append(j.Notes, note)
		}
	}
	j.Conf.ToTable.Encryption = snapshot.Encryption // the last stage of a query shares the value
	j.Conf.ToTable.Hashed = snapshot.Hashed
	return snapshot, nil
}

// writeMasks moves the bitmaps of a plan to its staging directory, where tasks read them. The output must be claimed.
// The file is durable before the journal has the plan, and is removed with the staging directory. It replaces that of
// an earlier plan of the job, whose coordinator has ended before it could record the plan.
func (w *Work) writeMasks(ctx context.Context, j *layout.Job) error {
	if j.Change == nil || len(j.Change.Masks) == 0 {
		return nil
	}
	ctx = storage.WithEncryption(ctx, j.Conf.Encryption())
	path := j.Conf.MasksPath()
	files := smallfile.Store{FS: w.FS, Buckets: w.Stores}
	if err := files.Replace(ctx, path, j.Change.Masks); err != nil {
		// The answer to a request can be lost, and the claim on a bucket is abandoned without a search for objects.
		err = errors.Join(err, files.Remove(context.WithoutCancel(ctx), path))
		return model.Failf(model.AsFailure(err, model.ReasonIO).Reason, "storing which rows the job leaves out: %w", err)
	}
	j.Change.Masks = nil
	return nil
}
