package protection

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// Limits of a search. With them a job costs the same on each day of a feed.
const (
	maxTimes   = 32 // directories of times in which a partition is looked for, from each end
	maxSampled = 16 // partitions that stand for all
)

// Finder returns the protection of the new objects of an attempt. It may be used concurrently.
type Finder struct {
	bucket *storage.Bucket
	out    storage.URL
	kept   *model.KeptKeys
	stored *stored // nil if the job searches nothing
	// above is the path of the output below the dataset, if the output is a partition.
	above string
	// inTable states that directories also have the files of earlier snapshots, and hashed that they show no partitions.
	inTable, hashed bool
	// hasKey states that the user or the table has chosen the key of all files.
	hasKey bool
	// byName states that a new file can replace an object with its name.
	byName bool
	// lent is a key that a new partition has got from others.
	lent atomic.Pointer[model.Encryption]
}

// NewFinder returns the Finder for an output in a bucket.
func NewFinder(b *storage.Bucket, conf *model.JobConf) *Finder {
	f := &Finder{bucket: b, kept: cmp.Or(conf.KeptKeys, &model.KeptKeys{}), inTable: conf.ToTable != nil,
		hasKey: len(conf.Encryption()) > 0}
	f.out, _ = storage.FromPath(conf.Out)
	f.hashed = f.inTable && conf.ToTable.Hashed != nil
	if root, ok := storage.FromPath(f.kept.Search); ok {
		f.stored, f.above = &stored{bucket: b, root: root}, strings.Trim(strings.TrimPrefix(f.out.Key, root.Key), "/")
	}
	return f
}

// For returns the protection of a new file, whose path below the output is file. partition matters only in a table,
// whose directories can have other names. original is the object that the file is a new version of, or "".
func (f *Finder) For(ctx context.Context, partition, file, original string) (v Value, err error) {
	dir := path.Dir(file)
	if !f.inTable {
		partition = dir
	} else if f.hashed {
		dir = partition
	}
	v, hasTags, err := f.ofPredecessor(ctx, file, original)
	if err == nil && !hasTags {
		v.Tags, err = f.tagsOf(ctx, partition, dir)
	}
	switch {
	case f.hasKey:
		v.Key = model.Encryption{}
	case err == nil && v.Key.Key == "":
		v.Key, err = f.keyOf(ctx, partition, dir)
	}
	return v, err
}

// ofPredecessor returns the protection of the single object whose place a new file takes, if there is one.
func (f *Finder) ofPredecessor(ctx context.Context, file, original string) (v Value, found bool, err error) {
	var info storage.Info
	b := f.bucket
	u, isObject := storage.FromPath(original)
	switch {
	case isObject && u.Scheme == f.out.Scheme && u.Bucket == f.out.Bucket:
		if info, err = b.Stat(ctx, u.Key); storage.IsKind(err, storage.NotFound) { // the commit reports it
			err = nil
		}
	case f.byName:
		u = f.out
		u.Key = strings.TrimPrefix(path.Join(u.Key, file), "/")
		info, err = visibleInfo(ctx, b, u)
	}
	if err != nil || info.Key == "" {
		return v, false, err
	}
	v, err = OfAnswer(ctx, b, u, &info)
	return v, true, err
}

// tagsOf returns the tags for a partition, whose files are in a directory.
func (f *Finder) tagsOf(ctx context.Context, partition, dir string) (storage.Tags, error) {
	i, found := slices.BinarySearchFunc(f.kept.Tags, selected(f.kept, partition),
		func(t model.KeptTags, dir string) int { return cmp.Compare(t.Dir, dir) })
	switch {
	case found:
		return storage.Tags(f.kept.Tags[i].Tags), nil
	case !f.kept.SearchesTags || f.stored == nil:
		return storage.Tags(f.kept.OtherTags), nil
	}
	own, err := f.find(ctx, "", namesOf(path.Join(f.above, dir)), &times{})
	if err != nil || len(own.files) == 0 {
		return "", err
	}
	// Files that a table has replaced can be from a time without tags.
	return f.stored.sharedTags(ctx, own, f.inTable)
}

// keyOf returns the key for a partition, whose files are in a directory, or zero.
func (f *Finder) keyOf(ctx context.Context, partition, dir string) (model.Encryption, error) {
	i, found := slices.BinarySearchFunc(f.kept.Partitions, selected(f.kept, partition),
		func(e model.Encryption, dir string) int { return cmp.Compare(e.Dir, dir) })
	switch {
	case found:
		key := f.kept.Partitions[i]
		key.Dir = ""
		return key, nil
	case f.stored == nil:
		return model.Encryption{}, nil
	}
	names := namesOf(path.Join(f.above, dir))
	own, err := f.find(ctx, "", names, &times{})
	if err != nil {
		return model.Encryption{}, err
	}
	if len(own.files) > 0 {
		newest, err := f.stored.newestKey(ctx, own)
		return newest.Key, err
	}
	key, err := f.keyOfNew(ctx, names, path.Join(f.above, partition))
	if key.Key != "" {
		f.lent.Store(&key)
	}
	return key, err
}

// Lent returns a key that a new partition has got from other partitions, or zero.
func (f *Finder) Lent() model.Encryption { return *cmp.Or(f.lent.Load(), &model.Encryption{}) }

// keyOfNew returns the key for a partition without files: that of the same one at other times, or else that of all.
func (f *Finder) keyOfNew(ctx context.Context, names []string, partition string) (model.Encryption, error) {
	if !slices.ContainsFunc(names, isTime) {
		return f.shared(ctx, partition)
	}
	// Keys may have changed over time. No rows of other times get into the new file, so the last key continues.
	found := false
	for _, backward := range []bool{true, false} {
		other, err := f.find(ctx, "", names, &times{any: true, left: maxTimes, backward: backward})
		if err != nil {
			return model.Encryption{}, err
		}
		if len(other.files) == 0 {
			continue
		}
		found = true
		if newest, err := f.stored.newestKey(ctx, other); err != nil || newest.Key.Key != "" {
			return newest.Key, err
		}
	}
	if found {
		return model.Encryption{}, nil
	}
	return f.shared(ctx, partition)
}

// times is how a search treats the directories that name a time.
type times struct {
	// any accepts other times, of which the search may try left more.
	any, backward bool
	left          int
}

// find returns the first directory with files that some names lead to, or zero.
func (f *Finder) find(ctx context.Context, dir string, names []string, t *times) (directory, error) {
	d, err := f.stored.list(ctx, dir)
	if err != nil || len(names) == 0 {
		return d, err
	}
	if !t.any || !isTime(names[0]) {
		name := spelling(&d, names[0])
		if name == "" {
			return directory{}, nil
		}
		return f.find(ctx, path.Join(dir, name), names[1:], t)
	}
	all, err := f.stored.allDirs(ctx, dir)
	for i := 0; i < len(all) && t.left > 0 && err == nil; i++ {
		name := all[i]
		if t.backward {
			name = all[len(all)-1-i]
		}
		if columnOf(name) != columnOf(names[0]) {
			continue
		}
		t.left--
		if d, err = f.find(ctx, path.Join(dir, name), names[1:], t); len(d.files) > 0 {
			return d, err
		}
	}
	return directory{}, err
}

// spelling returns the name under which a directory may contain another one; "" if it does not.
func spelling(d *directory, name string) string {
	if _, found := slices.BinarySearchFunc(d.dirs, name, inOrder); found || d.more {
		return name
	}
	want := canonical(name)
	if i := slices.IndexFunc(d.dirs, func(other string) bool { return canonical(other) == want }); i >= 0 {
		return d.dirs[i]
	}
	return ""
}

// shared returns the key that all partitions have, as far as a sample shows; zero if they have none in common.
func (f *Finder) shared(ctx context.Context, partition string) (model.Encryption, error) {
	var first File
	var common model.Encryption
	_, err := f.sample(ctx, "", maxSampled, func(d directory) (more bool, err error) {
		file, err := f.stored.newestKey(ctx, d)
		if err != nil {
			return false, err
		}
		first = cmp.Or(first, file)
		common = file.Key
		if file.Key.Key == "" || file.Key.Key == first.Key.Key {
			return file.Key.Key != "", nil
		}
		common = model.Encryption{}
		if !f.areApart(first, file, partition) {
			_, err = withKeyOfBoth(first, file)
		}
		return false, err
	})
	return common, err
}

// areApart reports whether the columns of a new partition separate two stored files. It is then a third one next to
// them. Otherwise it takes their place, or may be the partition of either.
func (f *Finder) areApart(a, b File, partition string) bool {
	k := &model.KeptKeys{By: hive.Names(partition + "/")}
	return !f.hashed && selected(k, a.Partition) != selected(k, b.Partition)
}

// sample visits up to n directories with files, spread over a directory, until visit returns false.
func (f *Finder) sample(ctx context.Context, dir string, n int,
	visit func(directory) (more bool, err error)) (more bool, err error) {
	d, err := f.stored.list(ctx, dir)
	switch {
	case err != nil:
		return false, err
	case len(d.files) > 0:
		return visit(d)
	}
	picked := min(n, len(d.dirs))
	for i := range picked {
		name := d.dirs[i*(len(d.dirs)-1)/max(picked-1, 1)]
		if more, err = f.sample(ctx, path.Join(dir, name), n/picked, visit); !more {
			return false, err
		}
	}
	return true, nil
}
