package readfs

import (
	"context"
	"hash/maphash"
	"sync"
	"unique"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/storage"
)

// KMSKey is the key of KMS with which an object is encrypted, as in storage.Info. It is zero for other objects.
type KMSKey struct {
	ID    string
	Twice bool
}

func keyOf(answer *storage.Info) KMSKey { return KMSKey{answer.KMSKey, answer.KMSTwice} }

// seenKeys has the keys of the objects that a job has read. It stores hashes of their URLs, because a job can read a
// million. The zero value is empty.
type seenKeys struct {
	mu    sync.Mutex // guards the following fields
	seed  maphash.Seed
	byURL map[uint64]unique.Handle[KMSKey]
}

func (s *seenKeys) put(url string, answer *storage.Info) {
	key := unique.Make(keyOf(answer))
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byURL == nil {
		s.seed, s.byURL = maphash.MakeSeed(), map[uint64]unique.Handle[KMSKey]{}
	}
	s.byURL[maphash.String(s.seed, url)] = key
}

// kmsKey returns the key that an answer has stated for an object.
func (c *Cache) kmsKey(url string) (_ KMSKey, seen bool) {
	if c == nil {
		return KMSKey{}, false
	}
	s := &c.keys
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byURL == nil {
		return KMSKey{}, false
	}
	key, seen := s.byURL[maphash.String(s.seed, url)]
	if !seen {
		return KMSKey{}, false
	}
	return key.Value(), true
}

// headsAtOnce is the number of objects whose keys are requested at a time.
const headsAtOnce = 256

// KMSKeys returns the different keys of some objects, each with the least index of an object that has it. It sends
// requests only for objects that were not read with the cache of f, and leaves out those that no longer exist.
func (f *FS) KMSKeys(ctx context.Context, objects []storage.URL) (map[KMSKey]int, error) {
	var mu sync.Mutex
	first := map[KMSKey]int{}
	add := func(key KMSKey, i int) {
		mu.Lock()
		defer mu.Unlock()
		if earlier, found := first[key]; !found || i < earlier {
			first[key] = i
		}
	}
	var unread []int
	for i, u := range objects {
		if key, seen := f.cache.kmsKey(u.String()); seen {
			add(key, i)
		} else {
			unread = append(unread, i)
		}
	}
	err := parallel.Each(ctx, headsAtOnce, len(unread), func(n int) error {
		u := objects[unread[n]]
		b, err := f.buckets.Bucket(ctx, u)
		if err != nil {
			return err
		}
		info, err := b.Stat(ctx, u.Key)
		if storage.IsKind(err, storage.NotFound) {
			return nil
		}
		if err == nil {
			add(keyOf(&info), unread[n])
		}
		return err
	})
	return first, err
}
