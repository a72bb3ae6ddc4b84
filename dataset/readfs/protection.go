package readfs

import (
	"cmp"
	"context"
	"hash/maphash"
	"strings"
	"sync"
	"unique"

	"github.com/sluice-engine/sluice/dataset/protection"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// seenValues has the protection of the objects that a job has read. It stores hashes of their URLs, because a job can
// read a million. The zero value is empty.
type seenValues struct {
	mu    sync.Mutex // guards the following fields
	seed  maphash.Seed
	byURL map[uint64]unique.Handle[seen]
}

// seen is what the answers have stated about an object. lacksTags reports that they have only counted its tags.
type seen struct {
	protection.Value
	lacksTags bool
}

// putAnswer records an answer to a request that reads an object, unless that leaves its key unknown: no listing has
// found the files of a table.
func (s *seenValues) putAnswer(url string, answer, listed *storage.Info) {
	if answer.HidesKey && !listed.ShowsKey {
		return
	}
	scheme, _, _ := strings.Cut(url, ":")
	var now seen
	now.Key = cmp.Or(storage.KeptKey(scheme, answer), storage.KeptKey(scheme, listed))
	if answer.HasTags || listed.HasTags {
		before, _ := s.get(url)
		now.Tags, now.lacksTags = before.Tags, before.Tags == ""
	}
	s.put(url, now)
}

func (s *seenValues) put(url string, v seen) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byURL == nil {
		s.seed, s.byURL = maphash.MakeSeed(), map[uint64]unique.Handle[seen]{}
	}
	s.byURL[maphash.String(s.seed, url)] = unique.Make(v)
}

func (s *seenValues) get(url string) (_ seen, found bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byURL == nil {
		return seen{}, false
	}
	v, found := s.byURL[maphash.String(s.seed, url)]
	if !found {
		return seen{}, false
	}
	return v.Value(), true
}

func (f *FS) seen() *seenValues {
	if f.cache == nil {
		return &f.own
	}
	return &f.cache.seen
}

// headsAtOnce is the number of objects whose protection is requested at a time.
const headsAtOnce = 256

// Protection returns the protection of a file that has just been read and closed. That takes a request only if it is an
// object with tags, or one whose key the answers have not stated.
func Protection(fsys vfs.FS, name string) (protection.Value, error) {
	f, readsObjects := fsys.(*FS)
	if u, isObject := storage.FromPath(name); isObject && readsObjects {
		return f.protectionOf(f.ctx, u, true)
	}
	access, err := fsys.Access(name)
	return protection.Value{Access: &access}, err
}

// Protections returns the protection of each of some objects; zero if it no longer exists. Unless the job needs their
// rows, it is also zero if the job may not read the object.
func (f *FS) Protections(ctx context.Context, objects []storage.URL, needsRows bool) ([]protection.Value, error) {
	values := make([]protection.Value, len(objects))
	return values, parallel.Each(ctx, headsAtOnce, len(objects), func(i int) (err error) {
		values[i], err = f.protectionOf(ctx, objects[i], needsRows)
		return err
	})
}

// protectionOf asks only for what the answers to f have not stated.
func (f *FS) protectionOf(ctx context.Context, u storage.URL, needsRows bool) (protection.Value, error) {
	known := f.seen()
	v, found := known.get(u.String())
	if found && !v.lacksTags {
		return v.Value, nil
	}
	b, err := f.buckets.Bucket(ctx, u)
	switch {
	case err != nil:
	case found:
		v.Tags, err = b.Tags(ctx, u.Key)
	case !needsRows:
		return protection.Visible(ctx, b, u)
	default:
		var info storage.Info
		if info, err = b.Stat(ctx, u.Key); err == nil {
			v.Value, err = protection.OfAnswer(ctx, b, u, &info)
		}
	}
	if err == nil {
		known.put(u.String(), seen{Value: v.Value})
	}
	if storage.IsKind(err, storage.NotFound) {
		return protection.Value{}, nil
	}
	return v.Value, err
}
