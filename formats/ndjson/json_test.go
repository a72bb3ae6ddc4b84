package ndjson

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"
)

// valid reports what the scanner thinks of a line, and the first string in it.
func valid(line []byte) error {
	s := scanner{b: line, maxNesting: 1000}
	if _, err := s.skip(); err != nil {
		return err
	}
	return s.end()
}

func FuzzScannerAgreesWithEncodingJSON(f *testing.F) {
	for _, s := range []string{`{"a":[1,-2.5e+10,true,false,null],"b":{"c":"x\u00e9\ud83d\ude00\n"}}`, `"\ud800"`, `[01]`,
		`1.`, `-`, `{"a" : 1 , }`, `nul`, ` {} `, `""`, "\"\x01\"", "\"a\tb\"",
		`"0123456789abcdef\"0123456789"`, "\"ü0123456\u2028\"", `[[[]]]`, `"\q"`, `"\u12"`, "\x00"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		if !utf8.Valid(line) {
			return
		}
		err := valid(line)
		if want := json.Valid(line); (err == nil) != want {
			// The one thing that encoding/json lets pass, and changes.
			if want && strings.Contains(err.Error(), "surrogate") {
				return
			}
			t.Fatalf("%q: %v, but encoding/json says %t", line, err, want)
		}
		s := scanner{b: line}
		if k, err := s.next(); err != nil || k != isString {
			return
		}
		got, err := s.string()
		if err != nil || s.end() != nil {
			return
		}
		var want string
		if err := json.Unmarshal(line, &want); err != nil || string(got) != want {
			t.Fatalf("%q: %q, but encoding/json says %q, %v", line, got, want, err)
		}
	})
}

func TestSyntaxErrorsNameTheByte(t *testing.T) {
	for in, want := range map[string]string{
		``: "it ends where a value is expected at byte 1", `{"a":1`: "it ends where ',' or '}' is expected at byte 7",
		`{"a":x}`: "found 'x' where a value is expected at byte 6",
		`{"a" 1}`: "found '1' where ':' is expected at byte 6", `{a:1}`: "found 'a' where a string is expected at byte 2",
		`[1 2]`: "found '2' where ',' or ']' is expected at byte 4",
		`{} {}`: "found '{' where the end of the line is expected at byte 4", `"x`: "it ends where the rest of a string",
		`"x\`: "it ends where the rest of an escape", `"\x"`: `the escape \x does not exist`,
		`"\u00zz"`: "without four hexadecimal digits", `"\ud800x"`: "lone surrogate", "\"a\nb\"": "control character '\\n'",
		`-x`: "found 'x' where a digit is expected", `1.`: "it ends where a digit", `tru`: "found 't' where a value",
		`[[[1]]]`: "nested too deep",
	} {
		s := scanner{b: []byte(in), maxNesting: 2}
		_, err := s.skip()
		if err == nil {
			err = s.end()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", in, err, want)
		}
	}
}
