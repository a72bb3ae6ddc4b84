package textcolumn

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
)

// textInMemory is records with one field.
type textInMemory []byte

func (m *textInMemory) Block() ([]byte, int) { return *m, len(*m) }
func (m *textInMemory) Load() (bool, error)  { return false, nil }
func (m *textInMemory) Pass(bytes, _ int)    { *m = (*m)[bytes:] }
func (m *textInMemory) Left() int64          { return int64(len(*m)) }

// appendLines reads lines into an empty vector and checks its values. It returns the capacity of each new buffer that
// the texts have had after a block.
func appendLines(t *testing.T, v *vector.Vector, lines []string) (buffers []int) {
	t.Helper()
	text := textInMemory(strings.Join(lines, "\n") + "\n")
	column := New(arrow.BinaryTypes.String, v.Leaf, nil)
	column.Uncoded = true
	var k Block
	source := &Source{Records: &text, LineEnd: '\n', Convert: func() int { return column.Append(v, &k.Fields, 0) }}
	source.Cut = func(b []byte, _, _ int) {
		k.Fields, k.Length = Fields{Text: b, Width: 1, ASCII: true}, 0
		for k.Length < min(len(b), 2*largeBlock) {
			end := k.Length + bytes.IndexByte(b[k.Length:], '\n')
			k.List, k.Length = append(k.List, Plain(k.Length, end)), end+1
		}
		k.Rows = len(k.List)
	}
	for len(text) > 0 {
		before := cap(v.Values.Data)
		if _, _, err := k.Append(source, []*vector.Vector{v}, 1<<20); err != nil {
			t.Fatal(err)
		}
		if cap(v.Values.Data) != before {
			buffers = append(buffers, cap(v.Values.Data))
		}
	}
	for row, want := range lines {
		if got, _ := v.Value(row); string(got) != want {
			t.Fatalf("row %d has %q, want %q", row, got, want)
		}
	}
	return buffers
}

func poison[T uint8 | uint32](s []T) {
	for i := range s[:cap(s)] {
		s[:cap(s)][i] = ^T(0)
	}
}

func TestABatchGetsItsMemoryInFewSteps(t *testing.T) {
	v := vector.New(schema.NewColumn(schema.NewByteArrayNode("text", parquet.Repetitions.Optional, -1), 1, 0))
	const rows = 150_000
	buffers := appendLines(t, v, slices.Repeat([]string{strings.Repeat("a", 99)}, rows))
	total := 0
	for _, n := range buffers {
		total += n
	}
	if total > len(v.Values.Data)*5/4 {
		t.Errorf("%d bytes of texts took buffers of %v bytes", len(v.Values.Data), buffers)
	}

	v.Reset()
	poison(v.Def)
	poison(v.Values.Data)
	poison(v.Values.Pos)
	if buffers := appendLines(t, v, slices.Repeat([]string{strings.Repeat("b", 105)}, rows)); len(buffers) > 0 {
		t.Errorf("a slightly larger batch took new buffers of %v bytes", buffers)
	}
}

func TestFewRowsReserveLittle(t *testing.T) {
	k := Block{Rows: 100, Length: largeBlock}
	if got := k.expectedRows(k.Rows, 1<<20, 1<<62); got != trustedTimes*k.Rows {
		t.Errorf("%d rows are expected after the first %d", got, k.Rows)
	}
	const hugeValue = 4 << 20
	if got := cap(grow(make([]byte, hugeValue), k.Rows, k.Rows, trustedTimes*k.Rows)); got > 2*batchText {
		t.Errorf("%d bytes are reserved after a value of %d", got, hugeValue)
	}
}
