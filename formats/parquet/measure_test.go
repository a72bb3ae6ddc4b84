package parquet

import (
	"bytes"
	"math"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/schema"
)

// textFile returns a file with one column of texts. With repetition levels it is a column of lists.
func textFile(t *testing.T, texts []parquet.ByteArray, rep []int16, options ...parquet.WriterProperty) *File {
	t.Helper()
	repetition := parquet.Repetitions.Required
	var def []int16
	if rep != nil {
		repetition = parquet.Repetitions.Repeated
		for range rep {
			def = append(def, 1)
		}
	}
	root := schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required,
		schema.FieldList{schema.NewByteArrayNode("text", repetition, -1)}, -1))
	options = append(options, parquet.WithCompression(compress.Codecs.Snappy))
	var out bytes.Buffer
	w := file.NewParquetWriter(&out, root, file.WithWriterProps(parquet.NewWriterProperties(options...)))
	group, err := w.AppendRowGroupChecked()
	if err != nil {
		t.Fatal(err)
	}
	column, err := group.NextColumn()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := column.(*file.ByteArrayColumnChunkWriter).WriteBatch(texts, def, rep); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	f, err := openBytes(out.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func measured(t *testing.T, f *File, limit int64) Sizes {
	t.Helper()
	s, err := f.Measure(0, 0, limit)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func wantAbout(t *testing.T, what string, got, want int64) {
	t.Helper()
	if got < want*3/4 || got > want*5/4 {
		t.Errorf("%s: %d bytes, want about %d", what, got, want)
	}
}

// mostlyShort returns 10,000 texts, of which those from 5,000 to 5,099 have 50 kB.
func mostlyShort() []parquet.ByteArray {
	texts := make([]parquet.ByteArray, 10_000)
	for i := range texts {
		texts[i] = []byte("a")
		if i/100 == 50 {
			texts[i] = bytes.Repeat([]byte("b"), 50_000)
		}
	}
	return texts
}

func TestRepeatedTextsCountEachTime(t *testing.T) {
	texts := make([]parquet.ByteArray, 10_000)
	for i := range texts {
		texts[i] = bytes.Repeat([]byte{byte(i % 10)}, 2000)
	}
	for _, hasBounds := range []bool{true, false} {
		f := textFile(t, texts, nil, parquet.WithStats(hasBounds))
		for _, limit := range []int64{0, math.MaxInt64} {
			s := measured(t, f, limit)
			wantAbout(t, "expanded", s.Expanded, 20_000_000)
			if s.Decoded > 100_000 {
				t.Errorf("the codes take %d bytes, want at most 100,000", s.Decoded)
			}
		}
	}
}

func TestRareLargeValuesAreFound(t *testing.T) {
	for _, coded := range []bool{false, true} {
		f := textFile(t, mostlyShort(), nil, parquet.WithDictionaryDefault(coded), parquet.WithBatchSize(1),
			parquet.WithDataPageSize(100_000))
		s := measured(t, f, 1<<20)
		wantAbout(t, "all rows", s.Expanded, 5_000_000)
		wantAbout(t, "the large rows", s.Between(5000, 5100).Expanded, 5_000_000)
		if got := s.Between(0, 4900).Expanded; got > stepBytes {
			t.Errorf("the first rows take %d bytes, want at most one step", got)
		}

		large := s.Select(func(rows int64) int64 { return min(max(rows-5000, 0), 100) })
		wantAbout(t, "the selected rows", large.Between(0, 100).Expanded, 5_000_000)
	}
}

func TestLargeValuesAreFoundWithinAHugePage(t *testing.T) {
	for _, version := range []parquet.DataPageVersion{parquet.DataPageV1, parquet.DataPageV2} {
		f := textFile(t, mostlyShort(), nil, parquet.WithDictionaryDefault(false), parquet.WithDataPageSize(1<<30),
			parquet.WithDataPageVersion(version), parquet.WithCompressionFor("text", compress.Codecs.Zstd))
		s := measured(t, f, 1<<20)
		wantAbout(t, "all rows", s.Expanded, 5_000_000)
		wantAbout(t, "the large rows", s.Between(5000, 5100).Expanded, 5_000_000)
	}
}

func TestEqualElementsOfListsCountEachTime(t *testing.T) {
	texts, rep := make([]parquet.ByteArray, 100_000), make([]int16, 100_000)
	for i := range texts {
		texts[i], rep[i] = []byte("a"), int16(min(i%10_000, 1))
	}
	s := measured(t, textFile(t, texts, rep), 0)
	wantAbout(t, "one list", s.Between(3, 4).Decoded, 10_000*(lengthBytes+levelBytes))
}

func TestLongListsThatLieTogetherAreFound(t *testing.T) {
	texts, rep := make([]parquet.ByteArray, 500_000), make([]int16, 500_000)
	for i := range texts {
		texts[i] = []byte("abc")
		if i >= 100_000 { // four long lists follow the short ones
			rep[i] = int16(min(i%100_000, 1))
		}
	}
	for _, version := range []parquet.DataPageVersion{parquet.DataPageV1, parquet.DataPageV2} {
		s := measured(t, textFile(t, texts, rep, parquet.WithDataPageVersion(version),
			parquet.WithDictionaryDefault(version == parquet.DataPageV1)), 0)
		wantAbout(t, "the last two lists", s.Between(100_002, 100_004).Decoded, s.Decoded*2/5)
		wantAbout(t, "the first rows", s.Between(0, 50_000).Decoded, s.Decoded/10)
	}
}
