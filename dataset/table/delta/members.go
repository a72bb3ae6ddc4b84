package delta

import (
	"encoding/json"
	"strings"
)

// jsonText is the text of a JSON value. Its methods find one statistic without decoding the others, which would take
// most of the time of a large log. They return nothing for a value that is missing or cut.
type jsonText string

// member returns the value of a name in an object.
func (t jsonText) member(name string) jsonText {
	rest, isObject := strings.CutPrefix(strings.TrimSpace(string(t)), "{")
	for isObject && rest != "" {
		var key, value jsonText
		key, rest = cutValue(rest)
		value, rest = cutValue(rest)
		if text, ok := key.text(); ok && text == name {
			return value
		}
	}
	return ""
}

// members returns all values of an object by their names.
func (t jsonText) members() map[string]jsonText {
	all := map[string]jsonText{}
	rest, isObject := strings.CutPrefix(strings.TrimSpace(string(t)), "{")
	for isObject && rest != "" {
		var key, value jsonText
		key, rest = cutValue(rest)
		value, rest = cutValue(rest)
		if name, ok := key.text(); ok {
			all[name] = value
		}
	}
	return all
}

// cutValue returns the first key or value of a text, and what follows its delimiter.
func cutValue(text string) (value jsonText, rest string) {
	depth, quoted := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '{' || c == '[':
			depth++
		case depth > 0:
			if c == '}' || c == ']' {
				depth--
			}
		case c == ',' || c == ':' || c == '}':
			return jsonText(strings.TrimSpace(text[:i])), text[i+1:]
		}
	}
	return "", ""
}

// text returns a string or a number as text.
func (t jsonText) text() (text string, ok bool) {
	switch raw := string(t); {
	case raw == "":
		return "", false
	case raw[0] != '"':
		return raw, strings.IndexByte("-0123456789", raw[0]) >= 0
	case !strings.Contains(raw, `\`):
		return strings.CutSuffix(raw[1:], `"`)
	default:
		var unescaped string
		err := json.Unmarshal([]byte(raw), &unescaped)
		return unescaped, err == nil
	}
}
