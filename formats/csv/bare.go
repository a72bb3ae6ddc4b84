package csv

// Some programs write an escape outside quotes too: PostgreSQL and MySQL in their dumps, and Python without quotes.
// There an escaped delimiter or line end is text, a letter can be a control character, and \\N alone is null.

// bareEnd is dialect.end for a dialect with escapes outside quotes.
func (d *dialect) bareEnd(b []byte, final bool) (n, lines int, s state) {
	begins := true
	quoted := false
	newline := d.lineEnd()
	for i := 0; i < len(b); i++ {
		c := b[i]
		switch {
		case c == d.escape:
			i++
			if i < len(b) && b[i] == newline {
				lines++
			}
			begins = false
			continue
		case quoted:
			if c == newline {
				lines++
			}
			if c != d.quote {
				continue
			}
			if i+1 == len(b) && !final {
				return 0, 0, needsMoreText
			}
			if i+1 < len(b) && b[i+1] == d.quote {
				i++
			} else {
				quoted = false
			}
		case c == newline:
			return i + 1, lines + 1, recordComplete
		case begins && d.quote != 0 && c == d.quote:
			quoted = true
		}
		begins = c == d.delimiter && !quoted
	}
	switch {
	case !final:
		return 0, 0, needsMoreText
	case quoted:
		return len(b), lines, quoteUnclosed
	}
	return len(b), lines, recordComplete
}

// controls are the characters that a letter after an escape stands for.
var controls = map[byte]byte{'n': '\n', 't': '\t', 'r': '\r', 'b': '\b', '0': 0}

// bareSplit is split for a record with an escape.
func (d *dialect) bareSplit(rec []byte, out []field, scratch *[]byte) (fields []field, problem string) {
	if cap(*scratch) < len(rec) {
		*scratch = make([]byte, 0, 2*len(rec)) // at once, because fields refer to it
	}
	room := (*scratch)[:0]
	for i := 0; ; i++ {
		start := len(room)
		from := i
		quoted := false
		closed := false
		if i < len(rec) && d.quote != 0 && rec[i] == d.quote {
			quoted = true
			i++
		}
		for ; i < len(rec); i++ {
			c := rec[i]
			inside := quoted && !closed
			switch {
			case c == d.escape && i+1 < len(rec):
				i++
				if c, ok := controls[rec[i]]; ok {
					room = append(room, c)
				} else {
					room = append(room, rec[i])
				}
				continue
			case inside && c == d.quote && i+1 < len(rec) && rec[i+1] == d.quote:
				i++
			case inside && c == d.quote:
				closed = true
				continue
			case !inside && c == d.delimiter:
			case closed:
				problem = problemTail
				continue
			}
			if !inside && c == d.delimiter {
				break
			}
			room = append(room, c)
		}
		if quoted && !closed {
			problem = problemOpen
		}
		text := room[start:]
		if raw := rec[from:min(i, len(rec))]; len(raw) == 2 && raw[0] == d.escape && raw[1] == 'N' {
			text = raw
		}
		out = append(out, field{text, quoted})
		if i >= len(rec) {
			return out, problem
		}
	}
}
