package readfs

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/glue"
	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Partitions returns the partitions of a table in Glue, with those that a committed job has yet to register: a listing
// no longer shows the files that this job replaces.
func Partitions(ctx context.Context, fsys vfs.FS, t *glue.Table) (*glue.Partitions, error) {
	f, ok := fsys.(*FS)
	if !ok || !t.HasList() {
		return t.Partitions(ctx)
	}
	u, _ := storage.FromPath(t.Location)
	b, err := f.buckets.Bucket(f.ctx, u)
	if err != nil {
		return nil, err
	}
	dirs, err := remote.Registering(ctx, b, u.Key, t)
	if err != nil {
		return nil, err
	}
	return t.Partitions(ctx, dirs...)
}
