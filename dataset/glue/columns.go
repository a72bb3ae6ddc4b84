package glue

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/glue/types"

	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// timestampType matches that word in a type, unless it is the name of a field.
var timestampType = lazy.Regexp(`(?i)\btimestamp\s*([,>]|$)`)

// parseColumns completes Statement.
func (t *Table) parseColumns() error {
	s := t.Statement
	seen := map[string]bool{}
	for _, c := range append(t.Columns(), t.Keys()...) {
		typ := c.Type
		if t.Files != model.FormatParquet { // its files state no zone
			typ = timestampType().ReplaceAllString(typ, "timestamp_ntz$1")
		}
		dt, err := sqltype.Parse(typ)
		if err != nil {
			return t.refuse(fmt.Sprintf("has the column %q of the unknown type %.100s", c.Name, c.Type))
		}
		if seen[c.Name] {
			return t.refuse(fmt.Sprintf("has two columns %q", c.Name))
		}
		seen[c.Name] = true
		s.Columns = append(s.Columns, arrow.Field{Name: c.Name, Type: dt, Nullable: true})
	}
	s.PartitionBy = lists.Of(t.Keys(), func(c layout.GlueColumn) string { return c.Name })
	s.NumDeclared = len(s.PartitionBy)
	return nil
}

// Columns returns the columns of the files, as Glue spells their types.
func (t *Table) Columns() []layout.GlueColumn { return columnsOf(t.stored.StorageDescriptor.Columns) }

// Keys returns the partition columns likewise.
func (t *Table) Keys() []layout.GlueColumn { return columnsOf(t.stored.PartitionKeys) }

// Fields returns Columns with their parsed types.
func (t *Table) Fields() []arrow.Field {
	return t.Statement.Columns[:len(t.Statement.Columns)-t.Statement.NumDeclared]
}

// KeyFields returns Keys with their parsed types.
func (t *Table) KeyFields() []arrow.Field { return t.Statement.Columns[len(t.Fields()):] }

func columnsOf(stored []types.Column) []layout.GlueColumn {
	return lists.Of(stored, func(c types.Column) layout.GlueColumn {
		return layout.GlueColumn{Name: strings.ToLower(aws.ToString(c.Name)), Type: aws.ToString(c.Type)}
	})
}

func storedColumns(columns []layout.GlueColumn) []types.Column {
	return lists.Of(columns, func(c layout.GlueColumn) types.Column { return types.Column{Name: &c.Name, Type: &c.Type} })
}

// plainField matches the names of fields that all readers can parse in a type, which has no quotes.
var plainField = lazy.Regexp(`^[\pL_][\pL\pN_-]*$`)

// maxDigits is the greatest precision of Hive's decimals.
const maxDigits = 38

// TypeName returns the type of Hive whose readers get the values of an Arrow type from Parquet; "" if there is none.
// Hive has one timestamp for all units, with and without a zone.
func TypeName(dt arrow.DataType) string {
	switch dt := dt.(type) {
	case *arrow.TimestampType:
		return "timestamp"
	case *arrow.FixedSizeBinaryType:
		return "binary"
	case arrow.DecimalType:
		if dt.GetPrecision() > maxDigits {
			return ""
		}
		return sqltype.Name(dt)
	case *arrow.MapType:
		return nested("map", TypeName(dt.KeyType()), TypeName(dt.ItemType()))
	case arrow.ListLikeType:
		return nested("array", TypeName(dt.Elem()))
	case *arrow.StructType:
		return nested("struct", lists.Of(dt.Fields(), func(f arrow.Field) string {
			if name := TypeName(f.Type); name != "" && plainField().MatchString(f.Name) {
				return strings.ToLower(f.Name) + ":" + name
			}
			return ""
		})...)
	}
	switch name := sqltype.Name(dt); name {
	case "boolean", "tinyint", "smallint", "int", "bigint", "float", "double", "string", "binary", "date":
		return name
	case "json":
		return "string"
	}
	return ""
}

func nested(kind string, parts ...string) string {
	if lists.Set(parts)[""] {
		return ""
	}
	return kind + "<" + strings.Join(parts, ",") + ">"
}

// SameType reports whether files with one of two types of Hive can have the other one.
func SameType(a, b string) bool {
	x, errA := sqltype.Parse(a)
	y, errB := sqltype.Parse(b)
	return errA == nil && errB == nil && TypeName(x) == TypeName(y) && (TypeName(x) != "" || arrow.TypeEqual(x, y))
}

// leafType matches each leaf of a type of Hive, and the length of a text that has one.
var leafType = lazy.Regexp(`(?i)(?:(?:var)?char\s*\(\s*(\d+)\s*\)|\w+\s*\([^)]*\)|\w+)\s*(?:[,>]|$)`)

// MaxLengths returns the most characters of each leaf of a type of Hive; 0 for no limit. Readers cut a longer text.
func MaxLengths(typ string) []int {
	return lists.Of(leafType().FindAllStringSubmatch(typ, -1), func(match []string) int {
		n, _ := strconv.Atoi(match[1])
		return n
	})
}
