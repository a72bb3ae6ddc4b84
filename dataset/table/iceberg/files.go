package iceberg

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"

	ice "github.com/apache/iceberg-go"
	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/internal/parallel"
)

// files are the live files of a snapshot. The numbers in the maps are indexes in deletes.
type files struct {
	manifests []ice.ManifestFile
	entries   [][]*entry // of each manifest
	data      []*entry
	deletes   []*entry
	hashes    []uint64 // of each delete

	vectors   map[*entry]int
	positions map[*entry][]int
	// equality has the equality deletes of each partition, and global those for all partitions, by sequence number.
	equality map[string][]int
	global   []int
}

// filesIn reads manifests, and determines which deletes apply to each data file (specification, "Scan Planning").
func (t *Table) filesIn(ctx context.Context, specs map[int]*spec, manifests []ice.ManifestFile) (_ *files, err error) {
	f := &files{manifests: manifests}
	if f.entries, err = t.entriesOf(ctx, specs, manifests); err != nil {
		return nil, err
	}
	seen := map[string]bool{}
	for _, e := range slices.Concat(f.entries...) {
		if !e.live() {
			continue
		}
		if seen[e.identity()] {
			return nil, t.refuse("its snapshot lists %s twice, so readers disagree about its rows. Remove one of the "+
				"entries with another program, or roll the table back", e.identity())
		}
		seen[e.identity()] = true
		if e.isData() {
			f.data = append(f.data, e)
		} else {
			f.deletes = append(f.deletes, e)
			f.hashes = append(f.hashes, xxh3.HashString(fmt.Sprint(e.sequence, " ", e.identity())))
		}
	}
	f.indexEquality(specs)
	return f, t.indexPositions(ctx, f)
}

// byLocation returns the data files by their locations.
func (f *files) byLocation() map[string]*entry {
	live := make(map[string]*entry, len(f.data))
	for _, e := range f.data {
		live[e.location] = e
	}
	return live
}

func (f *files) indexEquality(specs map[int]*spec) {
	f.equality = map[string][]int{}
	for i, d := range f.deletes {
		switch {
		case d.content != ice.EntryContentEqDeletes:
		case specs[d.spec].global:
			f.global = append(f.global, i)
		default:
			f.equality[d.partition] = append(f.equality[d.partition], i)
		}
	}
	bySequence := func(a, b int) int { return cmp.Compare(f.deletes[a].sequence, f.deletes[b].sequence) }
	slices.SortStableFunc(f.global, bySequence)
	for partition, own := range f.equality {
		f.equality[partition] = append(own, f.global...)
		slices.SortStableFunc(f.equality[partition], bySequence)
	}
}

// indexPositions assigns the position delete files and the vectors to data files.
func (t *Table) indexPositions(ctx context.Context, f *files) error {
	f.vectors, f.positions = map[*entry]int{}, map[*entry][]int{}
	byName, byPartition := map[string]*entry{}, map[string][]*entry{}
	for _, e := range f.data {
		byName[e.name] = e
		byPartition[e.partition] = append(byPartition[e.partition], e)
	}
	targets := make([][]*entry, len(f.deletes))
	err := parallel.Each(ctx, readers, len(f.deletes), func(i int) (err error) {
		switch d := f.deletes[i]; {
		case d.content != ice.EntryContentPosDeletes:
		case d.target == "":
			targets[i], err = t.targetsAmong(ctx, d, byPartition[d.partition])
		case byName[d.target] != nil && byName[d.target].sequence <= d.sequence:
			targets[i] = []*entry{byName[d.target]}
		}
		return err
	})
	if err != nil {
		return err
	}
	for i, d := range f.deletes {
		for _, e := range targets[i] {
			if !d.isVector() {
				f.positions[e] = append(f.positions[e], i)
				continue
			}
			if _, has := f.vectors[e]; has {
				return t.refuse("the data file %s has two deletion vectors, which the specification forbids", e.location)
			}
			f.vectors[e] = i
		}
	}
	return nil
}

// targetsAmong returns the data files of its partition to which a position delete file applies.
func (t *Table) targetsAmong(ctx context.Context, d *entry, partition []*entry) ([]*entry, error) {
	var candidates []*entry
	for _, e := range partition {
		within := d.lowest <= e.name && (d.highest == "" || e.name <= d.highest)
		if within && e.sequence <= d.sequence {
			candidates = append(candidates, e)
		}
	}
	if len(candidates) == 0 {
		return nil, nil
	}
	names, err := t.targetsOf(ctx, d)
	if names == nil {
		return candidates, err
	}
	return slices.Clone(slices.DeleteFunc(candidates, func(e *entry) bool { return !names[e.name] })), nil
}

// equalityOf returns the equality deletes that apply to data files of a partition with a sequence number.
func (f *files) equalityOf(partition string, sequence int64) []int {
	all, own := f.equality[partition]
	if !own {
		all = f.global
	}
	return slices.Clip(all[sort.Search(len(all), func(i int) bool { return f.deletes[all[i]].sequence > sequence }):])
}

// deletesOf returns the deletes that apply to a data file. Files can share the result.
func (f *files) deletesOf(e *entry) []int {
	positions := f.positions[e]
	if vector, has := f.vectors[e]; has {
		positions = []int{vector}
	}
	if len(positions) == 0 {
		return f.equalityOf(e.partition, e.sequence)
	}
	return slices.Concat(positions, f.equalityOf(e.partition, e.sequence))
}

// token identifies the rows that a data file has after its deletes. It leaves out the equality deletes after the
// sequence number read, because they also apply to a file that replaces it with that number.
func (f *files) token(e *entry, read int64) string {
	var sum uint64
	for _, i := range f.deletesOf(e) {
		if d := f.deletes[i]; d.content != ice.EntryContentEqDeletes || d.sequence <= read {
			sum += f.hashes[i]
		}
	}
	firstRowID := int64(-1)
	if e.firstRowID != nil {
		firstRowID = *e.firstRowID
	}
	return fmt.Sprintf("%016x", xxh3.HashString(fmt.Sprintf("%d %d %d %s", sum, e.sequence, firstRowID, e.partition)))
}

// deadDeletes returns the deletes that apply to none of the data files that remain after a commit.
func (f *files) deadDeletes(remaining []*entry) (dead []*entry) {
	needed := make([]bool, len(f.deletes))
	oldest := map[string]int64{} // the lowest sequence number in each partition
	for _, e := range remaining {
		if vector, has := f.vectors[e]; has {
			needed[vector] = true
		}
		for _, i := range f.positions[e] {
			needed[i] = true
		}
		if lowest, has := oldest[e.partition]; !has || e.sequence < lowest {
			oldest[e.partition] = e.sequence
		}
	}
	for partition, sequence := range oldest {
		for _, i := range f.equalityOf(partition, sequence) {
			needed[i] = true
		}
	}
	for i, d := range f.deletes {
		if !needed[i] {
			dead = append(dead, d)
		}
	}
	return dead
}
