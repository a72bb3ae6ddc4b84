package iceberg

import (
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/settings"
)

// maxVersion is the highest supported format version.
const maxVersion = 3

// metadata is one version of the metadata of a table. Schemas has the current one first, then the others from the
// newest on.
type metadata struct {
	document
	text      json.RawMessage
	snapshots map[int64]*snapshot
	main      *snapshot // nil if the table has no rows yet
}

// parse refuses what no operation supports.
func (t *Table) parse(text json.RawMessage) (*metadata, error) {
	m := &metadata{text: text, snapshots: map[int64]*snapshot{}}
	err := json.Unmarshal(text, &m.document)
	if err != nil { // the decoder may have stopped before the version
		_ = json.Unmarshal(text, &struct {
			Version *int `json:"format-version"`
		}{&m.Version})
	}
	if m.Version > maxVersion {
		return nil, t.refuse("it has format version %d, and only versions 1 to %d are supported", m.Version, maxVersion)
	}
	for i := range m.Snapshots {
		m.snapshots[m.Snapshots[i].SnapshotID] = &m.Snapshots[i]
	}
	switch err := cmp.Or(err, m.complete(), m.check()); {
	case err != nil && t.uri == "":
		return nil, t.refuse("it is not the metadata of an Iceberg table: %w", err)
	case err != nil:
		return nil, t.refuse("the catalog %s has sent invalid metadata: %w", t.uri, err)
	}
	if err := settings.Iceberg.Refusal(m.Properties, settings.Job{}); err != nil {
		return nil, t.refuse("%w", err)
	}
	if len(m.EncryptionKeys) > 0 {
		return nil, t.refuse("it is encrypted, which is not supported")
	}
	slices.SortFunc(m.Schemas, func(a, b jsonSchema) int { return b.ID - a.ID })
	i := slices.IndexFunc(m.Schemas, func(s jsonSchema) bool { return s.ID == m.CurrentSchema })
	m.Schemas = slices.Concat(m.Schemas[i:i+1], m.Schemas[:i], m.Schemas[i+1:])
	if ref, exists := m.Refs[mainBranch]; exists {
		m.main = m.snapshots[ref.SnapshotID]
	}
	for _, dir := range []string{m.Location, m.dataDir(), m.metadataDir()} {
		t.client.Include(dir)
	}
	return m, nil
}

// schema returns the schema with an id, or nil.
func (m *metadata) schema(id int) *jsonSchema {
	if i := slices.IndexFunc(m.Schemas, func(s jsonSchema) bool { return s.ID == id }); i >= 0 {
		return &m.Schemas[i]
	}
	return nil
}

// ancestors returns a snapshot and its ancestors, as far as they have not expired.
func (m *metadata) ancestors(s *snapshot) iter.Seq[*snapshot] {
	return func(yield func(*snapshot) bool) {
		for range m.snapshots { // invalid metadata can have a cycle
			if s == nil || !yield(s) || s.ParentSnapshotID == nil {
				return
			}
			s = m.snapshots[*s.ParentSnapshotID]
		}
	}
}

// idOf returns the id of a snapshot as table.Base has it.
func idOf(s *snapshot) string {
	if s == nil {
		return ""
	}
	return strconv.FormatInt(s.SnapshotID, 10)
}

// parentOf returns the id of the parent of a snapshot as table.Base has it.
func parentOf(s *snapshot) string {
	if s.ParentSnapshotID == nil {
		return ""
	}
	return strconv.FormatInt(*s.ParentSnapshotID, 10)
}

func summaryOf(s *snapshot) ice.Properties {
	if s == nil {
		return nil
	}
	return s.Summary
}

// directory returns the first of some properties that is set, or else a directory in the table's location. The result
// has the table's spelling.
func (m *metadata) directory(name string, properties ...string) string {
	for _, key := range properties {
		if dir := m.Properties[key]; dir != "" {
			return strings.TrimRight(dir, "/")
		}
	}
	return strings.TrimRight(m.Location, "/") + "/" + name
}

func (m *metadata) dataDir() string {
	return m.directory("data", "write.data.path", "write.object-storage.path", "write.folder-storage.path")
}

func (m *metadata) metadataDir() string { return m.directory("metadata", "write.metadata.path") }

// lastPath returns the fields that lead to a field, in the first of m.Schemas that has it; nil if none has it.
func (m *metadata) lastPath(id int) []jsonField {
	for _, s := range m.Schemas {
		if path := pathTo(s.Fields, id); path != nil {
			return path
		}
	}
	return nil
}

// spec is a partition spec with the types of its values.
type spec struct {
	table.Spec
	ids []int // of the partition fields
	// global reports that the spec has no partitions, so that its equality deletes apply everywhere.
	global bool
}

// specs returns all partition specs by their ids. A source has its type in fields, or its last type if it is not there.
func (m *metadata) specs(fields []table.Field) (map[int]*spec, error) {
	all := map[int]*spec{}
	for _, parsed := range m.Specs {
		s := &spec{Spec: table.Spec{ID: parsed.ID()}, global: true}
		for _, f := range parsed.Fields() {
			if err := checkTransform(f.Transform.String(), "the partition field "+f.Name); err != nil {
				return nil, err
			}
			field := table.PartitionField{Name: f.Name, Source: f.SourceID(), Transform: f.Transform.String()}
			source, known := m.typeOf(fields, field.Source)
			if !known && field.Transform != "void" {
				return nil, fmt.Errorf("no schema has the source %d of the partition field %s", field.Source, f.Name)
			}
			field.Type = resultType(field.Transform, source)
			s.Fields, s.ids = append(s.Fields, field), append(s.ids, f.FieldID)
			s.global = s.global && field.Transform == "void"
		}
		all[s.ID] = s
	}
	return all, nil
}

// typeOf returns the type of a field in fields, or its last type. It is Int if known is false.
func (m *metadata) typeOf(fields []table.Field, id int) (_ table.Type, known bool) {
	if f, _ := table.Find(fields, id); f != nil {
		return f.Type, true
	}
	if path := m.lastPath(id); path != nil {
		if t, ok := parseType(path[len(path)-1].Type.Name); ok {
			return t, true
		}
	}
	return table.Type{Kind: table.Int}, false
}

func checkTransform(name, user string) error {
	t, err := ice.ParseTransform(name)
	if _, unknown := t.(ice.UnknownTransform); unknown || err != nil {
		return fmt.Errorf("%s has the unknown transform %s", user, name)
	}
	return nil
}

func resultType(transform string, source table.Type) table.Type {
	switch name, _, _ := strings.Cut(transform, "["); name {
	case "bucket", "year", "month", "hour":
		return table.Type{Kind: table.Int}
	case "day":
		return table.Type{Kind: table.Date}
	}
	return source
}
