package publish

import (
	"context"
	"path"
	"path/filepath"
	"slices"

	"github.com/sluice-engine/sluice/dataset/protection"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model/layout"
)

// replacesData reports whether a job can remove files with rows.
func replacesData(r *layout.Replacement) bool { return slices.ContainsFunc(r.Files, IsData) }

// groupingOf returns how the files of a job belong together. A compaction also keeps the directories that are no
// partitions.
func groupingOf(r *layout.Replacement) func(file string) string {
	if r.Partial {
		return path.Dir
	}
	return PartitionOf
}

// ReplacedFiles returns the data files that a job can remove from a directory.
func ReplacedFiles(out string, r *layout.Replacement) (old protection.Replaced) {
	partitionOf := groupingOf(r)
	for _, f := range lists.Filter(r.Files, IsData) {
		old.Add(r, f, partitionOf(f.Path), filepath.Join(out, f.Path))
	}
	return old
}

// giveFunc sets the access of a new file, which is at name now, before it gets its final name. like is that of madeDir.
type giveFunc func(name, final, like string) error

// giveAccess returns the giveFunc of a job. A file gets the access of its directory, and then that of the files which
// it replaces.
func (l places) giveAccess(ctx context.Context, a commit.StepArgs) (giveFunc, error) {
	r := &a.Replacement
	if !replacesData(r) {
		return l.giveLike, nil
	}
	added, err := l.added(a.Manifests)
	if err != nil {
		return nil, err
	}
	partitionOf := groupingOf(r)
	originals, namesakes := l.originalsOf(a), map[string]string{}
	for _, f := range r.Files {
		if r.Names != "" && !r.PassesOn(f) {
			namesakes[f.Path] = filepath.Join(l.out, f.Path)
		}
	}
	mixed := *r
	if r.KeepsNames { // a file that is kept apart limits no other one, unless that replaces some of its rows
		isApart := lists.Set(lists.Of(added, originals.of))
		mixed.Files = lists.Filter(r.Files, func(f layout.OldFile) bool {
			return f.Lost > 0 || !isApart[filepath.Join(l.out, f.Path)]
		})
	}
	heirs, err := protection.NewHeirs(ctx, l.fs, r, &a.Conf.Spec, ReplacedFiles(l.out, &mixed),
		lists.Of(slices.DeleteFunc(added, IsMarker), partitionOf))
	return func(name, final, like string) error {
		if err := l.giveLike(name, final, like); err != nil || IsMarker(final) || IsControlPath(final) {
			return err
		}
		return heirs.Give(name, protection.Heir{Partition: partitionOf(final), Original: originals.of(final),
			Namesake: namesakes[final]})
	}, err
}

// giveLike is the giveFunc for files that replace none.
func (l places) giveLike(name, _, like string) error {
	if like == "" {
		return nil
	}
	// A process that is not a member of a directory's group may not give a file to this group.
	return notIf(cannotBe, l.fs.CopyAccess(name, like))
}

// giveNothing is the giveFunc for files that have their access already.
func giveNothing(_, _, _ string) error { return nil }
