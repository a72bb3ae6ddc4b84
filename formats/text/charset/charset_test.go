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
	"french":  "id;nom;ville\n1;Hélène;Orléans\n2;François;Besançon\n3;Noël;Nîmes\n",
	"spanish": "id;nombre\n1;José Muñoz\n2;Ángel Peña\n3;María Ibáñez\n",
	"size":    "Größe;n° client\n1;a\n", "single": "id,name\n1,caf\u00e9\n",
	"euro":    "id;Preis\n1;5 €\n2;7 €\n",
	"czech":   "id;jméno\n1;Přemysl Dvořák\n2;Jiří Novák\n3;Věra Nováčková\n4;Zdeněk Růžička\n",
	"polish":  "id;miasto\n1;Łódź\n2;Częstochowa\n3;Gdańsk\n4;Świętochłowice\n",
	"russian": "id;город\n1;Москва\n2;Новосибирск\n3;Екатеринбург\n",
	"greek":   "id;πόλη\n1;Αθήνα\n2;Θεσσαλονίκη\n",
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

func TestEncodingsAreFound(t *testing.T) {
	for _, c := range []struct{ text, written, want string }{
		{"german", "utf-8", UTF8}, {"german", "windows-1252", Windows1252}, {"french", "windows-1252", Windows1252},
		{"spanish", "windows-1252", Windows1252},
		{"single", "windows-1252", Windows1252}, {"size", "windows-1252", Windows1252}, {"euro", "windows-1252", Windows1252},
		{"german", "utf-16le", utf16le}, {"russian", "utf-16le", utf16le}, {"russian", "utf-16be", utf16be},
		{"japan", "utf-16le", utf16le},
		{"czech", "windows-1250", ""}, {"polish", "windows-1250", ""}, {"russian", "windows-1251", ""},
		{"russian", "koi8-r", ""}, {"greek", "windows-1253", ""},
		{"german", "macintosh", "macintosh"}, {"japan", "shift_jis", ""}, {"japan", "utf-8", UTF8},
	} {
		got := Find(encode(t, c.written, texts[c.text]), true)
		if got.Name != c.want {
			t.Errorf("%s in %s: found %+v, want %q", c.text, c.written, got, c.want)
		}
		if c.want == "" && !contains(got.Likely, c.written) {
			t.Errorf("%s in %s: %v are named as likely", c.text, c.written, got.Likely)
		}
	}
}

// TestZeroBytesAreNoEncoding finds UTF-8 if some values are zero bytes, as those of bit(1) in exports of MySQL.
func TestZeroBytesAreNoEncoding(t *testing.T) {
	for _, text := range []string{"id,flag\n1,\x01\n2,\x00\n3,\x00\n", "1,\x00,Ann\n2,\x00,Li\n3,\x00,Zoe\n"} {
		if got := Find([]byte(text), true); got.Name != UTF8 {
			t.Errorf("%q: found %+v", text, got)
		}
	}
}

// TestSingleWrongBytesAreNoEncoding finds UTF-8 if a text has few letters in another encoding.
func TestSingleWrongBytesAreNoEncoding(t *testing.T) {
	if got := Find([]byte(texts["german"]+"caf\xe9\n"), true); got.Name != UTF8 {
		t.Errorf("found %+v", got)
	}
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

func TestInvalidTextsAreErrors(t *testing.T) {
	for name, text := range map[string]string{"utf-16le": "a\x00\x00\xd8b\x00", "utf-16be": "\x00a\x00",
		"shift_jis": "ab\x81\x20\xff\xff"} {
		set, err := New(name)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(set.Reader(strings.NewReader(text))); err == nil {
			t.Errorf("%s: %q was read as %q", name, text, got)
		}
	}
	if _, err := New("klingon"); err == nil {
		t.Error("an unknown encoding was accepted")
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
