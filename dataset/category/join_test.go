package category

import (
	"reflect"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/internal/lists"
)

// file returns categories of one letter each. They are ordered if the text begins with <.
func file(text string) *Stored {
	letters, ordered := strings.CutPrefix(text, "<")
	return &Stored{Category: filemeta.Category{Ordered: ordered}, IsCategory: true,
		Dictionaries: [][]string{strings.Split(letters, "")}}
}

func TestDecide(t *testing.T) {
	for _, c := range []struct {
		input, kept, want string
		differs, reorders bool
	}{
		{input: "ba cb", want: "bac"},
		{input: "<ab <ca", want: "<cab"},
		{input: "<ab <ba", want: "ab"},
		{input: "<ab ab", want: "ab"},
		{input: "b", kept: "cab cab", want: "cab"},
		{input: "bd", kept: "cab", want: "bd", differs: true},
		{input: "b", kept: "ab ba", want: "b", differs: true},
		{input: "<cb", kept: "<cab", want: "<cab"},
		{input: "<bd", kept: "<cab", want: "<cabd", reorders: true},
		{input: "<ba", kept: "<cab", want: "cab", reorders: true},
	} {
		var j Join
		for text := range strings.FieldsSeq(c.input) {
			j.Add(file(text))
		}
		kept := lists.Of(strings.Fields(c.kept), file)
		got, stored := j.Decide(c.input[0] == '<', kept, MaxBytes), file(c.want)
		want := Dictionary{Values: stored.Dictionaries[0], Count: len(stored.Dictionaries[0]), Ordered: stored.Ordered,
			Differs: c.differs}
		if !reflect.DeepEqual(got, want) || (len(kept) > 0 && got.Reorders(kept[0]) != c.reorders) {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestValuesWithoutRoomAreOnlyCounted(t *testing.T) {
	var j Join
	j.Add(file("<abc"))
	d := j.Decide(true, nil, 10)
	if !reflect.DeepEqual(d, Dictionary{Count: 3, Differs: true}) {
		t.Errorf("got %+v", d)
	}
	if !d.Overflows(&filemeta.Category{Limit: 2}) || d.Overflows(&filemeta.Category{Limit: 3}) {
		t.Error("3 values need an index for 3")
	}
}
