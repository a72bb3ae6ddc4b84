package ndjson

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/recordtest"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// nestedText draws nested columns and their objects.
type nestedText struct {
	*rand.Rand
	left  int    // the value after so many others is unusual
	space string // after colons and commas
}

func (g *nestedText) unusual() bool {
	g.left--
	return g.left == -1
}

func (g *nestedText) fields(depth int) (fields []arrow.Field) {
	for i := range 1 + g.IntN(3) {
		fields = append(fields, g.field(fmt.Sprint([]string{"a", "thirteen char", "twelve chars"}[g.IntN(3)], i), depth))
	}
	return fields
}

func (g *nestedText) field(name string, depth int) arrow.Field {
	types := []arrow.DataType{arrow.PrimitiveTypes.Int64, arrow.PrimitiveTypes.Float64, arrow.BinaryTypes.String,
		arrow.BinaryTypes.String, arrow.FixedWidthTypes.Boolean, arrow.FixedWidthTypes.Date32, arrow.PrimitiveTypes.Int32,
		arrow.FixedWidthTypes.Timestamp_us, arrow.PrimitiveTypes.Float32, arrow.PrimitiveTypes.Int8}
	f := arrow.Field{Name: name, Type: types[g.IntN(len(types))], Nullable: g.IntN(8) > 0}
	switch shape := g.IntN(5); {
	case depth > 0 && shape < 2:
		f.Type = arrow.StructOf(g.fields(depth - 1)...)
	case depth > 0 && shape < 4:
		f.Type = arrow.ListOfField(g.field("element", depth-1))
	}
	return f
}

func (g *nestedText) value(f arrow.Field) string {
	if g.unusual() {
		odd := []string{"null", "nul", "nullx", "", "-", "01", "1.", "1e2", "-0", "1.5", "NaN", "-Infinity", "true", "fals",
			`"7"`, `"true"`, `""`, `"a\"\u00e4"`, `"\ud83d"`, "\"\xff\"", `"ä]},"`, "{}", "[]", "[ ]", "[1,]", "[,1]", "[1 2]", "[1}",
			"[1,\n2]", "\t1", "\n1", " 1 ", `{"a0":1,}`, `{"x":[1]}`, "{\"x\":\n1}", `{"a0" : 1}`, `{"\u00610":1}`, `{"a0"}`,
			"99999999999999999999", "[" + strings.Repeat("null,{},", 20) + "{}]"}
		return odd[g.IntN(len(odd))]
	}
	if f.Nullable && g.IntN(10) == 0 {
		return "null"
	}
	var items []string
	switch t := f.Type.(type) {
	case *arrow.StructType:
		for _, c := range t.Fields() {
			for n := 0; (n == 0 && (!c.Nullable || g.IntN(10) > 0)) || (g.IntN(4) == 0 && g.unusual()); n++ {
				items = append(items, `"`+c.Name+`":`+g.space+g.value(c))
			}
		}
		if g.IntN(10) == 0 {
			g.Shuffle(len(items), func(i, j int) { items[i], items[j] = items[j], items[i] })
		}
		return "{" + strings.Join(items, ","+g.space) + "}"
	case *arrow.ListType:
		for range g.IntN(4) {
			items = append(items, g.value(t.ElemField()))
		}
		return "[" + strings.Join(items, ","+g.space) + "]"
	case *arrow.StringType:
		return fmt.Sprintf(`"text %d"`, g.IntN(3000))
	case *arrow.BooleanType:
		return fmt.Sprint(g.IntN(2) == 0)
	case *arrow.Date32Type:
		return fmt.Sprintf(`"2024-05-%02d"`, 1+g.IntN(31))
	case *arrow.TimestampType:
		return fmt.Sprintf(`"2024-05-01T10:00:%02dZ"`, g.IntN(60))
	case *arrow.Float64Type, *arrow.Float32Type:
		return fmt.Sprint(float64(g.IntN(2000)-1000) / 8)
	}
	return fmt.Sprint(g.IntN(200) - 100)
}

// TestNestedColumnsInBlocks compares NextColumns with Next, for nested columns of any shape.
func TestNestedColumnsInBlocks(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	for seed := range uint64(150) {
		g := &nestedText{Rand: rand.New(rand.NewPCG(seed, 0))}
		g.space = []string{"", " "}[g.IntN(2)]
		fields := g.fields(3)
		sc, err := arrowlane.ToParquet(arrow.NewSchema(fields, nil))
		if err != nil {
			t.Fatal(err)
		}
		lane, err := arrowlane.New(sc)
		if err != nil {
			t.Fatal(err)
		}
		row := arrow.Field{Type: arrow.StructOf(fields...)}
		lines := func(n, unusual int) (text string) {
			g.left = unusual
			for range n {
				text += g.value(row) + "\n"
			}
			return text
		}
		if seed%5 == 0 { // several blocks
			g.compare(t, lane, lines(1000, g.IntN(10_000)))
		}
		// After an irregular object the next ones are read one by one, so each unusual value needs a file of its own.
		regular := lines(20, -1)
		valuesPerLine := -g.left / 20
		for range 30 {
			g.compare(t, lane, regular+lines(3, g.IntN(valuesPerLine)))
		}
	}
}

func (g *nestedText) compare(t *testing.T, lane *arrowlane.Schema, text string) {
	t.Helper()
	policies := []model.OnBadRecord{model.BadRecordFail, model.BadRecordSkip, model.BadRecordNull}
	strict := g.IntN(2) == 0
	o := Options{OnBad: policies[g.IntN(3)], Strict: func(string) bool { return strict }, IgnoreExtra: g.IntN(2) == 0}
	if g.IntN(8) == 0 {
		o.Limits = record.Limits{BatchRows: 1 + g.IntN(500), RecordBytes: 300}
	}
	src := recordtest.Source("x.ndjson", []byte(text))
	want, wantErr := readVectors(t, src, src.Whole(), lane, o, false)
	got, gotErr := readVectors(t, src, src.Whole(), lane, o, true)
	if got != want || fmt.Sprint(gotErr) != fmt.Sprint(wantErr) {
		at := 0
		for at < min(len(got), len(want)) && got[at] == want[at] {
			at++
		}
		at = max(0, at-60)
		t.Fatalf("%s\ngot  %v: %.300q\nwant %v: %.300q", lane.Arrow, gotErr, got[at:], wantErr, want[at:])
	}
}
