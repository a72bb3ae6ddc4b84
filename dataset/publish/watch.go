package publish

import (
	"cmp"
	"context"
	"encoding/json"
	"path/filepath"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// checkKeys returns a conflict if the output has got a file that may have a key of the new rows. It returns the watched
// files that its listing does not show unchanged; all of them for a job without keys, which lists nothing.
func (l places) checkKeys(ctx context.Context, a commit.StepArgs, mayHoldKeys KeysFunc) ([]layout.OldFile, error) {
	watched := Watched(&a.Replacement)
	if a.Replacement.Keys == nil {
		return watched, nil
	}
	added, err := l.added(a.Manifests)
	if err != nil {
		return nil, err
	}
	// This is the listing of a reader, which follows links, and accepts that other programs remove files meanwhile.
	found, err := parquet.ListSome(ctx, l.fs, []string{l.out}, nil, func(parquet.Found) bool { return true })
	if err != nil {
		return nil, err
	}
	now := lists.Of(found.Files, func(f parquet.Found) layout.OldFile {
		return layout.OldFile{Path: f.RelPath, Size: f.Size, ModTime: f.ModTime}
	})
	own := lists.Set(added)
	file, err := mayHoldKeys.Find(ctx, a, now, func(path string) bool { return own[path] })
	return Changed(watched, now), cmp.Or(err, ConflictOfKeys(a, file))
}

// checkWatched is the last check before the commit point. If one of some files has changed on whose rows the job
// depends, it returns a conflict, or takes its directory out of the publication and adds it to left.
func (l places) checkWatched(ctx context.Context, a commit.StepArgs, rec *record, left Left,
	watched []layout.OldFile) error {
	watched = left.Without(watched)
	now := make([]layout.OldFile, len(watched))
	err := parallel.Each(ctx, atOnce, len(watched), func(i int) error {
		info, err := l.fs.Stat(filepath.Join(l.out, watched[i].Path)) // as the plan has read it
		if watched[i].Fate == layout.Dropped && (err != nil || info.Size() != watched[i].Size) {
			info, err = l.fs.Lstat(filepath.Join(l.out, watched[i].Path)) // a listing of the output follows no link
		}
		if err == nil {
			now[i] = layout.OldFile{Path: watched[i].Path, Size: info.Size(), ModTime: info.ModTime().UnixNano()}
		}
		return notIf(missing, err)
	})
	changed := Changed(watched, now)
	if err != nil || len(changed) == 0 {
		return err
	}
	added, err := StagedFiles(l.fs, a.Manifests)
	if err != nil {
		return err
	}
	if err := left.Add(a, changed, added); err != nil {
		return err
	}
	if whole, err := exists(l.fs, l.next()); err != nil || whole || rec == nil { // a new output has all files
		return cmp.Or(err, ConflictOf(a, changed[0]))
	}
	return l.leave(rec, left, added)
}

// leave removes the new files of some directories, durably, and then takes their old files out of the record. In this
// order no process publishes both: one that does not leave the directories out misses new files, and undoes the job.
func (l places) leave(rec *record, left Left, added []model.StagedFile) error {
	dirs := map[string]bool{}
	for dir := range left {
		dirs[filepath.Join(l.out, dir)] = true
		side := l.part(dir).side
		if err := cmp.Or(l.fs.RemoveAll(side), notIf(missing, l.fs.SyncDir(filepath.Dir(side)))); err != nil {
			return err
		}
	}
	for _, f := range added {
		if !left.Has(f.Final) {
			continue
		}
		if err := cmp.Or(removeIfThere(l.fs, f.Staged), removeIfThere(l.fs, filepath.Join(l.out, f.Final))); err != nil {
			return err
		}
	}
	if err := l.syncRemovals(dirs); err != nil {
		return err
	}
	rec.Remove = left.Without(rec.Remove)
	stored := *rec
	stored.Side = model.TextOfPath(rec.Side)
	b, err := json.Marshal(stored)
	if err != nil {
		return err
	}
	return vfs.ReplaceFile(l.fs, l.record(), b)
}
