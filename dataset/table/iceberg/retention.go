package iceberg

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
)

// streamRetention is the time after its last commit for which a stream finds its position in the table.
const streamRetention = 30 * 24 * time.Hour

// ending is what an expiry removes from the metadata.
type ending struct {
	snapshots  []*snapshot // the oldest first
	references []string
	notes      model.Notes
}

func (e *ending) isEmpty() bool { return len(e.snapshots)+len(e.references) == 0 }

// ending returns the references that are too old, and the snapshots that nothing keeps and that have stopped being
// current before a time. References and properties keep at least what the specification requires ("Snapshot Retention
// Policy").
func (m *metadata) ending(before, now time.Time) (e ending) {
	if !m.permitsRemoval() {
		e.notes = model.Notes{model.CodeExpiry.Note(
			"no snapshot is expired and no file is removed: the table has gc.enabled=false, so other " +
				"tables may use its files")}
		return e
	}
	limit := before.UnixMilli()
	if age := m.Properties.GetInt64(snapshotAgeProperty, -1); age >= 0 {
		limit = min(limit, now.UnixMilli()-age)
	}
	e.references = m.oldReferences(now)
	replaced := m.replacedAt()
	kept := m.keptByReferences(e.references, replaced, now)
	expires := func(s *snapshot) bool { return !kept[s] && replaced[s.SnapshotID] <= limit }

	line, reason := m.neededByWriters(now)
	saved := 0
	for _, s := range line {
		if expires(s) {
			kept[s] = true
			saved++
		}
	}
	if saved > 0 {
		e.notes = append(e.notes, model.CodeExpiry.Notef(
			"the expiry keeps %s from %d on: %s", units.Counted(saved, "older snapshot"),
			line[len(line)-1].SnapshotID, reason))
	}
	// The statistics of partitions are exact for one snapshot (specification, "Partition Statistics"), so they cannot
	// move to another one.
	if f := m.latestOf(m.PartitionStatistics); f != nil && expires(m.snapshots[f.SnapshotID]) {
		kept[m.snapshots[f.SnapshotID]] = true
		e.notes = append(e.notes, model.CodeExpiry.Notef(
			"the expiry keeps the snapshot %d and its files, because it has the latest "+
				"partition statistics. It expires after they are computed for a later snapshot", f.SnapshotID))
	}
	for _, s := range m.snapshots {
		if expires(s) {
			e.snapshots = append(e.snapshots, s)
		}
	}
	slices.SortFunc(e.snapshots, olderFirst)
	return e
}

func (m *metadata) permitsRemoval() bool {
	return strings.EqualFold(m.Properties.Get("gc.enabled", "true"), "true")
}

// replacedAt returns for each snapshot when it has stopped being current, in milliseconds. A query that began just
// before may still read it, however old it is. That time is the latest of its creation, the creation of a child, and
// its last end in the log of main, which also shows rollbacks.
func (m *metadata) replacedAt() map[int64]int64 {
	times := map[int64]int64{}
	for id, s := range m.snapshots {
		times[id] = max(times[id], s.TimestampMs)
		if parent := s.ParentSnapshotID; parent != nil {
			times[*parent] = max(times[*parent], s.TimestampMs)
		}
	}
	for i, item := range m.SnapshotLog {
		switch {
		case i+1 < len(m.SnapshotLog):
			times[item.SnapshotID] = max(times[item.SnapshotID], m.SnapshotLog[i+1].TimestampMs)
		case m.main == nil: // the log has no entry for the removal of main, which cannot be later than the last change
			times[item.SnapshotID] = max(times[item.SnapshotID], m.LastUpdated)
		}
	}
	return times
}

// oldReferences returns the tags and branches whose snapshots are older than their max-ref-age-ms.
func (m *metadata) oldReferences(now time.Time) (names []string) {
	usual := m.Properties.GetInt64("history.expire.max-ref-age-ms", math.MaxInt64)
	for _, name := range slices.Sorted(maps.Keys(m.Refs)) {
		ref := m.Refs[name]
		limit := *cmp.Or(ref.MaxRefAgeMs, &usual)
		if name != mainBranch && limit > 0 && now.UnixMilli()-m.timeOf(ref.SnapshotID) > limit {
			names = append(names, name)
		}
	}
	return names
}

// keptByReferences returns the snapshots that all references keep, except for those that end.
func (m *metadata) keptByReferences(ending []string, replaced map[int64]int64, now time.Time) map[*snapshot]bool {
	least := m.Properties.GetInt("history.expire.min-snapshots-to-keep", 1)
	kept := map[*snapshot]bool{}
	for name, ref := range m.Refs {
		if slices.Contains(ending, name) {
			continue
		}
		head := m.snapshots[ref.SnapshotID]
		kept[head] = true
		if ref.Type != branchRef {
			continue
		}
		left := *cmp.Or(ref.MinSnapshotsToKeep, &least)
		for s := range m.ancestors(head) {
			young := ref.MaxSnapshotAgeMs != nil && replaced[s.SnapshotID] > now.UnixMilli()-*ref.MaxSnapshotAgeMs
			kept[s] = kept[s] || left > 0 || young
			left--
		}
	}
	return kept
}

// neededByWriters returns main and its ancestors down to the oldest one that a writer looks for after a restart, and
// the reason for that one. These writers follow the parents from main on, so the line must have no gap.
func (m *metadata) neededByWriters(now time.Time) (line []*snapshot, reason string) {
	list, _ := m.list() // an invalid record names no snapshot
	seen := map[string]bool{}
	length := 0
	for s := range m.ancestors(m.main) {
		line = append(line, s)
		recent := now.UnixMilli()-s.TimestampMs < streamRetention.Milliseconds()
		for _, stream := range streamsOf(s) {
			if recent && !seen[stream] {
				length = len(line)
				reason = fmt.Sprintf("without its last commit, the stream %s would write its rows again. It is kept for "+
					"30 days", stream)
			}
			seen[stream] = true
		}
		if recent && s.SnapshotID == list.Snapshot {
			length = len(line)
			reason = "it shows --new that the table was not rolled back. It is kept for 30 days"
		}
	}
	// After a rollback, the snapshot of the read list is the only proof of it.
	if s := m.snapshots[list.Snapshot]; s != nil && !slices.Contains(line, s) {
		return append(line[:length], s), "it shows --new whether the table was rolled back"
	}
	return line[:length], reason
}

// streamsOf returns the streams whose positions a snapshot records.
func streamsOf(s *snapshot) (streams []string) {
	summary := summaryOf(s)
	for _, key := range slices.Sorted(maps.Keys(summary)) {
		switch {
		case key == "flink.max-committed-checkpoint-id":
			ids := strings.TrimSpace(summary["flink.job-id"] + " " + summary["flink.operator-id"])
			streams = append(streams, strings.TrimSpace("of Flink "+ids))
		case key == "spark.sql.streaming.queryId":
			streams = append(streams, "of Spark "+summary[key])
		case strings.HasPrefix(key, "kafka.connect.offsets."):
			streams = append(streams, key)
		}
	}
	return streams
}

// metadataNotes returns a note if the catalog leaves old metadata files behind. It does so once their log is full.
func (m *metadata) metadataNotes() model.Notes {
	const property = "write.metadata.delete-after-commit.enabled"
	full := len(m.MetadataLog) >= m.Properties.GetInt("write.metadata.previous-versions-max", 100)
	if !full || strings.EqualFold(m.Properties[property], "true") {
		return nil
	}
	return model.Notes{model.CodeTableProperty.Note(
		"each commit leaves a metadata file that no expiry removes: set the property " + property +
			"=true, and the catalog removes old ones")}
}
