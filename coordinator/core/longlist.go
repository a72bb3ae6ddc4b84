package core

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sort"
	"unique"

	"github.com/klauspost/compress/s2"
)

// longList is a long part of a plan: the splits, or the files that the job replaces. A job can have a million of them,
// so they are packed as they arrive, and unpacked block by block when they are read.
type longList[T any] struct {
	packed []block[T]
	plain  []T // the items after the blocks

	// The last unpacked items, and the index of the first one.
	opened []T
	at     int
}

// block contains some items, and never changes. Where it ends depends only on the items.
type block[T any] struct {
	from, to int // the indexes of its first item, and of the first one of the next block
	// data is a JSON array in s2. A leader has two cores, one that decides and one that follows the journal. They make
	// equal blocks, of which the handle keeps one copy.
	data unique.Handle[string]
	// exact has the items if their JSON lacks bytes of a file name that is not UTF-8.
	exact []T
}

// storedBlock is the durable form of a block.
type storedBlock struct {
	Items int    `json:"n"`
	JSON  []byte `json:"s2"`
}

// blockJSON is the size of the JSON in a block. Tasks start in the order of their sizes, so each one unpacks a block,
// which takes about a millisecond.
const blockJSON = 32 << 10

func (l *longList[T]) numPacked() int {
	if len(l.packed) == 0 {
		return 0
	}
	return l.packed[len(l.packed)-1].to
}

func (l *longList[T]) len() int { return l.numPacked() + len(l.plain) }

// item returns the item at an index, which must exist. The caller must not change it.
func (l *longList[T]) item(i int) *T {
	if n := l.numPacked(); i >= n {
		return &l.plain[i-n]
	}
	if i < l.at || i >= l.at+len(l.opened) {
		b := &l.packed[sort.Search(len(l.packed), func(k int) bool { return l.packed[k].to > i })]
		l.opened, l.at = b.items(), b.from
	}
	return &l.opened[i-l.at]
}

// all returns every item. They stay unpacked, because each step of a publication asks for them.
func (l *longList[T]) all() []T {
	if l.packed == nil {
		return l.plain
	}
	if len(l.opened) < l.len() {
		all := make([]T, 0, l.len())
		for i := range l.packed {
			all = append(all, l.packed[i].items()...)
		}
		l.opened, l.at = append(all, l.plain...), 0
	}
	return l.opened
}

// clone returns a list with the same blocks, which later changes of l do not affect.
func (l *longList[T]) clone() longList[T] {
	return longList[T]{packed: slices.Clip(l.packed), plain: slices.Clone(l.plain)}
}

// pack moves plain items into blocks. Unless the list is complete, it makes only full blocks and leaves the last item,
// which the next part of a plan may continue.
func (l *longList[T]) pack(complete bool) {
	var text []byte
	from := 0
	for i := range l.plain {
		isLast := i == len(l.plain)-1
		if isLast && !complete {
			break
		}
		text = append(append(text, ','), mustEncode(&l.plain[i])...)
		if len(text) < blockJSON && !isLast {
			continue
		}
		text[0] = '['
		l.addBlock(storedBlock{Items: i + 1 - from, JSON: s2.Encode(nil, append(text, ']'))})
		if bytes.Contains(text, []byte(`\ufffd`)) {
			l.packed[len(l.packed)-1].exact = slices.Clone(l.plain[from : i+1])
		}
		text, from = text[:0], i+1
	}
	l.plain = append([]T(nil), l.plain[from:]...) // a part of the old array would keep all its items in memory
}

func (l *longList[T]) addBlock(b storedBlock) {
	l.addBlocks(block[T]{to: b.Items, data: unique.Make(string(b.JSON))})
}

// addBlocks appends the blocks of another list.
func (l *longList[T]) addBlocks(blocks ...block[T]) {
	for _, b := range blocks {
		n := l.numPacked()
		b.from, b.to = n, n+b.to-b.from
		l.packed = append(l.packed, b)
	}
}

// divide returns the blocks in lists that fit into an entry each.
func (l *longList[T]) divide() []longList[T] {
	groups := divideBySize(l.packed, func(b block[T]) int { return keyJSON + base64JSON(len(b.data.Value())) })
	parts := make([]longList[T], len(groups))
	for i, blocks := range groups {
		parts[i].addBlocks(blocks...)
	}
	return parts
}

// packedBytes returns the memory of the blocks.
func (l *longList[T]) packedBytes() (n int64) {
	for i := range l.packed {
		n += int64(len(l.packed[i].data.Value()))
	}
	return n
}

// IsZero reports whether a snapshot can omit the list.
func (l *longList[T]) IsZero() bool { return l.len() == 0 }

// encodeBlocks writes a JSON array, for which text returns the elements that stand for a block.
func (l *longList[T]) encodeBlocks(w textWriter, text func(*block[T]) []byte) {
	whole := l.clone()
	whole.pack(true)
	w.text("[")
	for i := range whole.packed {
		if i > 0 {
			w.text(",")
		}
		w(text(&whole.packed[i]))
	}
	w.text("]")
}

// encode writes the blocks as JSON.
func (l *longList[T]) encode(w textWriter) {
	l.encodeBlocks(w, func(b *block[T]) []byte {
		return mustEncode(storedBlock{Items: b.to - b.from, JSON: []byte(b.data.Value())})
	})
}

// MarshalJSON returns the blocks.
func (l *longList[T]) MarshalJSON() ([]byte, error) { return textOf(l.encode), nil }

// UnmarshalJSON reads the blocks of a snapshot.
func (l *longList[T]) UnmarshalJSON(text []byte) error {
	return eachElement(text, func(b storedBlock) error {
		if b.Items < 1 {
			return errors.New("a block without items")
		}
		l.addBlock(b)
		return nil
	})
}

// arrivingList is a list of a plan that is not complete. In a snapshot it has plain items, as all releases expect.
type arrivingList[T any] struct{ longList[T] }

// encode writes the items as JSON.
func (l *arrivingList[T]) encode(w textWriter) {
	l.encodeBlocks(w, func(b *block[T]) []byte {
		array := b.text()
		return array[1 : len(array)-1]
	})
}

// MarshalJSON returns the items.
func (l *arrivingList[T]) MarshalJSON() ([]byte, error) { return textOf(l.encode), nil }

// UnmarshalJSON packs the items of a snapshot while it reads them.
func (l *arrivingList[T]) UnmarshalJSON(text []byte) error {
	unpacked := 0
	return eachElement(text, func(raw json.RawMessage) error {
		var item T
		if err := json.Unmarshal(raw, &item); err != nil {
			return err
		}
		l.plain = append(l.plain, item)
		unpacked += len(raw)
		if unpacked >= partBytes {
			l.pack(false)
			unpacked = 0
		}
		return nil
	})
}

// eachElement decodes the elements of a JSON array one at a time.
func eachElement[T any](array []byte, visit func(T) error) error {
	d := json.NewDecoder(bytes.NewReader(array))
	if first, err := d.Token(); err != nil || (first != nil && first != json.Delim('[')) {
		return errors.New("a list is not an array")
	}
	for d.More() {
		var element T
		if err := d.Decode(&element); err != nil {
			return err
		}
		if err := visit(element); err != nil {
			return err
		}
	}
	return nil
}

// text returns the JSON of a block. This package has packed it, and Restore has verified the checksum of its snapshot.
func (b *block[T]) text() []byte {
	text, err := s2.Decode(nil, []byte(b.data.Value()))
	if err != nil {
		panic(fmt.Sprintf("core: a block of its own making cannot be unpacked: %v", err))
	}
	return text
}

func (b *block[T]) items() (items []T) {
	if b.exact != nil {
		return b.exact
	}
	if err := json.Unmarshal(b.text(), &items); err != nil {
		panic(fmt.Sprintf("core: a block of its own making cannot be decoded: %v", err))
	}
	if len(items) != b.to-b.from {
		panic(fmt.Sprintf("core: a block of its own making has %d of %d items", len(items), b.to-b.from))
	}
	return items
}
