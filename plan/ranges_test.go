package plan

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// openCounter counts the files that are opened.
type openCounter struct {
	vfs.FS
	opened atomic.Int64
}

func (c *openCounter) Open(name string) (vfs.File, error) {
	c.opened.Add(1)
	return c.FS.Open(name)
}

// The input has 79 million rows, more than a sample reads. Its files are links, whose directories give them other keys.
func TestRangesComeFromAllOfTheInput(t *testing.T) {
	testpart.Only(t, "slow")
	const files, rows = 1200, 64 << 10
	random := rand.New(rand.NewPCG(1, 1))
	texts := make([]string, rows)
	for i := range texts {
		texts[i] = fmt.Sprint(random.IntN(1000))
	}
	in, original := t.TempDir(), filepath.Join(t.TempDir(), "rows.parquet")
	twoColumns(t, original, arrow.PrimitiveTypes.Int64, texts)
	keys := map[string][]string{"type": texts}
	for f, place := range random.Perm(files) {
		dir := in
		for _, c := range []struct {
			name  string
			value int
		}{{"ordered", f}, {"scattered", place}, {"periodic", f%4*files + f}} {
			key := fmt.Sprintf("k%05d", c.value)
			keys[c.name] = append(keys[c.name], key)
			dir = filepath.Join(dir, c.name+"="+key)
		}
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.Link(original, filepath.Join(dir, "rows.parquet")); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		by, where      string
		ranges, opened int
	}{
		{"scattered", "", 12, 650}, {"periodic", "", 12, 650},
		{"ordered", "", 300, 1300},
		{"type", "", 12, 150},
		{"ordered", "ordered < 'k00030' and n < 5", 10, 3000},
	} {
		spec := model.JobSpec{Input: []string{in}, Out: in + "-out", RangeBy: []string{c.by}, N: c.ranges, Where: c.where}
		spec.Normalize()
		fsys := &openCounter{FS: vfs.OS}
		fsys.opened.Store(-files) // for the footers
		s, err := Look(t.Context(), spec, survey.Request{FS: fsys})
		if err != nil {
			t.Fatal(err)
		}
		var bounds []string
		for _, key := range s.Partitioning.Rule.Bounds {
			bounds = append(bounds, string(key[1:]))
		}
		sizes := make([]int, c.ranges)
		selected := keys[c.by]
		if c.where != "" {
			selected = selected[:30]
		}
		for _, key := range selected {
			at, _ := slices.BinarySearch(bounds, key)
			sizes[at]++
		}
		if most, mean := slices.Max(sizes), len(selected)/c.ranges; most > 2*mean || fsys.opened.Load() > int64(c.opened) {
			t.Errorf("%+v: a range has %d keys, the mean is %d; %d files were read", c, most, mean, fsys.opened.Load())
		}
	}
}
