package process

import (
	"context"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/stores"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// transferBytes returns the memory for the parts of uploads, and the most for reading ahead. Each is an eighth of the
// limit, and belongs to the half that attempts do not use. Of a small limit, the program leaves less in that half.
func transferBytes(memory int64) int64 {
	const least, taken = 16 << 20, 192 << 20
	return max(min(memory/8, (memory-taken)/4), least)
}

// Beyond enoughAheadBytes, the memory for reading ahead grows only with the threads: fresh memory is slow, and a few
// threads gain nothing from it.
const (
	enoughAheadBytes = 512 << 20
	threadAheadBytes = 48 << 20
)

// OpenStores returns the object stores of a process with the given memory limit. Buckets are opened when a job uses
// them, with the credentials from the usual places of each store.
func OpenStores(memory int64) *stores.Set { return OpenTaskStores(memory, 1) }

// OpenTaskStores is OpenStores for a process that runs tasks with some threads.
func OpenTaskStores(memory int64, threads int) *stores.Set {
	return stores.New(stores.Options{Config: storeConfig(memory, threads)})
}

// sparseBytes is the size below which a second request costs a coordinator more than the bytes that it saves.
const sparseBytes = 16 << 10

// CoordinatorStores returns the options for the object stores of a process whose jobs run elsewhere. It gains nothing
// from fetching a small file whole, and all of the input would pass through its one link.
func CoordinatorStores(memory int64) stores.Options {
	cfg := storeConfig(memory, 1)
	cfg.SparseBytes = sparseBytes
	return stores.Options{Config: cfg}
}

func storeConfig(memory int64, threads int) storage.Config {
	cfg := storage.Default().ForThreads(threads)
	cfg.AheadBytes = min(transferBytes(memory), max(enoughAheadBytes, int64(threads)*threadAheadBytes))
	cfg.MaxControlBytes = 1 << 30 // the manifest of a task with a million files
	return cfg
}

// The cache of a job has an eighth of the memory limit for objects, and half as much for footers. The first
// uncachedBytes do not count: the program and its buffers need the half of them that attempts do not use.
const (
	cacheShare    = 8
	uncachedBytes = 256 << 20
	minCacheBytes = 8 << 20
)

// NewCache returns the cache of the only job in a process with the given memory limit.
func NewCache(memory int64) *readfs.Cache {
	bytes := max((memory-uncachedBytes)/cacheShare, minCacheBytes)
	return readfs.NewCache(bytes, bytes/2)
}

// inputOf returns the file system from which an attempt reads its input. It reads objects in the version that the plan
// recorded, and fetches them in the order of the split. The whole tables of a program follow. It must be closed.
func inputOf(ctx context.Context, local vfs.FS, set *stores.Set, cache *readfs.Cache, a model.Assignment) *readfs.FS {
	fsys := readfs.New(ctx, local, set).WithCache(cache)
	var chunks []model.SplitChunk
	if a.Spec.Split != nil {
		chunks = a.Spec.Split.Chunks
	}
	if a.Program != nil {
		chunks = slices.Clone(chunks)
		for _, t := range a.Program.Tables {
			for _, s := range t.Splits {
				chunks = append(chunks, s.Chunks...)
			}
		}
	}
	if len(chunks) == 0 {
		return fsys
	}
	for i := range chunks {
		c := &chunks[i]
		if c.ETag == "" {
			continue
		}
		if u, err := storage.ParseURL(c.Path); err == nil {
			fsys.Know(u, storage.Info{Key: u.Key, Size: c.FileSize, ETag: c.ETag, ModTime: c.ModTime})
		}
	}
	fsys.Announce(files.Announcement(chunks))
	return fsys
}

// filesOf returns the file system to which an attempt writes its output: that of its input, unless the output is in a
// bucket.
func filesOf(ctx context.Context, input *readfs.FS, set *stores.Set, a model.Assignment,
	parts *storage.Buffers, scratch storage.Scratch) (vfs.FS, error) {
	if a.Spec.Kind == model.TaskMap || !storage.IsURL(a.Conf.Out) {
		return input, nil
	}
	files, err := remote.NewFiles(ctx, input, set, a.Conf, parts)
	if err != nil {
		return nil, err
	}
	files.UseScratch(scratch)
	return files, nil
}
