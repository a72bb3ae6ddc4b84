package thrift

import (
	"errors"
	"testing"
)

// sample has a field of every kind that Writer writes, a map and a UUID, and then the number 7.
func sample() []byte {
	w := Writer{}
	w.Number(1, I32, -5)
	w.Field(2, True)
	w.Bytes(3, []byte("text"))
	w.List(4, Binary, 20)
	for range 20 {
		w.Element([]byte("x"))
	}
	outer := w.Begin(5)
	w.Number(1, I64, 1<<40)
	w.End(outer)
	w.Field(6, Map)
	w.B = append(w.B, 1, I32<<4|True, 2, 1)
	w.Field(7, UUID)
	w.B = append(w.B, make([]byte, 16)...)
	w.Field(8, Double)
	w.B = append(w.B, make([]byte, 8)...)
	w.Number(9, I64, 7)
	w.End(0)
	return w.B
}

func TestSkipPassesOverEveryType(t *testing.T) {
	b := sample()
	r := Reader{B: b}
	last := int64(0)
	for id, typ := r.Field(0); typ != Stop; id, typ = r.Field(id) {
		if id == 9 {
			last = r.Number()
		} else {
			r.Skip(typ)
		}
	}
	if r.Err != nil || last != 7 || r.Pos != len(b) {
		t.Errorf("got %d at %d of %d bytes, %v", last, r.Pos, len(b), r.Err)
	}
	for i := range b {
		r := Reader{B: b[:i]}
		r.Skip(Struct)
		if !errors.Is(r.Err, ErrShort) {
			t.Errorf("the first %d of %d bytes: %v", i, len(b), r.Err)
		}
	}
}

func TestListsOfAnotherTypeAreRefused(t *testing.T) {
	w := Writer{}
	w.List(1, I32, 3)
	r := Reader{B: append(w.B, 1, 2, 3, 0)}
	r.Field(0)
	if n := r.List(Struct); n != 0 || r.Err == nil {
		t.Errorf("%d elements, %v", n, r.Err)
	}
}

func FuzzReader(f *testing.F) {
	f.Add(sample())
	f.Fuzz(func(t *testing.T, b []byte) {
		r := Reader{B: b}
		r.Skip(Struct)
		if r.Pos > len(b) {
			t.Fatalf("read %d of %d bytes", r.Pos, len(b))
		}
	})
}
