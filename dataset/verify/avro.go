package verify

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/formats/avro"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// headersAtOnce limits the files whose first bytes are read at the same time.
const headersAtOnce = 16

func (d *dataset) isAvro() bool { return d.records != nil && d.records.Format == model.FormatAvro }

// openAvro joins the schemas of Avro files, and divides the files into units.
func (d *dataset) openAvro(ctx context.Context, fsys vfs.FS) error {
	source := func(i int) record.Source { return recordfile.Source(fsys, d.files[i].Path, d.files[i].Size) }
	defer parquet.Announce(fsys, d.files, avro.HeadBytes)()
	err := parallel.Each(ctx, headersAtOnce, len(d.files), func(i int) error {
		f, err := avro.Open(source(i), d.records.Options.Limits)
		if err == nil {
			d.addKind(f.Schema(), f.EmptyLeaves(), i)
		}
		return err
	})
	if err != nil {
		return err
	}
	for i := range d.files {
		for _, r := range record.Cut(source(i), rangeBytes) {
			d.units = append(d.units, unit{file: i, bytes: r})
		}
	}
	return d.joinSchemas()
}
