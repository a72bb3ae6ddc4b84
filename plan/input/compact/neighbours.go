package compact

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/shuffle/order"
)

// span has the least and the greatest value of a file's first sort column, as ascending sort keys. Nulls are ignored,
// and a file without other values has empty keys.
type span struct {
	column string // "" if the bounds are not known
	lo, hi []byte
}

// spanOf returns the span of a column. It fails if the file lacks the column, or if rows cannot be sorted by it.
func spanOf(f *parquet.File, column string) (span, error) {
	keyer, err := order.NewKeyer(f.Schema(), []string{column})
	if err != nil {
		return span{}, err
	}
	leaf := keyer.Leaves()[0]
	width := vector.Width(f.Schema().Column(leaf))
	isValue := func(bound []byte) bool { return bound != nil && (width == 0 || len(bound) == width) }
	s := span{column: column, lo: []byte{}}
	for rg := range f.NumRowGroups() {
		chunk := &f.RowGroup(rg).Leaves[leaf]
		if chunk.NumValues == 0 || chunk.NullCount == chunk.NumValues {
			continue
		}
		if !isValue(chunk.Min) || !isValue(chunk.Max) {
			return span{}, nil
		}
		if lo := keyer.Bound(chunk.Min); len(s.lo) == 0 || bytes.Compare(lo, s.lo) < 0 {
			s.lo = lo
		}
		if hi := keyer.Bound(chunk.Max); bytes.Compare(hi, s.hi) > 0 {
			s.hi = hi
		}
	}
	return s, nil
}

// placeByBounds gives the files of each partition their least keys, if they are ranges of one column. Neighbours are
// then chosen by these keys instead of by time.
func (s *Selection) placeByBounds(target int64) {
	if !slices.ContainsFunc(s.files, func(f file) bool { return f.span.column != "" }) {
		return
	}
	partitions := map[string][]*file{}
	for _, f := range s.readable() {
		name := s.buckets.PathOf(f.found.RelPath) + "/" + subsetOf(f.found.RelPath)
		partitions[name] = append(partitions[name], f)
	}
	for _, files := range partitions {
		slices.SortStableFunc(files, func(a, b *file) int { return cmp.Compare(a.layout.ModTime, b.layout.ModTime) })
		byTime := numBetween(files, target)
		slices.SortStableFunc(files, func(a, b *file) int { return bytes.Compare(a.span.lo, b.span.lo) })
		if !areRanges(files) || numBetween(files, target) > byTime+maxBetween {
			continue
		}
		for _, f := range files {
			for rg := range f.layout.RowGroups {
				f.layout.RowGroups[rg].SortMin = f.span.lo
			}
		}
	}
}

// areRanges reports whether files have bounds of the same column, and no file overlaps half of the others. The files
// are ordered by their least keys.
//
// An appended file often has values from the whole range. Its least key would place it before the full files of the
// last compaction, and the remainder after them, so that each compaction would write the whole partition again.
func areRanges(files []*file) bool {
	column := files[0].span.column
	if column == "" || slices.ContainsFunc(files, func(f *file) bool { return f.span.column != column }) {
		return false
	}
	half := max(len(files)/2, 2) // a range may reach into the next one
	for i := 0; i+half < len(files); i++ {
		if bytes.Compare(files[i+half].span.lo, files[i].span.hi) < 0 {
			return false
		}
	}
	return true
}

// maxBetween is how many more files of the right size a compaction may write again because it chooses neighbours by
// bounds. Without a limit, a few late rows would make it write all later ranges again. The alternative costs readers
// little: the new files are sorted, so a value is within the bounds of one more row group.
const maxBetween = 8

// numBetween returns the number of other files between the first and the last small one.
func numBetween(files []*file, target int64) (n int) {
	last := -1
	for i, f := range files {
		if !layout.IsSmall(f.layout.Size, target) {
			continue
		}
		if last >= 0 {
			n += i - last - 1
		}
		last = i
	}
	return n
}
