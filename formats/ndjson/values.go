package ndjson

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/model"
)

// parser reads objects into the builders of nodes.
type parser struct {
	scanner
	set *settings
	// objectFollows is set after an object that is followed by another one in the same line.
	objectFollows bool
	path          []step
	nulls         int64 // values of the record made null
	cost          int64 // bytes that the elements of its lists take in memory, even if their text is short
	// bad is called with the text of every value that does not fit. It returns nil if the value becomes null, and a
	// *syntaxError if the line as a whole is invalid.
	bad func(b *record.BadRecord, text []byte) error
}

// errDrop stops the parser at a record that is skipped.
var errDrop = errors.New("the record is left out")

// row reads a line as one object whose fields are the columns of root.
func (p *parser) row(root *node) error {
	p.path = p.path[:0]
	k, err := p.next()
	if err != nil {
		return err
	}
	if k != isObject {
		raw, err := p.skip()
		if err != nil {
			return err
		}
		if k == isNull && root.Nullable && cmp.Or(p.set.OnBad, model.BadRecordFail) == model.BadRecordFail {
			return p.end() // a row of nulls, as for DuckDB and Spark; Debezium sends one after each delete
		}
		return p.misfit(root, raw, "is no object: every line must be one")
	}
	if err := p.fields(root); err != nil {
		return err
	}
	p.objectFollows = p.peek() == '{'
	if p.objectFollows {
		return nil
	}
	return p.end()
}

// fields reads an object's fields into the children of n.
func (p *parser) fields(n *node) error {
	n.object++
	guess := 0
	p.i++ // the brace
	for more := !p.accept('}'); more; {
		i, name, err := p.field(n, guess)
		if err != nil {
			return err
		}
		if i < 0 || n.fields[i].rescue {
			err = p.extra(name)
		} else if c := n.fields[i]; n.seen[i] == n.object {
			guess = i + 1
			err = p.duplicate(c)
		} else {
			guess = i + 1
			n.seen[i] = n.object
			if c.unread {
				if _, err = p.skip(); err == nil {
					c.build.AppendNull()
				}
			} else {
				p.path = append(p.path, step{node: c, index: -1})
				if err = p.valueAndCell(c); err != nil {
					err = p.withColumn(err)
				}
				p.path = p.path[:len(p.path)-1]
			}
		}
		if err != nil {
			return err
		}
		more = p.accept(',')
		if !more && !p.accept('}') {
			return p.unexpected("',' or '}'")
		}
	}
	for i, c := range n.fields {
		if n.seen[i] == n.object || c.rescue {
			continue
		}
		if c.Nullable || c.unread {
			c.build.AppendNull()
			continue
		}
		p.path = append(p.path, step{node: c, index: -1})
		if err := p.misfit(c, nil, "is missing, but the column is not nullable"); err != nil {
			return err
		}
		p.path = p.path[:len(p.path)-1]
	}
	return nil
}

// withColumn adds the column to the error of half a character.
func (p *parser) withColumn(err error) error {
	var syntax *syntaxError
	if errors.As(err, &syntax) && syntax.loneSurrogate && syntax.column == "" {
		syntax.column = pathOf(p.path)
	}
	return err
}

// field reads a name and its colon, and returns the position of the field in n, or -1. guess is the position that is
// tried first.
func (p *parser) field(n *node, guess int) (i int, name []byte, err error) {
	p.peek()
	if guess < len(n.fields) {
		if key := n.fields[guess].key; len(key) > 0 && len(p.b)-p.i >= len(key) && string(p.b[p.i:p.i+len(key)]) == key {
			p.i += len(key)
			return guess, nil, nil
		}
	}
	if name, err = p.string(); err != nil {
		return 0, nil, err
	}
	if !p.accept(':') {
		return 0, nil, p.unexpected("':'")
	}
	return n.find(name, guess), name, nil
}

// extra handles a field that the schema lacks.
func (p *parser) extra(name []byte) error {
	field := string(name) // the next string overwrites it
	raw, err := p.skip()
	if err != nil || p.set.IgnoreExtra {
		return err
	}
	b := &record.BadRecord{Column: join(pathOf(p.path), field), Unknown: true,
		Problem: "is a field that the schema does not have, so that its value would be lost; add it to the schema"}
	p.nulls++
	return p.bad(b, raw)
}

// duplicate handles a second value of the same field.
func (p *parser) duplicate(c *node) error {
	raw, err := p.skip()
	if err != nil {
		return err
	}
	p.nulls++
	return p.bad(&record.BadRecord{Column: join(pathOf(p.path), c.Name), Repeated: true,
		Problem: "is a second value of the same field"}, raw)
}

func join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}

// misfit handles a value that does not fit: it becomes null, or the error ends the record. The value was
// consumed before.
func (p *parser) misfit(n *node, raw []byte, why string) error {
	return p.reject(n, raw, &record.BadRecord{Problem: why})
}

// reject is misfit with the description of the value.
func (p *parser) reject(n *node, raw []byte, b *record.BadRecord) error {
	b.Column = pathOf(p.path)
	if err := p.bad(b, raw); err != nil {
		return err
	}
	if !n.Nullable {
		b.Problem += ", and cannot become null: it is not nullable"
		return &notNull{b}
	}
	if n.build != nil { // the root has none
		n.build.AppendNull()
	}
	p.nulls++
	return nil
}

// notNull is the error of a bad value that should become null in a column that is not nullable.
type notNull struct{ bad *record.BadRecord }

func (e *notNull) Error() string { return e.bad.Error() }

// value reads a value into n.
func (p *parser) value(n *node) error {
	k, err := p.next()
	if err != nil {
		return err
	}
	if k == isNull {
		return p.null(n)
	}
	switch {
	case n.shape == rawJSON, n.shape == text && k != isString:
		raw, err := p.skip()
		if err != nil {
			return err
		}
		return p.add(n, raw)
	case n.shape == object && k == isObject:
		n.build.(*array.StructBuilder).Append(true) //nolint:errcheck // of this shape
		return p.fields(n)
	case n.shape == mapping && k == isObject:
		return p.mapping(n)
	case n.shape == list && k == isList:
		return p.elements(n)
	case k == isString && n.append != nil:
		s, err := p.string()
		if err != nil {
			return err
		}
		return p.addString(n, s)
	case k == isNumber && n.takesNumbers():
		s, err := p.number()
		if err != nil {
			return err
		}
		return p.add(n, s)
	case n.shape == word && k == isBool:
		v, err := p.literal()
		if err == nil {
			n.build.(*array.BooleanBuilder).Append(v) //nolint:errcheck // of this shape
		}
		return err
	}
	raw, err := p.skip()
	if err != nil {
		return err
	}
	return p.misfit(n, raw, fmt.Sprintf("is not a %s", n.describe()))
}

// add appends the text of a value.
func (p *parser) add(n *node, s []byte) error {
	if err := n.append(s); err != nil {
		return p.reject(n, s, &record.BadRecord{Problem: fmt.Sprintf("%s: the column has the type %s", err, n.describe()),
			Code: textvalue.NeedsType(err)})
	}
	return nil
}

// addString appends the text of a string. Inference keeps a number in a string as text.
func (p *parser) addString(n *node, s []byte) error {
	if n.refusesStrings {
		if _, err := textvalue.ParseFloat64(s); err == nil && textvalue.Classify(s, nil) != textvalue.FormNaN {
			return p.reject(n, s, &record.BadRecord{Code: true,
				Problem: "is a string, not a number: the column has the type " + n.describe()})
		}
	}
	return p.add(n, s)
}

func (p *parser) null(n *node) error {
	if err := p.word("null"); err != nil {
		return err
	}
	if !n.Nullable {
		return p.misfit(n, []byte("null"), "stands where null is not allowed")
	}
	n.build.AppendNull()
	return nil
}

func (p *parser) elements(n *node) error {
	if n.size >= 0 {
		if ok, err := p.count(n); !ok {
			return err
		}
	}
	n.build.(array.ListLikeBuilder).Append(true) //nolint:errcheck // of this shape
	_, err := p.list(func(i int) error {
		if err := p.addCost(n.fields[0]); err != nil {
			return err
		}
		p.path = append(p.path, step{node: n.fields[0], index: i})
		err := p.value(n.fields[0])
		p.path = p.path[:len(p.path)-1]
		return err
	})
	return err
}

// addCost counts the memory of a value whose text can be much shorter than its Arrow form, such as the null
// of a struct with many fields.
func (p *parser) addCost(n *node) error {
	p.cost += n.width
	if p.cost > maxCost*int64(p.set.limits.RecordBytes) {
		return fmt.Errorf("an object becomes more than %d times larger than a record may be: its lists hold too many values of a wide type", maxCost)
	}
	return nil
}

// maxCost is how many times larger than the longest record an object may become.
const maxCost = 16

// count looks ahead and reports whether a list has the number of elements that its type requires. If not,
// the list was consumed.
func (p *parser) count(n *node) (ok bool, err error) {
	start := p.i
	count, err := p.list(func(int) error { return p.skipTo(p.maxNesting) })
	if err != nil {
		return false, err
	}
	if count == n.size {
		p.i = start
		return true, nil
	}
	return false, p.misfit(n, p.b[start:p.i], fmt.Sprintf("has %d elements instead of %d", count, n.size))
}

func (p *parser) mapping(n *node) error {
	n.build.(*array.MapBuilder).Append(true) //nolint:errcheck // of this shape
	key, value := n.fields[0], n.fields[1]
	return p.object(func(name []byte) error {
		if err := p.addCost(value); err != nil {
			return err
		}
		p.path = append(p.path, step{node: key, index: -1, key: p.name})
		defer func() { p.path = p.path[:len(p.path)-1] }()
		if err := key.append(name); err != nil {
			raw, serr := p.skip()
			if serr != nil {
				return serr
			}
			p.nulls++ // a pair without a key cannot be stored
			return p.bad(&record.BadRecord{Column: pathOf(p.path),
				Problem: fmt.Sprintf("belongs to a key that %s: the keys have the type %s", err, key.describe())}, raw)
		}
		return p.value(value)
	})
}
