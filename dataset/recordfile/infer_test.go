package recordfile

import (
	"bytes"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/formats"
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
	w, err := formats.NewWriter(model.FormatArrow, &b, sc, formats.Options{KeepDictionaries: true},
		memory.DefaultAllocator)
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

func dictionaryOf(index arrow.DataType, ordered bool) arrow.DataType {
	return &arrow.DictionaryType{IndexType: index, ValueType: arrow.BinaryTypes.String, Ordered: ordered}
}

func meta(pairs ...string) arrow.Metadata {
	var keys, values []string
	for i := 0; i < len(pairs); i += 2 {
		keys, values = append(keys, pairs[i]), append(values, pairs[i+1])
	}
	return arrow.NewMetadata(keys, values)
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
		{"a duration and a number", arrow.Field{Type: arrow.FixedWidthTypes.Duration_s}, arrow.Field{Type: i16},
			arrow.Field{}, `column "v" is int16, but duration[s] in a`},
		{"text of two layouts", arrow.Field{Type: arrow.BinaryTypes.LargeString}, arrow.Field{Type: text},
			arrow.Field{Type: text}, ""},
		{"widths in a list", arrow.Field{Type: arrow.LargeListOf(i8)}, arrow.Field{Type: arrow.LargeListOf(i16)},
			arrow.Field{Type: arrow.LargeListOf(i16)}, ""},
		{"units", arrow.Field{Type: arrow.FixedWidthTypes.Duration_s}, arrow.Field{Type: arrow.FixedWidthTypes.Duration_ns},
			arrow.Field{Type: arrow.FixedWidthTypes.Duration_ns}, ""},
	} {
		got, err := Infer(t.Context(), model.FormatArrow,
			[]record.Source{arrowFile(t, "a", c.a, `[]`), arrowFile(t, "b", c.b, `[]`)}, formats.Options{},
			textinfer.Limits{})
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
