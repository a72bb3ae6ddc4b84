package layout

import "github.com/sluice-engine/sluice/model"

// Change is the part of a plan for a job that leaves out or removes rows by key or by a condition. The other fields of
// the Job describe the rows of its input, of which a delete and a compaction have none.
type Change struct {
	Rows model.RowChanges `json:"rows"`
	// Conf and Splits describe the direct tasks that write stored files again. Each chunk is a whole file with masks,
	// and becomes one new file. Conf.Partitioning.Kind is model.PartitionFile. As in a model.Stage, the places of the
	// output are those of the job. For plain files Conf has no InputSchema: each file keeps its own.
	Conf   model.JobConf `json:"conf"`
	Splits []model.Split `json:"-"`
	// WithInput is the part of Rows.RewrittenRows that the tasks of the input write, because a column gets another type.
	WithInput int64 `json:"with_input,omitempty"`
	// Search is set for a delete. It states how its condition or its keys are applied to a file, so that the check can
	// repeat the search in the new files.
	Search *model.JobConf `json:"search,omitempty"`
	// Listed is set for a delete by keys.
	Listed *ListedKeys `json:"listed,omitempty"`
	// Masks is the content of model.MasksFile, until the output is claimed and the file is written.
	Masks []byte `json:"-"`
}

// ListedKeys describes the files with the keys of a delete, and contains none of their values.
type ListedKeys struct {
	Conf   model.JobConf      `json:"conf"`
	Chunks []model.SplitChunk `json:"chunks"`
	// Columns are those of the key. An empty text equals null in those of EmptyIsNull.
	Columns     []string `json:"columns"`
	EmptyIsNull []string `json:"empty_is_null,omitempty"`
}
