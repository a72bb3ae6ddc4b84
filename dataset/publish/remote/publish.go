package remote

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Publisher performs publish steps in buckets, as publish.Publisher does in directories. Every step can be repeated
// after a crash or an error, and is durable before the next step.
type Publisher struct {
	Buckets Buckets
	Measure publish.MeasureFunc
	// MayHoldKeys is needed for a job with layout.Replacement.Keys.
	MayHoldKeys publish.KeysFunc
	// Check is step 3. It compares the new files with the input, as for local files. Paths in the arguments have the
	// form of storage.URL.Path. found are the objects in the output.
	Check func(ctx context.Context, found []storage.Info, a commit.StepArgs) (commit.StepResult, error)
}

// record is the publish record: the files that the job adds and removes.
type record struct {
	Job       model.JobID         `json:"job"`
	UUID      string              `json:"uuid"`      // part of the names of the files to add
	Manifests []model.ManifestRef `json:"manifests"` // list the files to add
	Remove    []layout.OldFile    `json:"remove"`
	// Compaction is commit.StepArgs.Compacts, for the process that finishes the publication.
	Compaction bool `json:"compaction,omitempty"`
	// Glue is set if the output is a table whose partitions are listed there.
	Glue *registration `json:"glue,omitempty"`
}

// Do performs one step.
func (p *Publisher) Do(ctx context.Context, step commit.Step, a commit.StepArgs) (res commit.StepResult, err error) {
	if step == commit.Cleanup && a.Conf.StagingDir == "" {
		return res, nil // the job was not planned yet, so nothing is staged
	}
	l, err := openPlace(ctx, p.Buckets, a.Conf.Out, a.Conf.Job, a.Conf.UUID)
	if err != nil {
		return res, err
	}
	a = publish.WithMarkers(step, a)
	switch step {
	case commit.Record:
		return l.writeRecord(ctx, a, p.Measure)
	case commit.Rename:
		return res, l.complete(ctx, a)
	case commit.Check:
		found, err := l.bucket.List(ctx, l.prefix)
		if err != nil {
			return res, err
		}
		a.Conf.Out = l.at(strings.TrimSuffix(l.prefix, "/")).Path()
		return p.Check(ctx, found, a)
	case commit.Commit:
		if res, err = l.checkLast(ctx, a, p.Measure, p.MayHoldKeys); err == nil {
			err = l.define(ctx, a)
		}
		if err == nil {
			err = l.commitJob(ctx)
		}
	case commit.Finish:
		res.Notes, err = l.finish(ctx, a)
	case commit.Undo:
		res.Committed, err = l.undo(ctx)
	case commit.Cleanup:
		err = l.cleanup(ctx)
	default:
		err = model.Failf(model.ReasonInternal, "unknown publish step %q", step)
	}
	return res, err
}

// writeRecord is step 1: it writes the publish record.
func (p place) writeRecord(ctx context.Context, a commit.StepArgs,
	measure publish.MeasureFunc) (commit.StepResult, error) {
	var files []model.StagedFile
	var control []string
	var earlier *record
	reads := []func() error{func() (err error) {
		files, err = p.added(ctx, a.Manifests)
		return err
	}}
	if publish.MayAddMarkers(a) {
		reads = append(reads, func() (err error) {
			_, control, err = p.controlObjects(ctx)
			return err
		}, func() (err error) {
			earlier, _, err = p.readRecord(ctx)
			return err
		})
	}
	err := parallel.All(reads...)
	if err == nil {
		err = publish.CheckDifferentNames(a.Conf.Spec.FileName, files)
	}
	if err != nil {
		return commit.StepResult{}, err
	}
	r := record{Job: p.job, UUID: p.uuid, Manifests: a.Manifests, Compaction: a.Compacts()}
	removed, err := publish.Removed(a, files)
	if err != nil {
		return commit.StepResult{}, err
	}
	if r.Glue, err = p.planRegistration(ctx, a, publish.Finals(files), removed); err != nil {
		return commit.StepResult{}, err
	}
	paths, err := publish.MarkersAmong(control).New(p.url.String(), a, files, removed, func() ([]layout.OldFile, error) {
		now, _, err := p.list(ctx)
		return now, err
	})
	if err != nil {
		return commit.StepResult{}, err
	}
	res, err := measure.Result(ctx, a, removed, files)
	if err != nil {
		return commit.StepResult{}, err
	}
	r.Remove = publish.Recorded(removed)
	var markers model.ManifestRef
	if len(paths) > 0 {
		if markers, err = p.stageMarkers(ctx, a, earlier, paths); err != nil {
			return commit.StepResult{}, err
		}
	}
	if markers.Path != "" {
		r.Manifests = append(slices.Clip(r.Manifests), markers)
	}
	b, err := json.Marshal(r)
	if err != nil {
		return commit.StepResult{}, err
	}
	isOwn := func(existing []byte) bool { return bytes.Equal(existing, b) || bytes.Equal(existing, earlierForm(b)) }
	if _, err := p.bucket.PutAbsent(ctx, p.record(), b, isOwn); err != nil {
		return commit.StepResult{}, err
	}
	res.Record = commit.RecordRef{Path: p.at(p.record()).String(), Bytes: int64(len(b)),
		CRC: crc32.Checksum(b, castagnoli), Markers: markers}
	return res, nil
}

// Added returns the paths below the output of the files that a job adds. It can be called until step commit.Finish.
func (p *Publisher) Added(ctx context.Context, a commit.StepArgs) ([]string, error) {
	l, err := openPlace(ctx, p.Buckets, a.Conf.Out, a.Conf.Job, a.Conf.UUID)
	if err != nil {
		return nil, err
	}
	files, err := l.added(ctx, a.Manifests)
	return publish.Finals(files), err
}

// added returns the staged files of a job.
func (p place) added(ctx context.Context, manifests []model.ManifestRef) ([]model.StagedFile, error) {
	lists := make([][]model.StagedFile, len(manifests))
	err := parallel.Each(ctx, atOnce, len(manifests), func(i int) error {
		m := manifests[i]
		u, ok := storage.FromPath(m.Path)
		if !ok || !strings.HasPrefix(u.Key, p.stage()) {
			return model.Failf(model.ReasonInternal, "manifest %s does not belong to job %s", m.Path, p.job)
		}
		b, _, err := p.bucket.Get(ctx, u.Key)
		if err != nil {
			return err
		}
		if int64(len(b)) != m.Bytes || crc32.Checksum(b, castagnoli) != m.CRC {
			return model.Failf(model.ReasonCorruption,
				"manifest %s is damaged: its length or checksum differs from the reported one", u)
		}
		lists[i], err = publish.ParseManifest(b)
		return err
	})
	var files []model.StagedFile
	for _, l := range lists {
		files = append(files, l...)
	}
	return files, err
}

// upload returns the upload of a staged file, as its manifest records it.
func (p place) upload(f *model.StagedFile) (s storage.Staged, err error) {
	if err = json.Unmarshal(f.Upload, &s); err == nil {
		err = s.Validate()
	}
	if err == nil && (s.Key != p.prefix+f.Final || s.Bytes != f.Bytes) {
		err = fmt.Errorf("it is about %d bytes of %s", s.Bytes, p.at(s.Key))
	}
	if err != nil {
		return s, model.Failf(model.ReasonCorruption, "the manifest does not describe the upload of %s: %w",
			p.at(p.prefix+f.Final), err)
	}
	return s, nil
}

// complete is step 2: every staged file becomes an object. First it lists the output again: a file that was added since
// the plan may be a conflict, because it would be lost or mixed with the new files.
func (p place) complete(ctx context.Context, a commit.StepArgs) error {
	var files []model.StagedFile
	var now []layout.OldFile
	var holds holdsByPath
	err := parallel.All(func() (err error) {
		files, err = p.added(ctx, a.Manifests)
		return err
	}, func() (err error) {
		now, holds, err = p.listOwn(ctx, a)
		return err
	})
	if err != nil {
		return err
	}
	if err := publish.CheckLate(a, now, publish.Finals(files)); err != nil {
		return err
	}
	// A job that can leave partitions out does so in step 4, because step 3 checks all of its files.
	if err := (publish.Left{}).Add(a, publish.Changed(publish.Watched(&a.Replacement), now), files); err != nil {
		return err
	}
	if len(holds) > 0 { // only now are the partitions known that the job replaces
		removed, err := publish.Removed(a, files)
		if err == nil {
			err = holds.check(p.url.String(), removed)
		}
		if err != nil {
			return err
		}
	}
	return p.completeAll(ctx, files)
}

// readRecord returns nil if there is no record.
func (p place) readRecord(ctx context.Context) (*record, storage.Info, error) {
	b, info, err := p.bucket.Get(ctx, p.record())
	empty := err == nil && len(b) == 0
	if storage.IsKind(err, storage.NotFound) || empty {
		return nil, info, nil
	}
	if err != nil {
		return nil, info, err
	}
	var r record
	if err := json.Unmarshal(withoutArray(b), &r); err != nil {
		return nil, info, model.Failf(model.ReasonCorruption, "%s: %w", p.at(p.record()), err)
	}
	return &r, info, nil
}

// hasFiles reports whether the output contains files of the job.
func (p place) hasFiles(ctx context.Context) (bool, error) {
	files, _, err := p.list(ctx)
	return publish.HasFilesOf(files, p.uuid), err
}

// withdraw reverts step 2, after revoke, and removes the record.
func (p place) withdraw(ctx context.Context, r *record) error {
	files, err := p.added(ctx, r.Manifests)
	if err != nil {
		return err
	}
	if err := p.withdrawAll(ctx, files); err != nil {
		return err
	}
	return p.bucket.DeleteAll(ctx, []string{p.record()})
}

// cleanup removes everything of the job except data; then the caller releases the claim.
func (p place) cleanup(ctx context.Context) error {
	// The record is removed first, because it cannot be processed without the manifests.
	return storage.WhileChecking(ctx, func() error { return p.bucket.DeleteAll(ctx, []string{p.record()}) },
		func(ctx context.Context) error { return p.removeStaged(ctx, p.probe(), p.commit(), p.finished()) })
}

// abortOwn aborts those of some uploads that belong to the job. The others belong to other programs.
func (p place) abortOwn(ctx context.Context, uploads []storage.PendingUpload) error {
	uploads = slices.DeleteFunc(uploads, func(u storage.PendingUpload) bool { return !strings.Contains(u.Key, p.uuid) })
	err := parallel.Each(ctx, p.changesAtOnce(), len(uploads), func(i int) error {
		return p.bucket.AbortUpload(ctx, uploads[i].Key, uploads[i].UploadID)
	})
	if err != nil {
		return err
	}
	return p.tidy(ctx, lists.Of(uploads, func(u storage.PendingUpload) string { return u.Key }))
}

// removeStaged removes the uploads and the manifests of the job, and some other objects. Uploads remain from attempts
// that could not be asked to abort them.
func (p place) removeStaged(ctx context.Context, keys ...string) error {
	var staged []storage.Info
	err := parallel.All(func() error {
		uploads, err := p.uploads(ctx)
		if err != nil {
			return err
		}
		return p.abortOwn(ctx, uploads)
	}, func() (err error) {
		staged, err = p.bucket.List(ctx, p.stage())
		return err
	})
	if err != nil {
		return err
	}
	for i := range staged {
		keys = append(keys, staged[i].Key)
	}
	if err := p.bucket.DeleteAll(ctx, keys); err != nil {
		return err
	}
	return p.bucket.RemoveEmptyDirectories(ctx, p.control(), p.stage()+"manifest")
}

// tidy removes the directories in the output that the removal of some keys has left empty.
func (p place) tidy(ctx context.Context, keys []string) error {
	// Summary files above the output have ".." in their paths.
	inside := slices.DeleteFunc(keys, func(key string) bool { return strings.HasPrefix(key, p.prefix+"../") })
	return p.bucket.RemoveEmptyDirectories(ctx, p.prefix, inside...)
}

// tidyAdded is tidy for files that were withdrawn.
func (p place) tidyAdded(ctx context.Context, files []model.StagedFile) error {
	return p.tidy(ctx, lists.Of(publish.Finals(files), func(rel string) string { return p.prefix + rel }))
}

// manifests returns the manifests of all finished tasks.
func (p place) manifests(ctx context.Context) ([]storage.Info, error) {
	found, err := p.bucket.List(ctx, p.stage())
	isMasks := func(o storage.Info) bool { return model.IsMasksFile(strings.TrimPrefix(o.Key, p.stage())) }
	return slices.DeleteFunc(found, isMasks), err
}

// abortStaged aborts the uploads of all finished tasks. Not every store lists all of them.
func (p place) abortStaged(ctx context.Context) error {
	manifests, err := p.manifests(ctx)
	if err != nil {
		return err
	}
	return parallel.Each(ctx, atOnce, len(manifests), func(i int) error {
		b, _, err := p.bucket.Get(ctx, manifests[i].Key)
		if storage.IsKind(err, storage.NotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		files, err := publish.ParseManifest(b)
		if err != nil {
			return nil //nolint:nilerr // the rule of the bucket removes uploads that are not known
		}
		for f := range files {
			if s, err := p.upload(&files[f]); err == nil && !files[f].InPlace() {
				if err := p.bucket.AbortUpload(ctx, s.Key, s.UploadID); err != nil {
					return err
				}
			}
		}
		return p.tidyAdded(ctx, files)
	})
}

// uploads returns the uploads below the output that were neither completed nor aborted. It returns none if the process
// may not list them. Staged files are known from the manifests; the others remain until the lifecycle rule of the
// bucket removes incomplete uploads.
func (p place) uploads(ctx context.Context) ([]storage.PendingUpload, error) {
	uploads, err := p.bucket.ListUploads(ctx, p.prefix)
	if storage.IsKind(err, storage.Denied, storage.Unsupported) {
		return nil, nil
	}
	return uploads, err
}
