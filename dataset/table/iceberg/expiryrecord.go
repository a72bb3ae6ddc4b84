package iceberg

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

const (
	// expiryPrefix begins the names of the records of expiries, in the directory of the records of jobs.
	expiryPrefix = "expiry-"
	// expiryLifetime is the age from which on the expiry of a record is known not to commit any more.
	expiryLifetime = 24 * time.Hour
	// maxExpiryRecords limits the records that one expiry finishes. They add up where removals are forbidden.
	maxExpiryRecords = 16
)

// expiryRecord names the snapshots that an expiry is going to remove. It is durable. It grants nothing: the files of a
// snapshot are removed only if the table lacks it, and no other snapshot needs them.
type expiryRecord struct {
	Table     string            `json:"table"` // its UUID
	Snapshots []expiredSnapshot `json:"snapshots"`

	location string // "" if it is not stored
	// isSettled reports that its expiry sends no further commit.
	isSettled bool
}

type expiredSnapshot struct {
	ID         int64            `json:"id,string"`
	List       string           `json:"manifest_list"`
	Statistics []statisticsFile `json:"statistics,omitempty"`
}

func (m *metadata) recordOf(expiring []*snapshot) *expiryRecord {
	statistics := map[int64][]statisticsFile{}
	for _, f := range slices.Concat(m.Statistics, m.PartitionStatistics) {
		statistics[f.SnapshotID] = append(statistics[f.SnapshotID], f)
	}
	return &expiryRecord{Table: m.UUID, Snapshots: lists.Of(expiring, func(s *snapshot) expiredSnapshot {
		return expiredSnapshot{ID: s.SnapshotID, List: s.ManifestList, Statistics: statistics[s.SnapshotID]}
	})}
}

// remaining returns the number of the recorded snapshots that the table still has.
func (r *expiryRecord) remaining(m *metadata) int {
	return lists.Count(r.Snapshots, func(s expiredSnapshot) bool { return m.snapshots[s.ID] != nil })
}

// hasWork reports whether files of the record, or the record itself, can be removed.
func (r *expiryRecord) hasWork(m *metadata) bool {
	return r.isSettled || r.remaining(m) < len(r.Snapshots)
}

func (m *metadata) recordDir() (string, error) {
	location, err := table.Canonical(m.Location)
	return strings.TrimSuffix(table.Home(model.TableIceberg, location), "/") + "/" + storage.ControlDir, err
}

// storeRecord stores a record that has snapshots. A record that a crash has cut belongs to no commit, so it needs no
// temporary file.
func (t *Table) storeRecord(ctx context.Context, m *metadata, r *expiryRecord) error {
	dir, err := m.recordDir()
	if err != nil || len(r.Snapshots) == 0 {
		return err
	}
	content, err := json.Marshal(r)
	if err != nil {
		return err
	}
	// A bucket can demand the encryption of the table for all objects.
	encryption, err := t.client.Encryption(m.Properties, dir)
	if err != nil {
		return t.refuse("%w", err)
	}
	ctx = storage.WithEncryption(ctx, encryption)
	r.location = dir + "/" + expiryPrefix + uuid.NewString()
	return table.WhileRemoved(func() error { return t.store.CreateInPlace(ctx, r.location, content) })
}

// expiryRecords returns the records of other expiries, which run or were interrupted.
func (t *Table) expiryRecords(ctx context.Context, m *metadata) (records []*expiryRecord, err error) {
	dir, err := m.recordDir()
	if err != nil {
		return nil, err
	}
	found, err := t.store.List(ctx, dir, expiryPrefix)
	if storage.IsForbidden(err) { // an expiry with the right to list finishes them
		return nil, nil
	}
	for _, f := range found[:min(len(found), maxExpiryRecords)] {
		r := &expiryRecord{location: dir + "/" + f.Name, isSettled: t.time(ctx).Sub(f.Modified) > expiryLifetime}
		content, err := t.store.Read(ctx, r.location)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			continue
		case err != nil:
			return nil, err
		case json.Unmarshal(content, r) != nil:
			r.Snapshots = nil
		case r.Table != m.UUID: // an earlier table at this location may still be registered under another name
			continue
		}
		records = append(records, r)
	}
	return records, err
}

// removeRecords removes the records from which no further snapshot can expire.
func (t *Table) removeRecords(ctx context.Context, m *metadata, records []*expiryRecord) error {
	var locations []string
	for _, r := range records {
		allGone := len(r.Snapshots) > 0 && r.remaining(m) == 0
		if r.location != "" && (r.isSettled || allGone) {
			locations = append(locations, r.location)
		}
	}
	if len(locations) == 0 {
		return nil
	}
	err := t.store.Remove(ctx, locations...)
	dir, _ := path.Split(locations[0])
	t.store.RemoveIfEmpty(dir)
	if storage.IsForbidden(err) {
		return nil
	}
	return err
}
