package textinfer

import (
	"bytes"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/model"
)

// The spellings of numbers.
var (
	point = model.Spelling{Decimal: "."}
	comma = model.Spelling{Decimal: ","}
)

// expected is a spelling that inference does not find by itself, such as the pattern yyyyMMdd.
type expected struct {
	model.Spelling
	pattern *textvalue.Pattern // nil for booleans
	seen    seen               // the forms of the values
	misfit  bool
}

func (t *Texts) expect(s model.Spelling) {
	e := expected{Spelling: s}
	switch kindOfSpelling(s) {
	case KindDate:
		var err error
		if e.pattern, err = textvalue.NewPattern(s.Pattern); err != nil {
			return // of a later version: the values are text, which is refused in a column of dates
		}
	case KindBoolean:
	default:
		return
	}
	t.expected = append(t.expected, e)
}

func (e *expected) add(b []byte) {
	b = bytes.TrimSpace(b)
	if e.misfit || len(b) == 0 {
		return
	}
	k := textvalue.FormBool
	var ok bool
	if e.pattern != nil {
		k, _, ok = e.pattern.Match(b)
	} else {
		ok = bytes.EqualFold(b, []byte(e.True)) || bytes.EqualFold(b, []byte(e.False))
	}
	if ok {
		e.seen |= form(k)
	} else {
		e.misfit = !isNullWord[string(b)]
	}
}

func (e *expected) fits() bool { return !e.misfit && e.seen != 0 }

// isIn reports whether the spelling is that of its kind in s.
func (e *expected) isIn(s model.Spelling) bool {
	if e.pattern != nil {
		return e.Pattern == s.Pattern
	}
	return e.True == s.True
}

// useExpected gives the column the type of the values in an expected spelling, and returns their form.
func (t *Texts) useExpected(e *expected) model.ColumnForm {
	t.Column = Column{seen: e.seen}
	f := model.ColumnForm{True: e.True, False: e.False, Null: t.nulls}
	if e.seen == form(textvalue.FormDate) {
		f.Date = e.Pattern
	} else {
		f.Timestamp = e.Pattern
	}
	return f
}

// spellings returns the spellings of a kind that fit the values of that kind, the likely ones first. It returns none if
// the spelling does not matter, as for 80. proved states that the first one is the only likely one.
func (t *Texts) spellings(k Kind, lastYear int64) (fit []model.Spelling, proved bool) {
	switch k {
	case KindNumber:
		fit, proved = t.numbers.spellings()
	case KindDate:
		fit, proved = t.dates.spellings(lastYear)
	default:
		fit, proved = t.bools.spellings()
	}
	for i := range t.expected {
		if e := &t.expected[i]; e.fits() && kindOfSpelling(e.Spelling) == k {
			proved = proved && meaning(e.Spelling) == meaning(fit[0])
			fit = append(fit, e.Spelling)
		}
	}
	return fit, proved
}

func (n *numbers) spellings() (fit []model.Spelling, proved bool) {
	switch sign := n.decimal(); {
	case sign != 0:
		return []model.Spelling{{Decimal: string(sign)}}, true
	case !n.notPoint && (n.differ || n.grouped != ""):
		return []model.Spelling{point, comma}, false
	}
	return nil, false
}

func (d *dates) spellings(lastYear int64) (fit []model.Spelling, proved bool) {
	if !d.seen || (d.iso && !d.mixesWithISO()) {
		return nil, false
	}
	found := d.likely(lastYear)
	if len(found) == 1 {
		proved = !found[0].likeVersion()
	} else if len(found) > 1 { // the month May has one name in two patterns
		proved = !found[0].shortYear && found[0].order == 0
	}
	for _, f := range slices.Concat(found, d.shortYearForms(math.MaxInt64)) {
		if s := (model.Spelling{Pattern: f.pattern.String()}); !slices.Contains(fit, s) {
			fit = append(fit, s)
		}
	}
	return fit, proved
}

func (w *bools) spellings() (fit []model.Spelling, proved bool) {
	for i, pair := range boolWords {
		s := model.Spelling{True: pair[0], False: pair[1]}
		words := w.seen >> (2 * i) & 3
		switch {
		case words == 0 || !w.onlyWordsOf(i):
		case words == 3:
			return []model.Spelling{s}, true
		default:
			fit = append(fit, s)
		}
	}
	return fit, false
}

// meaning is equal for two spellings of a kind if a text that fits both has the same value in them.
func meaning(s model.Spelling) string {
	if s.Pattern == "" {
		return s.Decimal
	}
	if i, ok := placeOfPattern[s.Pattern]; ok {
		return dateForms[i].pattern.Order()
	}
	if p, err := textvalue.NewPattern(s.Pattern); err == nil {
		return p.Order()
	}
	return s.Pattern
}

// placeOfPattern has the places in dateForms.
var placeOfPattern = func() map[string]int {
	places := map[string]int{}
	for i, f := range dateForms {
		places[f.pattern.String()] = i
	}
	return places
}()

// rivals returns the spellings that a text in a spelling can also have, and the spelling itself.
func rivals(s model.Spelling) []model.Spelling {
	if s.Decimal != "" {
		return []model.Spelling{point, comma}
	}
	all := []model.Spelling{s}
	if s.Pattern == "" {
		return all
	}
	shape := twoDigits.ReplaceAllString(s.Pattern, "_")
	for _, f := range dateForms {
		if p := f.pattern.String(); p != s.Pattern && twoDigits.ReplaceAllString(p, "_") == shape {
			all = append(all, model.Spelling{Pattern: p})
		}
	}
	return all
}

// twoDigits matches the parts of a pattern that a number of two digits can be.
var twoDigits = regexp.MustCompile(`\b(dd?|MM?|RR)\b`)

// habits is a set of conventions that one column suggests for others: a decimal sign, or the order of day and month.
type habits byte

const (
	habitPoint habits = 1 << iota
	habitComma
	habitDayFirst
	habitMonthFirst
)

func habitOf(s model.Spelling) habits {
	switch s {
	case point:
		return habitPoint
	case comma:
		return habitComma
	}
	if i, ok := placeOfPattern[s.Pattern]; ok && dateForms[i].order == DayFirst {
		return habitDayFirst
	} else if ok && dateForms[i].order == MonthFirst {
		return habitMonthFirst
	}
	return 0
}

// pick returns the only one of some spellings that agrees with the habits. Habits do not select among years of two
// digits, which can also come first.
func (h habits) pick(fit []model.Spelling) (s model.Spelling, ok bool) {
	n := 0
	for _, f := range fit {
		if h&habitOf(f) != 0 && !strings.Contains(f.Pattern, "RR") {
			s = f
			n++
		}
	}
	return s, n == 1 && len(fit) > 1
}
