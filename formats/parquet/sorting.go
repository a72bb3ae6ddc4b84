package parquet

import (
	"slices"

	"github.com/sluice-engine/sluice/internal/thrift"
	"github.com/sluice-engine/sluice/model"
)

// SortingColumn is SortingColumn of parquet.thrift.
type SortingColumn struct {
	Leaf int
	model.SortOrder
}

// sortingColumns parses a list of SortingColumns. Their leaves are unchecked.
func sortingColumns(r *thrift.Reader) []SortingColumn {
	var out []SortingColumn
	for n := r.List(thrift.Struct); n > 0 && r.Err == nil; n-- {
		var s SortingColumn
		for id, typ := r.Field(0); typ != thrift.Stop; id, typ = r.Field(id) {
			switch {
			case id == 1 && typ == thrift.I32:
				s.Leaf = int(r.Number())
			case id == 2 && typ == thrift.True:
				s.Descending = true
			case id == 3 && typ == thrift.False:
				s.NullsLast = true
			default:
				r.Skip(typ)
			}
		}
		out = append(out, s)
	}
	return out
}

// Sorting returns the leaves by which every row group with rows is sorted, as the writer has recorded them, the most
// significant one first. The result belongs to the File.
func (f *File) Sorting() (common []SortingColumn) {
	first := true
	for _, g := range f.meta.groups {
		if g.rows == 0 {
			continue
		}
		if first {
			common, first = g.sorting, false
		}
		n := 0
		for n < min(len(common), len(g.sorting)) && common[n] == g.sorting[n] {
			n++
		}
		common = common[:n]
	}
	isInvalid := func(s SortingColumn) bool { return s.Leaf < 0 || s.Leaf >= f.meta.schema.NumColumns() }
	if i := slices.IndexFunc(common, isInvalid); i >= 0 {
		return common[:i]
	}
	return common
}
