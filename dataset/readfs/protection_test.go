package readfs_test

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/dataset/protection"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// statingKeys answers a GET with the KMS key "read", and a HEAD with "asked".
type statingKeys struct{ *memstore.Store }

func (s statingKeys) Get(ctx context.Context, key string, r storage.Range,
	etag string) (io.ReadCloser, storage.Info, error) {
	body, info, err := s.Store.Get(ctx, key, r, etag)
	info.KMSKey = "read"
	return body, info, err
}

func (s statingKeys) Head(ctx context.Context, key string) (storage.Info, error) {
	info, err := s.Store.Head(ctx, key)
	info.KMSKey = "asked"
	return info, err
}

func TestOnlyTheKMSKeysOfUnreadObjectsAreRequested(t *testing.T) {
	l := newLake(t, 3, 10)
	var err error
	if l.bucket, err = storage.New(storage.S3, "lake", statingKeys{l.store}, storage.Default(), nil); err != nil {
		t.Fatal(err)
	}
	fsys := l.listed(readfs.NewCache(0, 0))
	f, err := fsys.Open(l.names[1])
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadAll(f); errors.Join(err, f.Close()) != nil {
		t.Fatal(err)
	}
	var objects []storage.URL
	for _, i := range []int{9, 0, 1, 2} { // the first does not exist
		objects = append(objects, storage.URL{Scheme: storage.S3, Bucket: "lake", Key: keyOf(i)})
	}
	got, err := fsys.Protections(t.Context(), objects, true)
	want := []string{"", "asked", "read", "asked"}
	if err != nil || !slices.EqualFunc(got, want, func(v protection.Value, key string) bool { return v.Key.Key == key }) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

// hidingKeys states the KMS key only with the metadata of an object, as Google does.
type hidingKeys struct{ *memstore.Store }

func (s hidingKeys) Get(ctx context.Context, key string, r storage.Range,
	etag string) (io.ReadCloser, storage.Info, error) {
	body, info, err := s.Store.Get(ctx, key, r, etag)
	info.HidesKey = true
	return body, info, err
}

func (s hidingKeys) Head(ctx context.Context, key string) (storage.Info, error) {
	info, err := s.Store.Head(ctx, key)
	info.KMSKey, info.ShowsKey = "asked", true
	return info, err
}

func (s hidingKeys) List(ctx context.Context, req storage.ListRequest) (storage.Page, error) {
	page, err := s.Store.List(ctx, req)
	for i := range page.Objects {
		page.Objects[i].KMSKey, page.Objects[i].ShowsKey = "listed", true
	}
	return page, err
}

func TestAKeyThatReadsHideIsRequestedOnlyForTheFileOfATable(t *testing.T) {
	l := newLake(t, 1, 10)
	var err error
	if l.bucket, err = storage.New(storage.S3, "lake", hidingKeys{l.store}, storage.Default(), nil); err != nil {
		t.Fatal(err)
	}
	ofTable := l.open(readfs.NewCache(0, 0))
	defer ofTable.Announce(vfs.Announcement{Names: l.names, Sizes: []int64{10}})()
	for want, fsys := range map[string]*readfs.FS{"listed": l.listed(readfs.NewCache(0, 0)), "asked": ofTable} {
		if _, err := vfs.ReadFile(fsys, l.names[0], 10); err != nil {
			t.Fatal(err)
		}
		if got, err := readfs.Protection(fsys, l.names[0]); got.Key.Key != want || err != nil {
			t.Errorf("got the key %q (%v), want %q", got.Key.Key, err, want)
		}
	}
}
