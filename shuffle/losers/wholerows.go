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
	for row := range e.columns[0].vec.Rows {
		key, id := e.wholeRow(row), first+rowID(row)
		binary.BigEndian.PutUint64(version[:], ^uint64(id))
		if err := out.add(ctx, s.Hashing.slot(s.Hashing.of(key), s.Side), id, key, version[:]); err != nil {
			return row, err
		}
	}
	return 0, nil
}

// wholeRow returns bytes that are equal for two rows if and only if all their leaves are. The levels tell a null list
// from an empty one, and [[1], [2]] from [[1, 2]]. The bytes are valid until the next call.
func (e *encoder) wholeRow(row int) []byte {
	key := e.buffer[:0]
	for i := range e.columns {
		v := &e.columns[i]
		from, to := v.vec.LevelRange(row)
		repeated := v.Column().MaxRepetitionLevel() > 0
		if repeated {
			key = binary.AppendUvarint(key, uint64(to-from))
		}
		for slot := from; slot < to; slot++ {
			if repeated {
				key = append(key, v.vec.Rep[slot])
			}
			key = v.appendSlot(key, slot)
		}
	}
	e.buffer = key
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
	value := v.vec.Values.At(slot)
	return append(binary.AppendUvarint(append(key, 0), uint64(len(value))), value...)
}
