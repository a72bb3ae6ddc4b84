package sink

import (
	"bytes"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/parquettest"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
)

func TestLongBoundsAreCutAndRoundedUp(t *testing.T) {
	const none = "(none)"
	text, binary := schema.StringLogicalType{}, schema.NoLogicalType{}
	long := strings.Repeat("x", 100)
	for _, c := range []struct {
		logical             schema.LogicalType
		length              int
		value, lower, upper string
	}{
		{text, 2, "", "", ""},
		{text, 2, "é€", "é€", "é€"},
		{text, 2, "é€a", "é€", "é₭"},
		{text, 2, "a\u007fb", "a\u007f", "a\u0080"},
		{text, 2, "a\ud7ffb", "a\ud7ff", "a\ue000"},
		{text, 2, "a\U0010ffffb", "a\U0010ffff", "b"},
		{text, 2, strings.Repeat("\U0010ffff", 3), "\U0010ffff\U0010ffff", none},
		{text, 2, "\ufffd\ufffd" + long, "\ufffd\ufffd", "\ufffd\ufffe"},
		{text, 0, long, long, long},
		{text, 0, "ab\xff", "ab", "ac"},
		{text, 2, "\xff", "", none},
		{binary, 2, "\xff\xff", "\xff\xff", "\xff\xff"},
		{binary, 2, "a\xff\x00", "a\xff", "b"},
		{binary, 2, "\xff\xff\x00", "\xff\xff", none},
	} {
		node, err := schema.NewPrimitiveNodeLogical("c", parquet.Repetitions.Optional, c.logical, parquet.Types.ByteArray,
			-1, -1)
		if err != nil {
			t.Fatal(err)
		}
		leaf := schema.NewColumn(node, 1, 0)
		m := newLeafMetrics(leaf, model.MetricsMode{Counts: true, Bounds: true, Length: c.length})
		chunk := chunkOf(t, block.Options{}, parquettest.Vector(t, leaf, nil, append([]byte{}, c.value...)))
		if err := m.add(&chunk); err != nil {
			t.Fatal(err)
		}
		got := m.finish()
		if got.Upper == nil {
			got.Upper = []byte(none)
		}
		if got.Lower == nil || !bytes.Equal(got.Lower, []byte(c.lower)) || string(got.Upper) != c.upper {
			t.Errorf("%+q has the bounds %+q and %+q, want %+q and %+q", c.value, got.Lower, got.Upper, c.lower, c.upper)
		}
	}
}

func TestALeafWithoutBoundsReportsNoValue(t *testing.T) {
	sc := testSchema(t)
	p := piece(t, sc, block.Options{}, 0, 10, 5)
	for _, mode := range []model.MetricsMode{{}, {Counts: true}} {
		m := newLeafMetrics(sc.Column(1), mode)
		if err := m.add(&p.Chunks[1]); err != nil {
			t.Fatal(err)
		}
		if got := m.finish(); got.Lower != nil || got.Upper != nil || (got.Values == 10) != mode.Counts {
			t.Errorf("%+v gives %+v, want no bounds, and counts only on request", mode, got)
		}
	}
}
