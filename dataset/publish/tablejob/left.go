package tablejob

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/storage"
)

// describeLeft returns the number of the old files in the partitions that a commit has left, and a note about them.
func (p *Plan) describeLeft(keys []string) (files int64, note string) {
	left := lists.Set(keys)
	isLeft := func(dir string) bool { return left[p.Partitions[dir].Key] }
	dirs := lists.Filter(slices.Sorted(maps.Keys(p.Partitions)), isLeft)
	files = int64(lists.Count(p.Change.Removed, func(r table.Removed) bool { return left[r.Partition] }))
	return files, publish.NoteOnLeft(p.Job, dirs, files)
}

// removeLeft removes the new files of the partitions that a commit has left.
func (r record) removeLeft(ctx context.Context, plan *Plan, keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	var files newFiles
	if _, err := r.read(ctx, filesSuffix, &files); err != nil {
		return err
	}
	left := lists.Set(keys)
	var paths []string
	for i, f := range files.Staged {
		if !left[files.Added[i].Partition.Key] {
			continue
		}
		if err := r.checkOwn(plan, f); err != nil {
			return err
		}
		paths = append(paths, f.Final)
	}
	staged, err := stagingOf(ctx, r.store, plan)
	if err != nil {
		return err
	}
	return storage.SkipForbidden(ctx, staged.Discard(ctx, paths))
}
