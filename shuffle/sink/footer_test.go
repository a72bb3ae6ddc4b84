package sink

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/metadata"

	"github.com/sluice-engine/sluice/columns/page"
	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// TestArrowGoWritesTheSameFooter reads the footers of files with chunks of every type with arrow-go. It compares the
// result with the chunks, and the footer that arrow-go writes with the one that it has read.
func TestArrowGoWritesTheSameFooter(t *testing.T) {
	for seed := range uint64(6) {
		c := testConfig(t)
		c.Schema = indexedSchema()
		if seed > 0 {
			c.KeyValue = metadata.NewKeyValueMetadata()
		}
		for range seed / 2 {
			if err := c.KeyValue.Append("owner", "someone"); err != nil {
				t.Fatal(err)
			}
		}
		o := block.Options{Codec: []page.Codec{page.None, page.Snappy}[seed%2], PageBytes: 1000, Delta: seed == 3}
		path, groups := writeGroups(t, c, o, rand.New(rand.NewPCG(seed, 6)), 1+int(seed)*4)
		data, rd := readBack(t, path)
		pos := int64(len(magic))
		for g, chunks := range groups {
			group := rd.MetaData().RowGroup(g)
			var compressed, uncompressed int64
			start := pos
			for i := range chunks {
				m, err := group.ColumnChunk(i)
				if err != nil {
					t.Fatal(err)
				}
				lacksBounds := func(g []block.Chunk) bool { return g[i].Min == nil && g[i].Nulls < g[i].Levels }
				if slices.ContainsFunc(groups, lacksBounds) { // a column has bounds in all row groups, or in none
					chunks[i].Min = nil
				}
				checkMetaData(t, m, &chunks[i], pos)
				pos += chunks[i].CompressedSize()
				compressed, uncompressed = compressed+chunks[i].CompressedSize(), uncompressed+chunks[i].UncompressedSize()
			}
			if group.NumRows() != chunks[0].Rows || int(group.Ordinal()) != g || group.FileOffset() != start ||
				group.TotalCompressedSize() != compressed || group.TotalByteSize() != uncompressed {
				t.Errorf("row group %d: %d rows, %d and %d bytes", g, group.NumRows(), group.TotalCompressedSize(),
					group.TotalByteSize())
			}
		}
		var again bytes.Buffer
		if _, err := rd.MetaData().WriteTo(&again, nil); err != nil {
			t.Fatal(err)
		}
		end := len(data) - 8
		if footer := data[end-int(binary.LittleEndian.Uint32(data[end:])) : end]; !bytes.Equal(footer, again.Bytes()) {
			t.Errorf("seed %d: a footer of %d bytes has %d when arrow-go writes it", seed, len(footer), again.Len())
		}
		if err := rd.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// checkMetaData compares the metadata of a chunk at position pos.
func checkMetaData(t *testing.T, m *metadata.ColumnChunkMetaData, c *block.Chunk, pos int64) {
	t.Helper()
	first := pos
	if c.HasDictionary() {
		first += int64(len(c.Pages[0].Bytes))
		if m.DictionaryPageOffset() != pos {
			t.Errorf("%s: dictionary at %d, not %d", m.PathInSchema(), m.DictionaryPageOffset(), pos)
		}
	}
	stats, err := m.Statistics()
	missing := stats == nil && c.Min != nil
	if err != nil || missing ||
		(stats != nil && (stats.NullCount() != c.Nulls || stats.HasMinMax() != (c.Min != nil))) {
		t.Fatalf("%s: statistics %v, %v", m.PathInSchema(), stats, err)
	}
	if c.Min != nil && (!bytes.Equal(stats.EncodeMin(), c.Min) || !bytes.Equal(stats.EncodeMax(), c.Max)) {
		t.Errorf("%s: from %x to %x, not %x to %x", m.PathInSchema(), stats.EncodeMin(), stats.EncodeMax(), c.Min, c.Max)
	}
	type kind struct {
		page.Type
		parquet.Encoding
	}
	used := map[kind]bool{}
	for i := range c.Pages {
		k := kind{page.Data, c.Pages[i].Encoding}
		if c.Pages[i].Dictionary {
			k.Type = page.Dictionary
		}
		used[k] = true
	}
	for _, s := range m.EncodingStats() {
		delete(used, kind{page.Type(s.PageType), s.Encoding})
	}
	if len(used) > 0 || len(m.EncodingStats()) == 0 {
		t.Errorf("%s: %v is missing among the encodings, %v", m.PathInSchema(), used, m.EncodingStats())
	}
	if m.FileOffset() != pos || m.DataPageOffset() != first || m.NumValues() != c.Levels ||
		m.Compression() != c.Codec.Parquet() ||
		m.TotalCompressedSize() != c.CompressedSize() || m.TotalUncompressedSize() != c.UncompressedSize() {
		t.Errorf("%s: %d values in %d bytes at %d", m.PathInSchema(), m.NumValues(), m.TotalCompressedSize(),
			m.DataPageOffset())
	}
}

// TestFootersHaveTypesThatArrowGoLacks: a time of an old writer has no logical type, and one that came later is kept.
func TestFootersHaveTypesThatArrowGoLacks(t *testing.T) {
	root, end := "\x15\x04\x19\x3c\x35\x00\x18\x06schema\x15\x04\x00", "\x16\x00\x19\x0c\x00"
	opens := "\x15\x04\x25\x02\x18\x05opens\x25\x10\x00"           // INT64, TIME_MICROS
	mesh := "\x15\x0c\x25\x02\x18\x04mesh\x6c\x0c\x26\x00\x00\x00" // BYTE_ARRAY, the logical type 19
	sc, _, err := pq.DecodeSchema([]byte(root + opens + mesh + end))
	if err != nil {
		t.Fatal(err)
	}
	f, err := newFooters(sc, nil)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(f.start, []byte(opens+mesh)) {
		t.Errorf("the footer begins with %q", f.start)
	}
}
