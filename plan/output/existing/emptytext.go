package existing

import (
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/internal/lists"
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
