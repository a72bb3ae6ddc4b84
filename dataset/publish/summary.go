package publish

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// withSummaries returns the old files of an output, and the summary files of the data sets that it is a partition of.
func withSummaries(fsys vfs.FS, o Order, old []layout.OldFile) ([]layout.OldFile, error) {
	up := ""
	for dir := o.Out; strings.Contains(filepath.Base(dir), "="); {
		own := filepath.Base(dir)
		dir, up = filepath.Dir(dir), up+"../"
		names := slices.Clone(commit.SummaryFiles)
		entries, _ := fsys.ReadDir(dir) // a job needs access only to its own output
		for _, e := range entries {
			if commit.IsEmptyFile(e.Name()) {
				names = append(names, e.Name())
			}
		}
		if other := EmptyPartition(lists.Of(entries, fs.DirEntry.Name), own); other != "" {
			old = append(old, emptyFilesIn(fsys, filepath.Join(dir, other), up+other+"/")...)
		}
		for _, name := range names {
			path := filepath.Join(dir, name)
			info, err := fsys.Lstat(path)
			if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
				continue
			}
			if err == nil {
				err = vfs.CheckRemovalByMode(dir, info) // after the commit point it would be too late
			}
			if err != nil {
				return nil, model.Failf(model.ReasonUser,
					"%s lists the files of all partitions and would become outdated, but cannot be removed: %w; remove it, or permit this process to write to %s", path, err, dir)
			}
			old = append(old, layout.OldFile{Path: up + name, Size: info.Size(), ModTime: info.ModTime().UnixNano()})
		}
	}
	return old, nil
}

// emptyFilesIn returns the files without rows in another partition, with a prefix for their paths. They disturb no
// reader there, so those that this process cannot list or remove are left out.
func emptyFilesIn(fsys vfs.FS, dir, prefix string) (empty []layout.OldFile) {
	files, _ := listFiles(fsys, dir)
	for _, f := range files {
		if commit.IsEmptyFile(f.Path) && MayReplace(dir, []layout.OldFile{f}) == nil {
			f.Path = prefix + f.Path
			empty = append(empty, f)
		}
	}
	return empty
}

// removeSummaries removes the outdated summary files among the old files of an output, which are below root, and
// returns the other files. Summary files are removed first, because readers open the files that a summary lists. A
// summary that was rewritten in the meantime is outdated as well.
func (l places) removeSummaries(root string, old []layout.OldFile,
	dirs map[string]bool) (others []layout.OldFile, err error) {
	for _, f := range old {
		if !commit.IsSummary(f.Path) {
			others = append(others, f)
			continue
		}
		path := filepath.Join(root, f.Path)
		if strings.HasPrefix(f.Path, "../") {
			path = filepath.Join(l.out, f.Path) // root may be an old output that was moved
		}
		dirs[filepath.Dir(path)] = true
		if err := removeIfThere(l.fs, path); err != nil {
			return nil, err
		}
		if up := strings.LastIndex(f.Path, "../"); up >= 0 { // the partition of an empty file goes with it
			dataset := filepath.Join(l.out, f.Path[:up], "..")
			if err := removeEmptyDirs(l.fs, dataset, filepath.Dir(path)); err != nil {
				return nil, err
			}
		}
	}
	return others, nil
}
