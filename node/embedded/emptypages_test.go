package embedded

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/schema"
	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/nodetest"
)

// addEmptyPages inserts data pages without values into a Parquet file, before and after some of its data pages.
func addEmptyPages(t *rapid.T, path string, r *rand.Rand) {
	old, err := os.ReadFile(path)
	check(t, err)
	reader, err := file.NewParquetReader(bytes.NewReader(old))
	check(t, err)
	meta := reader.MetaData()
	out := bytes.NewBufferString("PAR1")
	for _, group := range meta.RowGroups {
		for leaf, chunk := range group.Columns {
			c := chunk.MetaData
			start := int64(out.Len())
			empty := emptyPage(t, meta.Schema.Column(leaf), compress.Compression(c.Codec))
			dictionary := c.DataPageOffset
			if c.IsSetDictionaryPageOffset() {
				dictionary = *c.DictionaryPageOffset
				c.DictionaryPageOffset = &start
			}
			out.Write(old[dictionary:c.DataPageOffset])
			pages := old[c.DataPageOffset : dictionary+c.TotalCompressedSize]
			c.DataPageOffset = int64(out.Len())
			for len(pages) > 0 {
				h, n, err := page.ParseHeader(pages)
				check(t, err)
				out.Write(bytes.Repeat(empty, r.IntN(3)))
				out.Write(pages[:n+h.Compressed])
				pages = pages[n+h.Compressed:]
			}
			out.Write(bytes.Repeat(empty, r.IntN(2)))
			c.TotalUncompressedSize += int64(out.Len()) - start - c.TotalCompressedSize
			c.TotalCompressedSize = int64(out.Len()) - start
		}
	}
	n, err := meta.WriteTo(out, nil)
	check(t, err)
	out.Write(binary.LittleEndian.AppendUint32(nil, uint32(n)))
	out.WriteString("PAR1")
	check(t, os.WriteFile(path, out.Bytes(), 0o666))
}

// emptyPage returns a data page of version 1 that has only the lengths of its levels.
func emptyPage(t *rapid.T, leaf *schema.Column, compression compress.Compression) []byte {
	plain := make([]byte, 4*(min(leaf.MaxDefinitionLevel(), 1)+min(leaf.MaxRepetitionLevel(), 1)))
	codec, err := compress.GetCodec(compression)
	check(t, err)
	body := codec.Encode(make([]byte, len(plain)), plain)
	h := page.Header{Type: page.Data, Uncompressed: len(plain), Compressed: len(body), CRC: crc32.ChecksumIEEE(body),
		Encoding: parquet.Encodings.Plain, DefEncoding: parquet.Encodings.RLE, RepEncoding: parquet.Encodings.RLE}
	return append(page.AppendHeader(nil, &h), body...)
}

// TestEmptyPagesInCopiedRowGroups runs a job that copies row groups without decoding them, which few random jobs do.
func TestEmptyPagesInCopiedRowGroups(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	rapid.Check(t, func(rt *rapid.T) {
		dir := t.TempDir()
		in := filepath.Join(dir, "a.parquet")
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 1))
		want := multiset{}
		columns := drawTable(rt)
		kind := slices.IndexFunc(columns, func(c column) bool { return c.Name == "kind" })
		columns[kind].value = func(*rand.Rand) any { return "a" } // a row group that is a whole partition is copied
		writeRandom(rt, in, columns, 0, 4, false, r, want)
		addEmptyPages(rt, in, r)
		spec := model.JobSpec{Input: []string{in}, Out: filepath.Join(dir, "out"), PartitionBy: []string{"kind"},
			NoFsync: true,
			Format:  rapid.SampledFrom([]model.Format{model.FormatParquet, model.FormatArrow}).Draw(rt, "format")}
		for _, c := range columns { // a Bloom filter decodes the copied pages
			if spec.Format == model.FormatParquet && arrow.IsNested(c.Type.ID()) {
				spec.BloomFilter = append(spec.BloomFilter, c.Name)
			}
		}
		o := Options{TempDirs: []string{filepath.Join(dir, "temp")}, Memory: 512 << 20, Logger: nodetest.Quiet(),
			Threads: 1, Slots: 1, Execution: model.ExecutionFused}
		st, err := Run(t.Context(), o, spec, nil)
		if err != nil || st.State != model.JobSucceeded {
			rt.Fatalf("%v, %s, %+v, want success", err, st.State, st.Failure)
		}
		if got := readOutput(rt, spec.Out); !maps.Equal(got, want) {
			rt.Fatalf("the rows are %v, want %v", got, want)
		}
	})
}
