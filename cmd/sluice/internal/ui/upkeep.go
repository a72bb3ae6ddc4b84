package ui

import (
	"fmt"
	"io"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/model/layout"
)

// Compactions prints what a compaction does with each partition, and the reason.
func Compactions(w io.Writer, parts []layout.Compaction) error {
	t := columns("partition", ">files", ">size", "rewritten files", "why")
	files, after := 0, 0
	for _, c := range parts {
		what := "no change"
		if c.Rewrite > 0 {
			what = fmt.Sprintf("%d into about %d", c.Rewrite, c.After)
		}
		files, after = files+c.Rewrite, after+c.After
		t.AppendRow([]any{c.Dir, Count(int64(c.Files)), Size(c.Bytes), what, c.Why})
	}
	p := &printer{w: w}
	p.line("%s", t.Render())
	if files == 0 {
		p.line("\nnothing to do")
	} else {
		p.line("\n%s into about %s", counted(int64(files), "file"), Count(int64(after)))
	}
	return p.err
}

// fates describe the fates of leftovers, and those in a dry run.
var fates = map[publish.Fate][2]string{
	publish.FateAlive: {"the job is running: nothing changed", "the job is running: nothing would change"},
	publish.FateKept: {"the job died recently: its files are kept for sluice resume",
		"the job died recently: its files would be kept for sluice resume"},
	publish.FateRemoved: {"the job died: its staged files were removed",
		"the job died: its staged files would be removed"},
	publish.FateEnded: {"the job died: it cannot commit any more, but not all cleaning is permitted", ""},
	publish.FateUndone: {"the job died while it was publishing: undone, the output has the old data",
		"the job died while it was publishing: would be undone"},
	publish.FateFinished: {"the job died after its commit: finished, the output has the new data",
		"the job died after its commit: would be finished"},
	publish.FateOpen: {"",
		"the job died during its commit: would be finished if the table still permits that, else undone"},
}

// rowFates are fates of the rows that a program has sent to a cluster.
var rowFates = map[publish.Fate][2]string{
	publish.FateAlive: {"the program or its job is running: nothing changed",
		"the program or its job is running: nothing would change"},
	publish.FateKept: {"the program died recently: they are kept, because a job may read them",
		"the program died recently: they would be kept, because a job may read them"},
	publish.FateRemoved: {"the program died: they were removed", "the program died: they would be removed"},
}

// Leftovers prints what jobs left in outputs, and what was done about it.
func Leftovers(w io.Writer, left []publish.Leftover, dry bool) error {
	p := &printer{w: w}
	for _, l := range left {
		texts := fates[l.Fate]
		if l.Rows != "" {
			texts = rowFates[l.Fate]
		}
		text := texts[0]
		if dry {
			text = texts[1]
		}
		if l.Rows != "" {
			p.line("%s: %s of rows for a job on a cluster in %s; %s", l.Rows, Size(l.Bytes), counted(l.Files, "file"), text)
			continue
		}
		p.line("%s: job %s, %s staged in %s; %s", l.Out, l.Job, Size(l.Bytes), counted(l.Files, "file"), text)
	}
	if len(left) == 0 {
		p.line("nothing to clean up")
	}
	return p.err
}
