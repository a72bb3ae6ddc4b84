package tables

import (
	"fmt"
	"slices"
	"strings"

	ice "github.com/apache/iceberg-go"
	icetable "github.com/apache/iceberg-go/table"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
)

// numIDs is small, so that changes often concern the same rows.
const numIDs = 60

// The changes of the other writer. Each one also changes the model.
var (
	rowChanges = []func(*history){
		(*history).appendRows, (*history).appendRows, (*history).upsert, (*history).upsert, (*history).deleteByPosition,
		(*history).deleteByPosition, (*history).deleteByState,
	}
	allChanges = append([]func(*history){
		(*history).rollBack, (*history).changeSchema, (*history).changeSchema, (*history).changeSpec,
	}, rowChanges...)
)

func pick[T any](h *history, from []T) T { return from[h.random.IntN(len(from))] }

func (h *history) change(from []func(*history)) {
	h.past[h.other.Main()] = h.rows
	pick(h, from)(h)
	h.past[h.other.Main()] = h.rows
}

func (h *history) someIDs(most int) []int {
	ids := h.random.Perm(numIDs)[:1+h.random.IntN(most)]
	for i := range ids {
		ids[i] -= 10
	}
	return ids
}

// withID returns a row with the columns that determine its partition in every spec.
func withID(id int) icebergtest.Row {
	row := icebergtest.Row{icebergtest.ID: id}
	if id%3 != 0 {
		row[icebergtest.Part] = fmt.Sprint("p", (id+numIDs)%3)
	}
	return row
}

// newRows returns rows for the current schema. Sometimes their texts are so long that a compaction keeps the files.
func (h *history) newRows() (rows []icebergtest.Row) {
	ids, padding := h.someIDs(25), 0
	if h.random.IntN(3) == 0 {
		padding = (50_000 + h.random.IntN(100_000)) / max(len(ids), 10)
	}
	for _, id := range ids {
		row := withID(id)
		for _, f := range h.other.Metadata().CurrentSchema().Fields() {
			h.serial++
			switch {
			case f.ID < icebergtest.State || h.random.IntN(8) == 0:
			case f.ID == icebergtest.State:
				row[f.ID] = fmt.Sprint("s", h.random.IntN(6))
			case f.Type.Equals(ice.PrimitiveTypes.String):
				row[f.ID] = fmt.Sprint("v", h.serial, strings.Repeat(".", padding))
			default:
				row[f.ID] = h.serial
			}
		}
		rows = append(rows, row)
	}
	return rows
}

func (h *history) add(rows []icebergtest.Row) { h.rows = slices.Concat(h.rows, rows) }

// remove removes the rows from the model that equal one of the keys in a column.
func (h *history) remove(column int, keys []icebergtest.Row) {
	h.rows = slices.DeleteFunc(slices.Clone(h.rows), func(row icebergtest.Row) bool {
		return slices.ContainsFunc(keys, func(key icebergtest.Row) bool { return key[column] == row[column] })
	})
}

func (h *history) appendRows() {
	rows := h.newRows()
	h.note("append", idsOf(rows))
	h.other.Append(rows)
	h.add(rows)
}

// upgrade raises the format version to at least 2, which has deletes.
func (h *history) upgrade() {
	version := h.other.Metadata().Version()
	if version == 1 || (version == 2 && h.random.IntN(12) == 0) {
		h.note("upgrade", version+1)
		h.other.Update(icetable.NewUpgradeFormatVersionUpdate(version + 1))
	}
}

func idsOf(rows []icebergtest.Row) (ids []any) {
	for _, row := range rows {
		ids = append(ids, row[icebergtest.ID])
	}
	return ids
}

func keysOf(ids []int) (keys []icebergtest.Row) {
	for _, id := range ids {
		keys = append(keys, withID(id))
	}
	return keys
}

func (h *history) upsert() {
	h.upgrade()
	rows, deleted := h.newRows(), keysOf(h.someIDs(4))
	h.note("upsert", idsOf(rows), idsOf(deleted))
	h.other.Upsert(rows, deleted)
	h.remove(icebergtest.ID, slices.Concat(rows, deleted))
	h.add(rows)
}

func (h *history) deleteByPosition() {
	h.upgrade()
	ids := h.someIDs(8)
	if h.other.Metadata().Version() == 2 {
		h.note("position deletes", ids)
		h.other.Delete(ids...)
	} else {
		h.note("vectors", ids)
		h.other.DeleteByVectors(ids...)
	}
	h.remove(icebergtest.ID, keysOf(ids))
}

func (h *history) deleteByState() {
	h.upgrade()
	state := pick(h, []any{nil, "s0", "s1", "s2"})
	h.note("delete by another key", state)
	h.other.DeleteEqual(icebergtest.State, state)
	h.remove(icebergtest.State, []icebergtest.Row{{icebergtest.State: state}})
}

// rollBack makes one of the last snapshots current, which can also be one that an earlier rollback has left.
func (h *history) rollBack() {
	all := h.other.Metadata().Snapshots()
	back := h.random.IntN(min(len(all), 5))
	id := all[len(all)-1-back].SnapshotID
	h.note("rollback", back)
	h.other.SetRef(icetable.MainBranch, icetable.BranchRef, id)
	h.rows = h.past[id]
}

// changeSchema drops no key and no source of a partition: Iceberg's reader needs them.
func (h *history) changeSchema() {
	h.other.Evolve(func(fields []ice.NestedField, next int) []ice.NestedField {
		i, k := h.random.IntN(len(fields)), h.random.IntN(len(fields))
		added := ice.NestedField{ID: next, Name: fmt.Sprint("c", next), Type: ice.PrimitiveTypes.String}
		if h.random.IntN(2) == 0 {
			added.Type = ice.PrimitiveTypes.Int32
		}
		switch kind := h.random.IntN(6); {
		case kind == 0:
			fields[i].Name, fields[k].Name = fields[k].Name, fields[i].Name
		case kind == 1:
			fields[i], fields[k] = fields[k], fields[i]
		case kind <= 4 && fields[i].Type.Equals(ice.PrimitiveTypes.Int32):
			fields[i].Type = ice.PrimitiveTypes.Int64
		case kind == 2 && fields[i].ID > icebergtest.State:
			fields = slices.Delete(fields, i, i+1)
		case kind <= 4 && fields[i].ID > icebergtest.State:
			added.Name = fields[i].Name
			fields[i] = added
		default:
			fields = append(fields, added)
		}
		h.note("schema", fields)
		return fields
	})
}

func (h *history) changeSpec() {
	h.upgrade() // version 1 cannot remove a partition field
	var fields []ice.PartitionField
	for _, f := range []ice.PartitionField{
		icebergtest.By("by_part", icebergtest.Part, "identity"), icebergtest.By("by_hash", icebergtest.ID, "bucket[2]"),
		icebergtest.By("by_range", icebergtest.ID, "truncate[30]"),
	} {
		if h.random.IntN(5) < 2 {
			fields = append(fields, f)
		}
	}
	h.note("spec", fields)
	h.other.PartitionBy(fields...)
}
