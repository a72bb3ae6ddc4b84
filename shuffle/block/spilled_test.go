package block

import (
	"errors"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/internal/crc32c"
)

func TestEveryPrefixAndFlipOfASpilledPieceIsRefused(t *testing.T) {
	leaves, framed := smallPiece(t)
	want, err := DecodePiece(leaves, framed)
	if err != nil {
		t.Fatal(err)
	}
	parts, crc, err := want.SpilledParts(nil)
	if err != nil {
		t.Fatal(err)
	}
	b := slices.Concat(parts...)
	checksum := crc32c.Join(crc32.Checksum(parts[len(parts)-1], castagnoli), crc, int64(len(b)-trailerSize))
	check := func(b []byte, checksum uint32) error {
		p, err := DecodeSpilled(leaves, b, checksum)
		if err != nil {
			return err
		}
		return p.Check()
	}
	if err := check(b, checksum); err != nil {
		t.Fatal(err)
	}
	if err := check(b, checksum+1); !errors.Is(err, ErrCorrupt) {
		t.Errorf("the checksum of another piece: got %v, want ErrCorrupt", err)
	}
	if _, err := DecodePiece(leaves, b); !errors.Is(err, ErrCorrupt) {
		t.Errorf("DecodePiece: got %v, want ErrCorrupt", err)
	}
	for i := range b {
		if err := check(b[:i:i], checksum); !errors.Is(err, ErrCorrupt) {
			t.Fatalf("%d bytes: got %v, want ErrCorrupt", i, err)
		}
		for bit := range 8 {
			b[i] ^= 1 << bit
			if err := check(b, checksum); !errors.Is(err, ErrCorrupt) {
				t.Fatalf("byte %d, bit %d: got %v, want ErrCorrupt", i, bit, err)
			}
			b[i] ^= 1 << bit
		}
	}
}
