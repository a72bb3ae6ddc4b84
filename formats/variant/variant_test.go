package variant

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
)

// TestShreddedArraysInAList has a shape that neither Spark nor DuckDB writes by default.
func TestShreddedArraysInAList(t *testing.T) {
	required, optional := parquet.Repetitions.Required, parquet.Repetitions.Optional
	group := func(name string, rep parquet.Repetition, fields ...schema.Node) *schema.GroupNode {
		return schema.MustGroup(schema.NewGroupNode(name, rep, fields, -1))
	}
	list := func(name string, element schema.Node) schema.Node {
		return schema.MustGroup(schema.NewGroupNodeLogical(name, optional,
			schema.FieldList{group("list", parquet.Repetitions.Repeated, element)}, schema.NewListLogicalType(), -1))
	}
	v := group("element", optional, schema.NewByteArrayNode(Metadata, required, -1),
		list(TypedValue, group("element", required, schema.NewInt32Node(TypedValue, optional, -1))))
	sc := schema.NewSchema(group("schema", required, list("l", v)))
	metadata, typed := vector.New(sc.Column(0)), vector.New(sc.Column(1))
	for i, l := range []levels{{6, 0}, {5, 2}, {2, 1}, {4, 1}, {6, 1}, {1, 0}, {3, 0}} {
		typed.Append(l.rep, l.def, []byte{byte(i), 0, 0, 0})
		if l.rep < 2 {
			metadata.Append(l.rep, min(l.def, 3), []byte{1, 0, 0})
		}
	}
	a, err := NewAssembler(v)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	err = a.Each([]*vector.Vector{metadata, typed}, func(rep, def int, value []byte) (err error) {
		if value != nil {
			value, err = a.AppendJSON(nil, value, false)
		}
		got = append(got, fmt.Sprintf("%d %d %s", rep, def, value))
		return err
	})
	want := []string{"0 3 [0,null]", "1 2 ", "1 3 []", "1 3 [4]", "0 1 ", "0 3 null"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

// printed returns the JSON of the variant for a text.
func printed(t *testing.T, text []byte) []byte {
	var a Assembler
	if err := a.load(AppendMetadata(nil, text)); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	out, err := a.AppendJSON(nil, AppendValue(nil, text), false)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return out
}

func TestJSONBecomesAVariant(t *testing.T) {
	const integers = "[127,128,-128,-129,32768,2147483648,-9223372036854775808,9223372036854775808]"
	for text, want := range map[string]string{
		` {"b": [null, true, false], "a": {"b": {}, "": []}} `: `{"a":{"":[],"b":{}},"b":[null,true,false]}`,

		integers:                          integers,
		"[-0.001,1.50,0.0,1E2,2.5e-1]":    "[-0.001,1.5,0,100.0,0.25]",
		"12345678901234567890.1234567890": "12345678901234567890.123456789",
		`"\u00e9\\\"\ud83d\ude00\uFFFD"`:  "\"é\\\\\\\"😀\ufffd\"",
		`{"a":1,"\u0061":2}`:              "",
		`"\ud83d"`:                        "",
		"1e999":                           "",
		strings.Repeat("9", 39):           "",
		"{":                               "",
		"":                                "",

		strings.Repeat("[", 1002) + strings.Repeat("]", 1002): "",
	} {
		if err := CheckJSON([]byte(text)); (err != nil) != (want == "") {
			t.Errorf("%.50s: got the error %v, want %q", text, err, want)
		} else if err == nil && string(printed(t, []byte(text))) != want {
			t.Errorf("%s: got %s, want %s", text, printed(t, []byte(text)), want)
		}
	}
}

func FuzzFromJSON(f *testing.F) {
	f.Add([]byte(`{"b":[1,-2.50,3e4,null],"a":{"b":"\u00e9\n"}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if CheckJSON(text) != nil {
			return
		}
		var got, want any
		err := errors.Join(json.Unmarshal(printed(t, text), &got), json.Unmarshal(text, &want))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v and %v, want %v", text, got, err, want)
		}
	})
}

func FuzzJSON(f *testing.F) {
	metadata := []byte("\x01\x02\x00\x01\x02ba")
	list := appendContainer(nil, basicArray, []member{{to: 2}}, []byte{typeInt8 << 2, 7})
	object := appendContainer(nil, basicObject, []member{{id: 1, to: len(list)}, {to: len(list)}}, list)
	for i := range len(object) + 1 {
		f.Add(metadata, object[:i])
		f.Add(metadata[:min(i, len(metadata))], object)
	}
	for primitive := range byte(len(widths) + 1) {
		f.Add(metadata, append([]byte{primitive << 2}, "\x01\x00\x00\x00abc\xff\xffefghijk\xff"...))
	}
	f.Fuzz(func(t *testing.T, metadata, value []byte) {
		var a Assembler
		if a.load(metadata) != nil {
			return
		}
		if text, err := a.AppendJSON(nil, value, false); err == nil && !json.Valid(text) {
			t.Errorf("%q is no JSON", text)
		}
	})
}
