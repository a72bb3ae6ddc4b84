package tablejob

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/sluice-engine/sluice/dataset/protection"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/source"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// SetReplaced records which files of a snapshot pass their access on to new files. It follows Replace.
func (p *Plan) SetReplaced(s *table.Snapshot) {
	if storage.IsURL(p.DataDir) {
		return
	}
	removed := map[string]layout.OldFile{}
	for _, f := range p.Replacement.Files {
		removed[f.Path] = f
	}
	for i := range s.Files {
		f := &s.Files[i]
		if old, goes := removed[f.Location]; goes && !storage.IsURL(f.Location) {
			partition := f.Partition.Key
			if !p.Replacement.Partial {
				partition = PartitionName(source.SpecOf(s, f.Partition.Spec), f.Partition)
			}
			p.Add(&p.Replacement, old, partition, f.Location)
		}
	}
}

// keepAccess gives new files the access of the files that they replace.
func (c *Claim) keepAccess(ctx context.Context, plan *Plan, a commit.StepArgs, files *newFiles) error {
	if len(plan.Sources)+len(plan.Dropped) == 0 {
		return nil
	}
	fsys := c.store.FS
	partitions := lists.Of(files.Added, func(f table.NewFile) string { return plan.keyOf(f.Partition) })
	heirs, err := protection.NewHeirs(ctx, fsys, &a.Replacement, &a.Conf.Spec, plan.Replaced, partitions)
	if err != nil {
		return err
	}
	usual := map[string]*vfs.Access{} // by directory
	for _, f := range files.Added {
		dir := filepath.Dir(f.Location)
		if a.Conf.ToTable.Private && usual[dir] == nil {
			if usual[dir], err = usualAccess(fsys, filepath.Join(dir, "_like-"+string(plan.Job)+".tmp")); err != nil {
				return err
			}
		}
	}
	return parallel.Each(ctx, atOnce, len(files.Added), func(i int) error {
		name := files.Added[i].Location
		return heirs.Give(name, protection.Heir{Partition: partitions[i], Original: files.Originals[files.Staged[i].Final],
			Usual: usual[filepath.Dir(name)]})
	})
}

// usualAccess returns the access that a new file gets in a directory. It creates an empty one with a name.
func usualAccess(fsys vfs.FS, name string) (*vfs.Access, error) {
	f, err := fsys.Create(name)
	if err != nil {
		return nil, lostIfMissing(err)
	}
	access, err := fsys.Access(name)
	return &access, errors.Join(err, f.Close(), fsys.Remove(name))
}
