package layout

import (
	"sort"

	"github.com/sluice-engine/sluice/model"
)

// Coalesce combines neighbouring partitions while their sum is at most target, as Spark's CoalesceShufflePartitions
// does, and returns the bounds of each group. A group smaller than minSize is added to a neighbour even if the
// neighbour then exceeds the target. Groups without bytes are omitted.
func Coalesce(sizes []int64, target, minSize int64) (groups [][2]int) {
	from := 0
	sum := int64(0)
	last := int64(0) // last is the size of the previous group
	for i, size := range sizes {
		if i == from || sum+size <= target {
			sum += size
			continue
		}
		switch {
		case sum >= minSize:
			if sum > 0 {
				groups = append(groups, [2]int{from, i})
			}
			from = i
			last = sum
			sum = size
		case last > 0 && last < size: // too small, and the previous group is the smaller neighbour
			groups[len(groups)-1][1] = i
			from = i
			last = last + sum
			sum = size
		default:
			sum += size
		}
	}
	switch {
	case sum < minSize && last > 0:
		groups[len(groups)-1][1] = len(sizes)
	case sum > 0:
		groups = append(groups, [2]int{from, len(sizes)})
	}
	return groups
}

// join makes a task for each partition that is written. Neighbouring buckets are combined up to the target. A bucket
// that is much larger becomes several tasks if that is allowed.
func (p *ReduceInput) join() (ranges []model.ReduceRange) {
	bytes, rows := make([]int64, p.NumBuckets), make([]int64, p.NumBuckets)
	for _, b := range p.Buckets {
		bytes[b.Bucket], rows[b.Bucket] = b.Bytes, b.Rows
	}
	from := 0
	for b := range bytes {
		v := model.ValueSize{Key: model.PartitionKey{Bucket: uint32(b)}, Rows: rows[b], Bytes: bytes[b]}
		var own []model.ReduceRange
		if n := p.parts(v.Bytes); n > 1 {
			own = appendSlices(nil, v, n)
		} else if p.Slices && v.Bytes > sliceFiles*p.TargetFileBytes {
			own = p.appendHot(nil, v)
		}
		if len(own) > 1 {
			ranges = append(p.joinSmall(ranges, bytes, rows, from, b), own...)
			from = b + 1
		}
	}
	return p.joinSmall(ranges, bytes, rows, from, len(bytes))
}

// parts returns the number of partitions into which a bucket is divided.
func (p *ReduceInput) parts(bytes int64) int64 {
	if !p.Rebalance || bytes <= p.TargetFileBytes {
		return 1
	}
	return (bytes + p.TargetFileBytes/2) / p.TargetFileBytes
}

// joinSmall makes the tasks of the buckets in [from, to). The tasks cover the range without gaps, as those of Reduce
// do.
func (p *ReduceInput) joinSmall(ranges []model.ReduceRange, bytes, rows []int64, from, to int) []model.ReduceRange {
	groups := Coalesce(bytes[from:to], p.TargetFileBytes, p.MinBytes)
	if p.Even && len(groups) > 1 {
		with := func(target int) [][2]int { return Coalesce(bytes[from:to], int64(target), p.MinBytes) }
		groups = with(sort.Search(int(p.TargetFileBytes), func(target int) bool { return len(with(target)) <= len(groups) }))
	}
	for i, g := range groups {
		r := model.ReduceRange{Lo: uint32(from), Hi: uint32(to), Joined: true}
		if i > 0 {
			r.Lo = ranges[len(ranges)-1].Hi
		}
		if i+1 < len(groups) {
			r.Hi = uint32(from + groups[i+1][0])
		}
		for b := from + g[0]; b < from+g[1]; b++ {
			r.Rows, r.Bytes = r.Rows+rows[b], r.Bytes+bytes[b]
		}
		ranges = append(ranges, r)
	}
	return ranges
}
