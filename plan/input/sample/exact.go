package sample

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/shuffle/partition"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// PartitionRows reads the key columns of the whole input and counts the rows of each partition by the rules of the job.
// If nothing is shuffled, each split is a partition. The job must not have begun, because that moves its masks.
func (r *Reader) PartitionRows(ctx context.Context, j layout.Job, threads int) ([]layout.PartitionRows, error) {
	var names []string
	for i := range j.Splits {
		for _, c := range j.Splits[i].Chunks {
			names = append(names, c.Path)
		}
	}
	vfs.Prefetch(r.FS, names)
	p := j.Conf.Partitioning
	if p.Kind == model.PartitionShuffled {
		return shuffledRows(p), nil
	}
	p = p.WithParts(0)
	p.MaxValues, p.TwoLevels = 0, false
	p.Band, p.Spread = 0, 0
	files := r.Schema.Input.IndexByPath()
	var mu sync.Mutex // guards rows
	rows := map[model.PartitionKey]int64{}
	err := parallel.Each(ctx, r.Goroutines(threads), len(j.Splits), func(i int) error {
		assign, err := partition.New(p, r.Schema.Columns)
		if err != nil {
			return err
		}
		counts, err := r.countRows(ctx, j.Splits[i].Chunks, files, assign, j.Change)
		if err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		for id, n := range counts {
			if n == 0 {
				continue // the filter excludes all rows of this partition
			}
			key := assign.Key(uint32(id))
			if p.Kind == model.PartitionNone {
				key.Bucket = uint32(i)
			}
			rows[key] += n
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	out := make([]layout.PartitionRows, 0, len(rows))
	for key, n := range rows {
		out = append(out, layout.PartitionRows{Key: key, Rows: n})
	}
	return sortedByPath(out), nil
}

func sortedByPath(out []layout.PartitionRows) []layout.PartitionRows {
	slices.SortFunc(out, func(a, b layout.PartitionRows) int {
		return cmp.Or(cmp.Compare(a.Key.Path, b.Key.Path), cmp.Compare(a.Key.Bucket, b.Key.Bucket))
	})
	return out
}

// shuffledRows returns the number of rows of each partition of the kind shuffled.
func shuffledRows(p model.Partitioning) []layout.PartitionRows {
	if p.ShufflesDirectories() && len(p.Directories) == 0 {
		return []layout.PartitionRows{}
	}
	p.Parts = 1
	out := make([]layout.PartitionRows, p.N)
	for i := range out {
		key, dir := model.PartitionKey{Bucket: uint32(i)}, p.DirectoryOf(uint32(i))
		rows := partition.NewShuffled(&p, dir).Rows(key.Bucket)
		if len(p.Directories) > 0 {
			key.Path = string(p.Directories[dir].Path)
		}
		out[i] = layout.PartitionRows{Key: p.WithNumber(key), Rows: rows}
	}
	return sortedByPath(out)
}

// countRows returns the number of rows for each partition ID that the partitioner assigns.
func (r *Reader) countRows(ctx context.Context, chunks []model.SplitChunk, files map[string]int,
	assign *partition.Assigner, change *layout.Change) ([]int64, error) {
	var counts []int64
	var ids []uint32
	for k := range chunks {
		c := &chunks[k]
		masks := masking{chunk: c, file: &r.Schema.Input.Files[files[c.Path]], change: change}
		err := r.eachOfChunk(ctx, c, files[c.Path], assign.Leaves(), func(rg int, b *Batch) error {
			kept, err := masks.kept(rg, b)
			if err != nil {
				return err
			}
			source := partition.Source{RelPath: c.RelPath, RowGroup: rg, FirstRow: b.FirstRow}
			ids = slices.Grow(ids[:0], b.Rows)[:b.Rows]
			if err := assign.Assign(source, b.Vectors, b.Rows, ids); err != nil {
				return err
			}
			counts = append(counts, make([]int64, assign.NumKeys()-len(counts))...)
			for _, row := range kept {
				counts[ids[row]]++
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return counts, nil
}
