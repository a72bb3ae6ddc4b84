package delta

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/internal/lists"
)

// record is the value of a group of a checkpoint: one value for each of its fields. A value is nil, a record, a string,
// an int64, a float64, a bool or the bytes of a decimal; that of a repeated group is a []record.
type record []any

// noID is the field id of all nodes of a checkpoint.
const noID = -1

// checkpointSchema returns the schema of a checkpoint. The fields have the order of checkpointRow.
func checkpointSchema(kind checkpointKind) *schema.GroupNode {
	optional, required := parquet.Repetitions.Optional, parquet.Repetitions.Required
	group := func(name string, r parquet.Repetition, logical schema.LogicalType, of ...schema.Node) schema.Node {
		return schema.MustGroup(schema.NewGroupNodeLogical(name, r, of, logical, noID))
	}
	textAs := func(name string, r parquet.Repetition) schema.Node {
		return schema.MustPrimitive(schema.NewPrimitiveNodeLogical(name, r, schema.StringLogicalType{},
			parquet.Types.ByteArray, -1, noID))
	}
	object := func(name string, of ...schema.Node) schema.Node { return group(name, optional, nil, of...) }
	text := func(name string) schema.Node { return textAs(name, optional) }
	long := func(name string) schema.Node { return schema.NewInt64Node(name, optional, noID) }
	integer := func(name string) schema.Node { return schema.NewInt32Node(name, optional, noID) }
	flag := func(name string) schema.Node { return schema.NewBooleanNode(name, optional, noID) }
	list := func(name string) schema.Node {
		return group(name, optional, schema.NewListLogicalType(),
			group("list", parquet.Repetitions.Repeated, nil, text("element")))
	}
	dictionary := func(name string) schema.Node {
		return group(name, optional, schema.MapLogicalType{},
			group("key_value", parquet.Repetitions.Repeated, nil, textAs("key", required), text("value")))
	}
	fileAction := func(name string, own ...schema.Node) schema.Node {
		return object(name, append([]schema.Node{text("path"), dictionary("partitionValues"), long("size"),
			flag("dataChange"), object("deletionVector", text("storageType"), text("pathOrInlineDv"), integer("offset"),
				integer("sizeInBytes"), long("cardinality")),
			long("baseRowId"), long("defaultRowCommitVersion")}, own...)...)
	}
	ofAdd := []schema.Node{long("modificationTime"), dictionary("tags"), text("clusteringProvider")}
	if !kind.noJSON {
		ofAdd = append(ofAdd, text("stats"))
	}
	for _, f := range kind.parsed {
		ofAdd = append(ofAdd, f.node())
	}
	columns := schema.FieldList{
		fileAction("add", ofAdd...),
		fileAction("remove", long("deletionTimestamp"), flag("extendedFileMetadata")),
		object("txn", text("appId"), long("version"), long("lastUpdated")),
		object("domainMetadata", text("domain"), text("configuration"), flag("removed")),
		object("metaData", text("id"), text("name"), text("description"),
			object("format", text("provider"), dictionary("options")), text("schemaString"), list("partitionColumns"),
			dictionary("configuration"), long("createdTime")),
		object("protocol", integer("minReaderVersion"), integer("minWriterVersion"), list("readerFeatures"),
			list("writerFeatures")),
	}
	if kind.second {
		columns = append(columns, object("checkpointMetadata", long("version"), dictionary("tags")),
			object("sidecar", text("path"), long("sizeInBytes"), long("modificationTime"), dictionary("tags")))
	}
	return schema.MustGroup(schema.NewGroupNode("schema", required, columns, noID))
}

// checkpointColumns is the number of the columns of a checkpoint of version 2, and versionColumn the position of
// checkpointMetadata among them.
const (
	checkpointColumns = 8
	versionColumn     = 6
)

// checkpointRow returns an action as a row of checkpointSchema.
func checkpointRow(a *action, kind checkpointKind) record {
	row := make(record, checkpointColumns)
	switch {
	case a.Add != nil:
		var stats, tags any
		if a.Add.Stats != "" {
			stats = a.Add.Stats
		}
		if a.Add.Tags != nil {
			tags = mapRecord(a.Add.Tags)
		}
		fields := append(fileRecord(a.file()), a.Add.Modified, tags, orNull(a.Add.Provider))
		if !kind.noJSON {
			fields = append(fields, stats)
		}
		row[0] = append(fields, kind.parsedValues(a.Add)...)
	case a.Remove != nil:
		row[1] = append(fileRecord(a.file()), orNull(a.Remove.Deleted), orNull(a.Remove.Extended))
	case a.Txn != nil:
		row[2] = record{a.Txn.AppID, a.Txn.Version, orNull(a.Txn.Updated)}
	case a.Domain != nil:
		row[3] = record{a.Domain.Name, a.Domain.Configuration, a.Domain.Removed}
	case a.Metadata != nil:
		m := a.Metadata
		row[4] = record{m.ID, orNull(m.Name), orNull(m.Description),
			record{m.Format.Provider, mapRecord(m.Format.Options)}, m.Schema, listRecord(m.PartitionColumns),
			mapRecord(m.Configuration), orNull(m.Created)}
	case a.Protocol != nil:
		p := a.Protocol
		versions := record{int64(p.Reader), int64(p.Writer), nil, nil}
		if p.Reader == listingReader {
			versions[2] = listRecord(p.ReaderFeatures)
		}
		if p.Writer == listingWriter {
			versions[3] = listRecord(p.WriterFeatures)
		}
		row[5] = versions
	}
	return row
}

// fileRecord returns the fields that add and remove share. No action of a checkpoint changes data.
func fileRecord(f *logicalFile) record {
	var deleted any
	if v := f.Vector; v != nil {
		deleted = record{v.Storage, v.Reference, orNull(v.Offset), v.Size, v.Cardinality}
	}
	return record{f.Path, mapRecord(f.Partition), orNull(f.Size), false, deleted, orNull(f.BaseRowID),
		orNull(f.CommitVersion)}
}

func mapRecord(m texts) record {
	entries := lists.Of(slices.Sorted(maps.Keys(m)), func(key string) record { return record{key, orNull(m[key])} })
	return record{entries}
}

func listRecord(list []string) record {
	return record{lists.Of(list, func(e string) record { return record{e} })}
}

func orNull[T any](p *T) any {
	if p == nil {
		return nil
	}
	return *p
}

// checkpointGroupBytes is the memory of the actions at which a row group ends.
const checkpointGroupBytes = 4 << 20

// checkpointWriter encodes a checkpoint. It keeps the compressed file and the actions of one row group.
type checkpointWriter struct {
	kind    checkpointKind
	out     pieces
	file    *file.Writer
	root    *schema.GroupNode
	leaves  []leafBuffer
	pending int // memory of leaves
	actions int64
}

// pieces is a file in memory. Unlike a buffer that grows, it has no spare capacity, and is copied only once.
type pieces [][]byte

// Write implements io.Writer.
func (p *pieces) Write(data []byte) (int, error) {
	*p = append(*p, bytes.Clone(data))
	return len(data), nil
}

// leafBuffer has the levels of a leaf, and its values that are not null.
type leafBuffer struct {
	def, rep []int16
	values   []any
}

func newCheckpointWriter(kind checkpointKind) (w *checkpointWriter, err error) {
	w = &checkpointWriter{kind: kind, root: checkpointSchema(kind)}
	properties := parquet.NewWriterProperties(parquet.WithCompression(compress.Codecs.Snappy),
		parquet.WithDictionaryDefault(false), parquet.WithStats(false))
	if w.file, err = file.NewParquetWriterWithError(&w.out, w.root, file.WithWriterProps(properties)); err != nil {
		return nil, err
	}
	w.leaves = make([]leafBuffer, w.file.NumColumns())
	return w, nil
}

func (w *checkpointWriter) write(a *action) error {
	w.actions++
	w.shredFields(w.root, checkpointRow(a, w.kind), 0, levels{})
	if w.pending < checkpointGroupBytes {
		return nil
	}
	return w.flush()
}

// writeVersion writes the action checkpointMetadata.
func (w *checkpointWriter) writeVersion(version int64) {
	row := make(record, checkpointColumns)
	row[versionColumn] = record{version, nil}
	w.actions++
	w.shredFields(w.root, row, 0, levels{})
}

// levels are the definition and repetition level of a value, and the number of repeated groups around it.
type levels struct{ def, rep, depth int16 }

// shredFields appends the fields of a group to the leaves from leaf on, and returns the leaf after them. fields is nil
// if the group is null.
func (w *checkpointWriter) shredFields(group *schema.GroupNode, fields record, leaf int, at levels) int {
	for i := range group.NumFields() {
		var value any
		if fields != nil {
			value = fields[i]
		}
		leaf = w.shred(group.Field(i), value, leaf, at)
	}
	return leaf
}

func (w *checkpointWriter) shred(node schema.Node, value any, leaf int, at levels) int {
	group, isGroup := node.(*schema.GroupNode)
	if node.RepetitionType() == parquet.Repetitions.Repeated {
		entries, _ := value.([]record)
		if len(entries) == 0 {
			return w.shredFields(group, nil, leaf, at)
		}
		end := leaf
		at.def++
		at.depth++
		for _, entry := range entries {
			end = w.shredFields(group, entry, leaf, at)
			at.rep = at.depth
		}
		return end
	}
	if value != nil && node.RepetitionType() == parquet.Repetitions.Optional {
		at.def++
	}
	if isGroup {
		fields, _ := value.(record)
		return w.shredFields(group, fields, leaf, at)
	}
	b := &w.leaves[leaf]
	b.def, b.rep = append(b.def, at.def), append(b.rep, at.rep)
	w.pending += 4
	if value != nil {
		text, _ := value.(string)
		b.values = append(b.values, value)
		w.pending += 32 + len(text)
	}
	return leaf + 1
}

// flush writes the pending actions as a row group.
func (w *checkpointWriter) flush() error {
	if w.pending == 0 {
		return nil
	}
	group, err := w.file.AppendRowGroupChecked()
	if err != nil {
		return err
	}
	for i, b := range w.leaves {
		column, err := group.NextColumn()
		if err != nil {
			return err
		}
		if err := errors.Join(b.writeTo(column), column.Close()); err != nil {
			return err
		}
		w.leaves[i] = leafBuffer{}
	}
	w.pending = 0
	return group.Close()
}

func (b leafBuffer) writeTo(column file.ColumnChunkWriter) (err error) {
	switch column := column.(type) {
	case *file.ByteArrayColumnChunkWriter:
		_, err = column.WriteBatch(valuesAs(b, func(s string) parquet.ByteArray { return []byte(s) }), b.def, b.rep)
	case *file.Int64ColumnChunkWriter:
		_, err = column.WriteBatch(valuesAs(b, func(n int64) int64 { return n }), b.def, b.rep)
	case *file.Int32ColumnChunkWriter:
		_, err = column.WriteBatch(valuesAs(b, func(n int64) int32 { return int32(n) }), b.def, b.rep)
	case *file.Float32ColumnChunkWriter:
		_, err = column.WriteBatch(valuesAs(b, func(x float64) float32 { return float32(x) }), b.def, b.rep)
	case *file.Float64ColumnChunkWriter:
		_, err = column.WriteBatch(valuesAs(b, func(x float64) float64 { return x }), b.def, b.rep)
	case *file.FixedLenByteArrayColumnChunkWriter:
		_, err = column.WriteBatch(valuesAs(b, func(v []byte) parquet.FixedLenByteArray { return v }), b.def, b.rep)
	case *file.BooleanColumnChunkWriter:
		_, err = column.WriteBatch(valuesAs(b, func(flag bool) bool { return flag }), b.def, b.rep)
	default:
		err = fmt.Errorf("a column of the checkpoint has the type %s", column.Type())
	}
	return err
}

func valuesAs[From, To any](b leafBuffer, convert func(From) To) []To {
	out := make([]To, len(b.values))
	for i, v := range b.values {
		out[i] = convert(v.(From)) //nolint:errcheck // checkpointRow has the types of checkpointSchema
	}
	return out
}

// finish returns the file.
func (w *checkpointWriter) finish() ([]byte, error) {
	if err := errors.Join(w.flush(), w.file.Close()); err != nil {
		return nil, err
	}
	return bytes.Join(w.out, nil), nil
}
