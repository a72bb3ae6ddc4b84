package page

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"
)

// similarTexts draws texts with long common parts, and with characters that cannot be rounded up.
func similarTexts(t *rapid.T) (all [][]byte) {
	part := rapid.SampledFrom([]string{"a", "b", "\x00", "\x7f", "é", "\ud7ff", "\U0010ffff", "\xff"})
	common := strings.Repeat(part.Draw(t, "common"), rapid.SampledFrom([]int{0, 7, 30, 62, 78, 100}).Draw(t, "length"))
	for _, parts := range rapid.SliceOfN(rapid.SliceOfN(part, 0, 5), 1, 40).Draw(t, "ends") {
		all = append(all, []byte(common+strings.Join(parts, "")))
	}
	return all
}

func TestBoundsOfLongTexts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := similarTexts(t)
		var plain []byte
		for _, v := range all {
			plain = append(binary.LittleEndian.AppendUint32(plain, uint32(len(v))), v...)
		}
		least, greatest := slices.MinFunc(all, bytes.Compare), slices.MaxFunc(all, bytes.Compare)
		portable := func(vals []byte) (lo, hi []byte) { return minMaxBytes(0, vals) }
		for _, find := range []func([]byte) (lo, hi []byte){minMaxArrays, portable} {
			if lo, hi := find(plain); !bytes.Equal(lo, least) || !bytes.Equal(hi, greatest) {
				t.Fatalf("from %q to %q, want %q to %q", lo, hi, least, greatest)
			}
		}
		lo, hi := Shortened(least, greatest)
		switch {
		case hi == nil && greatest[0] >= "\U0010ffff"[0]:
		case hi == nil || bytes.Compare(lo, least) > 0 || bytes.Compare(hi, greatest) < 0:
			t.Fatalf("%q to %q does not include %q to %q", lo, hi, least, greatest)
		case utf8.Valid(least) && !utf8.Valid(lo), utf8.Valid(greatest) && !utf8.Valid(hi):
			t.Fatalf("%q or %q is not UTF-8", lo, hi)
		case max(utf8.RuneCount(lo), utf8.RuneCount(hi)) > shortenedLength:
			t.Fatalf("%q or %q is too long", lo, hi)
		}
	})
}
