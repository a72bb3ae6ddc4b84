package footers

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
)

// partitionValues finds row groups that are a whole partition. They are copied unchanged, however small they are,
// because no other rows exist that they could be joined with. The decision uses statistics only. If they are imprecise,
// a file of the output is smaller than it could be, but never wrong.
type partitionValues struct {
	// only has the constant row group of each partition; nil if the partition has several.
	only  map[string]*constantGroup
	mixed []span // by column: the range of the values in row groups with more than one value
}

// constantGroup is a row group with rows of one partition.
type constantGroup struct {
	file, index int
	spans       []span
}

// span describes the values of a column in a row group.
type span struct {
	order    page.Order // of the column's type; the zero value for the text of a directory name
	min, max []byte     // nil if they are not known
	constant bool       // all rows have this value, or all rows are null
}

// spannedColumns returns the partition columns of a job; none if it does not need this decision.
func spannedColumns(job *compiled.Job) []string {
	if len(job.PartitionBy) == 0 || job.Partitioning().Kind != model.PartitionValue || len(job.SortColumns()) > 0 {
		return nil
	}
	return job.PartitionBy
}

// add adds the spans of a file, by row group and column.
func (p *partitionValues) add(file int, groups [][]span) {
	for rg, g := range groups {
		key, constant := keyOf(g)
		switch _, known := p.only[key]; {
		case !constant:
			p.mixed = union(p.mixed, g)
		case known:
			p.only[key] = nil
		default:
			p.only[key] = &constantGroup{file: file, index: rg, spans: g}
		}
	}
}

func spanOf(f *parquet.File, rg int, name, relPath string) span {
	leaf := parquet.LeafIndex(f.Schema(), name)
	if leaf < 0 {
		text, _, _ := hive.Value(relPath, name)
		return span{min: []byte(text), max: []byte(text), constant: true}
	}
	info := &f.RowGroup(rg).Leaves[leaf]
	b := f.Bounds(rg, leaf)
	s := span{order: page.OrderOf(f.Schema().Column(leaf)), min: slices.Clone(b.Min), max: slices.Clone(b.Max)}
	allNull := info.NullCount == info.NumValues
	allEqual := info.NullCount == 0 && b.Min != nil && bytes.Equal(b.Min, b.Max)
	s.constant = allNull || allEqual
	return s
}

// mark sets layout.RowGroup.Alone for the row groups that are a whole partition.
func (p *partitionValues) mark(files []layout.File) {
	for _, g := range p.only {
		if g != nil {
			files[g.file].RowGroups[g.index].Alone = p.mixed == nil || !mayContain(p.mixed, g.spans)
		}
	}
}

// keyOf returns a key that is different for every partition; constant is false if the row group has rows of several
// partitions.
func keyOf(g []span) (key string, constant bool) {
	var b []byte
	for i := range g {
		if !g[i].constant {
			return "", false
		}
		b = append(binary.AppendUvarint(append(b, byte(g[i].order)), uint64(len(g[i].min))), g[i].min...)
	}
	return string(b), true
}

// union returns the ranges that contain the values of both a and b.
func union(a, b []span) []span {
	if a == nil {
		return slices.Clone(b)
	}
	for i := range a {
		x, y := &a[i], &b[i]
		switch {
		case x.min == nil || y.min == nil || x.order != y.order:
			x.min, x.max = nil, nil
			continue
		case x.order.Compare(y.min, x.min) < 0:
			x.min = y.min
		}
		if x.order.Compare(y.max, x.max) > 0 {
			x.max = y.max
		}
	}
	return a
}

// mayContain reports whether the values of b can be in the ranges of a, for every column.
func mayContain(a, b []span) bool {
	for i := range a {
		x, y := &a[i], &b[i]
		if x.min != nil && y.min != nil && x.order == y.order &&
			(x.order.Compare(y.min, x.min) < 0 || x.order.Compare(y.max, x.max) > 0) {
			return false
		}
	}
	return true
}
