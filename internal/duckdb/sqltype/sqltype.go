// Package sqltype reads the names that DuckDB gives to types, such as STRUCT(a HUGEINT, b ENUM('x', 'y')[]).
package sqltype

import (
	"fmt"
	"slices"
	"strings"
)

// Type is a type of DuckDB.
type Type struct {
	// Name is the name without arguments, such as DECIMAL, STRUCT or TIMESTAMP WITH TIME ZONE. Lists have the name LIST,
	// and lists of a fixed length ARRAY.
	Name string
	// Arguments is the text in parentheses of types that are not nested, such as "18,3"; of an ARRAY it is the length.
	Arguments string
	// Fields are the parts of a STRUCT, a TUPLE or a UNION, the key and the value of a MAP, and the element of a LIST or
	// an ARRAY.
	Fields []Field
}

// Field is a part of a nested type.
type Field struct {
	Name string // as in SQL, with quotes if it needs them; empty in types other than STRUCT and UNION
	Type Type
}

// Named returns a type without arguments.
func Named(name string) Type { return Type{Name: name} }

// Parse reads a type as DuckDB writes it.
func Parse(text string) (Type, error) {
	p := parser{rest: text}
	t, err := p.parse()
	if err == nil && p.rest != "" {
		err = p.unexpected()
	}
	if err != nil {
		return t, fmt.Errorf("read the type %s: %w", text, err)
	}
	return t, nil
}

// String returns the type in SQL.
func (t Type) String() string {
	switch t.Name {
	case "LIST", "ARRAY":
		return t.Fields[0].Type.String() + "[" + t.Arguments + "]"
	}
	arguments := t.Arguments
	for i, f := range t.Fields {
		if i > 0 {
			arguments += ", "
		}
		if f.Name != "" {
			arguments += f.Name + " "
		}
		arguments += f.Type.String()
	}
	if arguments == "" {
		return t.Name
	}
	return t.Name + "(" + arguments + ")"
}

// Replace returns the type with other types in place of those for which f returns ok. It calls f with a type before its
// parts.
func (t Type) Replace(f func(Type) (as Type, ok bool)) Type {
	if as, ok := f(t); ok {
		t = as
	}
	t.Fields = slices.Clone(t.Fields)
	for i := range t.Fields {
		t.Fields[i].Type = t.Fields[i].Type.Replace(f)
	}
	return t
}

// Has reports whether the type, or a part of it, has one of the names.
func (t Type) Has(names ...string) bool {
	return slices.Contains(names, t.Name) ||
		slices.ContainsFunc(t.Fields, func(f Field) bool { return f.Type.Has(names...) })
}

// parser reads a type from the start of a text.
type parser struct{ rest string }

func (p *parser) unexpected() error {
	if p.rest == "" {
		return fmt.Errorf("it ends too early")
	}
	return fmt.Errorf("unexpected text %q", p.rest)
}

// skip removes a prefix. It returns false if the text has another one.
func (p *parser) skip(prefix string) bool {
	rest, ok := strings.CutPrefix(p.rest, prefix)
	p.rest = rest
	return ok
}

func (p *parser) parse() (t Type, err error) {
	if t.Name, err = p.word(); err != nil {
		return t, err
	}
	if p.skip(" WITH TIME ZONE") {
		t.Name += " WITH TIME ZONE"
	}
	if p.skip("(") {
		switch t.Name {
		case "STRUCT", "TUPLE", "UNION", "MAP":
			err = p.fields(&t)
		default:
			t.Arguments, err = p.arguments()
		}
		if err != nil {
			return t, err
		}
	}
	for p.skip("[") {
		length, rest, ok := strings.Cut(p.rest, "]")
		if !ok {
			return t, p.unexpected()
		}
		p.rest = rest
		name := "LIST"
		if length != "" {
			name = "ARRAY"
		}
		t = Type{Name: name, Arguments: length, Fields: []Field{{Type: t}}}
	}
	return t, nil
}

// fields reads the parts of a nested type and the closing parenthesis.
func (p *parser) fields(t *Type) (err error) {
	for {
		var f Field
		if t.Name != "MAP" && t.Name != "TUPLE" {
			if f.Name, err = p.word(); err != nil {
				return err
			}
			if !p.skip(" ") {
				return p.unexpected()
			}
		}
		if f.Type, err = p.parse(); err != nil {
			return err
		}
		t.Fields = append(t.Fields, f)
		if p.skip(")") {
			return nil
		}
		if !p.skip(", ") {
			return p.unexpected()
		}
	}
}

// word reads a name, in quotes or without.
func (p *parser) word() (string, error) {
	var n int
	if strings.HasPrefix(p.rest, `"`) {
		n = quoted(p.rest)
	} else {
		n = strings.IndexAny(p.rest+" ", ` ()[],'"`)
	}
	if n <= 0 {
		return "", p.unexpected()
	}
	word := p.rest[:n]
	p.rest = p.rest[n:]
	return word, nil
}

// arguments reads up to the closing parenthesis, which is not part of the result.
func (p *parser) arguments() (string, error) {
	for i := 0; i < len(p.rest); i++ {
		switch p.rest[i] {
		case '\'', '"':
			n := quoted(p.rest[i:])
			if n < 0 {
				return "", p.unexpected()
			}
			i += n - 1
		case ')':
			text := p.rest[:i]
			p.rest = p.rest[i+1:]
			return text, nil
		}
	}
	return "", p.unexpected()
}

// quoted returns the length of the text in quotes at the start of s, in which two quotes stand for one. It returns -1
// if the text has no end.
func quoted(s string) int {
	for i := 1; i < len(s); i++ {
		if s[i] != s[0] {
			continue
		}
		if i+1 == len(s) || s[i+1] != s[0] {
			return i + 1
		}
		i++
	}
	return -1
}
