package verify

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// CountRows returns the number of rows of a file that a job wrote. For Parquet it reads the footer, for other formats
// the whole file.
func CountRows(ctx context.Context, fsys vfs.FS, path string, conf *model.JobConf) (int64, error) {
	return countRows(ctx, fsys, path, conf, 0)
}

// countRows is CountRows. threads count the lines of a text file that the job itself has written; they are 0 if
// another program may have written it.
func countRows(ctx context.Context, fsys vfs.FS, path string, conf *model.JobConf, threads int) (int64, error) {
	if !conf.RecordOutput() {
		f, err := parquet.Open(fsys, path)
		if err != nil {
			return 0, err
		}
		return f.NumRows(), f.Close()
	}
	r, err := writtenAs(conf)
	if err != nil {
		return 0, err
	}
	r.Options.CSV.Threads, r.Options.NDJSON.Threads = threads, threads
	r.Options.Written = threads > 0
	oneColumn := r.Lane.Arrow.NumFields()-len(conf.Copied) == 1
	return recordfile.CountRows(ctx, fsys, path, r.Format, oneColumn, r.Options)
}

// writtenAs describes how to read the files of a job that does not write Parquet.
func writtenAs(conf *model.JobConf) (*recordfile.Input, error) {
	in, _, err := parquet.JobSchema(conf)
	if err != nil {
		return nil, err
	}
	out, _, err := parquet.Project(in, conf.Partitioning.Dropped())
	if err != nil {
		return nil, err
	}
	r := &recordfile.Input{Format: conf.Format, Options: formats.OptionsOf(conf)}
	if len(conf.Copied) > 0 && conf.Format == model.FormatCSV { // the files have the spellings of the input
		r.Options.CSV.Boolean, r.Options.Dialect = conf.Text.CSVBoolean, new(model.Dialect)
		for _, c := range conf.Copied {
			c.Form.Field = out.Root().FieldIndexByName(c.Name)
			r.Options.Dialect.Columns = append(r.Options.Dialect.Columns, c.Form)
		}
	}
	r.Lane, err = recordfile.OutputLane(conf, out)
	return r, err
}
