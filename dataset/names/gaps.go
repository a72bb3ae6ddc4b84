package names

import (
	"fmt"
	"hash/crc32"
	"strings"

	"github.com/sluice-engine/sluice/internal/uuidtext"
)

// A compaction can leave some files of a series that counts, because they are large or have other columns. Their
// numbers then have gaps, and the next job would take them for data. So the new files show in their UUID that these
// gaps mean nothing.

// GapsMark is such a part of a UUID; "" for none. The marks are durable.
type GapsMark string

// GapsInDirectory explains the gaps of all series in the directory of a file.
const GapsInDirectory GapsMark = "9a95-c0"

// gapsAt is the place of a mark in a UUID, after the origin and before the layer.
const gapsAt = 19

// gapsInSeries returns the mark that explains the gaps of the series with a form in all directories of a dataset.
func gapsInSeries(form string) GapsMark {
	sum := crc32.ChecksumIEEE([]byte(form))
	return GapsMark(fmt.Sprintf("9%03x-%02x", sum>>8&0xfff, sum&0xff))
}

// In returns a UUID with the mark.
func (m GapsMark) In(uuid string) string {
	if uuidtext.Find(uuid) != uuid || uuid == "" {
		return uuid
	}
	return uuid[:gapsAt] + string(m) + uuid[gapsAt+len(m):]
}

// markIn returns what a name has in the place of a mark.
func markIn(name string) GapsMark {
	if uuid := uuidtext.Find(name); uuid != "" {
		return GapsMark(uuid[gapsAt:][:len(GapsInDirectory)])
	}
	return ""
}

// ExplainsGaps reports whether a name has GapsInDirectory.
func ExplainsGaps(name string) bool {
	return strings.Contains(name, string(GapsInDirectory)) && markIn(name) == GapsInDirectory
}
