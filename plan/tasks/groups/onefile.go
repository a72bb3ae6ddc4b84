package groups

import (
	"context"
	"math"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// A partition of a few files has too few slices for a large machine, unless each slice is one file. Such a slice cannot
// make up for a wrong estimate. So a partition gets them only if its rows are alike, and keep about their size.
const (
	// leastOneFile is the target size below which a footer can be a large part of a file.
	leastOneFile = 4 << 20
	// The mean size of a row is compared in windows, of which a file has windowsPerFile. It may differ by alikeRows.
	windowsPerFile = 8
	alikeRows      = 0.1
)

// needsOneFileSlices reports whether a partition of a job with some bytes would keep the other tasks waiting, and may
// get a slice for each file.
func (m *measurer) needsOneFileSlices(p partition, total int64) bool {
	c, bytes, tasks := m.conf, lists.Sum(p, inputBytes), int64(m.AtOnce)
	target := c.TargetFileBytes
	isLong := bytes > total/max(tasks, 1) && bytes > target+target/2 && bytes/max(tasks, 1) < layout.SliceBytes(target)
	hasBloomFilters := len(c.Spec.BloomFilter) > 0 || (c.ToTable != nil && len(c.ToTable.BloomFilters) > 0)
	isLikeSample := !hasBloomFilters && c.GroupRows() == 0 && target >= leastOneFile && len(c.SortBy) == 0 && !m.Deletes
	return tasks > 1 && isLong && isLikeSample && c.Spec.MaxRowsPerFile == 0 && IsWorthSamples(c, bytes)
}

// IsWorthSamples reports whether one task takes much longer for some bytes than one thread takes for a sample.
func IsWorthSamples(c *model.JobConf, bytes int64) bool {
	const leastSamples = 32
	return bytes/leastSamples >= groupSample(c)
}

// groupSample returns the input bytes of one row group of the output, if its rows keep their size.
func groupSample(c *model.JobConf) int64 {
	return min(c.RowGroupBytes, c.TargetFileBytes, maxSampleBytes)
}

// oneFileSlices returns, for each of some partitions, slices that fill one file each, and a remainder. The element is
// nil if the size of these files is not certain enough.
func (m *measurer) oneFileSlices(ctx context.Context, partitions []partition) [][]partition {
	target := m.conf.TargetFileBytes
	sections := lists.Of(partitions, func(p partition) []partition {
		if !m.hasAlikeRows(p) {
			return nil
		}
		return m.cut(p, target)
	})
	ratios := m.ratios(ctx, slices.Concat(sections...), groupSample(m.conf))
	out := make([][]partition, len(partitions))
	for i, p := range partitions {
		own := ratios[:len(sections[i])]
		ratios = ratios[len(own):]
		if len(own) > 0 { // pages that are copied keep their size, whatever the samples show
			out[i] = m.cutIntoFiles(p, min(slices.Min(own), 1), max(slices.Max(own), 1))
		}
	}
	return out
}

// cutIntoFiles returns slices of which each is a file of the right size, if its size changes by any factor between two
// limits; nil if there are no such slices.
func (m *measurer) cutIntoFiles(p partition, least, most float64) []partition {
	target := m.conf.TargetFileBytes
	size := func(s partition, factor float64) int64 { return int64(float64(lists.Sum(s, inputBytes)) * factor) }
	parts := m.cut(p, int64(float64(target)*2/(least+most)))
	if n := len(parts); n > 1 {
		if joined := slices.Concat(parts[n-2:]...); layout.NumFiles(size(joined, most), target) == 1 {
			parts = append(parts[:n-2], joined)
		}
	}
	for i, s := range parts {
		isRemainder := i == len(parts)-1
		if layout.NumFiles(size(s, most), target) > 1 || (!isRemainder && !layout.FillsFile(size(s, least), target)) {
			return nil
		}
	}
	return parts
}

// hasAlikeRows reports whether the rows have about the same size in all parts of a partition. Otherwise files that no
// sample has met may shrink in another way.
func (m *measurer) hasAlikeRows(p partition) bool {
	rowBytes := func(s partition) float64 {
		return float64(lists.Sum(s, inputBytes)) / float64(max(lists.Sum(s, outputRows), 1))
	}
	mean, windows := rowBytes(p), m.cut(p, m.conf.TargetFileBytes/windowsPerFile)
	differs := func(w partition) bool { return math.Abs(rowBytes(w)-mean) > alikeRows*mean }
	return !slices.ContainsFunc(windows[:len(windows)-1], differs) // the last one can have very few rows
}

// cut divides a partition between row groups into parts of about a number of input bytes, and a smaller rest.
func (m *measurer) cut(p partition, bytes int64) []partition {
	parts, room := []partition{nil}, bytes
	add := func(c *chunk) { parts[len(parts)-1] = append(parts[len(parts)-1], c) }
	for _, c := range p {
		f, from := m.file(c), 0
		for i, index := range c.RowGroups {
			size := f.RowGroups[index].Bytes
			if size/2 > room && room < bytes {
				if i > from {
					add(newChunk(f.Chunk(c.RowGroups[from:i:i])))
				}
				parts, room, from = append(parts, nil), bytes, i
			}
			room -= size
		}
		add(newChunk(f.Chunk(c.RowGroups[from:])))
	}
	return parts
}

// file returns the file of a chunk.
func (m *measurer) file(c *chunk) *layout.File {
	if m.byPath == nil {
		m.byPath = map[[2]string]*layout.File{}
		for i := range m.Files {
			m.byPath[[2]string{m.Files[i].Path, m.Files[i].RelPath}] = &m.Files[i]
		}
	}
	return m.byPath[[2]string{c.Path, c.RelPath}]
}
