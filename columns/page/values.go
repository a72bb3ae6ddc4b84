package page

import (
	"encoding/binary"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/vector"
)

// Values returns the values of a data page in the form that MinMax accepts, without nulls. For a page of codes, the
// result has each value only once. It is valid until the decoder is used again. v is emptied and used as memory.
func (d *Decoder) Values(h *Header, stored []byte, v *vector.Vector) ([]byte, error) {
	v.SetLeaf(d.leaf)
	if h.Encoding == parquet.Encodings.Plain && !d.boolean {
		p, err := d.open(h, stored, v)
		if err != nil {
			return nil, err
		}
		return firstValues(d.width, p.values, p.present)
	}
	if err := d.Page(h, stored, v); err != nil {
		return nil, err
	}
	var used []bool
	if v.Values.Dict != nil {
		used = make([]bool, d.dict.N)
	}
	d.packed = d.packed[:0]
	for i := range v.NumLevels() {
		if !v.Present(i) || (used != nil && used[v.Values.Codes[i]]) {
			continue
		}
		if used != nil {
			used[v.Values.Codes[i]] = true
		}
		value := v.Values.At(i)
		if d.width == 0 {
			d.packed = binary.LittleEndian.AppendUint32(d.packed, uint32(len(value)))
		}
		d.packed = append(d.packed, value...)
	}
	return d.packed, nil
}

// EntryValues returns the entries of the dictionary that was decoded last, in the form of Values.
func (d *Decoder) EntryValues() ([]byte, error) {
	v := &d.dict.Values
	if d.width == 0 {
		return firstValues(0, v.Data[v.Pos[0]:], d.dict.N)
	}
	return firstValues(d.width, v.Data, d.dict.N)
}

// EachPlain calls visit with each value in a result of Values, byte arrays without their length.
func EachPlain(width int, vals []byte, visit func([]byte)) {
	for len(vals) > 0 {
		var v []byte
		v, vals = nextPlain(width, vals)
		visit(v)
	}
}

// firstValues returns the bytes of the first n values in PLAIN form.
func firstValues(width int, b []byte, n int) ([]byte, error) {
	end := uint64(n) * uint64(width)
	for i := 0; width == 0 && i < n && end <= uint64(len(b)); i++ {
		end += 4
		if end <= uint64(len(b)) {
			end += uint64(binary.LittleEndian.Uint32(b[end-4:]))
		}
	}
	if end > uint64(len(b)) {
		return nil, corruptf("%d bytes are too few for %d values", len(b), n)
	}
	return b[:end], nil
}
