package icebergtest

import (
	"bytes"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	ice "github.com/apache/iceberg-go"
	iceio "github.com/apache/iceberg-go/io"
	icetable "github.com/apache/iceberg-go/table"
	"github.com/google/uuid"
)

// The field ids of the columns with which a table begins: id int, part string, state string.
const (
	ID = 1 + iota
	Part
	State
)

// Table is a table in a Catalog, as another writer uses it. Each method that changes it is one commit, which must not
// meet another one. A failure is reported to the test, also from the goroutine of a relay.
type Table struct {
	Name string
	// Dir is the directory of the table.
	Dir string
	// Summary is added to the summaries of the next snapshots.
	Summary map[string]string
	// PerManifest is the number of new data files that share a manifest; 0 means 1.
	PerManifest int

	t       testing.TB
	catalog *Catalog
	// positions has the positions that the writer has deleted, by delete file and data file.
	positions map[[2]string][]int64
}

// Create creates a table without partitions. The property format-version selects its version.
func (c *Catalog) Create(t testing.TB, name string, properties map[string]string) *Table {
	location := c.Warehouse + "/" + name
	w := &Table{Name: name, Dir: Local(location), t: t, catalog: c, positions: map[[2]string][]int64{}}
	schema := ice.NewSchema(0,
		ice.NestedField{ID: ID, Name: "id", Type: ice.PrimitiveTypes.Int32},
		ice.NestedField{ID: Part, Name: "part", Type: ice.PrimitiveTypes.String},
		ice.NestedField{ID: State, Name: "state", Type: ice.PrimitiveTypes.String})
	m, err := icetable.NewMetadata(schema, ice.UnpartitionedSpec, icetable.UnsortedSortOrder, location, properties)
	w.check(err)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tables[name] = m
	return w
}

// Local returns the path of a location.
func Local(location string) string { return strings.TrimPrefix(location, "file://") }

func (w *Table) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatalf("the other writer of %s: %v, want no error", w.Name, err)
	}
}

// Metadata returns the current metadata.
func (w *Table) Metadata() icetable.Metadata { return w.catalog.Metadata(w.Name) }

// Main returns the id of the current snapshot; 0 for none.
func (w *Table) Main() int64 {
	if s := w.Metadata().CurrentSnapshot(); s != nil {
		return s.SnapshotID
	}
	return 0
}

// Update commits updates.
func (w *Table) Update(updates ...icetable.Update) {
	w.t.Helper()
	_, err := w.catalog.commit(w.Name, nil, updates)
	w.check(err)
}

// SetProperty sets a property.
func (w *Table) SetProperty(key, value string) {
	w.Update(icetable.NewSetPropertiesUpdate(ice.Properties{key: value}))
}

// SetRef sets a branch or a tag. For main that is a rollback.
func (w *Table) SetRef(name string, kind icetable.RefType, snapshot int64) {
	w.Update(icetable.NewSetSnapshotRefUpdate(name, snapshot, kind, 0, 0, 0))
}

// RemoveMain leaves the table without a current snapshot, as CREATE OR REPLACE does before it adds rows.
func (w *Table) RemoveMain() { w.Update(icetable.NewRemoveSnapshotRefUpdate(icetable.MainBranch)) }

// ExpireOthers expires all snapshots but the current one. Their files stay.
func (w *Table) ExpireOthers() {
	var ids []int64
	for _, s := range w.Metadata().Snapshots() {
		ids = append(ids, s.SnapshotID)
	}
	current := w.Main()
	ids = slices.DeleteFunc(ids, func(id int64) bool { return id == current })
	w.Update(icetable.NewRemoveSnapshotsUpdate(ids, false))
}

// Evolve changes the columns. next is the id for a new one.
func (w *Table) Evolve(change func(fields []ice.NestedField, next int) []ice.NestedField) {
	m := w.Metadata()
	schema := ice.NewSchema(len(m.Schemas()), change(m.CurrentSchema().Fields(), m.LastColumnID()+1)...)
	w.Update(icetable.NewAddSchemaUpdate(schema), icetable.NewSetCurrentSchemaUpdate(-1))
}

// PartitionBy sets the default spec. Only the name, the source and the transform of a field count.
func (w *Table) PartitionBy(fields ...ice.PartitionField) {
	m := w.Metadata()
	ids := map[string]int{}
	for _, old := range m.PartitionSpecs() {
		for _, f := range old.Fields() {
			ids[f.Name] = f.FieldID
		}
	}
	for i, f := range fields {
		if ids[f.Name] == 0 {
			ids[f.Name] = ice.PartitionDataIDStart + len(ids)
		}
		fields[i].FieldID = ids[f.Name]
	}
	spec := ice.NewPartitionSpecID(len(m.PartitionSpecs()), fields...)
	for _, old := range m.PartitionSpecs() {
		if old.CompatibleWith(&spec) {
			w.Update(icetable.NewSetDefaultSpecUpdate(old.ID()))
			return
		}
	}
	w.Update(icetable.NewAddPartitionSpecUpdate(&spec, false), icetable.NewSetDefaultSpecUpdate(-1))
}

// By returns a partition field, such as By("part", Part, "identity").
func By(name string, source int, transform string) ice.PartitionField {
	parsed, err := ice.ParseTransform(transform)
	if err != nil {
		panic(err)
	}
	return ice.PartitionField{Name: name, SourceIDs: []int{source}, Transform: parsed}
}

// Entries returns the entries of the live data files and delete files of main.
func (w *Table) Entries() (data, deletes []ice.ManifestEntry) {
	for _, m := range w.manifests(w.Metadata().CurrentSnapshot()) {
		if m.ManifestContent() == ice.ManifestContentData {
			data = append(data, w.entriesOf(m)...)
		} else {
			deletes = append(deletes, w.entriesOf(m)...)
		}
	}
	return data, deletes
}

// Manifests returns the manifests of main.
func (w *Table) Manifests() []ice.ManifestFile { return w.manifests(w.Metadata().CurrentSnapshot()) }

func (w *Table) manifests(s *icetable.Snapshot) []ice.ManifestFile {
	if s == nil {
		return nil
	}
	manifests, err := s.Manifests(iceio.LocalFS{})
	w.check(err)
	return manifests
}

func (w *Table) entriesOf(m ice.ManifestFile) (entries []ice.ManifestEntry) {
	for e, err := range m.Entries(iceio.LocalFS{}, true) {
		w.check(err)
		entries = append(entries, e)
	}
	return entries
}

// CheckFiles requires that the directory of the table has exactly the files that its snapshots name.
func (w *Table) CheckFiles() {
	w.t.Helper()
	named := map[string]bool{}
	for _, s := range w.Metadata().Snapshots() {
		named[Local(s.ManifestList)] = true
		for _, m := range w.manifests(&s) {
			if named[Local(m.FilePath())] {
				continue
			}
			named[Local(m.FilePath())] = true
			for _, e := range w.entriesOf(m) {
				named[Local(e.DataFile().FilePath())] = true
			}
		}
	}
	for path := range named {
		if _, err := os.Stat(path); err != nil {
			w.t.Errorf("%v, want all files that a snapshot names", err)
		}
	}
	w.check(filepath.WalkDir(w.Dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && !named[path] {
			w.t.Errorf("no snapshot names %s, want no such file", path)
		}
		return err
	}))
}

// Write stores a file with a new name in a directory of the table, and returns its location.
func (w *Table) Write(dir, extension string, content []byte) string {
	w.check(os.MkdirAll(filepath.Join(w.Dir, dir), 0o777))
	name := filepath.Join(w.Dir, dir, uuid.NewString()+extension)
	w.check(os.WriteFile(name, content, 0o666))
	return "file://" + name
}

// Commit adds data files and delete files to main.
func (w *Table) Commit(files ...ice.DataFile) {
	w.commit(files, func(ice.DataFile) bool { return false })
}

// commit also removes the delete files for which replaced is true.
func (w *Table) commit(files []ice.DataFile, replaced func(ice.DataFile) bool) {
	m := w.Metadata()
	s := icetable.Snapshot{
		SnapshotID: 1 + rand.Int64N(1<<62), TimestampMs: time.Now().UnixMilli(), SchemaID: &m.CurrentSchema().ID,
		Summary: &icetable.Summary{Operation: icetable.OpAppend, Properties: maps.Clone(w.Summary)},
	}
	if m.Version() > 1 {
		s.SequenceNumber = m.LastSequenceNumber() + 1
	}
	parent := m.CurrentSnapshot()
	if parent != nil {
		s.ParentSnapshotID = &parent.SnapshotID
	}
	manifests := w.without(m, s.SnapshotID, replaced)
	for some := range slices.Chunk(files, max(w.PerManifest, 1)) {
		content := ice.ManifestContentData
		if some[0].ContentType() != ice.EntryContentData {
			content, s.Summary.Operation = ice.ManifestContentDeletes, icetable.OpOverwrite
		}
		var added []ice.ManifestEntry
		for _, f := range some {
			added = append(added, ice.NewManifestEntry(ice.EntryStatusADDED, &s.SnapshotID, nil, nil, f))
		}
		manifests = append(manifests, w.writeManifest(m, s.SnapshotID, content, added...))
	}
	if m.Version() >= 3 {
		var rows int64
		for _, manifest := range manifests {
			if manifest.ManifestContent() == ice.ManifestContentData && manifest.FirstRowID() == nil {
				rows += manifest.AddedRows() + manifest.ExistingRows()
			}
		}
		s.FirstRowID, s.AddedRows = new(m.NextRowID()), &rows
	}
	var list bytes.Buffer
	w.check(ice.WriteManifestList(m.Version(), &list, s.SnapshotID, s.ParentSnapshotID, &s.SequenceNumber, m.NextRowID(),
		manifests))
	s.ManifestList = w.Write("metadata", ".avro", list.Bytes())
	w.Update(icetable.NewAddSnapshotUpdate(&s),
		icetable.NewSetSnapshotRefUpdate(icetable.MainBranch, s.SnapshotID, icetable.BranchRef, 0, 0, 0))
}

// without returns the manifests of main without some delete files.
func (w *Table) without(m icetable.Metadata, snapshot int64,
	replaced func(ice.DataFile) bool) (kept []ice.ManifestFile) {
	isReplaced := func(e ice.ManifestEntry) bool { return replaced(e.DataFile()) }
	for _, manifest := range w.manifests(m.CurrentSnapshot()) {
		var entries []ice.ManifestEntry
		if manifest.ManifestContent() == ice.ManifestContentDeletes {
			entries = w.entriesOf(manifest)
		}
		if !slices.ContainsFunc(entries, isReplaced) {
			kept = append(kept, manifest)
			continue
		}
		if rest := slices.DeleteFunc(entries, isReplaced); len(rest) > 0 {
			kept = append(kept, w.writeManifest(m, snapshot, ice.ManifestContentDeletes, rest...))
		}
	}
	return kept
}

func (w *Table) writeManifest(m icetable.Metadata, snapshot int64, content ice.ManifestContent,
	entries ...ice.ManifestEntry) ice.ManifestFile {
	var out bytes.Buffer
	spec := *m.PartitionSpecByID(int(entries[0].DataFile().SpecID()))
	writer, err := ice.NewManifestWriter(m.Version(), &out, spec, m.CurrentSchema(), snapshot,
		ice.WithManifestWriterContent(content))
	w.check(err)
	for _, e := range entries {
		if e.SnapshotID() == snapshot {
			w.check(writer.Add(e))
		} else {
			w.check(writer.Existing(e))
		}
	}
	w.check(writer.Close())
	manifest, err := writer.ToManifestFile(w.Write("metadata", ".avro", out.Bytes()), int64(out.Len()))
	w.check(err)
	return manifest
}
