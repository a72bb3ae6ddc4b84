package packed

import (
	"io"
	"math"
	"reflect"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/version"
)

type tree struct {
	name     string
	numbers  [3]int64
	share    float64
	set      bool
	texts    [][]byte
	since    time.Time
	children map[string]*tree
	list     []tree
	err      error
}

func example(t *testing.T) (*tree, []byte) {
	v := &tree{name: "\xff", numbers: [3]int64{math.MinInt64, 0, 7}, share: 0.1, set: true, texts: [][]byte{nil, {}, {0}},
		since: time.Unix(5, 6).UTC(), children: map[string]*tree{"": nil, "a": {list: []tree{}}, "b": {name: "b"}},
		list: []tree{{}, {set: true}}}
	b, err := Pack(v)
	if err != nil {
		t.Fatal(err)
	}
	return v, b
}

func TestAValueComesBackExactly(t *testing.T) {
	want, b := example(t)
	got := Unpack[tree](b)
	clear(b)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if b, err := Pack(&tree{list: []tree{{err: io.EOF}}}); err == nil || b != nil {
		t.Error("an interface was left out without an error")
	}
}

func TestOtherBytesAreRefused(t *testing.T) {
	_, b := example(t)
	for i := range b {
		if Unpack[tree](b[:i]) != nil {
			t.Errorf("%d of %d bytes are accepted", i, len(b))
		}
		for range 256 { // none may panic
			b[i]++
			Unpack[tree](b)
		}
	}
	type other tree
	if Unpack[other](b) != nil {
		t.Error("another type is accepted")
	}
	defer func(commit string) { version.Commit = commit }(version.Commit)
	defer marks.Clear()
	version.Commit = "other"
	marks.Clear()
	if Unpack[tree](b) != nil {
		t.Error("another build is accepted")
	}
}
