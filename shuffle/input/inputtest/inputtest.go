// Package inputtest is the conformance test of input.Source.
package inputtest

import (
	"errors"
	"io"
	"reflect"
	"sync"
	"testing"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/contenthash"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
)

// result is everything that must be the same whenever a source is read.
type result struct {
	Groups []place
	Hash   model.ContentHash
	Left   input.LeftOut
}

// place identifies a row group and its size.
type place struct {
	RelPath string
	Index   int
	Rows    int64
}

// Run reads new sources of the same input in different ways, and checks the contract of input.Source. leaves is the
// input schema. rows is the number of rows that the source must return.
func Run(t *testing.T, leaves *schema.Schema, rows int64, open func(t *testing.T) input.Source) {
	t.Helper()
	var first *result
	for _, c := range []struct {
		name  string
		want  input.Want
		batch int // rows that are read at once
	}{
		{"all at once", input.Want{Rows: 1 << 40, Bytes: 1 << 40}, 1 << 20},
		{"row by row", input.Want{Rows: 1, Bytes: 1}, 7},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := read(t, open(t), leaves, c.want, c.batch)
			if got.Hash.Rows != rows {
				t.Errorf("%d rows, want %d", got.Hash.Rows, rows)
			}
			if first == nil {
				first = &got
			} else if !reflect.DeepEqual(got, *first) {
				t.Errorf("the source returned\n%+v, and before\n%+v", got, *first)
			}
		})
	}
	t.Run("closed early", func(t *testing.T) {
		s := open(t)
		if _, err := s.Load(t.Context(), input.Want{Rows: 1, Bytes: 1}); err != nil && !errors.Is(err, io.EOF) {
			t.Error(err)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
}

// read reads a source as the map operator does: it releases row groups in order, some time after it has read them.
func read(t *testing.T, s input.Source, leaves *schema.Schema, want input.Want, batch int) (r result) {
	t.Helper()
	columns := make([]*schema.Column, leaves.NumColumns())
	for i := range columns {
		columns[i] = leaves.Column(i)
	}
	hash, err := contenthash.New(nil, columns)
	if err != nil {
		t.Fatal(err)
	}
	old := make([]input.LeafReader, len(columns))
	var unreleased []*input.RowGroup
	release := func() {
		for _, g := range unreleased {
			if g.Release != nil {
				g.Release()
			}
		}
		unreleased = nil
	}
	for empty, ended := 0, false; !ended; {
		groups, err := s.Load(t.Context(), want)
		ended = input.IsEnd(err)
		if err != nil && !ended {
			t.Fatal(err)
		}
		for _, g := range groups {
			if g.Rows < 1 || g.Memory < 0 || g.Path == "" {
				t.Fatalf("row group %d of %q: %d rows, %d bytes of memory", g.Index, g.Path, g.Rows, g.Memory)
			}
			r.Groups = append(r.Groups, place{g.RelPath, g.Index, g.Rows})
			readGroup(t, g, hash, old, batch)
		}
		unreleased = append(unreleased, groups...)
		if len(groups) > 0 || ended {
			empty = 0
			continue
		}
		empty++
		if empty > 1 {
			t.Fatal("no row group and no end, although all row groups are released")
		}
		release()
	}
	release()
	if err := s.Close(); err != nil {
		t.Error(err)
	}
	r.Hash = hash.Sum()
	r.Left = s.LeftOut()
	return r
}

// readGroup reads all leaves at the same time. It passes the readers of earlier row groups on.
func readGroup(t *testing.T, g *input.RowGroup, hash *contenthash.Hasher, old []input.LeafReader, batch int) {
	t.Helper()
	var batches []*contenthash.Batch
	for at := int64(0); at < g.Rows; at += int64(batch) {
		batches = append(batches, hash.Batch(int(min(int64(batch), g.Rows-at))))
	}
	var wg sync.WaitGroup
	for leaf := range old {
		wg.Go(func() {
			rd, err := g.Leaves.ReadLeaf(leaf, old[leaf])
			if err != nil {
				t.Error(err)
				return
			}
			old[leaf] = rd
			for i, b := range batches {
				want := min(int64(batch), g.Rows-int64(i)*int64(batch))
				v, err := rd.Next(batch)
				if err != nil || int64(v.Rows) != want {
					t.Errorf("leaf %d of row group %d: want %d rows: %v", leaf, g.Index, want, err)
					return
				}
				if err := b.Add(leaf, v); err != nil {
					t.Error(err)
				}
			}
			if _, err := rd.Next(batch); !errors.Is(err, io.EOF) {
				t.Errorf("leaf %d of row group %d: %v after the last row, want io.EOF", leaf, g.Index, err)
			}
		})
	}
	wg.Wait()
	for _, b := range batches {
		if err := b.Done(); err != nil {
			t.Fatal(err)
		}
	}
}
