package page

import (
	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/vector"
)

// Locate is Page without the copy of the values. It appends the levels to v, and the positions of the values in stored
// to v.Values.Pos; the position of a slot without a value has no meaning. The page must have byte arrays in PLAIN form,
// be of version 1, and not be compressed.
func (d *Decoder) Locate(h *Header, stored []byte, v *vector.Vector) error {
	plainArrays := d.width == 0 && h.Type == Data && h.Encoding == parquet.Encodings.Plain
	if !plainArrays || d.codec != None || h.Uncompressed != len(stored) {
		return corruptf("the page does not have uncompressed byte arrays in PLAIN form")
	}
	rep, def, err := d.roomForLevels(h, stored, v)
	if err != nil {
		return err
	}
	values, err := d.levelsV1(h, stored, rep, def)
	if err != nil {
		return err
	}
	at := len(v.Values.Pos)
	v.Values.Pos = kernel.Grow(v.Values.Pos, h.NumValues)[:at+h.NumValues]
	_, err = places(v.Values.Pos[at:], def, d.maxDef, stored, len(stored)-len(values))
	return err
}
