package smallfile

import (
	"context"
	"errors"
	"io/fs"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/storage"
)

// bucket is a bucket whose keys are the names of files.
type bucket struct{ objects *storage.Bucket }

func infoOfObject(o storage.Info) Info {
	return Info{Size: o.Size, Modified: time.Unix(0, o.ModTime), Version: o.ETag}
}

// below returns the prefix of all keys in a directory.
func below(dir string) string {
	if dir == "" {
		return ""
	}
	return strings.TrimSuffix(dir, "/") + "/"
}

func (b bucket) open(ctx context.Context, key string) (Reader, Info, error) {
	o, err := b.objects.Stat(ctx, key)
	if err != nil {
		return nil, Info{}, err
	}
	return b.objects.Open(ctx, o), infoOfObject(o), nil
}

func (b bucket) read(ctx context.Context, key string, _ int64) ([]byte, string, error) {
	data, o, err := b.objects.Get(ctx, key)
	return data, o.ETag, err
}

func (b bucket) files(ctx context.Context, dir, prefix string) ([]Entry, error) {
	found, err := b.objects.List(ctx, below(dir)+prefix)
	return filesAmong(found, below(dir)), err
}

func (b bucket) filesAfter(ctx context.Context, dir, prefix, after string) ([]Entry, error) {
	found, err := b.objects.ListAfter(ctx, below(dir)+prefix, below(dir)+after)
	return filesAmong(found, below(dir)), err
}

func (b bucket) entries(ctx context.Context, dir string) ([]Entry, error) {
	dir = below(dir)
	level, err := b.objects.Level(ctx, dir)
	all := filesAmong(level.Objects, dir)
	for _, p := range level.Prefixes {
		all = append(all, Entry{Name: strings.TrimSuffix(strings.TrimPrefix(p, dir), "/"), Type: fs.ModeDir,
			info: func() (Info, error) { return Info{}, nil }})
	}
	return all, err
}

func (b bucket) tree(ctx context.Context, dir string) (files []Entry, _ error) {
	objects, err := b.objects.List(ctx, below(dir))
	for _, o := range objects {
		if !strings.HasSuffix(o.Key, "/") {
			files = append(files, entryOf(o, strings.TrimPrefix(o.Key, below(dir))))
		}
	}
	return files, err
}

func entryOf(o storage.Info, name string) Entry {
	return Entry{Name: name, ETag: o.ETag, info: func() (Info, error) { return infoOfObject(o), nil }}
}

// filesAmong returns the objects that are directly in a directory, which is "" or ends with '/'.
func filesAmong(objects []storage.Info, dir string) (files []Entry) {
	for _, o := range objects {
		if name := strings.TrimPrefix(o.Key, dir); name != "" && !strings.Contains(name, "/") {
			files = append(files, entryOf(o, name))
		}
	}
	return files
}

func (b bucket) create(ctx context.Context, key string, data []byte) error {
	_, err := b.write(ctx, key, data, "")
	return err
}

func (b bucket) write(ctx context.Context, key string, data []byte, version string) (_ string, err error) {
	var o storage.Info
	if version == "" {
		o, err = b.objects.PutAbsent(ctx, key, data, nil)
	} else {
		o, err = b.objects.Replace(ctx, key, data, version)
	}
	return o.ETag, err
}

func (b bucket) replace(ctx context.Context, key string, data []byte) error {
	o, err := b.objects.Stat(ctx, key)
	if errors.Is(err, fs.ErrNotExist) || storage.IsKind(err, storage.Denied) { // S3 hides that without the right to list
		return b.create(ctx, key, data)
	}
	if err == nil {
		_, err = b.objects.Replace(ctx, key, data, o.ETag)
	}
	return err
}

func (b bucket) touch(ctx context.Context, key string, data []byte, version string) (string, error) {
	o, err := b.objects.Replace(ctx, key, data, version)
	return o.ETag, err
}

func (b bucket) remove(ctx context.Context, keys []string) error {
	return b.objects.DeleteAll(ctx, keys)
}

func (b bucket) removeEmpty(ctx context.Context, dir string, levels int) error {
	top := below(dir)
	for range levels {
		top = storage.Parent(top)
	}
	const anyFile = "_" // the bucket removes the directories above a key
	return b.objects.RemoveEmptyDirectories(ctx, top, below(dir)+anyFile)
}
