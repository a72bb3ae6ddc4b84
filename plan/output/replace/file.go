package replace

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/publish/removal"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// File is the file that a job with SingleFile replaces. Its Path is "" if there is none.
type File struct {
	parquet.Found
	// Input is the path by which the job reads the file, or "". IsOnlyInput reports that it reads no other file.
	Input       string
	IsOnlyInput bool
	// SkipsBad reports that the job leaves out bad files or records. Text describes how it reads text.
	SkipsBad bool
	Text     model.TextOptions
	// AllowsLoss is the option allow_loss of the job.
	AllowsLoss bool
}

// Outcome is what a job does with the rows that it reads, by its plan or by its receipt.
type Outcome struct {
	// New is the size of the new file. In a plan its Rows can be removal.Unknown.
	New removal.Size
	// Filtered counts the rows that the job's condition drops. Changes is nil unless the job removes duplicates.
	Filtered int64
	Changes  *model.RowChanges
}

// Removal counts what a job removes with the file, which must still exist, and returns the warnings about that.
func (f *File) Removal(ctx context.Context, fsys vfs.FS, o Outcome) (*model.Removal, model.Notes, error) {
	if f.Path == "" {
		return nil, nil, nil
	}
	dropped := o.Filtered
	if o.Changes != nil {
		dropped += o.Changes.Superseded
	}
	whole := ofSingleFile()
	old := removal.File{Path: f.Path, Bytes: f.Size, ETag: f.ETag, Partition: ".", Key: ".", Rows: removal.Unknown}
	switch {
	case o.New.Rows == removal.Unknown:
		whole.Scope, old.IsBound = layout.ScopeFiles, f.Input != ""
		o.New.Rows = 0
	case f.IsOnlyInput && !f.SkipsBad:
		old.Rows, old.Carried = o.New.Rows+dropped, true
	case f.Input != "": // with other inputs, the new rows do not show how many of the dropped ones were in this file
		old.Carried = f.IsOnlyInput || dropped == 0
		old.IsBound = !old.Carried
	}
	partitions, err := removal.Count(ctx, fsys, &whole, []removal.File{old}, nil, f.Text)
	removed := removal.Sum(&whole, partitions, removal.Written{old.Key: o.New})
	notes := layout.RemovalNotes(removed)
	if f.Input != "" {
		notes = append(notes, asWarnings(layout.DroppedNotes(f.Path, o.Filtered, o.New.Rows+dropped))...)
	}
	return removed, notes, err
}

func asWarnings(notes model.Notes) model.Notes {
	return lists.Of(notes, func(n model.Note) model.Note { return n.Code.Warning(n.Text) })
}
