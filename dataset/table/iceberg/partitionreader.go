package iceberg

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/formats/avro"
	"github.com/sluice-engine/sluice/internal/lists"
)

// partitionReader decodes the partitions of the entries of one manifest.
type partitionReader struct {
	spec *spec
	// at has the position of each field of the spec in the records of the type of; -1 if they lack it.
	of     *avro.Type
	at     []int
	stored []avro.Value
}

// read returns a value for each field of the spec.
func (r *partitionReader) read(record avro.Value) ([]scalar, error) {
	r.stored = record.AppendFields(r.stored[:0])
	if len(r.stored) > 0 && record.Type() != r.of {
		r.of, r.at = record.Type(), r.spec.positionsIn(record.Type().Fields)
	}
	var values []scalar
	for i, f := range r.spec.Fields {
		if f.Transform == "void" {
			values = append(values, nil)
			continue
		}
		if len(r.stored) == 0 || r.at[i] < 0 {
			return nil, fmt.Errorf("the file has no value for the partition field %s", f.Name)
		}
		v, ok := partitionValue(r.stored[r.at[i]], f.Type)
		if !ok {
			return nil, fmt.Errorf("the value of the partition field %s does not have the type %s", f.Name, typeName(f.Type))
		}
		values = append(values, v)
	}
	return values, nil
}

// positionsIn returns the position of each partition field among the stored ones; -1 if they lack it.
//
// Only version 2 requires the ids of the spec (specification, "Data File Fields"). So if an id is missing, and the
// stored fields have the names of the spec in its order, their positions count.
func (s *spec) positionsIn(stored []avro.Field) []int {
	at := make([]int, len(s.ids))
	for i, id := range s.ids {
		at[i] = slices.IndexFunc(stored, func(f avro.Field) bool { return f.ID == id })
	}
	sameName := func(a avro.Field, b table.PartitionField) bool { return avroName(a.Name) == avroName(b.Name) }
	if slices.Contains(at, -1) && slices.EqualFunc(stored, s.Fields, sameName) {
		return lists.Indexes(len(at))
	}
	return at
}

// partitionValue converts a stored value to the type that the table states. ok is false if it cannot have that type.
// Writers differ in the logical types, and in the width of numbers.
func partitionValue(v avro.Value, t table.Type) (_ scalar, ok bool) {
	if v.IsNull() {
		return nil, true
	}
	b, isBytes := v.Bytes()
	switch t.Kind {
	case table.Boolean:
		if n, isNumber := v.Int(); isNumber {
			return n != 0, true
		}
		return v.Bool()
	case table.Float, table.Double:
		return v.Float()
	case table.Decimal:
		return table.Unscaled(b), isBytes
	case table.UUID:
		if id, err := uuid.ParseBytes(b); err == nil { // Avro has UUIDs as text, too
			return id[:], true
		}
		return bytes.Clone(b), len(b) == len(uuid.Nil)
	case table.String, table.Fixed, table.Binary:
		return bytes.Clone(b), isBytes
	}
	n, ok := v.Int()
	factor := timeFactor(v.Type().Logical, t)
	return n * factor, ok && factor > 0 && n*factor/factor == n
}

// timeFactor returns the number of units of a type in one unit of a logical type of Avro. It is 1 if one of them is no
// time, and 0 if the unit of the type is the larger one.
func timeFactor(logical string, t table.Type) int64 {
	_, unit, _ := strings.Cut(strings.TrimPrefix(logical, "local-"), "-")
	stored := perSecond[unit]
	switch {
	case stored == 0:
		return 1
	case t.Kind == table.Time || t.Kind == table.Timestamp || t.Kind == table.TimestampTZ:
		return perSecond["micros"] / stored
	case t.Kind == table.TimestampNS || t.Kind == table.TimestampTZNS:
		return perSecond["nanos"] / stored
	}
	return 1
}

var perSecond = map[string]int64{"millis": 1e3, "micros": 1e6, "nanos": 1e9}
