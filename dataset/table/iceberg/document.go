package iceberg

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	ice "github.com/apache/iceberg-go"
)

const (
	mainBranch = "main"
	// The type of a reference, and the operations of snapshots.
	branchRef   = "branch"
	opAppend    = "append"
	opDelete    = "delete"
	opOverwrite = "overwrite"
	opReplace   = "replace"
	// operationKey is the key of the operation in the summary of a snapshot.
	operationKey = "operation"
)

// document is the JSON of the metadata of a table, as far as Sluice uses it. It is never written: a commit consists of
// updates.
type document struct {
	Version      int    `json:"format-version"`
	UUID         string `json:"table-uuid"`
	Location     string `json:"location"`
	LastSequence int64  `json:"last-sequence-number"`
	LastUpdated  int64  `json:"last-updated-ms"`
	LastColumnID int    `json:"last-column-id"`
	NextRowID    int64  `json:"next-row-id"`

	Schemas       []jsonSchema        `json:"schemas"`
	CurrentSchema int                 `json:"current-schema-id"`
	Specs         []ice.PartitionSpec `json:"partition-specs"`
	DefaultSpec   int                 `json:"default-spec-id"`
	Orders        []sortOrder         `json:"sort-orders"`
	DefaultOrder  int                 `json:"default-sort-order-id"`
	// OnlySchema and OnlySpec replace the lists in old tables of version 1.
	OnlySchema *jsonSchema     `json:"schema"`
	OnlySpec   json.RawMessage `json:"partition-spec"`

	Properties ice.Properties `json:"properties"`
	// Current is nil or -1 if the table has no snapshot.
	Current     *int64               `json:"current-snapshot-id"`
	Snapshots   []snapshot           `json:"snapshots"`
	Refs        map[string]reference `json:"refs"`
	SnapshotLog []struct {
		SnapshotID  int64 `json:"snapshot-id"`
		TimestampMs int64 `json:"timestamp-ms"`
	} `json:"snapshot-log"`
	MetadataLog []logEntry `json:"metadata-log"`

	Statistics          []statisticsFile  `json:"statistics"`
	PartitionStatistics []statisticsFile  `json:"partition-statistics"`
	EncryptionKeys      []json.RawMessage `json:"encryption-keys"`
}

// snapshot is the record of a snapshot.
type snapshot struct {
	SnapshotID       int64          `json:"snapshot-id"`
	ParentSnapshotID *int64         `json:"parent-snapshot-id,omitempty"`
	SequenceNumber   int64          `json:"sequence-number,omitempty"`
	TimestampMs      int64          `json:"timestamp-ms"`
	ManifestList     string         `json:"manifest-list"`
	Summary          ice.Properties `json:"summary"`
	SchemaID         *int           `json:"schema-id,omitempty"`
	FirstRowID       *int64         `json:"first-row-id,omitempty"`
	AddedRows        *int64         `json:"added-rows,omitempty"`
}

// reference is a branch or a tag.
type reference struct {
	SnapshotID         int64  `json:"snapshot-id"`
	Type               string `json:"type"`
	MinSnapshotsToKeep *int   `json:"min-snapshots-to-keep"`
	MaxSnapshotAgeMs   *int64 `json:"max-snapshot-age-ms"`
	MaxRefAgeMs        *int64 `json:"max-ref-age-ms"`
}

type sortOrder struct {
	ID     int         `json:"order-id"`
	Fields []sortField `json:"fields"`
}

type sortField struct {
	Source    int    `json:"source-id"`
	Transform string `json:"transform"`
	Direction string `json:"direction"`
	Nulls     string `json:"null-order"`
}

// complete adds what the specification lets older writers leave out.
func (d *document) complete() error {
	if len(d.Schemas) == 0 && d.OnlySchema != nil {
		d.Schemas, d.CurrentSchema = []jsonSchema{*d.OnlySchema}, d.OnlySchema.ID
	}
	if len(d.Specs) == 0 && d.OnlySpec != nil {
		d.Specs = make([]ice.PartitionSpec, 1)
		if err := json.Unmarshal(fmt.Appendf(nil, `{"spec-id": 0, "fields": %s}`, d.OnlySpec), &d.Specs[0]); err != nil {
			return err
		}
	}
	if d.Refs == nil {
		d.Refs = map[string]reference{}
	}
	if d.Current != nil && *d.Current == -1 {
		d.Current = nil
	}
	for i, s := range d.Snapshots {
		if s.ParentSnapshotID != nil && *s.ParentSnapshotID == -1 { // as ClickHouse writes for the first snapshot
			d.Snapshots[i].ParentSnapshotID = nil
		}
	}
	if _, stated := d.Refs[mainBranch]; !stated && d.Current != nil {
		d.Refs[mainBranch] = reference{SnapshotID: *d.Current, Type: branchRef}
	}
	return nil
}

// check returns an error if a part is missing that the metadata refers to.
func (m *metadata) check() error {
	switch {
	case m.Version < 1 || m.UUID == "" || m.Location == "":
		return errors.New("format-version, table-uuid or location is missing")
	case m.schema(m.CurrentSchema) == nil:
		return fmt.Errorf("the current schema %d is missing", m.CurrentSchema)
	case m.specByID(m.DefaultSpec) == nil:
		return fmt.Errorf("the default partition spec %d is missing", m.DefaultSpec)
	case m.order().ID != m.DefaultOrder:
		return fmt.Errorf("the default sort order %d is missing", m.DefaultOrder)
	case len(m.snapshots) < len(m.Snapshots):
		return errors.New("two snapshots have the same id")
	case m.Current != nil && *m.Current != m.Refs[mainBranch].SnapshotID:
		return errors.New("current-snapshot-id is not the snapshot of main")
	case slices.ContainsFunc(m.Snapshots, func(s snapshot) bool { return s.SequenceNumber > m.LastSequence }):
		return errors.New("a snapshot has a sequence number above last-sequence-number")
	}
	for _, name := range slices.Sorted(maps.Keys(m.Refs)) {
		if id := m.Refs[name].SnapshotID; m.snapshots[id] == nil {
			return fmt.Errorf("the snapshot %d of %s is missing", id, name)
		}
	}
	return nil
}

// specByID returns a partition spec, or nil.
func (d *document) specByID(id int) *ice.PartitionSpec {
	if i := slices.IndexFunc(d.Specs, func(s ice.PartitionSpec) bool { return s.ID() == id }); i >= 0 {
		return &d.Specs[i]
	}
	return nil
}

// order returns the default sort order, or the one without fields.
func (d *document) order() sortOrder {
	if i := slices.IndexFunc(d.Orders, func(o sortOrder) bool { return o.ID == d.DefaultOrder }); i >= 0 {
		return d.Orders[i]
	}
	return sortOrder{Fields: []sortField{}}
}
