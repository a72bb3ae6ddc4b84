package gunzip

import "encoding/binary"

// block begins the next block.
func (z *Reader) block() error {
	if z.final {
		return z.trailer()
	}
	z.final = z.take(1) == 1
	z.next = (*Reader).symbols
	ok := false
	switch z.take(2) {
	case 0:
		z.take(-z.pos & 7)
		z.stored, z.next = z.take(16), (*Reader).copyStored
		ok = z.take(16) == z.stored^0xffff
	case 1:
		ok = z.fixedCodes()
	case 2:
		ok = z.ownCodes()
	}
	if !ok {
		return z.corrupt()
	}
	return z.unlessTruncated(nil)
}

// copyStored continues a block without compression.
func (z *Reader) copyStored() error {
	if z.stored == 0 {
		return z.block()
	}
	z.fill(1)
	n := copy(z.out[z.written:min(z.limit, z.written+z.stored)], z.in[z.pos/8:z.end])
	z.pos += 8 * max(n, 1)
	z.written += n
	z.stored -= n
	return z.unlessTruncated(nil)
}

func (z *Reader) setCodes(literals, distances []uint8) bool {
	return z.literals.build(literals, literalEntries[:], literalBits) &&
		z.distances.build(distances, distanceEntries[:], distanceBits)
}

// fixedCodes sets the codes that the format defines.
func (z *Reader) fixedCodes() bool {
	var lengths [numLiterals + numDistances]uint8
	at := 0
	for _, run := range [][2]uint8{{144, 8}, {112, 9}, {24, 7}, {8, 8}, {numDistances, 5}} {
		for range run[0] {
			lengths[at] = run[1]
			at++
		}
	}
	return z.setCodes(lengths[:numLiterals], lengths[numLiterals:])
}

// lengthOrder is the order of the symbols of the code in which a block states its other codes.
var lengthOrder = [...]uint8{16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15}

// ownCodes reads the codes of a block, and reports whether they are valid.
func (z *Reader) ownCodes() bool {
	const lengthBits = 7
	literals := z.take(5) + 257
	distances := z.take(5) + 1
	var own [len(lengthOrder)]uint8
	for _, symbol := range lengthOrder[:z.take(4)+4] {
		own[symbol] = uint8(z.take(3))
	}
	if literals > numLiterals-2 || distances > numDistances-2 || !z.literals.build(own[:], literalEntries[:], lengthBits) {
		return false
	}
	lengths := make([]uint8, 0, numLiterals+numDistances)
	for len(lengths) < literals+distances {
		e := z.literals.find(z.peek(), lengthBits)
		z.pos += e.bits()
		length, times := e.literal(), 1
		switch {
		case e&isLiteral == 0, length == 16 && len(lengths) == 0:
			return false
		case length == 16:
			length, times = lengths[len(lengths)-1], 3+z.take(2)
		case length == 17:
			length, times = 0, 3+z.take(3)
		case length == 18:
			length, times = 0, 11+z.take(7)
		}
		for range times {
			lengths = append(lengths, length)
		}
	}
	return len(lengths) == literals+distances && z.setCodes(lengths[:literals], lengths[literals:])
}

// symbols continues a compressed block.
func (z *Reader) symbols() error {
	z.fill(2 * inSpare)
	if !z.portable && !z.fastSymbols() {
		return z.corrupt()
	}
	last := 8 * z.end // position up to which a symbol may begin
	if z.srcErr == nil {
		last -= 64
	}
	switch z.portableSymbols(last) {
	case isEnd:
		z.next = (*Reader).block
	case isInvalid:
		return z.corrupt()
	}
	return z.unlessTruncated(nil)
}

// portableSymbols decodes symbols up to a position or the limit, and returns 0; or else isEnd or isInvalid.
func (z *Reader) portableSymbols(last int) (stop entry) {
	b, end := z.buffers, 8*z.end
	pos, at := z.pos, z.written
	load := func() uint64 { return binary.LittleEndian.Uint64(b.in[pos>>3:pos>>3+8]) >> (pos & 7) }
	// The bits that the previous symbol has left select the next entry, so the look-up does not wait for a load.
	left := load()
	for pos <= last && at < z.limit {
		e, word := b.literals[left%(1<<literalBits)], load()
		if e&isLink != 0 {
			e = b.literals.find(word, literalBits)
		}
		pos += e.bits()
		left = word >> e.bits()
		if e&isLiteral != 0 && pos <= end {
			b.out[at] = e.literal()
			at++
			continue
		}
		if e&(isEnd|isInvalid) != 0 {
			stop = e & (isEnd | isInvalid)
			break
		}
		length := e.value(word)
		e, word = b.distances[left%(1<<distanceBits)], load()
		if e&isLink != 0 {
			e = b.distances.find(word, distanceBits)
		}
		pos += e.bits()
		left = word >> e.bits()
		from := at - e.value(word)
		if e&isInvalid != 0 || from < z.first || pos > end {
			stop = isInvalid
			break
		}
		if length <= 16 && at-from >= length {
			*(*[16]byte)(b.out[at : at+16]) = [16]byte(b.out[from : from+16])
			at += length
			continue
		}
		for to := at + length; at < to; {
			at += copy(b.out[at:to], b.out[from:at])
		}
	}
	z.pos, z.written = pos, at
	return stop
}
