package storage

import (
	"context"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/internal/parallel"
)

const (
	// pagePrice is the price of one page of a listing, in HEAD requests.
	pagePrice = 12
	// confirmedAtOnce is the number of objects for one page of 1,000. Other objects can be between them.
	confirmedAtOnce = 900
)

// Unchanged returns the keys of those objects that the store still has with the same ETag and size. An object is also
// missing from the result if the store did not answer; a read of it then reports the cause.
//
// Objects with neighbouring keys are confirmed by one page of a listing, and the others by a HEAD request each. So the
// cost depends on the number of these objects, and not on the size of their directories.
func (b *Bucket) Unchanged(ctx context.Context, objects []Info) map[string]bool {
	objects = slices.SortedFunc(slices.Values(objects), func(a, b Info) int { return strings.Compare(a.Key, b.Key) })
	groups := [][]Info{objects}
	if b.beginsAfter() {
		groups = slices.Collect(slices.Chunk(objects, confirmedAtOnce))
	}
	c := &confirmation{b: b, same: make(map[string]bool, len(objects))}
	err := parallel.Each(ctx, b.cfg.MaxInFlight, len(groups), func(i int) error { return c.list(ctx, groups[i]) })
	if err == nil {
		rest := slices.DeleteFunc(objects, func(o Info) bool { return c.same[o.Key] })
		_ = parallel.Each(ctx, b.cfg.MaxInFlight, len(rest), func(i int) error { return c.head(ctx, rest[i]) })
	}
	return c.same
}

// beginsAfter reports whether a listing can begin after a key.
func (b *Bucket) beginsAfter() bool {
	return b.backend.ListsFrom() && !b.ignoresAfter.Load() && !b.isDirectoryBucket()
}

// confirmation collects the result of Unchanged.
type confirmation struct {
	b *Bucket

	mu   sync.Mutex // guards same
	same map[string]bool
}

// compare reports whether an object is unchanged, and records that.
func (c *confirmation) compare(was, is Info) bool {
	if was.ETag != is.ETag || was.Size != is.Size {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.same[was.Key] = true
	return true
}

// list confirms sorted objects page by page, as long as a page is cheaper than a request for each of its objects.
func (c *confirmation) list(ctx context.Context, objects []Info) error {
	if len(objects) <= pagePrice {
		return nil
	}
	first := objects[0].Key
	req := ListRequest{Prefix: sharedBeginning(first, objects[len(objects)-1].Key)}
	if _, last := utf8.DecodeLastRuneInString(first); c.b.beginsAfter() && len(first)-last > len(req.Prefix) {
		req.After = first[:len(first)-last]
	}
	for {
		p, err := c.b.page(ctx, req)
		if err != nil {
			return unlessRefused(err)
		}
		confirmed := 0
		for _, o := range p.Objects {
			for len(objects) > 0 && objects[0].Key <= o.Key {
				if objects[0].Key == o.Key && c.compare(objects[0], o) {
					confirmed++
				}
				objects = objects[1:]
			}
		}
		if !p.More || confirmed < pagePrice || len(objects) <= pagePrice {
			return nil
		}
		req.Token = p.Token
	}
}

func (c *confirmation) head(ctx context.Context, was Info) error {
	is, err := c.b.head(ctx, was.Key)
	if err == nil {
		c.compare(was, is)
	}
	return unlessRefused(err)
}

// unlessRefused returns the error of a store that is unavailable, to which further requests would be in vain.
func unlessRefused(err error) error {
	if err == nil || !asError(err).Kind.retryable() {
		return nil
	}
	return err
}

// sharedBeginning returns the whole characters with which two keys begin.
func sharedBeginning(a, b string) string {
	n := 0
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	for n > 0 && n < len(a) && !utf8.RuneStart(a[n]) {
		n--
	}
	return a[:n]
}
