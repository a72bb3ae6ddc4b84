package storage_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

// TestUnchanged asks for some of 3,000 objects, of which one was replaced and one deleted.
func TestUnchanged(t *testing.T) {
	denied := func(r memstore.Request) (f memstore.Fault) {
		if r.Op == storage.OpList {
			f.Before = &storage.Error{Kind: storage.Denied, Err: errors.New("no listings")}
		}
		return f
	}
	for name, c := range map[string]struct {
		from, to, step int
		fromStart      bool // the store cannot begin a listing after a key
		faults         func(memstore.Request) memstore.Fault
		lists, heads   int64
	}{
		"all":                  {to: 3000, step: 1, lists: 4, heads: 2},
		"all, from the start":  {to: 3000, step: 1, fromStart: true, lists: 3, heads: 2},
		"few":                  {from: 2990, to: 3000, step: 1, heads: 10},
		"late":                 {from: 1900, to: 2100, step: 1, lists: 1, heads: 2},
		"late, from the start": {from: 1900, to: 2100, step: 1, fromStart: true, lists: 1, heads: 200},
		"far apart":            {to: 3000, step: 100, lists: 1, heads: 21},
		"no right to list":     {to: 100, step: 1, faults: denied, lists: 1, heads: 100},
	} {
		store := &memstore.Store{Directories: c.fromStart}
		keys := numbered("in/é%04d", 3000)
		fill(t, store, keys, func(string) []byte { return []byte("old") })
		var asked []storage.Info
		for i := c.from; i < c.to; i += c.step {
			info, err := store.Head(t.Context(), keys[i])
			if err != nil {
				t.Fatal(err)
			}
			asked = append(asked, info)
		}
		replaced, deleted := asked[1].Key, asked[5].Key
		fill(t, store, []string{replaced}, func(string) []byte { return []byte("new") })
		if err := store.Delete(t.Context(), deleted, ""); err != nil {
			t.Fatal(err)
		}
		store.Faults = c.faults
		b := bucket(t, store, nil)
		slices.Reverse(asked)
		same := b.Unchanged(t.Context(), asked)
		if len(same) != len(asked)-2 || same[replaced] || same[deleted] {
			t.Errorf("%s: %d of %d are unchanged; the replaced one: %t, the deleted one: %t", name, len(same), len(asked),
				same[replaced], same[deleted])
		}
		if got := b.Counts(); got != (storage.Counts{List: c.lists, Head: c.heads}) {
			t.Errorf("%s: %+v, want %d listings and %d HEAD requests", name, got, c.lists, c.heads)
		}
	}
}

func TestAStoreThatDoesNotAnswerConfirmsNothing(t *testing.T) {
	store := &memstore.Store{}
	fill(t, store, numbered("in/%02d", 50), func(string) []byte { return []byte("old") })
	b := bucket(t, store, func(c *storage.Config) { c.MaxTries = 1 })
	objects, err := b.List(t.Context(), "in/")
	if err != nil {
		t.Fatal(err)
	}
	before := b.Counts()
	store.Faults = func(memstore.Request) memstore.Fault { return memstore.Fault{Before: slowDown()} }
	if same := b.Unchanged(t.Context(), objects); len(same) > 0 || b.Counts().Since(before).Requests() != 1 {
		t.Errorf("%d are unchanged after %+v, want none after one request", len(same), b.Counts().Since(before))
	}
}
