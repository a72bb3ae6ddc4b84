package delta

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

var testTime = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)

// fixture is a table whose log a test writes, as another writer would.
type fixture struct {
	*Table
	t *testing.T
}

// newFixture returns a local table. Its first commit has the actions, if there are any.
func newFixture(t *testing.T, actions ...string) *fixture {
	return fixtureIn(t, t.TempDir(), &table.Store{FS: vfs.OS}, actions...)
}

func fixtureIn(t *testing.T, dir string, store *table.Store, actions ...string) *fixture {
	t.Helper()
	f := &fixture{Open(dir, store, Options{AssumeSafeWriters: true, Now: func() time.Time { return testTime }}), t}
	if len(actions) > 0 {
		f.commit(actions...)
	}
	return f
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatalf("expected no error, got %v", err)
	}
}

func (f *fixture) newest() int64 {
	f.t.Helper()
	l, err := f.list(f.t.Context())
	f.must(err)
	return l.newest()
}

// commit writes the next version.
func (f *fixture) commit(actions ...string) {
	f.t.Helper()
	f.write(path.Join(logDir, versionName(f.newest()+1, commitEnding)), strings.Join(actions, "\n")+"\n")
}

func (f *fixture) write(name, content string) {
	f.t.Helper()
	f.must(f.store.Replace(f.t.Context(), join(f.root, name), []byte(content)))
}

func (f *fixture) removeCommits(first, last int64) {
	f.t.Helper()
	for version := first; version <= last; version++ {
		f.must(os.Remove(f.inLog(versionName(version, commitEnding))))
	}
}

func (f *fixture) read(o table.ReadOptions) *table.Snapshot {
	f.t.Helper()
	s, err := f.Read(f.t.Context(), o)
	f.must(err)
	return s
}

func (f *fixture) actionsOf(version int64) (out []*action) {
	f.t.Helper()
	f.must(f.readJSON(f.t.Context(), f.inLog(versionName(version, commitEnding)), func(a *action) error {
		out = append(out, a)
		return nil
	}))
	return out
}

// expectFiles compares the live files with paths in the table. A file with a vector has "-N" for N deleted rows.
func (f *fixture) expectFiles(asOf string, want ...string) {
	f.t.Helper()
	s := f.read(table.ReadOptions{AsOf: asOf})
	var got []string
	for _, file := range s.Files {
		name, _ := below(f.root, file.Location)
		for _, i := range file.Deletes {
			name += fmt.Sprint("-", s.Deletes[i].Rows)
		}
		got = append(got, name)
	}
	slices.Sort(got)
	if !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		f.t.Fatalf("expected the files %q, got %q", want, got)
	}
}

// change returns a change of the current version. A compaction replaces all files by one for each partition. Another
// change adds the file "new" with 10 rows, in the partition of the values.
func (f *fixture) change(mode table.Mode, values ...table.Value) *table.Change {
	f.t.Helper()
	s := f.read(table.ReadOptions{Mode: mode})
	c := &table.Change{ID: uuid.NewString(), Mode: mode, Base: s.Base}
	if mode != table.Compact {
		c.Added = []table.NewFile{{Location: join(f.root, "new"), Bytes: 1, Rows: 10,
			Partition: table.Partition{Values: values}}}
		return c
	}
	for _, file := range s.Files {
		c.Removed = append(c.Removed,
			table.Removed{Location: file.Location, Token: file.Token, Partition: file.Partition.Key})
		i := slices.IndexFunc(c.Added, func(n table.NewFile) bool { return n.Partition.Key == file.Partition.Key })
		if i < 0 {
			i = len(c.Added)
			c.Added = append(c.Added, table.NewFile{Location: join(f.root, fmt.Sprint("merged", i)), Bytes: 1,
				Partition: file.Partition})
		}
		c.Added[i].Rows += file.Rows
		for _, d := range file.Deletes {
			c.Added[i].Rows -= s.Deletes[d].Rows
		}
	}
	return c
}

func (f *fixture) apply(c *table.Change) table.Result {
	f.t.Helper()
	r, err := f.Commit(f.t.Context(), c, &tries{})
	f.must(err)
	return r
}

// tries stores tries in memory. before runs between a try and its request.
type tries struct {
	stored [][]byte
	before func()
}

func (s *tries) All(context.Context) ([][]byte, error) { return s.stored, nil }

func (s *tries) Add(_ context.Context, try []byte) error {
	s.stored = append(s.stored, try)
	if before := s.before; before != nil {
		s.before = nil
		before()
	}
	return nil
}

// expectRefusal requires a failure of ReasonUser that contains the texts.
func expectRefusal(t *testing.T, err error, texts ...string) {
	t.Helper()
	var failure *model.Failure
	if !errors.As(err, &failure) || failure.Reason != model.ReasonUser {
		t.Fatalf("expected a refusal with %q, got %v", texts, err)
	}
	for _, text := range texts {
		if !strings.Contains(err.Error(), text) {
			t.Fatalf("expected a refusal with %q, got %v", text, err)
		}
	}
}

func quoted(text string) string {
	out, _ := json.Marshal(text) // never fails
	return string(out)
}

const plainProtocol = `{"protocol":{"minReaderVersion":1,"minWriterVersion":2}}`

// protocolWith returns a protocol with lists of features, which are JSON without brackets.
func protocolWith(readers, writers string) string {
	return `{"protocol":{"minReaderVersion":3,"minWriterVersion":7,"readerFeatures":[` + readers + `],"writerFeatures":[` +
		writers + `]}}`
}

// column returns a nullable field. kind is the name of a type, or its JSON.
func column(name, kind string, metadata ...string) string {
	if kind[0] != '{' {
		kind = quoted(kind)
	}
	return fmt.Sprintf(`{"name":%s,"type":%s,"nullable":true,"metadata":{%s}}`, quoted(name), kind,
		strings.Join(metadata, ","))
}

func structOf(columns ...string) string {
	return `{"type":"struct","fields":[` + strings.Join(columns, ",") + `]}`
}

// metadataOf returns the metadata of a table. partitions and properties are JSON without brackets.
func metadataOf(partitions, properties string, columns ...string) string {
	return `{"metaData":{"id":"table","format":{"provider":"parquet","options":{}},"schemaString":` +
		quoted(structOf(columns...)) + `,"partitionColumns":[` + partitions + `],"configuration":{` + properties + `}}}`
}

func plainMetadata(properties string) string { return metadataOf("", properties, column("id", "long")) }

// addOf returns the add of a file with 10 rows. more are further fields, which replace those of the same name.
func addOf(path string, more ...string) string {
	return `{"add":{` + strings.Join(append([]string{`"path":` + quoted(path), `"size":100,"modificationTime":1`,
		`"dataChange":true,"stats":"{\"numRecords\":10}"`}, more...), ",") + `}}`
}

func removeOf(path string, more ...string) string {
	return `{"remove":{` + strings.Join(append([]string{`"path":` + quoted(path), `"dataChange":true`}, more...), ",") + `}}`
}

// vectorFile is the file of the vectors of vectorOf.
const vectorFile = "ab/deletion_vector_d2c639aa-8816-431a-aaf6-d3fe2512ff61.bin"

// vectorOf returns the field for a vector with a number of deleted rows.
func vectorOf(rows int) string {
	return fmt.Sprintf(`"deletionVector":{"storageType":"u","pathOrInlineDv":"ab^-aqEH.-t@S}K{vb[*k^","offset":%d,`+
		`"sizeInBytes":40,"cardinality":%d}`, 50*rows, rows)
}

func inPartition(value string) string { return `"partitionValues":{"k":` + value + `}` }

const rearranged = `"dataChange":false`
