package iceberg

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	icetable "github.com/apache/iceberg-go/table"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// faultyPointer passes its next swap to a function.
type faultyPointer struct {
	pointer
	next func(swap func() (bool, error)) (bool, error)
}

func (p *faultyPointer) Swap(ctx context.Context, old, next string) (bool, error) {
	swap := func() (bool, error) { return p.pointer.Swap(context.WithoutCancel(ctx), old, next) }
	fault := p.next
	p.next = nil
	if fault == nil {
		return swap()
	}
	return fault(swap)
}

// inSQLite moves the table of a world into a database, and returns its pointer.
func (w *world) inSQLite() (*faultyPointer, restcatalog.Config) {
	config, err := restcatalog.Resolve("sqlite:///" + w.TempDir() + "/catalog.db")
	w.must(err)
	text, err := w.table.catalog.Load(w.Context())
	w.must(err)
	first := w.other.Dir + "/metadata/00000-a.metadata.json"
	w.must(w.table.store.Create(w.Context(), first, text))
	w.table, err = Open(config, w.other.Name, w.table.store)
	w.must(err)
	catalog := w.table.catalog.(*pointerCatalog)
	_, err = catalog.pointer.Swap(w.Context(), "", first)
	w.must(err)
	p := &faultyPointer{pointer: catalog.pointer}
	catalog.pointer = p
	return p, config
}

// wantFiles requires the numbers of snapshots, as the library reads them, and of metadata files.
func (w *world) wantFiles(p pointer, snapshots, files int) {
	w.Helper()
	location, _, err := p.Current(w.Context())
	w.must(err)
	text, err := w.table.readMetadata(w.Context(), location)
	w.must(err)
	m, err := icetable.ParseMetadataBytes(text)
	w.must(err)
	found, err := filepath.Glob(w.other.Dir + "/metadata/*.metadata.json")
	w.must(err)
	w.equal("snapshots and metadata files", []int{len(m.Snapshots()), len(found)}, []int{snapshots, files})
}

func TestACommitToADatabaseHappensOnce(t *testing.T) {
	type swap = func() (bool, error)
	lost := model.Failf(model.ReasonUser, "%w", restcatalog.NewError(http.StatusServiceUnavailable, "no answer"))
	for _, version := range []string{"1", "2", "3"} {
		t.Run(version, func(t *testing.T) {
			w := newWorld(t, "format-version", version)
			w.other.Append(rows(0, 2, "a"))
			p, config := w.inSQLite()

			p.next = func(run swap) (bool, error) {
				_, err := run()
				w.must(err)
				return false, lost
			}
			w.mustCommit(w.writing(table.Append))
			w.wantFiles(p, 2, 2)

			// The statement arrives after its repetition. Its file has to stay, because it might have come first.
			var late swap
			p.next = func(run swap) (bool, error) { late = run; return false, lost }
			w.mustCommit(w.writing(table.Append))
			swapped, err := late()
			w.equal("the late statement", fmt.Sprint(swapped, err), "false <nil>")
			w.wantFiles(p, 3, 4)

			rival := *w
			rival.table, err = Open(config, w.other.Name, w.table.store)
			w.must(err)
			p.next = func(run swap) (bool, error) { rival.mustCommit(rival.writing(table.Append)); return run() }
			w.mustCommit(w.writing(table.Append))
			w.wantFiles(p, 5, 6)

			p.next = func(swap) (bool, error) {
				return false, model.Failf(model.ReasonUser, "%w", restcatalog.NewError(http.StatusForbidden, "read only"))
			}
			_, err = w.commit(w.writing(table.Append))
			w.fails(err, model.ReasonUser, "read only")
			w.wantFiles(p, 5, 6)
			w.equal("data files", len(w.read(table.ReadOptions{}).Files), 5)
		})
	}
}

func TestOnlyMetadataFilesOfTheTableAreRemoved(t *testing.T) {
	w := newWorld(t, "write.metadata.previous-versions-max", "1", "write.metadata.delete-after-commit.enabled", "true",
		"write.metadata.compression-codec", "gzip")
	p, _ := w.inSQLite()
	own, _, err := p.Current(w.Context())
	w.must(err)
	original := w.TempDir() + "/00000-a.metadata.json"
	w.must(os.Rename(own, original))
	_, err = p.Swap(w.Context(), own, original)
	w.must(err)
	for range 4 {
		w.mustCommit(w.writing(table.Append))
	}
	w.wantFiles(p, 4, 2)
	_, err = os.Stat(original)
	w.must(err)
}

func TestAVersionHint(t *testing.T) {
	w := newWorld(t)
	store := &table.Store{FS: vfs.OS}
	for _, name := range []string{"v1.metadata.json", "v2.gz.metadata.json", "00007-a.metadata.json"} {
		w.other.Append(rows(0, 2, "a"))
		text, err := w.table.catalog.Load(w.Context())
		w.must(err)
		w.must(store.Create(w.Context(), w.other.Dir+"/metadata/"+name, text))
	}
	for hint, numFiles := range map[string]int{
		"2\n": 2, "1": 2, "00007-a": 3, "00007-a.metadata.json": 3, "5": 0, "": 0, "../metadata/v1": 0,
	} {
		w.must(store.Replace(w.Context(), w.other.Dir+versionHint, []byte(hint)))
		s, err := OpenFile(w.other.Dir, store).Read(w.Context(), table.ReadOptions{})
		if numFiles == 0 {
			w.fails(err, model.ReasonUser, "version-hint.text")
			continue
		}
		w.must(err)
		w.equal("the files for the hint "+hint, len(s.Files), numFiles)
	}
}
