package textinfer

import (
	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/formats/text/textcolumn"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
)

// Repeats has recent values of one column in one block, whose repetition only needs to be counted. The zero value is
// empty.
type Repeats [256]struct {
	field        textcolumn.Field
	used, isText bool
}

// Limits within which the second occurrence of a value certainly has the effect of the first one.
const (
	// A longer value is shortened as an example, so that examples depend on the order of the values.
	maxRepeatedBytes = 64
	// With more values, a column can begin again to check its texts for other forms.
	maxRepeatedValues = 100 * maxTexts
)

// AddRepeating is Add for a field of a block. Most values of a sample have occurred shortly before, and a comparison
// takes a fraction of the time of Add.
func (t *Texts) AddRepeating(f *textcolumn.Fields, x textcolumn.Field, r *Repeats, formats *textvalue.Formats) {
	b := f.Bytes(x)
	hasPattern := formats.Date != nil || formats.Timestamp != nil
	if len(b) > maxRepeatedBytes || t.values >= maxRepeatedValues || len(t.expected) > 0 || hasPattern {
		t.Add(b, formats)
		return
	}
	last := &r[xxh3.Hash(b)%uint64(len(r))]
	if last.used && string(f.Bytes(last.field)) == string(b) {
		t.values++
		if last.isText {
			t.texts++
		}
		return
	}
	k, texts := textvalue.Classify(b, formats), t.texts
	t.addAs(k, b, formats)
	if isText := t.texts > texts; isText || k != textvalue.FormText { // otherwise it is in a form that is not standard
		last.field, last.used = x, true
		last.isText = isText
	}
}
