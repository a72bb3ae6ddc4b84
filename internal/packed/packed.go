// Package packed turns a value into few bytes, from which the same build of Sluice restores it exactly.
//
// It is for intermediate results such as the sample of a file. Unlike JSON it includes unexported fields, so a field
// that somebody adds cannot be forgotten, and texts that are not UTF-8. Other builds refuse the bytes, because their
// code can give the same fields another meaning. So never store them.
package packed

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"io"
	"math"
	"reflect"
	"sync"
	"time"
	"unsafe"

	"github.com/sluice-engine/sluice/internal/version"
)

// Pack returns the bytes of a value without cycles. It fails if the value contains a function, an interface or a
// channel that is not nil. Memory that two parts of the value share is copied for each.
func Pack[T any](value *T) ([]byte, error) {
	v := reflect.ValueOf(value).Elem()
	var w writer
	w.number(markOf(v.Type()))
	w.value(v)
	if w.err != nil {
		return nil, w.err
	}
	return w.b, nil
}

type writer struct {
	b   []byte
	err error
}

func (w *writer) number(n uint64) { w.b = binary.AppendUvarint(w.b, n) }

func (w *writer) bytes(b []byte) {
	w.number(uint64(len(b)))
	w.b = append(w.b, b...)
}

// flag writes a boolean, and returns it.
func (w *writer) flag(set bool) bool {
	w.b = append(w.b, 0)
	if set {
		w.b[len(w.b)-1] = 1
	}
	return set
}

// value writes an addressable value, which takes at least one byte.
func (w *writer) value(v reflect.Value) {
	switch kind := v.Kind(); {
	case kind == reflect.Bool:
		w.flag(v.Bool())
	case v.CanInt():
		w.number(uint64(v.Int()))
	case v.CanUint():
		w.number(v.Uint())
	case v.CanFloat():
		w.number(math.Float64bits(v.Float()))
	case kind == reflect.String:
		w.bytes([]byte(v.String()))
	case v.Type() == timeType: // its location belongs to the process
		b, err := (*time.Time)(v.Addr().UnsafePointer()).MarshalBinary()
		w.bytes(b)
		if err != nil {
			w.err = err
		}
	case kind == reflect.Struct, kind == reflect.Array:
		for i := range numParts(v) {
			if p := part(v, i); !p.IsZero() {
				w.number(uint64(i + 1))
				w.value(accessible(p))
			}
		}
		w.number(0)
	case w.flag(!v.IsZero()):
		w.target(v)
	}
}

// target writes what a value refers to.
func (w *writer) target(v reflect.Value) {
	switch kind := v.Kind(); {
	case kind == reflect.Pointer:
		w.value(v.Elem())
	case v.Type() == bytesType:
		w.bytes(v.Bytes())
	case kind == reflect.Slice:
		w.number(uint64(v.Len()))
		for i := range v.Len() {
			w.value(v.Index(i))
		}
	case kind == reflect.Map:
		w.number(uint64(v.Len()))
		key, elem := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		for entry := v.MapRange(); entry.Next(); {
			key.SetIterKey(entry)
			elem.SetIterValue(entry)
			w.value(key)
			w.value(elem)
		}
	default:
		w.err = fmt.Errorf("a value of the type %s cannot be packed", v.Type())
	}
}

var (
	timeType  = reflect.TypeFor[time.Time]()
	bytesType = reflect.TypeFor[[]byte]()
)

// numParts returns the number of the fields of a struct, or of the elements of an array.
func numParts(v reflect.Value) int {
	if v.Kind() == reflect.Array {
		return v.Len()
	}
	return v.NumField()
}

func part(v reflect.Value, i int) reflect.Value {
	if v.Kind() == reflect.Array {
		return v.Index(i)
	}
	return v.Field(i)
}

// accessible lifts the restrictions of package reflect from an unexported field.
func accessible(v reflect.Value) reflect.Value {
	if v.CanSet() {
		return v
	}
	return reflect.NewAt(v.Type(), unsafe.Pointer(v.UnsafeAddr())).Elem()
}

// marks caches markOf.
var marks sync.Map

// markOf returns a hash of the build and of the structure of a type. The structure distinguishes builds that do not
// know their commit.
func markOf(t reflect.Type) uint64 {
	known, _ := marks.Load(t)
	if mark, ok := known.(uint64); ok {
		return mark
	}
	h := fnv.New64a()
	_, _ = io.WriteString(h, version.Version+" "+version.Commit)
	describe(h, t, map[reflect.Type]bool{})
	marks.Store(t, h.Sum64())
	return h.Sum64()
}

func describe(w io.Writer, t reflect.Type, seen map[reflect.Type]bool) {
	_, _ = fmt.Fprintln(w, t, t.Kind())
	if seen[t] {
		return
	}
	seen[t] = true
	switch t.Kind() {
	case reflect.Struct:
		for i := range t.NumField() {
			_, _ = fmt.Fprintln(w, t.Field(i).Name)
			describe(w, t.Field(i).Type, seen)
		}
	case reflect.Map:
		describe(w, t.Key(), seen)
		describe(w, t.Elem(), seen)
	case reflect.Pointer, reflect.Slice, reflect.Array:
		describe(w, t.Elem(), seen)
	}
}
