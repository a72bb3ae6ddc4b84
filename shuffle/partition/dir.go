package partition

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/table/transform"
	"github.com/sluice-engine/sluice/internal/period"
	"github.com/sluice-engine/sluice/model"
)

// RowError names the row of a batch that has a value which no directory name can represent.
type RowError struct {
	Row int
	Err error
}

func (e *RowError) Error() string { return e.Err.Error() }

func (e *RowError) Unwrap() error { return e.Err }

// dirColumn numbers the directory names of one partition column.
type dirColumn struct {
	name string
	leaf *spark.Leaf
	slot int // index of its vector among the assigner's leaves
	// periods is set if the values are periods of pandas.
	periods *period.Frequency
	// field is set, instead of name and leaf, for a partition field of a table. The values are then its results.
	field  *transform.Field
	result []byte // buffer for a result

	// column is that of leaf, and spelled has the names that its values get in place of their own.
	column  *schema.Column
	spelled map[string]string

	// emptyIsNull gives an empty text the partition of null. refuseEmpty, if set, returns the error for one.
	emptyIsNull bool
	refuseEmpty func() error
	// refusesNanoseconds is set for INT96, whose names have only microseconds.
	refusesNanoseconds bool

	limit int               // of names that are stored
	seen  values            // raw value → number of its directory name
	names []string          // directory names, by number
	byDir map[string]uint32 // values with the same name have the same number
	null  uint32            // number + 1 of the default partition; 0 until it occurs
	empty int64             // rows that hold ""

	// Names of the current batch that are not stored.
	batch      values
	batchNames []string
	batchNull  uint32
	text       []byte

	entries []uint64 // temporary: number + 1 of each entry of a dictionary, and isEmpty for ""
}

func newDirColumn(leaf *schema.Column, limit int) (*dirColumn, error) {
	l, err := spark.NewLeaf(leaf)
	if err != nil {
		return nil, err
	}
	if !l.HasText() {
		return nil, model.Failf(model.ReasonUser, "column %s of type %s (%s) has no text form and cannot become a directory",
			leaf.Name(), leaf.PhysicalType(), leaf.LogicalType())
	}
	d := &dirColumn{name: model.DirectoryColumn(leaf.Name()), leaf: l, column: leaf, limit: limit,
		byDir: map[string]uint32{}}
	// A column name that is not valid in a directory is refused before the first row.
	_, err = hive.Dir(d.name, nil, true)
	return d, err
}

// longestResult is the size of the results of transforms that do not return a part of their value.
const longestResult = 16

// newFieldColumn returns the column for a partition field of a table.
func newFieldColumn(f *transform.Field, limit int) *dirColumn {
	return &dirColumn{field: f, result: make([]byte, 0, longestResult), slot: f.Leaf, limit: limit,
		byDir: map[string]uint32{}}
}

// setPeriods states that the values are periods of a frequency.
func (d *dirColumn) setPeriods(frequency string) error {
	f, ok := period.Parse(frequency)
	if !ok {
		return model.Failf(model.ReasonInternal, "partition column %s has periods of the unknown frequency %q", d.name,
			frequency)
	}
	d.periods = &f
	return nil
}

// keepSpellings gives each value the one of some directory names that has it. Names of other columns are ignored.
func (d *dirColumn) keepSpellings(names []string) {
	spelled := map[string]string{}
	for _, name := range names {
		column, text, null, ok := hive.ParseDir(name)
		if !ok || null || text == "" || column != d.name || d.field != nil || d.periods != nil {
			continue
		}
		if value, err := hive.Parse(d.column, text); err == nil {
			if own, err := d.valueName(value); err == nil {
				spelled[own] = name
			}
		}
	}
	d.spelled = spelled
}

// appendText appends the text of a value that is not null.
func (d *dirColumn) appendText(dst, value []byte) ([]byte, error) {
	if d.periods == nil {
		return d.leaf.AppendString(dst, value)
	}
	return d.periods.Append(dst, int64(binary.LittleEndian.Uint64(value))), nil
}

// assign fills in the number of each row's directory name. Temporary numbers are valid until the next batch.
func (d *dirColumn) assign(v *vector.Vector, out []uint32) error {
	if len(d.batchNames) > 0 {
		d.batch.reset()
		d.batchNames, d.batchNull = d.batchNames[:0], 0
	}
	if v.Values.Dict != nil {
		return d.assignCodes(v, out)
	}
	var last []byte // the value of the previous row; a repeated value costs one comparison
	lastNumber, haveLast := uint32(0), false
	for i := range out {
		b, present := v.Value(i)
		switch {
		case !present:
			number, err := d.nullNumber()
			if err != nil {
				return err
			}
			out[i] = number
			continue
		case len(b) == 0:
			d.empty++
		}
		if haveLast && bytes.Equal(b, last) {
			out[i] = lastNumber
			continue
		}
		number, err := d.number(b)
		if err != nil {
			return &RowError{Row: i, Err: err}
		}
		out[i] = number
		last = b
		lastNumber = number
		haveLast = true
	}
	return nil
}

const isEmpty = 1 << 32

// assignCodes is assign for a vector of codes. An entry of the dictionary is looked up when the first row refers to it:
// a dictionary may have entries that no row uses.
func (d *dirColumn) assignCodes(v *vector.Vector, out []uint32) error {
	size := v.Values.Dict.Values.Len()
	d.entries = slices.Grow(d.entries[:0], size)[:size]
	clear(d.entries)
	codes, hasNulls := v.Values.Codes, v.NumPresent() < v.Rows
	for i := 0; i < len(codes); i++ {
		if !hasNulls {
			i += knownCodes(d.entries, codes[i:len(codes)-1], out[i:])
		}
		c := codes[i]
		if hasNulls && !v.Present(i) {
			number, err := d.nullNumber()
			if err != nil {
				return err
			}
			out[i] = number
			continue
		}
		e := d.entries[c]
		if e == 0 {
			b := v.Values.At(i)
			number, err := d.number(b)
			if err != nil {
				return &RowError{Row: i, Err: err}
			}
			e = uint64(number) + 1
			if v.Values.Width == 0 && len(b) == 0 {
				e |= isEmpty
			}
			d.entries[c] = e
		}
		d.empty += int64(e >> 32)
		out[i] = uint32(e) - 1
	}
	return nil
}

// knownCodes fills in the numbers of the first rows whose entries were looked up and are not empty, and counts them.
func knownCodes(entries []uint64, codes, out []uint32) int {
	out = out[:len(codes)]
	for i, c := range codes {
		number := entries[c] - 1
		if number >= isEmpty-1 {
			return i
		}
		out[i] = uint32(number)
	}
	return len(codes)
}

// number returns the number of the directory name of a value that is not null.
func (d *dirColumn) number(b []byte) (uint32, error) {
	if d.field != nil {
		result, null, err := d.field.Apply(d.result, b)
		if err != nil {
			return 0, err
		}
		if null {
			return d.nullNumber()
		}
		b = result
	}
	tag, hash, found := d.seen.find(b)
	if !found && len(d.batchNames) > 0 {
		tag, hash, found = d.batch.find(b)
	}
	if found {
		return tag, nil
	}
	name, err := d.valueName(b)
	if err != nil {
		return 0, err
	}
	number := d.nameNumber(name)
	if number < temporary && d.seen.count < 2*d.limit {
		d.seen.add(b, hash, number)
	} else {
		d.batch.add(b, hash, number)
	}
	return number, nil
}

// valueName returns the directory name of a value that is not null.
func (d *dirColumn) valueName(b []byte) (name string, err error) {
	if d.field != nil {
		name, err = d.field.Part(b)
	} else if d.text, err = d.appendText(d.text[:0], b); err == nil {
		name, err = hive.Dir(d.name, d.text, len(b) == 0 && d.emptyIsNull)
	}
	if err == nil && len(b) == 0 && d.refuseEmpty != nil {
		return "", d.refuseEmpty()
	}
	if err == nil && d.refusesNanoseconds && spark.HasNanoseconds(b) {
		return "", nanosecondsRefusal(d.column.Name())
	}
	return cmp.Or(d.spelled[name], name), err
}

// nullName returns the directory name of null.
func (d *dirColumn) nullName() (string, error) {
	if d.field != nil {
		return d.field.Null(), nil
	}
	return hive.Dir(d.name, nil, true)
}

func (d *dirColumn) nullNumber() (uint32, error) {
	if null := max(d.null, d.batchNull); null > 0 {
		return null - 1, nil
	}
	name, err := d.nullName()
	if err != nil {
		return 0, err
	}
	number := d.nameNumber(name)
	if number < temporary {
		d.null = number + 1
	} else {
		d.batchNull = number + 1
	}
	return number, nil
}

func (d *dirColumn) nameNumber(name string) uint32 {
	number, ok := d.byDir[name]
	switch {
	case ok:
	case len(d.names) < d.limit:
		number = uint32(len(d.names))
		d.byDir[name] = number
		d.names = append(d.names, name)
	default:
		number = uint32(len(d.batchNames)) | temporary
		d.batchNames = append(d.batchNames, name)
	}
	return number
}

// nameOf returns the directory name of a number.
func (d *dirColumn) nameOf(number uint32) string {
	if number < temporary {
		return d.names[number]
	}
	return d.batchNames[number-temporary]
}
