package replace

import (
	"context"
	"path"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/publish/removal"
	"github.com/sluice-engine/sluice/dataset/publish/tablejob"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/source"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/dataset/table/transform"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Forecast counts what a replacement would remove, and returns notes about that. partitions has the rows that a table
// loses; nil for plain files.
//
// rows is the number of rows that the job writes, or more, or removal.Unknown. countRows returns them by partition, or
// nil if they cannot be counted before the job; it is called only if the partitions matter.
func Forecast(ctx context.Context, fsys vfs.FS, s Findings, replacement layout.Replacement,
	partitions []removal.Partition,
	rows int64, countRows func() ([]layout.PartitionRows, error)) (_ *model.Removal, notes model.Notes, err error) {
	f := forecast{survey: s, fsys: fsys, replacement: replacement, partitions: partitions, rows: max(rows, 0)}
	r := &f.replacement
	r.Project = "" // it depends on the names of the new files, which are made up here
	mayWarn := (r.Implicit || r.Filtered) && len(r.Files) > 0
	if r.Scope == layout.ScopeSelected || mayWarn {
		if f.written, err = countRows(); err != nil {
			return nil, nil, err
		}
	}
	isBound := f.written == nil && r.Scope == layout.ScopeWritten
	if f.written == nil { // all files count
		if r.Scope != layout.ScopeAll || rows == removal.Unknown { // otherwise the total suffices for a warning
			r.Scope, r.Implicit = layout.ScopeFiles, false
		}
		if mayWarn && r.Filtered {
			notes = append(notes, model.CodeDataRemoved.Note(removal.AdviceOnFilter))
		}
		r.Filtered = false
	}
	removed, err := f.removal(ctx)
	if !isBound {
		notes = append(notes, f.notes...)
	}
	if isBound && removed != nil {
		removed.Partitions.Kind, removed.Files.Kind = layout.UpperBound, layout.UpperBound
		removed.Names = nil
		if removed.Rows.Kind == layout.Exact {
			removed.Rows.Kind = layout.UpperBound
		}
		notes = append(notes, model.CodeDataRemoved.Note(
			"the job removes only the partitions that get rows; this plan has not found out which"))
	}
	return removed, append(notes, layout.RemovalNotes(removed)...), err
}

// forecast applies a replacement to the rows that a plan expects, as a publisher does to the files of a job.
type forecast struct {
	survey      Findings
	fsys        vfs.FS
	replacement layout.Replacement
	partitions  []removal.Partition // of a table
	rows        int64
	written     []layout.PartitionRows // nil if they are not known
	notes       model.Notes            // about the plain files that removal has found
}

func (f *forecast) removal(ctx context.Context) (*model.Removal, error) {
	s := f.survey
	if s.Table != nil {
		return f.ofTable()
	}
	a := commit.StepArgs{Replacement: f.replacement}
	a.Conf.Out, a.Conf.Spec = s.Job.Out, *s.Job.Spec()
	if s.Schema != nil {
		a.Directories = s.Schema.DirectoryColumns()
	}
	added := lists.Of(f.written, func(p layout.PartitionRows) model.StagedFile {
		return model.StagedFile{Final: path.Join(p.Key.Path, "file"), Rows: p.Rows}
	})
	if f.written == nil {
		added = []model.StagedFile{{Final: "file", Rows: f.rows}}
	}
	removed, err := publish.Removed(a, added)
	if err != nil {
		return nil, err
	}
	f.notes = publish.NotesOnRemoved(removed)
	return removal.OfFiles(ctx, f.fsys, a, removed, added)
}

func (f *forecast) ofTable() (*model.Removal, error) {
	s := f.survey
	p := tablejob.Plan{Replacement: f.replacement, Old: f.partitions,
		Spec: *source.SpecOf(s.Changes.Table.Snapshot, s.Changes.Table.Snapshot.Spec)}
	if f.written == nil {
		return p.Removal([]table.NewFile{{Rows: f.rows}}), nil
	}
	fields, err := transform.NewSpec(&s.Partitioning.Rule, s.Schema.Columns)
	if err != nil {
		return nil, err
	}
	added := make([]table.NewFile, len(f.written))
	for i, w := range f.written {
		added[i].Rows = w.Rows
		values, err := fields.Values(w.Key.Path)
		if err == nil {
			added[i].Partition, err = tableschema.Partition(&p.Spec, values)
		}
		if err != nil {
			return nil, err
		}
	}
	return p.Removal(added), p.CheckStrays(added)
}
