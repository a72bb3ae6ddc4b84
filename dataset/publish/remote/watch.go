package remote

import (
	"cmp"
	"context"
	"encoding/json"
	"path"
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

// checkLast is the last check before the commit point. It returns a conflict if another program has changed what the
// job replaces or depends on, or takes the directories with such changes out of the publication.
func (p place) checkLast(ctx context.Context, a commit.StepArgs, measure publish.MeasureFunc,
	mayHoldKeys publish.KeysFunc) (res commit.StepResult, err error) {
	r := &a.Replacement
	watched := publish.Watched(r)
	// Step 2 has found late files. Since then only the renaming of an old file can have mixed old and new rows.
	checksScope := r.Scope != layout.ScopeFiles && slices.ContainsFunc(r.Files, publish.IsData)
	var now []layout.OldFile
	err = parallel.All(func() error {
		if !publish.HasMarkers(a) {
			return nil
		}
		return p.permitMarkers(ctx, a)
	}, func() (err error) {
		if checksScope || r.Keys != nil {
			now, _, err = p.listOwn(ctx, a)
		} else if len(watched) > 0 {
			now, err = p.find(ctx, lists.Of(watched, func(f layout.OldFile) string { return f.Path }), r.NumListed)
		}
		return err
	})
	if err != nil {
		return res, err
	}
	changed := publish.Changed(watched, now)
	withKeys, err := mayHoldKeys.Find(ctx, a, now, func(rel string) bool { return strings.Contains(rel, p.uuid) })
	if err != nil || (!checksScope && len(changed) == 0 && withKeys == "") {
		return res, err
	}
	rec, info, err := p.readRecord(ctx)
	if err != nil || rec == nil { // another process has ended the job, and the commit finds out how
		return res, err
	}
	added, err := p.added(ctx, a.Manifests)
	if err != nil {
		return res, err
	}
	late := cmp.Or(publish.CheckLate(a, now, publish.Finals(added)), publish.ConflictOfKeys(a, withKeys))
	if late == nil && len(changed) == 0 {
		return res, nil
	}
	// If the step is repeated after its commit, the job itself may have removed the files.
	left := publish.LeftBy(r, rec.Remove)
	decision, err := p.outcome(ctx)
	if err == nil && decision == undecided {
		if err = cmp.Or(late, left.Add(a, changed, added)); err != nil {
			return res, err
		}
		if err = p.leave(ctx, rec, info.ETag, left, added); storage.IsKind(err, storage.Unsupported) {
			err = publish.ConflictOf(a, changed[0])
		}
	}
	if err != nil || len(left) == 0 {
		return res, err
	}
	return left.Result(ctx, a, added, measure)
}

// leave changes the record, so that the job removes its new files from some directories, and not the old ones. That is
// one write, after which a recovery finishes or undoes the publication correctly.
func (p place) leave(ctx context.Context, rec *record, etag string, left publish.Left, added []model.StagedFile) error {
	own, err := p.stat(ctx, slices.DeleteFunc(publish.Finals(added), func(name string) bool { return !left.Has(name) }))
	if err != nil {
		return err
	}
	rec.Remove = append(left.Without(rec.Remove), own...)
	b, err := json.Marshal(rec)
	if err == nil {
		_, err = p.bucket.Replace(ctx, p.record(), b, etag)
	}
	return err
}

// maxTrips is the number of round trips within which find prefers the way with fewer requests.
const maxTrips = 4

// pageKeys is the usual number of objects in a page of a listing.
const pageKeys = 1000

// find returns objects of the output that include those with some paths, as far as they exist. The output has about
// numListed objects.
func (p place) find(ctx context.Context, paths []string, numListed int) ([]layout.OldFile, error) {
	dirs := slices.Compact(slices.Sorted(slices.Values(lists.Of(paths, path.Dir))))
	isLarge := numListed > maxTrips*pageKeys
	switch {
	case isLarge && len(paths) <= maxTrips*atOnce:
		return p.stat(ctx, paths)
	case !isLarge || len(dirs) > maxTrips*atOnce || slices.Contains(dirs, "."):
		files, _, err := p.list(ctx)
		return files, err
	}
	objects := make([][]storage.Info, len(dirs))
	err := parallel.Each(ctx, atOnce, len(dirs), func(i int) (err error) {
		objects[i], err = p.bucket.List(ctx, p.prefix+dirs[i]+"/")
		return err
	})
	files, _ := p.filesAmong(slices.Concat(objects...))
	return files, err
}

// stat returns the objects with some paths, as far as they exist.
func (p place) stat(ctx context.Context, paths []string) ([]layout.OldFile, error) {
	files := make([]layout.OldFile, len(paths))
	err := parallel.Each(ctx, atOnce, len(paths), func(i int) error {
		o, err := p.bucket.Stat(ctx, p.prefix+paths[i])
		if storage.IsKind(err, storage.NotFound) {
			return nil
		}
		files[i] = layout.OldFile{Path: paths[i], Size: o.Size, ModTime: o.ModTime, ETag: o.ETag}
		return err
	})
	return slices.DeleteFunc(files, func(f layout.OldFile) bool { return f.Path == "" }), err
}
