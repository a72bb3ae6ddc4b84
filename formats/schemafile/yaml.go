package schemafile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"go.yaml.in/yaml/v3"

	"github.com/sluice-engine/sluice/formats/inputerr"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/internal/yamlfile"
)

// document is a schema in YAML.
type document struct {
	Columns []column
}

type column struct {
	Name     string // as it is written, also if it is yes or 01
	Type     string
	Nullable *bool // true if missing
	Comment  string
}

// ParseYAML reads a schema. Unknown keys are errors, so that a misspelt key is reported.
func ParseYAML(b []byte) (_ *arrow.Schema, err error) {
	defer inputerr.RecoverInto(&err, "reading YAML")
	if b, err = yamlfile.Prepare(b); err != nil {
		return nil, err
	}
	var doc document
	decoder := yaml.NewDecoder(bytes.NewReader(b))
	decoder.KnownFields(true)
	if err := decoder.Decode(&doc); err != nil && !errors.Is(err, io.EOF) {
		if wrong, ok := errors.AsType[*yaml.TypeError](err); ok {
			err = errors.New(strings.ReplaceAll(wrong.Errors[0], "type schemafile.", "a "))
		}
		return nil, fmt.Errorf("%w; want columns: [{name: id, type: bigint, nullable: false}, ...]", err)
	}
	if len(doc.Columns) == 0 {
		return nil, fmt.Errorf("it has no columns; want columns: [{name: id, type: bigint, nullable: false}, ...]")
	}
	if len(doc.Columns) > sqltype.MaxColumns {
		return nil, fmt.Errorf("it has %d columns, more than the limit of %d", len(doc.Columns), sqltype.MaxColumns)
	}
	fields := make([]arrow.Field, len(doc.Columns))
	seen := map[string]int{}
	for i, c := range doc.Columns {
		f, err := c.field(i + 1)
		if err != nil {
			return nil, err
		}
		if seen[f.Name] > 0 {
			return nil, fmt.Errorf("columns %d and %d are both named %q", seen[f.Name], i+1, f.Name)
		}
		seen[f.Name] = i + 1
		fields[i] = f
	}
	return arrow.NewSchema(fields, nil), nil
}

func (c column) field(place int) (arrow.Field, error) {
	switch {
	case c.Name == "":
		return arrow.Field{}, fmt.Errorf("column %d has no name", place)
	case c.Type == "":
		return arrow.Field{}, fmt.Errorf("column %q has no type", c.Name)
	}
	dt, err := sqltype.Parse(c.Type)
	if err != nil {
		return arrow.Field{}, fmt.Errorf("column %q: %w", c.Name, err)
	}
	return arrow.Field{Name: c.Name, Type: dt, Nullable: c.Nullable == nil || *c.Nullable}, nil
}

// FormatYAML writes a schema so that ParseYAML reads it, one column a line. Types without an SQL
// name get the name of the nearest type (sqltype.Name).
func FormatYAML(sc *arrow.Schema) string {
	var b strings.Builder
	b.WriteString("columns:\n")
	for _, f := range sc.Fields() {
		fmt.Fprintf(&b, "- {name: %s, type: %s", quote(f.Name), quote(sqltype.Name(f.Type)))
		if !f.Nullable {
			b.WriteString(", nullable: false")
		}
		b.WriteString("}\n")
	}
	return b.String()
}

// quote writes a text in double quotes, with Go's escapes, which YAML has too. A plain word that YAML reads as a text
// stays without quotes.
func quote(s string) string {
	plain := s != ""
	for _, c := range []byte(s) {
		lower := c >= 'a' && c <= 'z'
		plain = plain && (c == '_' || lower)
	}
	switch s {
	case "null", "true", "false", "yes", "no", "on", "off", "y", "n":
		plain = false
	}
	if plain {
		return s
	}
	return strconv.Quote(s)
}
