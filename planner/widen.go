package planner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/parquet"
	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/internal/vfs"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/planner/existing"
)

// widening gives columns of a dataset wider types (--widen). The files that have an old type become a part of the
// input, and the publication replaces them.
type widening struct {
	*Survey
	rows    unify.Input       // of the job
	dataset *contents         // the footers of all files of the dataset; nil until a column needs them
	columns map[string]string // the wider columns, with their old types
	covered map[int]bool      // the kinds of dataset whose columns and fields the schema of the output has
}

// rewritten describes the files of a dataset that a job writes again.
type rewritten struct {
	metadata *filemeta.Collector // of all files of the dataset
	kinds    []int               // in metadata
	added    []string            // the columns of the new rows
}

// fit does the same as DataSet.Fit for a job that may change the types of the dataset.
func (w *widening) fit(ctx context.Context) (*schema.Schema, []string, error) {
	for {
		fitted, notes, err := w.output.Fit(w.rows, w.Spec.Partitioning())
		misfits := map[string]error{}
		if other := new(existing.OtherType); errors.As(err, &other) {
			misfits[other.Column] = err
		} else if err != nil {
			return nil, nil, err
		} else if misfits, err = w.misfits(ctx, fitted); err != nil {
			return nil, nil, err
		}
		for _, column := range slices.Sorted(maps.Keys(misfits)) {
			if err := w.widen(ctx, column, misfits[column]); err != nil {
				return nil, nil, err
			}
		}
		if len(misfits) > 0 {
			continue
		}
		changed, err := w.cover(ctx, fitted)
		if err != nil {
			return nil, nil, err
		}
		if !changed {
			return fitted, notes, w.rewrite(fitted)
		}
	}
}

// cover adds the columns and fields of all files that are written again to the schema of the dataset, which is that of
// a sample so far. It reports whether the schema may have changed.
func (w *widening) cover(ctx context.Context, fitted *schema.Schema) (changed bool, err error) {
	if len(w.columns) == 0 {
		return false, nil
	}
	for i, f := range w.dataset.files { // in their order, so that the columns have the same order in every run
		number := w.dataset.kindsOf[i]
		k := &w.dataset.kinds[number]
		if k.first != i || w.covered[number] || !w.hasOldType(fitted, k.schema) {
			continue
		}
		more, err := w.output.With(filemeta.Existing{Name: f.RelPath, Schema: k.schema, KeyValue: k.keyValue},
			k.emptyLeaves())
		if diff := new(parquet.Mismatch); errors.As(err, &diff) { // the other files may have no value in the column
			return true, w.widen(ctx, topColumn(w.output.Schema, diff.Column), model.Failf(model.ReasonUser,
				"widen: column %q is %s in %s, which must be written again, and %s in other files of the dataset: "+
					"no type can store the values of both; convert the column in that file, or choose another --out",
				diff.Column, diff.B, f.Path, diff.A))
		}
		if err != nil {
			return false, err
		}
		w.output, changed = more, true
		w.covered[number] = true
	}
	return changed, nil
}

// topColumn returns the top-level column of a dotted path. Names can contain dots themselves.
func topColumn(sc *schema.Schema, path string) string {
	for name := path; ; {
		dot := strings.LastIndexByte(name, '.')
		if dot < 0 || sc.Root().FieldIndexByName(name) >= 0 {
			return name
		}
		name = name[:dot]
	}
}

// widen gives a column of the dataset the type that can store its values and those of the job. why is the error if
// there is none.
func (w *widening) widen(ctx context.Context, column string, why error) error {
	at := fieldNamed(w.output.Schema.Root(), column)
	if _, again := w.columns[column]; again || at < 0 {
		return why
	}
	if err := w.readDataset(ctx); err != nil {
		return err
	}
	joined, err := unify.Keep(unify.Input{Schema: w.rows.Schema}, []string{column})
	if err != nil {
		return err
	}
	others := "this job"
	if joined.Schema.NumColumns() == 0 {
		others = "other files of the dataset"
	}
	for i := range w.dataset.kinds {
		k := &w.dataset.kinds[i]
		part, err := unify.Keep(unify.Input{Schema: k.schema, Empty: k.emptyLeaves()}, []string{column})
		if err != nil {
			return err
		}
		both, err := unify.Join(part, joined)
		if diff := new(parquet.Mismatch); errors.As(err, &diff) {
			return model.Failf(model.ReasonUser,
				"widen: column %q is %s in %s, and %s in %s: no type can store the values of both; convert the column in the input, or choose another --out",
				diff.Column, diff.A, w.dataset.files[k.first].Path, diff.B, others)
		}
		if err != nil {
			return err
		}
		joined = both.Input
	}
	old := w.output.Schema.Root().Field(at)
	w.columns[column] = describeLeaves(old)
	wide := *w.output
	wide.Schema, err = unify.Replace(wide.Schema, old.Name(), joined.Schema.Root().Field(0))
	w.output = &wide
	return err
}

// readDataset reads the footers of all files of the dataset.
func (w *widening) readDataset(ctx context.Context) error {
	if w.dataset != nil {
		return nil
	}
	spec := w.Spec
	spec.Mode = model.ModeCompact
	spec.OnBadFile = model.BadFileFail
	spec.PartitionBy = nil
	r := &reader{fs: w.fs, spec: &spec}
	r.codecs, r.metadata = parquet.CodecUse{}, &filemeta.Collector{}
	vfs.Prefetch(w.fs, paths(w.output.Files))
	w.dataset = &r.contents
	return r.readFooters(ctx, w.output.Files)
}

// misfits reads the columns of the input whose values may not fit the types of the dataset, and returns an error for
// each column with such a value.
func (w *widening) misfits(ctx context.Context, fitted *schema.Schema) (map[string]error, error) {
	found := map[string]error{}
	var mu sync.Mutex // guards found
	note := func(leaf int, err error) error {
		if f := new(model.Failure); !errors.As(err, &f) || f.Reason != model.ReasonInput {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		found[fitted.ColumnRoot(leaf).Name()] = err
		return nil
	}
	err := parallel.Each(ctx, footersAtOnce, len(w.Files), func(i int) error {
		m, err := unify.NewMapping(fitted, w.input.kinds[w.input.kindsOf[i]].schema, w.Files[i].RelPath,
			w.Files[i].FromPath...)
		if err != nil {
			return err
		}
		m.Dataset.Dir = w.Spec.Out
		var leaves []int
		for leaf := range fitted.NumColumns() {
			if m.Checks(leaf) {
				leaves = append(leaves, leaf)
			}
		}
		if len(leaves) == 0 {
			return nil
		}
		if w.records != nil {
			return w.checkRecords(ctx, i, m, leaves, note)
		}
		return w.checkFile(ctx, i, m, leaves, note)
	})
	return found, err
}

// checkFile reads leaves of a Parquet file, and passes the first error of each to note.
func (w *widening) checkFile(ctx context.Context, file int, m *unify.Mapping, leaves []int,
	note func(leaf int, err error) error) (err error) {
	f, err := parquet.Open(w.fs, w.Files[file].Path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	as := &unify.File{File: f, Mapping: m}
	for _, leaf := range leaves {
		for rg := range f.NumRowGroups() {
			r, err := as.ReadLeaf(rg, leaf, nil)
			for err == nil && ctx.Err() == nil {
				_, err = r.Next(batchRows)
			}
			if err == nil {
				return ctx.Err()
			}
			if !errors.Is(err, io.EOF) {
				if err := note(leaf, err); err != nil {
					return err
				}
				break
			}
		}
	}
	return nil
}

// checkRecords does the same for a file of another format.
func (w *widening) checkRecords(ctx context.Context, file int, m *unify.Mapping, leaves []int,
	note func(leaf int, err error) error) error {
	for rg := range w.Files[file].RowGroups {
		err := w.eachRecordBatch(ctx, chunkRef{file, rg}, m, func(b *recordfile.Batch) (more bool, err error) {
			for _, leaf := range leaves {
				if _, err := b.ReadLeaf(leaf, nil).Next(int(b.Rows)); err != nil && !errors.Is(err, io.EOF) {
					if err := note(leaf, err); err != nil {
						return false, err
					}
				}
			}
			return true, nil
		})
		if f := new(model.Failure); errors.As(err, &f) && f.Reason == model.ReasonInput {
			return nil // the job reports a damaged record, or leaves it out
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// rewrite adds the files of the dataset that have another type for a wider column to the input.
func (w *widening) rewrite(fitted *schema.Schema) error {
	if len(w.columns) == 0 {
		return nil
	}
	in := *w.input
	in.files = slices.Clone(in.files)
	in.kinds = slices.Clone(in.kinds)
	in.kindsOf = slices.Clone(in.kindsOf)
	in.least = slices.Clone(in.least)
	numbers := map[int]int{} // of the kinds that are written again, in the new input
	var kinds []int
	for i := range w.dataset.kinds {
		if w.hasOldType(fitted, w.dataset.kinds[i].schema) {
			numbers[i] = len(in.kinds)
			kinds = append(kinds, len(in.kinds))
			in.kinds = append(in.kinds, w.dataset.kinds[i])
		}
	}
	numFiles, size := 0, int64(0)
	for i, f := range w.dataset.files {
		number, old := numbers[w.dataset.kindsOf[i]]
		if !old {
			continue
		}
		if err := w.keepsDirectory(fitted, w.dataset.kinds[w.dataset.kindsOf[i]].schema, f.RelPath); err != nil {
			return err
		}
		f.Rewritten = true
		in.files = append(in.files, f)
		in.kindsOf = append(in.kindsOf, number)
		in.least = append(in.least, w.dataset.least[i])
		in.count(&f)
		w.Files = append(w.Files, f)
		numFiles, size = numFiles+1, size+f.Size
	}
	w.input = &in
	w.rewritten = &rewritten{metadata: w.dataset.metadata, kinds: slices.Sorted(maps.Keys(numbers)),
		added: parquet.ColumnNames(w.rows.Schema)}
	w.Rows = in.rows
	w.Bytes = in.bytes
	var changes []string
	for _, column := range slices.Sorted(maps.Keys(w.columns)) {
		changes = append(changes,
			fmt.Sprintf("column %s becomes %s, and was %s", column,
				describeLeaves(fitted.Root().Field(fieldNamed(fitted.Root(), column))), w.columns[column]))
	}
	w.note("%s; so %d files of %s with %s are written again", strings.Join(changes, "; "), numFiles, w.Spec.Out,
		model.Size(size))
	return w.checkValues(kinds, fitted, unify.CannotWiden)
}

// describeLeaves returns the type of a column with the types in it, such as LIST<INT64>.
func describeLeaves(n schema.Node) string {
	group, nested := n.(*schema.GroupNode)
	if !nested {
		return parquet.Describe(n)
	}
	inner := make([]string, group.NumFields())
	for i := range inner {
		inner[i] = describeLeaves(group.Field(i))
	}
	if n.RepetitionType() == arrowparquet.Repetitions.Repeated { // the entries of a list or a map
		return strings.Join(inner, ", ")
	}
	return parquet.Describe(n) + "<" + strings.Join(inner, ", ") + ">"
}

// hasOldType reports whether files with a schema have another type for one of the wider columns.
func (w *widening) hasOldType(fitted, file *schema.Schema) bool {
	for column := range w.columns {
		k := fieldNamed(file.Root(), column)
		if k >= 0 && parquet.CompareNodes(fitted.Root().Field(fieldNamed(fitted.Root(), column)),
			file.Root().Field(k)) != nil {
			return true
		}
	}
	return false
}

// keepsDirectory returns an error if the rows of a file would get into another directory than that of the file.
func (w *widening) keepsDirectory(fitted, file *schema.Schema, relPath string) error {
	for _, column := range hive.Names(relPath) {
		partitions := slices.Contains(model.DirectoryColumns(w.Spec.PartitionBy), column)
		if !partitions && fieldNamed(file.Root(), column) < 0 {
			return model.Failf(model.ReasonUser,
				"widen: column %q would be lost: %s has it only in its path, and this job does not partition by it: "+
					"give all files the same directories first, with --mode overwrite --merge-schema", column, relPath)
		}
	}
	for _, column := range w.Spec.PartitionBy {
		leaf := leafOf(fitted, column)
		if _, part := model.ParseTimePart(column); part || leaf < 0 || fieldNamed(file.Root(), column) >= 0 {
			continue
		}
		text, null, ok := hive.Value(relPath, column)
		if null {
			continue
		}
		l, err := spark.NewLeaf(fitted.Column(leaf))
		if err != nil {
			return err
		}
		var again []byte
		value, err := l.ParseString([]byte{}, text)
		if err == nil {
			again, err = l.AppendString(nil, value)
		}
		if !ok || err != nil || string(again) != text {
			return model.Failf(model.ReasonUser,
				"widen: the rows of %s would get into another directory, because column %q is %s in this job: convert it in the input, so that its values are written as the directories are named",
				relPath, column, parquet.Describe(fitted.Column(leaf).SchemaNode()))
		}
	}
	return nil
}

// Rewrites reports whether the job replaces files of the dataset to which it adds rows.
func (s *Survey) Rewrites() bool {
	return slices.ContainsFunc(s.Files, func(f plan.File) bool { return f.Rewritten })
}
