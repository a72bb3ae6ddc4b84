package parquet

import (
	"hash/maphash"
	"sync"
	"unsafe"

	"github.com/sluice-engine/sluice/storage/vfs"
)

// Footers keeps the parsed footers of objects until its memory is used up, for the later steps of a job. An object is
// still opened and its footer read: only the same bytes at the same place are not parsed again. A nil value keeps
// nothing. It may be used concurrently.
type Footers struct {
	seed maphash.Seed

	mu    sync.Mutex // guards the following fields
	known map[footerKey]parsedFooter
	room  int64
}

// footerKey identifies the bytes of a footer, and the place with which its offsets were compared.
type footerKey struct {
	path    string
	hash    uint64
	dataEnd int64
}

// parsedFooter is a footer that was checked. It does not change.
type parsedFooter struct {
	meta   *footer
	groups []RowGroup
}

// NewFooters returns Footers with a limit for their memory.
func NewFooters(bytes int64) *Footers {
	if bytes <= 0 {
		return nil
	}
	return &Footers{seed: maphash.MakeSeed(), known: map[footerKey]parsedFooter{}, room: bytes}
}

// FooterKeeper is a file system whose files are opened several times.
type FooterKeeper interface {
	// Footers returns the same value in each call, which may be nil.
	Footers() *Footers
}

// footersOf returns nil for a local file: there the fresh memory for its footer takes more time than a second parse.
func (f *File) footersOf(fsys vfs.FS) *Footers {
	if keeper, ok := vfs.As[FooterKeeper](fsys); ok && f.Remote() {
		return keeper.Footers()
	}
	return nil
}

// parse parses and checks the footer of the file, unless kept has it.
func (f *File) parse(b []byte, kept *Footers) (err error) {
	var key footerKey
	if kept != nil {
		key = footerKey{path: f.name, hash: maphash.Bytes(kept.seed, b), dataEnd: f.dataEnd}
		if p, ok := kept.get(key); ok {
			f.meta, f.groups = p.meta, p.groups
			return nil
		}
	}
	if f.meta, err = parseFooter(b, &allHeads); err != nil {
		return err
	}
	if err := f.checkFooter(); err != nil {
		return err
	}
	if kept != nil {
		chunk := int64(unsafe.Sizeof(storedChunk{}) + unsafe.Sizeof(LeafInfo{}))
		kept.put(key, parsedFooter{f.meta, f.groups}, int64(len(f.groups)*f.meta.schema.NumColumns())*chunk+int64(len(b)))
	}
	return nil
}

func (s *Footers) get(key footerKey) (p parsedFooter, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, ok = s.known[key]
	return p, ok
}

func (s *Footers) put(key footerKey, p parsedFooter, bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if bytes <= s.room {
		s.known[key] = p
		s.room -= bytes
	}
}
