package merge

import (
	"math/rand/v2"
	"os"
	"testing"

	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/store"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func bytesIn(t *testing.T, dir string) (n int64) {
	t.Helper()
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		info, err := f.Info()
		if err != nil {
			t.Fatal(err)
		}
		n += info.Size()
	}
	return n
}

// Sixteen runs on the disk are merged two at a time, so each row is written four times.
func TestPassesRemoveTheirInputs(t *testing.T) {
	const runs, pieces, rows = 16, 8, 1000
	random := rand.New(rand.NewPCG(1, 1))
	s := newSetup(t, random, false, []string{"k"}, 0, 1, 1, block.Options{})
	for range runs {
		var key int64
		for range pieces {
			var numbers []int
			for range rows {
				key += 1 + random.Int64N(1<<40)
				numbers = append(numbers, len(s.rows))
				s.rows = append(s.rows, row{k: key})
			}
			s.add(t, numbers, block.Options{})
		}
	}
	dir := t.TempDir()
	m := s.merger(vfs.OS, dir, 0, rows, block.Options{})
	var peak int64
	next := m.NextFile
	m.NextFile = func() int {
		peak = max(peak, bytesIn(t, dir))
		return next()
	}
	spool := &store.Spool{FS: vfs.OS, Dir: dir, NextFile: next}
	var stored []Piece
	for _, p := range s.pieces {
		b, release, err := p.Load()
		if err == nil {
			p, err = Store(spool, b, s.leaves, m.Attempt)
		}
		if err != nil {
			t.Fatal(err)
		}
		release()
		stored = append(stored, p)
	}
	if err := spool.Flush(); err != nil {
		t.Fatal(err)
	}
	all, r := bytesIn(t, dir), &result{s: s}
	if err := m.Merge(t.Context(), nil, stored, r.emit); err != nil {
		t.Fatal(err)
	}
	if left := bytesIn(t, dir); len(r.numbers) != len(s.rows) || m.Spills < runs-2 || 4*peak > 5*all || left > 0 {
		t.Errorf("%d rows after %d passes; the input has %d bytes, the peak is %d, and %d are left", len(r.numbers),
			m.Spills, all, peak, left)
	}
}
