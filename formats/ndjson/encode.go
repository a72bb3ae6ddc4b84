package ndjson

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/model"
)

// encoder appends the JSON of element i of the array it was made for. The element is not null. The error
// continues a message that ends with "the value".
type encoder func(dst []byte, i int) ([]byte, error)

func newEncoder(a arrow.Array, set *settings) (encoder, error) {
	switch a := a.(type) {
	case *array.Struct:
		return structEncoder(a, set)
	case *array.Map:
		return mapEncoder(a, set)
	case array.ListLike:
		return listEncoder(a, set)
	case *array.Dictionary:
		values, err := newEncoder(a.Dictionary(), set)
		if err != nil {
			return nil, err
		}
		return func(dst []byte, i int) ([]byte, error) { return values(dst, a.GetValueIndex(i)) }, nil
	case *array.RunEndEncoded:
		values, err := newEncoder(a.Values(), set)
		if err != nil {
			return nil, err
		}
		return func(dst []byte, i int) ([]byte, error) { return values(dst, a.GetPhysicalIndex(i)) }, nil
	case *textvalue.PeriodArray:
		return flatEncoder(a, set)
	case array.ExtensionArray:
		name := a.ExtensionType().ExtensionName()
		if name != "arrow.uuid" && name != "arrow.json" {
			return newEncoder(a.Storage(), set)
		}
	}
	return flatEncoder(a, set)
}

// element encodes element i, or null.
func element(dst []byte, a arrow.Array, encode encoder, i int) ([]byte, error) {
	if textvalue.IsNull(a, i) {
		return append(dst, "null"...), nil
	}
	return encode(dst, i)
}

func structEncoder(a *array.Struct, set *settings) (encoder, error) {
	dt := a.DataType().(*arrow.StructType) //nolint:errcheck // of this array
	labels, err := names(dt.Fields())
	if err != nil {
		return nil, err
	}
	fields := make([]encoder, a.NumField())
	for f := range fields {
		if fields[f], err = newEncoder(a.Field(f), set); err != nil {
			return nil, err
		}
	}
	return func(dst []byte, i int) (_ []byte, err error) {
		dst = append(dst, '{')
		first := true
		for f, encode := range fields {
			if set.OmitNull && textvalue.IsNull(a.Field(f), i) {
				continue
			}
			if !first {
				dst = append(dst, ',')
			}
			first = false
			dst = append(dst, labels[f]...)
			if dst, err = element(dst, a.Field(f), encode, i); err != nil {
				return dst, err
			}
		}
		return append(dst, '}'), nil
	}, nil
}

func listEncoder(a array.ListLike, set *settings) (encoder, error) {
	values := a.ListValues()
	encode, err := newEncoder(values, set)
	if err != nil {
		return nil, err
	}
	return func(dst []byte, i int) (_ []byte, err error) {
		dst = append(dst, '[')
		start, end := a.ValueOffsets(i)
		for at := start; at < end; at++ {
			if at > start {
				dst = append(dst, ',')
			}
			if dst, err = element(dst, values, encode, int(at)); err != nil {
				return dst, err
			}
		}
		return append(dst, ']'), nil
	}, nil
}

func mapEncoder(a *array.Map, set *settings) (encoder, error) {
	key, err := textvalue.NewPrinter(a.Keys(), &set.formats)
	if err != nil {
		return nil, err
	}
	value, err := newEncoder(a.Items(), set)
	if err != nil {
		return nil, err
	}
	var text []byte
	return func(dst []byte, i int) (_ []byte, err error) {
		dst = append(dst, '{')
		start, end := a.ValueOffsets(i)
		for at := start; at < end; at++ {
			if at > start {
				dst = append(dst, ',')
			}
			if textvalue.IsNull(a.Keys(), int(at)) {
				return dst, textvalue.Misfit("has a null for a key, which JSON cannot hold")
			}
			if text, err = key(text[:0], int(at)); err != nil {
				return dst, err
			}
			if dst, err = AppendString(dst, string(text)); err != nil {
				return dst, err
			}
			dst = append(dst, ':')
			if dst, err = element(dst, a.Items(), value, int(at)); err != nil {
				return dst, err
			}
		}
		return append(dst, '}'), nil
	}, nil
}

// flatEncoder encodes the text that textvalue prints. Only numbers and booleans have no quotes.
func flatEncoder(a arrow.Array, set *settings) (encoder, error) {
	show, err := textvalue.NewPrinter(a, &set.formats)
	if err != nil {
		return nil, err
	}
	switch shape := shapeOf(textvalue.ReadsAs(a.DataType())); shape {
	case word, number:
		return encoder(show), nil // NaN and the infinities without quotes, as most readers expect them
	case rawJSON:
		return jsonEncoder(encoder(show)), nil
	}
	if s, ok := a.(interface{ Value(int) string }); ok {
		return func(dst []byte, i int) ([]byte, error) { return AppendString(dst, s.Value(i)) }, nil
	}
	var text []byte
	return func(dst []byte, i int) (_ []byte, err error) {
		if text, err = show(text[:0], i); err != nil {
			return dst, model.Errorf("%q %w", model.Value(record.Shorten(text)), err)
		}
		return AppendString(dst, string(text))
	}, nil
}

// jsonEncoder writes JSON unchanged, on one line.
func jsonEncoder(show encoder) encoder {
	var text []byte
	return func(dst []byte, i int) (_ []byte, err error) {
		if text, err = show(text[:0], i); err != nil {
			return dst, err
		}
		if line, ok := appendJSON(dst, text); ok {
			return line, nil
		}
		if !isJSON(text) {
			return dst, model.Errorf("%q is no JSON, though its type is", model.Value(record.Shorten(text)))
		}
		return dst, textvalue.Misfit("is the JSON null, which would be read as a missing value")
	}
}
