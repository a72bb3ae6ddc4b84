package work

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish/rows"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/smallfile"
)

// A job stages the result of its queries in a directory of package rows, which exists from its claim to its cleanup. On
// a cluster that lies next to the output, where all executors reach it.

// StagingDir implements plan.Claimer.
func (c *claimer) StagingDir(out string) (string, error) {
	switch {
	case c.ResultSpace != nil:
		dir, err := c.ResultSpace()
		if err != nil {
			return "", err
		}
		c.resultOf = filepath.Join(dir, "result")
		return rows.PathOfJob(c.resultOf, c.job.Job)
	case out == "":
		return "", model.Failf(model.ReasonUser, "a cluster stores the query's result next to %s, which has no "+
			"directory yet: create the table first, or run the job without a coordinator", c.job.Spec.Out)
	}
	c.resultOf = out
	dir, err := rows.PathOfJob(out, c.job.Job)
	if err == nil {
		err = c.Guard.CheckOutput(dir)
	}
	return dir, err
}

func (c *claimer) createResult(ctx context.Context) error {
	d, err := rows.CreateForJob(ctx, c.FS, c.Stores, c.resultOf, c.job.Job)
	if err != nil {
		return err
	}
	c.keepResult(c.job.Job, d)
	return d.Conceal(ctx)
}

func (c *claimer) writeHandover(ctx context.Context, p *plan.Plan) error {
	path, content, err := p.Handover()
	if err != nil {
		return err
	}
	files := smallfile.Store{FS: c.FS, Buckets: c.Stores}
	return files.Replace(storage.WithEncryption(ctx, p.Tasks.Conf.Encryption()), path, content)
}

// resultDirOf returns the directory in which a planned job stages a result; "" if it writes its output.
func resultDirOf(conf *model.JobConf) string {
	dir := conf.Out[:max(strings.LastIndexByte(conf.Out, '/'), 0)]
	if !rows.IsOfJob(dir, conf.Job) {
		return ""
	}
	return dir
}

// adoptResult keeps gc from the staged result of a job after a restart, if the job has one.
func (w *Work) adoptResult(ctx context.Context, conf *model.JobConf) error {
	dir := resultDirOf(conf)
	if dir == "" {
		return nil
	}
	d, err := rows.Adopt(ctx, w.FS, w.Stores, dir)
	if err == nil {
		w.keepResult(conf.Job, d)
	}
	return err
}

func (w *Work) keepResult(job model.JobID, d *rows.Dir) {
	if earlier := w.takeResult(job); earlier != nil {
		earlier.Leave()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.results[job] = d
}

func (w *Work) takeResult(job model.JobID) *rows.Dir {
	w.mu.Lock()
	defer w.mu.Unlock()
	d := w.results[job]
	delete(w.results, job)
	return d
}

// removeResult removes the staged result of a job, if it has one.
func (w *Work) removeResult(ctx context.Context, job model.JobID) error {
	if d := w.takeResult(job); d != nil {
		return d.Remove(ctx)
	}
	return nil
}
