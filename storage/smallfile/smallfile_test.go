package smallfile

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
	"github.com/sluice-engine/sluice/storage/vfs"
)

type oneBucket struct{ bucket *storage.Bucket }

func (o oneBucket) Bucket(context.Context, storage.URL) (*storage.Bucket, error) {
	return o.bucket, nil
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newStore(t *testing.T) *Store {
	b, err := storage.New(storage.S3, "lake", &memstore.Store{}, storage.Default(), nil)
	check(t, err)
	return &Store{FS: vfs.OS, Buckets: oneBucket{b}}
}

// onEachMedium runs a test with an empty directory.
func onEachMedium(t *testing.T, test func(t *testing.T, s *Store, dir string)) {
	for name, dir := range map[string]string{"disk": t.TempDir(), "URL": "s3://lake/a", "path form": "/s3:/lake/a"} {
		t.Run(name, func(t *testing.T) { test(t, newStore(t), dir) })
	}
}

func TestAFileHasWhatWasWrittenLast(t *testing.T) {
	onEachMedium(t, func(t *testing.T, s *Store, dir string) {
		ctx, path := t.Context(), dir+"/file"
		read := func(want string) string {
			t.Helper()
			data, version, err := s.Read(ctx, path, 100)
			if err != nil || string(data) != want {
				t.Fatalf("the file has %q (%v), want %q", data, err, want)
			}
			return version
		}
		if _, _, err := s.Read(ctx, path, 100); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("reading a missing file: %v", err)
		}
		if _, err := s.Touch(ctx, path, []byte("0"), "version"); !errors.Is(err, fs.ErrNotExist) && !IsChanged(err) {
			t.Errorf("touching a missing file: %v", err)
		}
		check(t, s.Create(ctx, path, []byte("1")))
		if err := s.Create(ctx, path, []byte("other")); !errors.Is(err, fs.ErrExist) {
			t.Errorf("creating a file again: %v", err)
		}
		first := read("1")
		_, err := s.Write(ctx, path, []byte("22"), first)
		check(t, err)
		if read("22") == first {
			t.Error("another content has the same version")
		}
		check(t, s.Replace(ctx, path, []byte("333")))
		read("333")
		check(t, s.Remove(ctx, path, dir+"/missing"))
		if left, err := s.Entries(ctx, dir); err != nil || len(left) > 0 {
			t.Errorf("the directory has %v (%v)", left, err)
		}
	})
}

func TestListings(t *testing.T) {
	onEachMedium(t, func(t *testing.T, s *Store, dir string) {
		ctx := t.Context()
		check(t, s.MakeDir(dir+"/log/a-dir"))
		for _, name := range []string{"log/a2", "log/a1", "log/b", "log/a-dir/a3", "log-other"} {
			check(t, s.Replace(ctx, dir+"/"+name, []byte(name)))
		}
		names := func(entries []Entry, err error) (all []string) {
			check(t, err)
			for _, e := range entries {
				if e.Type.IsDir() {
					all = append(all, e.Name+"/")
				} else if info, err := e.Info(); err == nil && info.Size == int64(len("log/"+e.Name)) {
					all = append(all, e.Name)
				}
			}
			return all
		}
		if got := names(s.Files(ctx, dir+"/log", "a")); !slices.Equal(got, []string{"a1", "a2"}) {
			t.Errorf("the files with a prefix are %v", got)
		}
		got := names(s.Entries(ctx, dir+"/log"))
		slices.Sort(got)
		if !slices.Equal(got, []string{"a-dir/", "a1", "a2", "b"}) {
			t.Errorf("the entries are %v", got)
		}
		if got := names(s.Files(ctx, dir+"/missing", "")); len(got) > 0 {
			t.Errorf("a missing directory has %v", got)
		}
	})
}

func TestABucketComparesVersions(t *testing.T) {
	s, path := newStore(t), "s3://lake/file"
	first, err := s.Write(t.Context(), path, []byte("1"), "")
	check(t, err)
	_, err = s.Touch(t.Context(), path, []byte("2"), first)
	check(t, err)
	for _, old := range []string{"", first} {
		if _, err := s.Write(t.Context(), path, []byte("3"), old); !IsChanged(err) {
			t.Errorf("writing with the version %q: %v", old, err)
		}
	}
}

func TestARemovedDirectoryStaysRemoved(t *testing.T) {
	s, top := newStore(t), t.TempDir()
	check(t, s.MakeDir(top+"/a/b/c"))
	check(t, s.RemoveEmpty(t.Context(), top+"/a/b/c", 2))
	if _, err := s.Write(t.Context(), top+"/a/b/file", nil, ""); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("writing to a removed directory: %v", err)
	}
	if left, err := os.ReadDir(top + "/a"); err != nil || len(left) > 0 {
		t.Errorf("the directory above has %v (%v)", left, err)
	}
}
