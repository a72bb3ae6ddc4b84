package embedded

import (
	"context"
	"errors"
	"io"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/rows"
	"github.com/sluice-engine/sluice/formats/spool"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/stores"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Handover stores arriving rows next to the output of a job, where the executors of a cluster read them. The caller
// must call Done after the job.
type Handover struct {
	*spool.Dir

	rows   *rows.Dir
	stores *stores.Set
}

// NewHandover makes the directory for the rows of a job, and changes the job's spec to read from it. Like NewSpool it
// checks the spec and its output first. ctx applies to all rows.
func NewHandover(ctx context.Context, spec *model.JobSpec) (h *Handover, err error) {
	if name, inCatalog := spec.InCatalog(spec.Out); inCatalog {
		return nil, model.Failf(model.ReasonUser, "rows for a cluster are stored next to the output, and the table %s is no "+
			"directory: run the job without a coordinator, or write the rows to files first", name)
	}
	if err := checkArrivedNames(spec); err != nil {
		return nil, err
	}
	if err := work.CheckOutput(ctx, vfs.OS, spec); err != nil {
		return nil, err
	}
	h = &Handover{stores: process.OpenStores(work.CollectMemory)}
	if h.rows, err = rows.Create(ctx, vfs.OS, h.stores, spec.Out, publish.ThisProcess()); err != nil {
		return nil, errors.Join(err, h.stores.Close())
	}
	if err := h.rows.ConcealOwn(ctx); err != nil {
		return nil, h.Done(err)
	}
	h.Dir = &spool.Dir{FS: h.rows.FS(ctx), Path: h.rows.Dir()}
	readArrived(spec, h.rows.Path)
	return h, nil
}

// Submitted records the job that reads the rows, so that gc keeps them while it runs, also if this process dies.
func (h *Handover) Submitted(ctx context.Context, job model.JobID) error {
	return h.rows.Submitted(ctx, job)
}

// Done removes the rows, and returns err with the errors of that.
func (h *Handover) Done(err error) error {
	return errors.Join(err, h.rows.Remove(context.Background()), h.stores.Close())
}

// HoldRows makes the directory for rows that other processes write, for a job that writes to out. It calls made with
// the path, and removes the directory when the process with the given number has ended. It returns when the directory
// does not exist any more.
func HoldRows(ctx context.Context, out string, pid int, made func(path string) error) (err error) {
	if out, err = storage.Absolute(out); err != nil {
		return err
	}
	set := process.OpenStores(work.CollectMemory)
	defer func() { err = errors.Join(err, set.Close()) }()
	d, err := rows.Create(ctx, vfs.OS, set, out, publish.ProcessOf(pid))
	if err != nil {
		return err
	}
	if err = d.ConcealOwn(ctx); err == nil {
		err = made(d.Path)
	}
	if err != nil {
		return errors.Join(err, d.Remove(ctx))
	}
	return d.Hold(ctx)
}

// PutRows stores a file in the directory of HoldRows, which is in a bucket.
func PutRows(ctx context.Context, url, name string, content io.Reader) error {
	return withRows(ctx, url, func(p rows.Prefix) error { return p.Put(ctx, name, content) })
}

// RemoveRows removes the directory of HoldRows, which is in a bucket.
func RemoveRows(ctx context.Context, url string) error {
	return withRows(ctx, url, func(p rows.Prefix) error { return p.Remove(ctx) })
}

func withRows(ctx context.Context, url string, do func(rows.Prefix) error) error {
	set := process.OpenStores(work.CollectMemory)
	p, err := rows.OpenPrefix(ctx, set, url)
	if err == nil {
		err = do(p)
	}
	return errors.Join(err, set.Close())
}
