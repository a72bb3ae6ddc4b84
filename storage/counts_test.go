package storage_test

import (
	"testing"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

// TestATallyCountsItsOwnWork has two pieces of work share a bucket.
func TestATallyCountsItsOwnWork(t *testing.T) {
	b := bucket(t, &memstore.Store{}, nil)
	var one, other storage.Tally
	info, err := b.PutAbsent(storage.WithTally(t.Context(), &one), "key", []byte("content"), nil)
	if err != nil {
		t.Fatal(err)
	}
	f := b.Open(storage.WithTally(t.Context(), &other), info)
	defer f.Close()
	if _, err := f.ReadAt(make([]byte, 7), 0); err != nil {
		t.Fatal(err)
	}
	if got := one.Counts(); got.Put != 1 || got.Requests() != 1 || got.BytesWritten != 7 {
		t.Errorf("the first: %+v", got)
	}
	if got := other.Counts(); got.Get != 1 || got.Requests() != 1 || got.BytesRead != 7 {
		t.Errorf("the other: %+v", got)
	}
	if b.Counts() != one.Counts().Add(other.Counts()) {
		t.Errorf("the bucket: %+v", b.Counts())
	}
	if use := b.Counts().Use(); use.Reads != 1 || use.Writes != 1 || use.Requests() != 2 {
		t.Errorf("%+v, want 1 read and 1 write", use)
	}
}
