// Package recordfile reads files of CSV, NDJSON, Arrow IPC and Avro as the leaves of a Parquet schema.
package recordfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/avro"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/charset"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/weburl"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Source is a file that is opened for every read, so that many files can be inspected without keeping them open.
func Source(fsys vfs.FS, path string, size int64) record.Source {
	return record.Source{Name: path, Size: size, ReaderAt: pathReader{fsys, path}, Local: !storage.IsURL(path),
		Charset: charset.Hint{Declared: weburl.Charset(path)}}
}

// Sampled is Source for a file whose beginning is read before the job reads all of it.
func Sampled(fsys vfs.FS, path string, size, modTime int64) record.Source {
	src := Source(fsys, path, size)
	src.ModTime, src.Heads = modTime, headsOf(fsys, path)
	src.Sampled = true
	return src
}

// headsOf returns nil for an object, which is fetched from its beginning in any case.
func headsOf(fsys vfs.FS, path string) *record.Heads {
	if keeper, ok := vfs.As[record.HeadKeeper](fsys); ok && !storage.IsURL(path) {
		return keeper.Heads()
	}
	return nil
}

type pathReader struct {
	fs   vfs.FS
	path string
}

// ReadAt implements io.ReaderAt.
func (p pathReader) ReadAt(b []byte, off int64) (n int, err error) {
	f, err := p.fs.Open(p.path)
	if err != nil {
		return 0, err
	}
	n, err = f.ReadAt(b, off)
	return n, errors.Join(err, f.Close())
}

// HeadBytes is how much a reader needs of the beginning of a file, whichever range it reads: the header, and the bytes
// that show the codec.
const HeadBytes = avro.HeadBytes

// File is an open file.
type File struct {
	record.Source
	format model.Format
	file   vfs.File
	read   atomic.Int64 // bytes
	avro   *avro.File   // nil until the header of an Avro file is read
}

// Open opens a file of a format. The error is a *model.Failure that names the file.
func Open(fsys vfs.FS, path string, f model.Format) (*File, error) {
	file, err := fsys.Open(path)
	if err != nil {
		return nil, openFailure(err)
	}
	st, err := file.Stat()
	if err != nil {
		return nil, errors.Join(openFailure(err), file.Close())
	}
	out := &File{format: f, file: file}
	out.Source = record.Source{Name: path, Size: st.Size(), ReaderAt: counting{file, &out.read},
		Local: !storage.IsURL(path), ModTime: st.ModTime().UnixNano(), Heads: headsOf(fsys, path),
		Charset: charset.Hint{Declared: weburl.Charset(path)}}
	return out, nil
}

func openFailure(err error) error {
	reason := model.ReasonIO
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		reason = model.ReasonInput
	}
	return model.AsFailure(fmt.Errorf("reading: %w", err), reason)
}

// counting counts the bytes that are read.
type counting struct {
	io.ReaderAt
	n *atomic.Int64
}

func (c counting) ReadAt(b []byte, off int64) (int, error) {
	n, err := c.ReaderAt.ReadAt(b, off)
	c.n.Add(int64(n))
	return n, err
}

// Close closes the file. Its readers must be closed before.
func (f *File) Close() error { return f.file.Close() }

// beyond is the number of bytes fetched after a range: its last record can end there.
const beyond = 64 << 10

// Follow announces that a whole range will be read, so that a remote file is fetched ahead. The byte before the range
// is needed too: it shows whether a record begins with the range.
func (f *File) Follow(r record.Range) {
	if remote, ok := f.file.(vfs.Remote); ok {
		remote.Follow(vfs.Range{Offset: r.Offset - 1, Bytes: 1 + r.Length + beyond})
	}
}

// Reader reads the rows of a range of a file, batch after batch.
type Reader struct {
	// Uncoded is that of record.Columns. It may be set before the first batch.
	Uncoded bool

	file   *File
	leaves *schema.Schema
	source source
	// decode appends a batch to vectors, and returns false at the end. Its error is a *model.Failure.
	decode func(to []*vector.Vector) (more bool, err error)
	length int64
	told   int64
	row    int64 // number of the next row in the file, from 0; -1 if it is not known

	// The other fields are those of formats with record batches.
	lane    *arrowlane.Schema
	rd      record.Reader
	output  string              // whose types the schema has; see model.JobConf.TypesOf
	widen   string              // see model.JobConf.Widen
	toTable *model.TableWriting // nil unless output is a table
	wider   bool                // see format.Options
	// inferred is that of model.JobConf.
	inferred bool
	unread   []bool                          // by column
	fixed    []string                        // columns whose type the user has set
	ordered  []string                        // see formats.Options
	fields   []int                           // by leaf
	unit     func(path string) time.Duration // see formats.Options
	forms    []model.ColumnForm              // of a CSV file
	// lacksBooleanWords states that the file is CSV, and that the user can still name words for true and false.
	lacksBooleanWords bool
	// newColumns are those of model.JobConf.
	newColumns []string
	// inferRange returns the columns of all records in the range; nil unless the file is JSON.
	inferRange func() (*arrow.Schema, error)
}

// source is the reader of a format.
type source interface {
	Counts() record.Counts
	Close() error
}

// Read begins to read a range with the leaves of a schema. An Avro file has those of File.Schema instead. The error is
// a *model.Failure that names the file.
func (f *File) Read(ctx context.Context, r record.Range, lane *arrowlane.Schema, o formats.Options,
	mem memory.Allocator) (*Reader, error) {
	if f.format == model.FormatAvro {
		return f.readAvro(ctx, r, o)
	}
	if f.format == model.FormatArrow {
		o.Columns = record.Names(lane.Arrow.Fields())
	}
	sc := lane.Arrow
	if f.format == model.FormatArrow {
		sc = nil // the file is read with its own types; the lane converts them to the schema's
	}
	out := &Reader{file: f, lane: lane, length: r.Length, output: o.TypesOf, widen: o.Widen, wider: o.Wider,
		inferred: o.Inferred, unread: o.Unread, fixed: o.Fixed, newColumns: o.NewColumns, toTable: o.ToTable,
		ordered: o.Ordered, forms: o.CSV.With(o.Dialect).Columns,
		lacksBooleanWords: f.format == model.FormatCSV && o.CSV.Boolean == ""}
	if o.Restarts {
		o.Learns = func(bad *record.BadRecord) bool { return out.learns(bad, o.Types) }
	}
	rd, err := formats.Open(ctx, f.format, f.Source, r, sc, o, mem)
	if err != nil {
		return nil, err
	}
	out.rd = rd
	out.leaves, out.source = lane.Parquet, rd
	out.decode, out.unit = out.shred, o.Unit
	if f.format == model.FormatNDJSON {
		out.inferRange = sync.OnceValues(func() (*arrow.Schema, error) {
			return formats.InferJSON(ctx, f.Source, cmp.Or(o.Within, r), o)
		})
	}
	if r.Offset > 0 || (f.format != model.FormatArrow && o.OnBad == model.BadRecordSkip) {
		out.row = -1
	}
	for i := range lane.Parquet.NumColumns() {
		out.fields = append(out.fields, lane.Field(i))
	}
	if f.format == model.FormatArrow {
		if err := sameColumns(lane.Arrow, rd.Schema(), o); err != nil {
			return nil, errors.Join(record.InputFailure(f.Name, err), rd.Close())
		}
	}
	return out, nil
}

// CheckColumns returns the error of a task that begins to read a file whose columns are not those of the input. It
// reads no row.
func (in *Input) CheckColumns(ctx context.Context, src record.Source, dialect int) error {
	o := in.OptionsOf(dialect)
	o.Limits.ReadBytes = headerReadBytes
	f := &File{Source: src, format: in.Format}
	rd, err := f.Read(ctx, src.Whole(), in.Lane, o, memory.DefaultAllocator)
	if err != nil {
		return err
	}
	return rd.Close()
}

// headerReadBytes is small, so that the bytes which were fetched for the sample of a remote file are enough.
const headerReadBytes = 4 << 10

// sameColumns refuses a file with columns that the schema lacks, or without columns that the schema has.
func sameColumns(want, got *arrow.Schema, o formats.Options) error {
	for _, f := range got.Fields() {
		if !o.IgnoreExtra && len(got.FieldIndices(f.Name)) > len(want.FieldIndices(f.Name)) {
			return fmt.Errorf("it has a column %q, which the schema lacks", f.Name)
		}
	}
	for _, f := range want.Fields() {
		if !o.JoinByName && len(got.FieldIndices(f.Name)) < len(want.FieldIndices(f.Name)) {
			return fmt.Errorf("it has no column %q; --merge-schema takes it as null", f.Name)
		}
	}
	return nil
}

// Next appends a batch of rows to vectors, one for each leaf, and indexes them. It returns how many bytes of the
// file were read for it. After the last batch comes io.EOF; any other error is a *model.Failure that names the
// file.
func (r *Reader) Next(to []*vector.Vector) (bytes int64, err error) {
	more, err := r.decode(to)
	if err != nil {
		return 0, err
	}
	if !more {
		return 0, io.EOF
	}
	for _, v := range to {
		v.Index()
	}
	// A reader reads ahead, and slightly past its range.
	before := r.told
	r.told = min(r.file.read.Load(), r.length)
	return r.told - before, nil
}

// shred is decode for a reader of record batches.
func (r *Reader) shred(to []*vector.Vector) (more bool, err error) {
	if more, err = r.next(to); err != nil {
		return false, record.InputFailure(r.file.Name, err)
	}
	if !more && r.rd.Err() != nil {
		return false, r.typesOf(r.rd.Err())
	}
	return more, nil
}

// next reads a batch, without a record batch if the reader supports that.
func (r *Reader) next(to []*vector.Vector) (more bool, err error) {
	if direct, ok := r.rd.(record.ColumnReader); ok {
		more, supported := direct.NextColumns(record.Columns{
			Leaves:  to,
			Fields:  r.fields,
			Uncoded: r.Uncoded,
			Rows:    func(rec arrow.RecordBatch) error { return r.lane.Shred(rec, to, r.unread) },
			Column:  func(rec arrow.RecordBatch, field int) error { return r.lane.ShredField(rec, field, to) },
		})
		if supported {
			return more, nil
		}
	}
	if !r.rd.Next() {
		return false, nil
	}
	return true, r.lane.Shred(r.rd.RecordBatch(), to, r.unread)
}

// textReader is the reader of a text format.
type textReader interface {
	Behind() int64
	Ended() bool
}

// Offset returns the position of the next record in a text, and 0 for other formats.
func (r *Reader) Offset() int64 {
	if text, ok := r.source.(textReader); ok {
		return text.Behind()
	}
	return 0
}

// Ended reports whether Next is known to return io.EOF.
func (r *Reader) Ended() bool {
	text, ok := r.source.(textReader)
	return ok && text.Ended()
}

// Counts are the counts of the records read so far.
func (r *Reader) Counts() record.Counts { return r.source.Counts() }

// Close ends the reading.
func (r *Reader) Close() error { return r.source.Close() }

// Vectors are empty ones for every leaf of a schema.
func Vectors(lane *arrowlane.Schema) []*vector.Vector { return vectors(lane.Parquet, nil) }

// vectors returns an empty vector for every leaf. It reuses old ones, which can be those of another schema.
func vectors(sc *schema.Schema, old []*vector.Vector) []*vector.Vector {
	out := old[:min(len(old), sc.NumColumns())]
	for i := range sc.NumColumns() {
		if i == len(out) {
			out = append(out, new(vector.Vector))
		}
		out[i].SetLeaf(sc.Column(i))
	}
	return out
}

// CountRows counts the rows of a file without parsing their values. one states that the files have one column.
func CountRows(ctx context.Context, fsys vfs.FS, path string, f model.Format, one bool,
	o formats.Options) (n int64, err error) {
	file, err := Open(fsys, path, f)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	return formats.CountRows(ctx, f, file.Source, one, o)
}

// quotingBytes is the text of a file from which its quoting is found.
const quotingBytes = 64 << 10

// CountStored counts the rows of a file that any job or program may have written. Its quotes can be text, and then
// join no lines.
func CountStored(ctx context.Context, f model.Format, src record.Source, one bool,
	o formats.Options) (_ int64, err error) {
	if f == model.FormatCSV {
		if src, err = src.WithHead(2 * quotingBytes); err != nil {
			return 0, err
		}
		limits := textinfer.Limits{Bytes: quotingBytes, DialectOnly: true}
		seen, err := formats.Infer(ctx, f, []record.Source{src}, o, limits)
		if err == nil && len(seen.Dialects) > 0 {
			d := &seen.Dialects[0]
			o.Dialect = &model.Dialect{Delimiter: d.Delimiter, Quote: d.Quote, Escape: d.Escape, Escapes: d.Escapes}
		}
	}
	return formats.CountRows(ctx, f, src, one, o)
}
