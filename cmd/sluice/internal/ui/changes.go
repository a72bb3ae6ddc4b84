package ui

import (
	"fmt"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
)

// inPlace reports whether a job has no rows but those of its output.
func inPlace(m model.Mode) bool { return m == model.ModeDelete || m == model.ModeCompact }

// changesStored reports whether a job with model.RowChanges can remove single rows of its output.
func changesStored(m model.Mode) bool { return inPlace(m) || m == model.ModeUpsert }

// changedRows describes what happens to the rows, without the figures that the mode rules out.
func changedRows(c *model.RowChanges, m model.Mode) string {
	switch m {
	case model.ModeDelete:
		return Count(c.Removed) + " removed"
	case model.ModeCompact:
		return counted(c.Removed, "duplicate") + " removed"
	case model.ModeUpsert:
		return units.Upserted(c)
	default:
		return fmt.Sprintf("%s kept, %s removed", Count(c.Inserted), counted(c.Superseded, "duplicate"))
	}
}

// changedFiles prints the stored files that lose rows. r, which may be nil, names their partitions.
func (p *printer) changedFiles(c *model.RowChanges, r *model.Removal) {
	if c.RewrittenFiles == 0 {
		p.pair("rewritten", "no stored file")
	} else {
		p.pair("rewritten", "%s (%s), %s kept", counted(c.RewrittenFiles, "file"), Size(c.RewrittenBytes),
			counted(c.RewrittenRows, "row"))
	}
	if c.DroppedFiles > 0 {
		p.pair("dropped", "%s, no row kept", counted(c.DroppedFiles, "file"))
	}
	if r != nil && hasPartitions(r) {
		p.pair("changed", "%s", removedPartitions(r))
	}
}

// changes prints the figures of a receipt that has Changes.
func (p *printer) changes(r model.Receipt) {
	rows := changedRows(r.Changes, r.Mode)
	if r.Filtered > 0 && !inPlace(r.Mode) {
		rows += fmt.Sprintf(", %s filtered", Count(r.Filtered))
	}
	p.pair("rows", "%s", rows)
	if changesStored(r.Mode) {
		p.changedFiles(r.Changes, r.Removed)
	} else {
		p.removed(r.Removed)
	}
	if r.FilesOut > 0 {
		p.pair("written", "%s in %s (%s)", counted(r.RowsOut, "row"), counted(r.FilesOut, "file"), Size(r.BytesOut))
	}
	if e := r.Changes.Evidence; e != nil && r.Changes.RewrittenFiles > 0 {
		p.pair("evidence", "the new files were read back, and no row matches")
		p.pair("hashes", "%s before = %s after + %s removed", e.Before, e.After, e.Removed)
	}
}

// plannedChanges prints the exact figures of a plan; c may be nil. It includes what the job removes.
func (p *printer) plannedChanges(c *model.RowChanges, r *model.Removal, m model.Mode) {
	if c != nil {
		p.line("\nthe job would have this result (exact):")
		p.pair("rows", "%s", changedRows(c, m))
	}
	if c != nil && changesStored(m) {
		p.changedFiles(c, r)
	} else {
		p.removes(r)
	}
}
