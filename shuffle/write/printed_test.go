package write

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/pages"
)

func textJob(t *testing.T) job {
	j := landing(t, 8_000, 4, 3)
	j.RunRows, j.Conf.PieceRows = 2000, 300
	j.Conf.Format, j.Conf.Compression = model.FormatNDJSON, "none"
	j.Conf.TargetFileBytes, j.Conf.RowGroupBytes = 1<<30, 16<<20
	j.Conf.Spec.NoFsync = true
	return j
}

func TestTextDependsNeitherOnThreadsNorOnSpills(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	j := textJob(t)
	for _, j.Conf.SortBy = range [][]string{nil, {"event_id"}} {
		var want [][]byte
		for threads, memory := range map[int]int64{1: 1 << 30, 16: 1 << 30, 2: 1 << 20} {
			j.Threads, j.MemoryBytes = threads, memory
			j.Dir, j.Conf.StagingDir = t.TempDir(), t.TempDir()
			out, err := fuseJob(t.Context(), j)
			if err != nil || out.Rows != 8_000 || (out.Spills > 0) != (memory == 1<<20) {
				t.Fatalf("%d threads: %d rows, %d spills, %v", threads, out.Rows, out.Spills, err)
			}
			var got [][]byte
			names, _ := filepath.Glob(filepath.Join(j.Conf.StagingDir, "*-[0-9].tmp"))
			for _, name := range names {
				b, _ := os.ReadFile(name)
				got = append(got, b)
			}
			slices.SortFunc(got, bytes.Compare)
			if len(got) != 3 || (want != nil && !reflect.DeepEqual(got, want)) {
				t.Errorf("sorted by %v: the %d files of %d threads are others", j.Conf.SortBy, len(got), threads)
			}
			want = got
		}
	}
}

// keeper leaves all pieces in the page store.
type keeper struct{ destination }

func (keeper) freeMemory(context.Context) error { return nil }

func TestPagesForTextAreCompressedOnlyIfTheyMayLeaveTheMemory(t *testing.T) {
	j := textJob(t)
	for name, want := range map[string]struct {
		rules               pages.Rules
		memory              int64
		compressed, bounded bool
	}{
		"printed": {pages.Fused, 1 << 30, false, false},
		"spilled": {pages.Fused, 1 << 20, true, false},
		"sent":    {pages.Staged, 1 << 30, true, true},
	} {
		j.MemoryBytes = want.memory
		c, err := j.config()
		if err != nil {
			t.Fatal(err)
		}
		a, err := newAttempt(c, want.rules)
		if err != nil {
			t.Fatal(err)
		}
		m, err := newMapper(a, nil)
		if err == nil {
			err = m.mapAll(t.Context(), keeper{})
		}
		var p block.Piece
		if err == nil {
			err = a.pages.Partition(0).Load(0, &p)
		}
		compressed := slices.ContainsFunc(p.Chunks, func(c block.Chunk) bool { return c.Codec != page.None })
		bounded := slices.ContainsFunc(p.Chunks, func(c block.Chunk) bool { return c.Min != nil })
		if err != nil || compressed != want.compressed || bounded != want.bounded {
			t.Errorf("%s: compressed %t, with bounds %t, %v", name, compressed, bounded, err)
		}
	}
}
