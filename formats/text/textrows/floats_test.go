package textrows

import (
	"bytes"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/sluice-engine/sluice/formats/text/textvalue"
)

func TestFloatsHaveTheirShortestText(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var got, want, value []byte
	for range 50_000 {
		random := math.Ldexp(r.Float64()-0.5, r.IntN(84)-24)
		fewBits := math.Float64frombits(math.Float64bits(random) &^ (1<<r.IntN(53) - 1))
		fewDigits := float64(r.Int64N(int64(math.Pow10(1+r.IntN(17))))) / math.Pow10(r.IntN(23))
		for _, v := range []float64{random, fewBits, fewDigits, math.Nextafter(fewDigits, 0), math.Nextafter(fewBits, 0)} {
			value = le.AppendUint64(value[:0], math.Float64bits(v))
			got, want = printDouble(got[:0], value), textvalue.AppendFloat(want[:0], v, 64)
			if !bytes.Equal(got, want) {
				t.Fatalf("the double %s is printed as %s", want, got)
			}
			value = le.AppendUint32(value[:0], math.Float32bits(float32(v)))
			got, want = printFloat(got[:0], value), textvalue.AppendFloat(want[:0], float64(float32(v)), 32)
			if !bytes.Equal(got, want) {
				t.Fatalf("the float %s is printed as %s", want, got)
			}
		}
	}
}
