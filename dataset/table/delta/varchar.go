package delta

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lazy"
)

// declaredTypeKey is the key in the metadata of a field that has its type in Spark's SQL, such as
// array<varchar(10)>, if that contains char or varchar. The schema has the type string in their place.
const declaredTypeKey = "__CHAR_VARCHAR_TYPE_STRING"

var (
	varcharType = lazy.Regexp(`(?i)^varchar\(\s*(\d{1,9})\s*\)$`)
	limitedType = lazy.Regexp(`(?i)char\s*\(`)
)

// setLengths sets MaxLength in the leaves of a field that are declared as varchar. The error is a declaration that new
// rows cannot be checked against. That includes char, whose values Spark pads with spaces.
func setLengths(f *table.Field, from *structField, path string) error {
	text, has := from.Metadata[declaredTypeKey]
	var declared string
	if !has || (json.Unmarshal(text, &declared) == nil && limit(f, declared)) {
		return nil
	}
	f.Padded = declared
	return fmt.Errorf("the column %q has a constraint on its length other than varchar (%s is %q)", path,
		declaredTypeKey, declared)
}

// limit applies a declared type to a field. It returns false if the type has a limit that it cannot apply.
func limit(f *table.Field, declared string) bool {
	declared = strings.TrimSpace(declared)
	if !limitedType().MatchString(declared) {
		return true
	}
	if length := varcharType().FindStringSubmatch(declared); length != nil && f.Type.Kind == table.String {
		n, _ := strconv.Atoi(length[1]) // digits
		if f.MaxLength == nil || n < *f.MaxLength {
			f.MaxLength = &n // a field and the struct around it can both have a declaration
		}
		return true
	}
	name, inner, _ := strings.Cut(declared, "<")
	inner, closed := strings.CutSuffix(inner, ">")
	kind := map[string]table.Kind{"struct": table.Struct, "array": table.List, "map": table.Map}[strings.ToLower(name)]
	parts := splitOutside(inner, ',')
	if !closed || kind != f.Type.Kind || (kind != table.Struct && len(parts) != len(f.Fields)) {
		return false
	}
	for i, part := range parts {
		if kind == table.Struct && !limitMember(f.Fields, part) {
			return false
		}
		if kind != table.Struct && !limit(&f.Fields[i], part) {
			return false
		}
	}
	return true
}

// limitMember is limit for a declaration such as city:varchar(40) among the fields of a struct.
func limitMember(fields []table.Field, declared string) bool {
	if !limitedType().MatchString(declared) {
		return true
	}
	parts := splitOutside(declared, ':')
	name := strings.TrimSpace(parts[0])
	if quoted := len(name) >= 2 && name[0] == '`'; quoted {
		name = strings.ReplaceAll(name[1:len(name)-1], "``", "`")
	}
	f := table.FieldNamed(fields, name)
	return f != nil && len(parts) == 2 && limit(f, parts[1])
}

// splitOutside splits a text at the separators that are outside of brackets and backticks.
func splitOutside(text string, separator rune) (parts []string) {
	var depth, start int
	quoted := false
	for i, c := range text {
		switch {
		case c == '`':
			quoted = !quoted
		case quoted:
		case c == '<' || c == '(':
			depth++
		case c == '>' || c == ')':
			depth--
		case c == separator && depth == 0:
			parts = append(parts, text[start:i])
			start = i + 1
		}
	}
	return append(parts, text[start:])
}
