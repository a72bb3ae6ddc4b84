package delta

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/civil"
	"github.com/sluice-engine/sluice/internal/decimal"
	"github.com/sluice-engine/sluice/model"
)

// unknown is a count that the log does not contain.
const unknown = -1

// rowsOf returns the number of rows in a file, with the deleted ones, or unknown. Statistics are optional, so those
// that cannot be parsed count as missing.
func rowsOf(a *add) int64 { return countOf(jsonText(a.Stats).member("numRecords")) }

// countOf returns a count of the statistics, or unknown.
func countOf(t jsonText) int64 {
	n, err := strconv.ParseInt(string(t), 10, 64)
	if err != nil {
		return unknown
	}
	return max(n, unknown)
}

// rowsOnly returns statistics with only a number of rows, or "" if it is unknown.
func rowsOnly(rows int64) string {
	if rows == unknown {
		return ""
	}
	return `{"numRecords":` + strconv.FormatInt(rows, 10) + "}"
}

// statsTree has a statistic for each field of a struct: a value, or the statsTree of a struct.
type statsTree map[string]any

// columnStats are the statistics of the fields of a struct.
type columnStats struct {
	Lower statsTree `json:"minValues"`
	Upper statsTree `json:"maxValues"`
	Nulls statsTree `json:"nullCount"`
}

// readStats returns the statistics of the leaves of some columns in a file with a number of rows.
func (d *definition) readStats(a *add, rows int64, columns []table.Field) (out []table.Stats) {
	if len(columns) == 0 {
		return nil
	}
	var visit func(fields []table.Field, lowers, uppers, counts jsonText)
	visit = func(fields []table.Field, lowers, uppers, counts jsonText) {
		for i := range fields {
			f, name := &fields[i], physical(&fields[i])
			lower, upper := lowers.member(name), uppers.member(name)
			if f.Type.Kind == table.Struct {
				visit(f.Fields, lower, upper, counts.member(name))
			}
			if len(f.Fields) > 0 || f.Type.Kind == table.Variant {
				continue
			}
			s := table.Stats{ID: f.ID, Bytes: unknown, Values: rows, Nulls: unknown, NaNs: unknown}
			if n := countOf(counts.member(name)); a.Vector == nil || n == 0 || n == rows {
				s.Nulls = n
			}
			if text, ok := lower.text(); ok && !d.fromFloat[f.ID] {
				s.Lower = readBound(f.Type, text, false)
			}
			if text, ok := upper.text(); ok && !d.fromFloat[f.ID] {
				s.Upper = readBound(f.Type, text, true)
			}
			out = append(out, s)
		}
	}
	all := jsonText(a.Stats)
	visit(columns, all.member("minValues"), all.member("maxValues"), all.member("nullCount"))
	return out
}

// exactDigits is the number of decimal digits that a double keeps. deltalake converts the bounds of decimals to double.
const exactDigits = 15

// readBound returns a true bound for a minimum or a maximum of the log, or nil.
func readBound(t table.Type, text string, upper bool) table.Value {
	v, ok := parseValue(t, text)
	switch {
	case !ok, t.Kind == table.Binary:
		return nil
	case t.Kind == table.Decimal && len(strings.TrimPrefix(table.Unscaled(v).String(), "-")) > exactDigits:
		return nil
	case t.Kind == table.Float || t.Kind == table.Double:
		if math.IsNaN(floatOf(v)) {
			return nil
		}
	case t.Kind == table.String:
		return textBound(text, upper)
	case t.Kind == table.Timestamp || t.Kind == table.TimestampTZ:
		return timeBound(t.Kind, text, upper)
	}
	return v
}

// textBound returns a bound for a text that may be cut. Some writers cut within a character, and Spark appends a
// character to a cut maximum that is not always the largest one.
func textBound(text string, upper bool) table.Value {
	if !upper {
		return append([]byte{}, strings.TrimRight(text, "\uFFFD")...)
	}
	return append([]byte(strings.TrimRight(text, "\uFFFD\x7f")), 0xff) // no text in UTF-8 contains this byte
}

// timeBound returns a bound for a timestamp that is cut to milliseconds.
func timeBound(kind table.Kind, text string, upper bool) table.Value {
	m, _ := parseMoment(text)
	if kind == table.TimestampTZ && m.zone == "" {
		return nil
	}
	var margin int64
	if m.zone != "" && m.zone != "Z" {
		margin = 60 * microsPerSecond // Spark omits the seconds of historical offsets
	}
	if upper {
		return integerValue(kind, m.micros+999+margin)
	}
	return integerValue(kind, m.micros-margin)
}

// writeStats returns the statistics of a new file.
func (d *definition) writeStats(f *table.NewFile) (string, error) {
	byID := make(map[int]*table.Stats, len(f.Stats))
	for i := range f.Stats {
		byID[f.Stats[i].ID] = &f.Stats[i]
	}
	text, err := json.Marshal(struct {
		Rows int64 `json:"numRecords"`
		columnStats
	}{f.Rows, statsOfFields(d.fields, byID)})
	return string(text), err
}

// notesOnBounds returns a note if new files have floating point values without bounds. One reader takes a missing bound
// for null, and then skips the file.
func (d *definition) notesOnBounds(files []table.NewFile) model.Notes {
	isInfinite := func(v table.Value) bool { return v != nil && finite(floatOf(v)) == nil }
	var names []string
	for _, f := range d.fields {
		isUnbounded := func(s table.Stats) bool {
			return s.ID == f.ID && (s.NaNs > 0 || isInfinite(s.Lower) || isInfinite(s.Upper))
		}
		has := func(file table.NewFile) bool { return slices.ContainsFunc(file.Stats, isUnbounded) }
		isFloat := f.Type.Kind == table.Float || f.Type.Kind == table.Double
		if isFloat && f.Metrics.Bounds && slices.ContainsFunc(files, has) {
			names = append(names, f.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return model.Notes{model.CodeReaderLimit.Note(
		"new files have NaN or an infinity, and so no bounds, in " + model.NameSome(names) +
			`: the pyarrow engine of deltalake 1.7 skips these files in a filter on such a column; pass engine="datafusion"`)}
}

func statsOfFields(fields []table.Field, byID map[int]*table.Stats) columnStats {
	out := columnStats{statsTree{}, statsTree{}, statsTree{}}
	for i := range fields {
		f, name := &fields[i], physical(&fields[i])
		if f.Type.Kind == table.Struct {
			inner := statsOfFields(f.Fields, byID)
			out.Lower.set(name, inner.Lower)
			out.Upper.set(name, inner.Upper)
			out.Nulls.set(name, inner.Nulls)
		}
		s := byID[f.ID]
		if s == nil || !f.Metrics.Counts {
			continue
		}
		if s.Nulls >= 0 {
			out.Nulls.set(name, s.Nulls)
		}
		// Spark orders NaN above all numbers, and other readers do not.
		if float := f.Type.Kind == table.Float || f.Type.Kind == table.Double; f.Metrics.Bounds && (!float || s.NaNs == 0) {
			out.Lower.set(name, writeBound(f.Type, s.Lower, false))
			out.Upper.set(name, writeBound(f.Type, s.Upper, true))
		}
	}
	return out
}

// set stores a statistic unless it is nil or an empty tree.
func (t statsTree) set(name string, v any) {
	if tree, isTree := v.(statsTree); v != nil && (!isTree || len(tree) > 0) {
		t[name] = v
	}
}

// writeBound returns a bound as a value of JSON, or nil if it has no form that all readers parse.
func writeBound(t table.Type, v table.Value, upper bool) any {
	if v == nil {
		return nil
	}
	switch t.Kind {
	case table.Boolean:
		return v[0] != 0
	case table.String:
		if !utf8.Valid(v) {
			return nil
		}
		return string(v)
	case table.Float, table.Double:
		return finite(floatOf(v)) // a float has all digits of its double, so the bound stays true if the type is widened
	case table.Decimal:
		return json.Number(decimal.Text(table.Unscaled(v), t.Scale))
	case table.Date:
		return dateStatistic(integerOf(v))
	case table.Timestamp, table.TimestampTZ:
		micros, utc := integerOf(v), t.Kind == table.TimestampTZ
		if !upper || micros >= math.MaxInt64-999 {
			return timeStatistic(micros, utc, 3)
		}
		// Not every reader allows for a maximum that is cut to milliseconds. The last one of the year 9999, which marks
		// the current rows of a history, cannot be rounded up.
		return cmp.Or(timeStatistic(micros+999, utc, 3), timeStatistic(micros, utc, 6))
	}
	return integerOf(v)
}

// finite returns a number, or nil for NaN and the infinities, which JSON lacks.
func finite(x float64) any {
	if math.IsNaN(x) || math.IsInf(x, 0) {
		return nil
	}
	return x
}

// dateStatistic returns the text of a day, or nil unless its year has four digits.
func dateStatistic(days int64) any {
	if year, _, _ := civil.Date(days); year < 1 || year > 9999 {
		return nil
	}
	return string(civil.AppendDate(nil, days))
}

// timeStatistic is dateStatistic for a timestamp, whose fraction it cuts to some digits.
func timeStatistic(micros int64, utc bool, digits int) any {
	switch {
	case dateStatistic(civil.FloorDiv(micros, microsPerDay)) == nil:
		return nil
	case utc:
		return clockText(micros, 'T', digits) + "Z"
	}
	return clockText(micros, 'T', digits)
}
