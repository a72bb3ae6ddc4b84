package decimal

import (
	"bytes"
	"encoding/hex"
	"math/big"
	"testing"
)

func TestBytesAreThoseOfJava(t *testing.T) {
	for text, want := range map[string]string{
		"0": "00", "-1": "ff", "127": "7f", "128": "0080", "-128": "80", "-129": "ff7f", "1420": "058c",
		"9223372036854775808": "008000000000000000", "-9223372036854775808": "8000000000000000",
	} {
		n, _ := new(big.Int).SetString(text, 10)
		b := Bytes(n)
		if got := hex.EncodeToString(b); got != want {
			t.Errorf("%s is %s, want %s", text, got, want)
		}
		wide := AppendFixed([]byte{7}, b, 16)[1:]
		if len(wide) != 16 || FromBytes(wide).Cmp(n) != 0 || !bytes.Equal(Shortest(wide), b) {
			t.Errorf("%s in 16 bytes is %x", text, wide)
		}
		if n.IsInt64() && (Int64(b) != n.Int64() || Int64(wide) != n.Int64()) {
			t.Errorf("%s as an int64 is %d, and from 16 bytes %d", text, Int64(b), Int64(wide))
		}
		if low := AppendFixed(nil, wide, len(b)); !bytes.Equal(low, b) {
			t.Errorf("the low bytes of %s are %x", text, low)
		}
	}
	if FromBytes(nil).Sign() != 0 || Int64(nil) != 0 {
		t.Error("no bytes are not 0")
	}
}

func TestShortestAtEveryBit(t *testing.T) {
	for bit := range uint(160) {
		for _, step := range []int64{-1, 0, 1} {
			n := new(big.Int).Lsh(big.NewInt(1), bit)
			n.Add(n, big.NewInt(step))
			for _, want := range [][]byte{Bytes(n), Bytes(new(big.Int).Neg(n))} {
				for width := len(want); width < 26; width++ {
					if got := Shortest(AppendFixed(nil, want, width)); !bytes.Equal(got, want) {
						t.Fatalf("%x in %d bytes became %x", want, width, got)
					}
				}
			}
		}
	}
}

func TestWidthIsThatOfTheGreatestNumber(t *testing.T) {
	for precision := 1; precision <= 1000; precision++ {
		greatest := PowerOfTen(precision)
		if want := len(Bytes(greatest.Sub(greatest, big.NewInt(1)))); Width(precision) != want {
			t.Errorf("%d digits take %d bytes, want %d", precision, Width(precision), want)
		}
	}
}

func TestText(t *testing.T) {
	for _, c := range []struct {
		n     int64
		scale int
		want  string
	}{
		{1420, 2, "14.20"}, {-5, 3, "-0.005"}, {-25, 2, "-0.25"}, {0, 2, "0.00"}, {-7, 0, "-7"}, {12, -2, "1200"},
		{0, -2, "0"},
	} {
		if got := Text(big.NewInt(c.n), c.scale); got != c.want {
			t.Errorf("%d with scale %d is %s, want %s", c.n, c.scale, got, c.want)
		}
	}
}
