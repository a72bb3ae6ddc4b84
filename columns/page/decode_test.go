package page

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/columns/vector"
	_ "github.com/sluice-engine/sluice/internal/propertyseed"
)

// leafOf makes a leaf: flat, optional, or an element of an optional list.
func leafOf(t parquet.Type, length int, shape string) *schema.Column {
	rep := parquet.Repetitions.Required
	if shape != "required" {
		rep = parquet.Repetitions.Optional
	}
	var node schema.Node = schema.MustPrimitive(schema.NewPrimitiveNode("element", rep, t, -1, int32(length)))
	if shape == "list" {
		node = schema.MustGroup(schema.ListOf(node, parquet.Repetitions.Optional, -1))
	}
	root := schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required, schema.FieldList{node}, -1))
	return schema.NewSchema(root).Column(0)
}

// randomVector makes rows of a leaf with few different values.
func randomVector(rng *rand.Rand, leaf *schema.Column, rows int) *vector.Vector {
	v := vector.New(leaf)
	value := func() []byte {
		w := vector.Width(leaf)
		b := make([]byte, max(w, rng.IntN(6)))
		if w > 0 {
			b = b[:w]
		}
		for i := range b {
			b[i] = "ab\x00\xff"[rng.IntN(4)]
		}
		if leaf.PhysicalType() == parquet.Types.Boolean {
			b[0] &= 1
		}
		return b
	}
	maxDef, maxRep := int(leaf.MaxDefinitionLevel()), int(leaf.MaxRepetitionLevel())
	for range rows {
		for rep := 0; ; rep = maxRep {
			def := maxDef
			if maxDef > 0 && rng.IntN(3) == 0 {
				def = rng.IntN(maxDef + 1)
			}
			if rep > 0 {
				def = max(def, 2) // further elements of a list are there
			}
			v.Append(rep, def, value())
			if maxRep == 0 || def < 2 || rng.IntN(2) == 0 {
				break
			}
		}
	}
	v.Index()
	return v
}

// present are the values of a vector in PLAIN form, booleans a byte each.
func present(v *vector.Vector) (out []byte, n int) {
	for i := range v.NumLevels() {
		if v.Present(i) {
			n++
			if v.Values.Width == 0 {
				out = binary.LittleEndian.AppendUint32(out, uint32(len(v.Values.At(i))))
			}
			out = append(out, v.Values.At(i)...)
		}
	}
	return out, n
}

// encode makes a page, the slow and obvious way. dict collects entries of coded pages.
func encode(v *vector.Vector, e parquet.Encoding, version int, codec Codec, dict *[]string) (Header, []byte) {
	leaf := v.Leaf
	h := Header{Type: Data, NumValues: v.NumLevels(), Encoding: e, DefEncoding: parquet.Encodings.RLE,
		RepEncoding: parquet.Encodings.RLE, ValuesCompressed: codec != None}
	var rep, def []byte
	if leaf.MaxRepetitionLevel() > 0 {
		rep = AppendLevels(nil, v.Rep, uint8(leaf.MaxRepetitionLevel()))
	}
	if leaf.MaxDefinitionLevel() > 0 {
		def = AppendLevels(nil, v.Def, uint8(leaf.MaxDefinitionLevel()))
	}
	values, n := present(v)
	width := v.Values.Width
	switch {
	case e == parquet.Encodings.RLEDict || e == parquet.Encodings.PlainDict:
		var codes []uint32
		for i := range v.NumLevels() {
			if !v.Present(i) {
				continue
			}
			k := 0
			for k < len(*dict) && (*dict)[k] != string(v.Values.At(i)) {
				k++
			}
			if k == len(*dict) {
				*dict = append(*dict, string(v.Values.At(i)))
			}
			codes = append(codes, uint32(k))
		}
		values = AppendHybrid([]byte{9}, codes, 9)
	case e == parquet.Encodings.DeltaBinaryPacked:
		values = AppendDelta(nil, values, width)
	case e == parquet.Encodings.DeltaLengthByteArray, e == parquet.Encodings.DeltaByteArray:
		values = encodeArrays(values, width, e)
	case e == parquet.Encodings.ByteStreamSplit:
		split := make([]byte, len(values))
		for i := range values {
			split[i%width*n+i/width] = values[i]
		}
		values = split
	case e == parquet.Encodings.RLE:
		values = AppendLevels(nil, values, 1)
	case leaf.PhysicalType() == parquet.Types.Boolean:
		values = AppendBools(nil, values)
	}
	if version == 1 {
		body := append(append(rep, def...), values...)
		h.Uncompressed = len(body)
		stored, err := codec.Compress(nil, body, 0)
		if err != nil {
			panic(err)
		}
		h.Compressed = len(stored)
		return h, stored
	}
	cut := func(b []byte) []byte { return b[min(4, len(b)):] }
	h.Type = DataV2
	h.RepBytes = len(cut(rep))
	h.DefBytes = len(cut(def))
	stored, err := codec.Compress(nil, values, 0)
	if err != nil {
		panic(err)
	}
	body := append(append(append([]byte{}, cut(rep)...), cut(def)...), stored...)
	h.Uncompressed = h.RepBytes + h.DefBytes + len(values)
	h.Compressed = len(body)
	return h, body
}

// encodeArrays encodes PLAIN byte arrays, or values of a fixed width, with the lengths in front.
func encodeArrays(plain []byte, width int, e parquet.Encoding) []byte {
	var prefixes, lengths, suffixes, last []byte
	for len(plain) > 0 {
		var b []byte
		b, plain = nextPlain(width, plain)
		shared := 0
		for e == parquet.Encodings.DeltaByteArray && shared < min(len(b), len(last)) && b[shared] == last[shared] {
			shared++
		}
		prefixes = binary.LittleEndian.AppendUint32(prefixes, uint32(shared))
		lengths = binary.LittleEndian.AppendUint32(lengths, uint32(len(b)-shared))
		suffixes = append(suffixes, b[shared:]...)
		last = b
	}
	var out []byte
	if e == parquet.Encodings.DeltaByteArray {
		out = AppendDelta(out, prefixes, 4)
	}
	return append(AppendDelta(out, lengths, 4), suffixes...)
}

// encodings are those that a type may have in a data page.
func encodings(t parquet.Type) []parquet.Encoding {
	e := []parquet.Encoding{parquet.Encodings.Plain}
	if t == parquet.Types.Boolean {
		return append(e, parquet.Encodings.RLE)
	}
	e = append(e, parquet.Encodings.RLEDict, parquet.Encodings.PlainDict)
	switch t {
	case parquet.Types.Int32, parquet.Types.Int64:
		e = append(e, parquet.Encodings.DeltaBinaryPacked, parquet.Encodings.ByteStreamSplit)
	case parquet.Types.Float, parquet.Types.Double:
		e = append(e, parquet.Encodings.ByteStreamSplit)
	case parquet.Types.ByteArray:
		e = append(e, parquet.Encodings.DeltaLengthByteArray, parquet.Encodings.DeltaByteArray)
	case parquet.Types.FixedLenByteArray:
		e = append(e, parquet.Encodings.DeltaByteArray, parquet.Encodings.ByteStreamSplit)
	}
	return e
}

var allTypes = []parquet.Type{
	parquet.Types.Boolean, parquet.Types.Int32, parquet.Types.Int64, parquet.Types.Int96, parquet.Types.Float,
	parquet.Types.Double, parquet.Types.ByteArray, parquet.Types.FixedLenByteArray,
}

// same compares two vectors of a leaf.
func same(got, want *vector.Vector) error {
	if err := got.Check(); err != nil {
		return err
	}
	if !bytes.Equal(got.Def, want.Def) || !bytes.Equal(got.Rep, want.Rep) || got.NumLevels() != want.NumLevels() {
		return fmt.Errorf("levels %v %v of %d, want %v %v of %d", got.Rep, got.Def, got.NumLevels(), want.Rep, want.Def,
			want.NumLevels())
	}
	for i := range want.NumLevels() {
		b := got.Values.At(i) // also of slots without a value
		if want.Present(i) && !bytes.Equal(b, want.Values.At(i)) {
			return fmt.Errorf("slot %d: %x, want %x", i, b, want.Values.At(i))
		}
	}
	return nil
}

func TestPagesOfAnyEncodingMixedInOneChunk(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		typ := rapid.SampledFrom(allTypes).Draw(t, "type")
		leaf := leafOf(typ, 3, rapid.SampledFrom([]string{"required", "optional", "list"}).Draw(t, "shape"))
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		codec := rapid.SampledFrom(allCodecs).Draw(t, "codec")
		type page struct {
			h           Header
			b           []byte
			rows, nulls int
		}
		var (
			pages []page
			dict  []string
		)
		want := vector.New(leaf)
		for range rapid.IntRange(1, 4).Draw(t, "pages") {
			v := randomVector(rng, leaf, rapid.IntRange(0, 40).Draw(t, "rows"))
			h, b := encode(v, rapid.SampledFrom(encodings(typ)).Draw(t, "encoding"), rapid.IntRange(1, 2).Draw(t, "version"),
				codec, &dict)
			pages = append(pages, page{h, b, v.Rows, v.NumLevels() - v.NumPresent()})
			for i := range v.NumLevels() {
				rep, def := 0, 0
				if len(v.Rep) > 0 {
					rep = int(v.Rep[i])
				}
				if len(v.Def) > 0 {
					def = int(v.Def[i])
				}
				want.Append(rep, def, v.Values.At(i))
			}
		}
		var d Decoder
		d.Reset(leaf, codec)
		if typ != parquet.Types.Boolean {
			entries := vector.Values{Width: vector.Width(leaf)}
			var plain []byte
			for _, e := range dict {
				entries.Append([]byte(e))
				if entries.Width == 0 {
					plain = binary.LittleEndian.AppendUint32(plain, uint32(len(e)))
				}
				plain = append(plain, e...)
			}
			stored, err := codec.Compress(nil, plain, 0)
			if err != nil {
				t.Fatal(err)
			}
			h := Header{Type: Dictionary, NumValues: len(dict), Uncompressed: len(plain), Compressed: len(stored)}
			if err := d.Dictionary(&h, stored); err != nil {
				t.Fatal(err)
			}
		}
		got := vector.New(leaf)
		for _, p := range pages {
			if err := d.Page(&p.h, p.b, got); err != nil {
				t.Fatal(err)
			}
		}
		got.Rows = want.Rows
		if err := same(got, want); err != nil {
			t.Fatal(err)
		}
		for _, p := range pages {
			rows, nulls, atRow, err := d.Count(&p.h, p.b, vector.New(leaf))
			if err != nil || rows != p.rows || nulls != p.nulls || !atRow {
				t.Fatalf("%d rows and %d nulls, want %d and %d; at the start of a row: %v; %v", rows, nulls, p.rows, p.nulls, atRow,
					err)
			}
		}
		width := got.Values.Width
		at := func(i int) []byte {
			data, pos, _ := got.Values.Arrays(nil)
			return vector.PlainAt(data, pos[i])
		}
		if width > 0 {
			fixed, _ := got.Values.Fixed(nil)
			at = func(i int) []byte { return fixed[i*width : i*width+width] }
		}
		for i := range got.NumLevels() {
			if b := at(i); !bytes.Equal(b, got.Values.At(i)) {
				t.Fatalf("slot %d: %x in one place and %x in another", i, b, got.Values.At(i))
			}
		}
	})
}

// readDelta passes n numbers to put, and returns the bytes after them.
func readDelta(b []byte, n int, put func(int64)) (rest []byte, err error) {
	var numbers deltaNumbers
	if rest, err = numbers.beginBefore(b, n); err != nil {
		return nil, err
	}
	return rest, numbers.read(n, put)
}

func TestDeltasComeBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		width := rapid.SampledFrom([]int{4, 8}).Draw(t, "width")
		edges := []int64{0, 1, -1, math.MinInt32, math.MaxInt32, math.MinInt64, math.MaxInt64}
		nums := rapid.SliceOfN(rapid.OneOf(rapid.SampledFrom(edges), rapid.Int64(), rapid.Int64Range(-100, 100)), 0,
			700).Draw(t, "numbers")
		var plain []byte
		for _, x := range nums {
			plain = append(plain, binary.LittleEndian.AppendUint64(nil, uint64(x))[:width]...)
		}
		b := AppendDelta(nil, plain, width)
		var got []byte
		rest, err := readDelta(append(bytes.Clone(b), 7), len(nums), func(x int64) {
			got = append(got, binary.LittleEndian.AppendUint64(nil, uint64(x))[:width]...)
		})
		if err != nil || !bytes.Equal(got, plain) || len(rest) != 1 {
			t.Fatalf("%v, %d bytes are left, %x, want %x", err, len(rest), got, plain)
		}
		for i := range b {
			if _, err := readDelta(b[:i:i], len(nums), func(int64) {}); err == nil && len(nums) > 0 {
				t.Fatalf("%d of %d bytes were taken for all", i, len(b))
			}
		}
	})
}

func TestCorruptPagesAreRefused(t *testing.T) {
	lens := func(n ...uint32) (b []byte) {
		for _, x := range n {
			b = binary.LittleEndian.AppendUint32(b, x)
		}
		return AppendDelta(nil, b, 4)
	}
	text := leafOf(parquet.Types.ByteArray, 0, "required")
	number := leafOf(parquet.Types.Int64, 0, "optional")
	flag := leafOf(parquet.Types.Boolean, 0, "required")
	two := AppendLevels(nil, []uint8{1, 1}, 1)
	for name, c := range map[string]struct {
		leaf *schema.Column
		e    parquet.Encoding
		n    int
		body []byte
	}{
		"codes without a dictionary": {text, parquet.Encodings.RLEDict, 1, []byte{1, 2, 0}},
		"a text cut off":             {text, parquet.Encodings.Plain, 1, []byte{5, 0, 0, 0, 'a'}},
		"a length cut off":           {text, parquet.Encodings.Plain, 1, []byte{5, 0}},
		"a huge text":                {text, parquet.Encodings.Plain, 1, []byte{0xff, 0xff, 0xff, 0xff, 'a'}},
		"too few numbers":            {number, parquet.Encodings.Plain, 2, append(bytes.Clone(two), make([]byte, 15)...)},
		"levels cut off":             {number, parquet.Encodings.Plain, 2, []byte{9, 0, 0, 0, 4}},
		"no levels":                  {number, parquet.Encodings.Plain, 2, nil},
		"delta of texts":             {text, parquet.Encodings.DeltaBinaryPacked, 1, lens(1)},
		"deltas cut off": {number, parquet.Encodings.DeltaBinaryPacked, 2,
			append(bytes.Clone(two), lens(1, 2)[:3]...)},
		"more deltas than values": {number, parquet.Encodings.DeltaBinaryPacked, 2,
			append(bytes.Clone(two), lens(1, 2, 3)...)},
		"miniblocks of 3": {number, parquet.Encodings.DeltaBinaryPacked, 2,
			append(bytes.Clone(two), 12, 4, 2, 0, 0, 0, 0, 0, 0)},
		"a negative length":          {text, parquet.Encodings.DeltaLengthByteArray, 1, lens(0xffffffff)},
		"a shared prefix of nothing": {text, parquet.Encodings.DeltaByteArray, 1, append(lens(1), lens(0)...)},
		"suffixes cut off":           {text, parquet.Encodings.DeltaLengthByteArray, 1, append(lens(3), 'a')},
		"run lengths of texts":       {text, parquet.Encodings.RLE, 1, []byte{2, 0, 0, 0, 2, 0}},
		"run lengths cut off":        {flag, parquet.Encodings.RLE, 8, []byte{9, 0, 0, 0, 16, 1}},
		"too few booleans":           {flag, parquet.Encodings.Plain, 9, []byte{1}},
		"split booleans":             {flag, parquet.Encodings.ByteStreamSplit, 1, []byte{1}},
		"too few split bytes":        {number, parquet.Encodings.ByteStreamSplit, 2, append(bytes.Clone(two), 1)},
		"an encoding of no one":      {text, 13, 1, []byte{1}},
		"a dictionary of booleans":   {flag, parquet.Encodings.RLEDict, 1, []byte{1, 2, 0}},
		"delta lengths of numbers": {number, parquet.Encodings.DeltaLengthByteArray, 2,
			append(bytes.Clone(two), lens(1, 1)...)},
		"a level encoding of no one":    {number, 99, 2, two},
		"less than the header has said": {text, parquet.Encodings.Plain, 1, nil},
	} {
		t.Run(name, func(t *testing.T) {
			h := Header{Type: Data, NumValues: c.n, Encoding: c.e, Compressed: len(c.body), Uncompressed: len(c.body),
				DefEncoding: parquet.Encodings.RLE, RepEncoding: parquet.Encodings.RLE}
			if c.e == 99 {
				h.Encoding, h.DefEncoding = parquet.Encodings.Plain, parquet.Encodings.DeltaByteArray
			}
			var d Decoder
			d.Reset(c.leaf, None)
			if err := d.Page(&h, c.body, vector.New(c.leaf)); !errors.Is(err, ErrCorrupt) {
				t.Errorf("got %v, want ErrCorrupt", err)
			}
		})
	}
}

func TestPageWithoutValuesHasNone(t *testing.T) {
	leaf := leafOf(parquet.Types.Int32, 0, "required")
	v := vector.New(leaf)
	var d Decoder
	d.Reset(leaf, None)
	body := []byte{1, 2, 3, 4}
	h := Header{Type: Data, Encoding: parquet.Encodings.Plain, Compressed: len(body), Uncompressed: len(body)}
	if err := d.Page(&h, body, v); err != nil || v.NumLevels() != 0 {
		t.Errorf("%v: %d values", err, v.NumLevels())
	}
}

func TestLevelsOfTheFirstWriters(t *testing.T) {
	leaf := leafOf(parquet.Types.Int32, 0, "optional")
	for levels, quirks := range map[byte]Quirks{ // 1, 0, 1, 1 in BIT_PACKED
		0b10110000: {},
		0b00001101: {LowBitsFirst: true},
	} {
		body := append([]byte{levels}, 1, 0, 0, 0, 2, 0, 0, 0, 3, 0, 0, 0)
		h := Header{Type: Data, NumValues: 4, Encoding: parquet.Encodings.Plain, Compressed: len(body),
			Uncompressed: len(body),
			DefEncoding:  parquet.Encodings.BitPacked, RepEncoding: parquet.Encodings.BitPacked}
		d := Decoder{Quirks: quirks}
		d.Reset(leaf, None)
		v := vector.New(leaf)
		if err := d.Page(&h, body, v); err != nil || !bytes.Equal(v.Def, []uint8{1, 0, 1, 1}) || v.Values.At(3)[0] != 3 {
			t.Errorf("%+v: %v: %+v, want the levels 1 0 1 1 and 3 as the last value", quirks, err, v)
		}
	}
}

// TestPagesThatDenyTheirCodec: Arrow before 3.0 compressed pages of version 2 and said that it had not.
func TestPagesThatDenyTheirCodec(t *testing.T) {
	leaf := leafOf(parquet.Types.Int32, 0, "required")
	plain := bytes.Repeat([]byte{7, 0, 0, 0}, 50)
	body, err := Snappy.Compress(nil, plain, 0)
	if err != nil {
		t.Fatal(err)
	}
	h := Header{Type: DataV2, NumValues: 50, Rows: 50, Encoding: parquet.Encodings.Plain, Compressed: len(body),
		Uncompressed: len(plain)}
	for _, denied := range []bool{true, false} {
		d := Decoder{Quirks: Quirks{DeniedCodec: denied}}
		d.Reset(leaf, Snappy)
		v := vector.New(leaf)
		if err := d.Page(&h, body, v); (err == nil) != denied || (denied && v.Values.At(49)[0] != 7) {
			t.Errorf("DeniedCodec is %v: got %v, want the values with this quirk and an error without it", denied, err)
		}
	}
}

// FuzzPage decodes arbitrary bytes as pages of every type and encoding: an error or a vector that keeps
// its invariants, never a panic, never memory beyond what the page justifies.
func FuzzPage(f *testing.F) {
	rng := rand.New(rand.NewPCG(1, 2))
	shapes := []string{"required", "optional", "list"}
	for k, typ := range allTypes {
		for s, shape := range shapes {
			for _, e := range encodings(typ) {
				var dict []string
				v := randomVector(rng, leafOf(typ, 3, shape), 20)
				h, b := encode(v, e, 1+k%2, None, &dict)
				f.Add(uint8(k), uint8(s), uint8(e), h.Type == DataV2, uint16(h.NumValues), uint8(h.RepBytes), uint8(h.DefBytes), b)
			}
		}
	}
	f.Fuzz(func(t *testing.T, typ, shape, e uint8, v2 bool, n uint16, rep, def uint8, body []byte) {
		leaf := leafOf(allTypes[int(typ)%len(allTypes)], 3, shapes[int(shape)%len(shapes)])
		h := Header{Type: Data, NumValues: int(n), Encoding: parquet.Encoding(e % 10), Compressed: len(body),
			Uncompressed: len(body),
			DefEncoding:  parquet.Encodings.RLE, RepEncoding: parquet.Encodings.RLE}
		if v2 {
			h.Type = DataV2
			h.RepBytes = int(rep)
			h.DefBytes = int(def)
		}
		var d Decoder
		d.Reset(leaf, None)
		if !d.boolean {
			entries := bytes.Repeat([]byte{1, 0, 0, 0, 'x'}, 24)
			dict := Header{Type: Dictionary, NumValues: len(entries) / max(5, d.width), Compressed: len(entries),
				Uncompressed: len(entries)}
			if err := d.Dictionary(&dict, entries); err != nil {
				t.Fatal(err)
			}
		}
		v := vector.New(leaf)
		rows, nulls, _, countErr := d.Count(&h, body, vector.New(leaf))
		if err := d.Page(&h, body, v); err != nil {
			return
		}
		for i := range v.NumLevels() {
			if len(v.Rep) == 0 || v.Rep[i] == 0 {
				v.Rows++
			}
			_ = v.Values.At(i)
		}
		if len(v.Rep) > 0 && v.Rep[0] != 0 {
			return // a page may begin in the middle of a row
		}
		if err := v.Check(); err != nil || v.NumLevels() != int(n) {
			t.Fatalf("%v, %d slots of %d", err, v.NumLevels(), n)
		}
		if countErr != nil || rows != v.Rows || nulls < 0 || nulls > int(n) {
			t.Fatalf("%d rows and %d nulls are counted, %v, and there are %d rows", rows, nulls, countErr, v.Rows)
		}
	})
}
