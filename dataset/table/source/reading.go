package source

import (
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// identity is the transform of a partition field that has the values of its column.
const identity = "identity"

// Found describes a data file for a plan.
func Found(s *table.Snapshot, f *table.File, relPath string) (parquet.Found, error) {
	file := &model.TableFile{Rows: max(f.Rows, 0), Sequence: f.Sequence, Partition: f.Partition.Key,
		FirstRowID: max(f.FirstRowID, 0), HasRowIDs: f.FirstRowID >= 0}
	for i, p := range SpecOf(s, f.Partition.Spec).Fields {
		if p.Transform != identity {
			continue
		}
		value, err := tableschema.Plain(p.Type, f.Partition.Values[i])
		if err != nil {
			return parquet.Found{}, model.Failf(model.ReasonUser, "the partition %s of %s: %w", p.Name, f.Location, err)
		}
		file.Constants = append(file.Constants, model.TableConstant{ID: p.Source, Value: value, Null: value == nil})
	}
	for _, i := range f.Deletes {
		switch d := &s.Deletes[i]; d.Kind {
		case table.Positions:
			file.Name = f.Name
			file.Positions = append(file.Positions, model.DeleteFile{Path: d.Location, Size: d.Bytes})
		case table.Vector:
			file.Vector = d.Vector
		case table.Equality: // tasks find them in model.TableReading
		}
	}
	return parquet.Found{Path: f.Location, RelPath: relPath, Size: f.Bytes, Table: file}, nil
}

// SpecOf returns the partition spec with an id. It has no fields if the table lacks it.
func SpecOf(s *table.Snapshot, id int) *table.Spec { return s.SpecOf(id) }

// Reading returns how tasks read some fields from some files.
func Reading(s *table.Snapshot, fields []table.Field, files []*table.File) (_ *model.TableReading, err error) {
	r := &model.TableReading{Format: s.Format, ByID: s.ByID, ByName: s.ByName}
	if r.Columns, err = columnsOf(s, fields); err != nil {
		return nil, err
	}
	keys := map[int]bool{}
	for _, d := range deletesOf(s, files) {
		if d.Kind != table.Equality {
			continue
		}
		r.Equality = append(r.Equality, model.EqualityDelete{Path: d.Location, Size: d.Bytes, Rows: d.Rows,
			Sequence: d.Sequence, Partition: d.Partition.Key, Global: d.Global, IDs: d.IDs})
		for _, id := range d.IDs {
			keys[id] = true
		}
	}
	if len(keys) > 0 {
		r.Keys, err = columnsOf(s, addKeys(addKeys(nil, s.Fields, keys), s.Dropped, keys))
	}
	return r, err
}

// addKeys adds those fields to a list that are keys or contain keys.
func addKeys(list, fields []table.Field, keys map[int]bool) []table.Field {
	for _, f := range fields {
		at := slices.IndexFunc(list, func(other table.Field) bool { return other.ID == f.ID })
		if at >= 0 {
			list[at].Fields = addKeys(list[at].Fields, f.Fields, keys)
			continue
		}
		f.Fields = addKeys(nil, f.Fields, keys)
		if len(f.Fields) == 0 && !keys[f.ID] {
			continue
		}
		if slices.ContainsFunc(list, func(other table.Field) bool { return other.Name == f.Name }) {
			f.Name = fmt.Sprintf("%s (field %d)", f.Name, f.ID) // it was dropped, and another field has its name
		}
		list = append(list, f)
	}
	return list
}

func columnsOf(s *table.Snapshot, fields []table.Field) (c model.TableColumns, err error) {
	sc, err := tableschema.Job(fields)
	if err != nil {
		return c, err
	}
	if c.Schema, err = parquet.EncodeSchema(sc, nil); err != nil {
		return c, err
	}
	c.Fields, err = fieldsOf(s, fields)
	return c, err
}

func fieldsOf(s *table.Snapshot, fields []table.Field) (out []model.TableField, err error) {
	for _, f := range fields {
		t := model.TableField{ID: f.ID, Names: f.Names, HasDefault: f.InitialDefault != nil}
		if t.Default, err = tableschema.Plain(f.Type, f.InitialDefault); err != nil {
			return nil, model.Failf(model.ReasonUser, "the default of column %q: %w", f.Name, err)
		}
		switch {
		case s.RowID != nil && f.ID == s.RowID.ID:
			t.Lineage = model.LineageRowID
		case s.RowVersion != nil && f.ID == s.RowVersion.ID:
			t.Lineage = model.LineageVersion
		}
		if t.Fields, err = fieldsOf(s, f.Fields); err != nil {
			return nil, err
		}
		out = append(out, t)
	}
	return out, nil
}
