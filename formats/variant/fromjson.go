package variant

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/internal/decimal"
	"github.com/sluice-engine/sluice/model"
)

// The metadata and the value are two leaves, which different threads write. So each parses the text itself, and both
// number the keys in the order in which they first occur.

// CheckJSON returns why a text cannot become a variant, as the end of a sentence about it.
func CheckJSON(text []byte) error { return parseJSON(text, func(*jsonParser) {}) }

// AppendValue appends the value of the variant for a text; nothing if CheckJSON refuses the text.
func AppendValue(dst, text []byte) []byte {
	_ = parseJSON(text, func(p *jsonParser) { dst = append(dst, p.data...) })
	return dst
}

// AppendMetadata appends the metadata that belong to the result of AppendValue.
func AppendMetadata(dst, text []byte) []byte {
	_ = parseJSON(text, func(p *jsonParser) {
		all := bytes.Join(p.keys, nil)
		width, offset := widthOf(max(len(all), len(p.keys))), 0
		dst = appendUnsigned(append(dst, byte(width-1)<<6|1), len(p.keys), width)
		for _, key := range p.keys {
			dst = appendUnsigned(dst, offset, width)
			offset += len(key)
		}
		dst = append(appendUnsigned(dst, offset, width), all...)
	})
	return dst
}

// jsonParser encodes valid JSON.
type jsonParser struct {
	dictionary
	ids        map[string]int
	rest       []byte
	data, temp []byte
	stack      []member
}

var jsonParsers = sync.Pool{New: func() any { return &jsonParser{ids: map[string]int{}} }}

// parseJSON calls use unless there is an error.
func parseJSON(text []byte, use func(*jsonParser)) error {
	if !json.Valid(text) || !utf8.Valid(text) {
		return errors.New("is not JSON, so it cannot become a variant: correct the value")
	}
	p := jsonParsers.Get().(*jsonParser) //nolint:errcheck // the pool has no other type
	defer jsonParsers.Put(p)
	clear(p.ids)
	p.rest, p.data = text, p.data[:0]
	p.keys, p.stack = p.keys[:0], p.stack[:0]
	if err := p.value(0); err != nil {
		return fmt.Errorf("cannot become a variant, because %w: correct the value", err)
	}
	use(p)
	return nil
}

// peek returns the first byte of the next value, key or closing bracket.
func (p *jsonParser) peek() byte {
	p.rest = bytes.TrimLeft(p.rest, " \t\r\n,:")
	return p.rest[0]
}

// value appends the next value to data.
func (p *jsonParser) value(depth int) error {
	switch p.peek() {
	case '{':
		return p.container(basicObject, '}', depth)
	case '[':
		return p.container(basicArray, ']', depth)
	case '"':
		text, err := p.text()
		p.data = appendString(p.data, text)
		return err
	}
	after := bytes.TrimLeft(p.rest, "0123456789+-.Etruefalsn")
	word := string(p.rest[:len(p.rest)-len(after)])
	p.rest = after
	if primitive, ok := jsonWords[word]; ok {
		p.data = append(p.data, primitive<<2)
		return nil
	}
	return p.number(word)
}

var jsonWords = map[string]byte{"null": typeNull, "true": typeTrue, "false": typeFalse}

func (p *jsonParser) container(basic int, closing byte, depth int) error {
	if depth > maxDepth {
		return fmt.Errorf("it has more than %d levels", maxDepth)
	}
	p.rest = p.rest[1:]
	first, start := len(p.stack), len(p.data)
	for p.peek() != closing {
		m := member{from: len(p.data)}
		var err error
		if basic == basicObject {
			m.id, err = p.key()
		}
		if err == nil {
			err = p.value(depth + 1)
		}
		if err != nil {
			return err
		}
		m.to = len(p.data)
		p.stack = append(p.stack, m)
	}
	p.rest = p.rest[1:]
	members := p.stack[first:]
	if basic == basicObject && len(p.sort(members)) < len(members) {
		return errors.New("an object has the same key twice")
	}
	p.temp = appendContainer(p.temp[:0], basic, members, p.data)
	p.data, p.stack = append(p.data[:start], p.temp...), p.stack[:first]
	return nil
}

// key reads the next key, and returns its number.
func (p *jsonParser) key() (int, error) {
	key, err := p.text()
	id, known := p.ids[string(key)]
	if !known {
		id = len(p.keys)
		p.ids[string(key)], p.keys = id, append(p.keys, key)
	}
	return id, err
}

// text reads the next string.
func (p *jsonParser) text() ([]byte, error) {
	end, escaped := 1, false
	for ; p.rest[end] != '"'; end++ {
		if p.rest[end] == '\\' {
			end, escaped = end+1, true
		}
	}
	quoted := p.rest[:end+1]
	p.rest = p.rest[end+1:]
	if !escaped {
		return quoted[1:end], nil
	}
	var s string
	err := json.Unmarshal(quoted, &s)
	// Package json puts U+FFFD in the place of half a pair, without an error.
	const replacement = "\ufffd"
	written := bytes.Count(quoted, []byte(replacement)) + bytes.Count(bytes.ToLower(quoted), []byte(`\ufffd`))
	if bytes.Count([]byte(s), []byte(replacement)) > written {
		err = errors.New("a string has half of a surrogate pair")
	}
	return []byte(s), err
}

// number appends a number as Spark's parse_json does: as the smallest integer, else as a decimal, and with an exponent
// or more digits than these have as a double.
func (p *jsonParser) number(word string) error {
	if n, err := strconv.ParseInt(word, 10, 64); err == nil {
		t := typeInt8
		for t < typeInt64 && n>>(8*widths[t]-1) != n>>63 {
			t++
		}
		p.data = appendUnsigned(append(p.data, byte(t)<<2), int(n), widths[t])
		return nil
	}
	whole, fraction, _ := strings.Cut(word, ".")
	digits := max(len(strings.TrimLeft(whole+fraction, "-0")), len(fraction), 1)
	n, exact := new(big.Int).SetString(whole+fraction, 10)
	if exact && digits <= maxDigits {
		p.data = decimalEncoder(digits, len(fraction), false)(p.data, decimal.Bytes(n))
		return nil
	}
	f, err := strconv.ParseFloat(word, 64)
	if err != nil || (exact && fraction == "") {
		return model.Errorf("the number %.50q is too large", model.Value(word))
	}
	p.data = binary.LittleEndian.AppendUint64(append(p.data, typeDouble<<2), math.Float64bits(f))
	return nil
}
