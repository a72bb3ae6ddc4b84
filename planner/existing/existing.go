// Package existing describes the data set that an output already contains, and decides whether a job can add files to
// it so that readers still read all files as one data set.
package existing

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/parquet"
	"github.com/sluice-engine/sluice/commit"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/format"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/textinfer"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/internal/vfs"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/publish"
	"github.com/sluice-engine/sluice/storage"
)

// sampleFiles is the number of files of a data set that are opened: enough to find a few versions of its schema. With
// more, an append to a large data set would take longer to check than to write.
const sampleFiles = 16

// textRecords is the number of records of a text file from which its columns are inferred.
const textRecords = 1000

// DataSet describes the files of an output.
type DataSet struct {
	Dir    string
	Format model.Format
	// Schema has the columns of the files in the sample. If their types differ, it has the types of the newest file.
	Schema *schema.Schema
	// Newest is the path, relative to Dir, of the newest file that can be read.
	Newest string
	Codecs parquet.CodecUse // of the Parquet files in the sample
	Files  []parquet.Found  // of the format
	// Widen states that columns may get wider types; see model.JobSpec.
	Widen bool

	valued  map[string]bool     // columns of Parquet files with a value in the sample
	files   []filemeta.Existing // the readable files of the sample, the newest first; none for text
	unnamed bool                // CSV without a header: columns have positions, not names
	blank   []string            // columns of text files without a value in the sample
	layouts [][]string          // the different lists of partition columns in its directories
	hive    []hive.Found
	dirs    []string // the different directories of the files, each with a slash at its end
}

// Look reads a sample of the data files in an output. It returns nil if the output has none. want is the format of the
// files that the job adds. If the data set has several formats, only the files of this format count.
func Look(ctx context.Context, fsys vfs.FS, dir string, want model.Format, text model.TextOptions) (*DataSet, error) {
	if !storage.IsURL(dir) {
		if _, err := fsys.Stat(dir); errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		}
	}
	found, err := publish.Settled(fsys, []string{dir}, func() ([]parquet.Found, error) {
		found, err := parquet.List(ctx, fsys, []string{dir})
		if errors.Is(err, model.ErrNoFiles) {
			err = nil
		}
		return found, err
	})
	// the job removes it
	found = slices.DeleteFunc(found, func(f parquet.Found) bool { return commit.IsEmptyFile(f.RelPath) })
	if err != nil || len(found) == 0 {
		return nil, err
	}
	d := &DataSet{Dir: dir, Codecs: parquet.CodecUse{}, valued: map[string]bool{}}
	if err := d.look(found); err != nil {
		return nil, err
	}
	if found, err = d.ofFormat(found, want); err != nil {
		return nil, err
	}
	d.Files = found
	d.unnamed = d.Format == model.FormatCSV && text.CSVNoHeader
	return d, d.readSample(ctx, fsys, sample(found), text)
}

// With returns the data set as if its sample had one more Parquet file. empty marks the leaves of the file without a
// value. If no type can store the values of both, the error is a *parquet.Mismatch.
func (d *DataSet) With(f filemeta.Existing, empty []bool) (*DataSet, error) {
	joined, err := unify.Join(unify.Input{Schema: d.Schema}, unify.Input{Schema: f.Schema, Empty: empty})
	if err != nil {
		return nil, err
	}
	more := *d
	more.Schema, more.files = joined.Schema, append(slices.Clip(d.files), f)
	return &more, nil
}

// look determines the partition columns.
func (d *DataSet) look(found []parquet.Found) error {
	paths := make([]string, len(found))
	last := ""
	for i, f := range found {
		if model.InSparkBucket(path.Base(f.RelPath)) {
			return model.Failf(model.ReasonUser,
				"the output %s is a bucketed Spark table, as the name of %s shows, and Spark cannot read it with files of no bucket: write the whole table with --spark-table and --mode overwrite, or choose another --out",
				d.Dir, f.RelPath)
		}
		paths[i] = f.RelPath
		dir := path.Dir(f.RelPath)
		if i > 0 && dir == last {
			continue
		}
		last = dir
		d.dirs = append(d.dirs, dir+"/")
		columns := partitionColumns(dir)
		if !slices.ContainsFunc(d.layouts, func(l []string) bool { return slices.Equal(l, columns) }) {
			d.layouts = append(d.layouts, columns)
		}
	}
	var err error
	d.hive, err = hive.Columns(paths, nil, true)
	return err
}

func partitionColumns(dir string) []string {
	var columns []string
	for name := range strings.SplitSeq(dir, "/") {
		if column, _, _, ok := hive.ParseDir(name); ok {
			columns = append(columns, column)
		}
	}
	return columns
}

// ofFormat returns the files of one format. Files without a known extension, such as notes next to the data, are
// ignored if there are others. If there are none, they are read as Parquet files, as in an input.
func (d *DataSet) ofFormat(found []parquet.Found, want model.Format) ([]parquet.Found, error) {
	byFormat := map[model.Format][]parquet.Found{}
	for _, f := range found {
		byFormat[formatOf(f.Path)] = append(byFormat[formatOf(f.Path)], f)
	}
	if files := byFormat[want]; len(files) > 0 {
		d.Format = want
		return files, nil
	}
	for _, other := range model.Formats {
		if files := byFormat[other]; len(files) > 0 {
			return nil, model.Failf(model.ReasonUser,
				"format: the output %s contains %s files, such as %s, and this job writes %s: readers need one format; write with --format %s, or choose another --out",
				d.Dir, other, files[0].RelPath, want, other)
		}
	}
	d.Format = model.FormatParquet
	return found, nil
}

// formatOf returns the format that the extension of a file name stands for, or "".
func formatOf(name string) model.Format {
	if f, ok := format.Of(name); ok {
		return f
	}
	switch strings.ToLower(path.Ext(name)) {
	case ".parquet", ".parq", ".pq":
		return model.FormatParquet
	}
	return ""
}

// sample selects the newest file, and others spread evenly over the partitions.
func sample(found []parquet.Found) []parquet.Found {
	newest := slices.MaxFunc(found, func(a, b parquet.Found) int { return int(min(max(a.ModTime-b.ModTime, -1), 1)) })
	out := []parquet.Found{newest}
	n := min(len(found), sampleFiles)
	for i := range n {
		if f := found[i*(len(found)-1)/max(n-1, 1)]; f.Path != newest.Path {
			out = append(out, f)
		}
	}
	return out
}

// readSample merges the schemas of files; the types of the first file take precedence. A file that cannot be read, such
// as one that another program is still writing, is left out.
func (d *DataSet) readSample(ctx context.Context, fsys vfs.FS, files []parquet.Found, text model.TextOptions) error {
	vfs.Prefetch(fsys, lists.Of(files, func(f parquet.Found) string { return f.Path }))
	schemas, errs := make([]*schema.Schema, len(files)), make([]error, len(files))
	described := make([]metadata.KeyValueMetadata, len(files))
	var mu sync.Mutex // guards Codecs and valued
	err := parallel.Each(ctx, sampleFiles, len(files), func(i int) error {
		if d.Format == model.FormatParquet {
			schemas[i], described[i], errs[i] = d.readFooter(fsys, files[i], &mu)
		} else {
			schemas[i], described[i], errs[i] = readRecords(ctx, fsys, files[i], d.Format, text)
		}
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	var readable []parquet.Found
	for i, sc := range schemas {
		if sc != nil {
			readable = append(readable, files[i])
			d.files = append(d.files, filemeta.Existing{Name: files[i].RelPath, Schema: sc, KeyValue: described[i]})
		}
		switch {
		case sc == nil:
		case d.Schema == nil:
			d.Schema, d.Newest = sc, files[i].RelPath
		default:
			if merged, err := unify.Merge(d.Schema, sc); err == nil {
				d.Schema = merged
			}
		}
	}
	if d.Schema == nil {
		return model.Failf(model.ReasonUser,
			"the output %s contains files, but none of the %d in a sample can be read, so the job cannot check that its files fit them: choose another --out; the first error: %w",
			d.Dir, len(files), errs[0])
	}
	if d.Text() {
		return d.inferTypes(ctx, fsys, readable, text)
	}
	return nil
}

func (d *DataSet) readFooter(fsys vfs.FS, found parquet.Found,
	mu *sync.Mutex) (*schema.Schema, metadata.KeyValueMetadata, error) {
	f, err := parquet.Open(fsys, found.Path)
	if err != nil {
		return nil, nil, err
	}
	mu.Lock()
	d.Codecs.Add(f, found.Path)
	for rg := range f.NumRowGroups() {
		for leaf, info := range f.RowGroup(rg).Leaves {
			if info.NullCount < info.NumValues {
				d.valued[f.Schema().ColumnRoot(leaf).Name()] = true
			}
		}
	}
	mu.Unlock()
	return f.Schema(), f.KeyValue(), f.Close()
}

// readRecords returns the schema of a text or Arrow file, and the metadata that a Parquet file with the columns of an
// Arrow file has. For text the schema is inferred from the first records.
func readRecords(ctx context.Context, fsys vfs.FS, found parquet.Found, f model.Format,
	text model.TextOptions) (*schema.Schema, metadata.KeyValueMetadata, error) {
	r, err := format.Infer(ctx, f, []record.Source{recordfile.Source(fsys, found.Path, found.Size)}, written(text),
		textinfer.Limits{Records: textRecords})
	if err != nil {
		return nil, nil, err
	}
	sc, err := arrowlane.ToParquet(r.Schema)
	if err != nil || f != model.FormatArrow {
		return sc, nil, err
	}
	kv := filemeta.OfArrow(r.Schema.Fields(), arrowlane.UniqueNames(r.Schema.Fields()))
	return sc, filemeta.WithPartitions(kv, filemeta.PartitionColumnsOf(r.Schema.Metadata())), nil
}
