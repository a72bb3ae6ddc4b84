package protection

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/filenames"
)

// Visible returns the protection of an object. It is zero if the object has gone, or if the caller may not read it: a
// role that only adds files must still be able to do so.
func Visible(ctx context.Context, b *storage.Bucket, u storage.URL) (Value, error) {
	info, err := visibleInfo(ctx, b, u)
	if err != nil {
		return Value{}, err
	}
	return OfAnswer(ctx, b, u, &info)
}

func visibleInfo(ctx context.Context, b *storage.Bucket, u storage.URL) (storage.Info, error) {
	info, err := b.Stat(ctx, u.Key)
	if isUnknown(err) {
		return storage.Info{}, nil
	}
	return info, err
}

// isUnknown reports whether a repetition of a request would not show a key either. An object with a customer's own key
// gets the status 400.
func isUnknown(err error) bool {
	return storage.IsForbidden(err) || storage.IsKind(err, storage.NotFound, storage.Invalid)
}

// directory is what a listing shows of a directory of the dataset.
type directory struct {
	// dirs are the names of its directories, in order. more reports that the listing has not shown all.
	dirs []string
	more bool
	// path is below the dataset. files are the paths of its data files, the newest first.
	path  string
	files []string
}

// stored reads the directories and the protection of a dataset, each at most once. It may be used concurrently.
type stored struct {
	bucket *storage.Bucket
	root   storage.URL

	firstPages, wholeLevels memo[directory]
	answers                 memo[storage.Info]
	tags                    memo[storage.Tags]
}

func (s *stored) url(rel string) storage.URL {
	u := s.root
	u.Key = strings.Trim(u.Key+"/"+rel, "/")
	return u
}

// list returns the beginning of a directory, which takes one request.
func (s *stored) list(ctx context.Context, dir string) (directory, error) {
	return s.firstPages.get(dir, func() (directory, error) {
		page, err := s.bucket.FirstEntries(ctx, s.url(dir).Key)
		return directoryOf(dir, page, err)
	})
}

// whole returns all of a directory.
func (s *stored) whole(ctx context.Context, dir string) (directory, error) {
	d, err := s.list(ctx, dir)
	if err != nil || !d.more {
		return d, err
	}
	return s.wholeLevels.get(dir, func() (directory, error) {
		page, err := s.bucket.Level(ctx, strings.TrimPrefix(s.url(dir).Key+"/", "/"))
		return directoryOf(dir, page, err)
	})
}

// allDirs returns all directories in a directory.
func (s *stored) allDirs(ctx context.Context, dir string) ([]string, error) {
	d, err := s.list(ctx, dir)
	if err == nil && len(d.dirs) > 0 {
		d, err = s.whole(ctx, dir)
	}
	return d.dirs, err
}

// inOrder compares names so that day=9 precedes day=10.
func inOrder(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) }

func directoryOf(dir string, page storage.Page, err error) (directory, error) {
	if isUnknown(err) {
		return directory{}, nil
	}
	d := directory{more: page.More, path: dir}
	for _, prefix := range page.Prefixes {
		if name := path.Base(prefix); filenames.Of(name, true) == filenames.Data {
			d.dirs = append(d.dirs, name)
		}
	}
	slices.SortFunc(d.dirs, inOrder)
	files := slices.DeleteFunc(page.Objects, func(o storage.Info) bool {
		return o.Size == 0 || storage.Hidden(path.Base(o.Key))
	})
	slices.SortFunc(files, func(a, b storage.Info) int {
		return cmp.Or(cmp.Compare(b.ModTime, a.ModTime), cmp.Compare(b.Key, a.Key))
	})
	d.files = lists.Of(files, func(o storage.Info) string { return path.Join(dir, path.Base(o.Key)) })
	return d, err
}

// heads returns the answers for some files below the dataset.
func (s *stored) heads(ctx context.Context, files []string) ([]storage.Info, error) {
	all := make([]storage.Info, len(files))
	return all, parallel.Each(ctx, atOnce, len(files), func(i int) (err error) {
		all[i], err = s.answers.get(files[i], func() (storage.Info, error) {
			return visibleInfo(ctx, s.bucket, s.url(files[i]))
		})
		return err
	})
}

// newestKey returns the newest file of a directory that has a key, or its newest file. If neither that nor the oldest
// has one, the others are not asked, because most datasets have no keys.
func (s *stored) newestKey(ctx context.Context, d directory) (File, error) {
	f := File{Name: d.files[0], Partition: d.path}
	hasKey := func(o storage.Info) bool { return o.KMSKey != "" }
	ends, err := s.heads(ctx, []string{d.files[0], d.files[len(d.files)-1]})
	if err != nil || !slices.ContainsFunc(ends, hasKey) {
		return f, err
	}
	if d.more {
		if d, err = s.whole(ctx, d.path); err != nil {
			return f, err
		}
	}
	for files, n := d.files, 1; len(files) > 0; n *= 2 {
		some := files[:min(n, len(files))]
		answers, err := s.heads(ctx, some)
		if err != nil {
			return f, err
		}
		if i := slices.IndexFunc(answers, hasKey); i >= 0 {
			f.Name, f.Key = some[i], storage.KeptKey(s.root.Scheme, &answers[i])
			break
		}
		files = files[len(some):]
	}
	return f, nil
}

// sharedTags returns the tags that all files of a directory have. With skipsUntagged, the older ones without any tag do
// not count.
func (s *stored) sharedTags(ctx context.Context, d directory, skipsUntagged bool) (storage.Tags, error) {
	dir := d.path
	return s.tags.get(dir, func() (storage.Tags, error) {
		newest, err := s.heads(ctx, d.files[:1])
		if err != nil || !newest[0].HasTags {
			return "", err
		}
		if d, err = s.whole(ctx, dir); err != nil {
			return "", err
		}
		answers, err := s.heads(ctx, d.files)
		if err != nil {
			return "", err
		}
		files := make([]File, len(answers))
		err = parallel.Each(ctx, atOnce, len(files), func(i int) (err error) {
			files[i].Value, err = OfAnswer(ctx, s.bucket, s.url(d.files[i]), &answers[i])
			return err
		})
		return sharedTags(lists.Filter(files, func(f File) bool { return f.Tags != "" || !skipsUntagged })), err
	})
}

// memo computes the value for a name once. The zero value is empty.
type memo[T any] struct {
	mu      sync.Mutex // guards results; not held while one is computed
	results map[string]*result[T]
}

type result[T any] struct {
	done  chan struct{} // closed when the other fields are set
	value T
	err   error
}

func (m *memo[T]) get(name string, compute func() (T, error)) (T, error) {
	m.mu.Lock()
	if m.results == nil {
		m.results = map[string]*result[T]{}
	}
	r, begun := m.results[name]
	if !begun {
		r = &result[T]{done: make(chan struct{})}
		m.results[name] = r
	}
	m.mu.Unlock()
	if begun {
		<-r.done
	} else {
		defer close(r.done)
		r.value, r.err = compute()
	}
	return r.value, r.err
}
