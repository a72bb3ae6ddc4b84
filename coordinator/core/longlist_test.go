package core

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model/layout"
)

func TestALongListIsTheSamePacked(t *testing.T) {
	var l longList[layout.OldFile]
	for i := range 5000 {
		l.plain = append(l.plain, layout.OldFile{Path: strings.Repeat("x", i%300), Size: int64(i)})
	}
	want := l.plain
	l.pack(false)
	text, err := json.Marshal(&l)
	if err != nil {
		t.Fatal(err)
	}
	var again longList[layout.OldFile]
	if err := json.Unmarshal(text, &again); err != nil || len(l.packed) < 3 || again.len() != len(want) {
		t.Fatalf("%d items in %d blocks, %v", again.len(), len(l.packed), err)
	}
	for _, l := range []*longList[layout.OldFile]{&l, &again} {
		order := []int{4999, 0, 4998, 2500}
		for i := range want {
			order = append(order, i)
		}
		for _, i := range order {
			if got := l.item(i); !reflect.DeepEqual(*got, want[i]) {
				t.Fatalf("item %d is %+v, want %+v", i, got, want[i])
			}
		}
		if !reflect.DeepEqual(l.all(), want) {
			t.Error("all of them are others")
		}
	}
	var none longList[layout.OldFile]
	if !none.IsZero() || none.len() != 0 || none.all() != nil {
		t.Errorf("an empty list has %d items: %v", none.len(), none.all())
	}
	if err := json.Unmarshal([]byte(`[{"n":0}]`), &none); err == nil {
		t.Error("a block without items is taken")
	}
}

func TestPackingKeepsNamesThatAreNotUTF8(t *testing.T) {
	l := longList[layout.OldFile]{plain: []layout.OldFile{{Path: "caf\xe9.parquet"}}}
	l.pack(true)
	if got := l.item(0).Path; got != "caf\xe9.parquet" {
		t.Errorf("got %q", got)
	}
}
