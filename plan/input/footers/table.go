package footers

import (
	"context"
	"runtime"
	"slices"
	"sync"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/scope"
	"github.com/sluice-engine/sluice/dataset/table/datafile"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// Table reads the files of a table during planning. Its methods may be called concurrently.
type Table struct {
	*datafile.Table
	deletes *datafile.Deletes
	index   map[string]int // of the files in deletes, by path
}

// LeaveDeleted makes a file of the input skip its deleted rows.
func (t *Table) LeaveDeleted(ctx context.Context, f *unify.File) error {
	i, ok := t.index[f.Name()]
	if !ok {
		return model.Failf(model.ReasonInternal, "%s is not a file of the table", f.Name())
	}
	return t.deletes.Apply(ctx, i, f)
}

// HasDeletes reports whether the files may have rows that a table has deleted. Rows includes these.
func (in *Input) HasDeletes() bool {
	hasDeletes := func(f layout.File) bool { return in.Table.HasDeletes(f.Table) }
	return in.Table != nil && slices.ContainsFunc(in.Files, hasDeletes)
}

// tableReader reads the footers of several files of a table at a time.
type tableReader struct {
	table    *datafile.Table
	sortLeaf int // the first sort column in the table; -1 if there is none
	descends bool

	mu sync.Mutex // guards in
	in *Input
}

// readTable reads the footers of the data files of a table, which may have none. Later steps see every file with the
// columns of the table.
func readTable(ctx context.Context, o Options, found []parquet.Found) (*Input, error) {
	table, err := datafile.New(o.Table, o.Job.Renames()...)
	if err != nil {
		return nil, err
	}
	sc := table.Schema()
	r := &tableReader{table: table, sortLeaf: -1, descends: descends(o.Job), in: newInput(len(found))}
	if sortBy := o.Job.SortColumns(); len(sortBy) > 0 {
		r.sortLeaf = parquet.LeafIndex(sc, sortBy[0])
	}
	r.in.Metadata = filemeta.OfTable("the table", sc)
	leaves := sc.NumColumns()
	r.in.Kinds = []Kind{{Schema: sc, LeafBytes: make([]int64, leaves), Values: make([]LeafValues, leaves),
		DecodedBytes: make([]int64, leaves)}}
	bad, err := o.eachFooter(ctx, found, r.readFooter)
	if err == nil && len(found) > 0 {
		err = r.in.leaveOut(found, bad)
	}
	if err != nil {
		return nil, err
	}
	files := lists.Of(r.in.Files, func(f layout.File) datafile.File {
		return datafile.File{Path: f.Path, Table: f.Table}
	})
	r.in.Table = &Table{Table: table, index: r.in.IndexByPath(),
		deletes: table.Deletes(files, datafile.Options{FS: o.FS, Threads: runtime.GOMAXPROCS(0)})}
	return r.in, nil
}

// readFooter records what the footer of file i reports.
func (r *tableReader) readFooter(i int, stored *parquet.File, found parquet.Found) error {
	f, err := r.table.Bind(stored, found.Table)
	if err != nil {
		return err
	}
	file := scope.FileOf(stored, found)
	r.in.Metadata.AddOfTable(stored)
	r.mu.Lock()
	defer r.mu.Unlock()
	in := r.in
	in.Expansion = max(in.Expansion, expansionOf(stored))
	in.Expanded.add(stored)
	largest := int64(0)
	for rg := range f.NumRowGroups() {
		widest := int64(0)
		for leaf := range f.NumLeaves() {
			if source := f.Source(leaf); source >= 0 {
				in.Kinds[0].LeafBytes[leaf] += f.RowGroup(rg).Leaves[source].Compressed
				in.Kinds[0].DecodedBytes[leaf] += stored.DecodedBytes(rg, source)
				widest = max(widest, f.LeafBytes(rg, leaf))
			}
		}
		in.WidestBytes += widest
		largest = max(largest, widest)
		if r.sortLeaf >= 0 {
			in.MinValues[i] = append(in.MinValues[i], slices.Clone(f.FirstValue(rg, r.sortLeaf, r.descends)))
		}
	}
	if largest > LargeChunk {
		in.Remarks.LargeFiles = append(in.Remarks.LargeFiles, found.Path)
	}
	in.Codecs.Add(stored, found.Path)
	in.Files[i] = file
	in.count(&file)
	return nil
}
