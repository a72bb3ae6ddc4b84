package losers

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"math/bits"

	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/model"
)

// side states what a record does when its bucket is resolved.
type side int

const (
	// builds adds the key to the table: a new row, or a stored one with StoredOnly.
	builds side = iota
	// probes only looks for the key.
	probes
	numSides
)

// rowID has a bit that is set for the side builds, 31 bits for the number of the unit in its side, and 32 for the
// position in the unit. So the greater one wins a tie.
type rowID uint64

// maxUnitRows is above all positions. As a position it stands for the unit as a whole.
const maxUnitRows = math.MaxUint32

func firstRowOf(s side, unit int) rowID { return rowID(probes-s)<<63 | rowID(unit)<<32 }

func (id rowID) side() side       { return probes - side(id>>63) }
func (id rowID) unit() int        { return int(id >> 32 & math.MaxInt32) }
func (id rowID) position() uint32 { return uint32(id) }

// hashing assigns keys to buckets. The highest bits of a hash select the bucket, the bits from 32 on divide a bucket
// that is too large, and the lowest ones select the place in a table.
type hashing struct {
	BucketBits int    `json:"bucket_bits"`
	Loss       uint64 `json:"loss,omitempty"` // bits that tests clear in all hashes, to cause collisions
	// Range has the keys that get records.
	Range keyRange `json:"range,omitzero"`
}

const (
	// bucketRows keeps the table of a bucket in the cache of a processor.
	bucketRows    = 32 << 10
	maxBucketBits = 11
	// A scatter has pagesPerBucket at least, so that the pages which are not full take only a part of its memory.
	pagesPerBucket = 4
	minPageBytes   = 256
	maxPageBytes   = 16 << 10
	// maxRunBytes and maxRecordBytes keep the offsets in a run below 4 GiB.
	maxRunBytes    = 1 << 30
	maxRecordBytes = 256 << 20
)

// bucketBits returns hashing.BucketBits for a number of rows that build, and for the memory of a scatter.
func bucketBits(rows int64, threads int, memoryBytes int64) int {
	wanted := bits.Len64(uint64(max(rows/bucketRows, int64(4*threads-1))))
	fitting := bits.Len64(uint64(memoryBytes/pagesPerBucket/minPageBytes)) - 1
	return max(min(wanted, fitting, maxBucketBits), 0)
}

func (h hashing) of(key []byte) uint64 { return xxh3.Hash(key) &^ h.Loss }
func (h hashing) buckets() int         { return 1 << h.BucketBits }

// slot returns the list of records for a hash. Each bucket has one for each side.
func (h hashing) slot(hash uint64, s side) int { return slotOf(int(hash>>(64-h.BucketBits)), s) }

func slotOf(bucket int, s side) int { return bucket*int(numSides) + int(s) }

// A record has the lengths of its key and its version as varints, its state, its rowID in eight bytes, the key and the
// version.
const maxRecordHead = 2*binary.MaxVarintLen32 + 1 + 8

// nextRecord returns the first record of a page, and its size.
func nextRecord(page []byte) (id rowID, s state, key, version []byte, size int) {
	keyBytes, versionBytes := uint64(page[0]), uint64(page[1])
	at := 2
	if keyBytes|versionBytes >= 0x80 {
		var n int
		keyBytes, at = binary.Uvarint(page)
		versionBytes, n = binary.Uvarint(page[at:])
		at += n
	}
	s, id = state(page[at]), rowID(binary.LittleEndian.Uint64(page[at+1:]))
	from := at + 1 + 8
	size = from + int(keyBytes+versionBytes)
	return id, s, page[from : from+int(keyBytes)], page[from+int(keyBytes) : size], size
}

// run is a parcel whose blocks are pages of records, ordered by their tag, which is the slot.
type run struct {
	Parcel parcel `json:"parcel"`
	// Ends has the offset after each slot. It is set only for a file.
	Ends []uint32 `json:"ends,omitempty"`
}

// start returns the offset of a slot, or the size of the run.
func (r *run) start(slot int) int64 {
	if slot == 0 {
		return 0
	}
	return int64(r.Ends[slot-1])
}

// scatter collects records in pages, and writes a run when its memory is full. One goroutine at a time uses it.
type scatter struct {
	store     *store
	hashing   hashing
	early     early
	pageBytes int
	limit     int64 // of the pages

	open [][]byte   // the last page of each slot
	full [][][]byte // the others
	used int64      // the capacity of these pages
	free [][]byte
	runs []run
	// added is the size of all records so far, and spilled that of all runs, with those that have found no room.
	added, spilled int64
}

func newScatter(s *store, h hashing, memoryBytes int64) *scatter {
	slots, earlyBytes := slotOf(h.buckets(), builds), min(memoryBytes/earlyShare, maxEarlyBytes)
	return &scatter{store: s, hashing: h, early: early{memoryBytes: earlyBytes, trialKeys: firstTrialKeys},
		limit: min(memoryBytes-earlyBytes, maxRunBytes), open: make([][]byte, slots), full: make([][][]byte, slots),
		pageBytes: int(min(max(memoryBytes/pagesPerBucket>>h.BucketBits, minPageBytes), maxPageBytes))}
}

func (w *scatter) memoryBytes() int64 { return w.limit + w.early.memoryBytes }

// add appends a record.
func (w *scatter) add(ctx context.Context, slot int, id rowID, s state, key, version []byte) error {
	if most := maxRecordHead + len(key) + len(version); w.room(slot) < most {
		if err := w.beginPage(ctx, slot, most); err != nil {
			return err
		}
	}
	page := w.open[slot]
	to, n := page[len(page):cap(page)], 2
	if len(key)|len(version) < 0x80 {
		binary.LittleEndian.PutUint16(to, uint16(len(key)|len(version)<<8))
	} else {
		n = binary.PutUvarint(to, uint64(len(key)))
		n += binary.PutUvarint(to[n:], uint64(len(version)))
	}
	to[n] = byte(s)
	binary.LittleEndian.PutUint64(to[n+1:], uint64(id))
	n += 1 + 8
	n += copy(to[n:], key)
	if len(version) > 0 {
		n += copy(to[n:], version)
	}
	w.open[slot] = w.open[slot][:len(page)+n]
	w.added += int64(n)
	return nil
}

// addPage appends the records of a page.
func (w *scatter) addPage(ctx context.Context, slot int, page []byte) error {
	if w.room(slot) < len(page) {
		if err := w.beginPage(ctx, slot, len(page)); err != nil {
			return err
		}
	}
	w.open[slot] = append(w.open[slot], page...)
	return nil
}

func (w *scatter) room(slot int) int { return cap(w.open[slot]) - len(w.open[slot]) }

// beginPage gives a slot an open page with room for n bytes.
func (w *scatter) beginPage(ctx context.Context, slot, n int) error {
	n = max(n, w.pageBytes)
	if n > maxRecordBytes {
		return model.Failf(model.ReasonUser, "the key of a row has more than %s: choose columns with shorter values",
			model.Size(maxRecordBytes))
	}
	if w.used+int64(n) > w.limit {
		if err := w.spill(ctx, 0); err != nil {
			return err
		}
	}
	if len(w.open[slot]) > 0 {
		w.full[slot] = append(w.full[slot], w.open[slot])
	}
	w.used += int64(n)
	if last := len(w.free) - 1; last >= 0 && n == w.pageBytes {
		w.open[slot], w.free = w.free[last], w.free[:last]
		return nil
	}
	w.open[slot], w.free = make([]byte, 0, n), nil // free pages would be in addition to the limit
	return nil
}

// each visits the pages of a slot that are in memory.
func (w *scatter) each(slot int, visit visitor) error {
	for _, page := range w.full[slot] {
		if err := visit(slot, page); err != nil {
			return err
		}
	}
	if len(w.open[slot]) == 0 {
		return nil
	}
	return visit(slot, w.open[slot])
}

// bytes returns the size of the records of a slot that are in memory.
func (w *scatter) bytes(slot int) int64 {
	n := len(w.open[slot])
	for _, page := range w.full[slot] {
		n += len(page)
	}
	return int64(n)
}

// reset drops all records.
func (w *scatter) reset() {
	clear(w.open)
	clear(w.full)
	w.used, w.runs = 0, nil
}

// spill moves all pages to a run, which is a file if it has more than inlineBytes. If the store is full, the pages are
// dropped. The scan then continues, because its size decides the passes.
func (w *scatter) spill(ctx context.Context, inlineBytes int) error {
	if w.used == 0 {
		return nil
	}
	p := w.store.pack(ctx, inlineBytes)
	ends := make([]uint32, len(w.open))
	for slot := range w.open {
		for _, page := range append(w.full[slot], w.open[slot]) {
			if len(page) > 0 {
				p.add(slot, page)
			}
			if cap(page) == w.pageBytes {
				w.free = append(w.free, page[:0])
			}
		}
		w.open[slot], w.full[slot] = nil, nil
		ends[slot] = uint32(p.parcel.Bytes)
	}
	w.used = 0
	written, err := p.finish()
	if w.spilled += written.Bytes; errors.Is(err, errNoRoom) {
		return nil
	}
	if written.File == "" {
		ends = nil
	}
	w.runs = append(w.runs, run{Parcel: written, Ends: ends})
	return err
}
