package history

import (
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// RemoveValues replaces the values of the data in the messages of a record. A history is kept for months, and it and
// traces are read by users who may not read the data. So they get the position of a value that does not fit, and not
// the value. RemoveValues does not change what the record shares with the job.
func (r *Record) RemoveValues() {
	values := r.values() // one message often repeats another
	hide := func(text string) string { return withoutOlderValue(values.Hide(text)) }
	failure := func(f *model.Failure) *model.Failure {
		if f != nil {
			f = new(*f)
			f.Message, f.Values = hide(f.Message), ""
		}
		return f
	}
	r.Failure = failure(r.Failure)
	if r.Receipt == nil {
		return
	}
	c := new(*r.Receipt)
	r.Receipt = c
	c.Failure = failure(c.Failure)
	c.SetNotes(lists.Of(c.AllNotes(), func(n model.Note) model.Note {
		n.Text, n.Values = hide(n.Text), ""
		return n
	}))
	c.BadRecords.First, c.BadRecords.FirstValues = lists.Of(c.BadRecords.First, hide), ""
	c.BadFiles = lists.Of(c.BadFiles, func(f model.BadFile) model.BadFile {
		f.Error, f.Values = hide(f.Error), ""
		return f
	})
	if c.Landing != nil {
		c.Landing = new(*c.Landing)
		c.Landing.SetAside = lists.Of(c.Landing.SetAside, func(f model.SetAside) model.SetAside {
			f.Why, f.Values = hide(f.Why), ""
			return f
		})
	}
}

// values returns the values of all messages.
func (r *Record) values() model.Values {
	all := model.Values(r.Failure.Quotes())
	c := r.Receipt
	if c == nil {
		return all
	}
	all = all.With(model.Values(c.Failure.Quotes()), c.BadRecords.FirstValues)
	all = all.With(lists.Of(c.AllNotes(), func(n model.Note) model.Values { return n.Values })...)
	all = all.With(lists.Of(c.BadFiles, func(f model.BadFile) model.Values { return f.Values })...)
	if c.Landing != nil {
		all = all.With(lists.Of(c.Landing.SetAside, func(f model.SetAside) model.Values { return f.Values })...)
	}
	return all
}
