package avro

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	library "github.com/twmb/avro"
	"github.com/twmb/avro/ocf"
)

const valuesSchema = `{"type": "record", "name": "a.node", "fields": [
	{"name": "größe", "field-id": 7, "type": {"type": "long", "logicalType": "timestamp-millis"}},
	{"name": "labels", "type": {"type": "map", "values": {"type": "enum", "name": "e", "symbols": ["x", "y"]}}},
	{"name": "items", "field-id": 0, "type": {"type": "array", "items": ["null", "float", "string", "boolean"]}},
	{"name": "code", "type": {"type": "fixed", "name": "two", "size": 2}},
	{"name": "next", "type": ["null", "node"]}]}`

// valuesFile returns a file with the same record in each of two blocks.
func valuesFile(t testing.TB, options ...ocf.WriterOpt) []byte {
	schema := library.MustParse(valuesSchema, library.WithLaxNames(nil))
	node := func(n int64, next any, items ...any) map[string]any {
		return map[string]any{
			"größe": n, "labels": map[string]any{"k": "y"}, "items": items, "code": []byte("ab"), "next": next,
		}
	}
	var out bytes.Buffer
	w, err := ocf.NewWriter(&out, schema, append(options, ocf.WithSchema(valuesSchema), ocf.WithBlockCount(1))...)
	for i := 0; i < 2 && err == nil; i++ {
		err = w.Encode(node(-300, node(1, nil, true), nil, float32(1.5), ""))
	}
	if err != nil || w.Close() != nil {
		t.Fatalf("the file is not written: %v", err)
	}
	return out.Bytes()
}

func describeValue(v Value) string {
	if v.IsNull() {
		return "null"
	}
	if n, ok := v.Int(); ok {
		return fmt.Sprint(n, ":", v.Type().Logical)
	}
	if f, ok := v.Float(); ok {
		return fmt.Sprint(f)
	}
	if b, ok := v.Bool(); ok {
		return fmt.Sprint(b)
	}
	if b, ok := v.Bytes(); ok {
		return fmt.Sprintf("%q", b)
	}
	var parts []string
	for _, part := range v.AppendFields(slices.Collect(v.Items())) {
		parts = append(parts, describeValue(part))
	}
	return fmt.Sprint(parts)
}

func TestScanReturnsValuesAndFieldIDs(t *testing.T) {
	const want = `[-300:timestamp-millis [] [null 1.5 ""] "ab" [1:timestamp-millis [] [true] "ab" null]] [7 -1 0]`
	for _, options := range [][]ocf.WriterOpt{
		nil, {ocf.WithCodec(ocf.DeflateCodec(1))}, {ocf.WithCodec(ocf.SnappyCodec())},
		{ocf.WithCodec(ocf.MustZstdCodec(nil, nil))},
	} {
		var got []string
		err := Scan(valuesFile(t, options...), func(v Value) error {
			f := v.Type().Fields
			got = append(got, fmt.Sprint(describeValue(v), " ", []int{f[0].ID, f[1].ID, f[2].ID}))
			return nil
		})
		if err != nil || !slices.Equal(got, []string{want, want}) {
			t.Errorf("got %q and %v, want twice %s", got, err, want)
		}
	}
}

func TestScanNoticesEachCutWithinABlock(t *testing.T) {
	file := valuesFile(t)
	sync := file[len(file)-syncBytes:]
	for end := bytes.Index(file, sync); end < len(file); end++ {
		err := Scan(file[:end], func(Value) error { return nil })
		if whole := bytes.HasSuffix(file[:end], sync); whole != (err == nil) {
			t.Errorf("%d of %d bytes: got %v", end, len(file), err)
		}
	}
}

func TestScanEndsInARecordThatContainsItself(t *testing.T) {
	const schema = `{"type": "record", "name": "r", "fields": [{"name": "a", "type": ["null", "r"]}]}`
	var out bytes.Buffer
	w, err := ocf.NewWriter(&out, library.MustParse(schema))
	if err == nil {
		_, err = w.Write(append(bytes.Repeat([]byte{2}, 1000), 0))
	}
	if err != nil || w.Close() != nil {
		t.Fatalf("the file is not written: %v", err)
	}
	if err := Scan(out.Bytes(), func(Value) error { return nil }); err == nil || !strings.Contains(err.Error(), "nested") {
		t.Errorf("got %v, want an error about the nesting", err)
	}
}

func FuzzScan(f *testing.F) {
	f.Add(valuesFile(f))
	f.Fuzz(func(t *testing.T, file []byte) {
		_ = Scan(file, func(v Value) error { // any error is right, but no panic
			for _, field := range v.AppendFields(nil) {
				for item := range field.Items() {
					item.Float()
					item.Bool()
				}
			}
			return nil
		})
	})
}
