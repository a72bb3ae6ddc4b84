package delta

import (
	"context"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const (
	// smallBytes is the size up to which a file of the log is read as a whole. Larger ones are read in parts.
	smallBytes = 1 << 20
	// aheadBytes limits the small files that are read at a time. So does aheadOnDisk, because each is an open file, and
	// aheadInBucket, because of the connections.
	aheadBytes    = 16 << 20
	aheadOnDisk   = 32
	aheadInBucket = 256
	// maxKeptBytes limits keptFiles. A coordinator holds them for each running job.
	maxKeptBytes = 4 << 20
)

// logFile is a file of the log.
type logFile struct {
	location string
	size     int64  // -1 if it is not known
	etag     string // "" on a disk, and if no listing has shown the file
}

func (f logFile) isSmall() bool { return f.size >= 0 && f.size <= smallBytes }

func (t *Table) fileOf(c commitFile, ending string) logFile {
	return logFile{t.inLog(versionName(c.version, ending)), c.size, c.etag}
}

// keptFiles has the content of small objects of the log. A job passes over them several times: for the definition of
// the table, for its files, and again for the commit. Each Read and each Commit lists the log, and uses a content only
// if its own listing has the same ETag, so it detects a table that was replaced. It may be used concurrently.
type keptFiles struct {
	mu      sync.Mutex // guards the following fields
	content map[logFile][]byte
	bytes   int64
}

func (k *keptFiles) get(f logFile) []byte {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.content[f]
}

func (k *keptFiles) room() int64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	return maxKeptBytes - k.bytes
}

func (k *keptFiles) add(f logFile, content []byte) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if f.etag == "" || k.bytes+int64(len(content)) > maxKeptBytes {
		return
	}
	if k.content == nil {
		k.content = map[logFile][]byte{}
	}
	k.content[f] = content
	k.bytes += int64(len(content))
}

// read returns the content of a file.
func (t *Table) read(ctx context.Context, f logFile) ([]byte, error) {
	if content := t.kept.get(f); content != nil {
		return content, nil
	}
	content, err := t.store.Read(ctx, f.location)
	if err == nil {
		t.kept.add(f, content)
	}
	return content, err
}

// readSmall reads the small ones among some files side by side. The content of the others is nil.
func (t *Table) readSmall(ctx context.Context, files []logFile) ([][]byte, error) {
	content := make([][]byte, len(files))
	return content, parallel.Each(ctx, t.filesAhead(), len(files), func(i int) (err error) {
		if files[i].isSmall() {
			content[i], err = t.read(ctx, files[i])
		}
		return t.unreadable(files[i].location, err)
	})
}

func (t *Table) filesAhead() int {
	if storage.IsURL(t.root) {
		return aheadInBucket
	}
	return aheadOnDisk
}

// aheadOf returns the files of as many of the first commits as are read at a time.
func (t *Table) aheadOf(commits []commitFile) (files []logFile) {
	var bytes int64
	for _, c := range commits[:min(len(commits), t.filesAhead())] {
		f := t.fileOf(c, commitEnding)
		if f.isSmall() {
			bytes += f.size
		}
		if bytes > aheadBytes {
			break
		}
		files = append(files, f)
	}
	return files
}

// keepSegment reads the small objects of a version side by side, as far as they can be kept.
func (t *Table) keepSegment(ctx context.Context, base checkpoint, commits []commitFile) error {
	var files []logFile
	room := t.kept.room()
	keep := func(f logFile) {
		if f.etag != "" && f.isSmall() && f.size <= room && t.kept.get(f) == nil {
			files = append(files, f)
			room -= f.size
		}
	}
	for _, part := range base.parts {
		if !strings.HasSuffix(part.location, commitEnding) { // readCheckpoint reads JSON as a stream
			keep(part)
		}
	}
	for _, c := range commits {
		keep(t.fileOf(c, commitEnding))
	}
	_, err := t.readSmall(ctx, files)
	return err
}

// fileSystem returns a file system for opening a file: one with its content if that is kept, else the given one.
func (k *keptFiles) fileSystem(fsys vfs.FS, f logFile) vfs.FS {
	if content := k.get(f); content != nil {
		return keptFS{fsys, content}
	}
	return fsys
}

// keptFS opens one file, whatever its name is.
type keptFS struct {
	vfs.FS
	content []byte
}

func (k keptFS) Open(name string) (vfs.File, error) { return vfs.InMemory(name, k.content), nil }
