package iceberg

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

type (
	answer  = icebergtest.Answer
	execute = func() answer
)

var rows = icebergtest.Rows

// world is a catalog with a table, another writer, and the table as Sluice has opened it.
type world struct {
	*testing.T
	catalog *icebergtest.Catalog
	other   *icebergtest.Table
	table   *Table
}

func newWorld(t *testing.T, properties ...string) *world {
	t.Parallel()
	w := &world{T: t, catalog: icebergtest.NewCatalog(t)}
	set := map[string]string{}
	for pair := range slices.Chunk(properties, 2) {
		set[pair[0]] = pair[1]
	}
	w.other = w.catalog.Create(t, "lake.db.events", set)
	w.table = w.open(w.other.Name)
	return w
}

// open returns a table as a new process has it. Its pauses advance its clock and take no time.
func (w *world) open(name string) *Table {
	opened, err := Open(restcatalog.Config{URI: w.catalog.URI}, name, &table.Store{FS: vfs.OS})
	w.must(err)
	var slept time.Duration
	opened.now = func() time.Time { return time.Now().Add(slept) }
	opened.sleep = func(_ context.Context, d time.Duration) error {
		if d > 100*time.Millisecond {
			slept += time.Minute
		}
		return nil
	}
	w.Cleanup(func() { w.must(opened.Close()) })
	return opened
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatalf("got %v, want no error", err)
	}
}

func (w *world) read(o table.ReadOptions) *table.Snapshot {
	w.Helper()
	s, err := w.table.Read(w.Context(), o)
	w.must(err)
	return s
}

func (w *world) equal(what string, got, want any) {
	w.Helper()
	if a, b := fmt.Sprint(got), fmt.Sprint(want); a != b {
		w.Errorf("%s: got %s, want %s", what, a, b)
	}
}

// fails requires a failure with a reason and some words.
func (w *world) fails(err error, reason model.Reason, words ...string) {
	w.Helper()
	var f *model.Failure
	lacks := func(word string) bool { return !strings.Contains(err.Error(), word) }
	if !errors.As(err, &f) || f.Reason != reason || slices.ContainsFunc(words, lacks) {
		w.Fatalf("got %v, want a failure of the reason %s with %q", err, reason, words)
	}
}

// newFile writes a file, which no test of this package reads.
func (w *world) newFile(p table.Partition) table.NewFile {
	location := icebergtest.Local(w.other.Write("data", ".parquet", []byte("rows")))
	return table.NewFile{Location: location, Bytes: 4, Rows: 7, Partition: p}
}

// compaction returns a change that replaces the chosen files, or all, by one for each partition.
func (w *world) compaction(chosen ...int) *table.Change {
	s := w.read(table.ReadOptions{Mode: table.Compact})
	c := &table.Change{ID: uuid.NewString(), Mode: table.Compact, Base: s.Base}
	seen := map[string]bool{}
	for i, f := range s.Files {
		if len(chosen) > 0 && !slices.Contains(chosen, i) {
			continue
		}
		c.Removed = append(c.Removed, table.Removed{Location: f.Location, Token: f.Token, Partition: f.Partition.Key})
		if !seen[f.Partition.Key] {
			c.Added = append(c.Added, w.newFile(f.Partition))
		}
		seen[f.Partition.Key] = true
	}
	return c
}

// writing returns a change with one new file, in the partition with some values.
func (w *world) writing(mode table.Mode, values ...table.Value) *table.Change {
	s := w.read(table.ReadOptions{Mode: mode, NoFiles: true})
	added := []table.NewFile{w.newFile(table.Partition{Spec: s.Spec, Values: values})}
	return &table.Change{ID: uuid.NewString(), Mode: mode, Base: s.Base, Added: added}
}

// commit commits a change as a job does: it removes the data files after a certain failure.
func (w *world) commit(c *table.Change) (table.Result, error) {
	r, err := w.table.Commit(w.Context(), c, &memoryTries{})
	refused := err != nil && model.AsFailure(err, model.ReasonIO).Reason == model.ReasonUser
	if r.HasKey || refused || errors.Is(err, table.ErrConflict) {
		w.discard(c)
	}
	return r, err
}

func (w *world) mustCommit(c *table.Change) table.Result {
	w.Helper()
	r, err := w.commit(c)
	w.must(err)
	return r
}

func (w *world) conflicts(c *table.Change, words ...string) {
	w.Helper()
	_, err := w.commit(c)
	w.fails(err, model.ReasonConflict, append(words, table.ErrConflict.Error())...)
	w.other.CheckFiles()
}

func (w *world) discard(c *table.Change) {
	for _, f := range c.Added {
		w.must(w.table.store.Remove(w.Context(), f.Location))
	}
}

// has requires the numbers of live data files and delete files, as the library reads them.
func (w *world) has(data, deletes int) {
	w.Helper()
	gotData, gotDeletes := w.other.Entries()
	w.equal("data files and delete files", []int{len(gotData), len(gotDeletes)}, []int{data, deletes})
}

// editMetadata changes the JSON of the metadata in all answers.
func (w *world) editMetadata(edit func(m map[string]any)) {
	w.catalog.SetRelay(func(r *http.Request, run execute) answer {
		a := run()
		if a.Body["metadata"] == nil {
			return a
		}
		var m map[string]any
		text, err := json.Marshal(a.Body["metadata"])
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.UseNumber()
		if err := errors.Join(err, decoder.Decode(&m)); err != nil {
			w.Errorf("%s: %v, want JSON", r.URL, err)
		}
		edit(m)
		a.Body["metadata"] = m
		return a
	})
}

// meanwhile returns a step of a relay that runs something before a commit arrives.
func meanwhile(act func()) func(execute) answer {
	return func(run execute) answer {
		act()
		return run()
	}
}

func text(id int64) string { return strconv.FormatInt(id, 10) }

// memoryTries stores tries. With crash, it fails after it has stored one.
type memoryTries struct {
	stored [][]byte
	crash  bool
}

var errCrash = errors.New("the process ends")

func (m *memoryTries) All(context.Context) ([][]byte, error) { return m.stored, nil }

func (m *memoryTries) Add(_ context.Context, try []byte) error {
	m.stored = append(m.stored, try)
	if m.crash {
		return errCrash
	}
	return nil
}
