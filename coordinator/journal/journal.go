// Package journal stores the durable entries of a coordinator in order: on one disk (Journal), or replicated on several
// servers with one leader (Replicated).
//
// An entry is a byte string; it is stored with a CRC32C. Appended entries are durable when the call returns. A Journal
// is an append-only list in a bbolt file, which exists as long as its job. A Replicated journal is a raft log in the
// same kind of file; snapshots of the resulting state replace its old entries. A coordinator uses both through the same
// methods, those of Journal and Term. A job in one process begins with a Draft, whose entries are not durable yet.
package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path/filepath"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/sluice-engine/sluice/storage/vfs"
)

// Format is the version of the file layout. Files with another version are refused.
const Format = 1

// MaxEntryBytes limits one entry.
const MaxEntryBytes = 1 << 20

var (
	bucketEntries = []byte("entries")
	bucketMeta    = []byte("meta")
	keyFormat     = []byte("format")
	castagnoli    = crc32.MakeTable(crc32.Castagnoli)
)

// ErrLocked is the error for a journal that another process has opened.
var ErrLocked = errors.New("journal is open in another process")

// Journal is an open journal. It must not be used concurrently.
type Journal struct {
	db   *bolt.DB
	path string
	next uint64
}

// Open opens or creates the journal at path. The error is ErrLocked if another process has opened it.
func Open(path string) (*Journal, error) {
	if err := vfs.MkdirAll(vfs.OS, filepath.Dir(path)); err != nil {
		return nil, fmt.Errorf("journal: %w", err)
	}
	db, err := bolt.Open(path, 0o600, &bolt.Options{Timeout: 200 * time.Millisecond, NoFreelistSync: true})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, fmt.Errorf("%s: %w", path, ErrLocked)
	}
	if err != nil {
		return nil, fmt.Errorf("journal %s: %w", path, err)
	}
	j := &Journal{db: db, path: path}
	if err := db.Update(j.setup); err != nil {
		return nil, errors.Join(fmt.Errorf("journal %s: %w", path, err), db.Close())
	}
	return j, nil
}

func (j *Journal) setup(tx *bolt.Tx) error {
	meta, err := tx.CreateBucketIfNotExists(bucketMeta)
	if err != nil {
		return err
	}
	switch v := meta.Get(keyFormat); {
	case v == nil:
		if err := meta.Put(keyFormat, binary.BigEndian.AppendUint32(nil, Format)); err != nil {
			return err
		}
	case len(v) != 4 || binary.BigEndian.Uint32(v) != Format:
		return fmt.Errorf("written in format %x; this version reads format %d only", v, Format)
	}
	entries, err := tx.CreateBucketIfNotExists(bucketEntries)
	if err != nil {
		return err
	}
	j.next = 1
	if k, _ := entries.Cursor().Last(); k != nil {
		if len(k) != 8 {
			return fmt.Errorf("bad key %x", k)
		}
		j.next = binary.BigEndian.Uint64(k) + 1
	}
	return nil
}

// Append makes entries durable, either all or none of them.
func (j *Journal) Append(entries ...[]byte) error {
	if len(entries) == 0 {
		return nil
	}
	next := j.next
	err := j.db.Update(func(tx *bolt.Tx) error {
		b := tx.Bucket(bucketEntries)
		b.FillPercent = 0.95 // keys are always ascending
		for _, e := range entries {
			if len(e) > MaxEntryBytes {
				return fmt.Errorf("entry of %d bytes is above the limit of %d", len(e), MaxEntryBytes)
			}
			v := binary.BigEndian.AppendUint32(make([]byte, 0, len(e)+4), crc32.Checksum(e, castagnoli))
			if err := b.Put(binary.BigEndian.AppendUint64(nil, next), append(v, e...)); err != nil {
				return err
			}
			next++
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("journal %s: %w", j.path, err)
	}
	j.next = next
	return nil
}

// Replay calls fn for every entry in order. The bytes are only valid during the call. It ends with an error if an entry
// is missing or has a wrong checksum, or if fn returns one. A Journal has no snapshots to restore.
func (j *Journal) Replay(_ func(snapshot io.WriterTo) error, fn func(index uint64, entry []byte) error) error {
	return j.db.View(func(tx *bolt.Tx) error {
		want := uint64(1)
		c := tx.Bucket(bucketEntries).Cursor()
		for k, v := c.First(); k != nil; k, v = c.Next() {
			if len(k) != 8 || binary.BigEndian.Uint64(k) != want {
				return fmt.Errorf("journal %s: entry %d is missing", j.path, want)
			}
			if len(v) < 4 || crc32.Checksum(v[4:], castagnoli) != binary.BigEndian.Uint32(v) {
				return fmt.Errorf("journal %s: entry %d is damaged (bad checksum)", j.path, want)
			}
			if err := fn(want, v[4:]); err != nil {
				return fmt.Errorf("journal %s: entry %d: %w", j.path, want, err)
			}
			want++
		}
		return nil
	})
}

// Lost returns nil: the journal cannot be lost, because no other process can open the file.
func (j *Journal) Lost() <-chan struct{} { return nil }

// Verify always succeeds, because there are no other servers.
func (j *Journal) Verify() error { return nil }

// Len returns the number of entries.
func (j *Journal) Len() uint64 { return j.next - 1 }

// Close closes the file.
func (j *Journal) Close() error { return j.db.Close() }
