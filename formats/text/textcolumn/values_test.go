package textcolumn

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/columns/kernel/kerneltest"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
)

// numberFields returns records of two fields with up to most digits. A few of them are no numbers.
func numberFields(rng *rand.Rand, most int, points bool) *Fields {
	f := &Fields{Width: 2, Room: []byte("12"), ASCII: true}
	for range 2 * (1 + rng.IntN(60)) {
		from := len(f.Text)
		if rng.IntN(3) == 0 {
			f.Text = append(f.Text, '-')
		}
		for range 1 + rng.IntN(most) {
			f.Text = append(f.Text, byte('0'+rng.IntN(10)))
		}
		if own := f.Text[from:]; points && rng.IntN(3) > 0 {
			own[rng.IntN(len(own))] = '.'
		}
		if own := f.Text[from:]; rng.IntN(12) == 0 {
			own[rng.IntN(len(own))] = "-..+ e/:\xb0\x00"[rng.IntN(10)]
		}
		x := Plain(from, len(f.Text))
		if rare := []Field{Quoted(from, len(f.Text)), Plain(from, from), Null, Unescaped(0, 2)}; rng.IntN(12) == 0 {
			x = rare[rng.IntN(len(rare))]
		}
		f.List, f.Text = append(f.List, x), append(f.Text, ',')
	}
	return f
}

// atEnd copies a text to the end of some memory.
func atEnd(memory, text []byte) []byte { return append(memory[len(memory)-len(text):][:0], text...) }

func TestManyNumbersEqualSingleOnes(t *testing.T) {
	checkNumbers(t, manyInts, manyFloats)
	checkNumbers(t, intsGeneric, floatsGeneric)
}

func checkNumbers(t *testing.T, ints, floats manyValues) {
	t.Helper()
	memory := kerneltest.Guarded(t, 64<<10)
	rng := rand.New(rand.NewPCG(1, 2))
	strict := &textvalue.Formats{Strict: true}
	converted := 0
	for round := range 4000 {
		many, one := ints, int64s(textvalue.NewInt64s(strict))
		if round%2 == 0 {
			many, one = floats, float64s(textvalue.NewFloat64s(strict), true)
		}
		f := numberFields(rng, []int{7, 9, 18}[round%3], round%2 == 0)
		f.Text = atEnd(memory, f.Text)
		for row := range f.Rows() {
			out := make([]byte, 8*(f.Rows()-row))
			for i := range many(out, f, 2*row+1) {
				x := f.List[2*(row+i)+1]
				if want, ok := one(f, x); !ok || want != binary.LittleEndian.Uint64(out[8*i:]) {
					t.Fatalf("%q is %x, want %x, %v", f.Bytes(x), out[8*i:][:8], want, ok)
				}
				converted++
			}
		}
	}
	if converted < 100_000 {
		t.Errorf("only %d values were converted", converted)
	}
}

func TestManyTextsAreCopied(t *testing.T) {
	rng, memory := rand.New(rand.NewPCG(3, 4)), kerneltest.Guarded(t, 64<<10)
	for round := range 2000 {
		many := manyTexts
		if round%2 == 0 {
			many = textsGeneric
		}
		f := numberFields(rng, 80, false)
		f.Text = atEnd(memory, f.Text)
		room := rng.IntN(1000)
		data, pos := make([]byte, room+64), make([]uint32, f.Rows())
		n, size := many(data[:0:room], pos, f, 1, 1)
		var want []byte
		for i := range n {
			text := f.Bytes(f.List[2*i+1])
			if len(text) == 0 || int(pos[i]) != len(want) {
				t.Fatalf("%q is at %d, want %d", text, pos[i], len(want))
			}
			want = append(binary.LittleEndian.AppendUint32(want, uint32(len(text))), text...)
		}
		if !slices.Equal(data[:size], want) || slices.Max(data[room:]) != 0 {
			t.Fatalf("%q, want %q within %d bytes", data, want, room)
		}
	}
}

func TestAssemblyDividesLikeGo(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	for range 1000 {
		m := make(Marks, 1+rng.IntN(9))
		for i := range m {
			m[i] = 1<<64 - 1
			for range rng.IntN(9) {
				m[i] &= rng.Uint64()
			}
		}
		want := make([]Field, m.Count())
		divideGeneric(want, m)
		if got := m.Divide(nil, len(want)); !slices.Equal(got, want) {
			t.Fatalf("%x: %v, want %v", m, got, want)
		}
	}
}

func TestAssemblySeparatesLikeGo(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 8))
	for round := range 200 {
		b := make([]byte, 192)
		for i := range b {
			b[i] = ",\n\"-\x00\x0b\xac\xff"[rng.IntN(6+round%3)]
		}
		var got, want [6]uint64
		chars := &[3]byte{',', '\n', '"'}
		lines, ascii := separate(got[:3], got[3:], b, chars)
		if n, plain := separateGeneric(want[:3], want[3:], b, chars); got != want || lines != n || ascii != plain {
			t.Fatalf("%q: %x, %d, %v; want %x, %d, %v", b, got, lines, ascii, want, n, plain)
		}
	}
}
