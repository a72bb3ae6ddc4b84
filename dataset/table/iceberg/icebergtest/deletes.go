package icebergtest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	ice "github.com/apache/iceberg-go"
	iceio "github.com/apache/iceberg-go/io"
	"github.com/apache/iceberg-go/table/dv"
)

// DeleteEqual deletes the rows that have one of some values in a column, by an equality delete file for all partitions.
func (w *Table) DeleteEqual(column int, values ...any) {
	m := w.Metadata()
	key, _ := m.CurrentSchema().FindFieldByID(column)
	var rows []Row
	for _, v := range values {
		rows = append(rows, Row{column: v})
	}
	w.Commit(w.writeRows(*m.PartitionSpecByID(0), ice.EntryContentEqDeletes, []ice.NestedField{key}, rows)...)
}

// found is the positions of some rows in a data file.
type found struct {
	ice.DataFile
	positions []int64
}

// find returns the data files with one of some ids, ordered by their names.
func (w *Table) find(ids []int) (files []found) {
	data, _ := w.Entries()
	for _, e := range data {
		f := found{DataFile: e.DataFile()}
		for i, id := range w.idsOf(f.FilePath()) {
			if slices.Contains(ids, id) {
				f.positions = append(f.positions, int64(i))
			}
		}
		if len(f.positions) > 0 {
			files = append(files, f)
		}
	}
	slices.SortFunc(files, func(a, b found) int { return cmp.Compare(a.FilePath(), b.FilePath()) })
	return files
}

// Delete deletes the rows with some ids, by one position delete file for each partition.
func (w *Table) Delete(ids ...int) {
	name, position := ice.PositionalDeleteSchema.Field(0).ID, ice.PositionalDeleteSchema.Field(1).ID
	partitions := map[string][]found{}
	for _, f := range w.find(ids) {
		key := fmt.Sprint(f.SpecID(), f.Partition())
		partitions[key] = append(partitions[key], f)
	}
	var deletes []ice.DataFile
	for _, key := range slices.Sorted(maps.Keys(partitions)) {
		files := partitions[key]
		var rows []Row
		for _, f := range files {
			for _, at := range f.positions {
				rows = append(rows, Row{name: f.FilePath(), position: int(at)})
			}
		}
		written := w.writeFile(*w.Metadata().PartitionSpecByID(int(files[0].SpecID())), files[0].Partition(),
			ice.EntryContentPosDeletes, ice.PositionalDeleteSchema.Fields(), rows)
		for _, f := range files {
			w.positions[[2]string{written.FilePath(), f.FilePath()}] = f.positions
		}
		deletes = append(deletes, written)
	}
	w.Commit(deletes...)
}

// DeleteByVectors deletes the rows with some ids, by vectors in one file. Each includes the earlier deletes of its data
// file, and replaces its earlier vector.
func (w *Table) DeleteByVectors(ids ...int) {
	files := w.find(ids)
	if len(files) == 0 {
		return
	}
	_, earlier := w.Entries()
	location := w.Write("data", ".puffin", nil)
	writer := dv.NewDVWriter(iceio.LocalFS{}, func(id int32) *ice.PartitionSpec {
		return w.Metadata().PartitionSpecByID(int(id))
	})
	for _, f := range files {
		for _, e := range earlier {
			f.positions = append(f.positions, w.positions[[2]string{e.DataFile().FilePath(), f.FilePath()}]...)
		}
		w.positions[[2]string{location, f.FilePath()}] = f.positions
		w.check(writer.Add(f.FilePath(), f.positions, f.SpecID(), f.Partition()))
	}
	vectors, err := writer.Flush(w.t.Context(), location)
	w.check(err)
	w.commit(vectors, func(d ice.DataFile) bool {
		return d.FileFormat() == ice.PuffinFile && w.positions[[2]string{location, *d.ReferencedDataFile()}] != nil
	})
}
