package readfs

import (
	"sync"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/storage"
)

const (
	// recentShare divides the memory of a Cache for the objects that were read last.
	recentShare = 4
	// entryBytes is the memory of an object in a Cache, without its URL and its content.
	entryBytes = 256
)

// Cache has what the steps of one job have read, so that later steps need not fetch it again. It must not be shared
// with another job, which may have other rights. A nil Cache is always empty. It may be used concurrently.
//
// The steps of a job read the files in the same order. If the oldest object made room for the newest, each would be
// removed just before it is needed. So the first small objects stay for the whole job. The others, and the beginnings
// of large objects, take turns in a smaller part of the memory: a step often opens one file several times.
type Cache struct {
	footers *parquet.Footers
	heads   *record.Heads // has the limit of footers, of which a job on text has few
	seen    seenValues

	mu         sync.Mutex       // guards the following fields
	objects    map[string]*kept // by URL
	room       int64            // bytes that are left for objects that stay
	recent     []*kept          // the other objects, the oldest first; some are not in objects any more
	recentRoom int64            // bytes that are left for them
}

// kept is an object in a Cache. It does not change.
type kept struct {
	url   string
	info  storage.Info
	head  []byte // the first bytes, or all
	stays bool
}

func (k *kept) isWhole() bool { return int64(len(k.head)) == k.info.Size }
func (k *kept) memory() int64 { return int64(entryBytes + 2*len(k.url) + len(k.head)) }

// NewCache returns a Cache with limits for the bytes of objects, and for those of parsed footers.
func NewCache(objectBytes, footerBytes int64) *Cache {
	recent := objectBytes / recentShare
	return &Cache{footers: parquet.NewFooters(footerBytes), objects: map[string]*kept{}, room: objectBytes - recent,
		recentRoom: recent, heads: record.NewHeads(footerBytes)}
}

// get returns the version of an object that is expected, or nil.
func (c *Cache) get(e *expected) *kept {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	k := c.objects[e.url]
	if k == nil || k.info.Size != e.info.Size || (k.info.ETag != e.info.ETag && !e.ofTable) {
		return nil
	}
	return k
}

// put offers the first bytes of an object, which the caller must not change afterwards.
func (c *Cache) put(url string, info storage.Info, head []byte) {
	if c == nil || len(head) == 0 || info.ETag == "" {
		return
	}
	k := &kept{url: url, info: info, head: head}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.remove(url)
	c.objects[url] = k
	if k.isWhole() && k.memory() <= c.room {
		k.stays = true
		c.room -= k.memory()
		return
	}
	c.recent = append(c.recent, k)
	c.recentRoom -= k.memory()
	for c.recentRoom < 0 {
		oldest := c.recent[0]
		c.recent[0], c.recent = nil, c.recent[1:]
		c.recentRoom += oldest.memory()
		if c.objects[oldest.url] == oldest {
			delete(c.objects, oldest.url)
		}
	}
}

// remove removes an object, if it is there. The caller holds the lock.
func (c *Cache) remove(url string) {
	if k := c.objects[url]; k != nil && k.stays {
		c.room += k.memory()
	}
	delete(c.objects, url)
}

// WithCache makes a new file system use a cache for the objects that it has found or that are made known to it, and for
// footers. It returns f. A file system without a cache sends a request for everything that it reads.
func (f *FS) WithCache(c *Cache) *FS {
	f.cache = c
	return f
}

// Heads implements record.HeadKeeper.
func (f *FS) Heads() *record.Heads {
	if f.cache == nil {
		return nil
	}
	return f.cache.heads
}

// Footers implements parquet.FooterKeeper.
func (f *FS) Footers() *parquet.Footers {
	if f.cache == nil {
		return nil
	}
	return f.cache.footers
}

// confirm asks the stores whether some known objects in the cache are unchanged, and removes the others from it. So an
// object that was replaced or deleted after it was fetched fails its next read, as it does without a cache.
func (f *FS) confirm(names []string) {
	if f.cache == nil {
		return
	}
	asked := map[*storage.Bucket][]storage.Info{}
	for _, e := range f.expect(names, nil) {
		if f.cache.get(&e) != nil {
			asked[e.bucket] = append(asked[e.bucket], e.info)
		}
	}
	for b, objects := range asked {
		same := b.Unchanged(f.ctx, objects)
		f.cache.mu.Lock()
		for _, o := range objects {
			if !same[o.Key] {
				f.cache.remove(b.URL(o.Key))
			}
		}
		f.cache.mu.Unlock()
	}
}
