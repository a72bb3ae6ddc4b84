package filenames

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Template is a pattern with placeholders, such as landing/{year}/{month}/*.json. A placeholder matches as * does, and
// the text that it matches is the value of a column. Braces around anything but a name, and after a '\', are ordinary
// characters.
type Template struct {
	parts []templatePart
	// dirs reports that only directories are selected, because the pattern ends with '/'.
	dirs bool
}

// templatePart is the text between two '/': patterns[0], the placeholder names[0], patterns[1], and so on.
type templatePart struct {
	text     string
	patterns []string
	names    []string
}

// Value is the text that a placeholder has matched.
type Value struct {
	Column, Text string
	// Level is the number of the '/' in the path before the text.
	Level int
}

// token matches a placeholder, and what can contain braces that are none: an escaped character and a class.
var token = regexp.MustCompile(`\\.|\[(?:\\.|[^\]\\])*\]|\{[\pL_][\pL\pN_]*\}`)

// ParseTemplate parses an input. ok is false if it has no placeholder.
func ParseTemplate(input string) (t Template, ok bool) {
	if !strings.Contains(input, "{") {
		return t, false
	}
	input, t.dirs = strings.CutSuffix(input, "/")
	for text := range strings.SplitSeq(input, "/") {
		p := templatePart{text: text}
		from := 0
		for _, at := range token.FindAllStringIndex(text, -1) {
			if text[at[0]] == '{' {
				p.patterns = append(p.patterns, text[from:at[0]])
				p.names = append(p.names, text[at[0]+1:at[1]-1])
				from, ok = at[1], true
			}
		}
		p.patterns = append(p.patterns, text[from:])
		t.parts = append(t.parts, p)
	}
	return t, ok
}

// Pattern returns the input with * for each placeholder. Placeholders remain in the directories at the beginning for
// which exists, which may be nil, is true: their names contain braces. The error is for placeholders whose values
// cannot be determined.
func (t Template) Pattern(exists func(dir string) bool) (string, error) {
	var texts, names []string
	for _, p := range t.parts {
		literal := len(p.names) == 0
		if !literal && len(names) == 0 && exists != nil {
			literal = exists(strings.Join(append(slices.Clip(texts), p.text), "/"))
		}
		if literal {
			texts = append(texts, p.text)
			continue
		}
		for i, name := range p.names {
			before, after := p.patterns[i], p.patterns[i+1]
			followsPlaceholder := i > 0 && before == ""
			if followsPlaceholder || strings.HasSuffix(before, "*") || strings.HasPrefix(after, "*") {
				return "", fmt.Errorf("{%s} is next to * or another placeholder, so its value has no certain end: put the text that separates them in between, as in {day}_*.json", name)
			}
			if slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) }) {
				return "", fmt.Errorf("{%s} occurs twice: replace one of them by *, or by another name", name)
			}
			names = append(names, name)
		}
		texts = append(texts, strings.Join(p.patterns, "*"))
	}
	if t.dirs {
		texts = append(texts, "")
	}
	return strings.Join(texts, "/"), nil
}

// Values returns the values of the placeholders in the path of a file; ok is false if the template does not select the
// file. Where several divisions of a path are possible, earlier placeholders and "**" match as little as possible. A
// name that is the text of the template itself, braces included, has no values.
func (t Template) Values(file string) (values []Value, ok bool) {
	names := strings.Split(file, "/")
	if t.dirs {
		names = names[:len(names)-1]
	}
	return matchParts(t.parts, names, 0, nil)
}

// matchParts matches the rest of a path, whose first name has a level.
func matchParts(parts []templatePart, names []string, level int, values []Value) ([]Value, bool) {
	switch {
	case len(parts) == 0:
		return values, true // a directory selects all files below it
	case parts[0].text == AllLevels:
		for skip := range len(names) + 1 {
			if all, ok := matchParts(parts[1:], names[skip:], level+skip, values); ok {
				return all, true
			}
		}
		return nil, false
	case len(names) == 0:
		return nil, false
	}
	p := &parts[0]
	if ok := p.text == names[0] || matches(p.text, names[0]); !ok {
		before := len(values)
		values, ok = matchName(p.patterns, p.names, names[0], values)
		if !ok {
			return nil, false
		}
		for i := before; i < len(values); i++ {
			values[i].Level = level
		}
	}
	return matchParts(parts[1:], names[1:], level+1, values)
}

// matchName adds the values of the placeholders in one name.
func matchName(patterns, columns []string, name string, values []Value) ([]Value, bool) {
	if len(columns) == 0 {
		return values, matches(patterns[0], name)
	}
	rest := strings.Join(patterns[1:], "*")
	for from := range name + "/" { // each position between characters, and the end
		if !matches(patterns[0], name[:from]) {
			continue
		}
		for n := range name[from:] + "/" {
			if to := from + n; matches(rest, name[to:]) {
				values = append(values, Value{Column: columns[0], Text: name[from:to]})
				return matchName(patterns[1:], columns[1:], name[to:], values)
			}
		}
	}
	return nil, false
}

// matches is path.Match. A wrong pattern matches nothing; listing it returns the error.
func matches(pattern, name string) bool {
	ok, _ := path.Match(pattern, name)
	return ok
}
