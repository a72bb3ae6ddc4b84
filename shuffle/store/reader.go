package store

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sort"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Reader reads the pieces of a sealed segment. Its methods may be called concurrently, except Close and
// DropIndex.
type Reader struct {
	seg       model.Segment
	file      vfs.File // nil if there are no entries to read, and after Close
	shared    *cached  // the owner of file; nil if this reader owns it
	entries   []Entry
	discarded int64 // bytes at the beginning of the file
}

// Open reads the index of a segment, compares it with seg and with the size of the data file, and opens the data file.
// Errors about wrong bytes have ErrCorrupt in their chain.
func Open(fsys vfs.FS, seg model.Segment) (*Reader, error) {
	r := &Reader{seg: seg}
	_, err := readIndex(fsys, seg, func(e Entry, index *indexReader) {
		if r.entries == nil {
			r.entries = make([]Entry, 0, index.entries)
		}
		r.entries = append(r.entries, e)
	})
	if err != nil {
		return nil, err
	}
	if r.file, err = openData(fsys, seg); err != nil {
		return nil, err
	}
	return r, nil
}

// readIndex returns the index of a segment after comparing it with seg. each is described at scanIndex.
func readIndex(fsys vfs.FS, seg model.Segment, each func(Entry, *indexReader)) ([]byte, error) {
	if seg.IndexBytes < indexOverhead || seg.IndexBytes > MaxIndexBytes {
		return nil, corruptf(seg.IndexPath, "invalid size of the index: %d bytes", seg.IndexBytes)
	}
	index, err := vfs.ReadFile(fsys, seg.IndexPath, seg.IndexBytes)
	if err != nil {
		return nil, fmt.Errorf("reading the index of a map output: %w", err)
	}
	dataBytes, crc, err := scanIndex(seg.IndexPath, index, each)
	if err != nil {
		return nil, err
	}
	if int64(len(index)) != seg.IndexBytes || crc != seg.IndexCRC || dataBytes != seg.DataBytes {
		return nil, corruptf(seg.IndexPath, "the index is not the one that the map task has reported")
	}
	return index, nil
}

// openData opens the data file of a segment and checks its size.
func openData(fsys vfs.FS, seg model.Segment) (vfs.File, error) {
	f, err := fsys.Open(seg.DataPath)
	if err != nil {
		return nil, fmt.Errorf("opening a map output: %w", err)
	}
	st, err := f.Stat()
	if err == nil && st.Size() != seg.DataBytes {
		err = corruptf(seg.DataPath, "the file has %d bytes, its index states %d", st.Size(), seg.DataBytes)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// Path returns the path of the data file.
func (r *Reader) Path() string { return r.seg.DataPath }

// Entries returns all pieces in order. The caller must not change them.
func (r *Reader) Entries() []Entry { return r.entries }

// Select returns the pieces of a range of partitions, in order. The caller must not change them.
func (r *Reader) Select(rg model.ReduceRange) []Entry {
	if rg.Only != nil {
		own := r.Partition(*rg.Only)
		if rg.Slice > 0 {
			return own // the first slice includes the shared partition
		}
		shared := r.Partition(model.PartitionKey{Bucket: rg.Only.Bucket, Path: model.SharedPath})
		if len(shared) == 0 {
			return own
		}
		return append(slices.Clone(shared), own...)
	}
	if rg.Lo >= rg.Hi {
		return nil
	}
	from := r.search(model.PartitionKey{Bucket: rg.Lo})
	to := r.search(model.PartitionKey{Bucket: rg.Hi})
	if len(rg.Except) == 0 {
		return r.entries[from:to:to]
	}
	except := make(map[model.PartitionKey]bool, len(rg.Except))
	for _, k := range rg.Except {
		except[k] = true
	}
	var out []Entry
	for _, e := range r.entries[from:to] {
		if !except[e.Key] {
			out = append(out, e)
		}
	}
	return out
}

// search returns the first entry whose key is not below k.
func (r *Reader) search(k model.PartitionKey) int {
	return sort.Search(len(r.entries), func(i int) bool { return r.entries[i].Key.Compare(k) >= 0 })
}

// Partition returns the pieces of one partition. The caller must not change them.
func (r *Reader) Partition(k model.PartitionKey) []Entry {
	from := r.search(k)
	to := from
	for to < len(r.entries) && r.entries[to].Key == k {
		to++
	}
	return r.entries[from:to:to]
}

// DropIndex releases the memory of the entries. The reader has none afterwards, but still reads those that the caller
// has copied.
func (r *Reader) DropIndex() { r.entries = nil }

// ReadPart reads the bytes of a piece from an offset on until buf is full. It does not verify them: the checksum covers
// the whole piece.
func (r *Reader) ReadPart(e Entry, from int64, buf []byte) error {
	if from < 0 || e.Length > r.seg.DataBytes-e.Offset || int64(len(buf)) > e.Length-from {
		return corruptf(r.seg.DataPath, "piece %d of partition %s ends after the end of the file", e.Seq, e.Key)
	}
	return r.readAt(e, e.Offset+from, buf)
}

// readAt fills buf with bytes of a piece.
func (r *Reader) readAt(e Entry, offset int64, buf []byte) error {
	if r.file == nil {
		return fmt.Errorf("reading piece %d of partition %s: %w", e.Seq, e.Key, fs.ErrClosed)
	}
	// ReadAt may return io.EOF together with the last bytes.
	n, err := r.file.ReadAt(buf, offset)
	switch {
	case n == len(buf) && (err == nil || errors.Is(err, io.EOF)):
		return nil
	case errors.Is(err, io.EOF):
		return corruptf(r.seg.DataPath, "the file ends in piece %d of partition %s", e.Seq, e.Key)
	}
	return fmt.Errorf("reading piece %d of partition %s: %w", e.Seq, e.Key, err)
}

// Read returns the bytes of a piece after verifying its checksum. It uses buf if that is large enough, otherwise it
// allocates memory.
func (r *Reader) Read(e Entry, buf []byte) ([]byte, error) {
	if e.Offset < 0 || e.Length < 0 || e.Offset > r.seg.DataBytes || e.Length > r.seg.DataBytes-e.Offset {
		return nil, corruptf(r.seg.DataPath, "piece %d of partition %s ends after the end of the file", e.Seq, e.Key)
	}
	buf = slices.Grow(buf[:0], int(e.Length))[:e.Length]
	if err := r.readAt(e, e.Offset, buf); err != nil {
		return nil, err
	}
	if Checksum(buf) != e.CRC {
		return nil, corruptf(r.seg.DataPath, "the CRC32C of piece %d of partition %s does not match its bytes", e.Seq, e.Key)
	}
	return buf, nil
}

// discardBytes is the least that DiscardBefore releases at a time.
const discardBytes = 4 << 20

// DiscardBefore releases the disk space of the pieces before e, which must not be read again. One goroutine at a time
// calls it.
func (r *Reader) DiscardBefore(e Entry) {
	if end := e.Offset - e.Offset%discardBytes; end > r.discarded {
		vfs.Discard(r.file, end)
		r.discarded = end
	}
}

// Close closes the data file, unless other readers use it.
func (r *Reader) Close() error {
	file, shared := r.file, r.shared
	r.file, r.shared = nil, nil
	switch {
	case shared != nil:
		return shared.release()
	case file != nil:
		return file.Close()
	}
	return nil
}

// Summarize adds up the entries of all segments of a map output. It returns the sizes of the buckets in ascending
// order; the partitions with more than model.HotFraction of the bytes, in the order of their keys; and the number of
// different partitions. Shared partitions only count for their bucket.
func Summarize(segments ...[]Entry) (buckets []model.BucketSize, hot []model.ValueSize, values int64) {
	var parts []model.ValueSize
	var total int64
	for _, entries := range segments {
		for i := range entries {
			e := &entries[i]
			total += e.Length
			if i > 0 && entries[i-1].Key == e.Key {
				last := &parts[len(parts)-1]
				last.Rows, last.Bytes = last.Rows+e.Rows, last.Bytes+e.Length
				continue
			}
			parts = append(parts, model.ValueSize{Key: e.Key, Rows: e.Rows, Bytes: e.Length})
		}
	}
	slices.SortStableFunc(parts, func(a, b model.ValueSize) int { return a.Key.Compare(b.Key) })
	for i := 0; i < len(parts); {
		p := parts[i]
		for i++; i < len(parts) && parts[i].Key == p.Key; i++ {
			p.Rows, p.Bytes = p.Rows+parts[i].Rows, p.Bytes+parts[i].Bytes
		}
		if !p.Key.Shared() {
			values++
		}
		if n := len(buckets); n > 0 && buckets[n-1].Bucket == p.Key.Bucket {
			buckets[n-1].Rows += p.Rows
			buckets[n-1].Bytes += p.Bytes
		} else {
			buckets = append(buckets, model.BucketSize{Bucket: p.Key.Bucket, Rows: p.Rows, Bytes: p.Bytes})
		}
		if float64(p.Bytes) > model.HotFraction*float64(total) && !p.Key.Shared() {
			hot = append(hot, p)
		}
	}
	return buckets, hot, values
}
