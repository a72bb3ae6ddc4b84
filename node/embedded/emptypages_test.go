package embedded

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math/rand/v2"
	"os"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/schema"
	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/columns/page"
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
			c, start := chunk.MetaData, int64(out.Len())
			empty := emptyPage(t, meta.Schema.Column(leaf), compress.Compression(c.Codec))
			dictionary := c.DataPageOffset
			if c.IsSetDictionaryPageOffset() {
				dictionary, c.DictionaryPageOffset = *c.DictionaryPageOffset, &start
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
