package existing

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// EmptyTextColumns returns the partition columns that have a directory for the empty text. d may be nil.
func (d *DataSet) EmptyTextColumns() []string {
	if d.Own() == nil {
		return nil
	}
	return hive.EmptyTextColumns(d.paths.dirs)
}

// NullIfEmpty returns the partition columns in which an earlier job has asked to store empty texts as null. A directory
// for the empty text overrides that, because its rows show that the two differ. d may be nil.
func (d *DataSet) NullIfEmpty() []string {
	if d.Own() == nil || d.Description == nil || len(d.Description.Forms.NullIfEmpty) == 0 {
		return nil
	}
	return lists.Without(d.Description.Forms.NullIfEmpty, d.EmptyTextColumns())
}

// withStoredNullIf returns some values of --partition-by with the nullif that an output remembers. It is for a job that
// replaces all files, whose survey has no DataSet.
func withStoredNullIf(ctx context.Context, fsys vfs.FS, dir string, by []string) ([]string, error) {
	stored, err := ReadStored(ctx, fsys, dir)
	if err != nil || stored.Description == nil || len(stored.Description.Forms.NullIfEmpty) == 0 {
		return by, err
	}
	files, err := List(ctx, fsys, dir)
	d := DataSet{Description: stored.Description, paths: paths{dirs: listing.RelPaths(files)}}
	return model.WithNullIf(by, d.NullIfEmpty()), err
}
