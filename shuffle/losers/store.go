package losers

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"unicode/utf8"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Everything that a search writes or sends consists of blocks. A block has a header with a tag, the length of its data
// and the CRC32C of the tag and the data, each in four bytes.
const (
	headerBytes = 12
	// maxInlineBytes is the size up to which blocks are a part of a message, and need no file.
	maxInlineBytes = 64 << 10
	// streamBytes is the size of the reads of blocks that are not loaded as a whole.
	streamBytes = 1 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// parcel is a sequence of blocks: in a file of the area, or else in Inline.
type parcel struct {
	File   string `json:"file,omitempty"`
	Inline []byte `json:"inline,omitempty"`
	Bytes  int64  `json:"bytes"`
}

// store reads and writes the files of a search. Its methods may be called concurrently, except clear.
type store struct {
	area Area
	// limit is the most that the files may have; 0 means no limit. used has their size, with those of executors.
	limit int64
	used  atomic.Int64
	// full is set once a file has found no room. No file is written from then on.
	full atomic.Bool
	// isShared is set once executors know the area. It can then have files of answers that were lost.
	isShared atomic.Bool

	mu       sync.Mutex // guards the following fields
	created  []string
	diskFull error // the last failure on a full disk
}

// errNoRoom reports that a parcel was not written because the store is full.
var errNoRoom = errors.New("the keys of the rows exceed the scratch space")

// venue is what an executor needs for any item.
type venue struct {
	Dir         string `json:"dir,omitempty"` // of the area; "" if executors share none
	MemoryBytes int64  `json:"memory_bytes"`
	InlineBytes int    `json:"inline_bytes"`
	// Quota limits the files of the item; 0 means no limit.
	Quota int64 `json:"quota,omitempty"`
}

// venue creates the area for the items of executors.
func (s *store) venue(ctx context.Context, o *Options) venue {
	v := venue{MemoryBytes: min(o.MemoryBytes, inspect.TaskBytes), InlineBytes: o.inlineBytes}
	// An error of the area matters only if a file is needed, and is then reported.
	if p, err := s.place(ctx); err == nil && p.Shared && utf8.ValidString(p.Dir) {
		v.Dir = p.Dir
		s.isShared.Store(true)
	}
	return v
}

// store returns the store of an executor.
func (v *venue) store(fsys vfs.FS) *store {
	if v.Dir == "" {
		return new(store)
	}
	return &store{limit: v.Quota,
		area: func(context.Context) (Place, error) { return Place{FS: fsys, Dir: v.Dir, Shared: true}, nil }}
}

// quotas returns a function that divides the room that is left now among items with some bytes in all.
func (s *store) quotas(all int64) func(bytes int64) int64 {
	free := float64(s.limit - s.used.Load())
	return func(bytes int64) int64 {
		switch {
		case s.full.Load():
			return 1
		case s.limit == 0:
			return 0
		}
		return max(int64(free*float64(bytes)/float64(all)), 1)
	}
}

// fits reports whether there is room for more bytes.
func (s *store) fits(bytes int64) bool { return s.limit == 0 || s.used.Load()+bytes <= s.limit }

// take counts more bytes of a file, or returns errNoRoom.
func (s *store) take(bytes int64) error {
	if used := s.used.Add(bytes); s.full.Load() || (s.limit > 0 && used > s.limit) {
		s.used.Add(-bytes)
		s.full.Store(true)
		return errNoRoom
	}
	return nil
}

func (s *store) place(ctx context.Context) (Place, error) {
	if s.area == nil {
		return Place{}, model.Failf(model.ReasonUser,
			"the keys of the rows do not fit into memory, and there is no temporary directory: give a larger --memory-limit")
	}
	return s.area(ctx)
}

// clear removes all files.
func (s *store) clear() error {
	s.full.Store(false)
	if used, wasShared := s.used.Swap(0), s.isShared.Swap(false); used == 0 && !wasShared && len(s.created) == 0 {
		return nil
	}
	created := s.created
	s.created = nil
	p, err := s.place(context.Background())
	switch {
	case err != nil, p.Shared && p.Remove == nil:
		return nil //nolint:nilerr // without an area there are no files, and its error is reported already
	case p.Shared:
		return p.Remove()
	}
	var errs []error
	for _, name := range created {
		if err := p.FS.Remove(p.Dir + "/" + name); !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// packer makes a parcel. After an error it writes nothing more, and finish returns the error.
type packer struct {
	ctx    context.Context
	store  *store
	inline int // the size up to which no file is created
	parcel parcel
	place  Place
	file   io.WriteCloser
	buffer *bufio.Writer
	header [headerBytes]byte
	err    error
}

func (s *store) pack(ctx context.Context, inlineBytes int) *packer {
	return &packer{ctx: ctx, store: s, inline: inlineBytes}
}

func checksum(header, data []byte) uint32 {
	return crc32.Update(crc32.Checksum(header[:4], castagnoli), castagnoli, data)
}

// add appends a block.
func (p *packer) add(tag int, data []byte) {
	binary.LittleEndian.PutUint32(p.header[:], uint32(tag))
	binary.LittleEndian.PutUint32(p.header[4:], uint32(len(data)))
	binary.LittleEndian.PutUint32(p.header[8:], checksum(p.header[:], data))
	p.write(p.header[:])
	p.write(data)
}

func (p *packer) write(data []byte) {
	p.parcel.Bytes += int64(len(data))
	if p.err != nil {
		return
	}
	if p.parcel.Bytes <= int64(p.inline) {
		p.parcel.Inline = append(p.parcel.Inline, data...)
		return
	}
	p.err = p.store.take(int64(len(p.parcel.Inline) + len(data)))
	if p.err == nil && p.file == nil {
		p.err = p.create()
	}
	if p.err == nil {
		_, p.err = p.buffer.Write(data)
	}
}

// create moves the parcel to a file. Its name is new, because an earlier try of the same item may still run.
func (p *packer) create() (err error) {
	if p.place, err = p.store.place(p.ctx); err != nil {
		return err
	}
	name := "keys-" + uuid.NewString()
	file, err := readfs.CreateTemporary(p.place.FS, p.place.Dir+"/"+name)
	if err != nil {
		return err
	}
	p.store.mu.Lock()
	p.store.created = append(p.store.created, name)
	p.store.mu.Unlock()
	p.file, p.buffer = file, bufio.NewWriterSize(file, vfs.WriteBytes)
	_, err = p.buffer.Write(p.parcel.Inline)
	p.parcel.File, p.parcel.Inline = name, nil
	return err
}

// finish closes the file. It must be called in any case. The error is errNoRoom if the limit or the disk is reached.
func (p *packer) finish() (parcel, error) {
	if p.file != nil {
		p.err = cmp.Or(p.err, p.buffer.Flush(), p.file.Close())
	}
	switch {
	case p.err == nil || p.place.Dir == "" || errors.Is(p.err, errNoRoom):
		return p.parcel, p.err
	case !errors.Is(p.err, syscall.ENOSPC) && !errors.Is(p.err, syscall.EDQUOT):
		return p.parcel, model.Failf(model.ReasonIO, "the keys of the rows cannot be stored in %s: %w", p.place.Dir, p.err)
	}
	advice := "make room there, or give a directory on a larger disk with --temp-dir"
	if p.place.Shared {
		advice = "make room next to the output"
	}
	p.store.mu.Lock()
	defer p.store.mu.Unlock()
	p.store.diskFull = model.Failf(model.ReasonDiskFull, "%s has no space for the keys of the rows (%w): %s", p.place.Dir,
		p.err, advice)
	p.store.full.Store(true)
	return p.parcel, errNoRoom
}

// withFile calls read for a file of the area.
func (s *store) withFile(ctx context.Context, name string, read func(vfs.File) error) error {
	p, err := s.place(ctx)
	if err != nil {
		return err
	}
	f, err := p.FS.Open(p.Dir + "/" + name)
	if err != nil {
		return unreadable(name, err)
	}
	return errors.Join(read(f), f.Close())
}

var errDamaged = errors.New("its content is damaged")

func unreadable(name string, err error) error {
	reason := model.ReasonIO
	if errors.Is(err, errDamaged) {
		reason = model.ReasonCorruption
	}
	return model.Failf(reason, "the temporary file %s with keys of rows cannot be read (%w): run the job again", name, err)
}

// load reads a part of a file.
func (s *store) load(ctx context.Context, name string, offset int64, into []byte) error {
	return s.withFile(ctx, name, func(f vfs.File) error {
		if n, err := f.ReadAt(into, offset); n < len(into) {
			return unreadable(name, err)
		}
		return nil
	})
}

// visitor receives a block. The data is valid until it returns, unless it was in memory before.
type visitor func(tag int, data []byte) error

// unpack visits the blocks of a parcel.
func (s *store) unpack(ctx context.Context, p parcel, visit visitor) error {
	if p.File == "" {
		return readBlocks("in a message", bytes.NewReader(p.Inline), p.Bytes, visit)
	}
	return s.stream(ctx, p.File, 0, p.Bytes, visit)
}

// stream visits the blocks between two offsets of a file.
func (s *store) stream(ctx context.Context, name string, from, to int64, visit visitor) error {
	if from == to || ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return s.withFile(ctx, name, func(f vfs.File) error {
		r := bufio.NewReaderSize(io.NewSectionReader(f, from, to-from), int(min(to-from, streamBytes)))
		return readBlocks(name, r, to-from, visit)
	})
}

// readBlocks visits the blocks in the next bytes of a reader.
func readBlocks(name string, r io.Reader, left int64, visit visitor) error {
	header := make([]byte, headerBytes)
	var data []byte
	for left > 0 {
		if _, err := io.ReadFull(r, header); err != nil {
			return unreadable(name, err)
		}
		n := int64(binary.LittleEndian.Uint32(header[4:]))
		left -= headerBytes + n
		if left < 0 {
			return unreadable(name, errDamaged)
		}
		data = slices.Grow(data[:0], int(n))[:n]
		if _, err := io.ReadFull(r, data); err != nil {
			return unreadable(name, err)
		}
		if err := visitBlock(name, header, data, visit); err != nil {
			return err
		}
	}
	return nil
}

// splitBlocks visits the blocks in memory, and copies none.
func splitBlocks(name string, all []byte, visit visitor) error {
	for len(all) > 0 {
		if len(all) < headerBytes || int64(binary.LittleEndian.Uint32(all[4:])) > int64(len(all)-headerBytes) {
			return unreadable(name, errDamaged)
		}
		end := headerBytes + int(binary.LittleEndian.Uint32(all[4:]))
		if err := visitBlock(name, all, all[headerBytes:end], visit); err != nil {
			return err
		}
		all = all[end:]
	}
	return nil
}

func visitBlock(name string, header, data []byte, visit visitor) error {
	if checksum(header, data) != binary.LittleEndian.Uint32(header[8:]) {
		return unreadable(name, errDamaged)
	}
	return visit(int(binary.LittleEndian.Uint32(header)), data)
}
