package datafile

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/zeebo/xxh3"
)

// hashRange are the hashes from first to last, including both.
type hashRange struct{ first, last uint64 }

var allHashes = hashRange{last: math.MaxUint64}

func (r hashRange) has(hash uint64) bool { return hash >= r.first && hash <= r.last }

const (
	// leastKeys is the number of keys that a keySet takes whatever their size, so that every pass makes progress.
	leastKeys = 16
	// maxEntryBytes limits keySet.entries, because a slot has 32 bits for an offset.
	maxEntryBytes = 1 << 30
	// entryHeader is the size of the rank and the length before a key, and slotBytes that of the slots for one key: a
	// third of them stays empty.
	entryHeader = 8
	slotBytes   = 12
)

// keySet has the deleted keys whose hashes are in a range, each with its latest delete file. It is a hash table with
// linear probing. Unlike a map, it has a known size and no pointers. If its memory is full, it narrows its range.
//
// A rank is an index in keyed.files, so the lowest one stands for the highest sequence number. rank may be called
// concurrently as long as no other method is.
type keySet struct {
	hashRange
	limit    int64 // bytes
	expected int64 // upper bound of the number of keys

	// entries has the rank, the length and the bytes of each key. A slot is 0, or has the high half of a hash and the
	// offset of the key's bytes.
	entries          []byte
	slots            []uint64
	numKeys, maxKeys int
	maxBytes         int // of entries
}

// allocate divides the memory between slots and entries, for keys of a mean length.
func (s *keySet) allocate(keyBytes int) {
	limit, entry := min(s.limit, maxEntryBytes), int64(entryHeader+keyBytes)
	s.maxKeys = int(max(min(s.expected, limit/(entry+slotBytes)), leastKeys))
	s.maxBytes = int(limit) - s.maxKeys*slotBytes
	s.slots = make([]uint64, s.maxKeys*slotBytes/8)
	s.entries = make([]byte, 0, s.maxKeys*int(entry))
}

// add adds the keys of a batch from the delete file with a rank.
func (s *keySet) add(b *keyBatch, rank uint32) {
	if s.slots == nil && len(b.keys) > 0 {
		s.allocate((len(b.data) + len(b.keys) - 1) / len(b.keys))
	}
	for _, k := range b.keys {
		for s.has(k.hash) && !s.insert(k.hash, b.bytes(k), rank) {
			s.narrow()
		}
	}
}

// insert returns false if there is no room for the key.
func (s *keySet) insert(hash uint64, key []byte, rank uint32) bool {
	slot, found := s.find(hash, key)
	if found {
		stored := s.entries[uint32(*slot)-entryHeader:]
		binary.LittleEndian.PutUint32(stored, min(rank, binary.LittleEndian.Uint32(stored)))
		return true
	}
	tooLong := s.numKeys >= leastKeys && len(s.entries)+entryHeader+len(key) > s.maxBytes
	if s.numKeys == s.maxKeys || tooLong {
		return false
	}
	s.entries = binary.LittleEndian.AppendUint32(s.entries, rank)
	s.entries = binary.LittleEndian.AppendUint32(s.entries, uint32(len(key)))
	*slot = hash&^math.MaxUint32 | uint64(len(s.entries))
	s.entries = append(s.entries, key...)
	s.numKeys++
	return true
}

// find returns the slot of a key, or the empty slot that it would get.
func (s *keySet) find(hash uint64, key []byte) (slot *uint64, found bool) {
	for i := (hash & math.MaxUint32) * uint64(len(s.slots)) >> 32; ; i++ {
		if i == uint64(len(s.slots)) {
			i = 0
		}
		slot = &s.slots[i]
		if *slot == 0 {
			return slot, false
		}
		if *slot>>32 == hash>>32 && bytes.Equal(keyAt(s.entries, uint32(*slot)), key) {
			return slot, true
		}
	}
}

func keyAt(entries []byte, offset uint32) []byte {
	return entries[offset:][:binary.LittleEndian.Uint32(entries[offset-4:])]
}

// rank returns the rank of the latest delete file with a key.
func (s *keySet) rank(hash uint64, key []byte) (rank uint32, found bool) {
	slot, found := s.find(hash, key)
	if !found {
		return 0, false
	}
	return binary.LittleEndian.Uint32(s.entries[uint32(*slot)-entryHeader:]), true
}

// narrow removes the last quarter of the range, with its keys. The others move to the front of the same memory.
func (s *keySet) narrow() {
	if s.first == s.last {
		panic("datafile: more keys with one hash than fit into memory") // leastKeys collisions of 64 bits
	}
	s.last -= max((s.last-s.first)/4, 1)
	old := s.entries
	s.empty()
	for len(old) > 0 {
		rank, key := binary.LittleEndian.Uint32(old), keyAt(old, entryHeader)
		old = old[entryHeader+len(key):]
		if hash := xxh3.Hash(key); s.has(hash) {
			s.insert(hash, key, rank)
		}
	}
}

func (s *keySet) empty() {
	clear(s.slots)
	s.entries, s.numKeys = s.entries[:0], 0
}

// advance empties the set for the hashes after its range, as many as will probably fit. It returns false if there are
// none.
func (s *keySet) advance() bool {
	if s.last == math.MaxUint64 {
		return false
	}
	const wanted = 0.97 // the part of the memory that the next range should fill
	used := max(float64(s.numKeys)/float64(s.maxKeys), float64(len(s.entries))/float64(max(s.maxBytes, 1)))
	width := (float64(s.last-s.first) + 1) * wanted / min(max(used, 0.25), wanted)
	s.first, s.last = s.last+1, math.MaxUint64
	if width < float64(s.last-s.first) {
		s.last = s.first + min(uint64(width), s.last-s.first)
	}
	s.empty()
	return true
}
