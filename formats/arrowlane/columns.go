package arrowlane

import (
	"bytes"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/model"
)

// Columns are the Arrow columns that a Parquet schema represents: their names, types and metadata, which the
// Parquet schema alone does not determine. It may be used by several goroutines.
type Columns struct {
	Schema *arrow.Schema
	// Dictionaries are the values of top-level dictionary columns, by column. A dictionary column without an entry
	// is written as its values.
	Dictionaries map[int]arrow.Array

	names []string // of the columns in the Parquet schema, where no two are equal
}

// NewColumns describes the columns of a schema.
func NewColumns(sc *arrow.Schema, dictionaries map[int]arrow.Array) *Columns {
	return &Columns{Schema: sc, Dictionaries: dictionaries, names: UniqueNames(sc.Fields())}
}

// UniqueNames are the names that fields have in a Parquet schema, which must differ. Of several fields "a" the first is
// "a", the next ones are "a_1" and "a_2"; names that other fields have are not used.
func UniqueNames(fields []arrow.Field) []string {
	taken := make(map[string]bool, len(fields))
	for _, f := range fields {
		taken[f.Name] = true
	}
	out := make([]string, len(fields))
	seen := make(map[string]int, len(fields))
	for i, f := range fields {
		out[i] = f.Name
		for n := seen[f.Name]; n > 0; n++ {
			if name := f.Name + "_" + strconv.Itoa(n); !taken[name] {
				out[i] = name
				taken[name] = true
				seen[f.Name] = n
				break
			}
		}
		seen[f.Name]++
	}
	return out
}

// place is the index of a field, and how many fields before it have the same name in Arrow.
type place struct{ index, nth int }

// places returns the first field for each name in the Parquet schema. c may be nil.
func (c *Columns) places() map[string]place {
	if c == nil {
		return nil
	}
	places, seen := make(map[string]place, len(c.names)), make(map[string]int, len(c.names))
	for i, name := range c.names {
		inArrow := c.Schema.Field(i).Name
		if _, ok := places[name]; !ok {
			places[name] = place{i, seen[inArrow]}
		}
		seen[inArrow]++
	}
	return places
}

// Encode writes the columns as an Arrow stream with a record batch without rows, which holds the dictionaries: the form
// of model.JobConf.ArrowSchema.
func (c *Columns) Encode() (_ []byte, err error) {
	var b bytes.Buffer
	w := ipc.NewWriter(&b, ipc.WithSchema(c.Schema))
	columns := make([]arrow.Array, c.Schema.NumFields())
	for i, f := range c.Schema.Fields() {
		if d, ok := f.Type.(*arrow.DictionaryType); ok && c.Dictionaries[i] != nil {
			none := record.Nulls(memory.DefaultAllocator, d.IndexType, 0)
			columns[i] = array.NewDictionaryArray(d, none, c.Dictionaries[i])
			none.Release()
		} else {
			columns[i] = record.Nulls(memory.DefaultAllocator, f.Type, 0)
		}
		defer columns[i].Release()
	}
	rec := array.NewRecordBatch(c.Schema, columns, 0)
	defer rec.Release()
	if err := w.Write(rec); err != nil {
		return nil, model.Failf(model.ReasonInternal, "encoding the Arrow schema: %w", err)
	}
	if err := w.Close(); err != nil {
		return nil, model.Failf(model.ReasonInternal, "encoding the Arrow schema: %w", err)
	}
	return b.Bytes(), nil
}

// DecodeColumns reads what Encode wrote. It returns nil for no bytes.
func DecodeColumns(b []byte) (*Columns, error) {
	if len(b) == 0 {
		return nil, nil
	}
	r, err := ipc.NewReader(bytes.NewReader(b))
	if err != nil {
		return nil, model.Failf(model.ReasonInternal, "decoding the job's Arrow schema: %w", err)
	}
	defer r.Release()
	dictionaries := map[int]arrow.Array{}
	if r.Next() {
		for i, a := range r.RecordBatch().Columns() {
			if d, ok := a.(*array.Dictionary); ok && d.Dictionary().Len() > 0 {
				d.Dictionary().Retain()
				dictionaries[i] = d.Dictionary()
			}
		}
	}
	if err := r.Err(); err != nil {
		return nil, model.Failf(model.ReasonInternal, "decoding the job's Arrow schema: %w", err)
	}
	return NewColumns(r.Schema(), dictionaries), nil
}
