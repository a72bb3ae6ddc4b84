package readlist

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/smallfile"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// The endings of names. A draft is the file of a version without the results of its job.
const (
	fileEnding  = ".list"
	draftEnding = ".draft"
	dirEnding   = ".read-list"
)

// FileName returns the name of the file of a version.
func FileName(v layout.ListVersion) string {
	return fmt.Sprintf("%08d-%s%s", v.Number, v.ID, fileEnding)
}

// DefaultDir returns the directory of the list of an output: next to the dataset that the output belongs to, and with a
// name that readers of the directory above ignore. It returns "" for the root of a file system or of a bucket.
func DefaultDir(out string) string {
	top := ""
	if u, remote := storage.FromPath(out); remote {
		top, out = u.Scheme+"://"+u.Bucket, "/"+u.Key
	}
	out = filepath.Clean(out)
	above := publish.AboveValues(out)
	name, below, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(out, above), "/"), "/")
	if name == "" {
		return ""
	}
	return top + filepath.Join(above, "_"+strings.ReplaceAll(name, "=", "%3D")+dirEnding, below)
}

// IsDefaultDir reports whether Sluice has chosen the directory of a list, next to a dataset or in a table.
func IsDefaultDir(dir string) bool { return strings.Contains(dir+"/", dirEnding+"/") }

// Store changes the files of lists, in directories and in buckets.
type Store struct {
	FS      vfs.FS
	Buckets readfs.Buckets
}

// WriteDraft stores the version that a job is going to publish, and returns the name of the draft. The name depends on
// the content, so that a job that is planned again does not change the draft of its first plan.
func (s Store) WriteDraft(ctx context.Context, dir string, f *File) (string, error) {
	b, err := f.Encode()
	if err != nil {
		return "", err
	}
	name := fmt.Sprintf("%s.%016x%s", strings.TrimSuffix(FileName(f.Version), fileEnding), xxh3.Hash(b), draftEnding)
	if err := s.write(ctx, dir, name, b); err != nil {
		return "", model.Failf(model.ReasonUser,
			"the read list %s cannot be written: %w; name another directory with --read-list", dir, err)
	}
	return name, nil
}

// Complete makes the file of a version from its draft and the results of its job. The file is durable afterwards, and
// counts when the job commits. added returns the paths of the job's files below the output.
func (s Store) Complete(ctx context.Context, c *layout.ListChange, rows int64, added func() ([]string, error),
	now time.Time) error {
	var files []string
	var f *File
	err := storage.Together(c.Dir, func() (err error) {
		files, err = added()
		return err
	}, func() (err error) {
		f, err = s.load(ctx, c.Dir+"/"+c.Draft)
		return err
	})
	if damaged := new(Damaged); errors.As(err, &damaged) {
		return model.Failf(model.ReasonConflict, "the draft of the read list, %w: run the job again", err)
	}
	if err != nil {
		return err
	}
	run := &f.Runs[len(f.Runs)-1]
	run.Rows = rows - c.OldRows
	if run.Again == AllRows && run.Continues {
		f.Before.Rows += run.Rows
	} else if run.Again == AllRows {
		f.Before.Rows = run.Rows
	}
	run.FilesWritten = int64(len(files))
	run.Time = now.UTC()
	files = slices.DeleteFunc(files, commit.IsEmptyFile) // its partition is made up
	f.Places = append(f.Places, placesOf(files, f.Covers)...)
	f.Places = append(f.Places, emptiedPlaces(f.Replaces, files, f.Version.Number)...)
	f.Covers, f.Replaces = nil, nil
	b, err := f.Encode()
	if err != nil {
		return err
	}
	return s.write(ctx, c.Dir, FileName(c.Version), b)
}

// RemoveDraft removes the draft of a job that has ended, and the directory if it is empty then.
func (s Store) RemoveDraft(ctx context.Context, c *layout.ListChange) error {
	err := s.remove(ctx, c.Dir, []string{c.Draft})
	if err == nil && c.Starts() && !storage.IsURL(c.Dir) {
		_ = s.FS.Remove(c.Dir) // it has the file of the version unless the job has failed
	}
	return err
}

// Prune removes the files that a committed version makes useless: old versions, and what failed jobs have left. Files
// of later versions, of other lists and of other outputs stay.
func (s Store) Prune(ctx context.Context, c *layout.ListChange) error {
	var entries []smallfile.Entry
	var own *File
	err := storage.Together(c.Dir, func() (err error) {
		entries, err = s.files().Entries(ctx, c.Dir)
		return err
	}, func() (err error) {
		own, err = s.load(ctx, c.Dir+"/"+FileName(c.Version))
		return err
	})
	if damaged := new(Damaged); errors.As(err, &damaged) {
		return nil // the next job reports it, unless later versions have replaced it
	}
	if err != nil {
		return err
	}
	needed := map[string]bool{FileName(own.Version): true, c.Draft: true}
	for _, v := range slices.Concat(own.Chain, own.Kept) {
		needed[FileName(v)] = true
	}
	var useless []string
	for _, e := range entries {
		if e.Type.IsDir() {
			continue
		}
		name := e.Name
		digits, _, _ := strings.Cut(name, "-")
		if n, err := strconv.ParseInt(digits, 10, 64); err != nil || n > own.Version.Number || needed[name] {
			continue
		}
		remove, err := s.isUseless(ctx, c.Dir+"/"+name, &own.Header)
		if err != nil {
			return err
		}
		if remove {
			useless = append(useless, name)
		}
	}
	return s.remove(ctx, c.Dir, useless)
}

// isUseless reports whether a file that a version does not need may be removed.
func (s Store) isUseless(ctx context.Context, path string, own *Header) (bool, error) {
	path, partial := strings.CutSuffix(path, ".tmp")
	draft := strings.HasSuffix(path, draftEnding)
	if ours := draft || strings.HasSuffix(path, fileEnding); partial || !ours {
		return ours, nil
	}
	f, err := s.load(ctx, path)
	if damaged := new(Damaged); errors.As(err, &damaged) || errors.Is(err, ErrNewer) {
		return false, nil
	}
	return err == nil && f.Out == own.Out && (draft || f.List == own.List), err
}

func (s Store) load(ctx context.Context, path string) (*File, error) {
	return load(readfs.New(ctx, s.FS, s.Buckets), path)
}

func (s Store) files() *smallfile.Store { return &smallfile.Store{FS: s.FS, Buckets: s.Buckets} }

// write stores a file durably. An object that exists stays: an earlier try of the same job has written it.
func (s Store) write(ctx context.Context, dir, name string, body []byte) error {
	if err := storage.AwaitChecks(ctx); err != nil { // the list of an output in a bucket can be on a disk
		return err
	}
	if err := s.files().MakeDir(dir); err != nil {
		return err
	}
	if _, err := s.files().Write(ctx, dir+"/"+name, body, ""); !smallfile.IsChanged(err) {
		return err
	}
	return nil
}

// remove removes files of a list. In a bucket it also removes the directories of DefaultDir that are empty then, as a
// store without directories does. The user may have made any other directory.
func (s Store) remove(ctx context.Context, dir string, names []string) error {
	if err := storage.AwaitChecks(ctx); err != nil { // as in write
		return err
	}
	err := s.files().Remove(ctx, lists.Of(names, func(name string) string { return dir + "/" + name })...)
	u, remote := storage.FromPath(dir + "/")
	_, below, isDefault := strings.Cut(u.Key, dirEnding+"/")
	if err != nil || len(names) == 0 || !remote || !isDefault {
		return err
	}
	return s.files().RemoveEmpty(ctx, dir, 1+strings.Count(below, "/"))
}
