package core

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/klauspost/compress/s2"
)

// longList is a long part of a plan that never changes: the splits, or the files that the job replaces. Its items are
// unpacked until the first snapshot, and packed afterwards or if they come from a snapshot. A job can have a million
// input files. Unpacking them all would delay a new leader by seconds, so a packed list is unpacked block by block when
// its items are read.
type longList[T any] struct {
	plain  []T
	packed []packedBlock

	// The last unpacked block, and the index of its first item.
	opened []T
	at     int
}

// packedBlock contains some items as JSON in s2. The form is durable.
type packedBlock struct {
	Items int    `json:"n"`
	JSON  []byte `json:"s2"`
}

// blockJSON is the size of the JSON in a block. A block of this size is unpacked within a few milliseconds.
const blockJSON = 256 << 10

func (l *longList[T]) len() int {
	n := len(l.plain)
	for i := range l.packed {
		n += l.packed[i].Items
	}
	return n
}

// item returns the item at an index, which must exist. The caller must not change it.
func (l *longList[T]) item(i int) *T {
	if l.packed == nil {
		return &l.plain[i]
	}
	if i >= l.at && i < l.at+len(l.opened) {
		return &l.opened[i-l.at]
	}
	first := 0
	for b := range l.packed {
		if n := l.packed[b].Items; i >= first+n {
			first += n
			continue
		}
		l.opened, l.at = mustUnpack[T](l.packed[b]), first
		return &l.opened[i-first]
	}
	panic(fmt.Sprintf("core: item %d of %d is asked for", i, first))
}

// all returns every item.
func (l *longList[T]) all() []T {
	if l.packed == nil {
		return l.plain
	}
	out := make([]T, 0, l.len())
	for _, b := range l.packed {
		out = append(out, mustUnpack[T](b)...)
	}
	return out
}

// IsZero reports whether a snapshot can omit the list.
func (l *longList[T]) IsZero() bool { return l.len() == 0 }

// MarshalJSON packs the list, once.
func (l *longList[T]) MarshalJSON() ([]byte, error) {
	if l.plain != nil {
		if err := l.pack(); err != nil {
			return nil, err
		}
	}
	return json.Marshal(l.packed)
}

// UnmarshalJSON reads the packed blocks of a snapshot.
func (l *longList[T]) UnmarshalJSON(text []byte) error {
	err := json.Unmarshal(text, &l.packed)
	if err == nil && slices.ContainsFunc(l.packed, func(b packedBlock) bool { return b.Items < 1 }) {
		err = errors.New("a block without items")
	}
	return err
}

func (l *longList[T]) pack() error {
	var packed []packedBlock
	var text []byte
	items := 0
	for i := range l.plain {
		one, err := json.Marshal(&l.plain[i])
		if err != nil {
			return err
		}
		text = append(append(text, ','), one...)
		items++
		if len(text) >= blockJSON || i == len(l.plain)-1 {
			text[0] = '['
			packed = append(packed, packedBlock{items, s2.Encode(nil, append(text, ']'))})
			text, items = text[:0], 0
		}
	}
	l.plain, l.packed = nil, packed
	return nil
}

func unpackBlock[T any](b packedBlock) (items []T, err error) {
	text, err := unpackS2(b.JSON)
	if err == nil {
		err = json.Unmarshal(text, &items)
	}
	if err == nil && len(items) != b.Items {
		err = fmt.Errorf("a block of %d items has %d", b.Items, len(items))
	}
	return items, err
}

// mustUnpack unpacks a block that this package packed. Restore has verified the snapshot's checksum.
func mustUnpack[T any](b packedBlock) []T {
	items, err := unpackBlock[T](b)
	if err != nil {
		panic(fmt.Sprintf("core: a block of its own making cannot be unpacked: %v", err))
	}
	return items
}
