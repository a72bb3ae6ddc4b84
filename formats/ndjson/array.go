package ndjson

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"github.com/sluice-engine/sluice/formats/text/textfile"
)

// WriteArray writes the lines of a Writer as one JSON array, with an object in each line.
func WriteArray(w io.Writer, lines io.Reader, c textfile.Compression) error {
	out, err := textfile.NewOutput(w, c)
	if err != nil {
		return err
	}
	in := bufio.NewReaderSize(lines, 64<<10)
	out.Buf = append(out.Buf, '[')
	before := "\n"
	for {
		part, err := in.ReadSlice('\n') // a long line has several parts
		if len(part) > 0 {
			text, endsLine := bytes.CutSuffix(part, []byte("\n"))
			out.Buf = append(append(out.Buf, before...), text...)
			before = ""
			if endsLine {
				before = ",\n"
			}
		}
		if errors.Is(err, io.EOF) {
			out.Buf = append(out.Buf, "\n]\n"...)
			return out.Close()
		}
		if err == nil || errors.Is(err, bufio.ErrBufferFull) {
			err = out.Spill()
		}
		if err != nil {
			return errors.Join(err, out.Close())
		}
	}
}
