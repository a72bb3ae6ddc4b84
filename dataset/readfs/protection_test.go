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
