// Package yamlfile prepares a file that a user has written for the parser of YAML.
package yamlfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// errSecondDocument is the error for a file of which the parser would read only the first part.
var errSecondDocument = errors.New("a second document begins")

// Prepare returns the text of a file so that the parser reads it rightly, with the same line numbers. It refuses a file
// with several documents. Mistakes in the first one are left to the parser.
func Prepare(text []byte) ([]byte, error) {
	if json.Valid(text) {
		text = jsonString.ReplaceAllFunc(text, requote)
		return bytes.ReplaceAll(text, []byte("\t"), []byte(" ")), nil // YAML does not indent with tabs
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	if decoder.Decode(new(yaml.Node)) != nil {
		return text, nil //nolint:nilerr // the caller's parser meets the same mistake
	}
	for {
		var next yaml.Node
		switch err := decoder.Decode(&next); {
		case errors.Is(err, io.EOF):
			return text, nil
		case err != nil: // its text can quote a secret
			return nil, fmt.Errorf("%w after the first one, and a file can have only one: remove it", errSecondDocument)
		case next.Content[0].ShortTag() != "!!null": // a file may end with ---
			return nil, fmt.Errorf("line %d: %w, and a file can have only one: move it to a file of its own, or remove "+
				"the --- before it", next.Content[0].Line, errSecondDocument)
		}
	}
}

var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// requote writes a string of JSON with the escapes of Go, which YAML has too. The parser knows neither \/ nor the
// surrogate pairs that stand for one character.
func requote(quoted []byte) []byte {
	var s string
	if json.Unmarshal(quoted, &s) != nil || strings.ContainsRune(s, utf8.RuneError) {
		return quoted // the parser refuses half of a pair, which package json has replaced
	}
	return []byte(strconv.Quote(s))
}
