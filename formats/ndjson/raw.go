package ndjson

import (
	"bytes"
	"encoding/json"
	"unicode/utf8"
)

// isJSON reports whether a text is one value of JSON. As in the columns of a file, numbers can be NaN or infinite.
func isJSON(text []byte) bool {
	s := scanner{b: text, maxNesting: maxDepth, nan: true}
	// Only the slower package json accepts any depth, and half a character.
	return ((s.skipTo(maxDepth) == nil && s.end() == nil) || json.Valid(text)) && utf8.Valid(text)
}

// isScalar reports whether a text is a number or a string without spaces around it, which most values are.
func isScalar(text []byte) bool {
	s := scanner{b: text}
	var err error
	switch {
	case len(text) == 0:
		return false
	case text[0] == '"' && utf8.Valid(text):
		_, err = s.string()
	case text[0]-'0' <= 9:
		_, err = s.number()
	}
	return err == nil && s.i == len(text)
}

// appendJSON appends a text of JSON on one line. It returns false for other texts, and for null.
func appendJSON(dst, text []byte) ([]byte, bool) {
	if isScalar(text) {
		return append(dst, text...), true
	}
	if !isJSON(text) {
		return dst, false
	}
	start := len(dst)
	if bytes.IndexByte(text, '\n') < 0 && bytes.IndexByte(text, '\r') < 0 {
		dst = append(dst, text...)
	} else {
		dst = appendCompact(dst, text)
	}
	return dst, string(dst[start:]) != "null"
}

// appendCompact appends valid JSON without the spaces between its parts.
func appendCompact(dst, text []byte) []byte {
	quoted, escaped := false, false
	for _, c := range text {
		if quoted || c > ' ' {
			dst = append(dst, c)
		}
		if c == '"' && !escaped {
			quoted = !quoted
		}
		escaped = c == '\\' && !escaped
	}
	return dst
}
