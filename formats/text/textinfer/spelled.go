package textinfer

import (
	"cmp"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/model"
)

// Spelled is how the files of a sample write the values of a column. The zero value fits every spelling.
type Spelled struct {
	// Form reads the values of all files, unless Mixed is set. Its Field has no meaning.
	Form model.ColumnForm
	// Mixed states that two files have different spellings.
	Mixed bool

	spelling model.Spelling // empty for the standard form
	shown    bool           // a value shows the spelling, as 2.5 does and 80 does not
	typed    bool           // a file has another type than text
	nulls    []string       // the words for null that the sample has
}

// HasNulls reports whether the sample has words for null, such as NA.
func (s *Spelled) HasNulls() bool { return len(s.nulls) > 0 }

// Add adds the column of a file, after it was resolved.
func (s *Spelled) Add(c *Resolved, t *Texts) {
	f := &c.Form
	dt, _ := t.Type()
	if len(f.Null) > 0 { // also if the file has nothing else in the column
		s.nulls = union(s.nulls, t.nulls)
	}
	s.Form = model.ColumnForm{Decimal: cmp.Or(s.Form.Decimal, f.Decimal), Date: cmp.Or(s.Form.Date, f.Date),
		Timestamp: cmp.Or(s.Form.Timestamp, f.Timestamp), True: cmp.Or(s.Form.True, f.True),
		False: cmp.Or(s.Form.False, f.False), Null: union(s.Form.Null, f.Null)}
	if dt.ID() == arrow.STRING {
		return
	}
	s.typed = true
	var own model.Spelling
	if !c.Spare {
		own = spellingOf(f, KindOf(dt))
	}
	if dt.ID() == arrow.INT64 && own.Decimal == "" {
		return
	}
	s.Mixed = s.Mixed || (s.shown && !alike(own, s.spelling))
	s.spelling, s.shown = own, true
}

// spellingOf returns the part of a form that applies to values of a kind.
func spellingOf(f *model.ColumnForm, k Kind) model.Spelling {
	switch k.spelled() {
	case KindNumber:
		return model.Spelling{Decimal: f.Decimal}
	case KindDate:
		return model.Spelling{Pattern: cmp.Or(f.Date, f.Timestamp)}
	}
	return model.Spelling{True: f.True, False: f.False}
}

// alike reports whether one program writes both spellings. Its small numbers do not show that it separates thousands.
func alike(a, b model.Spelling) bool {
	a.Decimal, b.Decimal = cmp.Or(a.Decimal, "."), cmp.Or(b.Decimal, ".")
	return a == b
}

// Suits reports whether the values can join those of other files as they are, without adding a spelling to them.
func (s *Spelled) Suits(present *Spelled) bool {
	if !present.typed {
		return true
	}
	newNull := slices.ContainsFunc(s.nulls, func(word string) bool { return !slices.Contains(present.nulls, word) })
	return !newNull && !present.Mixed && (!s.shown || !present.shown || s.spelling == present.spelling)
}
