package verify

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/contenthash"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// recordFormat returns the format of a data set's files, which must be the same for all of them; "" is Parquet.
func recordFormat(ctx context.Context, fsys vfs.FS, files []parquet.Found) (model.Format, error) {
	defer parquet.Announce(fsys, files, formats.GuessBytes)()
	guessed := make([]model.Format, len(files))
	err := parallel.Each(ctx, headersAtOnce, len(files), func(i int) (err error) {
		guessed[i], err = formats.Guess(recordfile.Source(fsys, files[i].Path, files[i].Size))
		return err
	})
	if err != nil {
		return "", err
	}
	if i := slices.IndexFunc(guessed, func(f model.Format) bool { return f != guessed[0] }); i >= 0 {
		return "", model.Failf(model.ReasonInput,
			"%s and %s have different formats: compare the files of one format at a time", files[0].Path, files[i].Path)
	}
	if guessed[0] == model.FormatParquet {
		return "", nil
	}
	return guessed[0], nil
}

// sample takes the sample of text or Arrow files. The columns of like, which may be nil, and the forms show how a job
// has read the files.
func sample(ctx context.Context, sources []record.Source, in *recordfile.Input, like *dataset,
	forms model.Forms) (seen textinfer.Result, err error) {
	feed, err := feedOf(forms, like)
	if err != nil {
		return seen, err
	}
	withHeader := in.Options
	withHeader.CSV.Header = true
	// The first line can be a header or data. An append would refuse files that contradict the forms, but in a comparison
	// they are only different.
	for _, o := range []formats.Options{in.Options, withHeader} {
		for _, f := range []textinfer.Feed{feed, {}} {
			seen, err = recordfile.Infer(ctx, in.Format, sources, o, textinfer.Limits{Feed: f})
			if err == nil || !isText(in.Format) {
				return seen, err
			}
		}
	}
	return seen, err
}

// inferRecords determines the columns of text or Arrow files and their types. Columns that like contains have the type
// that they have there, because text has no types. listed is the result of settled.
func inferRecords(ctx context.Context, fsys vfs.FS, files []parquet.Found, listed []string, f model.Format,
	like *dataset, forms model.Forms) (*recordfile.Input, error) {
	if f == model.FormatAvro { // each file has its own columns
		return &recordfile.Input{Format: f}, nil
	}
	sources := lists.Of(files, func(f parquet.Found) record.Source { return recordfile.Source(fsys, f.Path, f.Size) })
	var names, nested []string
	if like != nil {
		names = parquet.ColumnNames(like.schema)
		isFlat := func(name string) bool { return like.schema.Root().Field(like.field(name)).Type() == schema.Primitive }
		nested = slices.DeleteFunc(slices.Clone(names), isFlat)
	}
	r := new(recordfile.NewInput(f, model.TextOptions{}, names))
	r.Options.JoinByName, r.Options.NDJSON.KnownNested = true, nested
	done := parquet.Announce(fsys, files, textinfer.HeadBytes(len(files)))
	seen, err := sample(ctx, sources, r, like, forms)
	done()
	if err != nil {
		return nil, err
	}
	var other *schema.Schema
	var known *arrowlane.Columns
	if like != nil {
		if f != model.FormatArrow {
			if like.schema, err = unify.VariantsAsJSON(like.schema); err != nil {
				return nil, err
			}
		}
		other = like.schema
		if known, err = like.arrowColumns(); err != nil {
			return nil, err
		}
	}
	var late []string
	if like != nil && f == model.FormatNDJSON && !seen.Whole {
		if late, err = like.lateFields(ctx, fsys, seen.Schema, hive.Names(files[0].RelPath), listed); err != nil {
			return nil, err
		}
	}
	sc, err := asLike(seen.Schema, other, late)
	if err != nil {
		return nil, err
	}
	r.Dialects, r.DialectOf = seen.Dialects, seen.Dialect
	if f == model.FormatArrow {
		r.Lane, err = recordfile.NewLane(sc, arrowlane.NewColumns(seen.Schema, nil))
	} else {
		r.Lane, err = arrowlane.NewText(sc, known)
	}
	return r, err
}

// lateFields returns the columns that objects after a sample of JSON can have: those that the sample lacks, unless a
// job has made them from the paths of the files.
func (d *dataset) lateFields(ctx context.Context, fsys vfs.FS, seen *arrow.Schema,
	inPaths, listed []string) (late []string, err error) {
	for _, name := range parquet.ColumnNames(d.schema) {
		if seen.HasField(name) || slices.Contains(inPaths, name) || slices.Contains(d.dirs, name) {
			continue
		}
		value, err := d.firstText(ctx, fsys, name)
		if err != nil {
			return nil, err
		}
		if _, isPath := rootOf(value, listed); !isPath {
			late = append(late, name)
		}
	}
	return late, nil
}

// asLike converts an Arrow schema to Parquet, and adds the columns late of like. Columns that like contains have the
// type that they have there.
func asLike(seen *arrow.Schema, like *schema.Schema, late []string) (*schema.Schema, error) {
	if like == nil {
		return arrowlane.ToParquet(seen)
	}
	var drop []string
	root := like.Root()
	for i := range root.NumFields() {
		if name := root.Field(i).Name(); !seen.HasField(name) && !slices.Contains(late, name) {
			drop = append(drop, name)
		}
	}
	var own []arrow.Field
	for _, f := range seen.Fields() {
		if root.FieldIndexByName(f.Name) < 0 {
			own = append(own, f)
		}
	}
	more, err := arrowlane.ToParquet(arrow.NewSchema(own, nil))
	if err != nil || len(drop) == root.NumFields() {
		return more, err
	}
	common, _, err := parquet.Project(like, drop)
	if err != nil || len(own) == 0 {
		return common, err
	}
	fields := make(schema.FieldList, len(own))
	for i := range fields {
		fields[i] = more.Root().Field(i)
	}
	return unify.Add(common, fields)
}

// rangeBytes is the approximate number of bytes of a text file that one goroutine reads.
const rangeBytes = 32 << 20

// openRecords divides files that are not Parquet into units.
func (d *dataset) openRecords(ctx context.Context, fsys vfs.FS, r *recordfile.Input) error {
	d.records = r
	if r.Format == model.FormatAvro {
		return d.openAvro(ctx, fsys)
	}
	d.schema = r.Lane.Parquet
	defer parquet.Announce(fsys, d.files, formats.GuessBytes)()
	for i, f := range d.files {
		cuts, err := formats.Splits(ctx, r.Format, recordfile.Source(fsys, f.Path, f.Size), rangeBytes,
			r.OptionsOf(r.DialectOf[f.Path]))
		if err != nil {
			return err
		}
		for _, c := range cuts {
			d.units = append(d.units, unit{file: i, bytes: c})
		}
	}
	return nil
}

// readRecords hashes the rows of a range.
func (r *reader) readRecords(ctx context.Context, u unit) (err error) {
	found := r.data.files[u.file]
	rec := r.data.records
	f, err := recordfile.Open(r.fsys, found.Path, rec.Format)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if f.Size != found.Size || f.ModTime != found.ModTime {
		return model.Failf(model.ReasonInput,
			"%s changed while it was read: run the comparison again when no program writes to it", found.Path)
	}
	own, err := f.Schema(rec)
	if err != nil {
		return err
	}
	m, err := unify.NewMapping(r.data.schema, own, found.RelPath, r.data.fromPath...)
	if err != nil {
		return err
	}
	f.Follow(u.bytes)
	rows, err := f.Read(ctx, u.bytes, rec.Lane, rec.OptionsOf(rec.DialectOf[found.Path]), memory.DefaultAllocator)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	for b := (*recordfile.Batch)(nil); ; {
		b, err = rows.NextBatch(m, b)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := r.hash(b, u.file); err != nil {
			return err
		}
		r.progress.found(b.Rows)
	}
}

// hash adds a batch of rows to the hash.
func (r *reader) hash(rows *recordfile.Batch, file int) error {
	b := r.hasher.Batch(int(rows.Rows))
	for i := range r.columns {
		src := r.columns[i].side[r.side]
		var err error
		if src.leaf >= 0 {
			var v *vector.Vector
			if v, err = rows.ReadLeaf(src.leaf, nil).Next(int(rows.Rows)); err == nil {
				err = b.Add(i, src.convert(v))
			}
		} else {
			err = r.addDir(src, file, i, []*contenthash.Batch{b})
		}
		if err != nil {
			return err
		}
	}
	return b.Done()
}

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
