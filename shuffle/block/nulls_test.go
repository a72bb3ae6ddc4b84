package block

import (
	"encoding/binary"
	"runtime"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

func onlyLeaf(node schema.Node) *schema.Column {
	root := schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required, schema.FieldList{node}, -1))
	return schema.NewSchema(root).Column(0)
}

// TestAChunkOfNullsIsClosedInLittleMemory closes a chunk whose rows take one bit each while it is open.
func TestAChunkOfNullsIsClosedInLittleMemory(t *testing.T) {
	const batch, rows = 64 << 10, 2 << 20
	leaf := onlyLeaf(schema.NewByteArrayNode("note", parquet.Repetitions.Optional, -1))
	v := vector.New(leaf)
	for range batch {
		v.Append(0, 0, nil)
	}
	var open Open
	var c Chunk
	var before, after runtime.MemStats
	err := NewEncoder(leaf, Options{}).Encode(nil, func(s Session) error {
		r, err := s.Rows(v)
		for n := 0; n < rows && err == nil; n += batch {
			err = r.AppendAll(&open)
		}
		if err != nil {
			return err
		}
		runtime.ReadMemStats(&before)
		defer runtime.ReadMemStats(&after)
		c, err = s.Finish(&open)
		return err
	})
	if err != nil || c.Rows != rows || c.Nulls != rows {
		t.Fatalf("%d rows and %d nulls, want %d: %v", c.Rows, c.Nulls, rows, err)
	}
	if taken := after.TotalAlloc - before.TotalAlloc; taken > 4*rows {
		t.Errorf("closing %d nulls allocates %d bytes", rows, taken)
	}
}

// TestBatchesDoNotDependOnPages decodes chunks of lists whose pages are shorter and longer than a batch.
func TestBatchesDoNotDependOnPages(t *testing.T) {
	optional := parquet.Repetitions.Optional
	leaf := onlyLeaf(schema.MustGroup(schema.ListOf(schema.NewInt32Node("n", optional, -1), optional, -1)))
	want := vector.New(leaf)
	for row := range 1000 {
		for i := range 1 + row%3 {
			want.Append(min(i, 1), 3-row%7/6, binary.LittleEndian.AppendUint32(nil, uint32(row%50)))
		}
	}
	want.Index()
	for _, o := range []Options{{PageBytes: 200, DictionaryBytes: -1}, {}} {
		c, err := EncodeChunk(leaf, o, nil, want)
		if err != nil {
			t.Fatal(err)
		}
		var sizes []int
		got := vector.New(leaf)
		err = DecodeBatches(new(page.Decoder), leaf, &c, new(Batches), 300, func(v *vector.Vector) error {
			sizes = append(sizes, v.Rows)
			for i := range v.NumLevels() {
				got.Append(int(v.Rep[i]), int(v.Def[i]), v.Values.At(i))
			}
			return v.Check()
		})
		same := slices.Equal(got.Rep, want.Rep) && slices.Equal(got.Def, want.Def) &&
			slices.Equal(got.Values.Data, want.Values.Data)
		if err != nil || !same || !slices.Equal(sizes, []int{300, 300, 300, 100}) {
			t.Errorf("%d pages: batches of %v rows, equal rows: %t; %v", len(c.Pages), sizes, same, err)
		}
	}
}
