package csv

import (
	"bytes"
	"regexp"
	"unicode"

	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/uuidtext"
)

// kind is what a value looks like, for the comparison of the first record with the others. There are more kinds than
// types: a mail address has the type text, but is unlikely as the name of a column.
type kind byte

const (
	kindNone kind = iota // empty, or a word for null
	kindText
	kindNumber // also codes such as 00501
	kindBool
	kindTime  // a date, with or without a time of day
	kindClock // a time of day
	kindAmount
	kindMail
	kindAddress // of a host or a page
	kindID
	kindLine // of a log: a time and a text
	numKinds
)

// maxKind is the length of the longest value that can have another kind than kindText.
const maxKind = 100

const clock = `\d{1,2}:\d{2}(?::\d{2}(?:[.,]\d+)?)?(?: ?[AaPp]\.?[Mm]\.?)?(?: ?(?:Z|UTC|GMT|[+-]\d{2}:?(?:\d{2})?))?`

// forms are the kinds that textvalue does not recognize, in the order in which they are tried.
var forms = []struct {
	kind
	pattern func() *regexp.Regexp
}{
	{kindTime, lazy.Regexp(
		`^\[?(?:\d{1,4}([-/.])\d{1,2}[-/.]\d{1,4}|\d{1,2}[-/ .]{1,2}\pL{3,9}\.?[-/ ,]{1,2}\d{2,4}|(?:\pL{3,9},? )?\pL{3,9}\.? \d{1,2},? \d{4})(?:[T :,]{1,2}` + clock + `)?\]?$`)},
	{kindClock, lazy.Regexp(`^` + clock + `$`)},
	{kindNumber, lazy.Regexp(`^0\d+$`)},
	{kindMail, lazy.Regexp(`^[^@\s]+@[^@\s]+\.\pL+$`)},
	{kindAddress, lazy.Regexp(`^(?:\d{1,3}(?:\.\d{1,3}){3}(?::\d+)?|https?://\S+)$`)},
	{kindLine, lazy.Regexp(`^\[?\d{4}[-/.]\d\d[-/.]\d\d[T ]` + clock + `\]? \S`)},
	{kindID, lazy.Regexp(`(?i)^` + uuidtext.Pattern + `$`)},
}

// unit is a currency or a percent sign next to a number.
var unit = lazy.Regexp(`^([-+(]?)(?:\p{Sc}|[A-Z]{3}\s|[A-Z]{2}\$)\s?|\s?(?:\p{Sc}|%|\s[A-Z]{3})(\)?)$`)

// kindOf returns the kind of a value.
func kindOf(b []byte) kind {
	b = bytes.TrimSpace(b)
	if len(b) == 0 {
		return kindNone
	}
	if len(b) > maxKind {
		return kindText
	}
	switch textvalue.Classify(b, nil) {
	case textvalue.FormText:
	case textvalue.FormBool, textvalue.FormBoolName, textvalue.FormBoolCaps:
		return kindBool
	case textvalue.FormInt, textvalue.FormLong, textvalue.FormBig, textvalue.FormFloat, textvalue.FormNaN:
		return kindNumber
	default:
		return kindTime
	}
	if textinfer.MeansNull(string(b)) {
		return kindNone
	}
	if !bytes.ContainsAny(b, "0123456789") {
		if bytes.IndexByte(b, '@') > 0 && forms[3].pattern().Match(b) {
			return kindMail
		}
		return kindText
	}
	if isPlainNumber(b) {
		return kindNumber
	}
	if isName(b) {
		return kindText
	}
	for _, f := range forms {
		if f.pattern().Match(b) {
			return f.kind
		}
	}
	if n := unit().ReplaceAll(b, []byte("$1$2")); len(n) < len(b) && isPlainNumber(n) {
		return kindAmount
	}
	return kindText
}

// isName reports whether a text has only letters, digits and underscores, and begins with no digit. No pattern matches
// such a text.
func isName(b []byte) bool {
	return b[0]-'0' > 9 && !bytes.ContainsFunc(b, func(r rune) bool {
		return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r)
	})
}

func isPlainNumber(b []byte) bool {
	if len(b) == 0 {
		return false
	}
	_, ok := textvalue.PlainNumber(nil, b, '.')
	if !ok {
		_, ok = textvalue.PlainNumber(nil, b, ',')
	}
	return ok
}

// shapeOf returns a text with at least four digits, such as a telephone number or INV-2024-001, with 9 for each digit
// and a for each letter. It returns "" for other texts: the names of columns rarely have as many digits.
func shapeOf(b []byte) string {
	if len(b) > maxKind {
		return ""
	}
	digits := 0
	shape := bytes.Map(func(r rune) rune {
		switch {
		case r >= '0' && r <= '9':
			digits++
			return '9'
		case unicode.IsLetter(r):
			return 'a'
		}
		return r
	}, b)
	if digits < 4 {
		return ""
	}
	return string(shape)
}
