package tablejob

import (
	"context"
	"errors"
	"path/filepath"
	"sync/atomic"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/protection"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// heartbeat is the content of the file that shows that a job runs.
type heartbeat struct {
	Process publish.Process `json:"process"`
	Beat    int64           `json:"beat"`
	// Ended replaces the removal of the file where that is forbidden. Tidy then reports that all attempts of the job were
	// accepted, so that no search can find a file.
	Ended bool `json:"ended,omitempty"`
	Tidy  bool `json:"tidy,omitempty"`
}

// Claim is the record of a job that this process runs. It also carries out the steps of the publication.
type Claim struct {
	record
	table   *locate.Opened
	ctx     context.Context // for the record; not cancelled together with the job
	renewal *publish.Renewal
	// adopted reports that another process, or another claim, has begun the job.
	adopted bool
	// hasFiles reports that the new files were found while this claim was held.
	hasFiles atomic.Bool
}

// Prepared has the fields of model.JobConf that a claim determines.
type Prepared struct {
	Record, StagingDir, ShareToken, Tag string
	Staged, Private                     bool
}

// Prepare writes the record of a job to the Home of a table, and prepares its staging. The claim closes the table.
// After an error nothing of the job is left, and the table is closed.
func Prepare(ctx context.Context, t *locate.Opened, location string, p *Plan) (_ *Claim, r Prepared, err error) {
	const nonce = 8 // characters of a UUID
	p.Tag = uuid.NewString()[:nonce]
	name := recordPrefix + string(p.Job) + "_" + p.Tag
	ctx = storage.WithOptionalCleanup(ctx) // the cleanup of the job reports that it may not remove files
	c, err := begin(ctx, t, record{store: t.Store, dir: controlDir(location), name: name})
	if err != nil {
		return nil, r, err
	}
	if r, err = c.prepare(ctx, p); err != nil {
		return nil, r, errors.Join(err, c.Abandon(""))
	}
	return c, r, nil
}

func (c *Claim) prepare(ctx context.Context, p *Plan) (r Prepared, err error) {
	staged, err := stagingOf(ctx, c.store, p)
	if err != nil {
		return r, err
	}
	if err := c.writeNew(ctx, planSuffix, p); err != nil {
		return r, err
	}
	err = storage.Together(c.dir, func() error { return storage.SkipForbidden(ctx, c.removeEarlierPlans(ctx, p.Job)) },
		func() error { return staged.Prepare(ctx) })
	if err != nil {
		return r, err
	}
	r = Prepared{Record: c.at(""), StagingDir: staged.Dir(), Tag: p.Tag, Staged: p.createsDelta()}
	if storage.IsURL(p.DataDir) {
		return r, nil
	}
	if r.Private, err = protection.Conceal(ctx, c.store.FS, r.StagingDir, p.Paths()); err != nil {
		return r, err
	}
	r.ShareToken = uuid.NewString()
	return r, vfs.ReplaceFile(c.store.FS, filepath.Join(r.StagingDir, model.ShareTokenFile), []byte(r.ShareToken))
}

// removeEarlierPlans removes the records of a job whose coordinator ended before its journal had the plan.
func (c *Claim) removeEarlierPlans(ctx context.Context, job model.JobID) error {
	all, err := recordsIn(ctx, c.store, c.dir)
	if err != nil {
		return err
	}
	for _, r := range all {
		if r.job == job && r.name != c.name && !r.publishes {
			if err := r.remove(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// Adopt continues a planned job in this process. It succeeds also if the job has been ended; its steps report that.
func Adopt(ctx context.Context, fsys vfs.FS, conf *model.JobConf) (*Claim, error) {
	ctx = storage.WithEncryption(ctx, conf.Encryption())
	r := recordAt(readfs.TableStore(fsys), conf.ToTable.Record)
	t, err := locate.Open(fsys, &conf.Spec, locate.Output(&conf.Spec, r.table()))
	if err != nil {
		return nil, err
	}
	if storage.IsURL(r.dir) {
		if err := t.Connect(ctx); err != nil {
			return nil, errors.Join(err, t.Close())
		}
	}
	c, err := begin(storage.WithOptionalCleanup(ctx), t, r)
	if err == nil {
		c.adopted = true
	}
	return c, err
}

// begin writes the heartbeat of a job, and renews it. After an error the table is closed.
func begin(ctx context.Context, t *locate.Opened, r record) (*Claim, error) {
	beat := heartbeat{Process: publish.ThisProcess()}
	if err := table.WhileRemoved(func() error { return r.writeNew(ctx, aliveSuffix, beat) }); err != nil {
		return nil, errors.Join(model.Failf(model.AsFailure(err, model.ReasonUser).Reason,
			"the table %s cannot be written: %w", t.Name, err), t.Close())
	}
	c := &Claim{record: r, table: t, ctx: context.WithoutCancel(ctx)}
	c.renewal = publish.Renew(c.ctx, func(ctx context.Context) bool {
		beat.Beat++
		_ = r.write(ctx, aliveSuffix, beat) // without a heartbeat gc can end the job, which its commit detects
		return true
	})
	return c, nil
}

// Close stops the heartbeat. The record stays, for the process that continues the job.
func (c *Claim) Close() error {
	c.renewal.Stop()
	return c.table.Close()
}

// Release is Close for a job that cannot be ended now. gc may end it although this process still runs.
func (c *Claim) Release() error {
	closeErr := c.Close()
	err := c.store.Remove(c.ctx, c.at(aliveSuffix))
	if storage.IsForbidden(err) {
		err = c.write(c.ctx, aliveSuffix, heartbeat{Ended: true})
	}
	return errors.Join(closeErr, err)
}

// End ends the claim of a job after its cleanup.
func (c *Claim) End() error { return c.Close() }

// Abandon undoes Prepare for a job that does not begin.
func (c *Claim) Abandon(string) error { return errors.Join(c.Close(), c.cleanup(c.ctx, leftovers{})) }
