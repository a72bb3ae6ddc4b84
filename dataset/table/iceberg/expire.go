package iceberg

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/model/units"
)

// streamRetention is the time after its last commit for which a stream finds its position in the table.
const streamRetention = 30 * 24 * time.Hour

// Expire implements table.Table.
func (t *Table) Expire(ctx context.Context, before time.Time, dryRun bool) (table.Expiry, error) {
	m, err := t.loadExisting(ctx)
	if err != nil {
		return table.Expiry{}, err
	}
	if !strings.EqualFold(m.Properties.Get("gc.enabled", "true"), "true") {
		return table.Expiry{Notes: []string{"no snapshot is expired and no file is removed: the table has " +
			"gc.enabled=false, so other tables may use its files"}}, nil
	}
	expiring, notes := m.expiring(before, t.now())
	if len(expiring) == 0 {
		return table.Expiry{Notes: notes}, nil
	}
	current := m
	if !dryRun {
		requested := map[*snapshot]bool{}
		if current, err = t.removeSnapshots(ctx, m, before, requested); err != nil {
			return table.Expiry{}, err
		}
		maps.DeleteFunc(requested, func(s *snapshot, _ bool) bool { return current.snapshots[s.SnapshotID] != nil })
		expiring = slices.Collect(maps.Keys(requested))
	} else if moved := m.movedStatistics(expiring); moved != nil {
		m.Statistics = append(m.Statistics, *moved)
	}
	result := table.Expiry{Snapshots: int64(len(expiring)), Notes: notes}
	unused, err := t.onlyIn(ctx, m, expiring, current)
	if err != nil {
		return result, err
	}
	for _, size := range unused {
		result.Files++
		result.Bytes += size
	}
	if dryRun {
		return result, nil
	}
	return t.store.RemoveExpired(ctx, result, slices.Sorted(maps.Keys(unused)))
}

// removeSnapshots commits the expiry, and returns the metadata after it. Only snapshots of first expire; it adds them
// to requested. A repetition does no harm, so a missing answer is treated like a conflict.
func (t *Table) removeSnapshots(ctx context.Context, first *metadata, before time.Time,
	requested map[*snapshot]bool) (*metadata, error) {
	deadline := t.now().Add(patience)
	m := first
	for round := 0; ; round++ {
		expiring, _ := m.expiring(before, t.now())
		expiring = slices.DeleteFunc(expiring, func(s *snapshot) bool { return first.snapshots[s.SnapshotID] == nil })
		if len(expiring) == 0 {
			return m, nil
		}
		for _, s := range expiring {
			requested[first.snapshots[s.SnapshotID]] = true
		}
		request, err := m.expiryRequest(expiring)
		if err != nil {
			return nil, err
		}
		answer := t.catalog.Commit(ctx, request)
		if answer != nil {
			repeatable := restcatalog.StatusOf(answer) == http.StatusConflict || transient(answer)
			if !repeatable || !t.now().Before(deadline) {
				return nil, answer
			}
			if err := t.pause(ctx, min(round, 3)); err != nil {
				return nil, err
			}
		}
		if m, err = t.load(ctx, deadline); err != nil {
			return nil, err
		}
		if m == nil || m.UUID != first.UUID {
			return nil, t.conflict("it was dropped, renamed or replaced, so no file was removed")
		}
		if answer == nil {
			return m, nil
		}
	}
}

// expiryRequest returns the commit that removes some snapshots. It asserts all references, because a catalog would
// remove one that was moved to an expiring snapshot. It asserts main also if that is missing, which protects the keys.
func (m *metadata) expiryRequest(expiring []*snapshot) (r restcatalog.Commit, err error) {
	r.Requirements = []requirement{{Type: restcatalog.AssertUUID, UUID: m.UUID}, m.refUnchanged(mainBranch)}
	for name := range m.Refs {
		if name != mainBranch {
			r.Requirements = append(r.Requirements, m.refUnchanged(name))
		}
	}
	var ids []int64
	for _, s := range expiring {
		ids = append(ids, s.SnapshotID)
	}
	updates := setProperties(m.keysWithout(ids))
	if moved := m.movedStatistics(expiring); moved != nil {
		updates = append(updates, moved.registration())
	}
	r.Updates, err = marshalEach(append(updates, update{"action": "remove-snapshots", "snapshot-ids": ids}))
	return r, err
}

// onlyIn returns the files of some snapshots of old that no other snapshot of current needs.
func (t *Table) onlyIn(ctx context.Context, old *metadata, expiring []*snapshot, current *metadata) (names, error) {
	var needed names
	for i := 1; ; i++ {
		remaining := maps.Clone(current.snapshots)
		for _, s := range expiring {
			delete(remaining, s.SnapshotID)
		}
		var err error
		if needed, err = t.namedBy(ctx, current, slices.Collect(maps.Values(remaining))); err == nil {
			break
		}
		if i == loadTries || !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		// Another program may be expiring snapshots, too.
		if current, err = t.loadExisting(ctx); err != nil {
			return nil, err
		}
		if current.UUID != old.UUID {
			return nil, t.conflict("it was replaced, so no file was removed")
		}
	}
	unused, err := t.collect(ctx, old, expiring, needed)
	if err != nil {
		return nil, err
	}
	t.subtract(unused, needed)
	return unused, nil
}

// expiring returns the snapshots from before a time that nothing keeps, the oldest first. References and
// properties keep at least what the specification requires ("Snapshot Retention Policy").
func (m *metadata) expiring(before, now time.Time) (expiring []*snapshot, notes []string) {
	limit := before.UnixMilli()
	if age := m.Properties.GetInt64("history.expire.max-snapshot-age-ms", -1); age >= 0 {
		limit = min(limit, now.UnixMilli()-age)
	}
	least := m.Properties.GetInt("history.expire.min-snapshots-to-keep", 1)
	kept := map[*snapshot]bool{}
	for _, ref := range m.Refs {
		head := m.snapshots[ref.SnapshotID]
		kept[head] = true
		if ref.Type != branchRef {
			continue
		}
		left := *cmp.Or(ref.MinSnapshotsToKeep, &least)
		for s := range m.ancestors(head) {
			young := ref.MaxSnapshotAgeMs != nil && s.TimestampMs > now.UnixMilli()-*ref.MaxSnapshotAgeMs
			kept[s] = kept[s] || left > 0 || young
			left--
		}
	}
	expires := func(s *snapshot) bool { return !kept[s] && s.TimestampMs <= limit }
	line, reason := m.neededByWriters(now)
	saved := 0
	for _, s := range line {
		if expires(s) {
			kept[s] = true
			saved++
		}
	}
	if saved > 0 {
		notes = append(notes, fmt.Sprintf("the expiry keeps %s from %d on: %s", units.Counted(saved, "older snapshot"),
			line[len(line)-1].SnapshotID, reason))
	}
	// The statistics of partitions are exact for one snapshot (specification, "Partition Statistics"), so they cannot
	// move to another one.
	if f := m.latestOf(m.PartitionStatistics); f != nil && expires(m.snapshots[f.SnapshotID]) {
		kept[m.snapshots[f.SnapshotID]] = true
		notes = append(notes, fmt.Sprintf("the expiry keeps the snapshot %d and its files, because it has the latest "+
			"partition statistics. It expires after they are computed for a later snapshot", f.SnapshotID))
	}
	for _, s := range m.snapshots {
		if expires(s) {
			expiring = append(expiring, s)
		}
	}
	slices.SortFunc(expiring, func(a, b *snapshot) int {
		return cmp.Or(cmp.Compare(a.TimestampMs, b.TimestampMs), cmp.Compare(a.SnapshotID, b.SnapshotID))
	})
	return expiring, notes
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
		if s.SnapshotID == list.Snapshot {
			length, reason = len(line), "it shows --new that the table was not rolled back"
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
		case strings.HasPrefix(key, "kafka.connect.offsets."):
			streams = append(streams, key)
		}
	}
	return streams
}
