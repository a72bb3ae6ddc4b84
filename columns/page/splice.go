package page

import "encoding/binary"

// MaxSplicedBytes limits the bytes that Splice puts before a body. They are one literal of Snappy whose length has two
// bytes, or one block of zstd.
const MaxSplicedBytes = 64 << 10

// Splice puts bytes before a compressed body without compressing it again. stored must be a body that decompresses to
// size bytes, and has no extension of its format. The new body is head, which is appended to dst, followed by rest,
// which is a part of stored. ok is false if the codec or the form of the body does not permit that.
//
// Matches refer to earlier bytes by their distance, so they keep their meaning after any prefix.
func (c Codec) Splice(dst, prefix, stored []byte, size int) (head, rest []byte, ok bool) {
	if len(prefix) > MaxSplicedBytes || size > MaxBytes-len(prefix) {
		return nil, nil, false
	}
	switch c {
	case None:
		return append(dst, prefix...), stored, true
	case Snappy:
		return spliceSnappy(dst, prefix, stored, size)
	case Zstd:
		return spliceZstd(dst, prefix, stored, size)
	case Gzip:
		return dst, stored, len(prefix) == 0 && isOneMember(stored, size)
	case LZ4:
		return dst, stored, len(prefix) == 0
	}
	return nil, nil, false
}

// longLiteral is the tag of a Snappy literal whose length - 1 is in the next two bytes.
const longLiteral = 61 << 2

// longerLiteral is the tag of a literal whose length - 1 is in the next three bytes, and so at most maxLiteralBytes.
const (
	longerLiteral   = 62 << 2
	maxLiteralBytes = 1 << 24
)

// appendOnlyLiteral appends the beginning of a Snappy block whose size bytes, at least one, follow uncompressed.
func appendOnlyLiteral(dst []byte, size int) []byte {
	dst = binary.AppendUvarint(dst, uint64(size))
	return binary.LittleEndian.AppendUint32(dst, uint32(size-1)<<8|longerLiteral)
}

// spliceSnappy makes a block of the new length, one literal, and the old elements.
func spliceSnappy(dst, prefix, stored []byte, size int) (head, rest []byte, ok bool) {
	stated, n := binary.Uvarint(stored)
	if n <= 0 || stated != uint64(size) {
		return nil, nil, false
	}
	dst = binary.AppendUvarint(dst, uint64(len(prefix)+size))
	if len(prefix) > 0 {
		dst = binary.LittleEndian.AppendUint16(append(dst, longLiteral), uint16(len(prefix)-1))
	}
	return append(dst, prefix...), stored[n:], true
}

// The parts of a zstd frame that a splice reads and writes; see RFC 8878, section 3.1.1.
const (
	frameMagic        = 0xfd2fb528
	descriptorAt      = 4
	hasChecksum       = 1 << 2 // in the descriptor of a frame
	isSingleSegment   = 1 << 5
	splicedDescriptor = 2<<6 | isSingleSegment // the size of the content has four bytes
	checksumBytes     = 4
	blockHeaderBytes  = 3
	repeatedBlock     = 1 // type of a block that stores one byte, and in its header how often it occurs
	maxBlockBytes     = 128 << 10
)

// spliceZstd makes a frame of a new header, one raw block, and the old blocks. A raw block changes neither the repeat
// offsets nor the entropy tables, so the first old block begins in the state of a new frame. The window of the new
// frame is its whole content, which includes every match. It has no checksum: the old one was verified when the body
// was decompressed, and the page has a CRC.
func spliceZstd(dst, prefix, stored []byte, size int) (head, rest []byte, ok bool) {
	size += len(prefix)
	rest, ok = zstdBlocks(stored, min(size, maxBlockBytes))
	if !ok {
		return nil, nil, false
	}
	le := binary.LittleEndian
	dst = le.AppendUint32(append(le.AppendUint32(dst, frameMagic), splicedDescriptor), uint32(size))
	if len(prefix) > 0 {
		dst = le.AppendUint32(dst, uint32(len(prefix))<<3)[:len(dst)+blockHeaderBytes]
	}
	return append(dst, prefix...), rest, true
}

// zstdBlocks returns the blocks of a body that is exactly one frame without a dictionary. A block may not be larger
// than the window of its frame, so ok is also false if one has more than maxBlock bytes.
func zstdBlocks(stored []byte, maxBlock int) (blocks []byte, ok bool) {
	if len(stored) <= descriptorAt || binary.LittleEndian.Uint32(stored) != frameMagic {
		return nil, false
	}
	descriptor := stored[descriptorAt]
	if dictionaryField := descriptor & 3; dictionaryField != 0 {
		return nil, false
	}
	sizeBytes := [4]int{0, 2, 4, 8}[descriptor>>6]
	start := descriptorAt + 1 + 1 + sizeBytes // with the size of the window
	if descriptor&isSingleSegment != 0 {
		start = descriptorAt + 1 + max(sizeBytes, 1)
	}
	end := start
	for last := false; !last; {
		if end > len(stored)-blockHeaderBytes {
			return nil, false
		}
		header := int(stored[end]) | int(stored[end+1])<<8 | int(stored[end+2])<<16
		last = header&1 != 0
		n := header >> 3
		if n > maxBlock {
			return nil, false
		}
		if header>>1&3 == repeatedBlock {
			n = 1
		}
		end += blockHeaderBytes + n
	}
	after := 0
	if descriptor&hasChecksum != 0 {
		after = checksumBytes
	}
	if end+after != len(stored) {
		return nil, false
	}
	return stored[start:end], true
}

// isOneMember reports whether the last member of a gzip stream has all of its content. Some readers ignore further
// members.
func isOneMember(stored []byte, size int) bool {
	return len(stored) >= 4 && binary.LittleEndian.Uint32(stored[len(stored)-4:]) == uint32(size)
}
