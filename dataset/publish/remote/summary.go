package remote

import (
	"context"
	"path"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
)

// summariesAbove returns the summary files of the data sets that the output is a partition of, with paths relative to
// the output.
func (p place) summariesAbove(ctx context.Context) ([]layout.OldFile, error) {
	var found []layout.OldFile
	up := ""
	for dir := path.Clean(p.prefix); strings.Contains(path.Base(dir), "="); {
		own := path.Base(dir)
		dir, up = path.Dir(dir), up+"../"
		for _, name := range commit.SummaryFiles {
			info, err := p.bucket.Stat(ctx, path.Join(dir, name))
			if storage.IsKind(err, storage.NotFound, storage.Denied) {
				continue
			}
			if err != nil {
				return nil, err
			}
			found = append(found, layout.OldFile{Path: up + name, Size: info.Size, ModTime: info.ModTime, ETag: info.ETag})
		}
		prefix := strings.TrimPrefix(dir+"/", "./")
		objects, err := p.mayBeEmptyFiles(ctx, prefix, own)
		if err != nil && !storage.IsKind(err, storage.NotFound, storage.Denied) {
			return nil, err
		}
		for _, o := range objects {
			if name := strings.TrimPrefix(o.Key, prefix); commit.IsEmptyFile(name) {
				found = append(found, layout.OldFile{Path: up + name, Size: o.Size, ModTime: o.ModTime, ETag: o.ETag})
			}
		}
	}
	return found, nil
}

// mayBeEmptyFiles returns some objects below the prefix of a data set, among which is its file without rows if it has
// one. own is the directory that leads to the output.
func (p place) mayBeEmptyFiles(ctx context.Context, prefix, own string) ([]storage.Info, error) {
	page, err := p.bucket.FirstEntries(ctx, prefix)
	if page.More { // only the file at the top does harm next to so many partitions
		page, err = p.bucket.Level(ctx, prefix+commit.EmptyPrefix)
	}
	other := publish.EmptyPartition(lists.Of(page.Prefixes, path.Base), own)
	if other == "" {
		return page.Objects, err
	}
	inside, err := p.bucket.List(ctx, prefix+other+"/")
	return append(inside, page.Objects...), err
}

// removeSummary removes an outdated summary file. A summary that was rewritten in the meantime is outdated as well.
func (p place) removeSummary(ctx context.Context, f layout.OldFile) error {
	return p.bucket.DeleteAll(ctx, []string{path.Join(p.prefix, f.Path)})
}
