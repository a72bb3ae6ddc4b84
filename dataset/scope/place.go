package scope

import (
	"bytes"
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/internal/brief"
	"github.com/sluice-engine/sluice/model"
)

// An output such as mart/day=2026-03-02 is one partition of a dataset. Its readers take the day from the directory,
// whatever the rows say, so rows of another day would change their meaning there.

// Place is a directory at the end of the path of an output, whose column the rows have, too.
type Place struct {
	// Leaf is the index of the column.
	Leaf int

	leaf        *spark.Leaf
	name, value string
	// values has the values of the directories down to this one, which can be the parts of a date.
	values string
}

// standInName ends the path of a temporary output that stands for a single file.
const standInName = "one-file.tmp"

// StandIn returns a path at or below dir that has the same places as the directory of a single file.
func StandIn(dir, file string) string {
	names := partitionNames(path.Dir(file))
	if len(names) == 0 {
		return dir
	}
	return path.Join(dir, path.Join(names...), standInName)
}

// partitionNames returns the names of the form column=value at the end of a path.
func partitionNames(out string) []string {
	names := strings.Split(strings.TrimSuffix(strings.TrimSuffix(out, "/"), "/"+standInName), "/")
	for i, name := range slices.Backward(names) {
		if _, _, _, ok := hive.ParseDir(name); !ok {
			return names[i+1:]
		}
	}
	return names
}

// PlacesOf returns the places of an output whose rows have some columns.
func PlacesOf(out string, columns *schema.Schema) (places []Place) {
	values := ""
	for _, name := range partitionNames(out) {
		column, value, _, _ := hive.ParseDir(name)
		values += " " + value
		for i := range columns.NumColumns() {
			c := columns.Column(i)
			if len(c.ColumnPath()) > 1 || !strings.EqualFold(c.Name(), column) {
				continue
			}
			if leaf, err := spark.NewLeaf(c); err == nil && leaf.Flat() { // other types have no directories
				places = append(places, Place{Leaf: i, leaf: leaf, name: name, value: value, values: values})
			}
		}
	}
	return places
}

// Check refuses the values of a batch that belong into another directory. rows selects some of them; nil means all.
func (p *Place) Check(v *vector.Vector, rows []uint32) error {
	count := len(rows)
	if rows == nil {
		count = v.Rows
	}
	var last []byte
	for i := range count {
		row := i
		if rows != nil {
			row = int(rows[i])
		}
		value, present := v.Value(row)
		if present && last != nil && bytes.Equal(value, last) {
			continue
		}
		var text []byte
		if present {
			var err error
			if text, err = p.leaf.AppendString(nil, value); err != nil {
				return err
			}
		}
		if !p.holds(string(text)) {
			return p.refusal(string(text))
		}
		last = value
	}
	return nil
}

// holds reports whether the directory stands for the text of a value, which is "" for null. Programs spell values
// differently, and name the directory of a time after its day, month or year.
func (p *Place) holds(text string) bool {
	kind, meaning := hive.Meaning(text)
	ownKind, own := hive.Meaning(p.value)
	switch {
	case strings.EqualFold(meaning, own):
		return true
	case kind == "" || ownKind == "" || kind == hive.KindFraction || ownKind == hive.KindFraction:
		return false
	case kind == hive.KindDate || kind == hive.KindTimestamp:
		return beginsWith(meaning, p.value) || beginsWith(meaning, p.values)
	case kind == hive.KindText && ownKind == hive.KindDate: // such as 03/02/2026
		return slices.Equal(slices.Sorted(slices.Values(numbersOf(text))), slices.Sorted(slices.Values(numbersOf(p.value))))
	}
	// One of both is a number such as 202603, and the other one has separators.
	return kind != ownKind && strings.ReplaceAll(text, "-", "") == strings.ReplaceAll(p.value, "-", "")
}

// beginsWith reports whether a time is in a period such as 2026-03, 20260302 or "2026 3 2".
func beginsWith(time, period string) bool {
	digits := strings.Join(numbersOf(period), "")
	return len(digits) >= len("2026") && strings.HasPrefix(strings.Join(numbersOf(time), ""), digits)
}

// numbersOf returns the numbers in a text, each with at least two digits.
func numbersOf(text string) []string {
	numbers := strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsDigit(r) })
	for i, n := range numbers {
		if len(n) == 1 {
			numbers[i] = "0" + n
		}
	}
	return numbers
}

func (p *Place) refusal(text string) error {
	column := p.leaf.Column().Name()
	if text == "" {
		text = "null"
	}
	return model.Failf(model.ReasonUser, "a row has %s in column %q, but readers would take the directory %s for it: "+
		"filter with --where, use the parent as --out with --partition-by, or drop the column with --select",
		model.Value(brief.Value(text)), column, p.name)
}
