package work

import (
	"context"
	"errors"
	"io/fs"

	"github.com/sluice-engine/sluice/dataset/protection"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// concealStaging hides the staged files of a job in a directory from those who cannot read the files that it replaces.
func (w *Work) concealStaging(ctx context.Context, j *layout.Job) error {
	if storage.IsURL(j.Conf.Out) {
		return nil
	}
	old := publish.ReplacedFiles(j.Conf.Out, &j.Replacement)
	_, err := protection.Conceal(ctx, w.FS, j.Conf.StagingDir, old.Paths())
	return err
}

// concealList creates the directory of a read list, and hides it from those who cannot read the output. A directory
// that the user has made stays as it is.
func (w *Work) concealList(ctx context.Context, dir, out string) error {
	if storage.IsURL(dir) || storage.IsURL(out) {
		return nil
	}
	if _, err := w.FS.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		if vfs.MkdirAll(w.FS, dir) != nil {
			return nil //nolint:nilerr // the draft reports it, with advice
		}
	} else if err != nil || !readlist.IsDefaultDir(dir) {
		return nil //nolint:nilerr // likewise
	}
	return protection.ConcealLike(ctx, w.FS, dir, out)
}

// notesOnDefaultKey has a note if all files that a job writes again keep a key that is not the default of their bucket.
func (w *Work) notesOnDefaultKey(ctx context.Context, conf *model.JobConf) model.Notes {
	u, remote := storage.FromPath(conf.StagingDir)
	if !remote || conf.KeptKeys == nil || len(conf.KeptKeys.Partitions) != 1 {
		return nil
	}
	if b, err := w.Stores.Bucket(ctx, u); err == nil {
		if text := protection.NoteOnDefault(ctx, b, u.Key, conf.KeptKeys.Partitions[0]); text != "" {
			return model.Notes{model.CodeEncryption.Note(text)}
		}
	}
	return nil
}
