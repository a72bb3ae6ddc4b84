package model

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// KeySample is the sort key of one row of a map output. The rows are chosen at equal distances in bytes.
type KeySample struct {
	Partition PartitionKey `json:"partition"`
	// Key is shortened to MaxBoundBytes.
	Key []byte `json:"key"`
	// Min and Max enclose the keys of the row's piece. Max is empty if it is not known.
	Min []byte `json:"min"`
	Max []byte `json:"max,omitempty"`
	// Bytes is the distance between two samples of the output.
	Bytes int64 `json:"bytes"`
	// Task is the index of the map task.
	Task int `json:"task,omitempty"`
}

// ByKeys reports whether the range is a slice of a sorted partition.
func (r *ReduceRange) ByKeys() bool { return len(r.From)+len(r.To) > 0 }

// KeyRange is the sort keys with From <= key < To. An empty To is no limit.
type KeyRange struct{ From, To []byte }

// KeysOf returns the sort keys of a slice in the output of a map task.
func (r *ReduceRange) KeysOf(task TaskID) KeyRange {
	bound := func(key []byte, firstTask int) []byte {
		if task.Index < firstTask {
			return append(slices.Clip(key), 0) // the least key above it
		}
		return key
	}
	return KeyRange{From: bound(r.From, r.FromTask), To: bound(r.To, r.ToTask)}
}

// Touches reports whether a piece whose sort keys are within two bounds can have rows of the range. An empty upper
// bound is not known.
func (r KeyRange) Touches(least, most []byte) bool {
	below := len(most) > 0 && bytes.Compare(most, r.From) < 0
	above := len(r.To) > 0 && (bytes.Compare(least, r.To) >= 0 || bytes.Equal(r.From, r.To))
	return !below && !above
}

// Encloses reports whether all rows of such a piece belong to the range.
func (r KeyRange) Encloses(least, most []byte) bool {
	ends := len(r.To) == 0 || (len(most) > 0 && bytes.Compare(most, r.To) < 0)
	return ends && bytes.Compare(least, r.From) >= 0
}

// MaxSlices limits the slices of a partition: their number has four digits in the names of files.
const MaxSlices = 10_000

// FileNameOf returns the pattern for the files of a reduce task. The slices of a numbered partition have the same
// {task}, so their {file} begins with the number of the slice, and before it with that of the pass if this has only a
// part of a partition. The names then sort in the order of the rows.
func (c *JobConf) FileNameOf(task int, r *ReduceRange) FileName {
	p := &c.Partitioning
	ownPartitions := p.Joins() && p.Rebalance
	differByTask := c.Spec.FileName.has("{task}") && (!p.Numbered() || ownPartitions)
	inPasses := c.Pass.DividesPartition()
	if (r.Slices < 2 && !inPasses) || differByTask {
		return c.Spec.FileName
	}
	name := string(cmp.Or(c.Spec.FileName, DefaultFileName))
	if p.Joins() { // the number of the partition is the index of its first task
		name = strings.Replace(name, "{task}", fmt.Sprintf("%05d", c.PartOf(task-r.Slice)), 1)
	}
	if inPasses {
		name = strings.Replace(name, "{file}", fmt.Sprintf("%03d{file}", c.Pass.Number), 1)
	}
	return FileName(strings.Replace(name, "{file}", fmt.Sprintf("%04d{file}", r.Slice), 1))
}
