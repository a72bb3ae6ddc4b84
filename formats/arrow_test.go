package formats

import (
	"bytes"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/recordtest"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/model"
)

// arrowFile is a file with one column "v".
func arrowFile(t *testing.T, name string, f arrow.Field, json string) record.Source {
	t.Helper()
	f.Name = "v"
	sc := arrow.NewSchema([]arrow.Field{f}, nil)
	rec := recordtest.Batch(t, memory.DefaultAllocator, sc, json)
	var b bytes.Buffer
	w, err := NewWriter(model.FormatArrow, &b, sc, Options{KeepDictionaries: true}, memory.DefaultAllocator)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Write(rec); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return recordtest.Source(name, b.Bytes())
}

func meta(pairs ...string) arrow.Metadata {
	var keys, values []string
	for i := 0; i < len(pairs); i += 2 {
		keys, values = append(keys, pairs[i]), append(values, pairs[i+1])
	}
	return arrow.NewMetadata(keys, values)
}

func dictionaryOf(index arrow.DataType, ordered bool) arrow.DataType {
	return &arrow.DictionaryType{IndexType: index, ValueType: arrow.BinaryTypes.String, Ordered: ordered}
}

// TestArrowSchemasAreJoined joins a column of two files. want is its field, or a part of the error.
func TestArrowSchemasAreJoined(t *testing.T) {
	i8 := arrow.PrimitiveTypes.Int8
	i16 := arrow.PrimitiveTypes.Int16
	text := arrow.BinaryTypes.String
	for _, c := range []struct {
		name string
		a, b arrow.Field
		want arrow.Field
		err  string
	}{
		{"metadata that both have", arrow.Field{Type: text, Metadata: meta("x", "1", "y", "2")},
			arrow.Field{Type: text, Metadata: meta("y", "2", "x", "3")}, arrow.Field{Type: text, Metadata: meta("y", "2")}, ""},
		{"nullable in one", arrow.Field{Type: text}, arrow.Field{Type: text, Nullable: true},
			arrow.Field{Type: text, Nullable: true}, ""},
		{"without values in one", arrow.Field{Type: arrow.Null, Nullable: true}, arrow.Field{Type: text},
			arrow.Field{Type: text, Nullable: true}, ""},
		{"dictionaries", arrow.Field{Type: dictionaryOf(i8, false)}, arrow.Field{Type: dictionaryOf(i16, false)},
			arrow.Field{Type: dictionaryOf(arrow.PrimitiveTypes.Int32, false)}, ""},
		{"dictionary and text", arrow.Field{Type: dictionaryOf(i8, false)}, arrow.Field{Type: text}, arrow.Field{Type: text},
			""},
		{"reference systems",
			arrow.Field{Type: text,
				Metadata: meta("ARROW:extension:name", "geoarrow.wkt", "ARROW:extension:metadata", "EPSG:4326")},
			arrow.Field{Type: text,
				Metadata: meta("ARROW:extension:name", "geoarrow.wkt", "ARROW:extension:metadata", "EPSG:3857")}, arrow.Field{},
			`b: column "v" has ARROW:extension:metadata "EPSG:3857"`},
		{"units", arrow.Field{Type: arrow.FixedWidthTypes.Duration_s}, arrow.Field{Type: arrow.FixedWidthTypes.Duration_ns},
			arrow.Field{}, `column "v" is duration[ns], but duration[s] in a`},
	} {
		got, err := Infer(t.Context(), model.FormatArrow,
			[]record.Source{arrowFile(t, "a", c.a, `[]`), arrowFile(t, "b", c.b, `[]`)}, Options{}, textinfer.Limits{})
		if c.err != "" {
			if err == nil || !strings.Contains(err.Error(), c.err) {
				t.Errorf("%s: %v, want %s", c.name, err, c.err)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v, want no error", c.name, err)
			continue
		}
		c.want.Name = "v"
		if !got.Schema.Field(0).Equal(c.want) {
			t.Errorf("%s: got %s, want %s", c.name, got.Schema.Field(0), c.want)
		}
	}
}

// TestDictionariesAreJoined has the values of both files, "-" for none.
func TestDictionariesAreJoined(t *testing.T) {
	for _, c := range []struct {
		ordered    bool
		a, b, want string
	}{
		{false, `[{"v": "x"}, {"v": "y"}]`, `[{"v": "z"}, {"v": "x"}]`, `["x" "y" "z"]`},
		{true, `[{"v": "x"}, {"v": "y"}]`, `[{"v": "x"}, {"v": "y"}, {"v": "z"}]`, `["x" "y" "z"]`},
		{true, `[{"v": "x"}, {"v": "y"}]`, `[{"v": "y"}, {"v": "x"}]`, `["x" "y"] without an order`},
		{true, `[{"v": "y"}, {"v": "z"}]`, `[{"v": "x"}, {"v": "y"}]`, `["x" "y" "z"]`},
		{false, `[{"v": "` + strings.Repeat("x", maxDictionaryBytes) + `"}]`, `[{"v": "x"}]`, "-"},
	} {
		f := arrow.Field{Type: dictionaryOf(arrow.PrimitiveTypes.Int8, c.ordered)}
		files := []record.Source{arrowFile(t, "a", f, c.a), arrowFile(t, "b", f, c.b)}
		seen, err := Infer(t.Context(), model.FormatArrow, files, Options{}, textinfer.Limits{})
		if err != nil {
			t.Fatal(err)
		}
		sc, values, err := Dictionaries(t.Context(), files, seen.Schema, Options{})
		got := "-"
		if len(values) > 0 {
			got = values[0].(*array.String).String()
			if c.ordered && !isOrdered(sc.Field(0).Type) {
				got += " without an order"
			}
		}
		if err != nil || got != c.want {
			t.Errorf("%.40s, %.40s: got %.40s, %v, want %s", c.a, c.b, got, err, c.want)
		}
	}
}
