package iceberg

import (
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/formats/avro"
)

// avroField is a field of a struct in a manifest or a manifest list, with the id and the name of the specification.
type avroField struct {
	id   int
	name string
}

// projection finds the fields of one kind of struct in the records of one file.
//
// Manifests and their lists follow the rules for data files (specification, "Manifests"): the id identifies a field,
// not its name, position or exact type. Writers differ in all of these. A name counts only if no field has the id,
// because BigQuery gives the keys and values of maps no ids.
type projection struct {
	wanted []avroField
	// at has the position of each wanted field in the records of the type of; -1 if they lack it.
	of     *avro.Type
	at     []int
	values []avro.Value
	// err is the first value that was missing or had an unusable type.
	err error
}

// set selects the record that the other methods read. All fields of a null record are null.
func (p *projection) set(record avro.Value) {
	p.values = record.AppendFields(p.values[:0])
	if len(p.values) == 0 || record.Type() == p.of {
		return
	}
	p.of, p.at = record.Type(), p.at[:0]
	for _, w := range p.wanted {
		i := slices.IndexFunc(p.of.Fields, func(f avro.Field) bool { return f.ID == w.id })
		if i < 0 {
			i = slices.IndexFunc(p.of.Fields, func(f avro.Field) bool { return f.Name == w.name && p.index(f.ID) < 0 })
		}
		p.at = append(p.at, i)
	}
}

func (p *projection) index(id int) int {
	return slices.IndexFunc(p.wanted, func(w avroField) bool { return w.id == id })
}

// value returns the value of a wanted field; null if the record lacks the field.
func (p *projection) value(f avroField) avro.Value {
	if len(p.values) > 0 {
		if i := p.at[p.index(f.id)]; i >= 0 {
			return p.values[i]
		}
	}
	return avro.Value{}
}

func (p *projection) fail(f avroField, problem string) {
	if p.err == nil {
		p.err = fmt.Errorf("the field %s (id %d) %s", f.name, f.id, problem)
	}
}

// require fails for each of some fields that is null.
func (p *projection) require(fields ...avroField) {
	for _, f := range fields {
		if p.value(f).IsNull() {
			p.fail(f, "is missing")
		}
	}
}

// optional returns a value, or nil for null.
func optional[T any](p *projection, f avroField, decode func(avro.Value) (T, bool)) *T {
	v := p.value(f)
	if v.IsNull() {
		return nil
	}
	decoded, ok := decode(v)
	if !ok {
		p.fail(f, "has another type than the specification states")
	}
	return &decoded
}

// number returns an int or a long, or absent for null.
func (p *projection) number(f avroField, absent int64) int64 {
	if n := optional(p, f, avro.Value.Int); n != nil {
		return *n
	}
	return absent
}

// text returns a string or bytes, or "" for null.
func (p *projection) text(f avroField) string {
	if b := optional(p, f, avro.Value.Bytes); b != nil {
		return string(*b)
	}
	return ""
}

// numbers returns a list of ints or longs.
func numbers[T int | int64](p *projection, f avroField) (list []T) {
	for item := range p.value(f).Items() {
		n, ok := item.Int()
		if !ok {
			p.fail(f, "has an element that is no number")
		}
		list = append(list, T(n))
	}
	return list
}
