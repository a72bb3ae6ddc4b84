package textfile

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/gunzip"
	"github.com/sluice-engine/sluice/internal/parallel"
)

// An Output compresses its blocks independently, so its file can be read in sections. Their beginnings are found by a
// search for some bytes, which may also occur by chance. Such a section does not decode, or has the wrong checksum.

const (
	sectionBytes = 2 << 20
	// searchedBytes is more than most compressed blocks. A section is longer if none begins within them.
	searchedBytes = 512 << 10
	// sectionsAtOnce limits the memory of the decoders.
	sectionsAtOnce = 16

	flushedDeflate = "\x00\x00\xff\xff" // ends each block
	zstdFrame      = "\x28\xb5\x2f\xfd" // begins each block
	gzipSumBytes   = 8                  // the checksum and the length of the text
)

// countSections counts the sections of a compressed file side by side. It returns nil if the file has only one, or if
// anything is wrong. Reading it as a whole then finds the right error.
func countSections(ctx context.Context, src record.Source, codec Compression, quote byte, threads int) []ends {
	if threads < 2 || src.Size < 2*sectionBytes || (codec != Gzip && codec != Zstd) {
		return nil
	}
	cuts, err := findSections(src, codec)
	if err != nil || len(cuts) < 3 {
		return nil
	}
	counts, sums := make([]ends, len(cuts)-1), make([]textSum, len(cuts)-1)
	err = parallel.Each(ctx, min(threads, sectionsAtOnce), len(counts), func(i int) error {
		section := io.NewSectionReader(src, cuts[i], cuts[i+1]-cuts[i])
		buf := make([]byte, CachedBytes)
		if codec == Zstd {
			z, err := zstd.NewReader(section, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(1<<20))
			if err != nil {
				return err
			}
			defer z.Close()
			return counts[i].read(ctx, z, buf, quote)
		}
		// The section becomes a file of its own, whose checksum is not known.
		z, err := gunzip.NewReader(io.MultiReader(strings.NewReader(gzipHeader), section,
			strings.NewReader(gzipLastBlock), bytes.NewReader(make([]byte, gzipSumBytes))))
		if err != nil {
			return err
		}
		if err = counts[i].read(ctx, io.TeeReader(z, &sums[i]), buf, quote); errors.Is(err, gzip.ErrChecksum) {
			err = nil
		}
		return errors.Join(err, z.Close())
	})
	if err != nil || (codec == Gzip && !framesText(src, sums)) {
		return nil
	}
	return counts
}

// findSections returns the beginning of each section, and the end of the last one.
func findSections(src record.Source, codec Compression) ([]int64, error) {
	cuts, end := []int64{0}, src.Size
	mark, skipped := zstdFrame, 0
	if codec == Gzip {
		cuts[0] = int64(len(gzipHeader))
		end -= int64(len(gzipLastBlock) + gzipSumBytes)
		mark, skipped = flushedDeflate, len(flushedDeflate)
	}
	buf := make([]byte, searchedBytes)
	for at := int64(sectionBytes); at+searchedBytes < end; at += sectionBytes {
		if err := src.ReadFull(buf, at); err != nil {
			return nil, err
		}
		if i := bytes.Index(buf, []byte(mark)); i >= 0 {
			cuts = append(cuts, at+int64(i+skipped))
		}
	}
	return append(cuts, end), nil
}

// framesText reports whether a gzip file begins and ends as that of an Output with the text of some sections.
func framesText(src record.Source, sections []textSum) bool {
	var all textSum
	for _, s := range sections {
		all.add(s)
	}
	le := binary.LittleEndian
	want := le.AppendUint32(le.AppendUint32([]byte(gzipLastBlock), all.crc), uint32(all.length))
	head, tail := make([]byte, len(gzipHeader)), make([]byte, len(want))
	err := errors.Join(src.ReadFull(head, 0), src.ReadFull(tail, src.Size-int64(len(tail))))
	return err == nil && string(head) == gzipHeader && bytes.Equal(tail, want)
}

// textSum is the checksum and the length of what is written to it.
type textSum struct {
	crc    uint32
	length int64
}

func (s *textSum) Write(text []byte) (int, error) {
	s.crc = crc32.Update(s.crc, crc32.IEEETable, text)
	s.length += int64(len(text))
	return len(text), nil
}

// add appends the text of another sum. Each of its bytes multiplies the checksum so far by x^8.
func (s *textSum) add(next textSum) {
	power := uint32(1) << (31 - 8)
	for n := next.length; n > 0; n >>= 1 {
		if n&1 != 0 {
			s.crc = multiply(s.crc, power)
		}
		power = multiply(power, power)
	}
	s.crc ^= next.crc
	s.length += next.length
}

// multiply returns the product of two polynomials modulo that of the checksum. The highest bit stands for x^0.
func multiply(a, b uint32) (product uint32) {
	for ; a != 0; a <<= 1 {
		product ^= b * (a >> 31)
		b = b>>1 ^ crc32.IEEE*(b&1)
	}
	return product
}
