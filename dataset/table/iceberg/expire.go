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
	"time"

	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// maxExpiring limits the snapshots in one request, because a catalog applies their updates one by one.
const maxExpiring = 1000

// Expire implements table.Table.
//
// After the commit the table no longer names the files of the expired snapshots. So the snapshots are recorded first,
// and the record is removed last.
func (t *Table) Expire(ctx context.Context, o table.ExpireOptions) (table.Expiry, error) {
	m, err := t.loadExisting(ctx)
	if err != nil {
		return table.Expiry{}, err
	}
	end := m.ending(o.Before, t.time(ctx))
	result := table.Expiry{Notes: slices.Concat(end.notes, m.metadataNotes())}
	if !m.permitsRemoval() {
		return result, nil
	}
	if err := t.checkNoCopy(ctx, m); err != nil {
		return result, err
	}
	records, err := t.expiryRecords(ctx, m)
	if err != nil {
		return result, err
	}
	result.Due = !end.isEmpty() || slices.ContainsFunc(records, func(r *expiryRecord) bool { return r.hasWork(m) })
	if !result.Due {
		return result, nil
	}
	protected, err := m.protected(ctx, o)
	if err != nil {
		return result, err
	}
	if protected.All.Code != "" {
		return protected.NoExpiry(), nil
	}
	if len(end.snapshots) > 0 {
		result.Oldest = time.UnixMilli(m.replacedAt()[end.snapshots[0].SnapshotID])
	}
	own := m.recordOf(end.snapshots)
	current := m
	switch {
	case o.DryRun:
		current = m.after(end)
	case !end.isEmpty():
		if err := t.storeRecord(ctx, m, own); err != nil {
			return result, err
		}
		if current, err = t.removeSnapshots(ctx, m, o.Before); err != nil {
			return result, err
		}
		// Only now does it show whether version-hint.text stays behind the table.
		if protected, err = current.protected(ctx, o); err != nil {
			return result, err
		}
	}
	describeEnd(&result, end, current)
	if o.OnlyDue {
		return result, nil
	}
	own.isSettled = true
	err = t.removeUnneeded(ctx, current, append(records, own), protected, o.DryRun, &result)
	return result, err
}

func (m *metadata) protected(ctx context.Context, o table.ExpireOptions) (table.Protected, error) {
	dir, err := table.Canonical(m.Location)
	if err != nil {
		return table.Protected{}, err
	}
	return o.Protector.Find(ctx, table.Search{Dir: dir, Since: o.Before})
}

// Stamp implements table.Table. It takes one request.
func (t *Table) Stamp(ctx context.Context, before time.Time) (string, error) {
	m, err := t.loadExisting(ctx)
	if err != nil {
		return "", err
	}
	var end ending
	if !before.IsZero() {
		end = m.ending(before, t.time(ctx))
	}
	// The text of the metadata is not compared, because a catalog may order its keys differently each time.
	facts := fmt.Sprint(m.UUID, m.LastUpdated, idOf(m.main), len(m.snapshots), m.CurrentSchema, m.Properties,
		len(end.snapshots), end.references)
	return fmt.Sprint(xxh3.HashString128(facts)), nil
}

// after returns the metadata as far as an expiry changes the files that it names.
func (m *metadata) after(end ending) *metadata {
	next := *m
	next.snapshots, next.Refs = maps.Clone(m.snapshots), maps.Clone(m.Refs)
	for _, s := range end.snapshots {
		delete(next.snapshots, s.SnapshotID)
	}
	for _, name := range end.references {
		delete(next.Refs, name)
	}
	if moved := m.movedStatistics(end.snapshots); moved != nil {
		next.Statistics = append(slices.Clip(m.Statistics), *moved)
	}
	return &next
}

// describeEnd adds to a result those of the planned snapshots and references that the table no longer has.
func describeEnd(result *table.Expiry, planned ending, current *metadata) {
	for _, s := range planned.snapshots {
		if current.snapshots[s.SnapshotID] == nil {
			result.Snapshots++
			result.First, result.Last = cmp.Or(result.First, idOf(s)), idOf(s)
		}
	}
	for _, name := range planned.references {
		if _, exists := current.Refs[name]; !exists {
			result.References = append(result.References, name)
		}
	}
}

// removeSnapshots commits the expiry, and returns the metadata after it. Only what ends in first is removed, because
// the record has no other snapshots. A repetition does no harm, so a missing answer is treated like a conflict.
func (t *Table) removeSnapshots(ctx context.Context, first *metadata, before time.Time) (*metadata, error) {
	now := t.time(ctx)
	planned := first.ending(before, now)
	recorded := lists.Set(lists.Of(planned.snapshots, idOf))
	deadline := t.now().Add(patience)
	for m, failures := first, 0; ; {
		end := m.ending(before, now)
		end.snapshots = slices.DeleteFunc(end.snapshots, func(s *snapshot) bool { return !recorded[idOf(s)] })
		if end.isEmpty() {
			return m, nil
		}
		isLast := len(end.snapshots) <= maxExpiring
		end.snapshots = end.snapshots[:min(len(end.snapshots), maxExpiring)]
		request, err := m.expiryRequest(end)
		if err != nil {
			return nil, err
		}
		answer := t.catalog.Commit(ctx, request)
		if answer != nil {
			repeatable := restcatalog.StatusOf(answer) == http.StatusConflict || transient(answer)
			if !repeatable || !t.now().Before(deadline) {
				return nil, answer
			}
			if err := t.pause(ctx, min(failures, 3)); err != nil {
				return nil, err
			}
			failures++
		} else {
			deadline = t.now().Add(patience)
			for _, s := range end.snapshots { // they are not requested again if the catalog has kept them
				delete(recorded, idOf(s))
			}
		}
		if m, err = t.load(ctx, deadline); err != nil {
			return nil, err
		}
		if m == nil || m.UUID != first.UUID {
			return nil, t.conflict("it was dropped, renamed or replaced, so no file was removed")
		}
		if answer == nil && isLast {
			return m, nil
		}
	}
}

// expiryRequest returns the commit that removes some snapshots and references. It asserts all references, because a
// catalog would remove one that was moved to an expiring snapshot. It asserts main also if that is missing, which
// protects the keys.
func (m *metadata) expiryRequest(end ending) (r restcatalog.Commit, err error) {
	r.Requirements = []requirement{{Type: restcatalog.AssertUUID, UUID: m.UUID}, m.refUnchanged(mainBranch)}
	for name := range m.Refs {
		if name != mainBranch {
			r.Requirements = append(r.Requirements, m.refUnchanged(name))
		}
	}
	ids := lists.Of(end.snapshots, func(s *snapshot) int64 { return s.SnapshotID })
	updates := setProperties(m.keysWithout(ids))
	if moved := m.movedStatistics(end.snapshots); moved != nil {
		updates = append(updates, moved.registration())
	}
	for _, name := range end.references {
		updates = append(updates, update{"action": "remove-snapshot-ref", "ref-name": name})
	}
	for _, id := range ids { // Iceberg's Java library before 1.9 refuses an update with several ids
		updates = append(updates, update{"action": "remove-snapshots", "snapshot-ids": []int64{id}})
	}
	r.Updates, err = marshalEach(updates)
	return r, err
}

// removeUnneeded removes the files of the recorded snapshots that the table no longer has, unless another snapshot
// needs them or they are protected. Then it removes the records.
func (t *Table) removeUnneeded(ctx context.Context, current *metadata, records []*expiryRecord,
	protected table.Protected, dryRun bool, result *table.Expiry) error {
	if protected.All.Code != "" {
		result.Notes = append(result.Notes, model.CodeExpiryUnfinished.Note("expired files stay: "+protected.All.Text))
		return nil
	}
	unused, err := t.onlyIn(ctx, current, records)
	if err != nil {
		return err
	}
	own := table.NewPlaces(current.Location, current.dataDir(), current.metadataDir())
	result.Notes = append(result.Notes, table.SpareOutside(own, unused.files, unused.manifests, unused.lists)...)
	result.Notes = append(result.Notes, protected.Spare("the expiry", unused.files, unused.manifests, unused.lists)...)
	// A file is removed before the one that names it, so that the next expiry finds what an interrupted one has left.
	for _, files := range []names{unused.files, unused.manifests, unused.lists} {
		if !dryRun {
			removed, err := t.store.RemoveExpired(ctx, result, slices.Sorted(maps.Keys(files)))
			if !removed {
				return err
			}
		}
		result.Count(files)
	}
	if dryRun {
		return nil
	}
	return t.removeRecords(ctx, current, records)
}

// onlyIn returns the files of the recorded snapshots that are gone, as far as no snapshot of the table needs them.
func (t *Table) onlyIn(ctx context.Context, current *metadata, records []*expiryRecord) (*tree, error) {
	gone := map[int64]*snapshot{}
	var statistics []statisticsFile
	for _, r := range records {
		for _, s := range r.Snapshots {
			if current.snapshots[s.ID] == nil {
				gone[s.ID] = &snapshot{SnapshotID: s.ID, ManifestList: s.List}
				statistics = append(statistics, s.Statistics...)
			}
		}
	}
	if len(gone) == 0 {
		return &tree{}, nil
	}
	needed, err := t.neededNow(ctx, current)
	if err != nil {
		return nil, err
	}
	unused, err := t.collect(ctx, current, slices.Collect(maps.Values(gone)), statistics, needed)
	if err != nil {
		return nil, err
	}
	t.subtract(needed, unused.files, unused.manifests, unused.lists)
	return unused, nil
}

// neededNow returns the files that all snapshots of a table need.
func (t *Table) neededNow(ctx context.Context, m *metadata) (names, error) {
	for i, uuid := 1, m.UUID; ; i++ {
		needed, err := t.namedBy(ctx, m)
		if i == loadTries || !errors.Is(err, fs.ErrNotExist) {
			return needed, err
		}
		// Another program may be expiring snapshots, too.
		if m, err = t.loadExisting(ctx); err != nil {
			return nil, err
		}
		if m.UUID != uuid {
			return nil, t.conflict("it was replaced, so no file was removed")
		}
	}
}
