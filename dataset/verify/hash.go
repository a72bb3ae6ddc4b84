package verify

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/dataset/scope"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Hash reads files and hashes their rows with the columns of a schema: that of the input, before some columns became
// directories. The directory columns are read from RelPath.
//
// conf is the configuration of the job that wrote the files. If the files lack a column, or have one that the schema
// does not have, the error is a *model.Failure.
func Hash(ctx context.Context, fsys vfs.FS, root string, files []parquet.Found, like *schema.Schema,
	conf *model.JobConf, threads int) (model.ContentHash, error) {
	if len(files) == 0 {
		return model.ContentHash{}, nil
	}
	found := slices.Clone(files)
	if conf.Partitioning.InPlace() {
		for i, f := range found {
			found[i].RelPath = filepath.Base(f.RelPath) // the job did not read the columns of directories either
		}
	}
	for i, f := range found {
		found[i].RelPath = inputColumns(f.RelPath, conf.Partitioning.PartitionBy)
	}
	data, err := openWritten(ctx, fsys, root, found, conf, threads)
	if err != nil {
		return model.ContentHash{}, err
	}
	m, err := match(&dataset{Input: Input{Path: "the input", Schema: like}}, data)
	if err != nil {
		return model.ContentHash{}, err
	}
	if len(m.onlyA)+len(m.onlyB) > 0 {
		return model.ContentHash{},
			model.Failf(model.ReasonVerification,
				"the columns of %s differ from those of the input: it lacks %v and has %v in addition", root, m.onlyA, m.onlyB)
	}
	for i, c := range m.columns {
		m.columns[i].emptyIsNull = c.side[1].leaf < 0 && slices.Contains(conf.Partitioning.NullIfEmpty, c.name)
	}
	defer data.announce(fsys)()
	g, ctx := parallel.WithContext(ctx)
	g.SetLimit(max(threads, 1))
	h, err := data.start(ctx, fsys, g, m, 1, &progress{})
	if err := errors.Join(err, g.Wait()); err != nil {
		return model.ContentHash{}, err
	}
	return h.Sum(), nil
}

// rangeBytes is the approximate number of bytes of a text file that one goroutine reads.
const rangeBytes = 32 << 20

// openWritten divides the files of a job into row groups or ranges. They all have the columns of the first one.
func openWritten(ctx context.Context, fsys vfs.FS, root string, found []parquet.Found, conf *model.JobConf,
	threads int) (d *dataset, err error) {
	d = &dataset{Input: Input{Path: root, Files: make([]layout.File, len(found)), Asked: new(declared.Asked),
		TimeParts: func() []string { return nil }}}
	headBytes, open := int64(0), func(i int) error {
		f, err := parquet.Open(fsys, found[i].Path)
		if err != nil {
			return err
		}
		if d.Files[i] = scope.FileOf(f, found[i]); i == 0 {
			d.Schema = f.Schema()
		}
		return f.Close()
	}
	if conf.RecordOutput() {
		if d.Records, err = writtenAs(conf); err != nil {
			return nil, err
		}
		d.Schema = d.Records.Lane.Parquet
		headBytes, open = formats.GuessBytes, func(i int) error {
			f := found[i]
			cuts, err := formats.Splits(ctx, conf.Format, recordfile.Source(fsys, f.Path, f.Size), rangeBytes,
				d.Records.Options)
			d.Files[i] = layout.File{Path: f.Path, RelPath: f.RelPath, Size: f.Size, ModTime: f.ModTime,
				RowGroups: lists.Of(cuts, func(c record.Range) layout.RowGroup {
					return layout.RowGroup{Start: c.Offset, Bytes: c.Length}
				})}
			return err
		}
	}
	defer parquet.Announce(fsys, found, headBytes)()
	if err := parallel.Each(ctx, max(threads, 1), len(found), open); err != nil {
		return nil, err
	}
	d.Untyped = lists.Without(hive.Names(found[0].RelPath), parquet.ColumnNames(d.Schema))
	return d, nil
}

// inputColumns replaces the directory names of columns that were computed from times (model.TimePart) by the names that
// these columns have in the schema of the input.
func inputColumns(relPath string, partitionBy []string) string {
	directories := model.DirectoryColumns(partitionBy)
	return hive.Renamed(relPath, func(column string) string {
		if i := slices.Index(directories, column); i >= 0 {
			return partitionBy[i]
		}
		return column
	})
}
