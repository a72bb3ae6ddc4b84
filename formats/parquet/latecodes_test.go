package parquet

import (
	"errors"
	"math"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/version"
	"github.com/sluice-engine/sluice/model"
)

func TestWritersOfLateCodes(t *testing.T) {
	for v, want := range map[string]bool{"dev": true, "3c0681b": true, "0.4.0": true, "0.5.0": true, "2026.12.1": true,
		"0.6.0": false, "0.10.2": false, version.Version: false} {
		if got := writesLateCodes("sluice version " + v + " (build 1)"); got != want {
			t.Errorf("version %s is suspected: %v, want %v", v, got, want)
		}
	}
	if writesLateCodes("parquet-cpp-arrow version 0.5.0") {
		t.Error("another writer is suspected")
	}
}

// wantLateCodes checks a suspect with and without the counts of pages in its footer.
func wantLateCodes(t *testing.T, content []byte, want bool) *File {
	t.Helper()
	f, err := openBytes(content)
	if err != nil {
		t.Fatal(err)
	}
	for _, counts := range []bool{true, false} {
		for i := range f.meta.groups[0].chunks {
			f.meta.groups[0].chunks[i].counts = counts
		}
		if late, err := f.HasLateCodes(math.MaxInt); !f.MayHaveLateCodes() || late != want || err != nil {
			t.Errorf("counts %v: suspect %v, late %v (%v), want late %v", counts, f.MayHaveLateCodes(), late, err, want)
		}
	}
	return f
}

func TestLateCodesOfARelease(t *testing.T) {
	content, err := os.ReadFile("testdata/late-codes-5bd55cf9.parquet")
	if err != nil {
		t.Fatal(err)
	}
	f := wantLateCodes(t, content, true)
	if _, err := f.HasLateCodes(0); !errors.Is(err, ErrReadLimit) {
		t.Errorf("without reads: got %v, want ErrReadLimit", err)
	}
	content[f.meta.groups[0].chunks[0].data] = 0
	_, err = f.HasLateCodes(1)
	if err == nil || model.AsFailure(err, model.ReasonIO).Reason != model.ReasonInput ||
		!strings.Contains(err.Error(), "column amount") {
		t.Errorf("a damaged header: got %v, want a failure of the input that names the column", err)
	}
}

func TestValuesAfterCodesAreInOrder(t *testing.T) {
	sc, rnd := everyType(t), rand.New(rand.NewPCG(1, 1))
	var leaves []*vector.Vector
	for _, leaf := range Leaves(sc) {
		leaves = append(leaves, makeLeaf(rnd, leaf, 4000, 4000))
	}
	props := arrowparquet.NewWriterProperties(arrowparquet.WithCreatedBy("sluice version 0.5.0 (build 1)"),
		arrowparquet.WithDictionaryPageSizeLimit(4096), arrowparquet.WithDataPageSize(128), arrowparquet.WithBatchSize(64))
	wantLateCodes(t, writeFile(t, sc, props, [][]*vector.Vector{leaves}), false)
}
