package packed

import (
	"bytes"
	"encoding/binary"
	"math"
	"reflect"
	"time"
)

// maxDepth limits the nesting of a value, because a stack overflow cannot be recovered.
const maxDepth = 10_000

// Unpack returns the value of a result of Pack. It returns nil if the bytes are missing or incomplete, or belong to
// another type or another build.
func Unpack[T any](b []byte) *T {
	r := reader{b: b}
	if len(b) == 0 || r.number() != markOf(reflect.TypeFor[T]()) {
		return nil
	}
	value := new(T)
	r.value(reflect.ValueOf(value).Elem(), 0)
	if r.failed || len(r.b) > 0 {
		return nil
	}
	return value
}

// reader returns only zeros after it has failed.
type reader struct {
	b      []byte
	failed bool
}

func (r *reader) fail() { r.b, r.failed = nil, true }

func (r *reader) number() uint64 {
	n, size := binary.Uvarint(r.b)
	if size <= 0 {
		r.fail()
		return 0
	}
	r.b = r.b[size:]
	return n
}

// length reads the number of the bytes or the elements that follow.
func (r *reader) length() int {
	n := r.number()
	if n > uint64(len(r.b)) {
		r.fail()
		return 0
	}
	return int(n)
}

func (r *reader) bytes() (b []byte) {
	n := r.length()
	b, r.b = r.b[:n], r.b[n:]
	return b
}

// value sets a value that is zero.
func (r *reader) value(v reflect.Value, depth int) {
	switch kind := v.Kind(); {
	case depth > maxDepth:
		r.fail()
	case kind == reflect.Bool:
		v.SetBool(r.number() != 0)
	case v.CanInt():
		v.SetInt(int64(r.number()))
	case v.CanUint():
		v.SetUint(r.number())
	case v.CanFloat():
		v.SetFloat(math.Float64frombits(r.number()))
	case kind == reflect.String:
		v.SetString(string(r.bytes()))
	case v.Type() == timeType:
		if (*time.Time)(v.Addr().UnsafePointer()).UnmarshalBinary(r.bytes()) != nil {
			r.fail()
		}
	case kind == reflect.Struct, kind == reflect.Array:
		for n := r.number(); n > 0; n = r.number() {
			if n > uint64(numParts(v)) {
				r.fail()
				return
			}
			r.value(accessible(part(v, int(n-1))), depth+1)
		}
	case r.number() != 0:
		r.target(v, depth+1)
	}
}

// target reads what a value refers to.
func (r *reader) target(v reflect.Value, depth int) {
	switch t := v.Type(); {
	case t.Kind() == reflect.Pointer:
		v.Set(reflect.New(t.Elem()))
		r.value(v.Elem(), depth)
	case t == bytesType:
		v.SetBytes(bytes.Clone(r.bytes()))
	case t.Kind() == reflect.Slice:
		n := r.length()
		v.Set(reflect.MakeSlice(t, n, n))
		for i := range n {
			r.value(v.Index(i), depth)
		}
	case t.Kind() == reflect.Map:
		n := r.length()
		v.Set(reflect.MakeMapWithSize(t, n))
		key, elem := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
		for range n {
			key.SetZero()
			elem.SetZero()
			r.value(key, depth)
			r.value(elem, depth)
			v.SetMapIndex(key, elem)
		}
	default:
		r.fail()
	}
}
