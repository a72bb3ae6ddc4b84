package delta

import (
	"bytes"
	"context"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
)

// checkpointKind is what the properties of a table specify for its checkpoints (PROTOCOL.md, "Checkpoints"). The zero
// value is the default.
type checkpointKind struct {
	second bool // the checkpoint follows the V2 spec
	noJSON bool // an add lacks the field stats
	// parsed has the field stats_parsed of an add, and after it possibly partitionValues_parsed.
	parsed []typedField
}

// typedField is a field of a checkpoint whose values the log has as texts. It is a struct if it has fields.
type typedField struct {
	name   string
	of     table.Type
	fields []typedField
}

// checkpointKind returns the kind for the version.
func (s *state) checkpointKind(ctx context.Context) (kind checkpointKind, err error) {
	d, err := s.definition()
	if err != nil {
		return kind, err
	}
	kind.second = d.protocol.has("v2Checkpoint") && d.properties.is(checkpointPolicyProperty, "v2")
	kind.noJSON = d.properties.is(jsonStatsProperty, "false")
	// Without any statistics the number of rows in a file would be lost, which a file with a vector must have.
	if !d.properties.is(structStatsProperty, "true") && !kind.noJSON {
		return kind, nil
	}
	kind.parsed = []typedField{d.parsedStats()}
	if len(d.partitions) == 0 {
		return kind, nil
	}
	if local, err := s.hasLocalTimes(ctx, d); local || err != nil {
		return kind, err
	}
	values := typedField{name: "partitionValues_parsed"}
	for _, f := range d.partitions {
		values.fields = append(values.fields, typedField{name: physical(f), of: f.Type})
	}
	kind.parsed = append(kind.parsed, values)
	return kind, nil
}

// hasLocalTimes reports whether a partition has a time without a zone. No instant is certain for it, and readers would
// skip its files by a wrong one. They use the texts if the parsed values are missing.
func (s *state) hasLocalTimes(ctx context.Context, d *definition) (bool, error) {
	if !slices.ContainsFunc(d.partitions, func(f *table.Field) bool { return f.Type.Kind == table.TimestampTZ }) {
		return false, nil
	}
	partitions := d.partitionReader(nil)
	err := s.eachLive(ctx, func(a *add) error {
		_, err := partitions.read(&a.logicalFile)
		return err
	})
	return len(partitions.local) > 0, err
}

// parsedStats returns the field stats_parsed, with the columns for which the table collects statistics.
func (d *definition) parsedStats() typedField {
	long := table.Type{Kind: table.Long}
	bounds := statsFields(d.fields, func(f *table.Field) (table.Type, bool) {
		return f.Type, f.Metrics.Bounds && !d.fromFloat[f.ID]
	})
	counts := statsFields(d.fields, func(f *table.Field) (table.Type, bool) { return long, f.Metrics.Counts })
	stats := typedField{name: "stats_parsed", fields: []typedField{{name: "numRecords", of: long}}}
	if len(bounds) > 0 {
		stats.fields = append(stats.fields, typedField{name: "minValues", fields: bounds},
			typedField{name: "maxValues", fields: bounds})
	}
	if len(counts) > 0 {
		stats.fields = append(stats.fields, typedField{name: "nullCount", fields: counts})
	}
	if d.protocol.has("deletionVectors") {
		stats.fields = append(stats.fields, typedField{name: "tightBounds", of: table.Type{Kind: table.Boolean}})
	}
	return stats
}

// statsFields returns the leaves that have a statistic, inside their structs. typeOf returns its type for a leaf.
func statsFields(fields []table.Field, typeOf func(*table.Field) (_ table.Type, has bool)) (out []typedField) {
	for i := range fields {
		f := &fields[i]
		if f.Type.Kind == table.Struct {
			if inner := statsFields(f.Fields, typeOf); len(inner) > 0 {
				out = append(out, typedField{name: physical(f), fields: inner})
			}
		} else if t, has := typeOf(f); has {
			out = append(out, typedField{name: physical(f), of: t})
		}
	}
	return out
}

// decimalBytes is the length of all decimals in a checkpoint.
const decimalBytes = 16

func (f typedField) node() schema.Node {
	optional := parquet.Repetitions.Optional
	if len(f.fields) > 0 {
		return schema.MustGroup(schema.NewGroupNode(f.name, optional, lists.Of(f.fields, typedField.node), noID))
	}
	var logical schema.LogicalType = schema.NoLogicalType{}
	stored, length := parquet.Types.Int32, -1
	switch f.of.Kind {
	case table.Boolean:
		stored = parquet.Types.Boolean
	case table.Byte, table.Short:
		logical = schema.NewIntLogicalType(int8(4<<integerRanks[f.of.Kind]), true)
	case table.Long:
		stored = parquet.Types.Int64
	case table.Float:
		stored = parquet.Types.Float
	case table.Double:
		stored = parquet.Types.Double
	case table.Decimal:
		stored, length = parquet.Types.FixedLenByteArray, decimalBytes
		logical = schema.NewDecimalLogicalType(int32(f.of.Precision), int32(f.of.Scale))
	case table.Date:
		logical = schema.DateLogicalType{}
	case table.Timestamp, table.TimestampTZ:
		stored = parquet.Types.Int64
		logical = schema.NewTimestampLogicalType(f.of.Kind == table.TimestampTZ, schema.TimeUnitMicros)
	case table.String:
		stored, logical = parquet.Types.ByteArray, schema.StringLogicalType{}
	case table.Binary:
		stored = parquet.Types.ByteArray
	}
	return schema.MustPrimitive(schema.NewPrimitiveNodeLogical(f.name, optional, logical, stored, length, noID))
}

// parsedValues returns the values of k.parsed for a file.
func (k checkpointKind) parsedValues(a *add) (values []any) {
	if len(k.parsed) > 0 {
		values = append(values, k.parsed[0].fromJSON(jsonText(a.Stats)))
	}
	if len(k.parsed) > 1 {
		values = append(values, record(lists.Of(k.parsed[1].fields, func(f typedField) any {
			if text := orZero(valueNamed(a.Partition, f.name)); text != "" { // an empty text is null
				return f.fromText(text)
			}
			return nil
		})))
	}
	return values
}

// fromJSON returns the value of a statistic, or nil. Statistics are optional, so one that is invalid counts as missing.
func (f typedField) fromJSON(value jsonText) any {
	switch {
	case value == "" || value == "null":
		return nil
	case len(f.fields) > 0:
		members := value.members()
		return record(lists.Of(f.fields, func(inner typedField) any { return inner.fromJSON(members[inner.name]) }))
	case f.of.Kind == table.Boolean:
		return f.fromText(string(value))
	}
	if text, ok := value.text(); ok {
		return f.fromText(text)
	}
	return nil
}

// fromText returns the value of a leaf in a record, or nil.
func (f typedField) fromText(text string) any {
	v, ok := parseValue(f.of, text)
	if !ok {
		return nil
	}
	switch f.of.Kind {
	case table.String, table.Binary:
		return text
	case table.Boolean:
		return v[0] != 0
	case table.Float, table.Double:
		return floatOf(v)
	case table.Decimal:
		sign := byte(int8(v[0]) >> 7)
		return append(bytes.Repeat([]byte{sign}, decimalBytes-len(v)), v...)
	case table.TimestampTZ:
		if m, _ := parseMoment(text); m.zone == "" {
			return nil
		}
	}
	return integerOf(v)
}
