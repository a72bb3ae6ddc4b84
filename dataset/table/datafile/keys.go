package datafile

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// scope are the data files to which an equality delete may apply: all, or those of one partition.
type scope struct {
	global    bool
	partition string
}

// keyed are the equality delete files of a scope that have the same key columns.
type keyed struct {
	columns *unify.Table
	files   []model.EqualityDelete // by descending sequence number
}

// groupEquality groups the equality deletes of the table by scope and key columns.
func (t *Table) groupEquality() error {
	if len(t.Reading.Equality) == 0 {
		return nil
	}
	keys, _, err := parquet.DecodeSchema(t.Reading.Keys.Schema)
	if err != nil {
		return err
	}
	files := slices.Clone(t.Reading.Equality)
	slices.SortStableFunc(files, func(a, b model.EqualityDelete) int { return cmp.Compare(b.Sequence, a.Sequence) })
	t.equality = map[scope][]*keyed{}
	columnsOf := map[string]*unify.Table{}
	for _, f := range files {
		ids := slices.Compact(slices.Sorted(slices.Values(f.IDs)))
		columns := columnsOf[fmt.Sprint(ids)]
		if columns == nil {
			if columns, err = t.keyColumns(keys, ids); err != nil {
				return model.Failf(model.ReasonUser, "the equality delete file %s cannot be applied: %w", f.Path, err)
			}
			columnsOf[fmt.Sprint(ids)] = columns
		}
		in := scope{global: true}
		if !f.Global {
			in = scope{partition: f.Partition}
		}
		i := slices.IndexFunc(t.equality[in], func(k *keyed) bool { return k.columns == columns })
		if i < 0 {
			i, t.equality[in] = len(t.equality[in]), append(t.equality[in], &keyed{columns: columns})
		}
		t.equality[in][i].files = append(t.equality[in][i].files, f)
	}
	return nil
}

// applyingTo returns the groups of equality deletes of which some apply to a file.
func (t *Table) applyingTo(f *model.TableFile) (groups []*keyed) {
	for _, in := range []scope{{global: true}, {partition: f.Partition}} {
		for _, k := range t.equality[in] {
			if k.files[0].Sequence > f.Sequence {
				groups = append(groups, k)
			}
		}
	}
	return groups
}

// keyColumns returns the columns of keys that have some ids.
func (t *Table) keyColumns(keys *schema.Schema, ids []int) (*unify.Table, error) {
	nodes, fields, err := onlyKeys(keys.Root(), t.Reading.Keys.Fields, ids)
	if err != nil {
		return nil, err
	}
	root, err := schema.NewGroupNode("keys", arrowparquet.Repetitions.Required, nodes, -1)
	if err != nil {
		return nil, err
	}
	columns := t.columns
	columns.Schema, columns.Fields = schema.NewSchema(root), fields
	if len(ids) == 0 || columns.Schema.NumColumns() != len(ids) {
		return nil, fmt.Errorf("its key fields %v must be columns of the table with a primitive type, outside of lists "+
			"and maps", ids)
	}
	return &columns, nil
}

// onlyKeys returns the fields of a struct that are keys or contain them. All are optional, because a file that was
// written after a key column was dropped lacks it.
func onlyKeys(g *schema.GroupNode, fields []model.TableField, ids []int) (nodes schema.FieldList,
	kept []model.TableField, err error) {
	optional := arrowparquet.Repetitions.Optional
	for i, f := range fields[:min(len(fields), g.NumFields())] {
		var n schema.Node
		switch inner, nested := g.Field(i).(*schema.GroupNode); {
		case g.Field(i).RepetitionType() == arrowparquet.Repetitions.Repeated:
		case nested:
			var parts schema.FieldList
			if parts, f.Fields, err = onlyKeys(inner, f.Fields, ids); len(parts) > 0 {
				n, err = schema.NewGroupNode(inner.Name(), optional, parts, -1)
			}
		case slices.Contains(ids, f.ID):
			n, err = unify.Copy(g.Field(i), optional)
		}
		if err != nil {
			return nil, nil, err
		}
		if n != nil {
			nodes, kept = append(nodes, n), append(kept, f)
		}
	}
	return nodes, kept, nil
}

// keyBatch has the keys of some rows. Two keys are equal if all their columns are, and null equals null.
type keyBatch struct {
	data []byte
	keys []rowKey
}

// rowKey is the key of a row in a keyBatch.
type rowKey struct {
	hash     uint64
	row      int
	from, to int // in keyBatch.data
}

func (b *keyBatch) bytes(k rowKey) []byte { return b.data[k.from:k.to] }

// set makes the keys of those rows of some leaves whose hashes are in a range.
func (b *keyBatch) set(leaves []*vector.Vector, in hashRange) {
	b.data, b.keys = b.data[:0], b.keys[:0]
	for row := range leaves[0].Rows {
		from := len(b.data)
		for _, v := range leaves {
			b.data = appendKey(b.data, v, row)
		}
		if hash := xxh3.Hash(b.data[from:]); in.has(hash) {
			b.keys = append(b.keys, rowKey{hash: hash, row: row, from: from, to: len(b.data)})
		} else {
			b.data = b.data[:from]
		}
	}
}

// appendKey appends 0 for null, and else the length of a value plus 1, and the value.
func appendKey(dst []byte, v *vector.Vector, row int) []byte {
	value, ok := v.Value(row)
	switch {
	case !ok:
		return append(dst, 0)
	case isNaN(v.Leaf.PhysicalType(), value):
		return append(dst, 1) // NaN has many representations, and is the only number without bytes
	}
	return append(binary.AppendUvarint(dst, uint64(len(value))+1), value...)
}

func isNaN(t arrowparquet.Type, v []byte) bool {
	switch t {
	case arrowparquet.Types.Float:
		return math.IsNaN(float64(math.Float32frombits(binary.LittleEndian.Uint32(v))))
	case arrowparquet.Types.Double:
		return math.IsNaN(math.Float64frombits(binary.LittleEndian.Uint64(v)))
	}
	return false
}
