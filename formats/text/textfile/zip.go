package textfile

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

	"github.com/sluice-engine/sluice/formats/foreign"
	"github.com/sluice-engine/sluice/formats/inputerr"
	"github.com/sluice-engine/sluice/formats/record"
)

// openZip opens the only file of a zip archive.
func openZip(src record.Source, l record.Limits) (*Stream, error) {
	raw := &errorRecorder{ReaderAt: src.ReaderAt}
	z, err := zip.NewReader(raw, src.Size)
	if err != nil {
		if raw.err != nil {
			return nil, &inputerr.ReadError{Err: raw.err}
		}
		return nil, fmt.Errorf("its zip archive is damaged: %w", err)
	}
	var files []*zip.File
	for _, f := range z.File {
		if strings.HasPrefix(f.Name, "xl/") {
			return nil, foreign.ErrWorkbook
		}
		if !f.FileInfo().IsDir() && !strings.HasPrefix(f.Name, "__MACOSX/") && path.Base(f.Name) != ".DS_Store" {
			files = append(files, f)
		}
	}
	if len(files) != 1 {
		return nil, fmt.Errorf(
			"it is a zip archive of %d files, and only an archive of one file is read; unpack it with unzip", len(files))
	}
	in, err := files[0].Open()
	if err != nil {
		return nil, fmt.Errorf("its zip archive: %w; unpack it with unzip", err)
	}
	return &Stream{in: in, codec: Zip, closeCodec: in.Close,
		maxBytes: min(l.DecompressedBytes, max(minRatioBytes, saturatingProduct(src.Size, l.DecompressionRatio)))}, nil
}

// errorRecorder keeps the error of the file, which package zip does not return.
type errorRecorder struct {
	io.ReaderAt
	err error
}

func (r *errorRecorder) ReadAt(p []byte, off int64) (int, error) {
	n, err := r.ReaderAt.ReadAt(p, off)
	if err != nil && !errors.Is(err, io.EOF) {
		r.err = err
	}
	return n, err
}
