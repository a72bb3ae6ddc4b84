package hive

import (
	"path"
	"strings"

	"github.com/sluice-engine/sluice/storage/filenames"
)

// Templates are the inputs of a job that have placeholders, such as landing/{year}/*.json.
type Templates []filenames.Template

// TemplatesOf returns the templates among absolute inputs.
func TemplatesOf(inputs []string) (all Templates) {
	for _, in := range inputs {
		if t, ok := filenames.ParseTemplate(in); ok {
			all = append(all, t)
		}
	}
	return all
}

// Apply returns the relative path of a file with a directory column=value for each placeholder of the first template
// that selects the file. So the values are read like those in the names of real directories. file is the absolute path.
func (all Templates) Apply(file, relPath string) string {
	for _, v := range all.Values(file) {
		text, null, known := Value(relPath, v.Column)
		inPath := known && (text == v.Text || null || text == unescape(v.Text))
		if !inPath { // day={day} is one column
			relPath = With(relPath, v.Column, v.Text)
		}
	}
	return relPath
}

// Values returns the values of the first template that selects a file, whose path is absolute.
func (all Templates) Values(file string) []filenames.Value {
	for _, t := range all {
		if values, ok := t.Values(file); ok {
			return values
		}
	}
	return nil
}

// With returns the relative path of a file with one more directory, which has a value for a column. The empty value is
// null. No such directory exists, so the length of its name has no limit. Bytes that are not UTF-8 are stored as %XX in
// the value, because readers refuse such text.
func With(relPath, column, value string) string {
	dir, name := path.Split(relPath)
	b := append(AppendEscaped([]byte(dir), []byte(column)), '=')
	switch value {
	case "":
		b = append(b, DefaultPartition...)
	case DefaultPartition:
		b = append(append(b, "%5F"...), DefaultPartition[1:]...)
	default:
		b = AppendEscaped(b, []byte(asText(value)))
	}
	return string(b) + "/" + name
}

// asText writes the bytes that are not UTF-8 as %XX.
func asText(s string) string {
	var b strings.Builder
	for i, r := range s {
		if r == '\uFFFD' && !strings.HasPrefix(s[i:], "\uFFFD") {
			b.Write(AppendEscaped(nil, []byte{s[i]}))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}
