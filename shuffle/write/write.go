// Package write is the map operator. It reads the rows of a split and sends each row to its partition, one column at a
// time. Run writes the partitions to map outputs (staged execution). Fuse passes them to a sink while they fill (fused
// execution). Rewrite writes stored files again without some of their rows.
//
// Rows pass these steps in batches, which are parts of row groups:
//
//  1. The feed loads row groups and divides them (feed.go).
//  2. The key columns determine the partition of every row, and a counting sort groups the rows (keys.go).
//  3. Each other leaf is decoded and hashed (ahead.go).
//  4. Its values are appended to the open chunks of the leaf, one for each partition (gather.go). All leaves end their
//     chunks at the same rows of a partition. These chunks form pieces, which remain in the page store (package pages).
//  5. Full pages are compressed, and full row groups are written (overlap.go).
//
// Each step is a task for any thread, and many batches are in each step at a time. Only the ids of partitions and step
// 4 of one leaf follow the order of the batches. So the output does not depend on the number of threads. Step 4
// proceeds in runs, between which the memory is checked (run.go); the other steps cross their ends.
//
// Rows for a single file of text can skip steps 4 and 5: they are printed from their batches (unpaged.go).
//
// The rows come from an input.Source. Package input describes how to add another source.
package write

import (
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// Limits of a run; see the fields of Config with the same names.
const (
	DefaultBatchRows = 128 << 10
	DefaultRunRows   = 512 << 10

	// defaultMemory is the default of Config.MemoryBytes.
	defaultMemory = 512 << 20
	// defaultPieceRows is the size of a piece if the plan does not set it.
	defaultPieceRows = 1 << 20
	// batchBytes limits the widest leaf of a batch. Its values are read twice, row by row in the order of partitions,
	// and should stay in the second-level cache.
	batchBytes = 2 << 20
	// minBatchRows keeps the fixed cost of a batch small in relation to its rows, also if memory is short. Only large
	// values make a batch shorter.
	minBatchRows = 1024
	// leafBytes is the memory of a leaf in addition to its pages: encoders, footers and readers.
	leafBytes = 16 << 10
	// manyLeaves is the number of leaves from which all dictionaries together get a quarter of the budget.
	manyLeaves         = 64
	minDictionaryBytes = 16 << 10
)

// Config describes the input of one attempt and the resources that it may use.
type Config struct {
	Conf    model.JobConf
	Attempt model.AttemptID
	// Source returns the rows. Run and Fuse close it, also if they fail.
	Source input.Source
	// Rows is the expected number of rows; 0 if it is unknown. Memory is reserved according to it.
	Rows int64
	// Resources limit the attempt. If it fails, its files in Dir are removed. MemoryBytes is the budget for the page store
	// and the run; 0 is 512 MiB. If the page store uses more than half of it after a run, Run seals all partitions, and
	// Fuse some of them.
	resources.Resources
	// Progress, if set, is called with an estimate of the rows and compressed bytes read, by one goroutine at a time.
	// It must not block.
	Progress func(rows, bytes int64)
	// Written, if set, is called by Fuse with the rows, bytes and files written so far, by one goroutine at a time. It
	// must not block.
	Written func(rows, bytes, files int64)

	// Varies states that the source of another attempt can have other rows, or the same ones in another order. Fuse then
	// does not continue after the files that an interrupted attempt has finished.
	Varies bool
	// TrustsPages states that copied pages need no check, because a program has just written them, or will decode them.
	TrustsPages bool
	// SliceRows is that of model.Split, for Fuse.
	SliceRows int64

	// KeepSchema and Input are used by Fuse; see sink.Config.
	KeepSchema bool
	Input      string

	// SmallGroups permits Fuse to write row groups below their target size when memory is short, before it uses scratch
	// files.
	SmallGroups bool

	// BatchRows and RunRows limit the rows of a batch and of a run; 0 means the default. Tests use low limits.
	BatchRows int
	RunRows   int
}

func (c *Config) setDefaults() {
	set := func(v *int, d int) {
		if *v <= 0 {
			*v = d
		}
	}
	set(&c.BatchRows, DefaultBatchRows)
	set(&c.RunRows, DefaultRunRows)
	set(&c.Threads, 1)
	if c.MemoryBytes <= 0 {
		c.MemoryBytes = defaultMemory
	}
	if c.Conf.PieceRows <= 0 {
		c.Conf.PieceRows = defaultPieceRows
	}
	if c.Progress == nil {
		c.Progress = func(rows, bytes int64) {}
	}
}
