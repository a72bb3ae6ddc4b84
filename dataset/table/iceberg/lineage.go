package iceberg

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
)

// originsProperty has the origin of each snapshot that keysProperty names, so that it outlasts the snapshot. Its name
// and its value are durable. Release 0.4.0 leaves it unchanged, so it can lack entries.
//
// The entries are separated by spaces. Each has four numbers in base 36, separated by colons: the id of the snapshot,
// and the sequence, timeMs and parent of its origin. offLineMark can follow. Readers ignore further parts.
const originsProperty = "sluice.key-snapshots"

// offLineMark is the fifth part of an entry with origin.offLine.
const offLineMark = "off"

// The values of origin.parent that are no ids.
const (
	// unknownParent is the parent of a snapshot that states none. Some catalogs, such as those built on pyiceberg,
	// remove the id of a parent when it expires.
	unknownParent = 0
	// noParent states that main had no snapshot when Sluice committed this one.
	noParent = -1
)

// origin is the place of a snapshot in the history of a table.
type origin struct {
	sequence int64
	// timeMs orders the snapshots of version 1, whose sequence numbers are 0. It is 0 for other snapshots.
	timeMs int64
	parent int64
	// offLine reports that main did not lead to the snapshot when Sluice last wrote the property.
	offLine bool
}

func originOf(s *snapshot) origin {
	o := origin{sequence: s.SequenceNumber, parent: unknownParent}
	if s.SequenceNumber == 0 {
		o.timeMs = s.TimestampMs
	}
	if s.ParentSnapshotID != nil {
		o.parent = *s.ParentSnapshotID
	}
	return o
}

// compare orders snapshots by their commits: each gets a higher sequence number than all before it (specification,
// "Sequence Numbers").
func (o origin) compare(other origin) int {
	return cmp.Or(cmp.Compare(o.sequence, other.sequence), cmp.Compare(o.timeMs, other.timeMs))
}

func originEntry(id int64, o origin) string {
	numbers := []int64{id, o.sequence, o.timeMs, o.parent}
	parts := lists.Of(numbers, func(n int64) string { return strconv.FormatInt(n, 36) })
	if o.offLine {
		parts = append(parts, offLineMark)
	}
	return strings.Join(parts, ":")
}

// parseOriginEntry is the inverse of originEntry.
func parseOriginEntry(entry string) (id int64, _ origin, ok bool) {
	var numbers [4]int64
	parts := strings.Split(entry, ":")
	if len(parts) < len(numbers) {
		return 0, origin{}, false
	}
	for i := range numbers {
		var err error
		if numbers[i], err = strconv.ParseInt(parts[i], 36, 64); err != nil {
			return 0, origin{}, false
		}
	}
	offLine := len(parts) > len(numbers) && parts[len(numbers)] == offLineMark
	return numbers[0], origin{sequence: numbers[1], timeMs: numbers[2], parent: numbers[3], offLine: offLine}, true
}

// relation states whether main contains a snapshot.
type relation int

const (
	unrelated relation = iota // it does not: the table was rolled back or replaced
	ancestor
	expired // the snapshots that would show it have expired
	// severed means that the snapshot exists, but main begins at a later one without a parent. Either the table was
	// replaced, or the snapshots between them have expired. It also applies if main was seen not to lead to the snapshot,
	// and the snapshots that would show whether this still holds have expired.
	severed
)

// lineage is what the metadata proves about the ancestors of main. A rollback moves only the reference (specification,
// "Snapshot References"), and CREATE OR REPLACE removes only the reference: both keep properties and snapshots.
type lineage struct {
	m       *metadata
	origins map[int64]origin
	// line has main and its ancestors without a gap, also expired ones whose ids are known. oldest is the last known
	// origin among them.
	line   map[int64]bool
	oldest origin
	// complete reports that main has no other ancestors.
	complete bool
	// first is the oldest of the ancestors that the table still has without a gap.
	first *snapshot
}

func (m *metadata) lineage() *lineage {
	l := &lineage{m: m, origins: map[int64]origin{}, line: map[int64]bool{}, complete: m.main == nil}
	for _, entry := range strings.Fields(m.Properties[originsProperty]) {
		if id, o, ok := parseOriginEntry(entry); ok {
			l.origins[id] = o
		}
	}
	for id, s := range m.snapshots {
		o := originOf(s)
		o.parent = cmp.Or(o.parent, l.origins[id].parent)
		o.offLine = l.origins[id].offLine
		l.origins[id] = o
	}
	for s := range m.ancestors(m.main) {
		l.first = s
	}
	if m.main == nil {
		return l
	}
	for id := m.main.SnapshotID; !l.line[id]; id = l.oldest.parent {
		l.line[id] = true
		o, known := l.origins[id]
		if !known {
			break
		}
		l.oldest = o
		if o.parent == unknownParent || o.parent == noParent {
			l.complete = o.parent == noParent || l.beginsTheTable(id)
			break
		}
	}
	return l
}

// beginsTheTable reports whether a snapshot without a parent is the first one of the table. The sequence number alone
// does not prove that: a table that was upgraded from version 1 has earlier snapshots.
func (l *lineage) beginsTheTable(id int64) bool {
	s := l.m.snapshots[id]
	if s == nil || s.SequenceNumber != 1 || s.Summary[operationKey] != opAppend {
		return false
	}
	return s.Summary[dataFiles.total] != "" && s.Summary[dataFiles.total] == s.Summary[dataFiles.added]
}

// relationTo returns the relation of main to a snapshot, which may have expired. The line has no gap, so main bypasses
// a snapshot that is not on it if the line reaches its parent or any older snapshot.
func (l *lineage) relationTo(id int64) relation {
	o, known := l.origins[id]
	switch {
	case l.line[id]:
		return ancestor
	case l.complete, known && (l.line[o.parent] || l.oldest.compare(o) < 0):
		return unrelated
	case o.offLine, l.m.snapshots[id] != nil && l.first.ParentSnapshotID == nil:
		return severed
	}
	return expired
}
