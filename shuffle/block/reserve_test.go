package block

import (
	"bytes"
	"strconv"
	"testing"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/parallel"
)

func TestStatedValuesAreCollectedWithoutGrowing(t *testing.T) {
	const batches, batchBytes, stated = 64, 1 << 20, 64 << 20
	c := Collected{expected: batches}
	c.vec.Values.Data = make([]byte, 0, stated/2) // of another leaf
	c.ExpectBytes(stated)
	crew := parallel.NewCrew(4)
	for i := range batches / 2 {
		c.vec.Rows++
		c.vec.Values.Data = append(c.roomForValues(crew, batchBytes), bytes.Repeat([]byte{1}, batchBytes)...)
		if room := cap(c.vec.Values.Data); room < stated {
			t.Fatalf("batch %d: room for %d of %d bytes", i, room, stated)
		}
	}
	data := c.vec.Values.Data
	if c.touched < len(data) || c.touched > len(data)+len(data)/touchedShare {
		t.Errorf("%d bytes have memory for %d bytes of values", c.touched, len(data))
	}
	if at := bytes.IndexByte(data, 0); at >= 0 {
		t.Errorf("byte %d was overwritten", at)
	}
}

func TestTheNextSoleDictionaryBeginsWithRoom(t *testing.T) {
	leaf := leafNamed(t, "required.binary")
	e := NewEncoder(leaf, Options{})
	load := func(rows int) {
		v := vector.New(leaf)
		for i := range rows {
			v.Append(0, 0, strconv.AppendInt(nil, int64(i%1000), 10))
		}
		v.Index()
		err := e.Encode(nil, func(s Session) error {
			_, err := s.SoleRows(v, Sole{Rows: minOwnValues, Memory: 1 << 30})
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	load(minOwnValues)
	before := len(e.dict.vals.Data)
	load(1)
	if room := cap(e.dict.vals.Data); e.dict.n != 1 || room < before {
		t.Errorf("%d entries with room for %d bytes, want 1 with %d", e.dict.n, room, before)
	}
}
