package block

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
	"github.com/klauspost/compress/zstd"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// TestKindsOfDataAreSmallWithZstd compares chunks with what other writers make by default: PLAIN pages of 1 MiB at
// level 3.
func TestKindsOfDataAreSmallWithZstd(t *testing.T) {
	other, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithAllLitEntropyCompression(true))
	if err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 2))
	double := func(f float64) []byte { return binary.LittleEndian.AppendUint64(nil, math.Float64bits(f)) }
	zipf, now := rand.NewZipf(r, 1.2, 2, 3000), uint64(1_790_000_000_000_000)
	for _, c := range []struct {
		name, leaf string
		rows       int
		value      func(row int) []byte
		large      bool
	}{
		{"rising times", "int64", 300_000, func(int) []byte {
			now += uint64(r.ExpFloat64() * 300_000)
			return binary.LittleEndian.AppendUint64(nil, now)
		}, false},
		{"four decimals", "int64", 600_000, func(int) []byte {
			return double(math.Round(200_000+r.NormFloat64()*50_000) / 10_000)
		}, true},
		{"embeddings", "int32", 300_000, func(int) []byte {
			return binary.LittleEndian.AppendUint32(nil, math.Float32bits(float32(r.NormFloat64())))
		}, false},
		{"documents", "string", 1000, func(int) (text []byte) {
			for len(text) < 4000 {
				phrase := int(zipf.Uint64())
				text = fmt.Appendf(text, "%x ", noiseOf(phrase, 2+phrase%12))
			}
			return text
		}, true},
	} {
		leaf := leafNamed(t, "required."+c.leaf)
		v := vectorOf(leaf, c.rows, c.value)
		chunk := fill(t, NewEncoder(leaf, Options{Codec: page.Zstd, LargeBytes: LargePageBytes, DictionaryBytes: -1}), v)
		most := 0
		for data := v.Values.Data; len(data) > 0; data = data[min(len(data), LargePageBytes):] {
			most += len(other.EncodeAll(data[:min(len(data), LargePageBytes)], nil)) * 105 / 100
		}
		large := chunk.Pages[len(chunk.Pages)-2].Uncompressed > 2*DefaultPageBytes
		if size := chunk.CompressedSize(); size > int64(most) || large != c.large {
			t.Errorf("%s: %d bytes, want at most %d; large pages: %t", c.name, size, most, large)
		}
		requireValues(t, &chunk, v)
	}
}

func TestIDsCopyPrefixesUntilTheyChange(t *testing.T) {
	r, leaf := rand.New(rand.NewPCG(5, 6)), leafNamed(t, "required.string")
	v := vectorOf(leaf, 90_000, func(row int) []byte {
		if row < 50_000 {
			return fmt.Append(nil, "user", r.IntN(500_000))
		}
		return fmt.Appendf(nil, "%d@example.com", r.IntN(500_000))
	})
	e := NewEncoder(leaf, Options{Codec: page.Snappy, DictionaryBytes: -1})
	c := fill(t, e, v)
	searched := len(page.CompressSnappy(nil, nil, v.Values.Data, false))
	if e.tuning.tail == 0 || c.CompressedSize() > int64(searched)*105/100 {
		t.Errorf("tail %d: %d bytes, and %d with a search", e.tuning.tail, c.CompressedSize(), searched)
	}
	requireValues(t, &c, v)
}

// The limits are the bytes that Google's Snappy needs for a value.
func TestDecimalsAreSmallWithSnappy(t *testing.T) {
	const rows = 50_000
	leaf := onlyLeaf(schema.MustPrimitive(schema.NewPrimitiveNodeLogical("price", parquet.Repetitions.Required,
		schema.NewDecimalLogicalType(18, 2), parquet.Types.FixedLenByteArray, 8, -1)))
	r := rand.New(rand.NewPCG(7, 8))
	for bits, most := range map[int]float64{16: 4.67, 20: 5.32, 24: 5.86, 28: 6.33, 32: 6.7, 36: 7.26} {
		v := vectorOf(leaf, rows, func(int) []byte { return binary.BigEndian.AppendUint64(nil, 1e9+r.Uint64N(1<<bits)) })
		c := fill(t, NewEncoder(leaf, Options{Codec: page.Snappy, DictionaryBytes: -1}), v)
		if got := float64(c.CompressedSize()) / rows; got > most*1.02 {
			t.Errorf("%d bits: %.2f bytes for a value, want at most %.2f", bits, got, most)
		}
		requireValues(t, &c, v)
	}
}

func requireValues(t *testing.T, c *Chunk, want *vector.Vector) {
	t.Helper()
	got := vector.New(want.Leaf)
	if err := decodeChunk(want.Leaf, c, got); err != nil {
		t.Fatal(err)
	}
	if err := diff(got, want); err != nil {
		t.Error(err)
	}
}

func TestCodesTakeWholeBytesIfSequencesRepeat(t *testing.T) {
	const rows, entries, width = 100_000, 1500, 11
	r, leaf := rand.New(rand.NewPCG(3, 4)), leafNamed(t, "required.int32")
	for _, phrases := range []bool{false, true} {
		id := 0
		v := vectorOf(leaf, rows, func(int) []byte {
			id++
			if !phrases {
				id = r.IntN(entries)
			} else if id%5 == 0 {
				id = r.IntN(entries/5) * 5
			}
			return noiseOf(id, 4)
		})
		c := fill(t, NewEncoder(leaf, Options{Codec: page.Zstd}), v)
		if aligned := c.UncompressedSize() > 2*rows; aligned != phrases || (aligned && c.CompressedSize() > rows*width/16) {
			t.Errorf("phrases: %t: %d bytes, and %d before compression", phrases, c.CompressedSize(), c.UncompressedSize())
		}
		requireValues(t, &c, v)
	}
}
