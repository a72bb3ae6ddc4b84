package footers

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/scope"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
)

// parquetReader reads the footers of several files at a time.
type parquetReader struct {
	Options
	partitions  partitionValues
	directories directoryCheck

	mu sync.Mutex // guards in, except its Metadata
	in *Input
}

// readParquet reads the footers of all files. If the job skips bad files, it leaves out the files that cannot be read.
func readParquet(ctx context.Context, o Options, found []parquet.Found) (*Input, error) {
	r := &parquetReader{Options: o, in: newInput(len(found))}
	if !o.inOutput {
		r.partitions = newPartitionValues(o.Job, len(found))
	}
	r.directories.skip = o.inOutput || o.Job.Prefer == model.PreferFile || o.Job.InPlace()
	bad, err := o.eachFooter(ctx, found, r.readFooter)
	if err != nil {
		return nil, err
	}
	r.partitions.mark(r.in.Files)
	return r.in, r.in.leaveOut(found, bad)
}

// eachFooter calls do for several files at a time. It returns the error of each file that the job skips.
func (o *Options) eachFooter(ctx context.Context, found []parquet.Found,
	do func(i int, f *parquet.File, found parquet.Found) error) ([]error, error) {
	bad := make([]error, len(found))
	skips := o.Job.OnBadFile == model.BadFileSkip && !o.inOutput
	unknown := found
	if len(o.Known) > 0 {
		unknown = slices.DeleteFunc(slices.Clone(found), func(f parquet.Found) bool { return o.Known[f.Path] != nil })
	}
	defer parquet.Announce(o.FS, unknown, 0)()
	return bad, parallel.Each(ctx, FilesAtOnce, len(found), func(i int) error {
		err := o.withFooter(found[i].Path, func(f *parquet.File) error { return do(i, f, found[i]) })
		if skips && IsDamage(err) {
			bad[i], err = err, nil
		}
		return err
	})
}

// withFooter calls do for a file, which it opens unless its footer is known.
func (o *Options) withFooter(path string, do func(*parquet.File) error) error {
	if f, known := o.Known[path]; known {
		return do(f)
	}
	f, err := parquet.Open(o.FS, path)
	if err != nil {
		return err
	}
	return cmp.Or(do(f), f.Close())
}

// readFooter records what the footer of file i reports.
func (r *parquetReader) readFooter(i int, f *parquet.File, found parquet.Found) (err error) {
	if !r.inOutput {
		if f, err = filemeta.Renamed(f, r.Job.Renames()); err != nil {
			return err
		}
	}
	file := scope.FileOf(f, found)
	leaves := make([]int64, f.Schema().NumColumns())
	decoded := make([]int64, len(leaves))
	largest := int64(0)
	widest := int64(0)
	codecs := parquet.CodecUse{}
	codecs.Add(f, found.Path)
	for rg := range f.NumRowGroups() {
		g := f.RowGroup(rg)
		wide := int64(0)
		for l, leaf := range g.Leaves {
			leaves[l] += leaf.Compressed
			decoded[l] += f.DecodedBytes(rg, l)
			wide = max(wide, leaf.Uncompressed)
		}
		largest = max(largest, wide)
		widest += wide
	}
	mins := firstValues(f, r.Job)
	r.partitions.add(i, f, found.RelPath)
	differing := r.directories.differing(f, found.RelPath)
	k := func() int {
		r.mu.Lock()
		defer r.mu.Unlock() // also after a panic, or the other readers would wait for ever
		r.addOverlaps(&file, differing)
		return r.kindOf(f, i)
	}()
	r.in.Metadata.Add(i, k, f)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.in.Files[i] = file
	r.in.KindOf[i] = k
	r.in.MinValues[i] = mins
	if largest > LargeChunk {
		r.in.Remarks.LargeFiles = append(r.in.Remarks.LargeFiles, found.Path)
	}
	for l, n := range leaves {
		r.in.Kinds[k].LeafBytes[l] += n
		r.in.Kinds[k].DecodedBytes[l] += decoded[l]
	}
	if r.inOutput {
		r.in.Kinds[k].addLayout(f)
	}
	r.in.Codecs.AddAll(codecs)
	for _, column := range f.Simplified() {
		addSorted(&r.in.Remarks.Simplified, column)
	}
	r.in.WidestBytes += widest
	r.in.Expanded.add(f)
	r.in.Expansion = max(r.in.Expansion, expansionOf(f))
	r.in.count(&file)
	return nil
}

// expansionOf returns the ratio of the uncompressed to the compressed bytes of a file.
func expansionOf(f *parquet.File) float64 {
	var compressed, uncompressed int64
	for rg := range f.NumRowGroups() {
		for _, leaf := range f.RowGroup(rg).Leaves {
			compressed += leaf.Compressed
			uncompressed += leaf.Uncompressed
		}
	}
	return float64(uncompressed) / float64(max(compressed, 1))
}

// descends reports whether the first sort column of a job has a descending order.
func descends(job *compiled.Job) bool {
	orders := job.SortOrders(job.SortColumns())
	return len(orders) > 0 && orders[0].Descending
}

// firstValues returns parquet.File.FirstValue of the first sort column for each row group of a file.
func firstValues(f *parquet.File, job *compiled.Job) [][]byte {
	sortBy := job.SortColumns()
	if len(sortBy) == 0 {
		return nil
	}
	leaf := parquet.LeafIndex(f.Schema(), sortBy[0])
	if leaf < 0 {
		return nil
	}
	out := make([][]byte, f.NumRowGroups())
	for rg := range out {
		out[rg] = slices.Clone(f.FirstValue(rg, leaf, descends(job)))
	}
	return out
}

// leaveOut removes the files that have an error in bad.
func (in *Input) leaveOut(found []parquet.Found, bad []error) error {
	n := 0
	for i, err := range bad {
		if err != nil {
			in.Skipped = append(in.Skipped, model.BadFile{Path: found[i].Path, Error: err.Error()})
			continue
		}
		in.Files[n] = in.Files[i]
		in.KindOf[n] = in.KindOf[i]
		in.MinValues[n] = in.MinValues[i]
		if k := &in.Kinds[in.KindOf[n]]; k.FirstFile == i {
			k.FirstFile = n
		}
		n++
	}
	in.Files = in.Files[:n]
	in.KindOf = in.KindOf[:n]
	in.MinValues = in.MinValues[:n]
	if n == 0 {
		return model.Failf(model.ReasonInput, "none of the input files can be read; the first error: %w", bad[0])
	}
	return nil
}

// kindOf returns the index of a file's schema in Input.Kinds, and adds the schema if it is new. The caller holds the
// lock.
func (r *parquetReader) kindOf(f *parquet.File, file int) int {
	for i := range r.in.Kinds {
		k := &r.in.Kinds[i]
		if parquet.Compatible(k.Schema, f.Schema()) != nil {
			continue
		}
		if file < k.FirstFile {
			k.Schema, k.FirstFile = f.Schema(), file
			k.KeyValue = f.KeyValue()
		}
		k.addStatistics(f)
		return i
	}
	k := Kind{Schema: f.Schema(), FirstFile: file, LeafBytes: make([]int64, f.Schema().NumColumns()),
		Values: newLeafValues(f.Schema()), KeyValue: f.KeyValue()}
	k.DecodedBytes = make([]int64, len(k.LeafBytes))
	k.addStatistics(f)
	r.in.Kinds = append(r.in.Kinds, k)
	return len(r.in.Kinds) - 1
}
