package rowchange

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/dataset/category"
	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/dataset/scope"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/output/loss"
	"github.com/sluice-engine/sluice/shuffle/losers"
)

// plainFiles is a dataset in a directory or a bucket.
type plainFiles struct {
	*planner
	described *existing.DataSet
	listed    []parquet.Found // a job with an input lists them only if it has keys to search for
	opened    *footers.Input  // the files that find has read
}

func (d *plainFiles) columns() *existing.DataSet { return d.described }

func (d *plainFiles) paths() []string { return listing.RelPaths(d.listed) }

func (d *plainFiles) withoutEmptyText() []string {
	return lists.Without(d.described.DirectoryNames(), d.described.EmptyTextColumns())
}

func (d *plainFiles) find(ctx context.Context, columns *schema.Schema, kv keyValue,
	where string) (s stored, err error) {
	if d.listed == nil {
		if d.listed, _, err = output.Searched(ctx, d.FS, d.job); err != nil {
			return s, err
		}
	}
	test, err := scope.NewPathTest(columns, where)
	if err != nil {
		return s, err
	}
	chosen := slices.DeleteFunc(slices.Clone(d.listed), func(f parquet.Found) bool { return !test.MayHold(f.RelPath) })
	readfs.KnowAll(d.FS, chosen)
	if err := loss.Searched(ctx, d.FS, d.job, chosen, d.listed); err != nil {
		return s, err
	}
	in, err := footers.OfDataset(d.FS, d.job.StoredFiles(), &existing.DataSet{Files: chosen}).Read(ctx)
	if err != nil {
		return s, err
	}
	d.opened = in
	for i := range in.Files {
		scope.AsStored(&in.Files[i], columns)
	}
	s.declared = spark.DeclaredTypes{}
	for _, k := range in.Kinds {
		if text := k.KeyValue.FindValue(spark.SchemaKey); text != nil {
			s.declared.Add(*text)
		}
		s.categories = slices.AppendSeq(s.categories, maps.Keys(category.Of(k.Schema, k.KeyValue)))
	}
	s.set(in.Files, func(f *layout.File) layout.OldFile {
		return layout.OldFile{Path: f.RelPath, Size: f.Size, ModTime: f.ModTime, ETag: f.ETag}
	})
	s.conf, err = encoded(columns, kv)
	return s, err
}

func (d *plainFiles) withColumns(found *stored, columns *schema.Schema) (_ losers.Rows, err error) {
	s := stored{conf: found.conf, files: slices.Clone(found.files)}
	for i := range s.files {
		s.files[i].FromPath = nil
		scope.AsStored(&s.files[i], columns)
	}
	s.conf.InputSchema, err = parquet.EncodeSchema(columns, d.survey.Schema.KeyValue)
	return s.rows(), err
}

func (d *plainFiles) rewriting(ctx context.Context, files []layout.File) (model.JobConf, []layout.File, error) {
	for i := range files { // the tasks read each file with its own columns
		files[i].Rewritten, files[i].FromPath = false, nil
	}
	return model.JobConf{}, files, parallel.Each(ctx, footers.FilesAtOnce, len(files), func(i int) error {
		return d.checkIndex(files[i].Path)
	})
}

// checkIndex refuses a file whose other rows would get other values of their index.
func (d *plainFiles) checkIndex(path string) error {
	f, err := parquet.Open(d.FS, path)
	if err != nil {
		return err
	}
	if name := filemeta.NamedRange(f.KeyValue()); name != "" {
		err = model.Failf(model.ReasonUser, "%s has the index %q of pandas as a range, and not as a column, so its "+
			"other rows would lose their values: write the file again with to_parquet(index=True)", path, name)
	}
	return errors.Join(err, f.Close())
}

// emptyFileOf returns the file that shows the columns of a dataset after a delete of all its rows.
func emptyFileOf(d *existing.DataSet) (_ *EmptyFile, err error) {
	columns, err := columnsOf(d, "out", namesOf(d))
	if err != nil {
		return nil, err
	}
	none, err := contract.SchemaOf(nil)
	if err != nil {
		return nil, err
	}
	kv, _ := d.DescribeRecords(columns, nil, none, nil) // files whose metadata disagree do not prevent a delete
	e := &EmptyFile{PartitionBy: d.Description.PartitionNames()}
	e.KeepColumns = slices.ContainsFunc(e.PartitionBy, func(name string) bool { return d.Column(name) != nil })
	kv = filemeta.WithPartitions(kv, lists.Filter(d.Description.Partitions,
		func(f arrow.Field) bool { return f.Type.ID() != arrow.NULL }))
	e.Schema, err = parquet.EncodeSchema(columns, filemeta.WithFewerRows(kv))
	return e, err
}
