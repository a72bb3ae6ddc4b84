package losers

import (
	"context"
	"encoding/binary"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// leavesOf returns all leaves of some columns, for Key.WholeRows.
func leavesOf(sc *schema.Schema, names, emptyIsNull []string) (all []column, _ error) {
	wanted := lists.Set(names)
	for i, leaf := range parquet.Leaves(sc) {
		name := leaf.ColumnPath()[0]
		if !wanted[name] {
			continue
		}
		l, err := spark.NewLeaf(leaf)
		if err != nil {
			return nil, model.Failf(model.ReasonUser, "--unique-by: %w", err)
		}
		c := column{Leaf: l, name: name, index: i, form: formOf(l)}
		c.emptyIsNull = c.form.bytes && vector.Width(leaf) == 0 && slices.Contains(emptyIsNull, name)
		all = append(all, c)
	}
	return all, nil
}

// scatterRows is scatter for Key.WholeRows. The version of a row falls with its place, so the first one is the newest,
// also for executors that know nothing of whole rows and only resolve buckets.
func (s *scanner) scatterRows(ctx context.Context, e *encoder, first rowID, out *scatter) (int, error) {
	var version [8]byte
	for i := range e.columns {
		e.columns[i].findShape()
	}
	for row := range e.columns[0].vec.Rows {
		key, id := e.wholeRow(row), first+rowID(row)
		binary.BigEndian.PutUint64(version[:], ^uint64(id))
		if err := out.add(ctx, s.Hashing.slot(s.Hashing.of(key), s.Side), id, key, version[:]); err != nil {
			return row, err
		}
	}
	return 0, nil
}

// shape tells the usual leaves, whose values are copied into a key without a call, from the others.
type shape uint8

const (
	anyShape shape = iota
	oneNumber
	oneArray
)

// findShape prepares a batch for wholeRow.
func (v *values) findShape() {
	v.def, v.maxDef = nil, uint8(v.vec.Leaf.MaxDefinitionLevel())
	if v.vec.NumPresent() < v.vec.NumLevels() {
		v.def = v.vec.Def
	}
	switch {
	case v.Column().MaxRepetitionLevel() > 0 || v.emptyIsNull:
	case v.form.number:
		v.shape = oneNumber
	case v.form.bytes && v.vec.Values.Width == 0:
		v.shape = oneArray
		v.data, v.places, v.scratch = v.vec.Values.Arrays(v.scratch)
	}
}

// wholeRow returns bytes that are equal for two rows if and only if all their leaves are. The levels tell a null list
// from an empty one, and [[1], [2]] from [[1, 2]]. The bytes are valid until the next call.
func (e *encoder) wholeRow(row int) []byte {
	key := e.buffer[:0]
	for rest := e.columns; len(rest) > 0; {
		var n int
		key, n = appendShort(slices.Grow(key, len(rest)*len(shortSlot{})), rest, row)
		if n == len(rest) {
			break
		}
		key, rest = rest[n].appendRow(key, row), rest[n+1:]
	}
	e.buffer = key
	return key
}

// shortBytes is the size in which shorter byte arrays are copied.
const shortBytes = 32

// shortSlot has room for what appendShort appends for a leaf.
type shortSlot [2 + shortBytes]byte

// appendShort is appendRow for the first leaves, as long as they have a number or a short byte array. It returns their
// number. The loop calls nothing, so its variables stay in registers.
func appendShort(key []byte, leaves []values, row int) ([]byte, int) {
	at := len(key)
	for i := range leaves {
		v, to := &leaves[i], (*shortSlot)(key[at:at+len(shortSlot{})])
		switch {
		case v.shape == anyShape:
			return key[:at], i
		case v.def != nil && v.def[row] != v.maxDef:
			to[0], to[1] = 1, v.def[row]
			at += 2
		case v.shape == oneNumber:
			to[0] = 0
			binary.LittleEndian.PutUint64(to[1:], v.numbers[row])
			at += 9
		default:
			from := v.data[v.places[row]:]
			size := binary.LittleEndian.Uint32(from)
			if size > shortBytes || len(from) < 4+shortBytes {
				return key[:at], i
			}
			to[0], to[1] = 0, byte(size)
			*(*[16]byte)(to[2:]) = *(*[16]byte)(from[4:])
			*(*[16]byte)(to[18:]) = *(*[16]byte)(from[20:])
			at += 2 + int(size)
		}
	}
	return key[:at], len(leaves)
}

// appendRow appends the slots of a row.
func (v *values) appendRow(key []byte, row int) []byte {
	if v.shape == oneArray && (v.def == nil || v.def[row] == v.maxDef) {
		return appendArray(key, vector.PlainAt(v.data, v.places[row]))
	}
	if v.Column().MaxRepetitionLevel() == 0 {
		return v.appendSlot(key, row)
	}
	from, to := v.vec.LevelRange(row)
	key = binary.AppendUvarint(key, uint64(to-from))
	for slot := from; slot < to; slot++ {
		key = v.appendSlot(append(key, v.vec.Rep[slot]), slot)
	}
	return key
}

// appendSlot appends 0 and the value of a slot, or 1 and the level at which it is null.
func (v *values) appendSlot(key []byte, slot int) []byte {
	switch {
	case !v.vec.Present(slot):
		return append(key, 1, v.vec.Def[slot])
	case v.isNull(slot): // an empty text in the name of a partition, which is not nested
		return append(key, 1, 0)
	case v.form.number:
		return binary.LittleEndian.AppendUint64(append(key, 0), v.numbers[slot])
	case !v.form.bytes:
		return v.AppendKey(append(key, 0), v.vec.Values.At(slot), false)
	}
	return appendArray(key, v.vec.Values.At(slot))
}

func appendArray(key, value []byte) []byte {
	return append(binary.AppendUvarint(append(key, 0), uint64(len(value))), value...)
}
