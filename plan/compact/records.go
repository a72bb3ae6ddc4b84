package compact

import (
	"context"
	"errors"
	"io"
	"runtime"
	"slices"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/listing"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// errChanged ends the comparison at the first file that a job would write in another way.
var errChanged = errors.New("the job changes the file")

// keepsRecords reports whether a job writes the header and each record of some text files as they are, with the same
// compression. No sample shows that, because one record can have quotes that it does not need. So each file is read and
// written as in the job, and the bytes are compared.
func keepsRecords(ctx context.Context, fsys vfs.FS, job model.JobSpec, l listing.Listing) bool {
	s, err := survey.Run(ctx, survey.Request{FS: fsys, Spec: job}, l)
	if err != nil || !s.Schema.Input.IsText() || s.Schema.Input.Records.Format != job.Format {
		return false
	}
	in := &s.Schema.Input.Records.Input
	if slices.ContainsFunc(job.PartitionBy, in.Lane.Arrow.HasField) { // the job removes such a column from the files
		return false
	}
	writing := formats.OptionsOf(&model.JobConf{Text: job.TextOptions})
	wanted := formats.Ending(job.Format, formats.Options{Compression: job.Compression})
	files := s.Files()
	return parallel.Each(ctx, runtime.GOMAXPROCS(0), len(files), func(i int) error {
		src := recordfile.Source(fsys, files[i].Path, files[i].Size)
		codec, err := textfile.Detect(src)
		if err != nil || formats.Ending(job.Format, formats.Options{})+string(codec) != wanted {
			return errChanged
		}
		before, err := hashOfText(src, codec)
		if err != nil {
			return err
		}
		after := xxh3.New()
		if err := rewrite(ctx, in, src, files[i].Dialect, writing, after); err != nil || after.Sum64() != before {
			return errChanged
		}
		return nil
	}) == nil
}

// hashOfText returns the hash of the text of a file, with a line end after its last record.
func hashOfText(src record.Source, codec textfile.Compression) (_ uint64, err error) {
	text, err := textfile.Open(src, src.Whole(), codec, record.Limits{}.WithDefaults())
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, text.Close()) }()
	h, end := xxh3.New(), lastByte('\n')
	if _, err = io.Copy(io.MultiWriter(h, &end), text); err == nil && end != '\n' {
		_, err = h.WriteString("\n")
	}
	return h.Sum64(), err
}

// lastByte is a writer that stores only the last byte.
type lastByte byte

func (b *lastByte) Write(p []byte) (int, error) {
	if len(p) > 0 {
		*b = lastByte(p[len(p)-1])
	}
	return len(p), nil
}

// rewrite reads a file of an input, and writes its records with some options.
func rewrite(ctx context.Context, in *recordfile.Input, src record.Source, dialect int, o formats.Options,
	to io.Writer) (err error) {
	r, err := formats.Open(ctx, in.Format, src, src.Whole(), in.Lane.Arrow, in.OptionsOf(dialect), memory.DefaultAllocator)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	w, err := formats.NewWriter(in.Format, to, in.Lane.Arrow, o, memory.DefaultAllocator)
	if err != nil {
		return err
	}
	for err == nil && r.Next() {
		err = w.Write(r.RecordBatch())
	}
	_, closeErr := w.Close()
	return errors.Join(err, r.Err(), closeErr)
}
