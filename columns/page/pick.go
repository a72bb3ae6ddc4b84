package page

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/vector"
)

// HasCodes reports whether the values of a data page are dictionary codes.
func (h *Header) HasCodes() bool { return areCodes(h.Encoding) }

func areCodes(e parquet.Encoding) bool {
	return e == parquet.Encodings.RLEDict || e == parquet.Encodings.PlainDict
}

// Picks reports whether Pick can decode single rows of a page, after Open.
func (d *Decoder) Picks(h *Header) bool { return d.picks(h.Encoding) && d.hasRuns(h) && !d.IsLarge(h) }

// CanPick is Picks for the page that is open.
func (d *Decoder) CanPick() bool { return d.Left() > 0 && d.picks(d.long.encoding) && !d.InLarge() }

// picks reports whether the value of a row can be found without decoding those before it.
func (d *Decoder) picks(e parquet.Encoding) bool {
	return d.maxRep == 0 && (areCodes(e) || (e == parquet.Encodings.Plain && d.width > 0 && !d.boolean))
}

// Pick passes over the next n rows of the open page, which are numbered from first on, and appends some of them to v.
// rows are their numbers, ascending. If v has codes, they must be those of the decoder's dictionary.
func (d *Decoder) Pick(v *vector.Vector, rows []uint32, first uint32, n int) error {
	p := open{n: len(rows)}
	indices, passed, err := d.pickLevels(&p, v, rows, first, n)
	if err != nil {
		return err
	}
	p.present = len(indices)
	if areCodes(d.long.encoding) {
		err = d.pickCodes(&p, v, indices, passed)
	} else {
		err = d.pickFixed(&p, v, indices, passed)
	}
	if err != nil {
		return err
	}
	v.Rows += len(rows)
	return d.advance(n, passed)
}

// pickLevels appends the levels of the rows. It returns how many values the n rows have, and the indices of the wanted
// ones among them.
func (d *Decoder) pickLevels(p *open, v *vector.Vector, rows []uint32, first uint32, n int) (
	indices []uint32, passed int, err error) {
	d.indices = kernel.Grow(d.indices[:0], len(rows))
	indices = d.indices[:len(rows)]
	var def []uint8
	if d.maxDef > 0 {
		at := len(v.Def)
		v.Def = kernel.Grow(v.Def, len(rows))[:at+len(rows)]
		def = v.Def[at:]
	}
	if d.maxDef == 0 || d.long.def.skipEqual(d.maxDef, n) {
		fill(def, d.maxDef)
		for i, row := range rows {
			indices[i] = row - first
		}
		return indices, n, nil
	}
	if d.packed, err = appendLevels(d.packed[:0], &d.long.def, n, d.maxDef); err != nil {
		return nil, 0, err
	}
	counted, present := uint32(0), 0
	for i, row := range rows {
		passed += vector.CountPresent(d.packed[counted:row-first], d.maxDef)
		counted = row - first
		def[i], indices[present] = d.packed[counted], uint32(passed)
		present += isLevel(def[i], d.maxDef)
	}
	if present < len(rows) {
		p.def = def
	}
	return indices[:present], passed + vector.CountPresent(d.packed[counted:], d.maxDef), nil
}

func (d *Decoder) pickCodes(p *open, v *vector.Vector, indices []uint32, passed int) error {
	l := &d.long
	if l.done == 0 && passed > 0 {
		if len(l.values) == 0 {
			return errNoWidth
		}
		d.cursors.codes = runs[uint32]{src: l.values[1:], width: int(l.values[0])}
	}
	return d.appendCodes(v, p.n, func(out []uint32) error {
		if err := d.cursors.codes.pick(out[p.n-p.present:], indices, passed); err != nil {
			return err
		}
		return d.spreadCodes(p, out)
	})
}

func (d *Decoder) pickFixed(p *open, v *vector.Vector, indices []uint32, passed int) error {
	l := &d.long
	if len(l.values) < passed*d.width {
		return corruptf("%d bytes for %d values of %d bytes", len(l.values), passed, d.width)
	}
	d.uncode(v)
	d.packed = slices.Grow(d.packed[:0], p.present*d.width)[:p.present*d.width]
	kernel.GatherFixed(d.packed, l.values, d.width, indices)
	l.values = l.values[passed*d.width:]
	return d.spread(p, v, d.packed)
}
