package icebergtest

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/schema"
	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/columns/parquettest"
)

// Row has the values of a row by field id: int or string. A missing value is null.
type Row map[int]any

// Rows returns a row for each id from low to before high. The part is "p0", "p1" or "p2", and depends on the id.
func Rows(low, high int, state string) (rows []Row) {
	for id := low; id < high; id++ {
		rows = append(rows, Row{ID: id, Part: fmt.Sprint("p", id%3), State: state})
	}
	return rows
}

// Append adds a file for each partition of the rows.
func (w *Table) Append(rows []Row) { w.Commit(w.DataFiles(rows)...) }

// DataFiles writes a file for each partition of the rows, and commits nothing.
func (w *Table) DataFiles(rows []Row) []ice.DataFile {
	m := w.Metadata()
	return w.writeRows(m.PartitionSpec(), ice.EntryContentData, m.CurrentSchema().Fields(), rows)
}

// Upsert commits as a stream of changes does: it adds rows, and equality deletes for their ids and those of deleted.
// The deletes are those of partitions unless the table has had several partition specs with rows.
func (w *Table) Upsert(rows, deleted []Row) {
	m := w.Metadata()
	spec := m.PartitionSpec()
	data, _ := w.Entries()
	if slices.ContainsFunc(data, func(e ice.ManifestEntry) bool { return int(e.DataFile().SpecID()) != spec.ID() }) {
		spec = *m.PartitionSpecByID(0)
	}
	key, _ := m.CurrentSchema().FindFieldByID(ID)
	deletes := w.writeRows(spec, ice.EntryContentEqDeletes, []ice.NestedField{key}, slices.Concat(rows, deleted))
	w.Commit(append(w.DataFiles(rows), deletes...)...)
}

// idsOf returns the column ID of a data file.
func (w *Table) idsOf(location string) (ids []int) {
	columns, vectors := parquettest.Read(w.t, Local(location))
	for leaf, v := range vectors {
		for i := 0; i < v.Rows && columns.Column(leaf).SchemaNode().FieldID() == ID; i++ {
			value, _ := v.Value(i)
			ids = append(ids, int(int32(binary.LittleEndian.Uint32(value))))
		}
	}
	return ids
}

func literal(v any, t ice.Type) ice.Literal {
	switch v := v.(type) {
	case string:
		return ice.NewLiteral(v)
	case int:
		if t.Equals(ice.PrimitiveTypes.Int32) {
			return ice.NewLiteral(int32(v))
		}
		return ice.NewLiteral(int64(v))
	}
	return nil
}

func (w *Table) writeRows(spec ice.PartitionSpec, content ice.ManifestEntryContent, fields []ice.NestedField,
	rows []Row) (files []ice.DataFile) {
	current := w.Metadata().CurrentSchema()
	groups, partitions := map[string][]Row{}, map[string]map[int]any{}
	for _, row := range rows {
		partition := map[int]any{}
		for _, f := range spec.Fields() {
			t, _ := current.FindTypeByID(f.SourceID())
			source := literal(row[f.SourceID()], t)
			partition[f.FieldID] = nil
			if result := f.Transform.Apply(ice.Optional[ice.Literal]{Val: source, Valid: source != nil}); result.Valid {
				partition[f.FieldID] = result.Val.Any()
			}
		}
		key := fmt.Sprintf("%#v", partition)
		groups[key], partitions[key] = append(groups[key], row), partition
	}
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		files = append(files, w.writeFile(spec, partitions[key], content, fields, groups[key]))
	}
	return files
}

func (w *Table) writeFile(spec ice.PartitionSpec, partition map[int]any, content ice.ManifestEntryContent,
	fields []ice.NestedField, rows []Row) ice.DataFile {
	data := w.encode(fields, rows)
	b, err := ice.NewDataFileBuilder(spec, content, w.Write("data", ".parquet", data), ice.ParquetFile, partition,
		nil, nil, int64(len(rows)), int64(len(data)))
	w.check(err)
	switch content {
	case ice.EntryContentEqDeletes:
		b.EqualityFieldIDs([]int{fields[0].ID})
	case ice.EntryContentData:
		byID := func(a, b Row) int { return cmp.Compare(fmt.Sprintf("%12d", a[ID]), fmt.Sprintf("%12d", b[ID])) }
		t, _ := w.Metadata().CurrentSchema().FindTypeByID(ID)
		bound := func(row Row) map[int][]byte {
			bytes, err := literal(row[ID], t).MarshalBinary()
			w.check(err)
			return map[int][]byte{ID: bytes}
		}
		b.LowerBoundValues(bound(slices.MinFunc(rows, byID))).UpperBoundValues(bound(slices.MaxFunc(rows, byID)))
	case ice.EntryContentPosDeletes:
	}
	return b.Build()
}

// encode returns a Parquet file with small row groups.
func (w *Table) encode(fields []ice.NestedField, rows []Row) []byte {
	var nodes schema.FieldList
	for _, f := range fields {
		repetition := parquet.Repetitions.Optional
		if f.Required {
			repetition = parquet.Repetitions.Required
		}
		physical, logical := parquet.Types.ByteArray, schema.LogicalType(schema.StringLogicalType{})
		switch f.Type.(type) {
		case ice.Int32Type:
			physical, logical = parquet.Types.Int32, schema.NoLogicalType{}
		case ice.Int64Type:
			physical, logical = parquet.Types.Int64, schema.NoLogicalType{}
		}
		node, err := schema.NewPrimitiveNodeLogical(f.Name, repetition, logical, physical, -1, int32(f.ID))
		w.check(err)
		nodes = append(nodes, node)
	}
	root, err := schema.NewGroupNode("table", parquet.Repetitions.Required, nodes, -1)
	w.check(err)
	var out bytes.Buffer
	writer := file.NewParquetWriter(&out, root)
	const groupRows = 5
	for group := range slices.Chunk(rows, groupRows) {
		columns, err := writer.AppendRowGroupChecked()
		w.check(err)
		for _, f := range fields {
			column, err := columns.NextColumn()
			w.check(err)
			for _, row := range group {
				w.check(writeValue(column, row[f.ID]))
			}
			w.check(column.Close())
		}
		w.check(columns.Close())
	}
	w.check(writer.Close())
	return out.Bytes()
}

func writeValue(column file.ColumnChunkWriter, v any) (err error) {
	level := []int16{0}
	if v != nil {
		level[0] = column.Descr().MaxDefinitionLevel()
	}
	number, _ := v.(int)
	text, _ := v.(string)
	switch column := column.(type) {
	case *file.Int32ColumnChunkWriter:
		_, err = column.WriteBatch([]int32{int32(number)}, level, nil)
	case *file.Int64ColumnChunkWriter:
		_, err = column.WriteBatch([]int64{int64(number)}, level, nil)
	case *file.ByteArrayColumnChunkWriter:
		_, err = column.WriteBatch([]parquet.ByteArray{[]byte(text)}, level, nil)
	}
	return err
}
