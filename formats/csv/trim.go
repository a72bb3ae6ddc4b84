package csv

import "bytes"

// Many files have a space after each delimiter, as in `1, Anna, "a, b"`. It is no part of the values, and a quote after
// it begins a quoted field. Others are aligned and have spaces on both sides of a delimiter.

// trim specifies which spaces around a field are removed. Tabs, and spaces in quotes, are always kept.
type trim byte

const (
	trimNone    trim = iota
	trimLeading      // those before it
	trimBoth         // those before and after it
)

// trims are the values of Options.Trim.
var trims = map[string]trim{"": trimNone, TrimNone: trimNone, "leading": trimLeading, "both": trimBoth}

// TrimNone is the value of Options.Trim for files in which every space is a part of a value or of a name.
const TrimNone = "none"

func (t trim) String() string { return [...]string{TrimNone, "leading", "both"}[t] }

// afterSpaces reports whether a field begins at b[i] because only spaces stand between it and the beginning of the
// record or a delimiter.
func (d *dialect) afterSpaces(b []byte, i int) bool {
	for i > 0 && b[i-1] == ' ' {
		i--
	}
	return i == 0 || b[i-1] == d.delimiter
}

// trimmedSplit is split for a dialect that removes spaces.
func (d *dialect) trimmedSplit(rec []byte, out []field, scratch *[]byte) (fields []field, problem string) {
	if d.bareEscapes && bytes.IndexByte(rec, d.escape) >= 0 {
		from := len(out)
		out, problem = d.bareSplit(rec, out, scratch)
		for i := from; i < len(out); i++ {
			if !out[i].quoted {
				out[i].text = d.trimmed(out[i].text)
			}
		}
		return out, problem
	}
	if cap(*scratch) < len(rec) {
		*scratch = make([]byte, 0, 2*len(rec)) // at once, because fields refer to it
	}
	room := (*scratch)[:0]
	for {
		if value := bytes.TrimLeft(rec, " "); d.quote != 0 && len(value) > 0 && value[0] == d.quote {
			f, rest, p := d.unquote(value, &room)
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
		if n < 0 {
			return append(out, field{text: d.trimmed(rec)}), problem
		}
		out = append(out, field{text: d.trimmed(rec[:n])})
		rec = rec[n+1:]
	}
}

func (d *dialect) trimmed(text []byte) []byte {
	if d.trim == trimBoth {
		return bytes.Trim(text, " ")
	}
	return bytes.TrimLeft(text, " ")
}

// spaces finds out which spaces belong to the delimiters of a text, which l divides with trimLeading: those after them
// if every delimiter is followed by one, and those before them if every delimiter also follows one. An empty field
// needs none, nor does a quoted one, as in `a; b;"c d"; e`. But the first record must have such a space: Sluice and
// others quote names with spaces.
func (l *layout) spaces(d *division) trim {
	after := 0
	before := 0
	all := 0
	quotedAfter, quotedBefore := 0, 0 // fields of after and before that have quotes instead of a space
	for _, r := range d.records {
		if len(r.cells) != d.fields {
			continue
		}
		for rec, first := r.text, true; ; first = false {
			n := l.fieldEnd(rec)
			value := rec[:n]
			quoted := l.quote != 0 && bytes.HasPrefix(bytes.TrimLeft(value, " "), []byte{l.quote})
			switch {
			case first || len(value) == 0:
			case quoted && value[0] != ' ':
				after++
				quotedAfter++
			case value[0] != ' ':
				return trimNone
			default:
				after++
			}
			if n == len(rec) {
				break
			}
			all++
			if n == 0 || value[n-1] == ' ' {
				before++
			} else if quoted {
				before++
				quotedBefore++
			}
			rec = rec[n+1:]
		}
		if quotedAfter > 0 && quotedAfter == after {
			return trimNone
		}
	}
	switch {
	case after == 0 || after*2 < all:
		return trimNone
	case before == all && after == all && before > quotedBefore:
		return trimBoth
	}
	return trimLeading
}

// fieldEnd returns the length of the first field of a record, with its quotes.
func (d *dialect) fieldEnd(rec []byte) int {
	at := 0
	if value := bytes.TrimLeft(rec, " "); d.quote != 0 && len(value) > 0 && value[0] == d.quote {
		at = len(rec) - len(value) + 1
		closing, s := d.closing(rec, at, true)
		if s != recordComplete {
			return len(rec)
		}
		at = closing + 1
	}
	if n := bytes.IndexByte(rec[at:], d.delimiter); n >= 0 {
		return at + n
	}
	return len(rec)
}

// withSpaces divides a text again if a space follows every delimiter. Otherwise the result is d.
func (l layout) withSpaces(b []byte, whole bool, d *division) *division {
	l.trim = trimLeading
	spaced := l.divide(b, whole)
	l.trim = l.spaces(spaced)
	if l.trim == trimNone {
		return d
	}
	if l.trim == trimBoth {
		spaced = l.divide(b, whole)
	}
	spaced.score = max(d.score*1.01, spaced.rate().score/2) // sentences have such commas too
	return spaced
}
