package page

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
)

// allPagesLong decodes pages of any length as long ones.
func allPagesLong(t testing.TB) {
	before := longLevels
	longLevels = 1
	t.Cleanup(func() { longLevels = before })
}

// decoderWith returns a decoder that has a dictionary, unless entries is empty.
func decoderWith(t testing.TB, leaf *schema.Column, codec Codec, entries []string) *Decoder {
	d := new(Decoder)
	d.Reset(leaf, codec)
	if leaf.PhysicalType() == parquet.Types.Boolean {
		return d
	}
	all := vector.New(leafOf(leaf.PhysicalType(), leaf.TypeLength(), "required"))
	for _, e := range entries {
		all.Append(0, 0, []byte(e))
	}
	h, stored := encode(all, parquet.Encodings.Plain, 1, codec, nil)
	if err := d.Dictionary(&h, stored); err != nil {
		t.Fatal(err)
	}
	return d
}

// inSteps decodes a page in parts of random sizes. Each part must have the slots that were asked for, and no more.
func inSteps(t testing.TB, rng *rand.Rand, d *Decoder, h *Header, stored []byte) (*vector.Vector, error) {
	got := vector.New(d.leaf)
	asked := rng.IntN(20)
	err := d.Begin(h, stored, got, asked)
	for ; err == nil && d.Left() > 0; d.ReleaseBuffers() {
		if got.NumLevels() != asked {
			t.Fatalf("%d slots were decoded, want %d", got.NumLevels(), asked)
		}
		n := 1 + rng.IntN(1<<rng.IntN(8))
		asked += n
		err = d.More(got, n)
	}
	return got, err
}

// TestLongPagesInParts decodes pages of all types and encodings in parts, also damaged ones. The result and the errors
// must be those of the whole page.
func TestLongPagesInParts(t *testing.T) {
	allPagesLong(t)
	rng := rand.New(rand.NewPCG(1, 2))
	for _, typ := range allTypes {
		for _, e := range encodings(typ) {
			for i := range 12 {
				leaf := leafOf(typ, 3, []string{"required", "optional", "list"}[i%3])
				want := randomVector(rng, leaf, 1+rng.IntN(200))
				for range rng.IntN(2) * 100 { // runs of levels and of values
					want.Append(0, i/6*int(leaf.MaxDefinitionLevel()), want.Values.At(0))
				}
				codec := []Codec{None, Snappy}[rng.IntN(2)]
				var entries []string
				h, stored := encode(want, e, 1+i%2, codec, &entries)
				d := decoderWith(t, leaf, codec, entries)
				got, err := inSteps(t, rng, d, &h, stored)
				got.Rows = want.Rows
				if err = errors.Join(err, same(got, want)); err != nil {
					t.Fatalf("%s in %s, case %d: %v", typ, e, i, err)
				}
				for range 4 {
					stored[rng.IntN(len(stored))] ^= 1 << rng.IntN(8)
					compareWithWhole(t, rng, d, &h, stored)
				}
			}
		}
	}
}

func compareWithWhole(t *testing.T, rng *rand.Rand, d *Decoder, h *Header, stored []byte) {
	whole := vector.New(d.leaf)
	wholeErr := d.Page(h, stored, whole)
	got, err := inSteps(t, rng, d, h, stored)
	d.long = long{}
	if (err == nil) != (wholeErr == nil) || (err != nil && !errors.Is(err, ErrCorrupt)) {
		t.Fatalf("%s in %s: the error is %v in parts, and %v for the whole page", d.leaf.PhysicalType(), h.Encoding, err,
			wholeErr)
	}
	for i := 0; err == nil && i < whole.NumLevels(); i++ {
		if got.Present(i) != whole.Present(i) || (got.Present(i) && string(got.Values.At(i)) != string(whole.Values.At(i))) {
			t.Fatalf("%s in %s: slot %d differs", d.leaf.PhysicalType(), h.Encoding, i)
		}
	}
}
