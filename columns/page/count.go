package page

import (
	"bufio"
	"bytes"
	"encoding/binary"

	"github.com/sluice-engine/sluice/columns/page/snappy"
	"github.com/sluice-engine/sluice/columns/vector"
)

// Count returns how many rows begin in a data page, how many of its levels have no value, and whether its first level
// begins a row. Values are not decoded, and not decompressed if that can be avoided. v is emptied and used for the
// levels.
func (d *Decoder) Count(h *Header, stored []byte, v *vector.Vector) (rows, nulls int, atRow bool, err error) {
	v.SetLeaf(d.leaf)
	rep, def, err := d.roomForLevels(h, stored, v)
	if err == nil {
		err = d.levels(h, stored, rep, def)
	}
	if err != nil {
		return 0, 0, false, err
	}
	rows, nulls, inRow := d.countLevels(h.NumValues, rep, def)
	return rows, nulls, !inRow, nil
}

// countLevels counts the rows and the nulls in n decoded levels, and reports whether they begin within a row.
func (d *Decoder) countLevels(n int, rep, def []uint8) (rows, nulls int, inRow bool) {
	rows = n
	if d.maxRep > 0 {
		rows = bytes.Count(rep, []byte{0})
	}
	if d.maxDef > 0 {
		nulls = n - vector.CountPresent(def, d.maxDef)
	}
	return rows, nulls, len(rep) > 0 && rep[0] != 0
}

// levels decodes the levels of a page. In version 1 they are the beginning of the compressed data.
func (d *Decoder) levels(h *Header, stored []byte, rep, def []uint8) error {
	if h.Type == DataV2 {
		return d.levelsV2(h, stored, rep, def)
	}
	if d.codec == Snappy {
		// Two bits for each repetition and definition level are enough for most pages. If they are not, the whole page is
		// decompressed.
		size := min(h.Uncompressed, 64+2*(h.NumValues/4))
		if elements, err := snappy.Elements(stored); err == nil {
			if d.body, _, err = snappy.Next(d.body[:0], elements, 0, max(size, 0)); err == nil {
				if _, err = d.levelsV1(h, d.body, rep, def); err == nil {
					return nil
				}
			}
		}
	}
	d.body = d.body[:0]
	if err := d.decompress(&d.body, h, stored); err != nil {
		return err
	}
	_, err := d.levelsV1(h, d.body, rep, def)
	return err
}

// Repetitions calls visit with the repetition levels of a data page of a repeated leaf, at most n at a time. It
// decompresses as little of the page as the codec permits. ok is false if the levels have a deprecated encoding.
func (d *Decoder) Repetitions(h *Header, stored Stored, n int, visit func(rep []uint8)) (ok bool, err error) {
	if !d.hasRuns(h) {
		return false, nil
	}
	l, err := d.newLong(h)
	if err != nil {
		return false, err
	}
	if h.Type == DataV2 {
		err = l.readLevelsV2(h, stored)
	} else if err = d.openLargeV1(&l, h, stored); err == nil {
		l.stream.close()
	}
	for ; l.left > 0 && err == nil; l.left -= n {
		if d.packed, err = appendLevels(d.packed[:0], &l.rep, min(n, l.left), d.maxRep); err == nil {
			visit(d.packed)
		}
	}
	d.body = l.body
	return err == nil, err
}

// Lengths calls visit with the size of each slot of a large page of byte arrays, in PLAIN form; a null has 0. It holds
// no value in memory.
func (d *Decoder) Lengths(h *Header, stored Stored, visit func(size int)) (err error) {
	if err := d.OpenLarge(h, stored); err != nil {
		return err
	}
	l := &d.long
	values := bufio.NewReaderSize(l.stream, aheadBytes)
	for left := l.left; left > 0; left -= len(d.packed) {
		n := min(left, aheadBytes)
		if d.maxDef == 0 {
			d.packed = append(d.packed[:0], make([]uint8, n)...)
		} else if d.packed, err = appendLevels(d.packed[:0], &l.def, n, d.maxDef); err != nil {
			return err
		}
		for _, level := range d.packed {
			size := 0
			if level == d.maxDef {
				if size, err = skipArray(values); err != nil {
					return l.stream.explain(err)
				}
			}
			visit(size)
		}
	}
	return d.Leave()
}

// skipArray passes over a byte array in PLAIN form, and returns its size.
func skipArray(values *bufio.Reader) (int, error) {
	length, err := values.Peek(4)
	if err != nil {
		return 0, err
	}
	return values.Discard(4 + int(binary.LittleEndian.Uint32(length)))
}
