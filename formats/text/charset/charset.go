// Package charset decodes texts to UTF-8. A byte order mark names the encoding, or else the user; it is never guessed.
package charset

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/traditionalchinese"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// UTF8 is the name of the encoding that needs no decoding.
const UTF8 = "utf-8"

// MarkedUTF8 is the name that Python has for UTF-8 with a byte order mark.
const MarkedUTF8 = "utf-8-sig"

// The encodings that byte order marks and messages name.
const (
	utf16le     = "utf-16le"
	utf16be     = "utf-16be"
	utf32le     = "utf-32le"
	utf32be     = "utf-32be"
	windows1252 = "windows-1252"
)

// Charset is an encoding other than UTF-8. It may be used by several goroutines.
type Charset struct {
	name string
	enc  encoding.Encoding
	// table has the UTF-8 text of each byte from 0x80 on, for encodings of one byte a character that contain ASCII. Their
	// files can be cut anywhere, and only the texts with such bytes are decoded. An empty text is an undefined byte.
	table *[128]string
}

// aliases are common names that the list of the web standards lacks.
var aliases = map[string]encoding.Encoding{
	utf32le: utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM), utf32be: utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM),
	"cp850": charmap.CodePage850, "ibm850": charmap.CodePage850, "850": charmap.CodePage850,
	"cp437": charmap.CodePage437, "ibm437": charmap.CodePage437, "437": charmap.CodePage437,
	"cp852": charmap.CodePage852, "ibm852": charmap.CodePage852, "852": charmap.CodePage852,
	"cp858": charmap.CodePage858, "cp855": charmap.CodePage855, "cp865": charmap.CodePage865,
	"macroman": charmap.Macintosh, "mac-roman": charmap.Macintosh, "mac_roman": charmap.Macintosh,
	"latin-1": charmap.Windows1252, "latin_1": charmap.Windows1252, // as Python spells latin1
	"cp932": japanese.ShiftJIS, "cp936": simplifiedchinese.GBK, "cp949": korean.EUCKR, "cp950": traditionalchinese.Big5,
}

// New returns the charset of a name: those of the web standards (windows-1252, latin1, shift_jis, gb18030, utf-16le),
// and the names of code pages, as cp1252 and cp850. It returns nil for UTF-8 and for "".
func New(name string) (*Charset, error) {
	lower := strings.ToLower(strings.TrimSpace(name))
	switch lower {
	case "", UTF8, "utf8", "ascii", "us-ascii", MarkedUTF8:
		return nil, nil
	case "utf-16", "utf16", "utf-16le", "utf16le", "utf-16-le":
		return &Charset{name: utf16le, enc: unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)}, nil
	case "utf-16be", "utf16be", "utf-16-be":
		return &Charset{name: utf16be, enc: unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)}, nil
	}
	enc, ok := aliases[lower]
	if !ok {
		var err error
		web := lower
		if strings.HasPrefix(web, "cp125") {
			web = "windows-" + web[2:]
		}
		if enc, err = htmlindex.Get(strings.ReplaceAll(web, "_", "-")); err != nil {
			enc, err = htmlindex.Get(web)
		}
		if err != nil {
			return nil, fmt.Errorf(
				"there is no encoding %q: want utf-8, utf-16, windows-1252 (cp1252), iso-8859-15, windows-1250, windows-1251, koi8-r, cp850, macintosh, shift_jis, gb18030, big5, euc-kr or another name of the web standards", name)
		}
	}
	if enc == unicode.UTF8 {
		return nil, nil
	}
	c := &Charset{name: lower, enc: enc}
	if cm, ok := enc.(*charmap.Charmap); ok {
		c.table = tableOf(cm)
	}
	return c, nil
}

// tableOf is the table of a code page; nil if that changes the meaning of ASCII.
func tableOf(cm *charmap.Charmap) *[128]string {
	var t [128]string
	for i := range 128 {
		if cm.DecodeByte(byte(i)) != rune(i) {
			return nil
		}
		if r := cm.DecodeByte(byte(i + 128)); r != '\ufffd' {
			t[i] = string(r)
		}
	}
	return &t
}

// Name is the name of the encoding in lower case.
func (c *Charset) Name() string {
	if c == nil {
		return UTF8
	}
	return c.name
}

// Stream reports whether a text must be decoded from its beginning. Other encodings are decoded text by text, by
// Append.
func (c *Charset) Stream() bool { return c != nil && c.table == nil }

// ASCII reports whether a text has only ASCII characters, which need no decoding.
func ASCII(b []byte) bool {
	const high = 0x8080808080808080
	le := binary.LittleEndian
	for ; len(b) >= 32; b = b[32:] {
		if (le.Uint64(b)|le.Uint64(b[8:])|le.Uint64(b[16:])|le.Uint64(b[24:]))&high != 0 {
			return false
		}
	}
	for ; len(b) >= 8; b = b[8:] {
		if le.Uint64(b)&high != 0 {
			return false
		}
	}
	for _, c := range b {
		if c >= 0x80 {
			return false
		}
	}
	return true
}

// Append appends the UTF-8 text of b, which is in an encoding that is no Stream. A byte that the encoding does not
// define is kept, so that the text is not valid UTF-8.
func (c *Charset) Append(dst, b []byte) []byte {
	for _, x := range b {
		switch {
		case x < 0x80:
			dst = append(dst, x)
		case c.table[x-0x80] == "":
			dst = append(dst, x)
		default:
			dst = append(dst, c.table[x-0x80]...)
		}
	}
	return dst
}

// Decode returns the beginning of a text as UTF-8. An encoding that is a Stream ends it before invalid bytes, and so
// before a character that is cut off.
func (c *Charset) Decode(b []byte) []byte {
	switch {
	case c == nil:
		return b
	case c.table != nil:
		if ASCII(b) {
			return b
		}
		return c.Append(make([]byte, 0, len(b)+len(b)/4), b)
	}
	var out bytes.Buffer
	_, _ = out.ReadFrom(c.Reader(bytes.NewReader(b))) // the reader of the whole text reports it
	return out.Bytes()
}
