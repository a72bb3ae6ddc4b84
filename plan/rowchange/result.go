package rowchange

import (
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/survey"
)

// Result has the rows that a job leaves out or removes. For a job that keeps all rows only Table is set.
type Result struct {
	// Change has the counts, the masks and the tasks that write stored files again.
	*layout.Change
	// Nothing is the reason if the search has left the job nothing to do.
	Nothing string
	Notes   model.Notes
	// Losing are the stored files that lose rows. Watched, Keys and Supersedes go into the layout.Replacement.
	Losing, Watched []layout.OldFile
	Keys            *layout.KeyRange
	Supersedes      bool
	// KeyBytes is the most that the files with keys have had at one time.
	KeyBytes int64
	// Empty is set if no plain file remains.
	Empty *EmptyFile
	// Table is the table of the survey, with the files that the search has read; nil for plain files.
	Table *survey.Table

	// input has the masks of the input files that lose rows.
	input map[part]model.Mask
}

// EmptyFile describes the file without rows that a delete leaves in place of the last ones.
type EmptyFile struct {
	// Schema is encoded, and includes the columns of PartitionBy.
	Schema      []byte
	PartitionBy []string
	// KeepColumns reports that the files of the dataset contain these columns, too.
	KeepColumns bool
}

// part identifies a row group by its number, or a range by its offset.
type part struct {
	Path, RelPath string
	At            int64
}

// partsOf returns the row groups or the ranges of a chunk.
func partsOf(c *model.SplitChunk) (units []part) {
	for _, rg := range c.RowGroups {
		units = append(units, part{c.Path, c.RelPath, int64(rg)})
	}
	for _, r := range c.Ranges {
		units = append(units, part{c.Path, c.RelPath, r.Offset})
	}
	return units
}

// AddTo returns the tasks of a job with the masks of their input, and with the tasks that write stored files again.
func (r *Result) AddTo(j layout.Job) layout.Job {
	if r.Change == nil {
		return j
	}
	j.Change = new(*r.Change)
	j.Change.Conf.Job, j.Change.Conf.UUID = j.Conf.Job, j.Conf.UUID
	if e := r.Empty; e != nil {
		j.Conf.InputSchema, j.Conf.Codec = e.Schema, "snappy"
		j.Conf.Partitioning.PartitionBy, j.Conf.Partitioning.KeepColumns = e.PartitionBy, e.KeepColumns
	}
	j.Splits = slices.Clone(j.Splits)
	for i := range j.Splits {
		j.Splits[i].Chunks = slices.Clone(j.Splits[i].Chunks)
		for k := range j.Splits[i].Chunks {
			chunk := &j.Splits[i].Chunks[k]
			for _, at := range partsOf(chunk) {
				if m, ok := r.input[at]; ok {
					chunk.Masks = append(chunk.Masks, m)
				}
			}
		}
	}
	return j
}
