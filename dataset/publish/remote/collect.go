package remote

import (
	"context"
	"errors"
	"path"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/storage"
)

// Collect finishes or undoes the publications of dead jobs in the outputs at and below a URL, as publish.Collect does
// in directories.
func Collect(ctx context.Context, buckets Buckets, dir string, s publish.Sweep) ([]publish.Leftover, error) {
	p, err := openPlace(ctx, buckets, dir, s.Job, string(s.Job)) // the UUID is not used for any file
	if err != nil {
		return nil, err
	}
	outs, hidden, err := p.bucket.Outputs(ctx, p.prefix)
	if err != nil {
		return nil, err
	}
	for _, key := range hidden {
		if s.Rows != nil && publish.IsRows(path.Base(key)) {
			s.Rows(key)
		}
	}
	var found []publish.Leftover
	var errs []error
	for _, out := range outs {
		o := p
		o.prefix, o.url = out, p.at(strings.TrimSuffix(out, "/"))
		if s.Output != nil {
			s.Output(o.url.String())
		}
		left, err := o.collect(ctx, s)
		if left != nil {
			found = append(found, *left)
		}
		errs = append(errs, err)
	}
	return found, errors.Join(errs...)
}

// collect handles one output.
func (p place) collect(ctx context.Context, s publish.Sweep) (*publish.Leftover, error) {
	left, err := p.collectJob(ctx, s)
	if err == nil && !s.DryRun && (left == nil || left.Fate != publish.FateAlive) {
		err = p.removeOutcomes(ctx, s.OlderThan)
	}
	return left, err
}

// removeOutcomes removes what shows suspended processes the outcome of their jobs. These objects are empty. A commit
// object that arrived after its job was undone has no record.
func (p place) removeOutcomes(ctx context.Context, olderThan time.Duration) error {
	objects, err := p.bucket.List(ctx, p.control())
	if err != nil {
		return err
	}
	recorded := map[string]bool{}
	for _, o := range objects {
		recorded[o.Key] = true
	}
	var keys []string
	for _, o := range objects {
		name := strings.TrimPrefix(o.Key, p.control())
		if job, isCommit := strings.CutPrefix(name, commitPrefix); isCommit &&
			!recorded[p.control()+recordPrefix+job+recordSuffix] {
			o.Size = 0
		}
		for _, prefix := range []string{commitPrefix, finishedPrefix, recordPrefix} {
			if o.Size == 0 && strings.HasPrefix(name, prefix) && time.Since(time.Unix(0, o.ModTime)) >= olderThan {
				keys = append(keys, o.Key)
			}
		}
	}
	if err := p.bucket.DeleteAll(ctx, keys); err != nil {
		return err
	}
	return p.tidy(ctx, keys)
}

// collectJob ends the publication of the job that has claimed the output.
func (p place) collectJob(ctx context.Context, s publish.Sweep) (*publish.Leftover, error) {
	c := p.newClaim()
	left, ended, err := c.Examine(ctx, s)
	if err != nil || !ended {
		return left, err
	}
	if err := c.take(ctx); err != nil {
		return nil, err
	}
	return left, c.End()
}

// Staged counts the files that the job is uploading or has uploaded, and the bytes of the files in the manifests of its
// finished tasks.
func (p place) Staged(ctx context.Context) (files, bytes int64, err error) {
	uploads, err := p.uploads(ctx)
	if err != nil {
		return 0, 0, err
	}
	for _, u := range uploads {
		if strings.Contains(u.Key, p.uuid) {
			files++
		}
	}
	manifests, err := p.manifests(ctx)
	if err != nil {
		return 0, 0, err
	}
	for _, m := range manifests {
		b, _, err := p.bucket.Get(ctx, m.Key)
		if storage.IsKind(err, storage.NotFound) {
			continue
		}
		if err != nil {
			return 0, 0, err
		}
		list, err := publish.ParseManifest(b)
		if err != nil {
			return 0, 0, err
		}
		for i := range list {
			if !list[i].InPlace() {
				bytes += list[i].Bytes
			}
		}
	}
	return files, bytes, nil
}
