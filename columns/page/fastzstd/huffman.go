package fastzstd

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"unsafe"
)

// maxCodeBits limits the length of a Huffman code (4.2.1).
const maxCodeBits = 11

// huffman is the Huffman code of the literals of one block.
type huffman struct {
	counts  [256]uint32
	counted int // the sum of counts
	codes   [256]code
	packed  [256]uint16 // the same codes, with their lengths in the highest four bits
	raised  [256]uint64 // the same codes in the highest bits, with their lengths in the lowest four
	weights [256]uint8  // 0 for a byte that does not occur; the longest codes have 1, and each bit less adds one
	highest int         // the highest byte that occurs
	table   table       // for the weights
}

// code is the bits of a byte. The assembly depends on the fields.
type code struct{ value, length uint16 }

// The sample of at least minSampled literals is the first sampleBytes of every samplePeriod. The period is no multiple
// of the usual sizes of vectors.
const (
	minSampled   = 64 << 10
	sampleBytes  = 1 << 10
	samplePeriod = 7*sampleBytes + 8
)

// count counts the bytes of literals, and returns how many different ones there are. If a sample has all bytes, as it
// does for floats, the others are not counted: its code fits them too, and is about 0.2 % longer than the best one.
func (h *huffman) count(literals []byte) (used int) {
	var t tally
	if len(literals) < minSampled {
		t.add(literals)
		return h.sum(&t)
	}
	for part := range slices.Chunk(literals, samplePeriod) {
		t.add(part[:min(len(part), sampleBytes)])
	}
	if h.sum(&t) == len(h.counts) {
		return len(h.counts)
	}
	for part := range slices.Chunk(literals, samplePeriod) {
		t.add(part[min(len(part), sampleBytes):])
	}
	return h.sum(&t)
}

// tally counts bytes in four tables, so that an increment does not wait for the previous one.
type tally [4][256]uint32

func (t *tally) add(literals []byte) {
	for ; len(literals) >= 8; literals = literals[8:] {
		low, high := binary.LittleEndian.Uint32(literals), binary.LittleEndian.Uint32(literals[4:])
		t[0][byte(low)]++
		t[1][byte(low>>8)]++
		t[2][byte(low>>16)]++
		t[3][low>>24]++
		t[0][byte(high)]++
		t[1][byte(high>>8)]++
		t[2][byte(high>>16)]++
		t[3][high>>24]++
	}
	for _, b := range literals {
		t[0][b]++
	}
}

// sum takes the counts of a tally, and returns how many different bytes it has.
func (h *huffman) sum(t *tally) (used int) {
	counted := uint32(0)
	for b := range h.counts {
		h.counts[b] = t[0][b] + t[1][b] + t[2][b] + t[3][b]
		counted += h.counts[b]
		if h.counts[b] > 0 {
			used++
			h.highest = b
		}
	}
	h.counted = int(counted)
	return used
}

// nearlyRandom reports whether two counted literals are equal less often than with 7.75 random bits. No code then
// saves a quarter of a bit for each.
func (h *huffman) nearlyRandom() bool {
	const values = 215 // of 7.75 bits
	pairs := 0
	for _, count := range h.counts {
		pairs += int(count) * (int(count) - 1)
	}
	return pairs*values < h.counted*(h.counted-1)
}

// build makes the code for the counts of at least two bytes, and returns the coded size of the counted ones.
func (h *huffman) build() (size int) {
	var room [256]uint32
	leaves := room[:0] // each count with its byte, ascending
	for b, n := range h.counts[:h.highest+1] {
		if n > 0 {
			leaves = append(leaves, n<<8|uint32(b))
		}
	}
	sortByCount(leaves)
	numCodes := codeLengths(leaves)
	longest := maxCodeBits
	for numCodes[longest] == 0 {
		longest--
	}
	// Longer codes have the lower values, and codes of one length are in the order of their bytes (4.2.1.3).
	var next [maxCodeBits + 1]uint16
	clear(h.weights[:])
	value := 0
	for length := longest; length > 0; length-- {
		for _, leaf := range leaves[:numCodes[length]] {
			h.weights[byte(leaf)] = uint8(longest + 1 - length)
			size += int(leaf>>8) * length
		}
		leaves = leaves[numCodes[length]:]
		next[length] = uint16(value)
		value = (value + numCodes[length]) / 2
	}
	for b, weight := range h.weights[:h.highest+1] {
		if weight > 0 {
			length := longest + 1 - int(weight)
			h.codes[b] = code{value: next[length], length: uint16(length)}
			h.packed[b] = uint16(length)<<12 | next[length]
			h.raised[b] = uint64(next[length])<<(64-length) | uint64(length)
			next[length]++
		}
	}
	return size / 8
}

// sortByCount sorts leaves that are in the order of their bytes. A count has three digits of six bits, and comparisons
// would be mispredicted.
func sortByCount(leaves []uint32) {
	const digitBits = 6
	var room [256]uint32
	for shift := 8; shift < 8+3*digitBits; shift += digitBits {
		var starts [1<<digitBits + 1]uint16
		for _, leaf := range leaves {
			starts[leaf>>shift%(1<<digitBits)+1]++
		}
		for digit := range 1 << digitBits {
			starts[digit+1] += starts[digit]
		}
		for _, leaf := range leaves {
			start := &starts[leaf>>shift%(1<<digitBits)]
			room[*start] = leaf
			*start++
		}
		copy(leaves, room[:])
	}
}

// codeLengths returns how many codes have each length, for ascending counts. The codes use all sequences of bits.
func codeLengths(leaves []uint32) (numCodes [maxCodeBits + 1]int) {
	// Huffman's algorithm with two queues: nodes are numbered after the leaves, and are made in ascending order.
	var counts [2 * 256]uint32
	var parents, depths [2 * 256]uint16
	n := len(leaves)
	for i, leaf := range leaves {
		counts[i] = leaf >> 8
	}
	leaf, node := 0, n
	for made := n; made < 2*n-1; made++ {
		for range 2 {
			least := node
			if leaf < n && (node == made || counts[leaf] <= counts[node]) {
				least = leaf
				leaf++
			} else {
				node++
			}
			counts[made] += counts[least]
			parents[least] = uint16(made)
		}
	}
	excess := -1 << maxCodeBits // how far the codes exceed all sequences, in units of a longest code
	for i := 2*n - 3; i >= 0; i-- {
		depths[i] = depths[parents[i]] + 1
		if i < n {
			length := min(depths[i], maxCodeBits)
			numCodes[length]++
			excess += 1 << (maxCodeBits - length)
		}
	}
	// Codes that were too long need room. Each step makes one of them the sibling of the longest shorter code.
	for ; excess > 0; excess-- {
		length := maxCodeBits - 1
		for numCodes[length] == 0 {
			length--
		}
		numCodes[length]--
		numCodes[length+1] += 2
		numCodes[maxCodeBits]--
	}
	return numCodes
}

// The forms of the weights (4.2.1.1).
const (
	maxListedWeights = 128 // that can be listed with four bits each
	maxCodedWeights  = 127 // bytes of weights that are coded with finite state entropy
	maxWeightsLog    = 6
)

// appendWeights appends the description of the code, in the shorter form. A decoder computes the last weight. ok is
// false if neither form can hold the weights.
func (h *huffman) appendWeights(dst []byte) (_ []byte, ok bool) {
	weights, start := h.weights[:h.highest], len(dst)
	dst = h.appendCodedWeights(append(dst, 0), weights)
	size := len(dst) - start - 1
	canList := len(weights) <= maxListedWeights
	if size > 0 && size <= maxCodedWeights && (!canList || size < len(weights)/2) {
		dst[start] = byte(size)
		return dst, true
	}
	dst = dst[:start]
	if !canList {
		return dst, false
	}
	dst = append(dst, byte(maxCodedWeights+len(weights)))
	for pair := range slices.Chunk(weights, 2) {
		b := pair[0] << 4
		if len(pair) == 2 {
			b |= pair[1]
		}
		dst = append(dst, b)
	}
	return dst, true
}

// appendCodedWeights appends a table and the weights, for which two states take turns (4.2.1.2). It appends nothing if
// all weights are equal.
func (h *huffman) appendCodedWeights(dst, weights []byte) []byte {
	var counts [maxSymbols]uint32
	for _, weight := range weights {
		counts[weight]++
	}
	if int(counts[weights[0]]) == len(weights) {
		return dst
	}
	var room [maxCodeBits + 1]int
	shares := room[:slices.Max(weights)+1]
	log := min(max(bits.Len(uint(len(weights)))-2, minLog), maxWeightsLog)
	divide(shares, &counts, len(weights), 1<<log)
	t := &h.table
	t.build(offsetField, shares, log) // the field only selects the extra bits, which are not used
	dst = slices.Grow(appendDescription(dst, shares, log), len(weights)+16)
	w := stream{buf: dst[:cap(dst)], size: len(dst)}
	last := len(weights) - 1
	w.states[last%2], w.states[(last-1)%2] = t.firstState(weights[last]), t.firstState(weights[last-1])
	for i := last - 2; i >= 0; i-- {
		w.putSymbol(i%2, t, uint32(weights[i]))
		w.flush()
	}
	w.put(w.states[1], t.log)
	w.put(w.states[0], t.log)
	w.put(1, 1) // marks the end
	return w.close()
}

// appendStreams appends four streams, each with a quarter of the literals, after the sizes of the first three.
func (h *huffman) appendStreams(dst, literals []byte, assembly bool) []byte {
	sizes, quarter := len(dst), (len(literals)+3)/4
	dst = appendNumber(dst, 0, 3*2)
	for i := range 3 {
		start := len(dst)
		dst = h.appendStream(dst, literals[i*quarter:(i+1)*quarter], assembly)
		binary.LittleEndian.PutUint16(dst[sizes+2*i:], uint16(len(dst)-start)) // at most 44 KiB
	}
	return h.appendStream(dst, literals[3*quarter:], assembly)
}

// group is how many literals are coded between two calls of stream.flush.
const group = 4

// numLanes is how many literals a vector of AVX-512 codes.
const numLanes = 32

// appendStream appends the codes of literals, the last one first (4.2.2).
func (h *huffman) appendStream(dst, literals []byte, assembly bool) []byte {
	dst = slices.Grow(dst, len(literals)*maxCodeBits/8+16)
	w := stream{buf: dst[:cap(dst)], size: len(dst)}
	whole := len(literals) / (2 * group) * (2 * group)
	for _, b := range slices.Backward(literals[whole:]) {
		w.put(uint32(h.codes[b].value), uint8(h.codes[b].length))
		w.flush()
	}
	if rest := whole % numLanes; assembly && hasLanes && whole >= fourStreams {
		putCodesInLanes(&w, literals[rest:whole], &h.packed)
		whole = rest
	}
	if assembly {
		putCodesWide(&w, literals[:whole], &h.codes)
	} else {
		w.putCodes(literals[:whole], &h.raised)
	}
	w.put(1, 1) // marks the end
	return w.close()
}

// putCodes writes the codes of pairs of groups, the last literal first. The codes enter a word from above, so each
// takes one load and one shift. Their lengths litter the lowest four bits, which no pending bit reaches.
func (w *stream) putCodes(literals []byte, raised *[256]uint64) {
	word, n := w.pending<<(64-w.numPending), w.numPending // only the lowest byte of n counts
	out, size := w.room(len(literals)*maxCodeBits/8+1), uint64(0)
	put := func(literal byte) {
		c := raised[literal]
		word = word>>(c&63) | c
		n += c
	}
	flush := func() {
		*(*uint64)(unsafe.Add(out, size)) = word >> (-n & 63)
		size += n >> 3 & 7
		n &= 7
	}
	for at := len(literals) - 2*group; at >= 0; at -= 2 * group {
		some := (*[2 * group]byte)(unsafe.Pointer(&literals[at]))
		put(some[7])
		put(some[6])
		put(some[5])
		put(some[4])
		flush()
		put(some[3])
		put(some[2])
		put(some[1])
		put(some[0])
		flush()
	}
	w.pending, w.numPending = word>>(64-n), n
	w.size += int(size)
}
