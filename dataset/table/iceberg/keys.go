package iceberg

import (
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model"
)

// The record of keys is durable. Each commit that changes it asserts main.
const (
	// keysProperty has the last maxKeys entries, separated by spaces, the oldest first. An entry is the hash of a key or
	// dropMark, a colon, and the id of its snapshot in base 36. It does not count while main lacks that snapshot.
	keysProperty = "sluice.keys"
	maxKeys      = 1000
	// dropMark states that the keys before it no longer count.
	dropMark = "drop"
	// voidEntry replaces an entry that was rolled back, once its snapshot expires. The number of entries shows whether
	// the record is complete, so the entry is not removed.
	voidEntry = "void"
)

func hashKey(key string) string {
	sum := sha256.Sum256([]byte(key))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

func keyEntry(name string, snapshot int64) string {
	return name + ":" + strconv.FormatInt(snapshot, 36)
}

// parseKeyEntry is the inverse of keyEntry. The snapshot is 0 if the entry has none.
func parseKeyEntry(entry string) (name string, snapshot int64) {
	name, digits, _ := strings.Cut(entry, ":")
	snapshot, _ = strconv.ParseInt(digits, 36, 64)
	return name, snapshot
}

func (m *metadata) keyEntries() []string { return strings.Fields(m.Properties[keysProperty]) }

// keyRecord is an entry of keysProperty with the relation of main to its snapshot.
type keyRecord struct {
	name     string
	snapshot int64
	relation relation
}

// keyRecords returns a record for each entry.
func (l *lineage) keyRecords() (records []keyRecord) {
	// A cherry-pick commits the files of a snapshot again, and names that snapshot in its summary (specification,
	// "Optional Snapshot Summary Fields").
	picked := map[string]bool{}
	for s := range l.m.ancestors(l.m.main) {
		picked[s.Summary["source-snapshot-id"]] = true
	}
	// The entries have the order of their commits. So they show an older snapshot on the line also without origins.
	reached := false
	for _, entry := range l.m.keyEntries() {
		var r keyRecord
		r.name, r.snapshot = parseKeyEntry(entry)
		switch {
		case l.line[r.snapshot]:
			r.relation, reached = ancestor, true
		case picked[strconv.FormatInt(r.snapshot, 10)]:
			r.relation = ancestor
		case reached:
			r.relation = unrelated
		default:
			r.relation = l.relationTo(r.snapshot)
		}
		records = append(records, r)
	}
	return records
}

// findKey returns the last record of a key that main does not provably bypass, unless the key was dropped since.
func (m *metadata) findKey(key string) (_ keyRecord, found bool) {
	if key == "" {
		return keyRecord{}, false
	}
	hash := hashKey(key)
	for _, r := range slices.Backward(m.lineage().keyRecords()) {
		decides := r.name == hash || r.name == dropMark
		if decides && r.relation != unrelated {
			return r, r.name == hash
		}
	}
	return keyRecord{}, false
}

// hasKey reports whether main has the rows of a commit with a key. A key that is older than all remaining history
// counts, or each expiry would let a repeated job add its rows again. A severed key is refused, because one answer
// would lose rows and the other would double them.
func (t *Table) hasKey(m *metadata, key string) (bool, error) {
	r, found := m.findKey(key)
	if found && r.relation == severed {
		return false, model.Failf(model.ReasonUser, "key: the snapshot %d of the table %s has added the rows of this key, "+
			"but the current history does not lead to it, as after CREATE OR REPLACE, a rollback or an expiry. "+
			"Check whether the table has the rows; if not, append them with another --key", r.snapshot, t.name)
	}
	return found, nil
}

// keysWith returns the properties that record the key of a change and its snapshot; nil if the change leaves them.
func (m *metadata) keysWith(c *table.Change, s *snapshot) map[string]string {
	var added []string
	if c.DropsKeys && len(m.keyEntries()) > 0 {
		added = append(added, keyEntry(dropMark, s.SnapshotID))
	}
	if c.Key != "" {
		added = append(added, keyEntry(hashKey(c.Key), s.SnapshotID))
	}
	if len(added) == 0 {
		return nil
	}
	l := m.lineage()
	entries := append(l.voided(nil), added...)
	o := originOf(s)
	if m.main == nil {
		o.parent = noParent
	}
	l.origins[s.SnapshotID] = o
	return l.keyProperties(entries[max(0, len(entries)-maxKeys):])
}

// keysWithout returns the properties that must change with the expiry of some snapshots.
func (m *metadata) keysWithout(expiring []int64) map[string]string {
	l := m.lineage()
	properties := l.keyProperties(l.voided(expiring))
	maps.DeleteFunc(properties, func(name, value string) bool { return value == m.Properties[name] })
	return properties
}

// voided returns the entries, with voidEntry for those that main bypasses and whose snapshots expire or have expired.
// The proof of that ends with the expiry of older snapshots.
func (l *lineage) voided(expiring []int64) []string {
	// A snapshot that is not on the line can have the rows of an expired one, and can become current again.
	final := true
	for id := range l.m.snapshots {
		final = final && (l.line[id] || slices.Contains(expiring, id))
	}
	entries := l.m.keyEntries()
	for i, r := range l.keyRecords() {
		expiredBefore := final && r.snapshot != 0 && l.m.snapshots[r.snapshot] == nil
		if r.relation == unrelated && (expiredBefore || slices.Contains(expiring, r.snapshot)) {
			entries[i] = voidEntry
		}
	}
	return entries
}

// keyProperties returns the properties for some entries. They also get the origins of the keys of release 0.4.0, as far
// as their snapshots exist.
func (l *lineage) keyProperties(entries []string) map[string]string {
	offLine := map[int64]bool{}
	for _, r := range l.keyRecords() {
		offLine[r.snapshot] = r.relation == unrelated || r.relation == severed
	}
	var origins []string
	for _, entry := range entries {
		_, id := parseKeyEntry(entry)
		if o, known := l.origins[id]; known {
			o.offLine = offLine[id]
			origins = append(origins, originEntry(id, o))
		}
	}
	return map[string]string{
		keysProperty: strings.Join(entries, " "), originsProperty: strings.Join(slices.Compact(origins), " "),
	}
}
