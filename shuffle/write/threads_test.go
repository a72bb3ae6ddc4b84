package write

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
)

// fusedFiles returns the sorted contents of the files of a job, and its hash.
func fusedFiles(t *testing.T, j job) (all [][]byte, hash model.ContentHash) {
	t.Helper()
	j.Dir, j.Conf.StagingDir = t.TempDir(), t.TempDir()
	out, err := fuseJob(t.Context(), j)
	if err != nil {
		t.Fatal(err)
	}
	names, _ := filepath.Glob(filepath.Join(j.Conf.StagingDir, "*"))
	for _, name := range names {
		if b, _ := os.ReadFile(name); bytes.HasPrefix(b, []byte("PAR1")) {
			all = append(all, b)
		}
	}
	if len(all) == 0 || len(all) != int(out.Files) {
		t.Fatalf("%d files were found, and %d reported", len(all), out.Files)
	}
	slices.SortFunc(all, bytes.Compare)
	return all, out.Hash
}

// Row groups have several batches and cross the ends of runs, and row groups of the output are written meanwhile.
func TestThreadsDoNotChangeTheFiles(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	base := landing(t, 30_000, 4, 3)
	base.BatchRows, base.RunRows = 2500, 5000
	base.MemoryBytes, base.Conf.PieceRows = 1<<30, 3000
	base.Conf.TargetFileBytes, base.Conf.RowGroupBytes = 2<<20, 600<<10
	base.Conf.Spec.NoFsync = true
	for name, rule := range map[string]model.Partitioning{
		"values": base.Conf.Partitioning,
		"hash":   {Kind: model.PartitionHash, N: 3, By: []string{"event_id", "country"}},
		"one":    {Kind: model.PartitionRoundRobin, N: 1},
	} {
		j := base
		j.Conf.Partitioning, j.Threads = rule, 1
		want, wantHash := fusedFiles(t, j)
		for _, j.Threads = range []int{3, 64} {
			if got, hash := fusedFiles(t, j); !reflect.DeepEqual(got, want) || !reflect.DeepEqual(hash, wantHash) {
				t.Errorf("%s: %d threads write other files than one", name, j.Threads)
			}
		}
	}
}

// watched calls a function before a leaf of a row group is read.
type watched struct {
	input.Source
	groups int
	before func(group, leaf int)
}

func (w *watched) Load(ctx context.Context, want input.Want) ([]*input.RowGroup, error) {
	groups, err := w.Source.Load(ctx, want)
	for _, g := range groups {
		g.Leaves = watchedLeaves{g.Leaves, w, w.groups}
		w.groups++
	}
	return groups, err
}

type watchedLeaves struct {
	input.Leaves
	w     *watched
	group int
}

func (l watchedLeaves) ReadLeaf(leaf int, old input.LeafReader) (input.LeafReader, error) {
	l.w.before(l.group, leaf)
	return l.Leaves.ReadLeaf(leaf, old)
}

// The first row group of a leaf is not read before those of five later runs are. No leaf is read twice.
func TestOneLeafIsDecodedByManyThreadsAcrossRuns(t *testing.T) {
	const groups, payload, leaves = 6, 17, 20
	j := landing(t, groups*500, groups, 3)
	j.Conf.Partitioning = model.Partitioning{Kind: model.PartitionHash, N: 3, By: []string{"event_id"}}
	j.Threads, j.RunRows = 32, 100
	j.MemoryBytes = 1 << 30
	c, err := j.config()
	if err != nil {
		t.Fatal(err)
	}
	var reads, begun atomic.Int64
	all := make(chan struct{})
	open := sync.OnceFunc(func() { close(all) })
	c.Source = &watched{Source: c.Source, before: func(_, leaf int) {
		reads.Add(1)
		if leaf != payload {
			return
		}
		if begun.Add(1) == groups {
			open()
		}
		select {
		case <-all:
		case <-time.After(time.Minute):
			t.Errorf("%d row groups are decoded at a time, want %d", begun.Load(), groups)
			open()
		}
	}}
	if out, err := Run(t.Context(), c); err != nil || out.Rows != j.Split.Rows || reads.Load() != groups*leaves {
		t.Errorf("%d rows from %d reads of leaves, %v", out.Rows, reads.Load(), err)
	}
}

func TestManyThreadsKeepTheReadersOfHeavyLeavesApart(t *testing.T) {
	for threads, wantShared := range map[int]bool{manyThreads - 1: true, manyThreads: false} {
		m, common := &mapper{attempt: new(attempt)}, newReaders(threads)
		m.Threads = threads
		var got []*leafReader
		for range 2 {
			in := &leafInput{m: m, leaf: new(leaf), pool: pool{readers: common}, last: new(batch)}
			in.limit(0.5)
			d := in.get(nil)
			got = append(got, d.reader)
			d.release()
		}
		if shared := got[0] == got[1]; shared != wantShared {
			t.Errorf("%d threads: two leaves share a reader: %t, want %t", threads, shared, wantShared)
		}
	}
}
