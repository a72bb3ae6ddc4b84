package partition

import "github.com/sluice-engine/sluice/model"

// plannedNames is how many paths an assigner stores in a shuffle with two levels. Others are built again in each batch.
const plannedNames = 32 << 10

// planned has the values that the plan gives partitions of their own; see model.Partitioning.TwoLevels.
type planned struct {
	own map[string]uint32 // id + 1 by path; 0 before the first row
	// entries has the partition of each entry of the batch's paths.
	entries []plannedEntry
}

type plannedEntry struct {
	id   uint32
	code uint32 // of its rows in Paths
}

func newPlanned(paths [][]byte) planned {
	p := planned{own: make(map[string]uint32, len(paths))}
	for _, path := range paths {
		p.own[string(path)] = 0
	}
	return p
}

// finishPlanned replaces path numbers by ids. Whether a row is in a shared partition depends only on its value.
func (a *Assigner) finishPlanned(ids []uint32) {
	p := &a.planned
	p.entries = append(p.entries[:0], plannedEntry{})
	for i, path := range ids {
		e := a.entry(path, nil)
		if int(e) == len(p.entries) {
			p.entries = append(p.entries, a.planEntry(e))
		}
		ids[i] = p.entries[e].id
		a.shared.vec.Values.Codes[i] = p.entries[e].code
	}
}

// planEntry finds the partition of a new entry of the batch's paths.
func (a *Assigner) planEntry(e uint32) plannedEntry {
	path, bucket := a.shared.vec.Values.Dict.Values.At(int(e)), a.shared.buckets[e]
	id, own := a.planned.own[string(path)]
	if !own {
		return plannedEntry{id: a.sharedID(bucket), code: e}
	}
	if id == 0 {
		id = a.newKey(model.PartitionKey{Bucket: bucket, Path: string(path)}) + 1
		a.planned.own[string(path)] = id
	}
	return plannedEntry{id: id - 1}
}
