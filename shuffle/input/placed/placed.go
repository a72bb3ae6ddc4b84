// Package placed gives each row of a split its bucket in the random order of its directory; see
// model.ShuffledDirectory.
//
// The place of a row follows from the number of earlier rows in its directory. So this step sees all rows in their
// order, before a pass hides some and before the map operator divides them among its threads.
package placed

import (
	"context"
	"errors"
	"math"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// batchRows is the number of rows that are decoded, or placed, at a time.
const batchRows = 32 << 10

// Source returns the row groups of another source with input.RowGroup.Buckets.
type Source struct {
	input.Source

	rule    *model.Partitioning
	schema  *schema.Schema
	threads int
	byPath  map[string]int // the index of each directory
	next    []int64        // by directory: the number of its next row
	batches parallel.Spares[input.Batches]
}

// New returns the source for all rows of a split. It reads up to threads row groups at a time. If it fails, it closes
// rows.
func New(rows input.Source, conf *model.JobConf, split *model.Split, threads int) (*Source, error) {
	in, _, err := parquet.JobSchema(conf)
	if err != nil {
		return nil, errors.Join(err, rows.Close())
	}
	dirs := conf.Partitioning.Directories
	s := &Source{Source: rows, rule: &conf.Partitioning, schema: in, threads: max(threads, 1),
		byPath: make(map[string]int, len(dirs)), next: make([]int64, len(dirs))}
	for i, d := range dirs {
		s.byPath[string(d.Path)] = i
	}
	for _, before := range split.Before {
		s.next[before.Directory] = before.Rows
	}
	return s, nil
}

// share is the rows that a row group has of one directory.
type share struct {
	directory int
	rows      int64
	next      int64 // the number of the first of them that has no bucket yet
}

// Load implements input.Source.
func (s *Source) Load(ctx context.Context, want input.Want) ([]*input.RowGroup, error) {
	groups, end := input.LoadSome(ctx, s.Source, want, s.threads)
	if end != nil && !input.IsEnd(end) {
		return nil, end
	}
	shares := make([][]share, len(groups))
	err := parallel.Each(ctx, s.threads, len(groups), func(i int) (err error) {
		shares[i], err = s.findDirectories(ctx, groups[i])
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, ofGroup := range shares {
		for i := range ofGroup {
			own := &ofGroup[i]
			own.next = s.next[own.directory]
			s.next[own.directory] += own.rows
		}
	}
	err = parallel.Each(ctx, s.threads, len(groups), func(i int) error { return s.place(groups[i].Buckets, shares[i]) })
	if err != nil {
		return nil, err
	}
	return groups, end
}

// findDirectories returns the shares of a row group, and sets its Buckets to the index of each row's share.
func (s *Source) findDirectories(ctx context.Context, g *input.RowGroup) ([]share, error) {
	if g.Rows > math.MaxUint32 {
		return nil, model.Failf(model.ReasonInput, "%s: row group %d has %d rows, too many for --shuffle-rows with "+
			"directories: write the file with smaller row groups", g.Path, g.Index, g.Rows)
	}
	assign, err := partition.New(s.rule.OfDirectories(), s.schema)
	if err != nil {
		return nil, err
	}
	batches := s.batches.Get()
	if batches == nil {
		batches = input.NewBatches(assign.Leaves(), batchRows)
	}
	defer s.batches.Put(batches, 0)
	g.Buckets = make([]uint32, g.Rows)
	err = batches.Each(ctx, g, func(first int64, rows int, vecs []*vector.Vector) error {
		return partition.InRowGroup(assign.Assign(partition.Source{}, vecs, rows, g.Buckets[first:]), g.Path, g.Index, first)
	})
	if err != nil {
		return nil, err
	}
	shares := make([]share, assign.NumKeys())
	for id, key := range assign.Keys() {
		var known bool
		if shares[id].directory, known = s.byPath[key.Path]; !known {
			return nil, partition.ChangedRows(s.rule)
		}
	}
	for _, id := range g.Buckets {
		shares[id].rows++
	}
	return shares, nil
}

// place replaces the index of each row's share by its bucket.
func (s *Source) place(ids []uint32, shares []share) error {
	orders := make([]*partition.Shuffled, len(shares))
	for i, own := range shares {
		orders[i] = partition.NewShuffled(s.rule, own.directory)
	}
	var rows, starts []uint32
	buckets := make([]uint32, min(len(ids), batchRows))
	for ; len(ids) > 0; ids = ids[len(rows):] {
		rows, starts = partition.Group(ids[:min(len(ids), batchRows)], len(shares), rows, starts)
		for i := range shares {
			own := buckets[starts[i]:starts[i+1]]
			if err := orders[i].Buckets(partition.Source{Number: shares[i].next}, own); err != nil {
				return err
			}
			shares[i].next += int64(len(own))
		}
		for i, row := range rows {
			ids[row] = buckets[i]
		}
	}
	return nil
}
