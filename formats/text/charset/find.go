package charset

import (
	"bytes"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// Found is the encoding of a text, as far as a sample shows it.
type Found struct {
	// Name is the encoding; "" if it is not clear.
	Name string
	// Guess is true for an encoding that is only likely, by its letters.
	Guess bool
	// Likely are the encodings to try if Name is "", the most likely first.
	Likely []string
}

// Find finds the encoding of a text from its beginning. whole states that b is the whole text, which then cannot end
// within a character.
//
// Unicode is recognized by its mark or by its form. Any other text is Windows-1252 only if the letters beyond ASCII are
// those of a Western European language, and stand where such letters stand. In other encodings the same bytes are other
// letters, so that a wrong choice would change texts without an error.
func Find(b []byte, whole bool) Found {
	if name := findUnicode(b, whole); name != "" {
		return Found{Name: name}
	}
	if !whole {
		b = trimRune(b)
	}
	return findLegacy(b)
}

// findUnicode returns "" for a text that is neither UTF-8 nor UTF-16.
func findUnicode(b []byte, whole bool) string {
	switch {
	case bytes.HasPrefix(b, []byte("\xef\xbb\xbf")):
		return UTF8
	case bytes.HasPrefix(b, []byte("\xff\xfe")):
		return utf16le
	case bytes.HasPrefix(b, []byte("\xfe\xff")):
		return utf16be
	}
	if name := findUTF16(b); name != "" || !isUTF8(b, whole) {
		return name
	}
	return UTF8
}

func isUTF8(b []byte, whole bool) bool {
	if !whole {
		b = trimRune(b)
	}
	return ASCII(b) || utf8.Valid(b) || isDamagedUTF8(b)
}

// isDamagedUTF8 reports whether a text is UTF-8 with some wrong bytes, such as a name that was added in another
// encoding. Texts in other encodings rarely have bytes that are letters in UTF-8.
func isDamagedUTF8(b []byte) bool {
	letters, wrong := 0, 0
	for len(b) > 0 {
		r, n := utf8.DecodeRune(b)
		switch {
		case isSurrogate(b):
			letters++
			n = 3
		case r == utf8.RuneError && n == 1:
			wrong++
		case n > 1:
			letters++
		}
		b = b[n:]
	}
	return letters > 3*wrong
}

// isSurrogate reports whether a text begins with half of a character of UTF-16 as some programs write it in UTF-8,
// where it is wrong.
func isSurrogate(b []byte) bool {
	return len(b) >= 3 && b[0] == 0xed && b[1]&0xe0 == 0xa0 && b[2]&0xc0 == 0x80
}

// findUTF16 recognizes UTF-16 without a mark: line ends, digits and delimiters have a zero byte, on the same side of
// each pair.
//
// A text in UTF-8 can have zero bytes as values, such as the type bit(1) of MySQL.
func findUTF16(b []byte) string {
	b = b[:len(b)&^1]
	if len(b) < 4 || bytes.IndexByte(b, 0) < 0 {
		return ""
	}
	var even, odd int
	for i := 0; i < len(b); i += 2 {
		if b[i] == 0 && b[i+1] != 0 {
			even++
		}
		if b[i+1] == 0 && b[i] != 0 {
			odd++
		}
	}
	pairs := len(b) / 2
	switch {
	case odd*20 > pairs && even*20 < odd && (!utf8.Valid(trimRune(b)) || hasWideSeparators(b, 1)):
		return utf16le
	case even*20 > pairs && odd*20 < even && (!utf8.Valid(trimRune(b)) || hasWideSeparators(b, 0)):
		return utf16be
	}
	return ""
}

// hasWideSeparators reports whether most line ends, commas and tabs are paired with a zero byte, as in UTF-16. high is
// the index of the zero byte in a pair.
func hasWideSeparators(b []byte, high int) bool {
	same, all := 0, 0
	for i, c := range b {
		if c == '\n' || c == '\r' || c == ',' || c == '\t' {
			all++
			if i&1 != high && b[i&^1+high] == 0 {
				same++
			}
		}
	}
	return same*5 >= all*4
}

// trimRune removes a character that is cut off at the end.
func trimRune(b []byte) []byte {
	for i := 1; i <= min(3, len(b)); i++ {
		if c := b[len(b)-i]; utf8.RuneStart(c) {
			if c >= 0x80 && !utf8.FullRune(b[len(b)-i:]) {
				return b[:len(b)-i]
			}
			break
		}
	}
	return b
}

// language is the letters beyond ASCII that a language uses, in lower case.
type language struct {
	name    string // of the encoding
	table   *charmap.Charmap
	letters string
}

// languages are those of one-byte encodings. The first ones are Western.
var languages = []language{
	{Windows1252, charmap.Windows1252, "äöüßéèàç"},        // German, with names from France
	{Windows1252, charmap.Windows1252, "éèàùâêîôûçëïüœæ"}, // French
	{Windows1252, charmap.Windows1252, "áéíóúñüçªº"},      // Spanish
	{Windows1252, charmap.Windows1252, "ãõáéíóúâêôçàüªº"}, // Portuguese
	{Windows1252, charmap.Windows1252, "àèéìíîòóùú"},      // Italian
	{Windows1252, charmap.Windows1252, "åäöéüæø"},         // Nordic languages
	{Windows1252, charmap.Windows1252, "ëïéèöüáóíúêç"},    // Dutch
	{Windows1252, charmap.Windows1252, "áéíóúðþýæö"},      // Icelandic
	{"windows-1250", charmap.Windows1250, "ąćęłńóśźż"},
	{"windows-1250", charmap.Windows1250, "áčďéěíňóřšťúůýžľĺŕäô"},
	{"windows-1250", charmap.Windows1250, "áéíóöőúüű"},
	{"windows-1250", charmap.Windows1250, "čćđšž"},
	{"windows-1250", charmap.Windows1250, "ăâîşţ"},
	{"windows-1254", charmap.Windows1254, "çğıöşüâîû"},
	{"windows-1257", charmap.Windows1257, "āčēģīķļņšūžąęėįųõäöü"},
	{"cp850", charmap.CodePage850, "äöüßéèàçâêîôûáíóúñãõåæø"},
	{"macintosh", charmap.Macintosh, "äöüßéèàçâêîôûáíóúñãõåæø"},
	{"windows-1251", charmap.Windows1251, "абвгдежзийклмнопрстуфхцчшщъыьэюяёіїєґ"},
	{"koi8-r", charmap.KOI8R, "абвгдежзийклмнопрстуфхцчшщъыьэюяё"},
	{"cp866", charmap.CodePage866, "абвгдежзийклмнопрстуфхцчшщъыьэюяё"},
	{"windows-1253", charmap.Windows1253, "αβγδεζηθικλμνξοπρστυφχψωςάέήίόύώϊϋ"},
	{"windows-1255", charmap.Windows1255, "אבגדהוזחטיךכלםמןנסעףפץצקרשת"},
	{"windows-1256", charmap.Windows1256, "ابتثجحخدذرزسشصضطظعغفقكلمنهويةىءآأؤإئ"},
}

// twoByteEncodings are encodings of two bytes for a character.
var twoByteEncodings = []string{"gb18030", "shift_jis", "euc-kr", "big5"}

// minLetterPercent is the share of letters, in percent, that must belong to one language.
const minLetterPercent = 90

// findLegacy finds the encoding of a text that is not Unicode.
func findLegacy(b []byte) Found {
	counts, scattered := countHighBytes(b)
	found := byLetters(b, &counts, scattered)
	if scattered {
		found = byWords(b, found, &counts)
	}
	return found
}

// byLetters finds the encoding by the letters that occur.
func byLetters(b []byte, counts *[128]int, scattered bool) Found {
	best := map[string]int{}
	for _, l := range languages {
		best[l.name] = max(best[l.name], l.score(counts))
	}
	western := best[Windows1252]
	other := 0
	var likely []string
	for _, l := range languages {
		if scattered && !l.latin() {
			continue // its words have no ASCII letters
		}
		if s := best[l.name]; s >= minLetterPercent && l.name != Windows1252 && !contains(likely, l.name) {
			likely = append(likely, l.name)
			other = max(other, s)
		}
	}
	// A Western word has few letters beyond ASCII, and they are rarely next to each other.
	likelyWestern := western >= minLetterPercent || (westernScore(counts) >= 98 && other < 100)
	if scattered && likelyWestern {
		return Found{Name: Windows1252, Guess: true}
	}
	if !scattered {
		likely = multibyte(b, likely)
	}
	return Found{Likely: append(likely, Windows1252)}
}

// latin reports whether a language is written with the letters of ASCII and some others.
func (l *language) latin() bool {
	for _, r := range l.letters {
		return unicode.Is(unicode.Latin, r)
	}
	return false
}

// countHighBytes counts the bytes from 0x80 on. They are scattered if few of them are next to each other, as ö and ß
// are in Größe.
func countHighBytes(b []byte) (counts [128]int, scattered bool) {
	runs, highs := 0, 0
	for i, c := range b {
		if c < 0x80 {
			continue
		}
		counts[c-0x80]++
		highs++
		if i > 0 && b[i-1] >= 0x80 {
			runs++
		}
	}
	fewRuns, someRuns := runs*5 <= highs, runs*2 <= highs
	return counts, fewRuns || (someRuns && inLatinWords(b))
}

// inLatinWords reports whether every word with a byte from 0xC0 on, where Windows-1252 has letters, has more letters of
// ASCII than such bytes.
func inLatinWords(b []byte) bool {
	letters, others := 0, 0
	for _, c := range b {
		switch {
		case c >= 0xc0:
			others++
		case c >= 0x80: // a sign
		case c|0x20 >= 'a' && c|0x20 <= 'z':
			letters++
		case others > 0 && letters <= others:
			return false
		default:
			letters, others = 0, 0
		}
	}
	return others == 0 || letters > others
}

// score is the share in percent of the characters beyond ASCII that the language has, or that stand between words in
// any language.
func (l *language) score(counts *[128]int) int {
	return share(l.table, counts, func(r rune) bool { return strings.ContainsRune(l.letters, unicode.ToLower(r)) })
}

// westernScore is the score for names from all of Western Europe.
func westernScore(counts *[128]int) int {
	return share(charmap.Windows1252, counts, func(r rune) bool {
		return strings.ContainsRune("äöüßéèàçêëâîôûáíóúñãõåæøï", unicode.ToLower(r))
	})
}

// share returns the percentage of the counted bytes that are common signs in an encoding, or letters that is accepts.
func share(table *charmap.Charmap, counts *[128]int, is func(rune) bool) int {
	good, all := 0, 0
	for i, n := range counts {
		if n == 0 {
			continue
		}
		all += n
		r := table.DecodeByte(byte(i + 0x80))
		punctuation := table == charmap.Windows1252 && strings.ContainsRune(signsAnywhere, r)
		if is(r) || punctuation || strings.ContainsRune("€£¥§°²³µ·«»–—‘’‚“”„…•™®©№\u00a0½¼¾±×", r) {
			good += n
		}
	}
	return good * 100 / max(all, 1)
}

// multibyte adds the encodings of two bytes a character that can decode the whole sample.
func multibyte(b []byte, likely []string) []string {
	for _, name := range twoByteEncodings {
		c, err := New(name)
		if err != nil {
			continue
		}
		if _, err := io.Copy(io.Discard, c.Reader(bytes.NewReader(b))); err == nil {
			likely = append(likely, name)
		}
	}
	return likely
}

func contains(list []string, s string) bool {
	for _, x := range list {
		if x == s {
			return true
		}
	}
	return false
}
