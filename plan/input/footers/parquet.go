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
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
)

// parquetReader reads the footers of several files at a time.
type parquetReader struct {
	Options
	question    footerQuestion
	directories directoryCheck

	mu         sync.Mutex // guards the following fields, except in.Metadata
	in         *Input
	partitions partitionValues
	examples   map[likeness]int // the first file of each likeness that this process has read
}

// readParquet reads the footers of all files. If the job skips bad files, it leaves out the files that cannot be read.
func readParquet(ctx context.Context, o Options, found []parquet.Found) (_ *Input, err error) {
	r := &parquetReader{Options: o, question: o.footerQuestion(), in: newInput(len(found)),
		partitions: partitionValues{only: map[string]*constantGroup{}}, examples: map[likeness]int{}}
	r.directories.skip = r.question.skipDirectories
	var bad []error
	if len(o.Known) == 0 && areMany(ctx, found) {
		bad, err = r.askForFooters(ctx, found)
	} else {
		bad, err = o.eachFooter(ctx, found, r.readFooter)
	}
	if err != nil {
		return nil, err
	}
	r.partitions.mark(r.in.Files)
	return r.in, r.in.leaveOut(found, bad)
}

// eachFooter is eachFile for a function that needs the footers.
func (o *Options) eachFooter(ctx context.Context, found []parquet.Found,
	do func(i int, f *parquet.File, found parquet.Found) error) ([]error, error) {
	unknown := found
	if len(o.Known) > 0 {
		unknown = slices.DeleteFunc(slices.Clone(found), func(f parquet.Found) bool { return o.Known[f.Path] != nil })
	}
	defer parquet.Announce(o.FS, unknown, 0)()
	return o.eachFile(ctx, len(found), func(i int) error {
		return o.withFooter(found[i].Path, func(f *parquet.File) error { return do(i, f, found[i]) })
	})
}

// eachFile calls do for several files at a time. It returns the error of each file that the job skips.
func (o *Options) eachFile(ctx context.Context, files int, do func(i int) error) ([]error, error) {
	bad := make([]error, files)
	skips := o.Job.OnBadFile == model.BadFileSkip && !o.inOutput
	return bad, parallel.Each(ctx, FilesAtOnce, files, func(i int) error {
		err := do(i)
		if skips && model.IsDamage(err) {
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
	if f, err = filemeta.Renamed(f, r.question.renames); err != nil {
		return err
	}
	kind := r.addSchema(f, i)
	r.in.Metadata.Add(i, kind, f)
	r.addFigures(i, kind, scope.FileOf(f, found), r.question.figuresOf(f, found, &r.directories))
	return nil
}

// addSchema records what a file has in common with others, and returns its kind.
func (r *parquetReader) addSchema(f *parquet.File, i int) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	kind := r.kindOf(f, i)
	if r.inOutput {
		r.in.Kinds[kind].addLayout(f)
	}
	for _, column := range f.Simplified() {
		addSorted(&r.in.Remarks.Simplified, column)
	}
	return kind
}

// addFigures records file i.
func (r *parquetReader) addFigures(i, kind int, file layout.File, own *figures) {
	r.mu.Lock()
	defer r.mu.Unlock()
	in, k := r.in, &r.in.Kinds[kind]
	r.addOverlaps(&file, own.overlaps)
	in.KindOf[i] = kind
	in.Codecs.AddAll(own.codecs)
	for leaf := range k.Values {
		k.Values[leaf].add(&own.values[leaf], file.Path)
	}
	if r.RuledOut[file.Path] {
		file.RowGroups = nil
		in.Files[i] = file
		return
	}
	r.partitions.add(i, own.spans)
	in.Files[i] = file
	in.MinValues[i] = own.firstValues
	if own.hasLargeChunk {
		in.Remarks.LargeFiles = append(in.Remarks.LargeFiles, file.Path)
	}
	for leaf := range k.Values {
		k.LeafBytes[leaf] += own.leafBytes[leaf]
		k.DecodedBytes[leaf] += own.decodedBytes[leaf]
	}
	in.WidestBytes += own.widestBytes
	in.Expanded.join(own.expanded)
	in.Expansion = max(in.Expansion, own.expansion)
	in.count(&file)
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

// leaveOut removes the files that have an error in bad.
func (in *Input) leaveOut(found []parquet.Found, bad []error) error {
	n := 0
	for i, err := range bad {
		if err != nil {
			in.Skipped = append(in.Skipped, model.BadFileOf(found[i].Path, err))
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
		return noneReadable(bad[0])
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
		return i
	}
	k := Kind{Schema: f.Schema(), FirstFile: file, LeafBytes: make([]int64, f.Schema().NumColumns()),
		Values: newLeafValues(f.Schema()), KeyValue: f.KeyValue()}
	k.DecodedBytes = make([]int64, len(k.LeafBytes))
	r.in.Kinds = append(r.in.Kinds, k)
	return len(r.in.Kinds) - 1
}
