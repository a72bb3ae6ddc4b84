package csv

import "bytes"

// isCutOff reports whether the sample ends within a quoted text. rest begins with the record whose end is not in the
// sample. The result is false if the open quote is more likely a character of a text.
//
// The quote begins a quoted text if the earlier records are regular and one of them needs its quotes. If none needs
// them, the lines of rest decide: if most of them look like records, they are not part of one quoted text.
func (d *division) isCutOff(rest []byte) bool {
	d.countFields()
	if len(d.records) == 0 || !d.regular() {
		return false
	}
	return !d.isTable(rest) || d.quotesMatter()
}

// isTable reports whether most lines have the fields of the records, with quotes as text. The first line is the one
// with the open quote, and the last one is not complete.
func (d *division) isTable(rest []byte) bool {
	plain := d.dialect
	plain.quote, plain.escape = 0, 0
	same, all := 0, 0
	var fields []field
	var scratch []byte
	for all < sniffRecords {
		i := bytes.IndexByte(rest, d.lineEnd())
		if i < 0 {
			break
		}
		if line := bytes.TrimRight(rest[:i], "\r\n"); len(line) > 0 {
			all++
			fields, _ = plain.split(line, fields[:0], &scratch)
			if len(fields) == d.fields {
				same++
			}
		}
		rest = rest[i+1:]
	}
	return same*2 > all
}
