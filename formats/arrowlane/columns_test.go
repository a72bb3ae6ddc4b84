package arrowlane_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/recordtest"
	"github.com/sluice-engine/sluice/model"
)

func TestNamesInParquetDiffer(t *testing.T) {
	var fields []arrow.Field
	for _, name := range []string{"a", "b", "a", "a_1", "a", "b"} {
		fields = append(fields, arrow.Field{Name: name, Type: arrow.PrimitiveTypes.Int32})
	}
	if got, want := arrowlane.UniqueNames(fields),
		[]string{"a", "b", "a_2", "a_1", "a_3", "b_1"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// TestColumnsOfEveryTypeAreEncoded has every type alone, in lists and in structs.
func TestColumnsOfEveryTypeAreEncoded(t *testing.T) {
	for _, sample := range recordtest.Samples() {
		sc := arrow.NewSchema([]arrow.Field{
			{Name: "v", Type: sample.Type, Nullable: true},
			{Name: "list", Type: arrow.ListOf(sample.Type), Nullable: true},
			{Name: "map", Type: arrow.MapOf(arrow.BinaryTypes.LargeString,
				arrow.StructOf(arrow.Field{Name: "v", Type: sample.Type, Nullable: true})), Nullable: true},
		}, nil)
		b, err := arrowlane.NewColumns(sc, nil).Encode()
		if err != nil {
			t.Errorf("%s: %v, want no error", sample.Name, err)
			continue
		}
		if c, err := arrowlane.DecodeColumns(b); err != nil || !c.Schema.Equal(sc) {
			t.Errorf("%s: %v became %v, %v", sample.Name, sc, c, err)
		}
	}
}

// TestEncodedColumns has columns of one name, metadata on every level, and an ordered dictionary with a value that no
// row has.
func TestEncodedColumns(t *testing.T) {
	mem := recordtest.Allocator(t)
	note := func(v string) arrow.Metadata { return arrow.NewMetadata([]string{"note"}, []string{v}) }
	size := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Uint8, ValueType: arrow.BinaryTypes.String,
		Ordered: true}
	wait := arrow.Field{Name: "wait", Type: arrow.FixedWidthTypes.Duration_ns, Nullable: true, Metadata: note("inner")}
	schemaNote := note("schema")
	sc := arrow.NewSchema([]arrow.Field{
		{Name: "v", Type: size, Nullable: true, Metadata: note("first")},
		{Name: "v", Type: arrow.StructOf(wait), Metadata: note("second")},
		{Name: "v", Type: arrow.FixedSizeListOf(2, arrow.FixedSizeListOf(1, arrow.BinaryTypes.LargeString)), Nullable: true},
	}, &schemaNote)
	codes := recordtest.Batch(t, mem,
		arrow.NewSchema([]arrow.Field{{Name: "c", Type: arrow.PrimitiveTypes.Uint8, Nullable: true}}, nil),
		`[{"c": 2}, {"c": 0}, {"c": null}]`)
	values := recordtest.Batch(t, mem, arrow.NewSchema([]arrow.Field{{Name: "s", Type: arrow.BinaryTypes.String}}, nil),
		`[{"s": "small"}, {"s": "medium"}, {"s": "large"}]`)
	first := array.NewDictionaryArray(size, codes.Column(0), values.Column(0))
	defer first.Release()
	others := recordtest.Batch(t, mem,
		arrow.NewSchema([]arrow.Field{{Name: "b", Type: sc.Field(1).Type},
			{Name: "c", Type: sc.Field(2).Type, Nullable: true}}, nil),
		`[{"b": {"wait": "1ns"}, "c": null}, {"b": {"wait": null}, "c": [["x"], null]}, {"b": {"wait": "-5ns"}, "c": [[null], ["y"]]}]`)
	rec := array.NewRecordBatch(sc, []arrow.Array{first, others.Column(0), others.Column(1)}, 3)
	defer rec.Release()

	b, err := arrowlane.NewColumns(sc, map[int]arrow.Array{0: values.Column(0)}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	columns, err := arrowlane.DecodeColumns(b)
	if err != nil {
		t.Fatal(err)
	}
	inParquet, err := arrowlane.ToParquet(sc)
	if err != nil {
		t.Fatal(err)
	}
	s, err := arrowlane.NewAs(inParquet, columns)
	if err != nil {
		t.Fatal(err)
	}
	vs := vectors(inParquet)
	if err := s.Shred(rec, vs, nil); err != nil {
		t.Fatal(err)
	}
	for _, v := range vs {
		v.Index()
	}
	back := assemble(t, s, vs, mem)
	if !back.Schema().Equal(sc) {
		t.Errorf("%s became %s", sc, back.Schema())
	}
	if got, want := recordtest.Rows(back), recordtest.Rows(rec); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if d := back.Column(0).(*array.Dictionary).Dictionary(); d.Len() != 3 {
		t.Errorf("the dictionary became %s", d)
	}
}

// TestNumbersAreNoDurations: two files of a column that is a number in one and a duration in the other are not mixed.
func TestNumbersAreNoDurations(t *testing.T) {
	mem := recordtest.Allocator(t)
	number := arrow.NewSchema([]arrow.Field{{Name: "wait", Type: arrow.PrimitiveTypes.Int64}}, nil)
	duration := arrow.NewSchema([]arrow.Field{{Name: "wait", Type: arrow.FixedWidthTypes.Duration_ms}}, nil)
	for _, c := range []struct {
		is, gets *arrow.Schema
		row      string
	}{{number, duration, `[{"wait": "5ms"}]`}, {duration, number, `[{"wait": 5}]`}} {
		sc, err := arrowlane.ToParquet(c.is)
		if err != nil {
			t.Fatal(err)
		}
		s, err := arrowlane.NewAs(sc, arrowlane.NewColumns(c.is, nil))
		if err != nil {
			t.Fatal(err)
		}
		var f *model.Failure
		if err := s.Shred(recordtest.Batch(t, mem, c.gets, c.row), vectors(sc), nil); !errors.As(err, &f) ||
			!strings.Contains(err.Error(), `column "wait"`) {
			t.Errorf("%s into %s: %v", c.gets, c.is, err)
		}
	}
}
