package tablejob

import (
	"maps"
	"math"
	"slices"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/source"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// keptRows returns Plan.Kept for the files of a replacement.
func keptRows(files []layout.OldFile) map[string]int64 {
	kept := map[string]int64{}
	for _, f := range files {
		if f.Rows != f.Lost {
			kept[f.Partition] += f.Rows - f.Lost
		}
	}
	return kept
}

// checkKept requires that the rewritten files of each partition have as many rows as the plan keeps. The commit removes
// the old files in any case, so a missing file would lose rows.
func (p *Plan) checkKept(added []table.NewFile) error {
	missing := map[string]int64{}
	maps.Copy(missing, p.Kept)
	for _, f := range added {
		if f.Rewritten {
			missing[f.Partition.Key] -= f.Rows
		}
	}
	for _, key := range slices.Sorted(maps.Keys(missing)) {
		if kept := p.Kept[key]; missing[key] != 0 {
			return model.Failf(model.ReasonVerification, "%d rows of the rewritten files in the partition %s must stay, "+
				"but the new files contain %d: nothing was published", kept, key, kept-missing[key])
		}
	}
	return nil
}

// written describes the recorded files for the check.
func (p *Plan) written(files *newFiles) ([]Written, error) {
	all, snapshot := make([]Written, len(files.Staged)), &table.Snapshot{Specs: p.Specs}
	for i, f := range files.Added {
		all[i].StagedFile = files.Staged[i]
		if !f.Rewritten {
			continue
		}
		// No equality delete applies to the highest sequence number. The file itself has the ids of its rows.
		found, err := source.Found(snapshot, &table.File{Location: f.Location, Rows: f.Rows, Partition: f.Partition,
			Sequence: math.MaxInt64, FirstRowID: -1}, "")
		if err != nil {
			return nil, err
		}
		all[i].Rewritten = found.Table
	}
	return all, nil
}
