package landing

import (
	"strings"

	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/model"
)

// A read list outlives the files that it names, and no delete changes it. So it stores why a file is set aside without
// the values of this file. Only the receipt of the job has them.

// reasonOf returns why the job has set a file aside.
func (r *Run) reasonOf(a readlist.Aside) model.Phrase {
	why := r.unread.details[a.Path]
	why.Text = a.Why
	return why
}

// toStore returns a file that the job has set aside, as the list stores it.
func (r *Run) toStore(a readlist.Aside) readlist.Aside {
	a.Why, a.NoValues = r.reasonOf(a).Values.Hide(a.Why), true
	return a
}

const whyOlder = "an earlier release has set it aside, and the next job that finds it says why"

// toKeep returns a file that an earlier job has set aside, as the list stores it from now on. Releases before 0.7.0
// store the values, and those before 0.11.0 do not state that they have removed them.
func toKeep(a readlist.Aside) readlist.Aside {
	quotesNoRow := strings.HasPrefix(a.Why, whyChanged) || strings.HasPrefix(a.Why, whyGrown) // it can have a command
	if !a.NoValues && !quotesNoRow && !strings.Contains(a.Why, model.NotShown) {
		a.Why = whyOlder
	}
	return a
}
