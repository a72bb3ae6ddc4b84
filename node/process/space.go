package process

import (
	"cmp"
	"context"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/store"
	"github.com/sluice-engine/sluice/storage/openfiles"
	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// memoryScratchShare is the divisor of the memory limit for scratch data on a file system in memory.
const memoryScratchShare = 4

// OpenScratch opens the scratch space of a process, and returns the remaining memory limit: scratch data on a file
// system in memory, such as tmpfs, counts as memory of the process. All files that are read through its FS share
// a part of the descriptors of the process.
func OpenScratch(temp []string, limit int64, reserve scratch.Reserve, keep time.Duration, kind string, memory int64,
	log *slog.Logger) (*scratch.Space, int64, error) {
	if len(temp) == 0 {
		temp = []string{DefaultTempDir()}
	}
	c := scratch.Config{FS: openfiles.New(vfs.OS, openfiles.Share()), Kind: kind, Reserve: reserve, Keep: keep,
		Alone: kind == "run", Log: log}
	for _, path := range temp {
		c.Dirs = append(c.Dirs, scratch.Dir{Path: filepath.Clean(path), Limit: limit})
	}
	inMemory, err := scratch.InMemory(c.Dirs)
	if err != nil {
		return nil, 0, err
	}
	if len(inMemory) > 0 {
		share := memory / memoryScratchShare / int64(len(inMemory))
		for _, i := range inMemory {
			d := &c.Dirs[i]
			if d.Limit == 0 || d.Limit > share {
				d.Limit = share
			}
			memory -= d.Limit
			log.Warn("the directory for temporary files is in memory, and its files count against the memory limit: give a directory on a disk with --temp-dir", "dir", d.Path, "limit", model.Size(d.Limit).String())
		}
	}
	s, err := scratch.Open(c)
	return s, memory, err
}

// FreeScratch returns about how many bytes the result of OpenScratch could hold, without opening it; 0 if that is not
// known.
func FreeScratch(temp []string, limit, memory int64) int64 {
	if len(temp) == 0 {
		temp = []string{DefaultTempDir()}
	}
	dirs := lists.Of(temp, func(path string) scratch.Dir {
		return scratch.Dir{Path: filepath.Clean(path), Limit: limit}
	})
	inMemory, _ := scratch.InMemory(dirs) // FreeIn fails for the same reason
	for _, i := range inMemory {
		share := memory / memoryScratchShare / int64(len(inMemory))
		dirs[i].Limit = min(cmp.Or(limit, share), share)
	}
	free, _ := scratch.FreeIn(dirs) // the job reports a directory that it cannot use
	return free
}

// watchScratch runs space.Watch until stop is called.
func watchScratch(space *scratch.Space) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	watching.Go(func() { space.Watch(ctx) })
	return func() {
		cancel()
		watching.Wait()
	}
}

// indexShare is the divisor of the memory limit for the indexes of map outputs.
const indexShare = 32

// NewIndexes returns the file system through which a process reads map outputs.
func NewIndexes(space *scratch.Space, memory int64) *store.Cache {
	return store.NewCache(space.FS(), memory/indexShare)
}
