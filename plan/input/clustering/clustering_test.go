package clustering

import (
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model/layout"
)

const target = 100

// ranges returns n files of the right size that divide the values from lo to hi among them.
func ranges(layer string, n, lo, hi int) (files []File) {
	at := func(i int) []byte { return []byte{1, byte(lo + (hi-lo)*i/n)} }
	for i := range n {
		files = append(files, File{File: layout.File{Size: target}, Rows: 10, Layer: layer,
			Bounds: []Bounds{{Known: true, Lo: at(i), Hi: at(i + 1)}}})
	}
	return files
}

func unordered(n, lo, hi int) []File { return slices.Repeat(ranges("", 1, lo, hi), n) }

func TestChoose(t *testing.T) {
	small := ranges("a", 4, 0, 200)
	for i := range small {
		small[i].Size = 10
	}
	unknown := File{File: layout.File{Size: target}, Rows: 10, Bounds: []Bounds{{}}}
	for name, c := range map[string]struct{ rewritten, staying []File }{
		"no files":                      {},
		"files that span all values":    {unordered(3, 0, 200), nil},
		"files without bounds":          {[]File{unknown, unknown}, nil},
		"sorted by another program":     {unordered(2, 0, 200), ranges("", 20, 0, 200)},
		"one new file waits":            {nil, append(unordered(1, 0, 200), ranges("a", 20, 0, 200)...)},
		"only layers of similar size":   {append(unordered(2, 0, 200), ranges("b", 5, 0, 200)...), ranges("a", 20, 0, 200)},
		"later values leave the others": {unordered(4, 100, 200), ranges("a", 4, 0, 100)},
		"layers alone cause no work":    {nil, append(ranges("b", 4, 0, 200), small...)},
	} {
		files := slices.Concat(c.rewritten, c.staying)
		bySize := layout.CompactPartition(".", lists.Of(files, func(f File) layout.File { return f.File }), target)
		got := Choose(bySize, files, target).Chosen
		if n := len(c.rewritten); len(got) != n || (n > 0 && slices.Max(got) != n-1) {
			t.Errorf("%s: got the files %v, want the first %d", name, got, n)
		}
	}
}

func TestOnlyTheSameGoalFindsALayer(t *testing.T) {
	goal := Goal{Columns: []string{"a", "b"}, TargetBytes: target}
	uuid := goal.Mark("0a1b2c3d-0000-8c0d-8000-0123456789ab")
	name := "p=1/part-00000-" + uuid + "-00007.c000.parquet"
	if got := goal.LayerOf(name); got != uuid {
		t.Errorf("got the layer %q, want %s", got, uuid)
	}
	for _, other := range []Goal{{[]string{"a"}, target}, {goal.Columns, 2 * target}} {
		if got := other.LayerOf(name) + other.LayerOf("1.parquet"); got != "" {
			t.Errorf("%v finds the layer %s", other, got)
		}
	}
}
