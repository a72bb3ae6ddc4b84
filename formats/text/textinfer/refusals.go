package textinfer

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
)

// Forms returns the forms of earlier jobs and of this one, and notes for the receipt. The error refuses a file that
// shows that an earlier job has read values in another way than one job over all files does.
func (r *Reading) Forms() (forms model.Forms, notes []string, err error) {
	if err := r.checkDecimal(); err != nil {
		return forms, nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(r.columns)) {
		c := r.columns[name]
		if r.kind(name) == KindText {
			r.keepText(c)
			continue
		}
		for _, k := range c.earlier {
			if k.Basis.Certain() || !r.isContradicted(c, &k) {
				continue
			}
			if k.Basis == model.BasisOpen || !r.hasOption(kindOfSpelling(k.Spelling)) {
				return forms, nil, r.errGuess(c, &k)
			}
			notes = append(notes, fmt.Sprintf("column %q: %s; they are not changed", name, describeAffected(&k)))
			c.Forms = slices.DeleteFunc(c.Forms,
				func(o model.KnownForm) bool { return o.Spelling == k.Spelling && o.Basis == k.Basis })
		}
	}
	return r.forms(), notes, nil
}

func (r *Reading) forms() model.Forms {
	out := r.feed.Known
	out.Given = out.Given.With(r.options.GivenForms)
	out.Columns = nil
	for _, name := range slices.Sorted(maps.Keys(r.columns)) {
		if c := r.columns[name]; len(c.Forms)+len(c.Null) > 0 {
			out.Columns = append(out.Columns, c.ColumnForms)
		}
	}
	return out
}

// keepText removes the forms of a column that has become text, in which no spelling changes a value.
func (r *Reading) keepText(c *feedColumn) {
	if r.feed.Read != nil && !slices.Contains(r.feed.Read, c.Name) {
		return // only this job does not read it
	}
	c.Forms = slices.DeleteFunc(c.Forms, func(k model.KnownForm) bool { return !k.Basis.Certain() })
	if slices.ContainsFunc(c.earlier, isOpen) {
		basis := model.BasisProved
		if r.feed.Given[c.Name] != 0 {
			basis = model.BasisGiven
		}
		c.Forms = append(c.Forms, model.KnownForm{Basis: basis})
	}
}

// isContradicted reports whether this job's evidence is the first that contradicts a form which is not certain.
func (r *Reading) isContradicted(c *feedColumn, k *model.KnownForm) bool {
	if k.Spelling == (model.Spelling{}) { // words for null
		return c.fileWithValues != ""
	}
	if k.True != "" && c.boolean != "" {
		return true
	}
	zones := k.Zones
	if len(zones) == 0 {
		zones = []string{""}
	}
	return slices.ContainsFunc(zones, func(zone string) bool {
		// A guess from the habits of other columns has no basis once these differ.
		q := question{column: c.Name, zone: zone, fit: rivals(k.Spelling)}
		baseless := k.Basis == model.BasisGuessed && r.before.choose(q).basis != model.BasisOpen &&
			r.after.choose(q).basis == model.BasisOpen
		return baseless || (r.after.contradicts(c.Name, k, zone) && !r.before.contradicts(c.Name, k, zone))
	})
}

// hasOption reports whether the job states the spelling of a kind.
func (r *Reading) hasOption(k Kind) bool {
	if k == KindNumber {
		return r.options.Decimal != ""
	}
	return r.options.DateFormat+r.options.TimestampFormat != ""
}

// checkDecimal refuses a new decimal sign that no file has, because the option would have no effect. Single columns can
// have the other sign, as coordinates often do.
func (r *Reading) checkDecimal() error {
	sign := r.options.Decimal
	if sign == "" || sign == r.feed.Known.Given.Decimal || r.usesDecimal || r.feed.Partial {
		return nil
	}
	for _, p := range r.proofs {
		if p.Decimal != "" && len(r.columns[p.column].earlier) > 0 && r.kind(p.column) != KindText {
			return record.InputFailure(p.file, fmt.Errorf(
				"column %q has %s, which contradicts the option --decimal: leave that option out", p.column,
				describeSpelling(p.Spelling)))
		}
	}
	return nil
}

// errGuess refuses the file that contradicts a form of a column.
func (r *Reading) errGuess(c *feedColumn, k *model.KnownForm) error {
	p := r.proofAgainst(c, k)
	shows := fmt.Sprintf("it has %s", describeSpelling(p.Spelling))
	if p.column != c.Name {
		shows += fmt.Sprintf(" in column %q", p.column)
	}
	if k.Basis == model.BasisOpen {
		asText := "--type " + quote.Always(coltype.Text(c.Name, "string")) + " keeps it as text"
		advice := model.Phrase{Text: asText + "; another type needs a new dataset"}
		switch areDates := k.Pattern != "" && p.Pattern != ""; {
		case areDates && r.feed.Repair != nil:
			advice = model.Phrasef("%s, or %s", r.feed.Repair(r.conversionOfDates(p.Spelling)), asText)
		case areDates && r.feed.MayWiden:
			advice.Text = r.feed.widenFlag() + r.conversionOfDates(p.Spelling) + " converts the stored text, or " + asText
		}
		return record.InputFailure(p.file, model.Errorf(
			"column %q: %s, but %s; %s",
			c.Name, shows, describeAffected(k), advice))
	}
	return record.InputFailure(p.file, &wrongGuess{Dispute{c.Name, r.zone(&File{Name: p.file})}, fmt.Errorf(
		"column %q: %s, so a guess may be wrong: %s; %s adds it, but does not change those rows: read their files again",
		c.Name, shows, describeAffected(k), optionFor(p.Spelling, r.kind(p.column), p.clock))})
}

// conversionOfDates returns the options that convert all columns whose dates were kept as text, because the pattern
// of an option applies to all of them. proved has the order of day and month.
func (r *Reading) conversionOfDates(proved model.Spelling) string {
	var types, patterns []string
	for _, name := range slices.Sorted(maps.Keys(r.columns)) {
		c := r.columns[name]
		i := slices.IndexFunc(c.earlier, func(k model.KnownForm) bool { return isOpen(k) && k.Pattern != "" })
		if i < 0 || r.kind(name) == KindText {
			continue
		}
		own := proved
		if all := rivals(c.earlier[i].Spelling); !slices.Contains(all, proved) {
			at := slices.IndexFunc(all, func(s model.Spelling) bool { return meaning(s) == meaning(proved) })
			if at < 0 {
				continue
			}
			own = all[at]
		}
		kind, typ := KindDate, "date"
		if c.clock {
			kind, typ = KindTimestamp, "timestamp_ntz"
		}
		types = append(types, "--type "+coltype.Text(quote.Word(name), typ))
		patterns = append(patterns, optionFor(own, kind, c.clock))
	}
	slices.Sort(patterns)
	return strings.Join(append(types, slices.Compact(patterns)...), " ")
}

// Dispute names a column for which a file in a zone has proved another form than earlier jobs have guessed. While that
// file is set aside, the guess is not repeated for other files of the zone.
type Dispute struct{ Column, Zone string }

// wrongGuess is the error of a file that causes a Dispute.
type wrongGuess struct {
	Dispute
	error
}

// AppendDispute appends the Dispute for which an error refuses a file, if there is one.
func AppendDispute(to []Dispute, err error) []Dispute {
	if wrong := new(wrongGuess); errors.As(err, &wrong) && !slices.Contains(to, wrong.Dispute) {
		return append(to, wrong.Dispute)
	}
	return to
}

// proofAgainst returns the proof that is most likely to have contradicted a form: one for the column itself, and one
// with another meaning.
func (r *Reading) proofAgainst(c *feedColumn, k *model.KnownForm) proof {
	best := proof{file: cmp.Or(c.fileWithValues, "the input"), column: c.Name}
	rank := 0
	if k.Decimal != "" {
		best.Decimal = r.options.Decimal
	}
	if k.True != "" && c.boolean != "" {
		return proof{Spelling: model.Spelling{True: "true", False: "false"}, file: c.boolean, column: c.Name}
	}
	for _, p := range r.proofs {
		if kindOfSpelling(p.Spelling) != kindOfSpelling(k.Spelling) {
			continue
		}
		own := 1
		if p.column == c.Name {
			own++
		}
		if k.Basis != model.BasisOpen && meaning(p.Spelling) != meaning(k.Spelling) {
			own += 2
		}
		if own > rank {
			best, rank = p, own
		}
	}
	return best
}

// describeAffected describes the rows that were read in a form that is not certain.
func describeAffected(k *model.KnownForm) string {
	values := "numbers like 1.500"
	read := "read with " + describeSpelling(k.Spelling)
	switch kindOfSpelling(k.Spelling) {
	case KindDate:
		values = "dates like 01/02"
	case KindBoolean:
		values = "single words"
	case KindText:
		values = "words such as NA"
	}
	if k.Basis == model.BasisOpen {
		read = "kept as text"
	}
	return fmt.Sprintf("since %s, %s were %s", k.Since.UTC().Format(time.DateTime+" MST"), values, read)
}

// describeSpelling describes a spelling.
func describeSpelling(s model.Spelling) string {
	switch {
	case s == point:
		return "a decimal point"
	case s == comma:
		return "a decimal comma"
	case s.Pattern != "":
		return "dates like " + textvalue.Example(s.Pattern, false)
	case s.True != "":
		return "booleans as " + s.True + "/" + s.False
	}
	return "other values than words for null"
}

// optionFor returns the option that states a spelling of numbers or dates for a column of a kind.
func optionFor(s model.Spelling, k Kind, clock bool) string {
	switch {
	case s.Decimal != "":
		return "--decimal " + s.Decimal
	case k == KindTimestamp || (k != KindDate && clock):
		return "--timestamp-format " + quote.Always(s.Pattern)
	}
	return "--date-format " + quote.Always(s.Pattern)
}

// errAmbiguous refuses values that fit several spellings, in a column that cannot keep them as text.
func errAmbiguous(q question, t *Texts, k Kind, why string) error {
	example := t.dates.example
	if q.fit[0].Decimal != "" {
		example = t.numbers.ambiguous()
	}
	var flags []string
	for _, s := range q.fit {
		flags = append(flags, optionFor(s, k, t.dates.clock))
	}
	return model.Errorf("column %q: %q can be read in several ways, and %s; %s decides", q.column,
		model.Value(example), why, strings.Join(flags, " or "))
}

// errVersions refuses version numbers in a column of numbers. note is that of Texts.Resolve.
func (r *Reading) errVersions(column, note string) error {
	return model.Errorf(
		"column %q has numbers in the dataset, but %s; %s--type %s makes the column text",
		column, model.Value(note), r.feed.widenFlag(), quote.Always(coltype.Text(column, "string")))
}
