package iceberg

import (
	"encoding/json"
	"maps"

	icetable "github.com/apache/iceberg-go/table"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
)

// lastAdded is the id with which an update refers to the schema, spec or order that the same commit adds.
const lastAdded = -1

// request returns the commit of a snapshot.
func (c *committer) request(m *metadata, s *snapshot) (r restcatalog.Commit, err error) {
	r.Requirements = icetable.Requirements{
		icetable.AssertTableUUID(m.TableUUID()), icetable.AssertRefSnapshotID(icetable.MainBranch, s.ParentSnapshotID),
		icetable.AssertCurrentSchemaID(m.schemas[0].ID),
	}
	var updates []any
	if c.change.Base.New {
		r.Requirements, updates = icetable.Requirements{icetable.AssertCreate()}, creation(m)
	}
	if merged := c.state.Merged; merged != nil {
		r.Requirements = append(r.Requirements, icetable.AssertLastAssignedFieldID(m.LastColumnID()))
		updates = append(updates, addSchema(merged, m.LastColumnID()), icetable.NewSetCurrentSchemaUpdate(lastAdded))
	}
	// The update replaces the whole reference, so it repeats the retention of main.
	main := maps.Collect(m.Refs())[icetable.MainBranch]
	main.SnapshotID, main.SnapshotRefType = s.SnapshotID, icetable.BranchRef
	updates = append(updates, icetable.NewAddSnapshotUpdate(s), struct {
		Action string `json:"action"`
		Name   string `json:"ref-name"`
		icetable.SnapshotRef
	}{icetable.UpdateSetSnapshotRef, icetable.MainBranch, main})
	properties, err := c.properties(m)
	if err != nil {
		return r, err
	}
	if len(properties) > 0 {
		updates = append(updates, icetable.NewSetPropertiesUpdate(properties))
	}
	r.Updates, err = marshalEach(updates)
	return r, err
}

// properties returns the properties that the commit sets.
func (c *committer) properties(m *metadata) (map[string]string, error) {
	properties := map[string]string{}
	maps.Copy(properties, c.change.Properties)
	if c.change.Key != "" {
		properties[keysProperty] = m.keysWith(c.change.Key)
	}
	if c.change.List.Number == 0 {
		return properties, nil
	}
	text, err := json.Marshal(listRecord{ListVersion: c.change.List, Snapshot: c.snapshotID})
	properties[listProperty] = string(text)
	return properties, err
}

func marshalEach(updates []any) (texts []json.RawMessage, err error) {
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
func creation(m *metadata) []any {
	spec, order := m.PartitionSpec(), m.SortOrder()
	return []any{
		icetable.NewAssignUUIDUpdate(m.TableUUID()), icetable.NewUpgradeFormatVersionUpdate(m.Version()),
		addSchema(&m.schemas[0], m.LastColumnID()), icetable.NewSetCurrentSchemaUpdate(lastAdded),
		icetable.NewAddPartitionSpecUpdate(&spec, true), icetable.NewSetDefaultSpecUpdate(lastAdded),
		icetable.NewAddSortOrderUpdate(&order), icetable.NewSetDefaultSortOrderUpdate(lastAdded),
		icetable.NewSetLocationUpdate(m.Location()), icetable.NewSetPropertiesUpdate(m.properties),
	}
}

// addSchema returns the update for a schema. Older catalogs require the last column id.
func addSchema(s *jsonSchema, lastColumnID int) any {
	return map[string]any{
		"action": icetable.UpdateAddSchema, "schema": s, "last-column-id": max(lastColumnID, highestID(s.Fields)),
	}
}

func highestID(fields []jsonField) (highest int) {
	for _, f := range fields {
		highest = max(highest, f.ID, highestID(f.Type.Fields))
	}
	return highest
}
