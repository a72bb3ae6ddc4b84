package csv

import "bytes"

// dialect divides a text into records and fields. It does not depend on types.
//
// A field is quoted if its first byte is a quote. Within it, an escape followed by a quote or an escape is
// that second byte, and two quotes are one quote; delimiters and line ends are text. The next quote closes
// the field. A quote anywhere else is text: `5" disk` needs no quotes. Text between a closing quote and
// the next delimiter or line end is an error, but does not move the borders of fields and records. So every
// text has exactly one division into records, and end, which finds only the ends of records, always
// agrees with split.
type dialect struct {
	delimiter   byte
	quote       byte // 0: nothing is quoted
	escape      byte
	cr          bool // lines end with a carriage return alone
	bareEscapes bool // the escape has a meaning outside quotes; see bare.go
	trim        trim // spaces next to delimiters; see trim.go
	brackets    bool // a text in square brackets is one field; see log.go
}

// lineEnd is the byte at the end of every line.
func (d *dialect) lineEnd() byte {
	if d.cr {
		return '\r'
	}
	return '\n'
}

// state is the result of end.
type state int

const (
	recordComplete state = iota // a record, with its line end unless the text ends there
	needsMoreText               // its end is after the given bytes
	quoteUnclosed               // a quote is never closed: the record is the rest of the text
)

// end finds the end of the record that begins at b[0]: n is its length with the line end, lines the
// number of line ends in it. final states that no bytes follow b.
func (d *dialect) end(b []byte, final bool) (n, lines int, s state) {
	if d.bareEscapes {
		return d.bareEnd(b, final)
	}
	at := 0 // where unquoted text continues
	newline := d.lineEnd()
	for {
		line := bytes.IndexByte(b[at:], newline)
		unquoted := b[at:]
		if line >= 0 {
			unquoted = b[at : at+line]
		}
		q := d.opening(b, at, len(unquoted))
		if q < 0 {
			switch {
			case line >= 0:
				return at + line + 1, lines + 1, recordComplete
			case final:
				return len(b), lines, recordComplete
			}
			return 0, 0, needsMoreText
		}
		closing, s := d.closing(b, q+1, final)
		if s != recordComplete {
			return len(b), lines + count(b[q:], newline), s
		}
		lines += count(b[q:closing], newline)
		at = closing + 1
	}
}

// blank reports whether a record is an empty line or only has spaces. In files with several columns such lines are
// ignored.
func (d *dialect) blank(rec []byte) bool {
	for _, c := range rec {
		if (c != ' ' && c != '\t') || c == d.delimiter {
			return false
		}
	}
	return true
}

func count(b []byte, c byte) int { return bytes.Count(b, []byte{c}) }

// opening finds the first quote in the n bytes from at on that begins a field; -1 is none. b[at:] begins
// the record or follows a quote that closed.
func (d *dialect) opening(b []byte, at, n int) int {
	if d.quote == 0 {
		return -1
	}
	for i := at; ; {
		q := bytes.IndexByte(b[i:at+n], d.quote)
		if q < 0 {
			return -1
		}
		i += q
		if i == 0 || b[i-1] == d.delimiter || (d.trim != trimNone && d.afterSpaces(b, i)) {
			return i
		}
		i++
	}
}

// closing finds the quote that closes a field whose text begins at b[at]. If there is none, the state
// reports whether it can be in later bytes.
func (d *dialect) closing(b []byte, at int, final bool) (int, state) {
	missing := needsMoreText
	if final {
		missing = quoteUnclosed
	}
	for {
		i := d.special(b[at:])
		if i < 0 {
			return 0, missing
		}
		at += i
		last := at+1 == len(b)
		switch {
		case last && !final:
			return 0, needsMoreText // it depends on the next byte
		case !last && (b[at+1] == d.quote || b[at+1] == d.escape) && (b[at] == d.escape || b[at+1] == d.quote):
			at += 2
		case b[at] == d.quote:
			return at, recordComplete
		default: // an escape before any other byte is text
			at++
		}
	}
}

// special is the index of the first quote or escape.
func (d *dialect) special(b []byte) int {
	i := bytes.IndexByte(b, d.quote)
	if d.escape == d.quote {
		return i
	}
	if i >= 0 {
		b = b[:i]
	}
	if e := bytes.IndexByte(b, d.escape); e >= 0 {
		return e
	}
	return i
}

// field is the text of a field, and whether it was quoted.
type field struct {
	text   []byte
	quoted bool
}

// The errors in the form of a record.
const (
	problemTail = "has text after a closing quote"
	problemOpen = "has a quote that is not closed"
)

// split divides a record, without its line end, into fields, which it appends to out. Texts with
// escapes are unescaped into *scratch; all others refer to rec. They are valid until rec or *scratch is
// used again. A problem describes an error in the form; the fields are then only a guess.
func (d *dialect) split(rec []byte, out []field, scratch *[]byte) (fields []field, problem string) {
	if d.trim != trimNone {
		return d.trimmedSplit(rec, out, scratch)
	}
	if d.bareEscapes && bytes.IndexByte(rec, d.escape) >= 0 {
		return d.bareSplit(rec, out, scratch)
	}
	quotes := d.quote != 0 && bytes.IndexByte(rec, d.quote) >= 0
	if quotes && cap(*scratch) < len(rec) {
		*scratch = make([]byte, 0, 2*len(rec)) // at once, because fields point into it
	}
	room := (*scratch)[:0]
	for {
		if quotes && len(rec) > 0 && rec[0] == d.quote {
			f, rest, p := d.unquote(rec, &room)
			if p != "" {
				problem = p
			}
			out = append(out, f)
			if rest == nil {
				return out, problem
			}
			rec = rest
			continue
		}
		n := bytes.IndexByte(rec, d.delimiter)
		if d.brackets {
			if closing, ok := d.isBracketed(rec); ok {
				out = append(out, field{rec[1:closing], true})
				if closing+1 == len(rec) {
					return out, problem
				}
				rec = rec[closing+2:]
				continue
			}
		}
		if n < 0 {
			return append(out, field{text: rec}), problem
		}
		out = append(out, field{text: rec[:n]})
		rec = rec[n+1:]
	}
}

// unquote reads the quoted field that begins at rec[0]. rest begins after its delimiter; nil if it is the
// last field. room has space for the unescaped text.
func (d *dialect) unquote(rec []byte, room *[]byte) (f field, rest []byte, problem string) {
	start := len(*room)
	at := 1 // (*room)[start:] is the text up to rec[at]
	for {
		i := d.special(rec[at:])
		if i < 0 {
			return d.finish(rec[at:], start, room), nil, problemOpen
		}
		end := at + i
		last := end+1 == len(rec)
		switch {
		case !last && (rec[end+1] == d.quote || rec[end+1] == d.escape) && (rec[end] == d.escape || rec[end+1] == d.quote):
			*room = append(append(*room, rec[at:end]...), rec[end+1])
			at = end + 2
		case rec[end] == d.quote:
			f = d.finish(rec[at:end], start, room)
			tail := rec[end+1:]
			n := bytes.IndexByte(tail, d.delimiter)
			if n < 0 {
				n = len(tail)
			} else {
				rest = tail[n+1:]
			}
			if n > 0 && (d.trim == trimNone || len(bytes.TrimLeft(tail[:n], " ")) > 0) {
				problem = problemTail
			}
			return f, rest, problem
		default:
			*room = append(*room, rec[at:end+1]...)
			at = end + 1
		}
	}
}

// finish adds the last part of a quoted text. A text of a single part is not copied.
func (d *dialect) finish(part []byte, start int, room *[]byte) field {
	if len(*room) == start {
		return field{part, true}
	}
	*room = append(*room, part...)
	return field{(*room)[start:], true}
}
