package footers

import (
	"cmp"
	"context"
	"errors"
	"io"
	"runtime"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Damaged files of text or Arrow are left out before the sample is taken, so that they decide neither the format nor a
// type. Parquet and Avro files have a schema each, so tasks can check them.

// Undamaged has an answer for each file in which checkRecords finds no damage.
var Undamaged = inspect.Kind[bool]{Name: "undamaged_records",
	Read: func(ctx context.Context, fsys vfs.FS, conf *model.JobConf, item *model.Split) (bool, error) {
		return true, checkRecords(ctx, fsys, inspect.Found(item), conf.Spec.InputFormat)
	}}

// withoutDamaged returns the files in which checkRecords finds no damage, and describes the others.
func (o *Options) withoutDamaged(ctx context.Context,
	found []parquet.Found) (kept []parquet.Found, skipped []model.BadFile, _ error) {
	todo := lists.Filter(found, func(f parquet.Found) bool {
		format, _ := formats.OfOutput(f.Path) // unlike Of, it knows the endings of Parquet
		format = cmp.Or(o.Job.InputFormat, format)
		return format != model.FormatParquet && format != model.FormatAvro
	})
	conf := &model.JobConf{}
	conf.Spec.InputFormat = o.Job.InputFormat
	todo = inspect.Unanswered(todo, Undamaged.Ask(ctx, conf, lists.Of(todo, inspect.File)))
	errs := make([]error, len(todo))
	err := parallel.Each(ctx, min(runtime.GOMAXPROCS(0), maxDecoders), len(todo), func(i int) error {
		if errs[i] = checkRecords(ctx, o.FS, todo[i], o.Job.InputFormat); model.IsDamage(errs[i]) {
			return nil
		}
		return errs[i]
	})
	if err != nil {
		return nil, nil, err
	}
	damaged := map[string]bool{}
	for i, err := range errs {
		if err != nil {
			damaged[todo[i].Path] = true
			skipped = append(skipped, model.BadFileOf(todo[i].Path, err))
		}
	}
	if len(skipped) > 0 && len(skipped) == len(found) {
		return nil, nil, noneReadable(errs[0])
	}
	return lists.Filter(found, func(f parquet.Found) bool { return !damaged[f.Path] }), skipped, nil
}

// maxDecoders limits the memory of the check, since each decoder has a window or a batch.
const maxDecoders = 8

func noneReadable(first error) error {
	return model.Failf(model.ReasonInput, "none of the input files can be read; the first error: %w", first)
}

// checkRecords decompresses a file of text to its end, or reads all batches of an Arrow file. A record of text that
// does not fit is no damage of its file. format is "" if the file has to show it.
func checkRecords(ctx context.Context, fsys vfs.FS, found parquet.Found, format model.Format) (err error) {
	if format == "" {
		if format, err = formats.Guess(recordfile.Source(fsys, found.Path, found.Size)); err != nil {
			return err
		}
	}
	if format != model.FormatArrow && !formats.IsText(format) {
		return nil
	}
	f, err := recordfile.Open(fsys, found.Path, format)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if format == model.FormatArrow {
		f.Follow(f.Whole())
		_, err = formats.CountRows(ctx, format, f.Source, false, formats.Options{})
		return err
	}
	if err := decompress(ctx, f); err != nil {
		return record.InputFailure(found.Path, err)
	}
	return nil
}

func decompress(ctx context.Context, f *recordfile.File) error {
	codec, err := textfile.Detect(f.Source)
	if err != nil || codec == textfile.None {
		return err
	}
	f.Follow(f.Whole())
	text, err := textfile.Open(f.Source, f.Whole(), codec, record.Limits{}.WithDefaults())
	if err != nil {
		return err
	}
	for err == nil {
		_, err = io.CopyN(io.Discard, text, 1<<20)
		err = cmp.Or(err, ctx.Err())
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return errors.Join(err, text.Close())
}
