package unify

import (
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/filter"
	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// File is a Parquet file that is read with another schema.
type File struct {
	*pq.File
	*Mapping
	leafCount int // of the wanted schema
	// table is the file with the schema of its table, whose leaves are the sources of Mapping; nil if the sources are
	// the stored leaves.
	table *File
	// deleted are the stored rows that are not read, and gone has their number for each row group. Both are nil if
	// table is set.
	deleted Deleted
	gone    []int64
}

// NewFile returns a file that is read with the schema want; see NewMapping.
func NewFile(f *pq.File, want *schema.Schema, relPath string, fromPath ...string) (*File, error) {
	return NewFileAs(f, f.Schema(), want, nil, relPath, fromPath...)
}

// NewFileAs is NewFile for a file whose leaves have the names and groups of the schema own; see
// declared.Asked.NameBranches and NewInputMapping.
func NewFileAs(f *pq.File, own, want *schema.Schema, renames model.Renames, relPath string,
	fromPath ...string) (*File, error) {
	m, err := NewInputMapping(want, own, renames, relPath, fromPath...)
	return &File{File: f, Mapping: m, leafCount: want.NumColumns()}, err
}

// Through returns a file that Table.Read has returned, read with the schema of a job. m maps the schema of the table to
// it.
func (f *File) Through(m *Mapping, want *schema.Schema) *File {
	return &File{File: f.File, Mapping: m, leafCount: want.NumColumns(), table: f}
}

// Leave makes the file skip deleted rows. They are skipped before their values are converted or checked. It must be
// called before the file is read.
func (f *File) Leave(deleted Deleted) {
	if f.table != nil {
		f.table.Leave(deleted)
		return
	}
	f.deleted, f.gone = deleted, make([]int64, f.NumRowGroups())
	first := int64(0)
	for rg := range f.gone {
		end := first + f.RowGroup(rg).Rows
		f.gone[rg] = deleted.Count(first, end)
		first = end
	}
}

// DeletedRows returns the number of rows of a row group that are skipped.
func (f *File) DeletedRows(rg int) int64 {
	switch {
	case f.table != nil:
		return f.table.DeletedRows(rg)
	case f.gone == nil:
		return 0
	}
	return f.gone[rg]
}

// Rows returns the number of rows that the readers of a row group return.
func (f *File) Rows(rg int) int64 { return f.RowGroup(rg).Rows - f.DeletedRows(rg) }

// Source returns the stored leaf whose values a leaf has, unchanged or converted; -1 if there is none.
func (f *File) Source(leaf int) int {
	source := f.Mapping.Source(leaf)
	if source < 0 || f.table == nil {
		return source
	}
	return f.table.Source(source)
}

// Convert converts a value of the leaf's Source; see Mapping.Convert.
func (f *File) Convert(leaf int, v []byte) []byte {
	if source := f.Mapping.Source(leaf); source >= 0 && f.table != nil {
		v = f.table.Convert(source, v)
	}
	return f.Mapping.Convert(leaf, v)
}

// Constant is Mapping.Constant, also for the values that a table gives to all rows of the file.
func (f *File) Constant(leaf int) (v []byte, ok bool) {
	source := f.Mapping.Source(leaf)
	if source < 0 || f.table == nil {
		return f.Mapping.Constant(leaf)
	}
	own, ok := f.table.Constant(source)
	v = f.Mapping.Convert(leaf, own)
	return v, ok && (v == nil) == (own == nil)
}

// NumLeaves returns the number of leaves of the wanted schema.
func (f *File) NumLeaves() int { return f.leafCount }

// LeafBytes estimates the decoded size of a leaf in a row group.
func (f *File) LeafBytes(rg, leaf int) int64 {
	if f.table != nil {
		return lists.Sum(f.Mapping.Sources(leaf), func(source int) int64 { return f.table.LeafBytes(rg, source) })
	}
	if v := f.variantOf(leaf); v != nil {
		return f.variantBytes(rg, v)
	}
	if source := f.Source(leaf); source >= 0 {
		return f.RowGroup(rg).Leaves[source].Uncompressed
	}
	return 0
}

// AsStored returns the leaf of the file that has the same values as a leaf of the wanted schema. ok is false if the
// values must be converted or do not come from the file. The leaf of the file also has the deleted rows.
func (f *File) AsStored(leaf int) (source int, ok bool) {
	if f.leaves != nil && !f.leaves[leaf].plain() {
		return 0, false
	}
	if f.table != nil {
		return f.table.AsStored(f.Mapping.Source(leaf))
	}
	return f.Source(leaf), true
}

// FirstValue does the same as parquet.File.FirstValue for a leaf of the wanted schema.
func (f *File) FirstValue(rg, leaf int, descending bool) []byte {
	if source := f.Source(leaf); source >= 0 {
		return f.bound(leaf, f.File.FirstValue(rg, source, descending))
	}
	v, _ := f.Constant(leaf)
	return v
}

// bound converts the least or the greatest value of the source of a leaf; nil if that is no bound of the leaf.
func (f *File) bound(leaf int, v []byte) []byte {
	if f.leaves != nil && f.leaves[leaf].printed {
		return nil
	}
	return f.Convert(leaf, v)
}

// Stats returns the statistics in the footer for a leaf of a row group. It ignores the deprecated bounds, and truncated
// bounds of decimals, because a truncated number is a different number.
func (f *File) Stats(rg, leaf int) filter.Stats {
	rows := f.Rows(rg)
	s := filter.Stats{Nulls: -1, Rows: rows}
	source := f.Source(leaf)
	if source < 0 {
		if v, ok := f.Constant(leaf); ok {
			s.Min = v
			s.Max = v
			s.Nulls = 0
			if v == nil {
				s.Nulls = rows
			}
		}
		return s
	}
	info := &f.RowGroup(rg).Leaves[source]
	s.Nulls, s.NoNaN = f.nulls(rg, leaf, info.NullCount), info.NoNaN
	from := f.Schema().Column(source)
	_, decimal := from.LogicalType().(schema.DecimalLogicalType)
	if decimal && from.PhysicalType() == parquet.Types.ByteArray && (!info.MinExact || !info.MaxExact) {
		return s
	}
	s.Min, s.Max = f.bound(leaf, info.Min), f.bound(leaf, info.Max)
	return s
}

// nulls returns the number of nulls that are read from a leaf whose source has a number of them; -1 if it is not known.
func (f *File) nulls(rg, leaf int, stored int64) int64 {
	switch {
	case f.variantOf(leaf) != nil:
	case f.table != nil:
		return f.table.nulls(rg, f.Mapping.Source(leaf), stored)
	case f.leaves != nil && f.leaves[leaf].inherited != nil:
		return 0
	case f.leaves != nil && f.leaves[leaf].isNull != nil:
	case stored == 0 || f.DeletedRows(rg) == 0:
		return stored
	}
	return -1
}

// Pin does the same as parquet.File.Pin for leaves of the wanted schema; nil means all.
func (f *File) Pin(rg int, leaves []int) (bytes int64, release func()) {
	if !f.Remote() {
		return 0, func() {}
	}
	if leaves == nil {
		leaves = lists.Indexes(f.leafCount + len(f.replaced))
	}
	var sources []int
	for _, leaf := range leaves {
		sources = append(sources, f.Sources(leaf)...)
	}
	slices.Sort(sources)
	return f.File.Pin(rg, slices.Compact(sources))
}

// Reader reads a leaf of a row group; see parquet.LeafReader.
type Reader interface {
	Next(maxRows int) (*vector.Vector, error)
}

// ReadLeaf returns a reader of a leaf of the wanted schema in a row group. old is nil, or a reader that is no longer
// used; its buffers are reused.
func (f *File) ReadLeaf(rg, leaf int, old Reader) (Reader, error) {
	if f.leaves == nil || f.leaves[leaf].plain() {
		return f.readSource(rg, f.Mapping.Source(leaf), old)
	}
	if f.variantOf(leaf) != nil {
		return f.readVariant(rg, &f.leaves[leaf])
	}
	r := f.reader(leaf, f.Rows(rg), old)
	r.position, r.deleted = f.FirstRow(rg), f.deleted
	at := Place{Name: f.Name(), Row: -1}
	if f.DeletedRows(rg) == 0 {
		at.Row = r.position
	}
	r.setPlace(at)
	if r.leaf.source < 0 {
		return r, nil
	}
	var err error
	r.file, err = f.readSource(rg, r.leaf.source, r.file)
	r.from = r.file
	return r, err
}

// readSource returns a reader of a source of Mapping, without the deleted rows.
func (f *File) readSource(rg, source int, old Reader) (Reader, error) {
	if f.table != nil {
		return f.table.ReadLeaf(rg, source, old)
	}
	live, wasLive := old.(*liveReader)
	if wasLive {
		old = live.from
	}
	stored, ok := old.(*pq.LeafReader)
	if !ok {
		stored = new(pq.LeafReader)
	}
	if err := stored.Open(f.File, rg, source); err != nil || f.DeletedRows(rg) == 0 {
		return stored, err
	}
	if !wasLive {
		live = new(liveReader)
	}
	live.from, live.deleted = stored, f.deleted
	live.position, live.left = f.FirstRow(rg), f.Rows(rg)
	return live, nil
}

// FirstRow returns the position of the first row of a row group.
func (f *File) FirstRow(rg int) (position int64) {
	for before := range rg {
		position += f.RowGroup(before).Rows
	}
	return position
}

// ReadAll reads every row of a row group to find damage, which the error describes. r is the same as old in ReadLeaf.
func ReadAll(f *File, rg int, r Reader) (Reader, error) {
	const rows = 16 << 10
	_, release := f.Pin(rg, nil)
	defer release()
	for leaf := range f.leafCount + len(f.replaced) {
		var err error
		if r, err = f.ReadLeaf(rg, leaf, r); err != nil {
			return r, err
		}
		for err == nil {
			_, err = r.Next(rows)
		}
		if !errors.Is(err, io.EOF) {
			return r, err
		}
	}
	return r, nil
}
