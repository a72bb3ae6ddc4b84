package filemeta

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"
)

// Refines reports whether values have another meaning without the metadata: durations, extension types, and the time
// zones in which timestamps are shown.
func Refines(sc *schema.Schema, kv metadata.KeyValueMetadata) bool {
	p := pairsOf(kv)
	a := decodeArrow(p[keyArrow])
	return unitsOf(sc, a, decodeSpark(p[keySparkRow])) != nil || (a.known() && anyRefines(a.schema.Fields()))
}

func anyRefines(fields []arrow.Field) bool {
	for _, f := range fields {
		if labelOf(f).name != "" {
			return true
		}
		switch t := f.Type.(type) {
		case *arrow.TimestampType:
			if t.TimeZone != "" && !isUTC(t.TimeZone) {
				return true
			}
		case arrow.NestedType:
			if anyRefines(t.Fields()) {
				return true
			}
		}
	}
	return false
}
