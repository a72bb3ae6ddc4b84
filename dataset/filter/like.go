package filter

import (
	"bytes"
	"strings"
	"unicode/utf8"
)

// pattern is the operand of LIKE or ILIKE.
type pattern struct {
	// pieces are the texts between the wildcards, and the wildcards.
	pieces   []piece
	caseless bool // the texts are in lower case
}

// piece is a text, or else a wildcard: % for any characters, or _ for one.
type piece struct {
	text     []byte
	wildcard rune
}

// like parses a pattern, and the ESCAPE that may follow it.
func (p *parser) like(path []string, caseless bool) *node {
	if p.next.kind != tokenText {
		p.fail("a pattern in single quotes is expected")
	}
	operand := p.next
	p.advance()
	escape := ""
	switch {
	case p.word("escape"):
		escape = p.next.text
		if p.next.kind != tokenText || utf8.RuneCountInString(escape) > 1 {
			p.fail("one character in single quotes is expected")
		}
		p.advance()
	case strings.Contains(operand.text, `\%`), strings.Contains(operand.text, `\_`), strings.Contains(operand.text, `\\`):
		p.next = operand
		p.fail(`a backslash is an escape for Spark and a character for DuckDB: add ESCAPE '\' or ESCAPE '' after the pattern`)
	}
	compiled, ok := newPattern(operand.text, escape, caseless)
	if !ok {
		p.next = operand
		p.fail("the pattern ends with its escape character")
	}
	return &node{kind: kindLike, path: path, like: compiled}
}

// newPattern returns false if the text ends with the escape.
func newPattern(text, escape string, caseless bool) (_ *pattern, ok bool) {
	p := &pattern{caseless: caseless}
	escaped := false
	for _, r := range text {
		switch {
		case !escaped && string(r) == escape:
			escaped = true
			continue
		case !escaped && (r == '%' || r == '_'):
			p.pieces = append(p.pieces, piece{wildcard: r})
			continue
		case len(p.pieces) == 0 || p.pieces[len(p.pieces)-1].text == nil:
			p.pieces = append(p.pieces, piece{})
		}
		last := &p.pieces[len(p.pieces)-1]
		last.text, escaped = utf8.AppendRune(last.text, r), false
	}
	for i, own := range p.pieces {
		if caseless && own.text != nil {
			p.pieces[i].text = bytes.ToLower(own.text)
		}
	}
	return p, !escaped
}

// matches reports whether a whole value fits the pattern. After a mismatch only the last % takes one more character,
// because it can take all that an earlier one could. So the time is at most the product of the two lengths.
func (p *pattern) matches(value []byte) bool {
	if p.caseless {
		value = bytes.ToLower(value)
	}
	retry, rest := -1, value // the piece after the last %, and the value after the characters that this % has taken
	for i := 0; i < len(p.pieces) || len(value) > 0; i++ {
		if i < len(p.pieces) {
			switch own := p.pieces[i]; {
			case own.wildcard == '%' && i == len(p.pieces)-1:
				return true
			case own.wildcard == '%':
				retry, rest = i+1, value
				continue
			case own.wildcard == '_' && len(value) > 0:
				value = afterFirst(value)
				continue
			case own.text != nil && bytes.HasPrefix(value, own.text):
				value = value[len(own.text):]
				continue
			case own.text != nil && i == retry: // the % takes all characters up to the next place of the text
				at := bytes.Index(value, own.text)
				if at < 0 {
					return false
				}
				rest, value = value[at:], value[at+len(own.text):]
				continue
			}
		}
		if retry < 0 || len(rest) == 0 {
			return false
		}
		rest = afterFirst(rest)
		i, value = retry-1, rest
	}
	return true
}

// afterFirst returns a text without its first character.
func afterFirst(text []byte) []byte {
	_, size := utf8.DecodeRune(text)
	return text[size:]
}

// between does the same as node.may for values from low to high; nil means that there is no bound. Only the text before
// the first wildcard excludes values.
func (p *pattern) between(low, high []byte) (canHold, canFail bool) {
	if low != nil && high != nil && bytes.Equal(low, high) {
		holds := p.matches(low)
		return holds, !holds
	}
	if p.caseless || len(p.pieces) == 0 || p.pieces[0].text == nil {
		return true, true
	}
	prefix := p.pieces[0].text
	allBelow := high != nil && bytes.Compare(high, prefix) < 0
	allAbove := bytes.Compare(low, prefix) > 0 && !bytes.HasPrefix(low, prefix)
	onlyPrefix := len(p.pieces) == 2 && p.pieces[1].wildcard == '%'
	allFit := onlyPrefix && bytes.HasPrefix(low, prefix) && bytes.HasPrefix(high, prefix)
	return !allBelow && !allAbove, !allFit
}
