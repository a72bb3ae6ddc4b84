package verify

import (
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// matchTimes compares the directories that a job made for an item of partition_by such as day(ts), named ts_day, with
// the times on the other side, which has no such column. ok is false for other columns.
func matchTimes(dirs, other *dataset, name string) (p pair, ok bool) {
	if dirs.Table != nil {
		return matchComputed(dirs, other, name)
	}
	if dirs.field(name) >= 0 {
		return p, false
	}
	for _, part := range dirs.partsFor(name) {
		column := part.Column
		if dirs.field(column) < 0 || other.field(column) < 0 {
			continue
		}
		leaf := other.leaves(other.field(column))[0]
		c := other.Schema.Column(leaf)
		if len(c.ColumnPath()) != 1 || c.MaxRepetitionLevel() > 0 {
			continue
		}
		times, err := hive.NewTimes(c, part)
		if err != nil {
			continue // this column has no times
		}
		text := textColumn(name)
		return pair{name: name,
			side: [2]source{{leaf: -1, column: text}, {leaf: leaf, column: text, times: times}}}, true
	}
	return p, false
}

// partsFor returns the rule that the description of the data set has for a column, or else those that its name shows.
func (d *dataset) partsFor(name string) (parts []model.TimePart) {
	if i := slices.Index(model.DirectoryColumns(d.TimeParts()), name); i >= 0 {
		part, _ := model.ParseTimePart(d.TimeParts()[i])
		return []model.TimePart{part}
	}
	for _, unit := range model.TimeUnits {
		if column, ends := strings.CutSuffix(name, "_"+unit); ends {
			parts = append(parts, model.TimePart{Unit: unit, Column: column})
		}
	}
	return parts
}

// matchComputed is matchTimes for a column that a table records as a part of a time.
func matchComputed(table, other *dataset, name string) (p pair, ok bool) {
	i := slices.Index(model.DirectoryColumns(table.TimeParts()), name)
	if i < 0 || !unify.Derives(table.Schema, table.TimeParts()[i]) {
		return p, false
	}
	part, _ := model.ParseTimePart(table.TimeParts()[i])
	own, leaf := parquet.LeafIndex(table.Schema, name), parquet.LeafIndex(other.Schema, part.Column)
	if own < 0 || leaf < 0 || other.Schema.Column(leaf).MaxRepetitionLevel() > 0 {
		return p, false
	}
	column := table.Schema.Column(own)
	times, errTimes := hive.NewTimes(other.Schema.Column(leaf), part)
	parser, errParser := spark.NewLeaf(column)
	return pair{name: name, side: [2]source{{leaf: own, column: column},
		{leaf: leaf, column: column, times: times, parser: parser}}}, errTimes == nil && errParser == nil
}

// convert returns the values of the source for a batch of its leaf.
func (s *source) convert(v *vector.Vector) *vector.Vector {
	if s.times == nil {
		return v
	}
	texts := textOfTimes(s.times, s.column, v)
	if s.parser == nil {
		return texts
	}
	out := vector.New(s.column)
	var value []byte
	for i := range texts.Rows {
		text, present := texts.Value(i)
		var err error
		if value, err = s.parser.ParseString(value[:0], string(text)); present && err == nil {
			out.Append(0, 1, value)
		} else {
			out.Append(0, 0, nil)
		}
	}
	out.Index()
	return out
}

// textOfTimes returns the texts that the directories of times contain.
func textOfTimes(t *hive.Times, column *schema.Column, v *vector.Vector) *vector.Vector {
	dict := &vector.Dictionary{}
	out := &vector.Vector{Leaf: column, Rows: v.Rows, Def: make([]uint8, v.Rows),
		Values: vector.Values{Codes: make([]uint32, v.Rows), Dict: dict}}
	codes := map[int64]uint32{}
	last, code := int64(0), uint32(0)
	for i := range v.Rows {
		b, present := v.Value(i)
		if !present {
			continue
		}
		if step := t.Step(b); dict.N == 0 || step != last {
			var known bool
			code, known = codes[step]
			if !known {
				code = uint32(dict.N)
				codes[step] = code
				dict.Values.Append(t.AppendStep(nil, step))
				dict.N++
			}
			last = step
		}
		out.Def[i], out.Values.Codes[i] = 1, code
	}
	if dict.N == 0 {
		dict.Values.Append(nil) // code 0 of nulls must be valid
	}
	return out
}
