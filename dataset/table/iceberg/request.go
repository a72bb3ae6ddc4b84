package iceberg

import (
	"bytes"
	"encoding/json"
	"maps"
	"strconv"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
)

// lastAdded is the id with which an update refers to the schema, spec or order that the same commit adds.
const lastAdded = -1

type (
	requirement = restcatalog.Requirement
	// update is a change of the metadata, with the keys of the REST specification.
	update map[string]any
)

// request returns the commit of a snapshot (REST API, operation updateTable). The catalog applies the updates to its
// own current metadata, so the requirements must cover all that the checks and the manifest list were based on:
//
//   - the UUID, because the name may belong to another table by now;
//   - main, because the new list replaces the list of that snapshot, and the files of a later one would be lost;
//   - the schema, because the new files were checked against it;
//   - for new columns the last field id, because an id must never have two meanings ("Schema Evolution").
//
// The partition spec needs no requirement: each manifest names its own, and old specs stay valid ("Partition
// Evolution").
func (c *committer) request(m *metadata, s *snapshot) (r restcatalog.Commit, err error) {
	r.Requirements = []requirement{
		{Type: restcatalog.AssertUUID, UUID: m.UUID}, m.refUnchanged(mainBranch),
		{Type: restcatalog.AssertSchema, Schema: &m.CurrentSchema},
	}
	var updates []update
	if c.change.Base.New {
		r.Requirements, updates = []requirement{{Type: restcatalog.AssertCreate}}, creation(m)
	}
	if merged := c.state.Merged; merged != nil {
		r.Requirements = append(r.Requirements, requirement{Type: restcatalog.AssertLastField, LastField: &m.LastColumnID})
		updates = append(updates, setSchema(merged, m.LastColumnID)...)
	}
	updates = append(updates, update{"action": "add-snapshot", "snapshot": s}, moveMain(m.Refs[mainBranch], s))
	properties, err := c.properties(m, s)
	if err != nil {
		return r, err
	}
	r.Updates, err = marshalEach(append(updates, setProperties(properties)...))
	return r, err
}

// moveMain returns the update that makes a snapshot current. It replaces the whole reference, so it repeats the
// retention of main.
func moveMain(old reference, s *snapshot) update {
	u := update{"action": "set-snapshot-ref", "ref-name": mainBranch, "type": branchRef, "snapshot-id": s.SnapshotID}
	if old.MinSnapshotsToKeep != nil {
		u["min-snapshots-to-keep"] = old.MinSnapshotsToKeep
	}
	if old.MaxSnapshotAgeMs != nil {
		u["max-snapshot-age-ms"] = old.MaxSnapshotAgeMs
	}
	if old.MaxRefAgeMs != nil {
		u["max-ref-age-ms"] = old.MaxRefAgeMs
	}
	return u
}

// refUnchanged returns the requirement that a reference still has its snapshot, or still does not exist.
func (m *metadata) refUnchanged(name string) requirement {
	r := requirement{Type: restcatalog.AssertRef, Ref: name, Snapshot: json.RawMessage("null")}
	if ref, exists := m.Refs[name]; exists {
		r.Snapshot = strconv.AppendInt(nil, ref.SnapshotID, 10)
	}
	return r
}

// meets reports whether a catalog finds a requirement met by a table, which may be nil.
func meets(m *metadata, r requirement) bool {
	if m == nil {
		return r.Type == restcatalog.AssertCreate
	}
	switch r.Type {
	case restcatalog.AssertUUID:
		return r.UUID == m.UUID
	case restcatalog.AssertRef:
		return bytes.Equal(r.Snapshot, m.refUnchanged(r.Ref).Snapshot)
	case restcatalog.AssertSchema:
		return r.Schema != nil && *r.Schema == m.CurrentSchema
	case restcatalog.AssertLastField:
		return r.LastField != nil && *r.LastField == m.LastColumnID
	}
	return false
}

// properties returns the properties that the commit sets. The REST API has no requirement for a property, so the others
// protect them: that on main the keys and the read list, and that on the schema the name mapping.
func (c *committer) properties(m *metadata, s *snapshot) (map[string]string, error) {
	properties := map[string]string{}
	maps.Copy(properties, c.change.Properties)
	maps.Copy(properties, m.keysWith(c.change, s))
	if c.state.Merged != nil {
		mapping, _, err := m.mappingWith(c.state.Merged, c.state.LastColumnID)
		if err != nil {
			return nil, c.refuse("%w", err)
		}
		if mapping != "" {
			properties[nameMapping] = mapping
		}
	}
	if c.change.List.Number == 0 {
		return properties, nil
	}
	text, err := json.Marshal(listRecord{ListVersion: c.change.List, Snapshot: c.snapshotID})
	properties[listProperty] = string(text)
	return properties, err
}

func marshalEach(updates []update) (texts []json.RawMessage, err error) {
	for _, u := range updates {
		text, err := json.Marshal(u)
		if err != nil {
			return nil, err
		}
		texts = append(texts, text)
	}
	return texts, nil
}

// creation returns the updates that create a table with staged metadata.
func creation(m *metadata) []update {
	updates := []update{
		{"action": "assign-uuid", "uuid": m.UUID}, {"action": "upgrade-format-version", "format-version": m.Version},
	}
	updates = append(updates, setSchema(&m.Schemas[0], m.LastColumnID)...)
	updates = append(updates,
		update{"action": "add-spec", "spec": m.specByID(m.DefaultSpec)},
		update{"action": "set-default-spec", "spec-id": lastAdded},
		update{"action": "add-sort-order", "sort-order": m.order()},
		update{"action": "set-default-sort-order", "sort-order-id": lastAdded},
		update{"action": "set-location", "location": m.Location})
	return append(updates, setProperties(m.Properties)...)
}

// setSchema returns the updates for a new current schema. Older catalogs require the last column id.
func setSchema(s *jsonSchema, lastColumnID int) []update {
	return []update{
		{"action": "add-schema", "schema": s, "last-column-id": max(lastColumnID, highestID(s.Fields))},
		{"action": "set-current-schema", "schema-id": lastAdded},
	}
}

func setProperties(properties map[string]string) []update {
	if len(properties) == 0 {
		return nil
	}
	return []update{{"action": "set-properties", "updates": properties}}
}

func highestID(fields []jsonField) (highest int) {
	for _, f := range fields {
		highest = max(highest, f.ID, highestID(f.Type.Fields))
	}
	return highest
}
