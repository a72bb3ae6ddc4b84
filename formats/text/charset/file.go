package charset

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"
)

// marks are the byte order marks. That of UTF-32 begins with that of UTF-16.
var marks = []struct{ bytes, name string }{
	{"\xef\xbb\xbf", UTF8},
	{"\xff\xfe\x00\x00", utf32le},
	{"\x00\x00\xfe\xff", utf32be},
	{"\xff\xfe", utf16le},
	{"\xfe\xff", utf16be},
}

// Of returns the encoding of a text that begins with head: that of its byte order mark, or else the stated one. If the
// result is "", the text has to be UTF-8.
func Of(head []byte, stated string) string {
	for _, m := range marks {
		if bytes.HasPrefix(head, []byte(m.bytes)) {
			return m.name
		}
	}
	return stated
}

// Text decodes a whole file for which no encoding can be stated, such as a job file, and removes its byte order mark.
func Text(b []byte) ([]byte, error) {
	var err error
	if c := known(Of(b, "")); c != nil {
		b, err = io.ReadAll(c.Reader(bytes.NewReader(b)))
	}
	n := 0
	for line := range bytes.Lines(b) {
		if n++; !utf8.Valid(line) || bytes.IndexByte(line, 0) >= 0 {
			return nil, fmt.Errorf("line %d is not UTF-8: save the file as UTF-8", n)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("line %d is damaged: save the file as UTF-8", bytes.Count(b, []byte("\n"))+1)
	}
	return TrimMark(b), nil
}

// TrimMark removes the byte order mark from a decoded text.
func TrimMark(b []byte) []byte { return bytes.TrimPrefix(b, []byte("\ufeff")) }

// Peek returns the beginning of a file such that the characters of ASCII, which show its format, are single bytes.
func Peek(head []byte) []byte { return TrimMark(known(Of(head, unmarkedUTF16(head))).Decode(head)) }

// known is New for a name of this package.
func known(name string) *Charset {
	c, _ := New(name)
	return c
}

// unmarkedUTF16 returns the form of UTF-16 that explains the zero bytes in the first line of a text, or "". No values
// are read in that encoding unless the user names it.
func unmarkedUTF16(head []byte) string {
	line, _, hasEnd := bytes.Cut(head, []byte("\n"))
	if bytes.Count(line, []byte{0}) < 2 { // one is a value, such as a bit of MySQL
		return ""
	}
	names := []string{utf16le, utf16be}
	if line[0] == 0 {
		names[0], names[1] = names[1], names[0]
	}
	for _, name := range names {
		text := known(name).Decode(head)
		isOneLine := !hasEnd && len(text) >= 2 && ASCII(text[:2])
		if bytes.IndexByte(text, 0) < 0 && (bytes.IndexByte(text, '\n') >= 0 || isOneLine) {
			return name
		}
	}
	return ""
}

// ErrUnnamed is the cause of the refusal of a file that is not UTF-8, and whose encoding nobody has named.
var ErrUnnamed = errors.New("is not UTF-8")

// Hint has what the advice for a file that is not UTF-8 depends on.
type Hint struct {
	// Declared is the encoding that the server of the file has stated, or "". It is only an example, because many
	// servers state one for all their files.
	Declared string
	// Alone states that the option encoding can apply to this file and no other. Input is then the name that its value
	// needs, or "".
	Alone bool
	Input string
}

// Advice tells how to read a file that is not UTF-8.
func (h Hint) Advice() string {
	if c, _ := New(h.Declared); c == nil { // a server can state anything
		h.Declared = ""
	}
	value := cmp.Or(strings.ToLower(strings.TrimSpace(h.Declared)), windows1252)
	if h.Input != "" {
		value = h.Input + "=" + value
	}
	if h.Alone {
		return "name its encoding, as in --encoding " + value
	}
	return "load it alone with its encoding, as in --encoding " + value + ", which applies to all files of a job"
}

// As returns the hint for a file whose bytes show an encoding.
func (h Hint) As(name string) Hint {
	h.Declared = name
	return h
}

// CheckHead refuses the beginning of a file without a named encoding, unless it is UTF-8. whole states that nothing
// follows.
func CheckHead(head []byte, whole bool, h Hint) error {
	if name := unmarkedUTF16(head); name != "" {
		return fmt.Errorf("line 1 has NUL bytes, so it %w: %s", ErrUnnamed, h.As(name).Advice())
	}
	if !whole {
		head = trimRune(head)
	}
	if utf8.Valid(head) {
		return nil
	}
	lineEnd := []byte("\n")
	if !bytes.Contains(head, lineEnd) {
		lineEnd = []byte("\r")
	}
	var t Tally
	n := int64(0)
	for line := range bytes.SplitSeq(head, lineEnd) {
		n++
		t.Add(line, n)
	}
	return t.Check(h)
}

// trimRune removes a character that is cut off at the end.
func trimRune(b []byte) []byte {
	for i := 1; i <= min(utf8.UTFMax-1, len(b)); i++ {
		if rest := b[len(b)-i:]; utf8.RuneStart(rest[0]) && !utf8.FullRune(rest) {
			return b[:len(b)-i]
		}
	}
	return b
}

// Tally counts the lines of a sample that have bytes beyond ASCII. A few invalid ones among valid ones are bad records.
// Otherwise the file is refused under every policy for bad records, which would drop each row with an accent.
type Tally struct {
	valid, invalid int64
	first          int64 // the number of the first invalid line
}

// Add counts a line with its number.
func (t *Tally) Add(line []byte, number int64) {
	switch {
	case ASCII(line):
	case utf8.Valid(line):
		t.valid++
	default:
		t.invalid++
		t.first = cmp.Or(t.first, number)
	}
}

// Check returns the refusal of the file, or nil.
func (t *Tally) Check(h Hint) error {
	if t.invalid == 0 || t.valid > t.invalid {
		return nil
	}
	return fmt.Errorf("line %d %w: %s (if the line is only damaged, --encoding utf-8 treats it as a bad record)",
		t.first, ErrUnnamed, h.Advice())
}
