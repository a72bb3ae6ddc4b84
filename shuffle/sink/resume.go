package sink

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// A task that was interrupted continues after the files that it had finished. This requires that the rows of a
// partition have the same order in every attempt: then a file is a range of rows of its partition. The manifest of the
// interrupted attempt, which has no end, lists these ranges.

// earlier has the files that earlier attempts have finished, by the results of naming.final.
type earlier map[string][]model.StagedFile

// taken is the files of a partition that earlier attempts have finished.
type taken struct {
	files       int
	rows, bytes int64
}

// findEarlier reads the manifests of earlier attempts of the task.
func (w *Writer) findEarlier() error {
	w.earlier = earlier{}
	if _, ok := w.cfg.FS.(Stager); ok || !w.cfg.Resumable {
		return nil
	}
	attempt := w.cfg.Attempt
	for attempt.Number--; attempt.Number >= 0; attempt.Number-- {
		err := eachResumable(w.cfg.FS, newNaming(w.cfg.Conf, attempt).manifest(), func(f model.StagedFile) {
			slot := cmp.Or(f.Slot, f.Final)
			w.earlier[slot] = append(w.earlier[slot], f)
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// Resumes reports whether an earlier attempt of the task has left finished files.
func (w *Writer) Resumes() bool { return len(w.earlier) > 0 }

// TakeOver uses the files of a partition that earlier attempts have finished, and returns how many of its first rows
// they contain. Call it before Partition, which continues after these files.
func (w *Writer) TakeOver(key model.PartitionKey) (rows int64, err error) {
	// Shared pages have rows of many partitions, and no file of their own. The name for their key would be that of the
	// partition with the same number, whose file would then stand in for other rows.
	if key.Shared() {
		return 0, nil
	}
	var t taken
	for found := true; found; {
		found = false
		for _, f := range w.earlier[w.names.final(key, t.files)] {
			info, err := w.cfg.FS.Stat(f.Staged)
			if f.From != t.rows+1 || err != nil || info.Size() != f.Bytes {
				continue
			}
			if err := w.manifest.add(f); err != nil {
				return 0, err
			}
			w.wrote(f.Rows, f.Bytes, 1)
			t.files = t.files + 1
			t.rows = t.rows + f.Rows
			t.bytes = t.bytes + f.Bytes
			found = true
			break
		}
	}
	if t.files > 0 {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.taken[key] = t
	}
	return t.rows, nil
}

// Leave ends the writer like Abort, but keeps the finished files and their manifest for the next attempt of the task.
func (w *Writer) Leave() error {
	w.leaving = true
	return w.Abort()
}

// leave ends the manifest, and returns the files in it that are kept. If there are none, it removes the manifest.
func (w *Writer) leave() (kept map[string]bool, err error) {
	if w.leaving && w.manifest.resumable {
		if kept, err = w.manifest.leave(); err == nil {
			return kept, nil
		}
	}
	return nil, errors.Join(err, w.manifest.abort())
}

// leave closes an incomplete manifest, and returns the staged names of the files after which another attempt can
// continue.
func (m *manifest) leave() (map[string]bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	err := errors.Join(m.buf.Flush(), m.f.Close())
	m.f = nil
	if err != nil {
		return nil, err
	}
	kept := map[string]bool{}
	return kept, eachResumable(m.fs, m.path, func(f model.StagedFile) { kept[f.Staged] = true })
}

// eachResumable reads the complete entries of a manifest.
func eachResumable(fsys vfs.FS, path string, do func(model.StagedFile)) error {
	f, err := fsys.Open(path)
	if err != nil {
		return err
	}
	lines := json.NewDecoder(bufio.NewReader(f))
	for {
		var s model.StagedFile
		if lines.Decode(&s) != nil {
			return f.Close() // the end, or an entry that was not finished
		}
		if s.From > 0 {
			do(s)
		}
	}
}
