package iceberg

import (
	"encoding/json"
	"slices"
)

// statisticsFile is a file with statistics of the table, or of its partitions. A catalog removes its record together
// with its snapshot.
type statisticsFile struct {
	SnapshotID int64  `json:"snapshot-id"`
	Path       string `json:"statistics-path"`
	Bytes      int64  `json:"file-size-in-bytes"`
	// all has every key of the record.
	all map[string]json.RawMessage
}

// UnmarshalJSON implements json.Unmarshaler.
func (f *statisticsFile) UnmarshalJSON(text []byte) error {
	type plain statisticsFile
	if err := json.Unmarshal(text, (*plain)(f)); err != nil {
		return err
	}
	return json.Unmarshal(text, &f.all)
}

// latestOf returns the one of some files that describes main best; nil if none describes main or one of its ancestors.
func (m *metadata) latestOf(files []statisticsFile) (latest *statisticsFile) {
	if len(files) == 0 {
		return nil
	}
	l := m.lineage()
	for i, f := range files {
		if m.snapshots[f.SnapshotID] == nil || l.relationTo(f.SnapshotID) == unrelated {
			continue
		}
		if latest == nil || l.origins[f.SnapshotID].compare(l.origins[latest.SnapshotID]) > 0 {
			latest = &files[i]
		}
	}
	return latest
}

// movedStatistics returns a new record for the latest statistics of the table if their snapshot expires; otherwise nil.
//
// The record names the oldest snapshot that remains of main's line, because engines look for statistics from the
// current snapshot back to the first gap. Statistics are estimates, and each blob still names the snapshot from which
// it was computed (specification, "Table Statistics"). Keeping that snapshot would keep all of its data files.
func (m *metadata) movedStatistics(expiring []*snapshot) *statisticsFile {
	latest := m.latestOf(m.Statistics)
	if latest == nil || !slices.Contains(expiring, m.snapshots[latest.SnapshotID]) {
		return nil
	}
	moved := *latest
	for s := range m.ancestors(m.main) {
		if slices.Contains(expiring, s) {
			break
		}
		moved.SnapshotID = s.SnapshotID
	}
	return &moved
}

// registration returns the update that adds the record of table statistics.
func (f *statisticsFile) registration() update {
	record := map[string]any{}
	for key, value := range f.all {
		record[key] = value
	}
	record["snapshot-id"] = f.SnapshotID
	// Older catalogs require the id next to the record, too.
	return update{"action": "set-statistics", "snapshot-id": f.SnapshotID, "statistics": record}
}
