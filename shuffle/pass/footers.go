package pass

import (
	"slices"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// Look returns the function that spares the files of a split what the pass does not need: all columns but the keys in
// an empty pass, and otherwise the row groups whose bounds rule it out. If the bounds are wrong, the rows of the
// passes do not add up, and the job fails.
//
// The result is nil if the job leaves out rows, because every pass must count them.
func (s *Source) Look(split *model.Split) files.Look {
	pass := s.conf.Pass
	hasMasks := slices.ContainsFunc(split.Chunks, func(c model.SplitChunk) bool { return len(c.Masks) > 0 })
	if s.conf.Where != "" || hasMasks || len(s.conf.Recomputed) > 0 {
		return nil
	}
	p := s.pickers.Get() // New has made one
	s.pickers.Put(p, 0)
	if pass.IsEmpty() {
		keys := slices.Clone(p.leaves)
		if len(keys) == 0 {
			keys = []int{0} // without a leaf the row group would be skipped
		}
		slices.Sort(keys)
		return func(files.Footer) []int { return keys }
	}
	// A sample, and a bound inside a partition, need the number of every row.
	if pass.Samples > 0 || pass.DividesPartition() || p.located == 0 || !followsValues(&s.conf.Partitioning) {
		return nil
	}
	all := make([]int, s.schema.NumColumns())
	for i := range all {
		all[i] = i
	}
	return func(f files.Footer) []int {
		if !s.rulesOut(f) {
			return all
		}
		s.skipped.Add(f.Rows())
		return nil
	}
}

// followsValues reports whether the values of a row alone determine its partition.
func followsValues(p *model.Partitioning) bool {
	return p.Kind == model.PartitionValue || p.Kind == model.PartitionHash || p.Kind == model.PartitionRange
}

// rulesOut reports whether the footer shows that a row group has no row of the pass. It locates the first and the last
// row that the bounds allow.
func (s *Source) rulesOut(f files.Footer) bool {
	p, err := s.picker()
	if err != nil {
		return false
	}
	defer s.pickers.Put(p, 0)
	rule := &s.conf.Partitioning
	ascends := rule.Kind == model.PartitionRange && len(rule.Grid) == 0 && len(rule.PartitionBy) == 0
	ends := make([]*vector.Vector, p.located)
	for slot, leaf := range p.leaves[:p.located] {
		column, stats := s.schema.Column(leaf), f.ExactStats(leaf)
		ends[slot] = vector.New(column)
		width := ends[slot].Values.Width
		known := stats.Nulls == 0 && stats.Min != nil && stats.Max != nil && column.MaxRepetitionLevel() == 0
		if !known || (width > 0 && (len(stats.Min) != width || len(stats.Max) != width)) {
			return false
		}
		if !ascends && !p.locator.Joins(slot, stats.Min, stats.Max) {
			return false
		}
		first, last := stats.Min, stats.Max
		if i := slices.Index(rule.By, column.ColumnPath()[0]); i >= 0 && i < len(rule.Orders) && rule.Orders[i].Descending {
			first, last = last, first
		}
		ends[slot].Append(0, int(column.MaxDefinitionLevel()), first)
		ends[slot].Append(0, int(column.MaxDefinitionLevel()), last)
		ends[slot].Index()
	}
	buckets, err := p.locator.Locate(partition.Source{}, ends, 2)
	if err != nil { // the rows report it
		return false
	}
	least := model.Position{Bucket: buckets[0], Path: []byte(p.locator.Path(0))}
	most := model.Position{Bucket: buckets[1], Path: []byte(p.locator.Path(1))}
	return least.Compare(&most) <= 0 && (most.Compare(p.from.Position) < 0 || least.Compare(p.to.Position) >= 0)
}
