package textinfer

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
)

// keepDoubtful makes text of the columns of a file that fit a decimal sign, but may well be something else than
// numbers. They prove no sign for other columns then.
func (r *Reading) keepDoubtful(f *File) {
	hasPoints := false
	for i := range f.Columns {
		hasPoints = hasPoints || f.Columns[i].provedSign() == "."
	}
	for i, name := range f.Names {
		t := &f.Columns[i]
		sign := t.provedSign()
		if sign == "" || r.isNumber(name, sign) {
			continue
		}
		n, given := &t.numbers, r.options.Decimal
		var why string
		switch {
		case given == sign:
			continue
		case given != "":
			has := describeSpelling(model.Spelling{Decimal: sign})
			why = fmt.Sprintf("it has %s, which contradicts --decimal %s", has, given)
		case !n.notAddresses && n.seen:
			why = fmt.Sprintf("%q can be an IP address", n.example)
		case !n.notLists && sign == "," && f.Comma && hasPoints:
			why = fmt.Sprintf("%q can be a list, because other columns have a decimal point", n.example)
		default:
			continue
		}
		t.hasPlainText = true
		t.doubt = fmt.Sprintf("%s; --type %s=double reads it as numbers", why, quote.Word(name))
	}
}

// isNumber reports whether an option or an earlier job has decided that a column with a decimal sign is no text.
func (r *Reading) isNumber(name, sign string) bool {
	if r.feed.Given[name].typed() || r.feed.Stored[name].typed() {
		return true
	}
	c := r.columns[name]
	return c != nil && slices.ContainsFunc(c.earlier, func(k model.KnownForm) bool { return k.Decimal == sign })
}

// provedSign returns the only decimal sign with which the values are numbers; "" if there is none, or if it does not
// matter, as for 80 and 1e5.
func (t *Texts) provedSign() string {
	sign := t.numbers.decimal()
	if sign == 0 || t.isText() || (!t.numbers.seen && t.digits.fraction == 0) {
		return ""
	}
	return string(sign)
}

// resolveDoubt makes the column text, and returns the note.
func (t *Texts) resolveDoubt() string {
	t.seen |= form(textvalue.FormText)
	t.asText()
	return t.doubt
}

// isAddress reports whether a text is an IPv4 address.
func isAddress(b []byte) bool {
	if bytes.Count(b, []byte(".")) != 3 {
		return false
	}
	for part := range bytes.SplitSeq(b, []byte(".")) {
		if _, err := strconv.ParseUint(string(part), 10, 8); err != nil || !isItem(part) {
			return false
		}
	}
	return true
}

// isList reports whether a text can be whole numbers with commas between them.
func isList(b []byte) bool {
	for item := range bytes.SplitSeq(b, []byte(",")) {
		if !isItem(item) {
			return false
		}
	}
	return true
}

// isItem reports whether a text is a whole number without a sign and without leading zeros.
func isItem(b []byte) bool {
	return len(b) > 0 && (b[0] != '0' || len(b) == 1) && !slices.ContainsFunc(b, func(c byte) bool { return c-'0' > 9 })
}
