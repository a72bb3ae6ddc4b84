package vector

import (
	"bytes"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
)

// leaves makes a required number, an optional text and a list of optional texts.
func leaves() []*schema.Column {
	text := func(r parquet.Repetition) schema.Node { return schema.NewByteArrayNode("element", r, -1) }
	list := schema.MustGroup(schema.ListOf(text(parquet.Repetitions.Optional), parquet.Repetitions.Optional, -1))
	root := schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required, schema.FieldList{
		schema.NewInt32Node("n", parquet.Repetitions.Required, -1),
		schema.NewByteArrayNode("s", parquet.Repetitions.Optional, -1),
		list,
	}, -1))
	sc := schema.NewSchema(root)
	return []*schema.Column{sc.Column(0), sc.Column(1), sc.Column(2)}
}

func TestRequiredLeafHasARowPerValue(t *testing.T) {
	v := New(leaves()[0])
	for _, b := range []byte{7, 8, 9} {
		v.Append(0, 0, []byte{b, 0, 0, 0})
	}
	if err := v.Check(); err != nil {
		t.Fatal(err)
	}
	v.Index()
	if b, ok := v.Value(2); !ok || v.Values.At(1)[0] != 8 || b[0] != 9 || v.NumLevels() != 3 || v.NumPresent() != 3 {
		t.Errorf("value %v, %v", b, ok)
	}
	v.Rows = 4
	if v.Check() == nil {
		t.Error("a missing value must be found")
	}
}

func TestOptionalLeafKnowsItsNulls(t *testing.T) {
	v := New(leaves()[1])
	for i, def := range []int{1, 0, 1, 0} {
		v.Append(0, def, []byte("a")[:1-i/2])
	}
	if err := v.Check(); err != nil {
		t.Fatal(err)
	}
	v.Index()
	for i, want := range []struct {
		text    string
		present bool
	}{{"a", true}, {"", false}, {"", true}, {"", false}} {
		b, ok := v.Value(i)
		if ok != want.present || !bytes.Equal(b, []byte(want.text)) || len(v.Values.At(i)) != len(want.text) {
			t.Errorf("row %d: %q, %v", i, b, ok)
		}
	}
	if v.NumPresent() != 2 {
		t.Errorf("%d values", v.NumPresent())
	}
	v.Def[1] = 2
	if v.Check() == nil {
		t.Error("a definition level above the maximum must be found")
	}
	v.Def = v.Def[:3]
	if v.Check() == nil {
		t.Error("a missing definition level must be found")
	}
}

func TestRepeatedLeafFindsItsRows(t *testing.T) {
	v := New(leaves()[2])
	// [a, null], null, [], [b]
	for i, l := range [][2]int{{0, 3}, {1, 2}, {0, 0}, {0, 1}, {0, 3}} {
		v.Append(l[0], l[1], []byte{byte('a' + i)})
	}
	if err := v.Check(); err != nil {
		t.Fatal(err)
	}
	v.Index()
	for i, want := range [][2]int{{0, 2}, {2, 3}, {3, 4}, {4, 5}} {
		from, to := v.LevelRange(i)
		if got := [2]int{from, to}; got != want {
			t.Errorf("row %d: %v, want %v", i, got, want)
		}
	}
	v.Rep[0] = 1
	if v.Check() == nil {
		t.Error("a batch that begins in the middle of a row must be found")
	}
	v.Rep[0] = 2
	if v.Check() == nil {
		t.Error("a repetition level above the maximum must be found")
	}
	v.Reset()
	if v.Rows != 0 || v.NumLevels() != 0 || v.Check() != nil {
		t.Errorf("after Reset: %+v", v)
	}
}

func TestCodesStandForEntries(t *testing.T) {
	for width, entries := range map[int][]string{
		0: {"", "longer than it", "b"}, 1: {"a", "b", "c"}, 4: {"abcd", "efgh", "ijkl"},
		8: {"abcdefgh", "ijklmnop", "qrstuvwx"},
		3: {"abc", "def", "ghi"},
	} {
		d := &Dictionary{Values: Values{Width: width}, N: len(entries)}
		for _, e := range entries {
			d.Values.Append([]byte(e))
		}
		v := Values{Width: width, Codes: []uint32{2, 0, 1, 1}, Dict: d}
		var got []string
		if width > 0 {
			data, _ := v.Fixed(nil)
			for i := range v.Codes {
				got = append(got, string(data[i*width:(i+1)*width]))
			}
		} else {
			data, pos, _ := v.Arrays(nil)
			for _, p := range pos {
				got = append(got, string(PlainAt(data, p)))
			}
		}
		if v.Len() != 4 || len(got) != 4 {
			t.Errorf("width %d: %d slots, %d values", width, v.Len(), len(got))
		}
		for i, c := range v.Codes {
			if got[i] != entries[c] || string(v.At(i)) != entries[c] {
				t.Errorf("width %d, slot %d: %q and %q, want %q", width, i, got[i], v.At(i), entries[c])
			}
		}
	}
}

func TestAVectorIsUsedForAnotherLeaf(t *testing.T) {
	v := New(leaves()[2])
	v.Append(0, 3, []byte("a"))
	v.SetLeaf(leaves()[0])
	v.Append(0, 0, []byte{1, 0, 0, 0})
	if err := v.Check(); err != nil || v.Values.Width != 4 || v.Like(leaves()[2]) || !v.Like(leaves()[0]) {
		t.Errorf("%v: %+v, want a valid vector of the new leaf, with width 4", err, v)
	}
}
