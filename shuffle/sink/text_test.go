package sink

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/recordtest"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// textPiece has a text, a number and some bytes in each row, and returns their lines of CSV.
func textPiece(t *testing.T, sc *schema.Schema, rows int, text func(row int) (value, field string)) (Piece, []byte) {
	t.Helper()
	s, n := vector.New(sc.Column(0)), vector.New(sc.Column(1))
	b := vector.New(sc.Column(2))
	var lines []byte
	for i := range rows {
		value, field := text(i)
		raw := fmt.Appendf(nil, "%060d", i)
		s.Append(0, 0, []byte(value))
		n.Append(0, 0, binary.LittleEndian.AppendUint64(nil, uint64(i)))
		b.Append(0, 0, raw)
		lines = fmt.Appendf(lines, "%s,%d,%s\n", field, i, base64.StdEncoding.EncodeToString(raw))
	}
	p := &block.Piece{Rows: int64(rows)}
	for _, v := range []*vector.Vector{s, n, b} {
		p.Chunks = append(p.Chunks, chunkOf(t, block.Options{DictionaryBytes: 1 << 16}, v))
	}
	return Piece{Piece: p}, lines
}

func textConfig(t *testing.T, codec string, target int64) Config {
	t.Helper()
	c := testConfig(t)
	required := parquet.Repetitions.Required
	s := schema.Must(schema.NewPrimitiveNodeLogical("s", required, schema.StringLogicalType{}, parquet.Types.ByteArray,
		-1, -1))
	fields := schema.FieldList{s, schema.NewInt64Node("n", required, -1), schema.NewByteArrayNode("b", required, -1)}
	c.Schema = schema.NewSchema(schema.MustGroup(schema.NewGroupNode("root", required, fields, -1)))
	c.Conf.Format, c.Conf.Compression = model.FormatCSV, codec
	c.Conf.TargetFileBytes = target
	c.Conf.Spec.NoFsync = true
	return c
}

// unpacked returns the text of a file. Of a gzip file it reads only the first member.
func unpacked(t *testing.T, file []byte, codec string) []byte {
	t.Helper()
	var in io.Reader = bytes.NewReader(file)
	switch codec {
	case "gzip":
		z, err := gzip.NewReader(in)
		if err != nil {
			t.Fatal(err)
		}
		z.Multistream(false)
		in = z
	case "zstd":
		z, err := zstd.NewReader(in)
		if err != nil {
			t.Fatal(err)
		}
		defer z.Close()
		in = z
	}
	text, err := io.ReadAll(in)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// appendText writes the pieces of a partition. With many threads, it has them printed in advance.
func appendText(t *testing.T, w *Writer, pieces []Piece) {
	t.Helper()
	key := model.PartitionKey{Path: "k=a"}
	var err error
	if w.cfg.Threads > 8 {
		p := w.Partition(key)
		p.Share(parallel.NewCrew(w.cfg.Threads))
		err = errors.Join(p.AppendAll(pieces), p.Close())
		if text := w.records.text; pieces[2].ahead == nil || !text.memory.TryAcquire(text.memoryBytes) {
			t.Error("a piece was not printed in advance, or has kept its memory")
		}
		pieces = nil
	}
	for _, p := range pieces {
		err = errors.Join(err, w.Append(key, p))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestTextIsTheSameWithAnyThreadsAndMemory has a piece of two windows, small pieces, and a block that is declined.
func TestTextIsTheSameWithAnyThreadsAndMemory(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	text := func(row int) (value, field string) {
		switch {
		case row == 50_000:
			return "\ufeffmark", "\ufeffmark"
		case row%3 == 0:
			return "two\n\"lines\"", "\"two\n\"\"lines\"\"\""
		}
		return "plain", "plain"
	}
	sc := textConfig(t, "none", 1).Schema
	small, few := textPiece(t, sc, 10, text)
	large, many := textPiece(t, sc, 130_000, text)
	medium, some := textPiece(t, sc, 30_000, text)
	want := slices.Concat(few, many, some, few)
	for codec, target := range map[string]int64{"none": 9 << 20, "gzip": 1 << 30, "zstd": 256 << 10} {
		var first [][]byte
		for _, threads := range []int{1, 8, 16} {
			c := textConfig(t, codec, target)
			c.Threads, c.TextBytes = threads, int64(threads-1)<<23+1
			w, err := New(c)
			if err != nil {
				t.Fatal(err)
			}
			appendText(t, w, []Piece{small, large, medium, small})
			out, err := w.Close()
			if err != nil {
				t.Fatal(err)
			}
			var files [][]byte
			var got []byte
			for _, f := range staged(t, out) {
				file, err := os.ReadFile(f.Staged)
				if err != nil || f.Bytes != int64(len(file)) || f.Bytes > target/4*5 {
					t.Fatalf("%s: %d bytes, of which %d were reported: %v", codec, len(file), f.Bytes, err)
				}
				src := recordtest.Source(f.Final, file)
				src.Local = true
				written := formats.Options{Written: true}
				if n, err := formats.CountRows(t.Context(), model.FormatCSV, src, false, written); n != f.Rows {
					t.Errorf("%s: %d rows of %d were counted: %v", codec, n, f.Rows, err)
				}
				files = append(files, file)
				got = append(got, bytes.TrimPrefix(unpacked(t, file, codec), []byte("s,n,b\n"))...)
			}
			if !bytes.Equal(got, want) {
				t.Errorf("%s, %d threads: the files have another text", codec, threads)
			}
			if first != nil && !slices.EqualFunc(first, files, bytes.Equal) {
				t.Errorf("%s: the files depend on the threads", codec)
			}
			first = files
		}
	}
}

func TestATextThatCannotBeWrittenIsReportedWithItsRow(t *testing.T) {
	c := textConfig(t, "none", 1<<30)
	c.Threads = 4
	p, _ := textPiece(t, c.Schema, 130_000, func(row int) (value, field string) {
		if row == 30_000 || row == 60_000 {
			return "\xff", ""
		}
		return "a", ""
	})
	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	first, _ := textPiece(t, c.Schema, 10, func(int) (value, field string) { return "a", "" })
	to := w.Partition(model.PartitionKey{Path: "k=a"})
	to.Share(parallel.NewCrew(c.Threads))
	err = to.AppendAll([]Piece{first, p, first})
	if err == nil || !strings.Contains(err.Error(), `row 30011, column "s"`) {
		t.Errorf("the error is %v", err)
	}
	if err := w.Abort(); err != nil {
		t.Fatal(err)
	}
}

func TestLongTextsThatLieTogetherGetShortRanges(t *testing.T) {
	c := textConfig(t, "none", 1<<30)
	const rows, longRows, longBytes = 20_000, 600, 64 << 10
	isLong := func(row int) bool { return row >= rows/2 && row < rows/2+longRows }
	p, want := textPiece(t, c.Schema, rows, func(row int) (value, field string) {
		value = fmt.Sprintf("t%d", row)
		if isLong(row) {
			value += strings.Repeat("x", longBytes)
		}
		return value, value
	})
	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	from := 0
	for _, end := range w.records.openWindow(nil, p).ends {
		size := 0
		for ; from < int(end); from++ {
			if isLong(from) {
				size += longBytes
			}
		}
		if size > 2*windowBytes+block.DefaultPageBytes {
			t.Errorf("the range before row %d has %d bytes", end, size)
		}
	}
	appendText(t, w, []Piece{p})
	out, err := w.Close()
	if err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(staged(t, out)[0].Staged)
	if err != nil || !bytes.Equal(got, append([]byte("s,n,b\n"), want...)) {
		t.Errorf("the file has another text: %v", err)
	}
}
