package parquet

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"testing"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
)

// TestALongPageTakesTheMemoryOfABatch reads chunks of one page, with pauses in which the reader releases its memory.
func TestALongPageTakesTheMemoryOfABatch(t *testing.T) {
	const rows, batch = 270_000, 10_000
	optional := arrowparquet.Repetitions.Optional
	list := schema.MustGroup(schema.ListOf(schema.NewInt64Node("list", optional, -1), optional, -1))
	for _, node := range []schema.Node{schema.NewInt64Node("flat", optional, -1), list} {
		for _, every := range []int{50_000, 60} { // the page is kept in a pause, or is decoded again
			sc := schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", arrowparquet.Repetitions.Required,
				schema.FieldList{node}, -1)))
			want := vector.New(sc.Column(0))
			for row := range rows {
				if row%every == 0 {
					want.Append(0, int(want.Leaf.MaxDefinitionLevel()), binary.LittleEndian.AppendUint64(nil, uint64(row)))
				} else {
					want.Append(0, 0, nil)
				}
			}
			want.Index()
			props := arrowparquet.NewWriterProperties(arrowparquet.WithDictionaryDefault(false),
				arrowparquet.WithDataPageSize(1<<30))
			f, err := openBytes(writeFile(t, sc, props, [][]*vector.Vector{{want}}))
			if err != nil {
				t.Fatal(err)
			}
			r, err := f.ReadLeaf(0, 0)
			for at := 0; at < rows && err == nil; at += batch {
				var got *vector.Vector
				if got, err = r.Next(batch); err == nil {
					err = sameRows(want, got, at)
				}
				if held := r.HeldBytes(); held > rows*8/2 {
					t.Fatalf("%s: the reader holds %d bytes at row %d", node.Name(), held, at)
				}
				if at/batch%4 == 1 {
					r.ReleaseAll()
				}
			}
			if err != nil {
				t.Errorf("%s, a value in %d rows: %v", node.Name(), every, err)
			}
		}
	}
}

func TestALargePageIsNotInMemoryInAPause(t *testing.T) {
	texts := make([]arrowparquet.ByteArray, 8000)
	random := rand.NewChaCha8([32]byte{})
	for i := range texts {
		texts[i] = make([]byte, 1000)
		_, _ = random.Read(texts[i])
	}
	f := textFile(t, texts, nil, arrowparquet.WithDictionaryDefault(false), arrowparquet.WithDataPageSize(1<<30),
		arrowparquet.WithCompressionFor("text", compress.Codecs.Gzip))
	r, err := f.ReadLeaf(0, 0)
	if err != nil {
		t.Fatal(err)
	}
	for at := 0; at < 6000; at += 2000 {
		got, err := r.Next(2000)
		if err != nil {
			t.Fatal(err)
		}
		r.ReleaseBuffers()
		if !bytes.Equal(got.Values.At(1999), texts[at+1999]) {
			t.Errorf("row %d differs", at+1999)
		}
		if held := r.HeldBytes(); held > 1<<20 {
			t.Errorf("the reader holds %d bytes at row %d", held, at)
		}
	}
}
