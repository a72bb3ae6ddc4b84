package names

import (
	"strings"

	"github.com/sluice-engine/sluice/internal/uuidtext"
)

// A compaction can leave some files of a series that counts, because they are large or have other columns. Their
// numbers then have gaps, and the next job would take them for data. So the new files show in their UUID that the gaps
// of their directory mean nothing.

// The mark and its place in a UUID, after the origin and before the layer. They are durable.
const (
	gapsMark = "9a95-c0"
	gapsAt   = 19
)

// MarkGaps returns the UUID for the files of such a compaction.
func MarkGaps(uuid string) string {
	if uuidtext.Find(uuid) != uuid || uuid == "" {
		return uuid
	}
	return uuid[:gapsAt] + gapsMark + uuid[gapsAt+len(gapsMark):]
}

// ExplainsGaps reports whether a name has a result of MarkGaps.
func ExplainsGaps(name string) bool {
	if !strings.Contains(name, gapsMark) {
		return false
	}
	uuid := uuidtext.Find(name)
	return uuid != "" && uuid == MarkGaps(uuid)
}
