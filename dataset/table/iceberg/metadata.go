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
	icetable "github.com/apache/iceberg-go/table"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
)

// maxVersion is the highest supported format version.
const maxVersion = 3

// snapshot is the library's record of a snapshot.
type snapshot = icetable.Snapshot

// metadata is one version of the metadata of a table.
type metadata struct {
	icetable.Metadata
	text       json.RawMessage
	schemas    []jsonSchema // the current one first, then the others from the newest on
	properties ice.Properties
	snapshots  map[int64]*snapshot
	main       *snapshot // nil if the table has no rows yet
}

// parse refuses what no operation supports.
func (t *Table) parse(loaded *restcatalog.Metadata) (*metadata, error) {
	var head struct {
		Version int               `json:"format-version"`
		Current int               `json:"current-schema-id"`
		Schema  *jsonSchema       `json:"schema"` // the only one in old tables of version 1
		Schemas []jsonSchema      `json:"schemas"`
		Keys    []json.RawMessage `json:"encryption-keys"`
	}
	err := json.Unmarshal(loaded.JSON, &head)
	if head.Version > maxVersion {
		return nil, t.refuse("it has format version %d, and only versions 1 to %d are supported", head.Version, maxVersion)
	}
	if len(head.Schemas) == 0 && head.Schema != nil {
		head.Schemas = []jsonSchema{*head.Schema}
	}
	if err = cmp.Or(err, loaded.Invalid); err != nil {
		for _, s := range head.Schemas { // the library's error names neither the column nor the type
			if _, err := s.fields(); err != nil {
				return nil, t.refuse("%w", err)
			}
		}
		return nil, t.refuse("the catalog %s has sent invalid metadata: %w", t.uri, err)
	}
	m := &metadata{Metadata: loaded.Parsed, text: loaded.JSON, schemas: head.Schemas}
	m.properties = m.Properties()
	if len(head.Keys) > 0 || m.properties["encryption.key-id"] != "" {
		return nil, t.refuse("it is encrypted, which is not supported")
	}
	slices.SortFunc(m.schemas, func(a, b jsonSchema) int { return b.ID - a.ID })
	if i := slices.IndexFunc(m.schemas, func(s jsonSchema) bool { return s.ID == head.Current }); i > 0 {
		m.schemas = slices.Concat(m.schemas[i:i+1], m.schemas[:i], m.schemas[i+1:])
	}
	all := m.Snapshots()
	m.snapshots = make(map[int64]*snapshot, len(all))
	for i := range all {
		m.snapshots[all[i].SnapshotID] = &all[i]
	}
	if current := m.CurrentSnapshot(); current != nil {
		m.main = m.snapshots[current.SnapshotID]
	}
	for _, dir := range []string{m.Location(), m.dataDir(), m.metadataDir()} {
		t.catalog.Include(dir)
	}
	return m, nil
}

// schema returns the schema with an id, or nil.
func (m *metadata) schema(id int) *jsonSchema {
	if i := slices.IndexFunc(m.schemas, func(s jsonSchema) bool { return s.ID == id }); i >= 0 {
		return &m.schemas[i]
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
	if s == nil || s.Summary == nil {
		return nil
	}
	return s.Summary.Properties
}

// directory returns the first of some properties that is set, or else a directory in the table's location. The result
// has the table's spelling.
func (m *metadata) directory(name string, properties ...string) string {
	for _, key := range properties {
		if dir := m.properties[key]; dir != "" {
			return strings.TrimRight(dir, "/")
		}
	}
	return strings.TrimRight(m.Location(), "/") + "/" + name
}

func (m *metadata) dataDir() string {
	return m.directory("data", "write.data.path", "write.object-storage.path", "write.folder-storage.path")
}

func (m *metadata) metadataDir() string { return m.directory("metadata", "write.metadata.path") }

// lastPath returns the fields that lead to a field, in the first of m.schemas that has it; nil if none has it.
func (m *metadata) lastPath(id int) []jsonField {
	for _, s := range m.schemas {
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
	for _, parsed := range m.PartitionSpecs() {
		s := &spec{Spec: table.Spec{ID: parsed.ID()}, global: true}
		for _, f := range parsed.Fields() {
			if err := checkTransform(f.Transform, "the partition field "+f.Name); err != nil {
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

func checkTransform(t ice.Transform, user string) error {
	if _, unknown := t.(ice.UnknownTransform); unknown {
		return fmt.Errorf("%s has the unknown transform %s", user, t)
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
