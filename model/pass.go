package model

import (
	"bytes"
	"cmp"
)

// Position is the place of a row in the output of a shuffle: its partition, then its sort key, then its place in the
// input. No two rows have the same position, and a row has the same one in every attempt. The zero value is before all
// rows. It is part of the durable format.
type Position struct {
	Bucket uint32 `json:"bucket,omitempty"`
	Path   []byte `json:"path,omitempty"`
	Key    []byte `json:"key,omitempty"`
	Split  int    `json:"split,omitempty"`
	// Row counts the rows of the split that the job does not leave out.
	Row int64 `json:"row,omitempty"`
}

// Compare orders positions.
func (p *Position) Compare(o *Position) int {
	return cmp.Or(cmp.Compare(p.Bucket, o.Bucket), bytes.Compare(p.Path, o.Path), bytes.Compare(p.Key, o.Key),
		cmp.Compare(p.Split, o.Split), cmp.Compare(p.Row, o.Row))
}

// Pass is the part of a shuffle that is on scratch at one time: the rows with From <= position < To. Its map tasks
// read all splits, and leave out the other rows.
type Pass struct {
	From Position `json:"from"`
	To   Position `json:"to"`
	// Share estimates the part of all rows that the pass has.
	Share float64 `json:"share,omitempty"`
	// Samples is the number of positions that each map task reports, drawn from all of its rows; see MapOutput.Sample.
	Samples int `json:"samples,omitempty"`
	// SampleTo is zero, except in an empty pass that draws only from the rows with From <= position < SampleTo.
	SampleTo Position `json:"sample_to,omitzero"`
	// Continues states that an earlier pass has rows of the first partition, and Cuts that a later one has rows of the
	// last.
	Continues bool `json:"continues,omitempty"`
	Cuts      bool `json:"cuts,omitempty"`

	// Number counts the earlier passes whose files are published.
	Number int `json:"number,omitempty"`
	// FirstPart is {task} in the file names of its first reduce task.
	FirstPart int `json:"first_part,omitempty"`
	// FirstTask counts the reduce tasks of all earlier passes, including those that were given up.
	FirstTask int `json:"first_task,omitempty"`
}

// IsEmpty reports whether the pass has no rows. It only draws the sample.
func (p *Pass) IsEmpty() bool { return p.From.Compare(&p.To) >= 0 }

// RefinesSample reports whether the pass has a SampleTo.
func (p *Pass) RefinesSample() bool { return p.SampleTo.Compare(&p.From) > 0 }

// DividesPartition reports whether the pass has only some rows of a partition. p may be nil.
func (p *Pass) DividesPartition() bool { return p != nil && (p.Continues || p.Cuts) }

// End returns the position after all rows.
func (p Partitioning) End() Position { return Position{Bucket: uint32(p.NumBuckets())} }

// AllowsSeveralFiles reports whether a partition may have more files than its size asks for.
func (c *JobConf) AllowsSeveralFiles() bool {
	byRows := c.Spec.MaxRowsPerFile > 0 && c.Partitioning.Kind != PartitionShuffled

	return c.Spec.FileName.has("{file}") && (c.TargetFileBytes < int64(SingleFileSize) || byRows)
}

// PartOf returns {task} for the reduce task with an index. The numbers continue from pass to pass.
func (c *JobConf) PartOf(task int) int {
	if c.Pass == nil {
		return task
	}
	return c.Pass.FirstPart + task
}
