package delta

import (
	"errors"
	"path"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
	"github.com/sluice-engine/sluice/storage/stores"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// TestKeptCommitsDoNotHideAReplacedTable replaces the log between the plan and the commit, by files of the same names
// and sizes.
func TestKeptCommitsDoNotHideAReplacedTable(t *testing.T) {
	buckets := stores.New(stores.Options{Config: storage.Default(), Backend: &memstore.Store{}})
	f := fixtureIn(t, "s3://lake/t", &table.Store{FS: vfs.OS, Buckets: buckets}, plainProtocol, plainMetadata(""))
	change := f.change(table.Append)
	name := path.Join(logDir, versionName(0, commitEnding))
	first, err := f.store.Read(t.Context(), join(f.root, name))
	f.must(err)
	id := change.Base.Table
	f.write(name, strings.Replace(string(first), `"id":"`+id, `"id":"`+strings.Repeat("x", len(id)), 1))
	if _, err := f.Commit(t.Context(), change, &tries{}); !errors.Is(err, table.ErrConflict) {
		t.Errorf("got %v, want a conflict with the other table", err)
	}
}
