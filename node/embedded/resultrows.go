package embedded

import (
	"errors"
	"io"
	"os"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/model"
)

// CopyFile writes the file of a result unchanged.
func CopyFile(w io.Writer, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, f)
	return errors.Join(err, f.Close())
}

// CopyResult writes the file of a result in the format of its job, as the user has given it.
func CopyResult(w io.Writer, path string, given *model.JobSpec) error {
	if given.Format != model.FormatJSONArray {
		return CopyFile(w, path)
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(formats.WriteJSONArray(w, f, given.Compression), f.Close())
}

// Rows is the file of a result in the format of Arrow.
type Rows struct {
	*ipc.FileReader
	file *os.File
}

// OpenRows opens such a file. The caller must call Close.
func OpenRows(path string) (*Rows, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	r, err := ipc.NewFileReader(f)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &Rows{r, f}, nil
}

// Close closes the file.
func (r *Rows) Close() error { return errors.Join(r.FileReader.Close(), r.file.Close()) }

// Each calls write with the first rows, and returns the number of all rows.
func (r *Rows) Each(limit int64, write func(arrow.RecordBatch) error) (rows int64, err error) {
	for i := range r.NumRecords() {
		rec, err := r.RecordBatchAt(i)
		if err != nil {
			return rows, err
		}
		if some := min(rec.NumRows(), limit-rows); some > 0 {
			part := rec.NewSlice(0, some)
			err = write(part)
			part.Release()
		}
		rows += rec.NumRows()
		rec.Release()
		if err != nil {
			return rows, err
		}
	}
	return rows, nil
}

// Convert writes the first rows in the format of a job, and returns the number of all rows.
func (r *Rows) Convert(w io.Writer, as *model.JobSpec, limit int64) (rows int64, err error) {
	conf := model.JobConf{Text: as.TextOptions, Writing: model.Writing{Format: as.Format, Compression: as.Compression}}
	out, err := formats.NewWriter(as.Format, w, r.Schema(), formats.OptionsOf(&conf), memory.DefaultAllocator)
	if err != nil {
		return 0, err
	}
	if rows, err = r.Each(limit, out.Write); err == nil {
		_, err = out.Close()
	}
	return rows, err
}
