package iceberg

import (
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table"
)

// The record of keys is durable. Each commit that changes it asserts main.
const (
	// keysProperty has the last maxKeys entries, separated by spaces, the oldest first. An entry is the hash of a key or
	// dropMark, a colon, and the id of its snapshot in base 36. It does not count while main lacks that snapshot.
	keysProperty = "sluice.keys"
	maxKeys      = 1000
	// dropMark states that the keys before it no longer count.
	dropMark = "drop"
	// voidEntry replaces an entry that was rolled back, before its snapshot expires. The number of entries shows whether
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

// hasKey reports whether main has the rows of a commit with a key.
func (m *metadata) hasKey(key string) bool {
	if key == "" {
		return false
	}
	hash := hashKey(key)
	for _, entry := range slices.Backward(m.keyEntries()) {
		name, snapshot := parseKeyEntry(entry)
		decides := name == hash || name == dropMark
		if decides && m.relationTo(snapshot) != unrelated {
			return name == hash
		}
	}
	return false
}

// keysWith returns the value of keysProperty after a change; "" if the change leaves it.
func (m *metadata) keysWith(c *table.Change, snapshot int64) string {
	entries := m.keyEntries()
	before := len(entries)
	if c.DropsKeys && before > 0 {
		entries = append(entries, keyEntry(dropMark, snapshot))
	}
	if c.Key != "" {
		entries = append(entries, keyEntry(hashKey(c.Key), snapshot))
	}
	if len(entries) == before {
		return ""
	}
	return strings.Join(entries[max(0, len(entries)-maxKeys):], " ")
}

// voidKeys returns the updates that must accompany the expiry of some snapshots: afterwards nothing would show that
// their entries were rolled back.
func (m *metadata) voidKeys(expiring []int64) []update {
	entries, changed := m.keyEntries(), false
	for i, entry := range entries {
		if _, snapshot := parseKeyEntry(entry); slices.Contains(expiring, snapshot) && m.relationTo(snapshot) == unrelated {
			entries[i], changed = voidEntry, true
		}
	}
	if !changed {
		return nil
	}
	return setProperties(map[string]string{keysProperty: strings.Join(entries, " ")})
}
