package datafile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/inputerr"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// A deletion vector is a magic number and a list of Roaring bitmaps, each for 2^32 positions. Both formats use
// portableMagic; Delta's first writers used nativeMagic. All numbers in a vector are little-endian.
const (
	portableMagic = 1681511377 // a count of 8 bytes; before each bitmap, the high half of its positions
	nativeMagic   = 1681511376 // a count of 4 bytes; before each bitmap, its size
	// frameBytes are the size before a vector in a file and the CRC-32 after it. These two are big-endian.
	frameBytes = 8
)

var errShortVector = errors.New("it ends too early")

// addVector adds the positions in the deletion vector of a file with a number of rows.
func addVector(fsys vfs.FS, f *File, rows int64, to unify.Deleted) (err error) {
	v := f.Table.Vector
	data := v.Inline
	path, where := f.Path, "the deletion vector of "+f.Path
	if v.Path != "" {
		path, where = v.Path, fmt.Sprintf("%s: %s, at byte %d", v.Path, where, v.Offset)
		data, err = readVector(fsys, v)
	}
	if err == nil {
		err = decodeVector(data, v.Rows, rows, to)
	}
	if err != nil {
		return deleteError(path, inputerr.Failure(where, err))
	}
	return nil
}

// readVector reads a vector from its file, and verifies its size and its checksum.
func readVector(fsys vfs.FS, v *model.DeletionVector) (_ []byte, err error) {
	f, err := fsys.Open(v.Path)
	if err != nil {
		return nil, &inputerr.ReadError{Err: err}
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	st, err := f.Stat()
	if err != nil {
		return nil, &inputerr.ReadError{Err: err}
	}
	if v.Offset < 0 || v.Bytes < 0 || v.Offset > st.Size() || v.Bytes > st.Size()-v.Offset-frameBytes {
		return nil, fmt.Errorf("its %d bytes are not inside the file, which has %d", v.Bytes, st.Size())
	}
	b := make([]byte, v.Bytes+frameBytes)
	if n, err := f.ReadAt(b, v.Offset); n < len(b) {
		return nil, &inputerr.ReadError{Err: err}
	}
	data := b[4 : len(b)-4]
	if size := binary.BigEndian.Uint32(b); int64(size) != v.Bytes {
		return nil, fmt.Errorf("it has %d bytes, but the table records %d", size, v.Bytes)
	}
	if crc32.ChecksumIEEE(data) != binary.BigEndian.Uint32(b[len(b)-4:]) {
		return nil, errors.New("its checksum is wrong")
	}
	return data, nil
}

// decodeVector adds the positions of a vector that deletes count of the rows of a file.
func decodeVector(data []byte, count, rows int64, to unify.Deleted) (err error) {
	defer inputerr.RecoverInto(&err, "decoding a bitmap")
	magic, bitmaps, data, err := cutVectorHeader(data)
	if err != nil {
		return err
	}
	found := int64(0)
	for i := range bitmaps {
		if len(data) < 4 {
			return errShortVector
		}
		high := i
		if magic == portableMagic {
			high = uint64(binary.LittleEndian.Uint32(data))
		}
		bitmap := roaring.New()
		size, err := bitmap.FromBuffer(data[4:])
		if err != nil {
			return fmt.Errorf("bitmap %d: %w", i, err)
		}
		data = data[4+size:]
		for low := range roaring.Values(bitmap) {
			position := high<<32 | uint64(low)
			if position >= uint64(rows) {
				return fmt.Errorf("it deletes position %d, but the data file has %d rows", position, rows)
			}
			to.Add(int64(position))
			found++
		}
	}
	if found != count {
		return fmt.Errorf("it deletes %d rows, but the table records %d", found, count)
	}
	return nil
}

// cutVectorHeader returns the magic number of a vector, the number of its bitmaps, and their bytes.
func cutVectorHeader(data []byte) (magic uint32, bitmaps uint64, rest []byte, err error) {
	if len(data) < 8 {
		return 0, 0, nil, errShortVector
	}
	magic = binary.LittleEndian.Uint32(data)
	switch {
	case magic == nativeMagic:
		return magic, uint64(binary.LittleEndian.Uint32(data[4:])), data[8:], nil
	case magic != portableMagic:
		return 0, 0, nil, fmt.Errorf("its magic number %d is not that of a deletion vector", magic)
	case len(data) < 12:
		return 0, 0, nil, errShortVector
	}
	return magic, binary.LittleEndian.Uint64(data[4:]), data[12:], nil
}
