package parquet

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/inputerr"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// File is an open Parquet file whose footer was read and checked. Its methods may be called concurrently. All
// LeafReaders must be closed before Close is called.
type File struct {
	name    string
	file    vfs.File
	size    int64
	modTime int64
	etag    string
	dataEnd int64 // start of the footer and end of the column chunks
	meta    *footer
	groups  []RowGroup
	whole   *tailBuffer // begins with all bytes of the file; nil if they are not in memory
}

// WholeBytes is the size of the largest file that OpenWhole keeps in memory, and the memory that it takes.
const WholeBytes = maxTail

// tailBuffer is the memory for the first read of a file.
type tailBuffer [maxTail]byte

var tailBuffers = sync.Pool{New: func() any { return new(tailBuffer) }}

// RowGroup describes one row group, from the footer.
type RowGroup struct {
	Rows   int64
	Bytes  int64 // compressed bytes of all column chunks
	Leaves []LeafInfo
}

// LeafInfo describes one column chunk, from the footer.
type LeafInfo struct {
	Compressed   int64 // bytes in the file, page headers included
	Uncompressed int64 // bytes after decompression, page headers included, as the writer reports
	NumValues    int64 // level entries: nulls and empty lists included
	Codec        compress.Compression
	HasDict      bool
	DictBytes    int64 // bytes of the dictionary page in the file, header included
	// AllDict reports that every data page is dictionary-coded. It is false if the footer does not contain that
	// information.
	AllDict bool
	// Min and Max are in PLAIN form, byte arrays without their length, in the type's defined order. They are nil if the
	// writer stored none. An inexact bound is still a bound. They belong to the File.
	Min, Max           []byte
	MinExact, MaxExact bool  // the writer reports that the bound is a value of the chunk
	NullCount          int64 // -1 if the writer stored none
	// NoNaN reports that the writer counted NaN and found none. If false, a floating point leaf may have NaN outside of
	// Min and Max.
	NoNaN bool
}

// Open opens a file, reads its footer and checks every number in it that a reader relies on. The error is a
// *model.Failure that begins with the file's path. Its reason is ReasonInput if the file is not readable Parquet, and
// ReasonIO if the file system failed.
func Open(fsys vfs.FS, path string) (*File, error) {
	f, err := open(fsys, path, false)
	return f, inputFailure(path, err)
}

// OpenWhole is Open for a file whose columns will be read. A local file of at most WholeBytes is read with one call,
// together with its footer, and stays in memory until Close.
func OpenWhole(fsys vfs.FS, path string) (*File, error) {
	f, err := open(fsys, path, true)
	return f, inputFailure(path, err)
}

// FooterLimiter is a file system that limits the memory of the footers that are decoded at a time.
type FooterLimiter interface {
	// ReserveFooter waits until a footer of this size may be read. release is called when it is decoded.
	ReserveFooter(bytes int64) (release func())
}

// largeFooter is the size from which a footer needs a reservation.
const largeFooter = 256 << 10

func open(fsys vfs.FS, path string, whole bool) (_ *File, err error) {
	file, err := fsys.Open(path)
	if err != nil {
		return nil, &inputerr.ReadError{Err: err}
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, file.Close())
		}
	}()
	st, err := file.Stat()
	if err != nil {
		return nil, &inputerr.ReadError{Err: err}
	}
	if st.IsDir() {
		return nil, fmt.Errorf("%w: it is a directory", errNotParquet)
	}
	f := &File{name: path, file: file, size: st.Size(), modTime: st.ModTime().UnixNano()}
	if object, ok := st.(interface{ ETag() string }); ok {
		f.etag = object.ETag()
	}
	buf := tailBuffers.Get().(*tailBuffer) //nolint:errcheck // the pool holds nothing else
	defer func() {
		if f.whole == nil {
			tailBuffers.Put(buf)
		}
	}()
	release := func() {}
	defer func() { release() }()
	tail := buf[:tailSize(f.size)]
	if f.Remote() {
		tail = tail[:min(int64(len(tail)), RemoteTail(f.size))]
	}
	footer, dataEnd, err := readFooter(f.readAt, f.size, tail, func(bytes int64) {
		if l, ok := fsys.(FooterLimiter); ok && bytes >= largeFooter {
			release = l.ReserveFooter(bytes)
		}
	})
	if errors.Is(err, errNotParquet) {
		return nil, f.otherFormat(err)
	}
	if err != nil {
		return nil, err
	}
	f.dataEnd = dataEnd
	if err := f.parse(footer, f.footersOf(fsys)); err != nil {
		return nil, err
	}
	if whole && f.size <= WholeBytes && !f.Remote() {
		f.whole = buf
	}
	return f, nil
}

// ReadFooter checks the magic bytes at both ends of a file of the given size, and returns the bytes of the footer and
// their position. read fills p with the bytes from off.
func ReadFooter(read func(p []byte, off int64) error, size int64) (footer []byte, start int64, err error) {
	return readFooter(read, size, make([]byte, tailSize(max(size, 0))), func(int64) {})
}

// readFooter reads the end of the file into tail, which the result may refer to. It calls reserve with the size of a
// footer before it allocates memory for it.
func readFooter(read func([]byte, int64) error, size int64, tail []byte,
	reserve func(bytes int64)) (footer []byte, start int64, err error) {
	const smallest = int64(2*len(magic) + 4)
	if size < smallest {
		return nil, 0, fmt.Errorf("%w: a file of %d bytes is too small", errNotParquet, size)
	}
	if err := read(tail, size-int64(len(tail))); err != nil {
		return nil, 0, err
	}
	n, err := footerLength(tail[len(tail)-tailBytes:], size)
	if err != nil {
		return nil, 0, err
	}
	head := tail[:len(magic)]
	if size > int64(len(tail)) {
		head = make([]byte, len(magic))
		if err := read(head, 0); err != nil {
			return nil, 0, err
		}
	}
	if string(head) != magic {
		return nil, 0, fmt.Errorf("%w: it does not begin with %s", errNotParquet, magic)
	}
	start = size - tailBytes - n
	rememberFooter(n)
	if n <= int64(len(tail)-tailBytes) {
		return tail[int64(len(tail)-tailBytes)-n : len(tail)-tailBytes], start, nil
	}
	reserve(n)
	footer = make([]byte, n)
	missing := len(footer) - (len(tail) - tailBytes)
	copy(footer[missing:], tail)
	return footer, start, read(footer[:missing], start)
}

// readAt fills p. The range was inside the file when the file was opened, so an early end means that the file was
// truncated since then.
func (f *File) readAt(p []byte, off int64) error {
	if f.whole != nil && off >= 0 && off <= f.size-int64(len(p)) {
		copy(p, f.whole[off:])
		return nil
	}
	n, err := f.file.ReadAt(p, off)
	if n == len(p) {
		return nil
	}
	if errors.Is(err, io.EOF) {
		return fmt.Errorf("%w: it was truncated while it was read", errTruncated)
	}
	return &inputerr.ReadError{Err: err}
}

// Close closes the file.
func (f *File) Close() error {
	if f.whole != nil {
		tailBuffers.Put(f.whole)
		f.whole = nil
	}
	if err := f.file.Close(); err != nil {
		return inputFailure(f.name, &inputerr.ReadError{Err: err})
	}
	return nil
}

// Name is the path the file was opened by.
func (f *File) Name() string { return f.name }

// Size is the file's size in bytes when it was opened.
func (f *File) Size() int64 { return f.size }

// ModTime is the file's modification time in Unix nanoseconds when it was opened.
func (f *File) ModTime() int64 { return f.modTime }

// ETag is the version of an object in a store, and "" for a local file.
func (f *File) ETag() string { return f.etag }

// Schema is the file's schema. It is shared: callers must not change it or use its nodes in another schema.
func (f *File) Schema() *schema.Schema { return f.meta.schema }

// KeyValue is the file's key-value metadata.
func (f *File) KeyValue() metadata.KeyValueMetadata { return f.meta.keyValue }

// WithNames returns the footer of the file with a schema and metadata in which the columns have other names. It shares
// all else with the file, and must not be closed.
func (f *File) WithNames(sc *schema.Schema, kv metadata.KeyValueMetadata, simplified []string) *File {
	common := *f.meta.head
	common.schema, common.keyValue = sc, kv
	common.simplified = simplified
	meta := *f.meta
	meta.head = &common
	renamed := *f
	renamed.meta = &meta
	return &renamed
}

// BySluice reports whether Sluice has written the file.
func (f *File) BySluice() bool { return strings.HasPrefix(f.meta.createdBy, "sluice version ") }

// CreatedBy is the name and the version of the file's writer.
func (f *File) CreatedBy() string { return f.meta.createdBy }

// NumRows is the number of rows in all row groups.
func (f *File) NumRows() int64 {
	n := int64(0)
	for i := range f.groups {
		n += f.groups[i].Rows
	}
	return n
}

// NumRowGroups is the number of row groups.
func (f *File) NumRowGroups() int { return len(f.groups) }

// RowGroup returns the description of row group i.
func (f *File) RowGroup(i int) RowGroup { return f.groups[i] }

// where returns a location in the file for an error; a leaf below 0 stands for the whole row group.
func (f *File) where(rg, leaf int) string {
	if leaf < 0 {
		return fmt.Sprintf("%s: row group %d", f.name, rg)
	}
	return fmt.Sprintf("%s: row group %d, column %s", f.name, rg, f.meta.schema.Column(leaf).Path())
}
