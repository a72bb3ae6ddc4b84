package charset

import (
	"cmp"
	"io"
	"strings"
	"testing"

	"golang.org/x/text/encoding/htmlindex"
)

// texts are ordinary lines of files in several languages.
var texts = map[string]string{
	"german":  "id;Straße;Ort\n1;Hauptstraße 5;Köln\n2;Am Dürrbach;Lübeck\n3;Ölmühle;Jülich\n",
	"czech":   "id;jméno\n1;Přemysl Dvořák\n2;Jiří Novák\n3;Věra Nováčková\n4;Zdeněk Růžička\n",
	"russian": "id;город\n1;Москва\n2;Новосибирск\n3;Екатеринбург\n",
	"japan":   "id,名前\n1,東京都\n2,大阪府\n3,北海道札幌市\n",
}

func encode(t *testing.T, name, text string) []byte {
	t.Helper()
	e, err := htmlindex.Get(name)
	if err != nil {
		t.Fatal(err)
	}
	b, err := e.NewEncoder().Bytes([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestTextsAreDecoded(t *testing.T) {
	for _, c := range []struct{ text, name string }{
		{"german", "windows-1252"}, {"german", "latin1"}, {"german", "latin-1"},
		{"czech", "cp1250"}, {"russian", "koi8-r"}, {"japan", "shift_jis"},
		{"japan", "utf-16le"}, {"russian", "utf-16be"},
	} {
		set, err := New(c.name)
		if err != nil {
			t.Fatal(err)
		}
		webNames := map[string]string{"cp1250": "windows-1250", "latin-1": "latin1"}
		written := cmp.Or(webNames[c.name], c.name)
		b := encode(t, written, texts[c.text])
		if got := string(set.Decode(b)); got != texts[c.text] {
			t.Errorf("%s in %s became %q", c.text, c.name, got)
		}
		if set.Stream() {
			got, err := io.ReadAll(iotestOneByte{set.Reader(strings.NewReader(string(b)))})
			if err != nil || string(got) != texts[c.text] {
				t.Errorf("%s in %s became %q, %v", c.text, c.name, got, err)
			}
		}
	}
}

// iotestOneByte reads in small parts, so that characters are divided.
type iotestOneByte struct{ io.Reader }

func (r iotestOneByte) Read(p []byte) (int, error) { return r.Reader.Read(p[:min(len(p), 7)]) }

func TestInvalidBytesAreErrorsWithTheirLine(t *testing.T) {
	many := strings.Repeat("a\x00\n\x00", 5000)
	for _, c := range []struct{ name, text, want string }{
		{"utf-16le", "a\x00\n\x00\x00\xd8b\x00", "line 2 is not valid utf-16le"},
		{"utf-16le", many + "\xfd\xff\n\x00\x00\xdc", "line 5002 "}, // after a replacement character that is text
		{"utf-16be", "\x00a\x00", "line 1 "},
		{"shift_jis", "a\n\nb\x81\x20\xff\xff", "line 3 is not valid shift_jis"},
	} {
		got, err := io.ReadAll(known(c.name).Reader(strings.NewReader(c.text)))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %.20q and %v, want an error with %q", c.name, got, err, c.want)
		}
	}
	if _, err := New("klingon"); err == nil {
		t.Error("an unknown encoding was accepted")
	}
}

func TestAReplacementCharacterInAFileIsText(t *testing.T) {
	const text = "a\ufffd😀\ufffd\ufffdb"
	for _, name := range []string{"utf-16le", "utf-16be", "gb18030"} {
		got, err := io.ReadAll(known(name).Reader(strings.NewReader(string(encode(t, name, text)))))
		if err != nil || string(got) != text {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

// Jobs of users state these names, so none may go. The bytes are those of Python's codecs.
func TestNoNameIsLost(t *testing.T) {
	for _, c := range []struct{ names, encoded, want string }{
		{"utf-8 UTF8 ascii us-ascii utf-8-sig utf_8 unicode-1-1-utf-8", "é", "é"},
		{"utf-16 utf16 UTF-16LE utf16le utf-16-le utf_16 utf_16le ucs-2 unicode", "\xe9\x00", "é"},
		{"utf-16be utf16be utf-16-be utf_16be", "\x00\xe9", "é"},
		{"windows-1252 Windows_1252 cp1252 x-cp1252 latin1 latin-1 latin_1 l1 ISO-8859-1 iso8859_1 iso_8859-1 cp819",
			"\xe9\x80", "é€"},
		{"iso-8859-15 iso8859_15 l9", "\xa4", "€"},
		{"windows-1250 cp1250", "\xe6", "ć"}, {"iso-8859-2 latin2", "\xb9", "š"},
		{"windows-1251 cp1251", "\xe6", "ж"}, {"koi8-r koi8_r koi8-u", "\xd6", "ж"}, {"iso-8859-5 cyrillic", "\xd6", "ж"},
		{"cp866 ibm866 866", "\xa6", "ж"}, {"cp855", "\xe9", "ж"}, {"x-mac-cyrillic", "\xe6", "ж"},
		{"windows-1253 cp1253 iso-8859-7 greek", "\xe1", "α"}, {"windows-1254 cp1254 iso-8859-9 latin5", "\xfd", "ı"},
		{"windows-1255 cp1255 iso-8859-8", "\xe0", "א"}, {"windows-1256 cp1256 iso-8859-6", "\xc7", "ا"},
		{"windows-1257 cp1257 iso-8859-13", "\xe2", "ā"}, {"windows-1258 cp1258", "\xf0", "đ"},
		{"windows-874 tis-620", "\xa1", "ก"},
		{"cp850 ibm850 850", "\xd5", "ı"}, {"cp858", "\xd5", "€"}, {"cp437 ibm437 437", "\x9b", "¢"},
		{"cp865", "\x9b", "ø"}, {"cp852 ibm852 852", "\x86", "ć"},
		{"macintosh mac macroman mac-roman mac_roman", "\x8e", "é"},
		{"shift_jis shift-jis sjis cp932 ms932 windows-31j", "\x93\x8c", "東"}, {"euc-jp euc_jp", "\xc5\xec", "東"},
		{"iso-2022-jp", "\x1b$BEl\x1b(B", "東"}, {"gbk gb2312 gb18030 cp936", "\xb1\xb1", "北"},
		{"big5 big5-hkscs cp950", "\xa5\x5f", "北"}, {"euc-kr euc_kr cp949 ks_c_5601-1987", "\xbc\xad", "서"},
	} {
		for name := range strings.FieldsSeq(c.names) {
			set, err := New(name)
			if got := string(set.Decode([]byte(c.encoded))); err != nil || got != c.want {
				t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
			}
		}
	}
}

func TestOnlyUTF8PassesWithoutAName(t *testing.T) {
	for _, c := range []struct{ head, declared, want string }{
		{"id\nKöln\n", "windows-1250", ""},
		{"id,flag\n1,\x01\n2,\x00\n3,\x00\n", "", ""}, // bits of MySQL
		{"1,\x00\n2,\x00\n", "", ""},
		{"1,\x00,\x00,Ann\n2,\x00,\x00,Li\n", "", ""},
		{texts["german"] + "caf\xe9\n", "", ""}, // a bad record
		{"id\nY\xfdld\xfdz\n", "", "line 2 is not UTF-8: load it alone with its encoding, as in --encoding"},
		{"id\r1\rBabi\xe6\r", "Windows-1250", "line 3 is not UTF-8: load it alone with its encoding, as in " +
			"--encoding windows-1250,"},
		{"id\nBabi\xe6\n", "utf-8", "--encoding windows-1252"},
		{"id\nBabi\xe6\n", "klingon", "--encoding windows-1252"},
		{string(encode(t, "utf-16le", texts["russian"])), "", "--encoding utf-16le"},
		{string(encode(t, "utf-16be", texts["japan"])), "", "--encoding utf-16be"},
		{string(encode(t, "utf-16be", `{"a":1}`)), "", "--encoding utf-16be"},
	} {
		err := CheckHead([]byte(c.head), true, Hint{Declared: c.declared})
		if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%q: got %v, want %q", c.head, err, c.want)
		}
	}
	if err := CheckHead([]byte("a\n東")[:4], false, Hint{}); err != nil {
		t.Errorf("a head that ends within a character: %v", err)
	}
}

func TestSmallFilesFollowTheirMark(t *testing.T) {
	for _, text := range []string{"é\n", "\ufeffé\n", "\xff\xfe\xe9\x00\n\x00", "\xfe\xff\x00\xe9\x00\n",
		"\xff\xfe\x00\x00\xe9\x00\x00\x00\n\x00\x00\x00"} {
		if got, err := Text([]byte(text)); err != nil || string(got) != "é\n" {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
	}
	for _, text := range []string{"a\n\xe9\n", "a\nb\x00\n", "\xff\xfea\x00\n\x00b"} {
		if _, err := Text([]byte(text)); err == nil || !strings.HasPrefix(err.Error(), "line 2 ") {
			t.Errorf("%q: got %v, want an error for line 2", text, err)
		}
	}
}

func TestASCIIExaminesEveryByte(t *testing.T) {
	text := []byte(strings.Repeat("\x7f", 2*32+8+3))
	for i := range text {
		text[i] = 0x80
		if ASCII(text) || !ASCII(text[:i]) {
			t.Errorf("byte %d is the first that is not ASCII: %t with it, %t without", i, ASCII(text), ASCII(text[:i]))
		}
		text[i] = 0x7f
	}
}

// The bytes are those of Python's codecs. Each text has a letter that Windows has added to the national standard.
func TestAsianCodePagesOfWindows(t *testing.T) {
	for _, c := range []struct{ name, encoded, want string }{
		{"cp932", "\x93\x8c\x8b\x9e\x87\x40", "東京①"},
		{"cp936", "\xb1\xb1\xbe\xa9\x81\x40", "北京丂"},
		{"cp949", "\xbc\xad\xbf\xef\x8c\x63", "서울똠"},
		{"cp950", "\xa5\x78\xa5\x5f\xa3\xe1", "台北€"},
	} {
		set, err := New(c.name)
		if err != nil {
			t.Fatal(err)
		}
		if got := string(set.Decode([]byte(c.encoded))); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
