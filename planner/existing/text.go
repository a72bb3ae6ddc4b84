package existing

import (
	"context"
	"fmt"
	"slices"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/parquet"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/csv"
	"github.com/sluice-engine/sluice/formats/format"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/textinfer"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/vfs"
	"github.com/sluice-engine/sluice/model"
)

// CSV and NDJSON files have no types. Readers infer them from the values, so the data set has the types that fit all
// files of the sample.

// inferTypes sets the schema of text files. If no types fit all of them, the schema of the newest file is kept.
func (d *DataSet) inferTypes(ctx context.Context, fsys vfs.FS, files []parquet.Found, text model.TextOptions) error {
	source := func(f parquet.Found) record.Source { return recordfile.Source(fsys, f.Path, f.Size) }
	sources := lists.Of(files, source)
	o := written(text)
	o.JoinByName = true
	seen, err := format.Infer(ctx, d.Format, sources, o, textinfer.Limits{Files: len(files), Records: textRecords})
	if err != nil {
		return ctx.Err()
	}
	sc, err := arrowlane.ToParquet(seen.Schema)
	if err == nil {
		d.Schema, d.blank = sc, seen.Blank()
	}
	return err
}

// kindOf returns the kind of a column, "" for structures and lists.
func kindOf(n schema.Node) hive.Kind {
	p, ok := n.(*schema.PrimitiveNode)
	if !ok {
		return ""
	}
	switch t := n.LogicalType().(type) {
	case schema.TimestampLogicalType:
		return hive.KindTimestamp
	case schema.DateLogicalType:
		return hive.KindDate
	case schema.DecimalLogicalType:
		if t.Scale() == 0 {
			return hive.KindWhole
		}
		return hive.KindFraction
	case schema.TemporalLogicalType:
		return hive.KindText
	}
	switch p.PhysicalType() {
	case arrowparquet.Types.Boolean:
		return hive.KindBoolean
	case arrowparquet.Types.Int32, arrowparquet.Types.Int64:
		return hive.KindWhole
	case arrowparquet.Types.Float, arrowparquet.Types.Double:
		return hive.KindFraction
	case arrowparquet.Types.Int96:
		return hive.KindTimestamp
	}
	return hive.KindText
}

// holds reports whether readers still infer the kind k for a column after it gets values of the kind o.
func holds(k, o hive.Kind) bool { return k == "" || k.Join(o) == k }

// isText reports whether the values of a text data set's column are text only.
func (d *DataSet) isText(n schema.Node) bool {
	return kindOf(n) == hive.KindText && !slices.Contains(d.blank, n.Name())
}

// NotesOnTypes returns notes about the columns of a text data set that get values of another kind. job is the schema of
// the new rows, and blank are its columns without a known value.
func (d *DataSet) NotesOnTypes(job *schema.Schema, blank []string) []string {
	if !d.Text() {
		return nil
	}
	var notes []string
	for i := range d.Schema.Root().NumFields() {
		old := d.Schema.Root().Field(i)
		k := job.Root().FieldIndexByName(old.Name())
		if k < 0 || slices.Contains(d.blank, old.Name()) || slices.Contains(blank, old.Name()) {
			continue
		}
		if a, b := kindOf(old), kindOf(job.Root().Field(k)); !holds(a, b) {
			notes = append(notes,
				fmt.Sprintf("column %s has %s in %s so far, and %s in the new rows: %s files have no types, so that readers which infer %s can fail; correct the input, or state the type of the column when you read the files",
					old.Name(), a, d.Dir, b, d.Format, a))
		}
	}
	return notes
}

// written returns the options with which the text files of an output are read: its first lines are headers.
func written(text model.TextOptions) format.Options {
	o := format.TextOptions(text)
	o.CSV = o.CSV.ForWriting()
	o.CSV.Header, o.CSV.Trim = true, csv.TrimNone
	o.NDJSON.Rows = model.JSONRowsNone
	return o
}
