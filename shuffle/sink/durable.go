package sink

import (
	"errors"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// smallFile is the size below which files can be synced together at the end of the attempt.
const smallFile = 1 << 20

// openBarrier opens a vfs.Barrier, which syncs several files together, if the file system supports it. It must be
// called before the first file is created.
func (w *Writer) openBarrier() error {
	if w.cfg.Conf.Spec.NoFsync {
		return nil
	}
	w.barrierOnce.Do(func() {
		w.barrier, w.barrierErr = w.cfg.FS.OpenBarrier(w.cfg.Conf.StagingDir)
		if errors.Is(w.barrierErr, errors.ErrUnsupported) {
			w.barrier, w.barrierErr = nil, nil
		}
	})
	return w.barrierErr
}

// waits reports whether a finished file is synced with others at the end. After the first such file, all small files
// are.
func (w *Writer) waits(bytes int64) bool {
	if w.barrier == nil || bytes >= smallFile {
		return false
	}
	if !w.together.Load() && !w.barrier.Faster(w.files.Load()) {
		return false
	}
	w.together.Store(true)
	return true
}

// keep syncs a finished file, closes it and adds it to the manifest, in the background. Until then the file keeps the
// place for writers that its assembler had; see leaveWriters.
func (w *Writer) keep(f vfs.File, sent *sender, staged model.StagedFile) {
	large := w.finished.Add(staged.Bytes) > cachedBytes
	synced := w.leaveWriters()
	w.syncs.Go(func() (err error) {
		defer synced()
		defer parallel.Recover(&err)
		switch err = sent.wait(); {
		case err != nil:
		case w.cfg.Conf.Spec.NoFsync:
			staged.From = 0 // no attempt can continue after it
		case w.waits(staged.Bytes):
			staged.From = 0
			vfs.WriteBack(f, 0, staged.Bytes)
			if err = w.barrier.Add(staged.Staged); err == nil {
				err = w.syncEarly(staged.Bytes)
			}
		default:
			if err = f.Sync(); large && !sent.reread && !w.ending.Load() {
				vfs.Uncache(f, staged.Bytes-footerBytes)
			}
		}
		if err = errors.Join(err, f.Close()); err == nil {
			err = w.manifest.add(staged)
		}
		if err != nil {
			w.failed.Store(true)
		}
		return err
	})
}

// syncEarly syncs the small files that exist if their total size is large. Other barriers than whole ones write in Add.
func (w *Writer) syncEarly(bytes int64) error {
	if !w.barrier.Whole() || !w.early.begin(bytes) {
		return nil
	}
	defer w.early.end()
	return w.barrier.Sync()
}

// syncTogether syncs the files that wait for it.
func (w *Writer) syncTogether() error {
	if w.barrier == nil {
		return nil
	}
	b := w.barrier
	w.barrier = nil
	if !w.together.Load() {
		return b.Close()
	}
	return errors.Join(b.Sync(), b.Close())
}
