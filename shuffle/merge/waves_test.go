package merge

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// longSequences returns five sequences of eight pieces, in which most keys occur in several pieces.
func longSequences(t *testing.T, by string) *setup {
	rng := rand.New(rand.NewPCG(1, 1))
	s := newSetup(t, rng, false, []string{by}, 0, 0, 0, block.Options{})
	for range 5 {
		key := int64(0)
		for range 8 {
			var numbers []int
			for range 1 + rng.IntN(60) {
				key += rng.Int64N(10) / 9
				numbers, s.rows = append(numbers, len(s.rows)), append(s.rows, row{k: key, t: fmt.Sprintf("%20d", key), list: 2})
			}
			s.add(t, numbers, block.Options{})
		}
	}
	return s
}

func mergeOn(t *testing.T, threads int, m *Merger, pieces []Piece, emit Emit) error {
	m.Threads, m.Revise = threads, true
	return parallel.EachCrew(t.Context(), threads, 1, func(_ int, crew *parallel.Crew) error {
		return m.Merge(t.Context(), crew, pieces, emit)
	})
}

func TestWavesOfAnyWidthMakeTheSamePieces(t *testing.T) {
	for _, by := range []string{"k", "t"} {
		s := longSequences(t, by)
		run := func(threads int, memory int64) (numbers []int, data []byte, rounds int) {
			r, m := &result{s: s}, s.merger(vfs.OS, t.TempDir(), memory, 90, block.Options{})
			err := mergeOn(t, threads, m, s.pieces, func(path string, p *block.Piece, release func()) (err error) {
				data, err = block.AppendPiece(data, p)
				return errors.Join(err, r.emit(path, p, release))
			})
			if err != nil {
				t.Fatal(err)
			}
			return r.numbers, data, m.rounds
		}
		wantRows, _, _ := run(1, 10_000) // too little for a wave
		_, want, _ := run(1, 1<<30)
		for _, threads := range []int{3, 32} {
			rows, got, rounds := run(threads, 1<<30)
			if !slices.Equal(rows, wantRows) || !bytes.Equal(got, want) || rounds != (len(s.rows)+89)/90 {
				t.Errorf("by %s, %d threads: same rows %v, same bytes %v, %d rounds for %d rows", by, threads,
					slices.Equal(rows, wantRows), bytes.Equal(got, want), rounds, len(rows))
			}
		}
	}
}

func TestAFailedWaveReleasesItsPieces(t *testing.T) {
	s := longSequences(t, "k")
	buffers := new(memory.Buffers)
	defer buffers.Close()
	m := s.merger(vfs.OS, t.TempDir(), 1<<30, 90, block.Options{Buffers: buffers})
	err := mergeOn(t, 4, m, s.pieces, func(_ string, _ *block.Piece, release func()) error {
		release()
		return vfs.ErrInjected
	})
	if !errors.Is(err, vfs.ErrInjected) || s.loaded != 0 || buffers.InUse() != 0 {
		t.Errorf("%d pieces and %d bytes were not released: %v", s.loaded, buffers.InUse(), err)
	}
}

// The sequences are like those of scratch files. All their spans are equal, because the keys have a long prefix.
func TestShortenedSpansDoNotLoadAWholeSequence(t *testing.T) {
	const pieces, rows, pieceRows = 100, 5, 50
	s := newSetup(t, rand.New(rand.NewPCG(1, 1)), false, []string{"t"}, 0, 0, 0, block.Options{})
	held, most := int64(0), int64(0)
	for i := range 2 * pieces {
		var numbers []int
		for k := range rows {
			numbers, s.rows = append(numbers, len(s.rows)), append(s.rows, row{t: fmt.Sprintf("%100d", i%pieces*rows+k)})
		}
		s.add(t, numbers, block.Options{})
		load := s.pieces[i].Load
		s.pieces[i].Load = func() (*block.Piece, func(), error) {
			held += rows
			most = max(most, held)
			return load()
		}
	}
	m := s.merger(vfs.OS, t.TempDir(), 1<<30, pieceRows, block.Options{})
	chains := [][]Piece{s.pieces[:pieces], s.pieces[pieces:]}
	err := m.run(t.Context(), chains, true, pieceRows, func(_ string, p *block.Piece, release func()) error {
		held -= p.Rows
		release()
		return nil
	})
	if err != nil || held != 0 || most > 3*pieceRows {
		t.Errorf("up to %d rows were in memory, and %d are left: %v", most, held, err)
	}
}
