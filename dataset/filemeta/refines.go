package filemeta

import "github.com/apache/arrow-go/v18/arrow"

// anyRefines reports whether values have another meaning without the metadata: extension types, and the time zones in
// which timestamps are shown.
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
