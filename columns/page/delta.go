package page

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/vector"
)

// Limits of DELTA_BINARY_PACKED. Writers use blocks of 128 values in 4 miniblocks.
const (
	maxDeltaBlock = 1 << 16
	deltaBlock    = 128
	deltaMini     = 32
)

// delta appends numbers in DELTA_BINARY_PACKED.
func (d *Decoder) delta(p *open, v *vector.Vector) error {
	if t := d.leaf.PhysicalType(); t != parquet.Types.Int32 && t != parquet.Types.Int64 {
		return corruptf("DELTA_BINARY_PACKED for values of type %s", t)
	}
	numbers := &d.cursors.numbers
	if p.begins() {
		if err := numbers.begin(p.values, p.total); err != nil {
			return err
		}
	}
	d.packed = slices.Grow(d.packed[:0], p.present*d.width)[:p.present*d.width]
	out := d.packed
	at := 0
	width := d.width
	err := numbers.read(p.present, func(x int64) {
		if width == 8 {
			binary.LittleEndian.PutUint64(out[at:], uint64(x))
		} else {
			binary.LittleEndian.PutUint32(out[at:], uint32(x))
		}
		at += width
	})
	if err != nil {
		return err
	}
	return d.spread(p, v, out)
}

// deltaNumbers decodes numbers in DELTA_BINARY_PACKED, some at a time. The format is: block size, miniblocks per block,
// number of values and first value; then blocks, each with the smallest delta, one bit width per miniblock, and the
// miniblocks that have values.
type deltaNumbers struct {
	r              deltaReader
	minis, perMini int
	value          int64 // the last one that was read, or the first one
	begun          bool  // the first value was read

	least  int64  // smallest delta of the block
	widths []byte // of the miniblocks of the block that follow
	packed []byte // the current miniblock
	width  int
	at     int // deltas of the miniblock that were read
}

// begin reads the header of n numbers.
func (x *deltaNumbers) begin(b []byte, n int) error {
	*x = deltaNumbers{r: deltaReader{b: b}}
	block := x.r.uvarint()
	minis := x.r.uvarint()
	total := x.r.uvarint()
	x.value = x.r.varint()
	switch {
	case len(b) == 0 && n == 0:
		return nil
	case x.r.bad:
		return corruptf("the header of delta-coded numbers is truncated")
	case total != uint64(n):
		return corruptf("%d delta-coded numbers for %d values", total, n)
	case n == 0:
		return nil
	case block == 0 || block > maxDeltaBlock || minis == 0 || minis > block/8 || block%minis != 0 || block/minis%8 != 0:
		return corruptf("delta-coded numbers in %d miniblocks of a block of %d", minis, block)
	}
	x.minis, x.perMini = int(minis), int(block/minis)
	x.at = x.perMini
	return nil
}

// read passes the next n numbers to put. If put is nil they are skipped, and later numbers cannot be read.
func (x *deltaNumbers) read(n int, put func(int64)) error {
	if n > 0 && !x.begun {
		x.begun = true
		if put != nil {
			put(x.value)
		}
		n--
	}
	for n > 0 {
		if x.at == x.perMini {
			if err := x.nextMiniblock(); err != nil {
				return err
			}
		}
		count := min(x.perMini-x.at, n)
		for i := x.at; put != nil && i < x.at+count; i++ {
			x.value += x.least + int64(bitsAt(x.packed, i*x.width, x.width))
			put(x.value)
		}
		x.at += count
		n -= count
	}
	return nil
}

// nextMiniblock begins a miniblock. It is called only if a number follows, because writers omit miniblocks without one.
func (x *deltaNumbers) nextMiniblock() error {
	if len(x.widths) == 0 {
		x.least = x.r.varint()
		x.widths = x.r.take(x.minis)
		if x.r.bad {
			return corruptf("a block of delta-coded numbers is truncated")
		}
	}
	x.width, x.widths = int(x.widths[0]), x.widths[1:]
	x.packed, x.at = x.r.take(x.perMini*x.width/8), 0
	if x.r.bad || x.width > 64 {
		return corruptf("a miniblock of %d-bit deltas is truncated", x.width)
	}
	return nil
}

// beginBefore is begin for numbers that other bytes follow. It returns these bytes.
func (x *deltaNumbers) beginBefore(b []byte, n int) (rest []byte, err error) {
	if err := x.begin(b, n); err != nil {
		return nil, err
	}
	end := *x
	err = end.read(n, nil)
	return end.r.b, err
}

// bitsAt returns the number of width bits, at most 64, that begins at the given bit of b.
func bitsAt(b []byte, bit, width int) uint64 {
	if width == 0 {
		return 0
	}
	var window [16]byte
	copy(window[:9], b[bit>>3:])
	shift := bit & 7
	x := binary.LittleEndian.Uint64(window[:]) >> shift
	if shift > 0 {
		x |= uint64(window[8]) << (64 - shift)
	}
	if width < 64 {
		x &= 1<<width - 1
	}
	return x
}

// deltaReader reads varints. After an error bad stays set.
type deltaReader struct {
	b   []byte
	bad bool
}

func (r *deltaReader) uvarint() uint64 {
	v, n := binary.Uvarint(r.b)
	if n <= 0 {
		r.bad, r.b = true, nil
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *deltaReader) varint() int64 {
	u := r.uvarint()
	return int64(u>>1) ^ -int64(u&1)
}

func (r *deltaReader) take(n int) []byte {
	if n > len(r.b) {
		r.bad, r.b = true, nil
		return nil
	}
	b := r.b[:n]
	r.b = r.b[n:]
	return b
}

// deltaArrays appends byte arrays whose lengths are delta-coded (DELTA_LENGTH_BYTE_ARRAY). In DELTA_BYTE_ARRAY each
// array also has the length of the prefix that it shares with the previous one.
func (d *Decoder) deltaArrays(p *open, v *vector.Vector, e parquet.Encoding) error {
	shared := e == parquet.Encodings.DeltaByteArray
	if t := d.leaf.PhysicalType(); t != parquet.Types.ByteArray && (t != parquet.Types.FixedLenByteArray || !shared) {
		return corruptf("%s for values of type %s", e, t)
	}
	arrays := &d.cursors.arrays
	if p.begins() {
		if err := arrays.begin(p.values, p.total, shared); err != nil {
			return err
		}
	}
	d.numbers = slices.Grow(d.numbers[:0], 2*p.present)[:2*p.present]
	prefixes, lengths := d.numbers[:p.present], d.numbers[p.present:]
	clear(prefixes)
	if shared {
		if err := arrays.prefixes.readLengths(prefixes); err != nil {
			return err
		}
	}
	if err := arrays.lengths.readLengths(lengths); err != nil {
		return err
	}
	if d.width > 0 {
		d.packed = d.packed[:0]
		if err := arrays.join(&d.packed, prefixes, lengths, d.width, nil); err != nil {
			return err
		}
		return d.spread(p, v, d.packed)
	}
	vals := &v.Values
	at := len(vals.Pos)
	vals.Pos = kernel.Grow(vals.Pos, p.n)[:at+p.n]
	clear(vals.Pos[at:]) // position 0 has the empty array, which stands for a missing value
	k := 0
	return arrays.join(&vals.Data, prefixes, lengths, 0, func(pos uint32) {
		for p.def != nil && p.def[k] != d.maxDef {
			k++
		}
		vals.Pos[at+k] = pos
		k++
	})
}

// deltaBytes is the rest of the delta-coded byte arrays of a page.
type deltaBytes struct {
	prefixes, lengths deltaNumbers
	suffixes          []byte
	last              []byte // a copy of the previous array
}

// begin finds the parts of n arrays. shared states that they have prefixes.
func (a *deltaBytes) begin(b []byte, n int, shared bool) (err error) {
	if shared {
		if b, err = a.prefixes.beginBefore(b, n); err != nil {
			return err
		}
	}
	a.last = nil
	a.suffixes, err = a.lengths.beginBefore(b, n)
	return err
}

// join appends the next byte arrays to data. If width is not 0 all have width bytes and no length; otherwise they are
// in PLAIN form, and place is called with the position of each.
func (a *deltaBytes) join(data *[]byte, prefixes, lengths []uint32, width int, place func(uint32)) error {
	last, suffixes := a.last, a.suffixes
	for i, size := range lengths {
		shared := int(prefixes[i])
		whole := shared + int(size)
		switch {
		case shared > len(last):
			return corruptf("a byte array shares %d bytes with an array of %d", shared, len(last))
		case uint64(size) > uint64(len(suffixes)):
			return corruptf("a byte array claims %d bytes but only %d are left", size, len(suffixes))
		case width > 0 && whole != width:
			return corruptf("a value of %d bytes in a column with values of %d", whole, width)
		case len(*data)+whole+4 > maxVectorBytes:
			return errTooLarge
		}
		if width == 0 {
			place(uint32(len(*data)))
			*data = binary.LittleEndian.AppendUint32(*data, uint32(whole))
		}
		at := len(*data)
		*data = append(*data, last[:shared]...)
		*data = append(*data, suffixes[:size]...)
		last, suffixes = (*data)[at:], suffixes[size:]
	}
	a.last, a.suffixes = slices.Clone(last), suffixes
	return nil
}

// readLengths fills out with the next numbers, which are lengths of byte arrays.
func (x *deltaNumbers) readLengths(out []uint32) error {
	i := 0
	bad := false
	err := x.read(len(out), func(n int64) {
		bad = bad || n < 0 || n > MaxBytes
		out[i] = uint32(n)
		i++
	})
	if err == nil && bad {
		err = corruptf("a byte array of an invalid length")
	}
	return err
}

// runLength appends booleans in RLE.
func (d *Decoder) runLength(p *open, v *vector.Vector) error {
	if !d.boolean {
		return corruptf("RLE for values of type %s", d.leaf.PhysicalType())
	}
	d.packed = slices.Grow(d.packed[:0], p.present)[:p.present]
	if p.present > 0 && p.begins() {
		if len(p.values) < 4 || uint64(binary.LittleEndian.Uint32(p.values)) > uint64(len(p.values)-4) {
			return corruptf("run lengths are truncated")
		}
		d.cursors.booleans = runs[uint8]{src: p.values[4 : 4+binary.LittleEndian.Uint32(p.values)], width: 1}
	}
	if err := d.cursors.booleans.read(d.packed); err != nil {
		return err
	}
	return d.spread(p, v, d.packed)
}

// streamSplit appends a page in BYTE_STREAM_SPLIT: the first bytes of all values, then their second bytes, and so on.
func (d *Decoder) streamSplit(p *open, v *vector.Vector) error {
	w := d.width
	if w == 0 || d.boolean {
		return corruptf("BYTE_STREAM_SPLIT for values of type %s", d.leaf.PhysicalType())
	}
	if uint64(len(p.values)) < uint64(p.total)*uint64(w) {
		return corruptf("%d bytes for %d values of %d bytes", len(p.values), p.total, w)
	}
	d.packed = slices.Grow(d.packed[:0], p.present*w)[:p.present*w]
	for k := range w {
		for i, b := range p.values[k*p.total+p.before:][:p.present] {
			d.packed[i*w+k] = b
		}
	}
	return d.spread(p, v, d.packed)
}

// AppendDelta encodes numbers in DELTA_BINARY_PACKED. vals hold them in PLAIN form, width bytes each.
func AppendDelta(dst, vals []byte, width int) []byte {
	n := len(vals) / width
	dst = binary.AppendUvarint(dst, deltaBlock)
	dst = binary.AppendUvarint(dst, deltaBlock/deltaMini)
	dst = binary.AppendUvarint(dst, uint64(n))
	if n == 0 {
		return append(dst, 0)
	}
	at := func(i int) int64 {
		if width == 8 {
			return int64(binary.LittleEndian.Uint64(vals[i*8:]))
		}
		return int64(int32(binary.LittleEndian.Uint32(vals[i*4:])))
	}
	last := at(0)
	dst = binary.AppendVarint(dst, last)
	var deltas [deltaBlock]int64
	for i := 1; i < n; {
		k := min(deltaBlock, n-i)
		least := int64(0)
		for j := range k {
			x := at(i + j)
			delta := x - last
			if width == 4 {
				delta = int64(int32(delta)) // deltas of 32-bit numbers overflow like the numbers
			}
			deltas[j] = delta
			last = x
			if j == 0 || delta < least {
				least = delta
			}
		}
		dst = appendDeltaBlock(dst, deltas[:k], least)
		i += k
	}
	return dst
}

// appendDeltaBlock writes one block. The last miniblock is padded with zeros; miniblocks without values are omitted.
func appendDeltaBlock(dst []byte, deltas []int64, least int64) []byte {
	dst = binary.AppendVarint(dst, least)
	widths := len(dst)
	dst = append(dst, make([]byte, deltaBlock/deltaMini)...)
	for m := 0; m*deltaMini < len(deltas); m++ {
		mini := deltas[m*deltaMini : min((m+1)*deltaMini, len(deltas))]
		or := uint64(0)
		for _, x := range mini {
			or |= uint64(x) - uint64(least)
		}
		w := bits.Len64(or)
		dst[widths+m] = byte(w)
		end := len(dst) + deltaMini*w/8
		dst = grow(dst, deltaMini*w/8+16)
		var acc uint64
		n := 0 // number of bits in acc
		for _, x := range mini {
			y := uint64(x) - uint64(least)
			acc |= y << n
			n += w
			if n >= 64 {
				dst = binary.LittleEndian.AppendUint64(dst, acc)
				n -= 64
				acc = 0
				if n > 0 {
					acc = y >> (w - n)
				}
			}
		}
		for len(dst) < end {
			dst = append(dst, byte(acc))
			acc >>= 8
		}
	}
	return dst
}
