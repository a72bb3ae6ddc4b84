package csv

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/ndjson"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/model"
)

const byteOrderMark = "\ufeff"

// Writer writes batches as a CSV file. Fields are quoted only where they must be. Lists, maps and structures are
// written as JSON.
type Writer struct {
	*textfile.Writer
	set    *settings
	schema *arrow.Schema
	json   ndjson.Values

	text     []bool // by column: a value that looks like null can be quoted
	printers []textvalue.Printer
	value    []byte // one field
	special  [256]bool

	members   [][]string // by column: the names that a model.JoinedColumn stands for; else nil
	respeller *respeller // nil without such columns
}

// NewWriter begins a file with its header. The text is buffered before it is written to w. The
// error is a *model.Failure.
func NewWriter(w io.Writer, sc *arrow.Schema, o Options, c textfile.Compression) (*Writer, error) {
	set, err := o.check()
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "csv: %w", err)
	}
	out, err := textfile.NewWriter("csv", w, sc, c)
	if err != nil {
		return nil, err
	}
	if set.ByteOrderMark {
		out.Buf = append(out.Buf, byteOrderMark...)
	}
	cw := &Writer{set: set, schema: sc, Writer: out, printers: make([]textvalue.Printer, sc.NumFields())}
	cw.json, err = ndjson.NewValues(ndjson.Options{DateFormat: o.DateFormat, TimestampFormat: o.TimestampFormat})
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "csv: %w", err)
	}
	for _, c := range []byte{set.delimiter, '\n', '\r'} {
		cw.special[c] = true
	}
	if set.quote != 0 {
		cw.special[set.quote] = true
	}
	cw.members = make([][]string, sc.NumFields())
	for _, j := range o.Joined {
		for _, c := range sc.FieldIndices(j.Name()) {
			cw.members[c] = j.Columns
		}
	}
	if len(o.Joined) > 0 {
		cw.respeller = cw.newRespeller()
	}
	if err := cw.begin(); err != nil {
		return nil, model.Failf(model.ReasonUser, "csv: %w", err)
	}
	return cw, nil
}

// begin checks the columns and writes the header.
func (w *Writer) begin() error {
	if w.schema.NumFields() == 0 {
		return fmt.Errorf("there are no columns to write")
	}
	if w.set.Delimiter == NoDelimiter && w.schema.NumFields() > 1 {
		return fmt.Errorf("%d columns cannot be written without a delimiter", w.schema.NumFields())
	}
	var names []string
	for c, f := range w.schema.Fields() {
		supports := textvalue.Supports
		if IsNested(f.Type) {
			supports = w.json.Supports
		}
		if err := supports(f.Type); err != nil {
			return fmt.Errorf("column %q cannot be written: %w; leave it out with --select, or write arrow or parquet",
				f.Name, err)
		}
		w.text = append(w.text, IsNested(f.Type) || isText(textvalue.ReadsAs(f.Type)))
		if w.members[c] == nil {
			names = append(names, f.Name)
		}
		names = append(names, w.members[c]...)
	}
	if w.set.NoHeader {
		return nil
	}
	return w.header(names)
}

func (w *Writer) header(names []string) error {
	seen := map[string]bool{}
	for i, name := range names {
		if name == "" || seen[name] {
			return fmt.Errorf("column %d is named %q: a header needs names, each once", i+1, name)
		}
		seen[name] = true
		w.value = append(w.value[:0], name...)
		spaced := len(bytes.TrimSpace(w.value)) < len(w.value) // readers would remove the spaces
		if err := w.field(i, true, spaced && w.set.quote != 0); err != nil {
			return fmt.Errorf("the name of column %d: %w", i+1, err)
		}
	}
	w.Buf = append(w.Buf, '\n')
	return nil
}

// IsNested reports whether the values of a type are written as JSON.
func IsNested(dt arrow.DataType) bool {
	switch dt := dt.(type) {
	case arrow.ExtensionType:
		return IsNested(dt.StorageType())
	case *arrow.StructType, arrow.ListLikeType:
		return true
	}
	return false
}

// Write implements record.Writer.
func (w *Writer) Write(rec arrow.RecordBatch) error {
	return w.WriteRows(rec, func(c int) (err error) {
		if a := rec.Column(c); IsNested(a.DataType()) {
			w.printers[c], err = w.json.Printer(a)
		} else {
			w.printers[c], err = textvalue.NewPrinter(a, &w.set.formats)
		}
		return err
	}, func(i int) error { return w.row(rec, i) })
}

func (w *Writer) row(rec arrow.RecordBatch, i int) error {
	for c, show := range w.printers {
		err := w.cell(rec.Column(c), c, i, show)
		if err == nil {
			continue
		}
		name, value := w.schema.Field(c).Name, w.value
		if f, ok := errors.AsType[*fieldError](err); ok {
			name, value = w.members[c][f.member], f.value
		}
		return model.Failf(model.ReasonInput, "csv: row %d, column %q: the value %q %w", w.Rows+1, name,
			model.Value(record.Shorten(value)), err)
	}
	w.Buf = append(w.Buf, '\n')
	return nil
}

// cell writes one value.
func (w *Writer) cell(a arrow.Array, c, i int, show textvalue.Printer) (err error) {
	w.value = w.value[:0]
	if textvalue.IsNull(a, i) {
		if len(w.set.Null) == 0 {
			return textvalue.Misfit("is null, but no text stands for it; name one with the option null")
		}
		if c > 0 {
			w.Buf = append(w.Buf, w.set.delimiter)
		}
		w.Buf = append(w.Buf, w.set.Null[0]...)
		return nil
	}
	if w.value, err = show(w.value, i); err != nil {
		return err
	}
	if w.members[c] == nil {
		return w.field(c, w.text[c], w.text[c] && w.spaced(w.value, c))
	}
	if c > 0 {
		w.Buf = append(w.Buf, w.set.delimiter)
	}
	w.Buf, err = w.appendJoined(w.Buf, w.value, c, w.Rows == 0)
	return err
}

// spaced reports whether a text in column c gets quotes for its first space. Without a header, a space before each
// value could be read as a part of the delimiters.
func (w *Writer) spaced(value []byte, c int) bool {
	return w.set.NoHeader && c > 0 && len(value) > 0 && value[0] == ' ' && w.set.quote != 0 && !w.set.Sparing
}

// field writes w.value as field c, with quotes if it needs them or quote is set.
func (w *Writer) field(c int, text, quote bool) (err error) {
	if c > 0 {
		w.Buf = append(w.Buf, w.set.delimiter)
	}
	if c == 0 && w.Rows == 0 && bytes.HasPrefix(w.value, []byte(byteOrderMark)) {
		quote = true // or it would be read as the mark of the file
	}
	w.Buf, err = w.appendField(w.Buf, w.value, c, text, quote)
	return err
}

// appendField appends a value of column c, with quotes if it needs them or quote is set. It does not change the writer.
func (w *Writer) appendField(dst, value []byte, c int, text, quote bool) ([]byte, error) {
	null := w.set.isNull(value)
	if null && !text {
		return dst, textvalue.Misfit("would be read as null; choose another text for null")
	}
	if text && !utf8.Valid(value) {
		return dst, textvalue.Misfit("is not UTF-8")
	}
	if text && w.set.ByteOrderMark && w.isFormula(value) {
		value = append([]byte{'\''}, value...)
	}
	switch {
	case quote || null:
	case w.set.bareEscapes && (w.set.quote == 0 || w.set.Sparing || !w.hasSpecial(value)):
		return w.appendEscaped(dst, value), nil
	case w.set.Sparing && !w.needsQuotes(value):
		return append(dst, value...), nil
	case !w.hasSpecial(value) && (!text || w.set.quote == 0 || !w.misleading(value, c)):
		return append(dst, value...), nil
	}
	return w.appendQuoted(dst, value)
}

// needsQuotes reports whether a value would be read as another one without quotes. A quote within a field is text.
func (w *Writer) needsQuotes(value []byte) bool {
	return (w.set.quote != 0 && len(value) > 0 && value[0] == w.set.quote) ||
		bytes.IndexByte(value, w.set.delimiter) >= 0 || bytes.IndexByte(value, '\n') >= 0 ||
		bytes.IndexByte(value, '\r') >= 0
}

// letters stand for control characters after an escape.
var letters = [' ']byte{'\n': 'n', '\r': 'r', '\t': 't', '\b': 'b', 0: '0'}

// appendEscaped appends a value without quotes, in a dialect that has escapes outside of them.
func (w *Writer) appendEscaped(dst, value []byte) []byte {
	for _, b := range value {
		if w.special[b] || b == w.set.escape || b == 0 || b == '\b' {
			dst = append(dst, w.set.escape)
			if b < ' ' && letters[b] != 0 && strings.IndexByte(w.set.Literal, b) < 0 {
				b = letters[b]
			}
		}
		dst = append(dst, b)
	}
	return dst
}

// searchBytes is the length from which a search with vector instructions for each of a few bytes is faster than a loop.
const searchBytes = 24

// hasSpecial reports whether a value contains a delimiter, a line end or a quote.
func (w *Writer) hasSpecial(value []byte) bool {
	if len(value) < searchBytes {
		return slices.ContainsFunc(value, func(b byte) bool { return w.special[b] })
	}
	return bytes.IndexByte(value, w.set.delimiter) >= 0 || bytes.IndexByte(value, '\n') >= 0 ||
		bytes.IndexByte(value, '\r') >= 0 || (w.set.quote != 0 && bytes.IndexByte(value, w.set.quote) >= 0)
}

// misleading reports whether a reader that detects the dialect could take a value without quotes for something else
// than a text.
func (w *Writer) misleading(value []byte, c int) bool {
	if len(value) == 0 {
		return false
	}
	switch {
	case value[len(value)-1] == '\\': // an escape before the delimiter
		return true
	case string(value) == `\N`: // null
		return true
	case c == 0 && value[0] == '#': // a comment
		return true
	}
	return w.set.delimiter == '|' && likeRule(value) // a line of a drawn table
}

func (w *Writer) appendQuoted(dst, value []byte) ([]byte, error) {
	if w.set.quote == 0 {
		return dst, textvalue.Misfit("cannot be written without quotes, and these files have none: " +
			"write a new output with another --csv-out-delimiter or --csv-null")
	}
	if w.set.OneLine && bytes.ContainsAny(value, "\n\r") {
		return dst, textvalue.Misfit("holds a line end, though every record is to be one line")
	}
	return w.set.appendQuoted(dst, value), nil
}

// appendQuoted appends a value with quotes and escapes.
func (d *dialect) appendQuoted(dst, value []byte) []byte {
	quote, escape := d.quote, d.escape
	dst = append(dst, quote)
	// Eight bytes are copied at a time, and then the copy is cut at the first one that needs an escape. A subtraction
	// sets the high bit of that byte; its borrow can only affect later ones.
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	for len(value) >= 8 {
		word := binary.LittleEndian.Uint64(value)
		dst = binary.LittleEndian.AppendUint64(dst, word)
		q, e := word^uint64(quote)*ones, word^uint64(escape)*ones
		if found := ((q-ones)&^q | (e-ones)&^e) & highBits; found != 0 {
			n := bits.TrailingZeros64(found) / 8
			dst, value = append(dst[:len(dst)-8+n], escape, value[n]), value[n+1:]
		} else {
			value = value[8:]
		}
	}
	for _, b := range value {
		if b == quote || b == escape {
			dst = append(dst, escape)
		}
		dst = append(dst, b)
	}
	return append(dst, quote)
}
