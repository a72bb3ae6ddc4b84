package vfs

import (
	"bytes"
	"errors"
	"io/fs"
	"path"
	"time"
)

// InMemory returns an open file with some content, which can only be read.
func InMemory(name string, content []byte) File { return memoryFile{bytes.NewReader(content), name} }

type memoryFile struct {
	*bytes.Reader
	name string
}

func (f memoryFile) Name() string               { return f.name }
func (f memoryFile) Stat() (fs.FileInfo, error) { return memoryInfo{f}, nil }
func (f memoryFile) Close() error               { return nil }
func (f memoryFile) Write([]byte) (int, error)  { return 0, f.unsupported("write") }
func (f memoryFile) Sync() error                { return f.unsupported("sync") }

func (f memoryFile) unsupported(op string) error {
	return &fs.PathError{Op: op, Path: f.name, Err: errors.ErrUnsupported}
}

type memoryInfo struct{ file memoryFile }

func (i memoryInfo) Name() string     { return path.Base(i.file.name) }
func (i memoryInfo) Size() int64      { return i.file.Size() }
func (memoryInfo) Mode() fs.FileMode  { return 0o444 }
func (memoryInfo) ModTime() time.Time { return time.Time{} }
func (memoryInfo) IsDir() bool        { return false }
func (memoryInfo) Sys() any           { return nil }
