package parquet

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/apache/arrow-go/v18/parquet/compress"

	"github.com/sluice-engine/sluice/storage/vfs"
)

type keeping struct {
	vfs.FS
	footers *Footers
}

func (k keeping) Footers() *Footers { return k.footers }

// objects is a file system whose files count as those of a store.
type objects struct{ vfs.FS }

type object struct{ vfs.File }

func (object) Pin([]vfs.Range) func() { return func() {} }
func (object) Follow(vfs.Range)       {}

func (o objects) Open(name string) (vfs.File, error) {
	f, err := o.FS.Open(name)
	return object{f}, err
}

func TestTheSameFooterIsParsedOnce(t *testing.T) {
	content := smallFile(t, compress.Codecs.Uncompressed)
	path := filepath.Join(t.TempDir(), "a.parquet")
	open := func(fsys vfs.FS) *File {
		t.Helper()
		if err := os.WriteFile(path, content, 0o666); err != nil {
			t.Fatal(err)
		}
		f, err := Open(fsys, path)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		return f
	}
	small := keeping{objects{vfs.OS}, NewFooters(100)}
	if once, again := open(small), open(small); once.meta == again.meta {
		t.Error("a footer was kept beyond the limit")
	}
	local := keeping{vfs.OS, NewFooters(1 << 20)}
	if once, again := open(local), open(local); once.meta == again.meta {
		t.Error("the footer of a local file was kept")
	}
	fsys := keeping{objects{vfs.OS}, NewFooters(1 << 20)}
	first := open(fsys)
	if open(fsys).meta != first.meta {
		t.Error("the footer was parsed again")
	}
	content[bytes.LastIndex(content, []byte(first.CreatedBy()))] = '#' // the size stays
	if got := open(fsys).CreatedBy(); got != "#"+first.CreatedBy()[1:] {
		t.Errorf("the writer of the changed file is %q, as in the old footer", got)
	}
}
