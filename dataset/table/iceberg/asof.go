package iceberg

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
)

// asOf returns the snapshot that a text selects, and its schema. A branch has the current schema, with which its next
// rows are written.
func (m *metadata) asOf(text string) (*snapshot, *jsonSchema, error) {
	if text == "" {
		return m.main, &m.Schemas[0], nil
	}
	ref, isRef := m.Refs[text]
	id := ref.SnapshotID
	if !isRef {
		var err error
		if id, err = m.snapshotAt(text); err != nil {
			return nil, nil, err
		}
	}
	s := m.snapshots[id]
	switch {
	case s == nil:
		return nil, nil, fmt.Errorf("the table has no snapshot %d; it may have expired%s", id, m.oldestLeft())
	case ref.Type == branchRef || s.SchemaID == nil:
		return s, &m.Schemas[0], nil
	case m.schema(*s.SchemaID) == nil:
		return nil, nil, fmt.Errorf("the table no longer has the schema of the snapshot %d", id)
	}
	return s, m.schema(*s.SchemaID), nil
}

// snapshotAt returns the id in a text, or the id that main had at the time in it.
func (m *metadata) snapshotAt(text string) (int64, error) {
	if id, err := strconv.ParseInt(text, 10, 64); err == nil {
		return id, nil
	}
	at, err := parseTime(text)
	if err != nil {
		return 0, fmt.Errorf("that is neither a snapshot id, nor a time such as 2026-05-01T12:00:00Z, nor one of the "+
			"tags and branches %v", slices.Sorted(maps.Keys(m.Refs)))
	}
	log := m.SnapshotLog
	for _, item := range slices.Backward(log) {
		if item.TimestampMs <= at.UnixMilli() {
			return item.SnapshotID, nil
		}
	}
	if len(log) == 0 {
		return 0, errors.New("the table has no snapshots")
	}
	return 0, fmt.Errorf("the history of the table begins at %s, with the snapshot %d; any earlier ones have expired",
		timeText(log[0].TimestampMs), log[0].SnapshotID)
}

// oldestLeft returns the end of a message that names the oldest snapshot; "" if the table has none.
func (m *metadata) oldestLeft() string {
	all := m.versions()
	if len(all) == 0 {
		return ""
	}
	return fmt.Sprintf(". The oldest one that is left is %s, of %s", all[0].ID, timeText(all[0].Time.UnixMilli()))
}

func timeText(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339Nano) }

// versions returns all snapshots, the oldest first.
func (m *metadata) versions() []table.Version {
	return lists.Of(slices.SortedFunc(maps.Values(m.snapshots), olderFirst), func(s *snapshot) table.Version {
		return table.Version{ID: idOf(s), Time: time.UnixMilli(s.TimestampMs).UTC()}
	})
}

func olderFirst(a, b *snapshot) int {
	return cmp.Or(cmp.Compare(a.TimestampMs, b.TimestampMs), cmp.Compare(a.SequenceNumber, b.SequenceNumber),
		cmp.Compare(a.SnapshotID, b.SnapshotID))
}

// timeOf returns the time of a snapshot in milliseconds; 0 if it has expired.
func (m *metadata) timeOf(id int64) int64 {
	if s := m.snapshots[id]; s != nil {
		return s.TimestampMs
	}
	return 0
}
