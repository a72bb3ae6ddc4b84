package datafile

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sort"
	"sync"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// addEquality finds the rows that equality deletes remove, with at most keyBytes of keys in memory.
func (d *Deletes) addEquality(ctx context.Context, targets []*target, keyBytes int64) error {
	scopes := []scope{{global: true}}
	in := map[scope][]*target{{global: true}: targets}
	for _, t := range targets {
		own := scope{partition: t.Table.Partition}
		if in[own] == nil {
			scopes = append(scopes, own)
		}
		in[own] = append(in[own], t)
	}
	for _, s := range scopes {
		for _, k := range d.table.equality[s] {
			j := &join{keyed: k, options: d.options, keys: keySet{hashRange: allHashes, limit: keyBytes}}
			if err := j.run(ctx, in[s]); err != nil {
				return err
			}
		}
	}
	return nil
}

// applying returns the number of delete files, from the first, that apply to a data file of their scope.
func (k *keyed) applying(f *model.TableFile) int {
	return sort.Search(len(k.files), func(i int) bool { return k.files[i].Sequence <= f.Sequence })
}

// join compares the keys of delete files with those of data files. Each pass reads both for one range of hashes.
type join struct {
	*keyed
	options Options
	spare   parallel.Spares[keyReader]

	mu   sync.Mutex // guards keys while they are added
	keys keySet
}

// keyReader has the buffers of one goroutine.
type keyReader struct {
	batches
	batch keyBatch
}

func (j *join) run(ctx context.Context, targets []*target) error {
	targets = slices.DeleteFunc(slices.Clone(targets), func(t *target) bool { return j.applying(t.Table) == 0 })
	numDeletes := 0
	for _, t := range targets {
		numDeletes = max(numDeletes, j.applying(t.Table))
	}
	var deletes vfs.Announcement
	for _, f := range j.files[:numDeletes] {
		j.keys.expected += cmp.Or(max(f.Rows, 0), math.MaxInt32)
		deletes.Names, deletes.Sizes = append(deletes.Names, f.Path), append(deletes.Sizes, f.Size)
	}
	data := vfs.Announcement{Names: lists.Of(targets, func(t *target) string { return t.Path })}
	for more := numDeletes > 0; more; more = j.keys.advance() {
		err := j.each(ctx, deletes, func(rank int, r *keyReader) error { return j.collect(ctx, rank, r) })
		if err != nil {
			return err
		}
		if j.keys.numKeys == 0 {
			continue
		}
		err = j.each(ctx, data, func(i int, r *keyReader) error { return j.probe(ctx, targets[i], r) })
		if err != nil {
			return err
		}
	}
	return nil
}

// each processes some files on all threads.
func (j *join) each(ctx context.Context, files vfs.Announcement, do func(i int, r *keyReader) error) error {
	defer vfs.Announce(j.options.FS, files)()
	return parallel.Each(ctx, j.options.Threads, len(files.Names), func(i int) error {
		r := j.spare.Get()
		if r == nil {
			r = new(keyReader)
		}
		defer j.spare.Put(r, 0)
		return do(i, r)
	})
}

// collect adds the keys of a delete file.
func (j *join) collect(ctx context.Context, rank int, r *keyReader) error {
	in := hashRange{first: j.keys.first, last: allHashes.last}
	return j.readDeletes(ctx, j.options.FS, rank, &r.batches, func(leaves []*vector.Vector) {
		r.batch.set(leaves, in)
		j.mu.Lock()
		defer j.mu.Unlock()
		j.keys.add(&r.batch, uint32(rank))
		in = j.keys.hashRange
	})
}

// readDeletes calls do for the key columns of the rows of a delete file.
func (k *keyed) readDeletes(ctx context.Context, fsys vfs.FS, rank int, b *batches,
	do func(leaves []*vector.Vector)) error {
	file := &k.files[rank]
	return deleteError(file.Path, withFile(fsys, file.Path, func(stored *parquet.File) error {
		f, err := k.bindDeletes(stored, file)
		for rg := 0; err == nil && rg < stored.NumRowGroups(); rg++ {
			err = b.each(ctx, f, rg, func(_ int64, leaves []*vector.Vector) error {
				do(leaves)
				return nil
			})
		}
		return err
	}))
}

// bindDeletes returns a delete file that is read with the key columns. It must have all of them: a default or null in
// place of one would delete other rows.
func (k *keyed) bindDeletes(stored *parquet.File, file *model.EqualityDelete) (*unify.File, error) {
	if file.Rows > 0 && stored.NumRows() != file.Rows {
		return nil, otherRows(stored, file.Rows)
	}
	f, err := k.columns.Read(stored, &model.TableFile{})
	if err != nil {
		return nil, err
	}
	for leaf := range f.NumLeaves() {
		if f.Source(leaf) < 0 {
			return nil, model.Failf(model.ReasonInput, "%s lacks its key column %q", file.Path,
				k.columns.Schema.Column(leaf).Path())
		}
	}
	return f, nil
}

// probe marks the rows of a data file whose keys a later commit has deleted. Damage of the file is recorded for the
// caller that opens it, which may skip the file.
func (j *join) probe(ctx context.Context, t *target, r *keyReader) error {
	if t.damage != nil {
		return nil //nolint:nilerr // Deletes.Of returns it
	}
	applying := uint32(j.applying(t.Table))
	mark := func(first int64, leaves []*vector.Vector) error {
		r.batch.set(leaves, j.keys.hashRange)
		for _, k := range r.batch.keys {
			if rank, found := j.keys.rank(k.hash, r.batch.bytes(k)); found && rank < applying {
				t.deleted.Add(first + int64(k.row))
			}
		}
		return nil
	}
	err := withFile(j.options.FS, t.Path, func(stored *parquet.File) error {
		if stored.NumRows() != t.Table.Rows {
			return otherRows(stored, t.Table.Rows)
		}
		f, err := j.columns.Read(stored, t.Table)
		for rg := 0; err == nil && rg < stored.NumRowGroups(); rg++ {
			if t.RowGroups == nil || slices.Contains(t.RowGroups, rg) {
				err = r.each(ctx, f, rg, mark)
			}
		}
		return err
	})
	if model.IsDamage(err) {
		t.damage, err = err, nil
	}
	return err
}
